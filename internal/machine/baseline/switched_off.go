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

// SwitchedOff returns a loss for each service that a boot used to start, and that is now down and disabled, as a deploy may leave it.
// A loss of that kind doesn't fail the host. Its Detail names a new instance of the same template that runs instead, if there is one.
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

// successorOf returns the new instance that runs in place of a service, such as shop@green.service for shop@blue.service, or "".
// It must have the same template as the service name, and must not be in the baseline.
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

// settleSwitchedOff decides about the services that were stopped and disabled during a change. If a new instance runs instead, or none
// of the packages just installed can have disabled the service, it was on purpose. The service is added to Settled, and needn't be back.
// For each other such service, the next observation asks the host which packages could have disabled it.
// undecided contains the services about which this observation didn't ask yet.
func (w *Watch) settleSwitchedOff(obs Observation) (undecided []string) {
	asked := w.disablerSubjects
	w.disablerSubjects = nil

	for _, loss := range w.Baseline.Without(w.Settled).SwitchedOff(obs) {
		// An heir is a new service of the same package, so the service was only renamed.
		_, hasHeir := w.Baseline.heirOf(obs.Unit(loss.Name), obs)
		if hasHeir || w.Ignore.HasService(loss.Name) {
			continue
		}

		disablers, isAnswered := obs.disablers[loss.Name]
		suspects := commonPackages(w.Packages, disablers)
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

// commonPackages returns those of packages that are also in others, whatever their architectures.
func commonPackages(packages, others []string) (common []string) {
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
