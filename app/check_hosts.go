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

// hosts checks every host of a cluster of plain hosts. No host waits for another.
func (c *checker) hosts(ctx context.Context, cfg *config.Config, r directread.Reader, progress *nodeCount) {
	names := r.Cluster.HostNames()
	found := make([]findings, len(names))
	faults := make([][]fault, len(names))
	reached := make([]bool, len(names))
	progress.add(0, len(names))
	fanout.Each(names, func(name string) string { return name }, func(i int, name string) {
		one := found[i].checker()
		one.passed = true
		one.checkNode(ctx, r, nil, name)
		if one.passed {
			one.hostNeeds(ctx, r, name)
		}
		reached[i] = one.passed
		faults[i] = one.faults
		progress.add(1, 0)
	})

	cluster := model.Cluster{Name: r.Cluster.Name, Kind: model.HostsCluster}
	cluster.OS = model.OS{Exclude: r.Cluster.OS.Exclude, NeverReboot: r.Cluster.OS.NeverReboot}
	cluster.Sources = configured.Sources(r.Cluster)
	cluster.BackupDir = r.Cluster.Backup.Directory
	all, withSudo := cluster, cluster

	for i, name := range names {
		c.printAll(found[i])
		c.faults = append(c.faults, faults[i]...)
		host := kato.Node{IP: name, Roles: r.Cluster.Hosts[i].Roles}
		all.Nodes = append(all.Nodes, host)
		if reached[i] {
			cluster.Nodes = append(cluster.Nodes, host)
		}
		if reached[i] && !slices.ContainsFunc(faults[i], func(f fault) bool { return f.cause == noSudo }) {
			withSudo.Nodes = append(withSudo.Nodes, host)
		}
	}

	results, _ := r.Probe(ctx, cluster, osupdates.ExclusionProbes(cluster)) // Each result has its own error.
	c.checkExclusions(cluster, results)
	c.unreadServers(ctx, r, withSudo)
	c.freeSpace(ctx, r, cluster)
	results, _ = r.Probe(ctx, withSudo, hostbackup.SourceProbes(withSudo))
	blockers, remarks := hostbackup.SourceFindings(all, results)
	c.warnAbout(cluster, remarks)
	for _, f := range blockers {
		c.addFault(noSource, "@"+cluster.Name, findingText(f), f.Nodes...)
	}

	c.reportFaults(cfg, r.Cluster, all)
	c.warnAboutUnprotectedData(ctx, cfg, r, withSudo)
}

// hostNeeds checks sudo and apt on a host. Procedures work without them, so a lack is a warning.
func (c *checker) hostNeeds(ctx context.Context, r directread.Reader, name string) {
	what := "@" + r.Cluster.Name + " " + name
	has, err := r.Needs(ctx, name)
	switch {
	case err != nil:
		c.fail(what, err)
		return
	case !has.HasAnswered:
		c.report("warn", what, "sudo and apt couldn't be checked: its shell printed %q", has.Output)
		return
	case has.HasRoot:
		c.report("ok", what, "sudo asks for no password")
	default:
		c.addFault(noSudo, what, "sudo is missing or asks for a password, so alsbot can't back up, patch or reboot it: "+
			"add a file to /etc/sudoers.d there that gives the login ALL with the tag NOPASSWD", name)
	}

	if has.HasApt {
		c.report("ok", what, "has apt")
	} else {
		c.addFault(noApt, what, name+" has no apt, so its updates are unknown: `os status` and `os patch` need Debian or Ubuntu. "+
			"Leave it out with `--skip "+name+"`", name)
	}
}
