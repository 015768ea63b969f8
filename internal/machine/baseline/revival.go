package baseline

import (
	"slices"
	"time"
)

// This file has the rules for a service that a host has lost during the turn of another host.

// Probation is how long such a service has to run after its start, unless Rules.Observe is longer.
const Probation = 5 * time.Minute

// Revival is the one start that a roll gives such a service.
type Revival struct {
	Host string `json:"host"`
	Loss Loss   `json:"loss"`
	// Lasted is true once the service has run for its probation. Until then, the loss counts.
	Lasted bool `json:"lasted,omitempty"`
}

// Revivable returns the losses in a look whose services alsbot may start now. The look must have the inactive units too.
func (w *Watch) Revivable(l Look) []Loss {
	lost, _ := w.Baseline.Compare(l, w.Ignore)
	if slices.ContainsFunc(lost, func(loss Loss) bool { return loss.Kind == Starting }) {
		return nil
	}
	startable := w.startable(l)
	return slices.DeleteFunc(lost, func(loss Loss) bool { return !slices.Contains(startable, loss.Name) })
}

// OnProbation returns a watch that starts nothing, and ends well once the services of some losses have run for their probation.
func (w *Watch) OnProbation(lost []Loss) *Watch {
	services := slices.DeleteFunc(slices.Clone(w.Baseline.Services), func(s Service) bool {
		return !slices.ContainsFunc(lost, func(loss Loss) bool { return loss.Name == s.Name })
	})
	return &Watch{
		Rules:    Rules{Ignore: w.Ignore, Observe: max(w.Observe, Probation)},
		Baseline: Baseline{Services: services, Neighbours: w.Baseline.Neighbours},
		Patience: w.Patience, NeverStart: Patterns{"*"}, IsTrial: func([]string) bool { return true },
	}
}

// HadStopped returns the started services without those that a socket starts. It is normal for such a one to be idle.
func HadStopped(b *Baseline, started []string) []string {
	return slices.DeleteFunc(slices.Clone(started), func(name string) bool {
		return b != nil && slices.ContainsFunc(b.Services, func(s Service) bool { return s.Name == name && s.OnDemand })
	})
}
