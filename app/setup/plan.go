package setup

import (
	"fmt"
	"os"
	"slices"

	"alsbot/app/setup/change"
	"alsbot/app/setup/firstconfig"
	"alsbot/app/setup/service"
	"alsbot/internal/text/prose"
)

// This file describes the plan.

// showPlan shows the changes to the config, their consequences, any warnings, and the steps that setup is about to take.
func (s *Setup) showPlan() {
	s.showConfigLines()
	s.List("With this config:", slices.Concat(s.describeAccess(), s.describePatching(), s.describeStackSchedules(), s.preview.Notes))

	changesCopiesOrHosts := s.options.Copies != "" || len(s.options.Servers) > 0
	if exposedHosts := s.hostsBesideCopies(); len(exposedHosts) > 0 && changesCopiesOrHosts {
		s.Say("Warning: " + s.describeSharedDisk(exposedHosts))
	}
	// A trial is an alsbot that somebody ran by hand in this directory. alsbot.db is its database.
	if _, err := os.Stat("alsbot.db"); err == nil && !s.state.HasStore {
		s.Say("Warning: this directory has the records of a trial. Hosts that the trial has changed refuse another alsbot. " +
			"First move the records, as docs/reference/installation.md#move-from-a-trial-to-the-service shows.")
	}

	s.List("setup will now:", s.describeSteps())
}

// showConfigLines shows the whole config on the first call. On a later call, it shows the lines that change.
func (s *Setup) showConfigLines() {
	heading := "These lines of " + firstconfig.ConfigFile + " go (-) and come (+):"
	if s.isFirst() {
		heading = "This will be " + firstconfig.ConfigFile + ":"
	}

	lines := []string{heading}
	for _, line := range s.preview.Lines {
		mark := fmt.Sprintf("%4d - ", line.Number)
		if s.isFirst() {
			mark = ""
		} else if line.IsAdded {
			mark = fmt.Sprintf("%4d + ", line.Number)
		}
		lines = append(lines, "  "+mark+prose.Visible(line.Text))
	}

	if len(lines) == 1 {
		lines = []string{firstconfig.ConfigFile + " needs no change."}
	}

	s.Say(lines...)
}

// describeSteps returns what setup will do once the plan is confirmed, in order. Each step continues "setup will now:".
func (s *Setup) describeSteps() (steps []string) {
	add := func(isNeeded bool, step string) {
		if isNeeded {
			steps = append(steps, step)
		}
	}

	var logins []string
	for _, login := range slices.Concat(s.visit.Bastions, s.visit.Nodes) {
		logins = prose.Unique(append(logins, login.Name))
	}

	add(len(s.preview.MissingKeys) > 0 && len(s.options.Servers) > 0,
		"make an SSH key for the service. Whoever has that key can become root on your hosts.")
	add(len(logins) > 0, "let the service log in to "+prose.JoinAll(logins)+", with the host keys that you trust.")

	for _, server := range s.options.Servers {
		if !server.IsLocal {
			continue
		}
		if server.User == service.LoginHere {
			steps = append(steps, "make the account "+server.User+" on this machine, with sudo, and let the service log in to it.")
		} else {
			steps = append(steps, "let the service log in to this machine as "+server.User+".")
		}
	}

	add(s.mustSaveKeysFirst(), "give you a file with the new keys, and wait until you have saved it elsewhere.")
	add(s.hasKeysToSave() && !s.mustSaveKeysFirst(), "give you a file with the new keys, which you have to save elsewhere.")
	add(len(s.keys) > 0, "add a new SSH key on every host. Once that works everywhere, it removes the old one.")

	add(s.makesDirectory(), "give the service the directory "+s.copyDir.Directory+".")
	add(s.preview.HasSecrets, "save the secrets in "+firstconfig.Directory+", for root and the service alone.")
	add(s.isFirst(), "write the config.")
	add(!s.isFirst() && len(s.preview.Lines) > 0, "change the config, and keep the old one as config.yaml.old.")
	add(len(s.preview.Leaving) > 0, "remove alsbot's key from "+prose.List(s.preview.Leaving)+
		", with its holds on bad updates and its packages for an undo. The backups stay.")

	lackingZstd := s.hostsLackingZstd()
	add(len(lackingZstd) > 0, "install zstd on "+prose.List(lackingZstd)+", which makes backups several times as fast.")

	restic := s.resticHosts()
	add(len(restic.Create) > 0, "install restic on "+prose.List(restic.Create)+", and create the repository unless it exists.")
	add(len(restic.Install) > 0, "install restic on "+prose.List(restic.Install)+", unless it is there.")
	add(s.isTestMailPending(), "send a test mail.")

	if s.isFirst() {
		return append(steps, "check everything, start the service, and take the first backup.")
	}

	return append(steps, "check everything, and reload the service. If something has no backup or no copy yet, it takes a backup.")
}

// describeAccess says who may request and approve changes. It returns nothing if this call doesn't change that.
func (s *Setup) describeAccess() (lines []string) {
	slack := s.options.Slack
	// slack is nil unless this run of setup connects Slack.
	if slack == nil {
		disconnectsSlack := s.NoSlack && s.present().HasSlack
		if s.isFirst() || disconnectsSlack {
			return []string{"Whoever may use sudo here can patch, undo and restore, without approval."}
		}
		return nil
	}

	right := " may request changes, and approve those of others."
	if slack.IsAlone() {
		right = " may request changes, and approve them alone."
	}

	for _, person := range slack.People {
		lines = append(lines, person.Name+right)
	}

	if !s.present().HasSlack {
		lines = append(lines, "Nobody else in Slack has access.")
	}

	return append(lines, "alsbot posts in "+slack.Channel.Name+".",
		"The login "+slack.Login+" on this machine counts as "+slack.People[0].Name+".")
}

// describePatching returns the sentences of setup's plan that say which clusters and hosts alsbot will patch and reboot by itself.
// It leaves out what the present config does already.
func (s *Setup) describePatching() (lines []string) {
	before, after := s.present(), s.preview.Config
	wasOnlyOnRequest := !s.isFirst() && len(before.Patches) == 0
	if len(after.Patches) == 0 && !wasOnlyOnRequest {
		lines = []string{"alsbot patches only when somebody requests it."}
	}

	for _, patch := range after.Patches {
		if !slices.Contains(before.Patches, patch) {
			lines = append(lines, describePatchSchedule(patch))
		}
	}

	for _, server := range s.options.Servers {
		h, _ := after.Host(server.Server)
		old, isKnown := before.Host(server.Server)
		isNewPlainHost := !isKnown && !h.IsCore
		if isNewPlainHost && !s.isFirst() {
			lines = append(lines, h.Name+" joins @"+h.Cluster+", and that cluster's schedules include it.")
		}

		startsRebootingSelf := h.RebootsSelf && !old.RebootsSelf
		if server.IsOwn && startsRebootingSelf {
			lines = append(lines, "alsbot may reboot this machine, "+h.Name+". It does that last, and checks the machine after its own start.")
		}
	}

	return lines
}

// describePatchSchedule says what a patch schedule does to its cluster, when, and whether it asks first.
func describePatchSchedule(patch change.Patch) string {
	what := "patches and may reboot @" + patch.Cluster
	if patch.IsALS {
		what = "patches @" + patch.Cluster + ", which may take it down,"
	}

	var when string
	switch {
	case patch.IsStaging:
		when = " every day, without asking."
	case patch.Asks:
		when = " at the chosen time. It asks beforehand, and without an approval it leaves that time out. " + describeNextTimes(patch)
	default:
		when = " at the chosen time, without asking. " + describeNextTimes(patch)
	}

	return "alsbot " + what + when
}
