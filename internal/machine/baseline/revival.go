package baseline

import (
	"slices"
	"time"
)

// This file has the rules for a service that a host lost during the turn of another host, and for the restart that a lost site gets.

// Probation is how long a service or a site has to work after a Revival, unless Rules.Observe is longer.
const Probation = 5 * time.Minute

// ProbationPause is the longest time between two observations during a probation.
const ProbationPause = 20 * time.Second

// Revival is the one start that a roll gives a service which a host lost during the turn of another host, or the one restart of the
// service behind a lost site.
type Revival struct {
	Host string `json:"host"`
	Loss Loss   `json:"loss"`
	// Service is the service behind the site, if the loss is that of a site.
	Service string `json:"service,omitempty"`
	// Helped is true once the site worked after the restart, even if only for a while.
	Helped bool `json:"helped,omitempty"`
	// Lasted is true once the service or the site worked for its whole probation. Until then, the loss counts.
	Lasted bool `json:"lasted,omitempty"`
}

// Revived returns the services that the revivals restarted for their sites.
func Revived(revivals []Revival) (services []string) {
	for _, r := range revivals {
		if r.Service != "" {
			services = union(services, []string{r.Service})
		}
	}
	return services
}

// Revivable returns a loss for each service of the baseline that is down in an observation, and that alsbot may start now.
// It returns none while something is still starting. The observation must include the inactive units.
func (w *Watch) Revivable(obs Observation) (revivable []Loss) {
	lost, _ := w.Baseline.Compare(obs, w.Ignore)
	if hasKind(lost, Starting) {
		return nil
	}

	startable := w.startable(obs)
	for _, loss := range lost {
		if slices.Contains(startable, loss.Name) {
			revivable = append(revivable, loss)
		}
	}
	return revivable
}

// hasKind reports whether any of the losses is of a kind.
func hasKind(losses []Loss, kind LossKind) bool {
	return slices.ContainsFunc(losses, func(loss Loss) bool { return loss.Kind == kind })
}

// OnProbation returns a watch that checks whether some services and sites keep working after alsbot started or restarted them.
// It covers only those in lost, starts nothing, and succeeds once they have worked without a break for at least the duration Probation.
func (w *Watch) OnProbation(lost []Loss) *Watch {
	names := NamesOf(lost)
	onlyLost := Baseline{Sites: w.Baseline.Sites.Named(names...), Neighbours: w.Baseline.Neighbours}
	for _, s := range w.Baseline.Services {
		if slices.Contains(names, s.Name) {
			onlyLost.Services = append(onlyLost.Services, s)
		}
	}

	return &Watch{
		Ignore:     w.Ignore,
		Observe:    max(w.Observe, Probation),
		Baseline:   onlyLost,
		Patience:   w.Patience,
		NeverStart: Patterns{"*"},
		// True makes the watch wait for all of Observe, instead of ending at the first good observation.
		IsTrial: func([]string) bool { return true },
	}
}

// HadStopped returns those of the services that alsbot started which were down unexpectedly. It leaves out those that a socket starts
// according to the baseline, because it is normal for them to be idle. b may be nil.
func HadStopped(b *Baseline, started []string) (stopped []string) {
	for _, name := range started {
		isOnDemand := b != nil && slices.ContainsFunc(b.Services, func(s Service) bool { return s.Name == name && s.OnDemand })
		if !isOnDemand {
			stopped = append(stopped, name)
		}
	}
	return stopped
}

// AfterFailure returns what has to work again on a host that failed the comparison c after a change.
// The services that somebody switched off needn't come back.
func (b Baseline) AfterFailure(c Check) Baseline {
	// If a restart brought a site back only for a while, the sites must later work for several minutes to count as repaired.
	helpedOnlyBriefly := func(r Revival) bool { return r.Helped && !r.Lasted }
	if slices.ContainsFunc(c.Revivals, helpedOnlyBriefly) {
		b.NeedsProbation = true
	}

	var switchedOff []Loss
	for _, loss := range c.Reported {
		if loss.Kind == SwitchedOff {
			switchedOff = append(switchedOff, loss)
		}
	}
	return b.Without(switchedOff)
}
