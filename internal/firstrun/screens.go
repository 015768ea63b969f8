package firstrun

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"alsbot/internal/firstrun/service"
	"alsbot/internal/setup/firstconfig"
	"alsbot/internal/text/prose"
	"alsbot/internal/text/shell"
)

// This file words the plan and the outcome.

func (s *Setup) showPlan() {
	var steps []string
	add := func(isNeeded bool, step string) {
		if isNeeded {
			steps = append(steps, step)
		}
	}
	var logins []string
	for _, t := range slices.Concat(s.visit.Bastions, s.visit.Nodes) {
		logins = append(logins, t.Name)
	}
	writesConfig := !s.state.IsEdited && s.answers.Config() != s.state.Config
	if writesConfig {
		s.showConfig()
		s.List("With this config:", slices.Concat(s.access(), s.patching()))
	}
	if beside := s.besideCopies(); len(beside) > 0 {
		s.Say("Warning: " + s.sharedDisk(beside))
	}
	if _, err := os.Stat("alsbot.db"); err == nil && !s.state.HasStore {
		s.Say("Warning: this directory has the records of a trial. Hosts that the trial has changed refuse another alsbot. " +
			"First move the records, as docs/reference/installation.md#move-from-a-trial-to-the-service shows.")
	}
	add(!s.state.HasKey, "make an SSH key for the service. Whoever has that key can become root on your hosts.")
	add(len(logins) > 0, "let the service log in to "+prose.JoinAll(logins)+", with the host keys that you trust.")
	add(s.makesDirectory(), "give the service the directory "+s.answers.Copies+".")
	add(len(s.secrets) > 0, "save the secrets in "+firstconfig.Directory+", for root and the service alone.")
	add(writesConfig, "write the config.")
	add(s.answers.Mail.To != "", "send a test mail to "+s.answers.Mail.To+".")
	add(s.state.IsEdited, "send a test message to each target in the config's notify section.")
	s.List("setup will now:", append(steps, "run the service, and back up each cluster that has had no complete backup with this config."))
}

// showConfig shows the first config whole, and of a later one the lines that differ.
func (s *Setup) showConfig() {
	only := func(mark, text, other string) (lines string) {
		for line := range strings.Lines(text) {
			if !strings.Contains("\n"+other, "\n"+line) {
				lines += mark + line
			}
		}
		return lines
	}
	text, old := s.answers.Config(), s.state.Config
	changes := only("  old: ", old, text) + only("  new: ", text, old)
	// A host that moves to staging keeps its line.
	if earlier := s.state.Answers; earlier == nil || len(earlier.Servers) == 0 || !slices.Equal(earlier.Staging, s.answers.Staging) {
		s.Say("This will be "+firstconfig.ConfigFile+":", only("  ", text, ""))
	} else {
		s.Say("These lines of "+firstconfig.ConfigFile+" change:", changes)
	}
}

// access says who may do what.
func (s *Setup) access() (lines []string) {
	slack := s.answers.Slack
	if slack == nil {
		return []string{"Whoever may use sudo here can patch, undo and restore, without approval."}
	}
	right := " may request changes, and approve those of others."
	if s.answers.IsAlone() {
		right = " may request changes, and approve them alone."
	}
	for _, p := range slack.People {
		lines = append(lines, p.Name+right)
	}
	return append(lines, "Nobody else in Slack has access. alsbot posts in "+slack.Channel.Name+".",
		"The login "+slack.Login+" on this machine counts as "+slack.People[0].Name+".")
}

// patching says which clusters restart by themselves.
func (s *Setup) patching() (lines []string) {
	if s.answers.Patch == "" {
		return []string{"alsbot patches only when somebody requests it."}
	}
	for _, g := range s.answers.Groups() {
		what, when := "patches and may reboot @"+g.Name, " at the chosen time, without asking."
		if g.IsALS() {
			what = "patches @" + g.Name + ", which may take it down,"
		}
		if g.IsStaging {
			when = " every day, without asking."
		} else if s.answers.Slack != nil {
			when = " at the chosen time, if somebody approves. It asks a day before."
		}
		lines = append(lines, "alsbot "+what+when)
	}
	return lines
}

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
	heading := "Protected, with a verified backup and a copy:"
	if s.state.IsEdited {
		heading = "Backed up and copied. Make sure that the copies are on another disk:"
	}
	s.List(heading, safe.lines(""))
	s.List("Not protected:", slices.Concat(failed.lines(": there is no good backup."), uncopied.lines(": the backup has no copy."),
		beside.lines(": the copy shares a disk with the data."), s.gaps()))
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
	s.List("Runs next:", next)
	s.List("To do:", s.chores())
}

// gaps names what the config leaves unprotected. Of an edited config, the check has said that.
func (s *Setup) gaps() (lines []string) {
	if s.state.IsEdited {
		return []string{"Data that the config's sources lack. `sudo alsbot backups` searches for it."}
	}
	for _, g := range s.answers.Groups() {
		switch left := s.answers.Left(g); {
		case g.IsALS():
			lines = append(lines, "External databases of @"+g.Name+". A test of its restore needs a spare cluster: see docs/cluster.md.")
		case g.IsStaging:
			lines = append(lines, "Staging: "+prose.NameOrCount(g.Names(), "host")+".")
		default:
			for _, f := range left.Finds {
				lines = append(lines, f.String()+". "+f.Cure())
			}
			for _, f := range s.answers.Gone(g) {
				entry := f.Hosts[0] + ":" + cmp.Or(f.Path, f.Container, f.Product)
				lines = append(lines, f.String()+" wasn't found again. If it is gone for good:\n  alsbot setup --ignore "+shell.Quote(entry))
			}
			lines = append(lines, left.DoubtSentences()...)
		}
	}
	if len(s.answers.Ignore) > 0 {
		lines = append(lines, "Left out on purpose: "+prose.List(s.answers.Ignore)+".")
	}
	if len(s.backedUp()) > 0 {
		lines = append(lines, "Other files, such as those in /opt. To add a path:\n  alsbot setup --paths HOST:PATH")
	}
	if s.place.IsBesideStore {
		lines = append(lines, "alsbot's history, if this machine's disk fails. The copies are on that disk too.")
	}
	return lines
}

// chores returns what only the person can do, each with its command.
func (s *Setup) chores() []string {
	lines := []string{"Save alsbot's keys and config after each change, and move that file to a safe place on another machine:\n" +
		"  (umask 077; sudo tar -cz -C / etc/alsbot >alsbot-keys.tgz)"}
	add := func(isNeeded bool, text, command string) {
		if isNeeded && !s.state.IsEdited {
			lines = append(lines, text+"\n  "+command)
		}
	}
	add(len(s.besideCopies()) > 0 || s.place.IsBesideStore, "Send the copies to another disk or machine:", "alsbot setup --copies DIRECTORY")
	add(s.answers.Slack == nil && s.answers.Mail.To == "", "A failure would reach nobody, so name your mail address:",
		"alsbot setup --mail ADDRESS")
	add(s.answers.Patch == "", "No patch is scheduled. To patch each week:", "alsbot setup --patch 'Thu 03:00'")
	add(!filepath.IsAbs(s.answers.Copies), "The copies in the bucket aren't encrypted. To change that, see:", "docs/reference/copies.md")
	unattended := slices.DeleteFunc(slices.Clone(s.answers.Servers), func(h firstconfig.Server) bool { return !h.HasUnattended })
	add(len(unattended) > 0, "unattended-upgrades installs updates without checks on "+
		prose.NameOrCount(firstconfig.Group{Servers: unattended}.Names(), "host")+". Once alsbot patches, switch it off there:",
		`echo 'APT::Periodic::Unattended-Upgrade "0";' | sudo tee /etc/apt/apt.conf.d/99zz-alsbot`)
	here, _ := os.Getwd() // Without a working directory, there is no such file.
	_, noTrial := os.Stat("config.yaml")
	add(noTrial == nil && here != firstconfig.Directory,
		"In this directory, alsbot's commands read config.yaml in place of the service's config. "+
			"If it is from `alsbot init`, move it away:", "mv -i config.yaml config.yaml.old")
	return lines
}

func (s *Setup) showFarewell() {
	if s.answers.Slack != nil {
		s.Say("alsbot is set up. To see how your servers are, type this in Slack:", "  /als status")
	} else {
		s.Say("alsbot is set up. To see how your servers are, run:", "  sudo alsbot status")
	}
}
