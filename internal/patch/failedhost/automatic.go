package failedhost

import (
	"maps"
	"slices"

	"alsbot/internal/machine"
)

// This file decides which steps alsbot takes by itself under `os.on_failure: undo`.

// Progress is what a failed run stores about the automatic repair that follows it.
type Progress struct {
	// Host is the host whose next step the run offers.
	Host string `json:"host,omitempty"`
	// Steps contains the IDs of the runs that alsbot requested by itself.
	Steps []string `json:"steps,omitempty"`
	// Late is true once people were notified that those runs take long.
	Late bool `json:"late,omitempty"`
	// Over is true once no further step follows, and Works if all of the run's hosts worked again then.
	Over  bool `json:"over,omitempty"`
	Works bool `json:"works,omitempty"`
}

// InProgress reports whether alsbot is still repairing by itself.
func (p Progress) InProgress() bool { return len(p.Steps) > 0 && !p.Over }

// Taken is a step of a repair that alsbot took by itself.
type Taken struct {
	// Packages and Hosts are what the step's request named.
	Packages, Hosts []string
	// Reached contains the hosts whose turns began, and Passed those that were healthy afterwards.
	Reached, Passed []string
	// Helped contains the versions that the step took off hosts which then passed, and InVain those that it took off the other hosts.
	Helped, InVain []string
	// Cost contains the services and sites that the step broke on the hosts which didn't pass.
	Cost []string
	// PutsBack is true if the step was to install again what the step before had undone, and HasPutBack if that worked. Lost contains
	// what was down afterwards.
	PutsBack, HasPutBack bool
	Lost                 []string
}

// Automatic returns the next undo or reinstallation that alsbot may request by itself after the run patch broke some hosts.
// plans contains the rollback plan of each host, broken the hosts that the run broke, and taken the automatic requests so far.
// If an undo broke a further service, its versions are installed again first, and no undo follows.
// No host gets a step twice, and no request is repeated, so the steps come to an end.
func Automatic(plans map[string]machine.RollbackPlan, patch string, broken []string, taken []Taken) (action Action, found bool) {
	hosts := only(slices.Sorted(maps.Keys(plans)), broken)
	verb := Undo
	if len(taken) > 0 {
		undoHarmed := slices.ContainsFunc(hosts, func(host string) bool { return plans[host].Reinstall })
		// PutsBack marks a step that installed again what an undo had taken off.
		if undoHarmed || taken[len(taken)-1].PutsBack {
			verb = Install
		}
	}

	for _, host := range hosts {
		action = Next(plans[host])
		action.Hosts = only(action.Hosts, broken)

		sameSteps := stepsWithVerbAndPackages(taken, verb, action.Packages)
		for _, step := range sameSteps {
			action.Hosts = without(action.Hosts, step.Reached)
		}
		action.Hosts = firstHosts(action.Hosts)

		isDue := action.Verb == verb && action.Run == patch && len(action.Hosts) > 0
		// An exclusion says why alsbot doesn't take a package back without a person.
		undoNeedsPerson := len(action.Packages) > maxPackages || plans[host].Exclusion.Why != ""
		isAllowed := verb == Install || !undoNeedsPerson
		isRepeated := slices.ContainsFunc(sameSteps, func(step Taken) bool { return slices.Equal(step.Hosts, action.Hosts) })
		if isDue && isAllowed && !isRepeated {
			return action, true
		}
	}

	return action, false
}

// stepsWithVerbAndPackages returns the automatic repair steps with a certain verb, Undo or Install, that named exactly these packages.
func stepsWithVerbAndPackages(taken []Taken, verb Verb, packages []string) (steps []Taken) {
	installs := verb == Install
	for _, step := range taken {
		if step.PutsBack == installs && slices.Equal(step.Packages, packages) {
			steps = append(steps, step)
		}
	}
	return steps
}

// LostIn returns the services and containers that stopped working in a run, on all hosts that failed in it.
func (s State) LostIn(run string) (lost []string) {
	for _, c := range s {
		if c.Run == run {
			lost = union(lost, c.Blame.Lost)
		}
	}
	return lost
}

// HeldBy returns the package versions that alsbot keeps from other hosts because hosts failed with them in a run. works is true if those
// hosts work again, and the versions that are probably innocent (unproven) don't count then. Otherwise all versions count, and those of
// the packages that own the broken services come first.
func (s State) HeldBy(run string, works bool) (held []string) {
	for _, c := range s {
		if c.Run != run {
			continue
		}

		if works {
			held = union(held, without(c.Subjects, Unproven(c)))
		} else {
			held = union(held, versionsOf(c.Subjects, c.Blame.Owners), c.Subjects)
		}
	}
	return held
}

// SourcesIn maps the packages with which hosts failed in a run to their Debian source packages.
// It leaves out a package whose source has the same name.
func (s State) SourcesIn(run string) map[string]string {
	sources := map[string]string{}
	for _, c := range s {
		if c.Run == run {
			maps.Copy(sources, c.Blame.Sources)
		}
	}
	return sources
}
