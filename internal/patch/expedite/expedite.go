// Package expedite chooses the next step for updates that can't wait for their schedule. If the cluster's schedule tests on staging, the
// updates still go through staging, and only the waiting time is left out. Each step is an ordinary `os patch`, with its own approval.
//
// The package is pure. It judges by the last reading of staging, and the step itself reads staging again.
package expedite

import (
	"maps"
	"slices"

	"alsbot/internal/model"
	"alsbot/internal/text/prose"
)

// Update is an update that waits on some node, together with the release of that node's operating system.
type Update struct {
	model.Software
	Source, Release string
}

// Step is the next step for some updates.
type Step struct {
	// Do is the command to type. It is "" if staging failed with all of the updates.
	Do model.Typed
	// Label is for the button. Why contains the sentences that stand beside that button, or before the command.
	Label, Why string
}

// Advice returns the step as a person gets it.
func (s Step) Advice() model.Advice {
	why := model.Advise("%s", s.Why)
	if s.Do == "" {
		return why
	}

	advice := model.OfferTo("install", s.Do)
	if s.Why != "" {
		advice = why.And(model.OfferOnly(s.Do))
	}
	advice.Buttons = &model.Buttons{Labels: []string{s.Label}, Text: s.Why}
	return advice
}

// Next returns the command that a person should type next for some urgent updates that can't wait for their schedule. If the schedule
// tests updates on a staging cluster, which stage describes, they go there first. install is the request that would install them untested.
func Next(install model.Request, stage model.Stage, updates []Update) Step {
	const withUntestable = false
	test := stage.Test
	switch {
	case test == nil && stage.IsStaging:
		return Step{Do: typed(install)}
	// The cluster's schedule tests on no staging cluster.
	case test == nil:
		return Step{Do: typed(install), Label: "Install " + sourceNames(updates) + " without a test"}
	case test.Hidden: // Some readers may not see staging, so no text may describe its state.
		return Step{Do: typed(Promoted(install, stage, withUntestable)), Label: "Install what has been tested"}
	}

	var passed, lacking, broken, notRunning, due []Update
	for _, u := range updates {
		// Why is the reason why an update hasn't passed on staging, and is empty if it has.
		switch test.Trial(u.Release, u.Software).Why {
		case "":
			passed = append(passed, u)
		case model.Lacking:
			lacking = append(lacking, u)
		case model.Broken:
			broken = append(broken, u)
		case model.NotRunning:
			notRunning = append(notRunning, u)
		case model.Harmful: // No step installs an update with which staging failed.
		default:
			due = append(due, u)
		}
	}

	staging := "@" + test.On
	switch {
	case len(broken) > 0:
		return Step{Do: model.Cluster{Name: test.On}.Command("status"),
			Why: staging + " isn't healthy, so it can't test " + sourceNames(broken) + ". Repair " + staging + " first."}
	case len(notRunning) > 0: // Only a patch that names no packages catches up on a restart or a reboot.
		return Step{Do: model.Cluster{Name: test.On}.Command(install.Operation), Label: "Finish the patch of " + staging,
			Why: staging + " has " + sourceNames(notRunning) + ", but needs a restart or a reboot to test it."}
	case len(due) > 0:
		return stagingFirst(install, test, due, lacking)
	case len(lacking) > 0:
		return partlyUntested(install, stage, passed, lacking)
	case len(passed) > 0:
		return Step{Do: typed(Promoted(install, stage, withUntestable)),
			Label: "Install " + sourceNames(passed) + " on @" + install.Cluster + " now",
			Why:   staging + " already runs " + sourceNames(passed) + ". If this can't wait, you can end the test early."}
	}

	return Step{Why: staging + " has failed with " + sourceNames(updates) + "."}
}

// stagingFirst returns the step that installs the updates in due on staging. lacking contains the updates whose packages staging lacks.
func stagingFirst(install model.Request, test *model.Tested, due, lacking []Update) Step {
	staging := "@" + test.On
	step := Step{Do: typed(onStaging(install, test)), Label: "Install " + sourceNames(due) + " on " + staging + " first",
		Why: "If this can't wait, install it on " + staging + " first. alsbot then offers the same for @" + install.Cluster + "."}
	if choosesHosts(install) {
		step.Why += " For only some hosts, ask again after the patch of " + staging + "."
	}
	if len(lacking) > 0 {
		step.Why += " " + cantTest(test, lacking)
	}
	return step
}

// partlyUntested returns the command for urgent updates when the staging cluster has nothing left to test. Staging already runs the
// updates in passed. It can't test those in lacking, because it doesn't have their packages. install is the request without any test.
func partlyUntested(install model.Request, stage model.Stage, passed, lacking []Update) Step {
	const withUntestable = true
	test := stage.Test
	step := Step{Do: typed(Promoted(install, stage, withUntestable)), Why: cantTest(test, lacking),
		Label: "Install now, with " + packageNames(lacking) + " untested"}

	// --with-untestable still leaves out a package that staging has on another release.
	hasOtherRelease := slices.ContainsFunc(lacking, func(u Update) bool { return test.Has(u.Name) })
	switch {
	case len(passed) == 0:
		step.Label = "Install " + sourceNames(lacking) + " without a test: @" + test.On + " lacks it"
		if hasOtherRelease {
			step.Do = typed(install)
		}
	case hasOtherRelease:
		step.Label = "Install " + sourceNames(passed) + " on @" + install.Cluster + " now"
	}

	return step
}

func cantTest(test *model.Tested, lacking []Update) string {
	return "@" + test.On + " lacks " + packageNames(lacking) + ", so no test is possible."
}

// Promoted turns the request install into one that installs only the versions which run on the staging cluster, however briefly they
// have run there. With withUntestable, it also installs the packages that staging lacks. It excludes the same hosts and reboots as the
// cluster's schedule (stage.Limits), but a request that chooses its hosts itself keeps that choice.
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

// onStaging returns the same request for all hosts of staging. It drops the packages that staging is known to lack, because their
// names would stop the request.
func onStaging(install model.Request, test *model.Tested) model.Request {
	request := model.Request{Operation: install.Operation, Cluster: test.On}
	knowsAllPackages := test.Known && !test.Partial
	if !install.NamesPackages() || !knowsAllPackages {
		request.Args = install.Args
		return request
	}

	for _, name := range install.Args {
		if test.Has(name) {
			request.Args = append(request.Args, name)
		}
	}
	return request
}

func typed(r model.Request) model.Typed { return model.Typed(r.Command()) }

// sourceNames names the source packages of some updates, as `os status` does.
func sourceNames(updates []Update) string {
	return shortList(updates, "update", func(u Update) string { return u.Source })
}

// packageNames names the binary packages of some updates, because staging may have some packages of a source and lack others.
func packageNames(updates []Update) string {
	return shortList(updates, "package", func(u Update) string { return u.Name })
}

// maxNames is how many characters the names may have, so that the rest of a label stays on a phone's screen.
const maxNames = 24

// shortList lists the names of some updates for a button. If several names are too long for that, it counts them with the noun.
func shortList(updates []Update, noun string, nameOf func(Update) string) string {
	var names []string
	for _, u := range updates {
		if name := nameOf(u); !slices.Contains(names, name) {
			names = append(names, name)
		}
	}

	text := prose.NameOrCount(names, noun)
	if len(text) <= maxNames || len(names) == 1 {
		return text
	}
	return prose.Count(len(names), noun)
}
