package setup

import (
	"fmt"
	"os"
	"slices"

	"alsbot/app/setup/firstconfig"
	"alsbot/app/setup/service"
	"alsbot/internal/text/prose"
)

// This file words the plan.

func (s *Setup) showPlan() {
	s.showLines()
	s.List("With this config:", slices.Concat(s.access(), s.patching(), s.preview.Notes))
	if beside := s.besideCopies(); len(beside) > 0 && (s.options.Copies != "" || len(s.options.Servers) > 0) {
		s.Say("Warning: " + s.sharedDisk(beside))
	}
	if _, err := os.Stat("alsbot.db"); err == nil && !s.state.HasStore {
		s.Say("Warning: this directory has the records of a trial. Hosts that the trial has changed refuse another alsbot. " +
			"First move the records, as docs/reference/installation.md#move-from-a-trial-to-the-service shows.")
	}
	s.List("setup will now:", s.steps())
}

// showLines shows the first config whole, and of a later one the lines that differ.
func (s *Setup) showLines() {
	heading := "These lines of " + firstconfig.ConfigFile + " go (-) and come (+):"
	if s.isFirst() {
		heading = "This will be " + firstconfig.ConfigFile + ":"
	}

	lines := []string{heading}
	for _, l := range s.preview.Lines {
		mark := fmt.Sprintf("%4d - ", l.Number)
		if s.isFirst() {
			mark = ""
		} else if l.IsAdded {
			mark = fmt.Sprintf("%4d + ", l.Number)
		}
		lines = append(lines, "  "+mark+prose.Visible(l.Text))
	}

	if len(lines) == 1 {
		lines = []string{firstconfig.ConfigFile + " needs no change."}
	}

	s.Say(lines...)
}

func (s *Setup) steps() (steps []string) {
	add := func(isNeeded bool, step string) {
		if isNeeded {
			steps = append(steps, step)
		}
	}

	var logins []string
	for _, t := range slices.Concat(s.visit.Bastions, s.visit.Nodes) {
		logins = prose.Unique(append(logins, t.Name))
	}

	add(len(s.preview.MissingKeys) > 0 && len(s.options.Servers) > 0,
		"make an SSH key for the service. Whoever has that key can become root on your hosts.")
	add(len(logins) > 0, "let the service log in to "+prose.JoinAll(logins)+", with the host keys that you trust.")
	for _, h := range s.options.Servers {
		add(h.IsLocal && h.User == service.LoginHere, "make the account "+h.User+" on this machine, with sudo, and let the service log in to it.")
		add(h.IsLocal && h.User != service.LoginHere, "let the service log in to this machine as "+h.User+".")
	}

	add(s.mustSaveKeysFirst(), "give you a file with the new keys, and wait until you have saved it elsewhere.")
	add(s.hasKeysToSave() && !s.mustSaveKeysFirst(), "give you a file with the new keys, which you have to save elsewhere.")
	add(len(s.keys) > 0, "add a new SSH key on every host. Once that works everywhere, it removes the old one.")
	add(s.makesDirectory(), "give the service the directory "+s.place.Directory+".")
	add(s.preview.HasSecrets, "save the secrets in "+firstconfig.Directory+", for root and the service alone.")
	add(s.isFirst(), "write the config.")
	add(!s.isFirst() && len(s.preview.Lines) > 0, "change the config, and keep the old one as config.yaml.old.")
	add(len(s.preview.Leaving) > 0, "remove alsbot's key from "+prose.List(s.preview.Leaving)+
		", with its holds on bad updates and its packages for an undo. The backups stay.")
	restic := s.resticHosts()
	add(len(restic.Create) > 0, "install restic on "+prose.List(restic.Create)+", and create the repository unless it exists.")
	add(len(restic.Install) > 0, "install restic on "+prose.List(restic.Install)+", unless it is there.")
	add(s.isTestMailPending(), "send a test mail.")
	if s.isFirst() {
		return append(steps, "check everything, start the service, and take the first backup.")
	}

	return append(steps, "check everything, and reload the service. If something has no backup or no copy yet, it takes a backup.")
}

// access says who may do what, if this call decides that.
func (s *Setup) access() (lines []string) {
	slack := s.options.Slack
	if slack == nil && (s.isFirst() || s.NoSlack && s.present().HasSlack) {
		return []string{"Whoever may use sudo here can patch, undo and restore, without approval."}
	}
	if slack == nil {
		return nil
	}

	right := " may request changes, and approve those of others."
	if slack.IsAlone() {
		right = " may request changes, and approve them alone."
	}

	for _, p := range slack.People {
		lines = append(lines, p.Name+right)
	}

	if !s.present().HasSlack {
		lines = append(lines, "Nobody else in Slack has access.")
	}

	return append(lines, "alsbot posts in "+slack.Channel.Name+".",
		"The login "+slack.Login+" on this machine counts as "+slack.People[0].Name+".")
}

// patching says which clusters and hosts restart by themselves, as far as that is new.
func (s *Setup) patching() (lines []string) {
	now := s.preview.Config
	if len(now.Patches) == 0 && (s.isFirst() || len(s.present().Patches) > 0) {
		lines = []string{"alsbot patches only when somebody requests it."}
	}

	for _, p := range now.Patches {
		if slices.Contains(s.present().Patches, p) {
			continue
		}

		what, when := "patches and may reboot @"+p.Cluster, " at the chosen time, without asking. "+datesOf(p)
		if p.IsALS {
			what = "patches @" + p.Cluster + ", which may take it down,"
		}

		if p.IsStaging {
			when = " every day, without asking."
		} else if p.Asks {
			when = " at the chosen time. It asks beforehand, and without an approval it leaves that time out. " + datesOf(p)
		}

		lines = append(lines, "alsbot "+what+when)
	}

	for _, server := range s.options.Servers {
		h, _ := now.Host(server.Server)
		before, isKnown := s.present().Host(server.Server)
		if !isKnown && !s.isFirst() && !h.IsCore {
			lines = append(lines, h.Name+" joins @"+h.Cluster+", and that cluster's schedules include it.")
		}
		if server.IsOwn && h.RebootsSelf && !before.RebootsSelf {
			lines = append(lines, "alsbot may reboot this machine, "+h.Name+". It does that last, and checks the machine after its own start.")
		}
	}

	return lines
}
