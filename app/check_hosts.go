package app

import (
	"context"
	"slices"

	"alsbot/app/directread"
	"alsbot/executor/fanout"
	"alsbot/internal/backup/hostbackup"
	"alsbot/internal/config"
	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/ops/configured"
	"alsbot/internal/patch/osupdates"
)

// checkHosts checks a cluster of plain Debian or Ubuntu hosts. First it checks the login, sudo and apt of each host. On the hosts that
// passed, it then checks the patterns of os.exclude, the web servers, the free disk space and the data to back up.
func (c *checker) checkHosts(ctx context.Context, cfg *config.Config, reader directread.Reader, progress *nodeCount) {
	base := model.Cluster{Name: reader.Cluster.Name, Kind: model.HostsCluster}
	base.OS = model.OS{Exclude: reader.Cluster.OS.Exclude, NeverReboot: reader.Cluster.OS.NeverReboot}
	base.Sources = configured.Sources(reader.Cluster)
	base.BackupDir = reader.Cluster.Backup.Directory

	// The three clusters differ only in their hosts: all of them, those where the login works, and those that also have sudo.
	everyHost := base
	reached := base
	withSudo := base
	for i, check := range checkEachHost(ctx, reader, progress) {
		c.printAll(check.findings)
		c.faults = append(c.faults, check.faults...)

		// For a plain host, the field IP contains the host's name.
		host := kato.Node{IP: reader.Cluster.Hosts[i].Name, Roles: reader.Cluster.Hosts[i].Roles}
		everyHost.Nodes = append(everyHost.Nodes, host)
		if !check.passed {
			continue
		}
		reached.Nodes = append(reached.Nodes, host)

		lacksSudo := slices.ContainsFunc(check.faults, func(f fault) bool { return f.cause == noSudo })
		if !lacksSudo {
			withSudo.Nodes = append(withSudo.Nodes, host)
		}
	}

	results, _ := reader.Probe(ctx, reached, osupdates.ExclusionProbes(reached)) // Each result has its own error.
	c.checkExclusions(reached, results)
	c.warnAboutUnreadWebServers(ctx, reader, withSudo)
	c.checkFreeSpace(ctx, reader, reached)

	results, _ = reader.Probe(ctx, withSudo, hostbackup.SourceProbes(withSudo))
	// A blocker prevents a backup, so it may make a schedule fail. A remark is only a warning.
	blockers, remarks := hostbackup.SourceFindings(everyHost, results)
	c.warnAbout(reached, remarks)
	for _, blocker := range blockers {
		c.addFault(noSource, "@"+reached.Name, findingText(blocker), blocker.Nodes...)
	}

	c.reportFaults(cfg, reader.Cluster, everyHost)
	c.warnAboutUnprotectedData(ctx, cfg, reader, withSudo)
}

// hostCheck contains the results of checking one plain host by itself.
type hostCheck struct {
	findings findings
	faults   []fault
	passed   bool // passed is true if alsbot can log in and run commands.
}

// checkEachHost checks the login, sudo and apt of all hosts in parallel. The results are in the order of the config.
func checkEachHost(ctx context.Context, reader directread.Reader, progress *nodeCount) []hostCheck {
	names := reader.Cluster.HostNames()
	checks := make([]hostCheck, len(names))
	progress.addNodes(len(names))

	fanout.Each(names, func(name string) string { return name }, func(i int, name string) {
		hostChecker := checks[i].findings.checker()
		hostChecker.passed = true
		hostChecker.checkNode(ctx, reader, nil, name)
		if hostChecker.passed {
			hostChecker.checkSudoAndApt(ctx, reader, name)
		}

		checks[i].passed = hostChecker.passed
		checks[i].faults = hostChecker.faults
		progress.finishNode()
	})
	return checks
}

// checkSudoAndApt checks that a host has sudo and apt. The team's own commands in the config work without them, so a missing tool is
// only a warning.
func (c *checker) checkSudoAndApt(ctx context.Context, reader directread.Reader, name string) {
	what := "@" + reader.Cluster.Name + " " + name
	needs, err := reader.Needs(ctx, name)
	switch {
	case err != nil:
		c.fail(what, err)
		return
	case !needs.HasAnswered:
		c.report("warn", what, "sudo and apt couldn't be checked: its shell printed %q", needs.Output)
		return
	case needs.HasRoot:
		c.report("ok", what, "sudo asks for no password")
	default:
		c.addFault(noSudo, what, "sudo is missing or asks for a password, so alsbot can't back up, patch or reboot it: "+
			"add a file to /etc/sudoers.d there that gives the login ALL with the tag NOPASSWD", name)
	}

	if needs.HasApt {
		c.report("ok", what, "has apt")
	} else {
		c.addFault(noApt, what, name+" has no apt, so its updates are unknown: `os status` and `os patch` need Debian or Ubuntu. "+
			"Leave it out with `--skip "+name+"`", name)
	}
}
