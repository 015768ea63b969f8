package setup

import (
	"os"
	"slices"

	"alsbot/app/setup/change"
	"alsbot/app/setup/firstconfig"
	"alsbot/app/setup/service"
	"alsbot/internal/text/prose"
	"alsbot/internal/text/shell"
)

// This file describes the outcome, and what is left for the person to do.

// backupGroups groups backups by their name, so that the same data on several hosts takes one line.
type backupGroups struct {
	names []string
	hosts map[string][]string
}

// add notes a backup's host under the backup's name. The backup of a whole cluster has no host.
func (g *backupGroups) add(backup service.Backup) {
	if g.hosts == nil {
		g.hosts = map[string][]string{}
	}
	g.names = append(g.names, backup.Name)
	if backup.Host != "" {
		g.hosts[backup.Name] = append(g.hosts[backup.Name], backup.Host)
	}
}

// lines returns a line for each name, such as "/etc on web1 and web2", followed by ending.
func (g *backupGroups) lines(ending string) (lines []string) {
	for _, name := range prose.Unique(g.names) {
		if hosts := g.hosts[name]; len(hosts) > 0 {
			name += " on " + prose.NameOrCount(hosts, "host")
		}
		lines = append(lines, name+ending)
	}
	return lines
}

// showOutcome ends setup with lists of the protected data, of the next scheduled runs, and of what the person still has to do.
// It leaves out lists that the flags weren't about: `setup --mail` lists no backups. A backup that failed or lacks a copy is always shown.
func (s *Setup) showOutcome(outcome service.Outcome) {
	changesSources := len(s.Staging) > 0 || len(s.Ignore) > 0 || len(s.Paths) > 0
	changesCopies := s.Copies != "" || s.Encrypt
	isAboutBackups := len(s.options.Servers) > 0 || changesSources || changesCopies
	if isAboutBackups || !outcome.IsComplete() {
		s.showProtection(outcome)
	}

	changesSchedules := s.Zone != "" || s.Patch != "" || s.UpdateStacks != "" || s.Slack || s.NoSlack
	if s.isGeneralCall() || changesSchedules {
		s.List("Runs next:", describeScheduled(outcome.Next))
	}

	s.List("To do:", s.toDoList())
}

// describeScheduled returns a line with the time and the command of each scheduled run.
func describeScheduled(next []service.Scheduled) (lines []string) {
	for _, scheduled := range next {
		command := scheduled.Command
		if command == "daily" {
			command = "the daily report"
		}

		line := scheduled.At.Format("Mon 2 Jan 15:04") + "  " + command
		if scheduled.Cluster != "" {
			line += " @" + scheduled.Cluster
		}
		// Such a schedule requests an approval before each run.
		if scheduled.Asks {
			line += ", if approved"
		}

		lines = append(lines, line)
	}

	return lines
}

// isGeneralCall reports whether the call names hosts, has no flags, or changes nothing. Any other call has one subject, and its output
// keeps to that.
func (s *Setup) isGeneralCall() bool {
	changesNothing := len(s.preview.Lines) == 0 && !s.NewKey && len(s.Remove) == 0
	return len(s.options.Servers) > 0 || changesNothing || s.options.IsBare
}

// showProtection lists the data that has a verified backup and a safe copy, and then the data that doesn't, with the reason.
func (s *Setup) showProtection(outcome service.Outcome) {
	var safe, failed, uncopied, onSameDisk backupGroups
	exposedHosts := s.hostsBesideCopies()
	for _, backup := range outcome.Backups {
		switch {
		case !backup.IsGood:
			failed.add(backup)
		case backup.Copies == 0:
			uncopied.add(backup)
		case slices.Contains(exposedHosts, backup.Host):
			onSameDisk.add(backup)
		default:
			safe.add(backup)
		}
	}

	s.List("Protected, with a verified backup and a copy:", safe.lines(""))
	s.List("Not protected:", slices.Concat(
		failed.lines(": there is no good backup."),
		uncopied.lines(": the backup has no copy."),
		onSameDisk.lines(": the copy shares a disk with the data."),
		s.describeUnprotected(),
	))
}

// hostsWhere returns the names of the new config's hosts that meet a condition.
func (s *Setup) hostsWhere(matches func(change.Host) bool) (names []string) {
	for _, h := range s.preview.Config.Hosts {
		if matches(h) {
			names = prose.Unique(append(names, h.Name))
		}
	}
	return names
}

// describeUnprotected returns a line for each thing that the new config leaves unprotected, such as staging hosts or ignored paths.
// Setup shows these lines at its end, under "Not protected".
func (s *Setup) describeUnprotected() []string {
	// Left describes the data that setup found, but that gets no backup.
	lines := slices.Clone(s.preview.Left)
	add := func(isNeeded bool, line string) {
		if isNeeded {
			lines = append(lines, line)
		}
	}

	// A core is the main node of an ALS cluster, and has the name of that cluster.
	for _, name := range s.hostsWhere(func(h change.Host) bool { return h.IsCore }) {
		lines = append(lines, "External databases of @"+name+". A test of its restore needs a spare cluster: "+
			"see docs/guide/als-and-stackato.md.")
	}

	staging := s.hostsWhere(func(h change.Host) bool { return h.IsStaging })
	add(len(staging) > 0, "Staging: "+prose.NameOrCount(staging, "host")+".")

	withoutSources := s.hostsWhere(func(h change.Host) bool { return !h.IsCore && !h.IsStaging && !h.HasBackups() })
	add(len(withoutSources) > 0, "All data on "+prose.NameOrCount(withoutSources, "host")+", for which the config has no source.")
	add(len(s.preview.Config.Ignore) > 0, "Left out on purpose: "+prose.List(s.preview.Config.Ignore)+".")

	withSources := s.hostsWhere(change.Host.HasBackups)
	add(len(withSources) > 0, "Other files, such as those in /home. To add a path:\n  alsbot setup --paths HOST:PATH")

	add(s.preview.Config.KeysUnsaved, "The copies, if this machine is lost, until you have saved their key elsewhere.")
	add(s.copyDir.IsBesideStore, "alsbot's history, if this machine's disk fails. The copies are on that disk too.")
	return lines
}

// toDoList returns the tasks that only the person can do, each with its command on a second line.
func (s *Setup) toDoList() (lines []string) {
	add := func(text, command string) { lines = append(lines, text+"\n  "+command) }
	cfg := s.preview.Config

	if text, command := s.toDoAboutKeys(); text != "" {
		add(text, command)
	}
	if len(s.hostsBesideCopies()) > 0 || s.copyDir.IsBesideStore {
		add("Send the copies to another disk or machine:", "alsbot setup --copies DIRECTORY")
	}
	// HasTarget is true if the config sends notices somewhere, as by mail.
	if !cfg.HasSlack && !cfg.HasTarget {
		add("A failure would reach nobody, so name your mail address:", "alsbot setup --mail ADDRESS")
	}
	if len(cfg.Patches) == 0 {
		add("No patch is scheduled. To patch each week:", "alsbot setup --patch 'Thu 03:00'")
	}
	if cfg.IsUndecided {
		add("The config hasn't chosen whether to encrypt the copies. To encrypt them:", "alsbot setup --encrypt")
	}

	// This advice only appears if the command line names hosts, or changes nothing.
	if s.isGeneralCall() {
		if clusters := s.clustersWithoutStackUpdates(); len(clusters) > 0 {
			add("No schedule updates the stacks of "+prose.List(clusters)+". To update them each week:", stackUpdatesCommand)
		}
		if !cfg.HasPing {
			add("If this machine dies, nobody hears of it. A monitor such as healthchecks.io notices that:", "alsbot setup --ping URL")
		}
		if warning := s.describeUnprotectedOwnHost(); warning != "" {
			add(warning, "alsbot setup localhost")
		}
	}

	if s.addsOwnHostWithoutReboot() {
		add("alsbot leaves the reboots of this machine to you. To let it reboot itself:", "alsbot setup localhost")
	}
	if vendors := s.describeUnpatchedVendors(); vendors != "" && s.All == nil {
		add(vendors+" To install all updates:", "alsbot setup --all")
	}
	if hosts := s.hostsWithUnattendedUpgrades(); len(hosts) > 0 {
		add("unattended-upgrades installs updates without checks on "+prose.NameOrCount(hosts, "host")+
			". Once alsbot patches, switch it off there:",
			`echo 'APT::Periodic::Unattended-Upgrade "0";' | sudo tee /etc/apt/apt.conf.d/99zz-alsbot`)
	}
	if hasStrayConfig() {
		add("In this directory, alsbot's commands read config.yaml in place of the service's config. "+
			"If it is from `alsbot init`, move it away:", "mv -i config.yaml config.yaml.old")
	}

	return lines
}

// toDoAboutKeys returns what the person has to do to keep alsbot's keys safe, and the command for it. text is "" if there is nothing to do.
func (s *Setup) toDoAboutKeys() (text, command string) {
	_, err := os.Stat(s.archive)
	hasArchive := err == nil
	areKeysUnsaved := s.preview.Config.KeysUnsaved
	isAboutKeys := s.hasKeysToSave() || s.KeysSaved
	needsReminder := s.isGeneralCall() || len(s.preview.Lines) > 0 || s.preview.HasSecrets

	switch {
	case areKeysUnsaved && hasArchive:
		return "Move " + s.archive + " to a safe place on another machine. Without it, nobody can read the copies after the loss of " +
			"this machine. Then confirm that:", confirmKeysCommand
	case areKeysUnsaved:
		return "Pack alsbot's keys, move that file to a safe place on another machine, and confirm that:",
			saveKeysCommand + "\n  " + confirmKeysCommand
	case hasArchive:
		return "The file with the new keys is still here. Once it is on another machine, delete it:", "rm " + shell.Quote(s.archive)
	case !isAboutKeys && needsReminder:
		return "Save alsbot's keys and config after each change, and move that file to a safe place on another machine:", saveKeysCommand
	}
	return "", ""
}

// hostsWithUnattendedUpgrades returns the servers of this call on which unattended-upgrades is on.
func (s *Setup) hostsWithUnattendedUpgrades() (names []string) {
	for _, server := range s.options.Servers {
		if server.HasUnattended {
			names = append(names, server.Name)
		}
	}
	return names
}

// hasStrayConfig reports whether the working directory contains a config.yaml that isn't the service's.
func hasStrayConfig() bool {
	workDir, _ := os.Getwd() // Without a working directory, there is no such file.
	_, err := os.Stat("config.yaml")
	return err == nil && workDir != firstconfig.Directory
}

// describeUnprotectedOwnHost returns a warning if the machine that runs alsbot isn't among the config's hosts, or gets no backups.
// Otherwise it returns "".
func (s *Setup) describeUnprotectedOwnHost() string {
	if len(s.hostsWhere(s.isOwn)) == 0 {
		return "This machine gets no patches and no backups from alsbot, and it has the key to all hosts. To add it:"
	}

	for _, h := range s.preview.Config.Hosts {
		isCovered := h.HasBackups() || h.IsStaging // Staging gets no backups on purpose.
		if s.isOwn(h) && isCovered {
			return ""
		}
	}
	return "This machine gets no backups from alsbot. To change that:"
}

// addsOwnHostWithoutReboot reports whether setup adds the machine that runs alsbot to the config, without allowing alsbot to reboot it.
// That happens if the person gave the machine another name than localhost.
func (s *Setup) addsOwnHostWithoutReboot() bool {
	for _, server := range s.options.Servers {
		h, _ := s.preview.Config.Host(server.Server)
		_, isKnown := s.present().Host(server.Server)
		mayReboot := server.MayRebootSelf || h.RebootsSelf
		if server.IsOwn && !isKnown && !mayReboot {
			return true
		}
	}
	return false
}

// offerRestores shows the commands that put the data back on a rebuilt host. It replaces the usual outcome, which matters less then.
func (s *Setup) offerRestores(commands []string) {
	lines := []string{"The service can log in. The host lacks the data of its backups, so setup has taken no new backup.",
		"It needs its database servers or Docker, but start no application yet. To put the data back:"}
	for _, command := range commands {
		lines = append(lines, "  sudo alsbot "+command)
	}
	s.Say(append(lines, "If its host key is new, save alsbot's keys again:", "  "+saveKeysCommand)...)
}

const (
	saveKeysCommand    = "(umask 077; sudo tar -cz -C / etc/alsbot >alsbot-keys.tgz)"
	confirmKeysCommand = "alsbot setup --keys-saved"
)

// showFarewell ends a successful call: it says what was done, and how to see the state of the servers.
func (s *Setup) showFarewell() {
	done := "alsbot is set up."
	switch {
	case len(s.keys) > 0:
		done = "The service has a new SSH key."
	case !s.isFirst() && len(s.preview.Lines) > 0:
		done = "The change is in effect."
	}

	if s.preview.Config.HasSlack {
		s.Say(done+" To see how your servers are, type this in Slack:", "  /als status")
	} else {
		s.Say(done+" To see how your servers are, run:", "  sudo alsbot status")
	}
}
