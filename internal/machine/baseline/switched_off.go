package baseline

import (
	"slices"
	"strings"
)

// This file distinguishes a service that somebody stopped and disabled, as a deploy does, from one that a package's script disabled.

// disablersPrefix stands before a unit in a subject that asks which packages could have disabled that unit.
const disablersPrefix = "+"

// readDisablers reads lines "scripts UNIT PACKAGE…", which name the packages that could have disabled a unit.
func (obs *Observation) readDisablers(lines []string) {
	obs.disablers = map[string][]string{}
	for _, line := range lines {
		if words := strings.Fields(line); len(words) > 1 && words[0] == "scripts" {
			obs.disablers[words[1]] = words[2:]
		}
	}
}

// SwitchedOff returns a reported loss for each service that a boot used to start, and that is now down and disabled.
func (b Baseline) SwitchedOff(obs Observation) (losses []Loss) {
	for _, s := range b.Services {
		u := obs.Unit(s.Name)
		isExempt := s.ByHand || s.Requested
		if isExempt || !u.isSwitchedOff() || obs.isIdle(u) {
			continue
		}

		loss := s.loss(SwitchedOff)
		loss.Detail = b.successorOf(s.Name, obs)
		losses = append(losses, loss)
	}
	return losses
}

// isSwitchedOff reports whether a unit is a service that is down and disabled.
func (u Unit) isSwitchedOff() bool {
	hasEnded := u.IsStopped() || u.hasFailed()
	isDown := hasEnded && !u.isStarting()
	isDisabled := !u.Boots && u.is("UnitFileState", "disabled", "indirect", "masked")
	return u.isService() && isDown && isDisabled
}

// successorOf returns a running instance of the same template as the service name that isn't in the baseline, or "".
func (b Baseline) successorOf(name string, obs Observation) string {
	template, _, isInstance := strings.Cut(name, "@")
	if !isInstance {
		return ""
	}

	for _, u := range obs.units {
		isSameTemplate := strings.HasPrefix(u.Name, template+"@")
		if isSameTemplate && u.runs() && !b.Has(u.Name) {
			return u.Name
		}
	}
	return ""
}

// settleSwitchedOff adds to Settled the services that were switched off, but not by a package of the turn. They are only reported.
// For each other such service, the next observation asks which packages could have disabled it. undecided contains the services about
// which this observation didn't ask yet.
func (w *Watch) settleSwitchedOff(obs Observation) (undecided []string) {
	asked := w.disablerSubjects
	w.disablerSubjects = nil

	for _, loss := range w.Baseline.Without(w.Settled).SwitchedOff(obs) {
		_, hasHeir := w.Baseline.heirOf(obs.Unit(loss.Name), obs)
		if hasHeir || w.Ignore.HasService(loss.Name) {
			continue
		}

		disablers, isAnswered := obs.disablers[loss.Name]
		suspects := packagesAmong(w.Packages, disablers)
		areSuspectsKnown := isAnswered || len(w.Packages) == 0
		isNoPackageToBlame := areSuspectsKnown && len(suspects) == 0
		hasSuccessor := loss.Detail != ""
		if hasSuccessor || isNoPackageToBlame {
			w.Settled = append(w.Settled, loss)
			continue
		}

		subject := disablersPrefix + loss.Name
		w.Check.Disablers = union(w.Check.Disablers, suspects)
		w.disablerSubjects = append(w.disablerSubjects, subject)
		if !slices.Contains(asked, subject) {
			undecided = append(undecided, loss.Name)
		}
	}

	return undecided
}

// packagesAmong returns those of packages that are also in others, whatever their architectures.
func packagesAmong(packages, others []string) (common []string) {
	for _, name := range packages {
		isSamePackage := func(other string) bool { return withoutArchitecture(other) == withoutArchitecture(name) }
		if slices.ContainsFunc(others, isSamePackage) {
			common = append(common, name)
		}
	}
	return common
}

// withoutArchitecture returns the name in a package's NAME:ARCHITECTURE.
func withoutArchitecture(name string) string {
	name, _, _ = strings.Cut(name, ":")
	return name
}
