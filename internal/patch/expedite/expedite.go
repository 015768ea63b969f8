// Package expedite chooses the next step for updates that can't wait for their schedule. The way leads through staging if the cluster's
// schedule tests there, and it only leaves out the waiting time. Each step is an ordinary `os patch`, with its own approval.
//
// The package is pure. It judges by the last reading of staging, and the step itself reads staging again.
package expedite

import (
	"maps"
	"slices"

	"alsbot/internal/model"
	"alsbot/internal/text/prose"
)

// Update is an update that waits on some node with a release.
type Update struct {
	model.Software
	Source, Release string
}

// Step is the next step for some updates.
type Step struct {
	// Do is "" if staging has failed with all of the updates.
	Do model.Typed
	// Label is for the button. Why has the sentences that stand beside that button, or before the command.
	Label, Why string
}

// Advice returns the step as a person gets it.
func (s Step) Advice() model.Advice {
	advice := model.Advise("%s", s.Why)
	if s.Do == "" {
		return advice
	}
	advice = advice.And(model.Offer("Type %s.", s.Do))
	if s.Why == "" {
		advice = model.Offer("To install, type %s.", s.Do)
	}
	advice.Buttons = &model.Buttons{Labels: []string{s.Label}, Text: s.Why}
	return advice
}

// Next returns the next step for the updates that a request would install without any test.
func Next(install model.Request, stage model.Stage, updates []Update) Step {
	t := stage.Test
	switch {
	case t == nil && stage.IsStaging:
		return Step{Do: typed(install)}
	case t == nil:
		return Step{Do: typed(install), Label: "Install " + what(updates) + " without a test"}
	case t.Hidden: // No text may describe the state of staging.
		return Step{Do: typed(Promoted(install, stage, false)), Label: "Install what has been tested"}
	}

	var passed, lacking, broken, idle, due []Update
	for _, u := range updates {
		switch t.Trial(u.Release, u.Software).Why {
		case "":
			passed = append(passed, u)
		case model.Lacking:
			lacking = append(lacking, u)
		case model.Broken:
			broken = append(broken, u)
		case model.NotRunning:
			idle = append(idle, u)
		case model.Harmful:
		default:
			due = append(due, u)
		}
	}

	staging := "@" + t.On
	switch {
	case len(broken) > 0:
		return Step{Do: model.Cluster{Name: t.On}.Command("status"),
			Why: staging + " isn't healthy, so it can't test " + what(broken) + ". Repair " + staging + " first."}
	case len(idle) > 0: // Only a patch without names makes up a restart or a reboot.
		return Step{Do: model.Cluster{Name: t.On}.Command(install.Operation), Label: "Finish the patch of " + staging,
			Why: staging + " has " + what(idle) + ", but needs a restart or a reboot to test it."}
	case len(due) > 0:
		step := Step{Do: typed(onStaging(install, t)), Label: "Install " + what(due) + " on " + staging + " first",
			Why: "If this can't wait, install it on " + staging + " first. alsbot then offers the same for @" + install.Cluster + "."}
		if choosesHosts(install) {
			step.Why += " For only some hosts, ask again after the patch of " + staging + "."
		}
		if len(lacking) > 0 {
			step.Why += " " + cantTest(t, lacking)
		}
		return step
	case len(lacking) > 0:
		return partlyUntested(install, stage, passed, lacking)
	case len(passed) > 0:
		return Step{Do: typed(Promoted(install, stage, false)), Label: "Install " + what(passed) + " on @" + install.Cluster + " now",
			Why: staging + " already runs " + what(passed) + ". If this can't wait, you can end the test early."}
	}

	return Step{Why: staging + " has failed with " + what(updates) + "."}
}

// partlyUntested returns the step for updates of which staging has run all that it has.
func partlyUntested(install model.Request, stage model.Stage, passed, lacking []Update) Step {
	t := stage.Test
	step := Step{Do: typed(Promoted(install, stage, true)), Why: cantTest(t, lacking),
		Label: "Install now, with " + packages(lacking) + " untested"}

	// --with-untestable leaves out a package that staging has on another release.
	hasOtherRelease := slices.ContainsFunc(lacking, func(u Update) bool { return t.Has(u.Name) })
	switch {
	case len(passed) == 0 && hasOtherRelease:
		step.Do = typed(install)
		fallthrough
	case len(passed) == 0:
		step.Label = "Install " + what(lacking) + " without a test: @" + t.On + " lacks it"
	case hasOtherRelease:
		step.Label = "Install " + what(passed) + " on @" + install.Cluster + " now"
	}

	return step
}

func cantTest(t *model.Tested, lacking []Update) string {
	return "@" + t.On + " lacks " + packages(lacking) + ", so no test is possible."
}

// Promoted returns a request that installs only what runs on staging, however briefly it has run there. It spares what the
// schedule spares, unless the request chooses its hosts itself.
func Promoted(install model.Request, stage model.Stage, withUntestable bool) model.Request {
	flags := map[string][]string{model.FlagTestedOn: {stage.Test.On}}
	maps.Copy(flags, stage.Limits)
	if choosesHosts(install) {
		delete(flags, model.FlagNode)
		delete(flags, model.FlagSkip)
	}

	maps.Copy(flags, install.Flags)
	if withUntestable {
		flags[model.FlagWithUntestable] = []string{""}
	}

	install.Flags = flags
	return install
}

func choosesHosts(r model.Request) bool { return r.Has(model.FlagNode) || r.Has(model.FlagSkip) }

// onStaging returns the same request for all of staging. A name that staging lacks would stop it.
func onStaging(install model.Request, t *model.Tested) model.Request {
	args := install.Args
	if install.NamesPackages() && t.Known && !t.Partial {
		args = slices.DeleteFunc(slices.Clone(args), func(name string) bool { return !t.Has(name) })
	}
	return model.Request{Operation: install.Operation, Args: args, Cluster: t.On}
}

func typed(r model.Request) model.Typed { return model.Typed(r.Command()) }

// what names the sources of some updates, as `os status` does.
func what(updates []Update) string {
	return named(updates, "update", func(u Update) string { return u.Source })
}

// packages names the binary packages, because staging may have some packages of a source and lack others.
func packages(updates []Update) string {
	return named(updates, "package", func(u Update) string { return u.Name })
}

// maxNames is how many characters the names may have, so that the rest of a label stays on a phone's screen.
const maxNames = 24

func named(updates []Update, noun string, nameOf func(Update) string) string {
	var names []string
	for _, u := range updates {
		if name := nameOf(u); !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	if text := prose.NameOrCount(names, noun); len(text) <= maxNames || len(names) == 1 {
		return text
	}
	return prose.Count(len(names), noun)
}
