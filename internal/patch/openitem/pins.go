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

// describeLeak words the pins that don't hold for one reason.
func (l List) describeLeak(s *Statement, g group) {
	pin, leak := "the pin against "+failedhost.Named(g.subjects), g.first.Leak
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
	case leak.Rival != "":
		s.Text += ", because a pin in " + leak.Rival + " beats it"
		// apt follows the first pin that names a version. The new name comes right after that of alsbot's file.
		move := model.Typed("sudo mv -i " + shell.Names(leak.Rival, pinDirectory+"/00-local-"+path.Base(leak.Rival)))
		s.ByHand = "Run " + move.String() + " there, so that apt reads alsbot's pin first."
	}

	s.Do = l.command("status")
	s.Advice = model.Advice{Text: s.ByHand}.And(model.Offer("To check again, type %s.", s.Do))
}

// WithSpread returns the list with a way back for each host that has a victim's versions, and that now fails in the same way.
// unhealthy has the hosts that answer and fail their checks.
func (l List) WithSpread(unhealthy ...string) List {
	l.Items = slices.Clone(l.Items)
	for at, suspect := range l.Items {
		for _, one := range suspect.Spread {
			failed := slices.IndexFunc(l.Items, func(item machine.ShownItem) bool {
				isAmong := func(unit string) bool { return slices.Contains(item.Subjects, baseline.Short(unit)) }
				return item.Kind == machine.FailedService && item.Node == one.Host && slices.ContainsFunc(one.Lost, isAmong)
			})
			switch {
			case failed >= 0:
				l.Items[failed].Rollback = &one.Rollback
			case slices.Contains(unhealthy, one.Host) && l.Items[at].Rollback == nil:
				l.Items[at].Rollback = &one.Rollback
			}
		}
	}

	return l
}
