package baseline

import (
	"slices"
	"strings"
)

// This file tells a service that somebody has stopped and disabled, as a deploy does, from one that a package's script has.

// scriptsSubject begins the subject of a look that asks which packages could have disabled a unit.
const scriptsSubject = "+"

func (l *Observation) readScripts(lines []string) {
	l.disablers = map[string][]string{}
	for _, line := range lines {
		if words := strings.Fields(line); len(words) > 1 && words[0] == "scripts" {
			l.disablers[words[1]] = words[2:]
		}
	}
}

// SwitchedOff returns a reported loss for each service that a boot used to start, and that is now down and disabled.
func (b Baseline) SwitchedOff(l Observation) (losses []Loss) {
	for _, s := range b.Services {
		u := l.Unit(s.Name)
		isOff := (u.IsStopped() || u.hasFailed()) && !u.isStarting() && !u.Boots && u.is("UnitFileState", "disabled", "indirect", "masked")
		if isOff && u.isService() && !s.ByHand && !s.Requested && !l.isIdle(u) {
			loss := s.loss(SwitchedOff)
			loss.Detail = b.successorOf(s.Name, l)
			losses = append(losses, loss)
		}
	}
	return losses
}

// successorOf returns a new instance of the same template that runs, or "".
func (b Baseline) successorOf(name string, l Observation) string {
	template, _, isInstance := strings.Cut(name, "@")
	for _, u := range l.units {
		if isInstance && strings.HasPrefix(u.Name, template+"@") && u.runs() && !b.Has(u.Name) {
			return u.Name
		}
	}
	return ""
}

// settleSwitchedOff settles the services that were switched off by no package of the turn. It returns the others about which the next
// look has to ask first.
func (w *Watch) settleSwitchedOff(l Observation) (undecided []string) {
	asked := w.disabled
	w.disabled = nil
	for _, loss := range w.Baseline.Without(w.Settled).SwitchedOff(l) {
		_, hasHeir := w.Baseline.heirOf(l.Unit(loss.Name), l)
		able, isKnown := l.disablers[loss.Name]
		by := slices.DeleteFunc(slices.Clone(w.Packages), func(name string) bool {
			return !slices.ContainsFunc(able, func(other string) bool { return withoutArchitecture(other) == withoutArchitecture(name) })
		})

		switch {
		case hasHeir, w.Ignore.HasService(loss.Name):
		case loss.Detail != "", len(by) == 0 && (isKnown || len(w.Packages) == 0):
			w.Settled = append(w.Settled, loss)
		default:
			w.Check.Disablers = union(w.Check.Disablers, by)
			w.disabled = append(w.disabled, scriptsSubject+loss.Name)
			if !slices.Contains(asked, scriptsSubject+loss.Name) {
				undecided = append(undecided, loss.Name)
			}
		}
	}

	return undecided
}

func withoutArchitecture(name string) string {
	name, _, _ = strings.Cut(name, ":")
	return name
}
