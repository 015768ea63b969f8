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

// This file words the outcome, and what is left for the person.

// byName collects the hosts of the things that have the same name.
type byName struct {
	names []string
	hosts map[string][]string
}

func (n *byName) add(b service.Backup) {
	if n.hosts == nil {
		n.hosts = map[string][]string{}
	}
	n.names = append(n.names, b.Name)
	if b.Host != "" {
		n.hosts[b.Name] = append(n.hosts[b.Name], b.Host)
	}
}

func (n *byName) lines(ending string) (lines []string) {
	for _, name := range prose.Unique(n.names) {
		if hosts := n.hosts[name]; len(hosts) > 0 {
			name += " on " + prose.NameOrCount(hosts, "host")
		}
		lines = append(lines, name+ending)
	}
	return lines
}

func (s *Setup) showOutcome(o service.Outcome) {
	isAboutBackups := len(s.options.Servers) > 0 || s.Copies != "" || len(s.Staging)+len(s.Ignore)+len(s.Paths) > 0 || s.Encrypt
	if isAboutBackups || !o.IsComplete() {
		s.showProtection(o)
	}

	var next []string
	for _, one := range o.Next {
		if one.Command == "daily" {
			one.Command = "the daily report"
		}

		line := one.At.Format("Mon 2 Jan 15:04") + "  " + one.Command
		if one.Cluster != "" {
			line += " @" + one.Cluster
		}
		if one.Asks {
			line += ", if approved"
		}

		next = append(next, line)
	}

	if s.isAboutAll() || s.Zone != "" || s.Patch != "" || s.Slack || s.NoSlack {
		s.List("Runs next:", next)
	}

	s.List("To do:", s.chores())
}

// isAboutAll reports whether the call names hosts, or asks for nothing. Any other call has one subject, and its outcome keeps to that.
func (s *Setup) isAboutAll() bool {
	return len(s.options.Servers) > 0 || len(s.preview.Lines) == 0 && !s.NewKey && len(s.Remove) == 0
}

func (s *Setup) showProtection(o service.Outcome) {
	var safe, failed, uncopied, beside byName
	exposed := s.besideCopies()
	for _, b := range o.Backups {
		switch {
		case !b.IsGood:
			failed.add(b)
		case b.Copies == 0:
			uncopied.add(b)
		case slices.Contains(exposed, b.Host):
			beside.add(b)
		default:
			safe.add(b)
		}
	}

	s.List("Protected, with a verified backup and a copy:", safe.lines(""))
	s.List("Not protected:", slices.Concat(failed.lines(": there is no good backup."), uncopied.lines(": the backup has no copy."),
		beside.lines(": the copy shares a disk with the data."), s.gaps()))
}

// hostsWhere returns the names of the new config's hosts that meet a condition.
func (s *Setup) hostsWhere(is func(change.Host) bool) (names []string) {
	for _, h := range s.preview.Config.Hosts {
		if is(h) {
			names = prose.Unique(append(names, h.Name))
		}
	}
	return names
}

// gaps names what the config leaves unprotected.
func (s *Setup) gaps() []string {
	lines := slices.Clone(s.preview.Left)
	add := func(isNeeded bool, line string) {
		if isNeeded {
			lines = append(lines, line)
		}
	}

	for _, name := range s.hostsWhere(func(h change.Host) bool { return h.IsCore }) {
		lines = append(lines, "External databases of @"+name+". A test of its restore needs a spare cluster: see docs/cluster.md.")
	}

	staging := s.hostsWhere(func(h change.Host) bool { return h.IsStaging })
	add(len(staging) > 0, "Staging: "+prose.NameOrCount(staging, "host")+".")
	bare := s.hostsWhere(func(h change.Host) bool { return !h.IsCore && !h.IsStaging && !h.HasBackups() })
	add(len(bare) > 0, "All data on "+prose.NameOrCount(bare, "host")+", for which the config has no source.")
	add(len(s.preview.Config.Ignore) > 0, "Left out on purpose: "+prose.List(s.preview.Config.Ignore)+".")
	add(len(s.hostsWhere(change.Host.HasBackups)) > 0, "Other files, such as those in /home. To add a path:\n  alsbot setup --paths HOST:PATH")
	add(s.preview.Config.KeysUnsaved, "The copies, if this machine is lost, until you have saved their key elsewhere.")
	add(s.place.IsBesideStore, "alsbot's history, if this machine's disk fails. The copies are on that disk too.")
	return lines
}

// chores returns what only the person can do, each with its command.
func (s *Setup) chores() (lines []string) {
	add := func(isNeeded bool, text, command string) {
		if isNeeded {
			lines = append(lines, text+"\n  "+command)
		}
	}

	now := s.preview.Config
	offers := s.isAboutAll()
	_, gone := os.Stat(s.archive)
	switch {
	case now.KeysUnsaved && gone == nil:
		add(true, "Move "+s.archive+" to a safe place on another machine. Without it, nobody can read the copies after the loss of "+
			"this machine. Then confirm that:", confirmKeys)
	case now.KeysUnsaved:
		add(true, "Pack alsbot's keys, move that file to a safe place on another machine, and confirm that:", saveKeys+"\n  "+confirmKeys)
	case gone == nil:
		add(true, "The file with the new keys is still here. Once it is on another machine, delete it:", "rm "+shell.Quote(s.archive))
	case !s.hasKeysToSave() && !s.KeysSaved:
		add(offers || len(s.preview.Lines) > 0 || s.preview.HasSecrets,
			"Save alsbot's keys and config after each change, and move that file to a safe place on another machine:", saveKeys)
	}

	add(len(s.besideCopies()) > 0 || s.place.IsBesideStore, "Send the copies to another disk or machine:", "alsbot setup --copies DIRECTORY")
	add(!now.HasSlack && !now.HasTarget, "A failure would reach nobody, so name your mail address:", "alsbot setup --mail ADDRESS")
	add(len(now.Patches) == 0, "No patch is scheduled. To patch each week:", "alsbot setup --patch 'Thu 03:00'")
	add(now.IsUndecided, "The config hasn't chosen whether to encrypt the copies. To encrypt them:", "alsbot setup --encrypt")
	add(offers && !now.HasPing, "If this machine dies, nobody hears of it. A monitor such as healthchecks.io notices that:",
		"alsbot setup --ping URL")
	add(offers && s.ownGap() != "", s.ownGap(), "alsbot setup localhost")
	add(s.addsOwnHostWithoutReboot(), "alsbot leaves the reboots of this machine to you. To let it reboot itself:", "alsbot setup localhost")
	add(s.unpatchedVendors() != "" && s.All == nil, s.unpatchedVendors()+" To install all updates:", "alsbot setup --all")
	var unattended []string
	for _, h := range s.options.Servers {
		if h.HasUnattended {
			unattended = append(unattended, h.Name)
		}
	}

	add(len(unattended) > 0, "unattended-upgrades installs updates without checks on "+prose.NameOrCount(unattended, "host")+
		". Once alsbot patches, switch it off there:", `echo 'APT::Periodic::Unattended-Upgrade "0";' | sudo tee /etc/apt/apt.conf.d/99zz-alsbot`)
	here, _ := os.Getwd() // Without a working directory, there is no such file.
	_, noTrial := os.Stat("config.yaml")
	add(noTrial == nil && here != firstconfig.Directory,
		"In this directory, alsbot's commands read config.yaml in place of the service's config. "+
			"If it is from `alsbot init`, move it away:", "mv -i config.yaml config.yaml.old")
	return lines
}

// ownGap says that the alsbot host isn't among the hosts, or that it has no source. Otherwise it returns "".
func (s *Setup) ownGap() string {
	switch {
	case len(s.hostsWhere(s.isOwn)) == 0:
		return "This machine gets no patches and no backups from alsbot, and it has the key to all hosts. To add it:"
	case len(s.hostsWhere(func(h change.Host) bool { return s.isOwn(h) && (h.HasBackups() || h.IsStaging) })) == 0:
		return "This machine gets no backups from alsbot. To change that:"
	}
	return ""
}

// addsOwnHostWithoutReboot reports whether this call adds the alsbot host under another name than localhost.
func (s *Setup) addsOwnHostWithoutReboot() bool {
	return slices.ContainsFunc(s.options.Servers, func(server change.Server) bool {
		now, _ := s.preview.Config.Host(server.Server)
		_, isKnown := s.present().Host(server.Server)
		return server.IsOwn && !server.MayRebootSelf && !isKnown && !now.RebootsSelf
	})
}

// offerRestores ends a call that has found a host without its data. Only that matters then.
func (s *Setup) offerRestores(commands []string) {
	lines := []string{"The service can log in. The host lacks the data of its backups, so setup has taken no new backup.",
		"It needs its database servers or Docker, but start no application yet. To put the data back:"}
	for _, command := range commands {
		lines = append(lines, "  sudo alsbot "+command)
	}
	s.Say(append(lines, "If its host key is new, save alsbot's keys again:", "  "+saveKeys)...)
}

const (
	saveKeys    = "(umask 077; sudo tar -cz -C / etc/alsbot >alsbot-keys.tgz)"
	confirmKeys = "alsbot setup --keys-saved"
)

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
