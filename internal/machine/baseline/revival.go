package baseline

import (
	"slices"
	"time"
)

// This file has the rules for a service that a host has lost during the turn of another host, and for the restart that a lost site gets.

// Probation is how long such a service or site has to work afterwards, unless Rules.Observe is longer.
const Probation = 5 * time.Minute

// ProbationPause is the longest time between two looks during a probation.
const ProbationPause = 20 * time.Second

// Revival is the one start that a roll gives such a service, or the one restart of the service behind a site.
type Revival struct {
	Host string `json:"host"`
	Loss Loss   `json:"loss"`
	// Service is the service behind the site, if the loss is that of a site.
	Service string `json:"service,omitempty"`
	// Helped is true once the site has worked after the restart, if only for a while.
	Helped bool `json:"helped,omitempty"`
	// Lasted is true once the service or the site has worked for its probation. Until then, the loss counts.
	Lasted bool `json:"lasted,omitempty"`
}

// Revived returns the services that some revivals have restarted for their sites.
func Revived(all []Revival) (services []string) {
	for _, r := range all {
		if r.Service != "" {
			services = union(services, []string{r.Service})
		}
	}
	return services
}

// Revivable returns the losses in a look whose services alsbot may start now. The look must have the inactive units too.
func (w *Watch) Revivable(l Observation) []Loss {
	lost, _ := w.Baseline.Compare(l, w.Ignore)
	if slices.ContainsFunc(lost, func(loss Loss) bool { return loss.Kind == Starting }) {
		return nil
	}
	startable := w.startable(l)
	return slices.DeleteFunc(lost, func(loss Loss) bool { return !slices.Contains(startable, loss.Name) })
}

// OnProbation returns a watch that starts nothing, and ends well once the services and sites of some losses have worked for their probation.
func (w *Watch) OnProbation(lost []Loss) *Watch {
	isLost := func(name string) bool {
		return slices.ContainsFunc(lost, func(loss Loss) bool { return loss.Name == name })
	}
	return &Watch{
		Ignore: w.Ignore, Observe: max(w.Observe, Probation),
		Baseline: Baseline{
			Services:   slices.DeleteFunc(slices.Clone(w.Baseline.Services), func(s Service) bool { return !isLost(s.Name) }),
			Sites:      w.Baseline.Sites.Where(func(s Site) bool { return isLost(s.Name) }),
			Neighbours: w.Baseline.Neighbours,
		},
		Patience: w.Patience, NeverStart: Patterns{"*"}, IsTrial: func([]string) bool { return true },
	}
}

// HadStopped returns the started services without those that a socket starts. It is normal for such a one to be idle.
func HadStopped(b *Baseline, started []string) []string {
	return slices.DeleteFunc(slices.Clone(started), func(name string) bool {
		return b != nil && slices.ContainsFunc(b.Services, func(s Service) bool { return s.Name == name && s.OnDemand })
	})
}

// AfterFailure returns the baseline that a host has to get back after a comparison has failed it.
func (b Baseline) AfterFailure(c Check) Baseline {
	b.NeedsProbation = b.NeedsProbation || slices.ContainsFunc(c.Revivals, func(r Revival) bool { return r.Helped && !r.Lasted })
	return b.Without(slices.DeleteFunc(slices.Clone(c.Reported), func(loss Loss) bool { return loss.Kind != SwitchedOff }))
}
