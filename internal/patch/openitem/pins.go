package openitem

import (
	"path"
	"slices"

	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/patch/failedhost"
	"alsbot/internal/text/shell"
)

// This file is about held versions that other installers may bring to a host, or have brought there.

const pinDirectory = "/etc/apt/preferences.d"

// describeLeak fills in s, a line of a status screen, for apt pins that don't work. alsbot pins a bad version out, so that other
// installers, such as unattended-upgrades, don't install it. The line says what a person can do. All items of g have the same cause.
func (l List) describeLeak(s *Statement, g group) {
	pin := "the pin against " + failedhost.Named(g.subjects)
	leak := g.first.Leak
	s.Label = pin + " doesn't hold"
	s.Text = s.Label + " on " + g.nodes
	policy := model.Typed("apt-cache policy " + shell.Names(machine.PackageOf(g.subjects[0])))
	s.ByHand = "Run " + policy.String() + " there, and remove the cause."

	switch {
	case leak.Unwritten:
		s.Text = pin + " couldn't be written on " + g.nodes
		s.ByHand = "Check that " + pinDirectory + " has room there, and can be written."
	case leak.Unchecked:
		s.Label = pin + " may not hold"
		s.Text = s.Label + " on " + g.nodes + ", because apt fails there"
	// Rival is the file of another pin that wins over alsbot's.
	case leak.Rival != "":
		s.Text += ", because a pin in " + leak.Rival + " beats it"
		// apt follows the first pin that names a version. The new name comes right after that of alsbot's file.
		move := model.Typed("sudo mv -i " + shell.Names(leak.Rival, pinDirectory+"/00-local-"+path.Base(leak.Rival)))
		s.ByHand = "Run " + move.String() + " there, so that apt reads alsbot's pin first."
	}

	s.Do = l.command("status")
	s.Advice = model.Advice{Text: s.ByHand}.And(model.OfferTo("check again", s.Do))
}

// WithSpread adds a rollback plan for each host to which a suspect update has spread, and that now fails like the first host.
// If the host lost one of the same services, the open item about that service gets the plan. Otherwise the item about the suspect update
// gets it, if the host is in unhealthy, which contains the hosts that answer and fail their checks.
func (l List) WithSpread(unhealthy ...string) List {
	l.Items = slices.Clone(l.Items)
	for i, item := range l.Items {
		for _, spread := range item.Spread {
			sameFailure := slices.IndexFunc(l.Items, func(other machine.ShownItem) bool { return isSameFailure(other, spread) })
			switch {
			case sameFailure >= 0:
				l.Items[sameFailure].Rollback = &spread.Rollback
			case slices.Contains(unhealthy, spread.Host) && l.Items[i].Rollback == nil:
				l.Items[i].Rollback = &spread.Rollback
			}
		}
	}

	return l
}

// isSameFailure reports whether an item says that the host to which a suspect update has spread lost a service that the failed host
// lost too.
func isSameFailure(item machine.ShownItem, spread machine.Spread) bool {
	if item.Kind != machine.FailedService || item.Node != spread.Host {
		return false
	}
	return slices.ContainsFunc(spread.Lost, func(unit string) bool { return slices.Contains(item.Subjects, baseline.Short(unit)) })
}
