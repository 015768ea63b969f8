package failedhost

import (
	"fmt"
	"slices"
	"strings"

	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/text/prose"
	"alsbot/internal/text/shell"
)

// This file makes commands, buttons and sentences from actions.

// UndoName is the name of the operation that takes an update back.
const UndoName = "os undo"

// An undo that alsbot offers is for all packages or all hosts of its run, if their list would be longer than this.
const (
	maxPackages  = 50
	maxHostBytes = 1000
)

// firstHosts returns as many of the first hosts as one command can name.
func firstHosts(hosts []string) []string {
	size := 0
	return filter(hosts, func(host string) bool {
		size += len(host) + len(",")
		return size <= maxHostBytes
	})
}

// Command returns the action as a person types it. If the packages or the hosts of an undo are too many to list, the command is for
// all of its run.
func (a Action) Command() model.Typed {
	const nodeFlag = "--" + model.FlagNode
	cluster := model.Cluster{Name: a.Cluster}
	hosts := firstHosts(a.Hosts)
	switch a.Verb {
	case Undo:
		words := []string{UndoName, a.Run}
		if len(a.Packages) <= maxPackages {
			words = append(words, a.Packages...)
		}
		if len(hosts) > 0 && len(hosts) == len(a.Hosts) {
			words = append(words, nodeFlag, strings.Join(hosts, ","))
		}
		return cluster.Command(words...)
	case Start:
		return cluster.Command("restart", a.Service, nodeFlag, strings.Join(hosts, ","))
	case Install, Correct:
		packages := a.Packages[:min(len(a.Packages), maxPackages)]
		return cluster.Command("os patch", strings.Join(packages, " "), nodeFlag, strings.Join(hosts, ","))
	case Resume:
		return model.Typed("retry " + a.Run)
	case Check:
		return cluster.Command("status")
	case Log:
		return cluster.Command("logs", baseline.Short(a.Service), nodeFlag, a.Hosts[0])
	default:
		return model.Typed("output " + a.Run)
	}
}

// Label returns the words on an action's button.
func (a Action) Label() string {
	onHosts := "on all hosts"
	if len(a.Hosts) > 0 {
		onHosts = "on " + prose.NameOrCount(a.Hosts, "host")
	}

	switch a.Verb {
	case Undo:
		return "Undo " + onHosts
	case Install:
		return "Install " + prose.NameOrCount(a.Packages, "package") + " again " + onHosts
	case Correct:
		return "Update " + prose.NameOrCount(a.Packages, "package") + " " + onHosts
	case Start:
		return "Restart " + baseline.Short(a.Service) + " " + onHosts
	case Resume:
		return "Go on with the other updates"
	case Check:
		return "Check again"
	case Log:
		return "Log"
	case Output:
		return "Output"
	}
	return ""
}

// offer returns the advice to take an action, with a button. purpose begins the sentence, as in "To read the log". A message that
// shows the button leaves the sentence out.
func (a Action) offer(purpose string) model.Advice {
	advice := model.Offer(purpose+", type %s.", a.Command()).AsInstruction()
	advice.Buttons = &model.Buttons{Labels: []string{a.Label()}}
	return advice
}

// withVerb returns the action with another verb.
func (a Action) withVerb(verb Verb) Action {
	a.Verb = verb
	return a
}

// withoutButton returns an advice as plain text, which a message shows beside the buttons of other advice.
func withoutButton(advice model.Advice) model.Advice {
	advice = advice.Specific()
	advice.Offers = nil
	advice.Buttons = &model.Buttons{Text: advice.Text}
	return advice
}

// withOwnButtons prepares an advice that a Slack message shows after the button of the action a. The advice keeps its text, and gets a
// button for each command that it offers, except for the action's own command.
func withOwnButtons(a Action, advice model.Advice) model.Advice {
	offers := without(advice.Offers, []string{string(a.Command())})
	advice = withoutButton(advice)
	advice.Offers = offers
	advice.Buttons.Labels = offers
	return advice
}

const readLog = "To read the log"

// Advice tells people how to repair a host that failed with new packages. It offers the first step of the host's rollback plan, such as
// an undo, and what else helps. usual is what a screen would advise about the same host without the plan. It is kept as text where the
// first step isn't the repair.
func Advice(plan machine.RollbackPlan, usual model.Advice) model.Advice {
	// The bad versions were installed before the run, and alsbot can't take them back.
	if isByHand(plan) {
		return adviseOnOldCode(plan)
	}

	action := Next(plan)
	var advice model.Advice
	switch action.Verb {
	case Resume:
		return action.offer("To go on with the other updates")
	case Check:
		return action.offer("When alsbot can log in to " + prose.UpToThree(plan.Nodes) + " again").And(withOwnButtons(action, usual))
	case Log:
		return action.offer(readLog).And(withoutButton(howToUndoByHand(plan).And(usual.Specific())))
	case Output:
		advice = action.offer("To see what went wrong")
		if plan.AptFailed {
			advice.Buttons.Labels[0] = "Output of the undo"
		}
		return advice.And(withoutButton(howToUndoByHand(plan).And(usual.Specific())))
	case Install:
		advice = action.offer("To get back what the undo has cost")
	default:
		advice = action.offer(purposeOfUndo(plan))
	}

	// The first step is a repair. Add the log of the lost service, and what a person can do instead.
	if plan.Service != "" {
		showLog := Action{Verb: Log, Cluster: plan.Cluster, Hosts: plan.Nodes, Service: plan.Service}
		advice = advice.And(showLog.offer(readLog))
	}

	if baseline.IsContainer(plan.Service) { // Docker doesn't try again to start a container, and alsbot starts none.
		start := model.Typed("docker start " + shell.Names(baseline.Plain(plan.Service)))
		advice = advice.And(withoutButton(model.Advise("If the container stays down, run %s there.", start)))
	}

	usual = usual.Specific()
	isUseful := !usual.Empty() && (plan.Service == "" || usual.Reword)
	if isUseful && !slices.Contains(usual.Offers, advice.Offers[0]) {
		usual.Text = "By hand: " + usual.Text
		advice = advice.And(withoutButton(usual))
	}

	return advice
}

// AfterRoll returns the repair advice for a run that stopped at a host which failed with new packages. usual is the run's own advice,
// which may end with retry, the sentence that offers a retry. The run's Slack message already has a button for a retry, so the text beside
// the buttons leaves that sentence out.
func AfterRoll(plan machine.RollbackPlan, usual, retry model.Advice) model.Advice {
	advice := Advice(plan, usual)
	if isByHand(plan) { // A person has to downgrade. Advice has then ignored usual, so only the full text gets retry.
		retry.Offers = nil
		retry.Buttons = &model.Buttons{}
		return advice.And(retry)
	}

	usual.Text = strings.TrimSpace(strings.TrimSuffix(usual.Text, retry.Text))
	advice.Buttons.Text = Advice(plan, usual).Buttons.Text
	return advice
}

// Finding extends a finding that stopped a new run at a host which earlier failed with new packages. It adds the suspect versions as the
// likely cause, and the next step of the host's rollback plan as the fix.
func Finding(plan machine.RollbackPlan, finding model.Finding) model.Finding {
	if plan.Works { // The host has another problem, which would stop the next step too.
		return finding
	}

	if len(plan.Versions) > 0 {
		finding.Text += ". It has failed with " + prose.UpToThree(plan.Versions)
	}
	finding.Fix = Advice(plan, finding.Fix)
	return finding
}

// purposeOfUndo returns the beginning of the sentence that offers the undo of a rollback plan.
func purposeOfUndo(plan machine.RollbackPlan) string {
	switch {
	case plan.Earlier:
		return "To put the old modules back"
	case plan.FailedUndo != "":
		return "To put more old versions back"
	}
	return "To put the old versions back"
}

// howToUndoByHand offers the `plan` command that shows how a person takes back what alsbot can't. The advice is empty if no suspect
// version is left on the host.
func howToUndoByHand(plan machine.RollbackPlan) (advice model.Advice) {
	if len(plan.Versions) == 0 {
		return advice
	}

	blocker := "alsbot can't undo this"
	if plan.FailedUndo != "" {
		blocker = TheUpdate(plan.Versions) + " is still installed"
	}

	undoAll := Action{Verb: Undo, Cluster: plan.Cluster, Run: plan.Run, Hosts: plan.Nodes}
	return model.Advise("%s. To see the way back by hand, type %s.", blocker, "plan "+undoAll.Command())
}

// Consequences returns the last sentences of the result of a run in which a host failed. They say whether versions from an earlier
// installation are the likely cause, whether there is nothing to undo, and which versions other hosts won't get. held contains those.
func Consequences(plan machine.RollbackPlan, held []string) (sentences []string) {
	sentences = firstStart(plan)
	if plan.Earlier && plan.FailedUndo == "" {
		sentences = append(sentences, "It was the first start of "+baseline.Called(plan.Service)+" with the modules of run "+plan.Run+".")
	}
	if plan.Works {
		sentences = append(sentences, plan.Nodes[0]+" has lost no service, so there is nothing to undo.")
	}
	if len(held) > 0 {
		sentences = append(sentences, HeldBack(held)+".")
	}

	return sentences
}

// AfterRepair replaces the advice of a failed run once no step is left for its host.
func AfterRepair(cluster, host string) model.Advice {
	return Action{Verb: Check, Cluster: cluster}.offer("A later run has worked on " + host + ". To see how it is now")
}

// WhileInProgress is the advice of a failed patch whose hosts alsbot is repairing. step is the ID of the run that repairs them.
func WhileInProgress(step string) model.Advice {
	return model.Advise("alsbot is undoing the update by itself. To follow that, type %s.", model.Typed("run "+step))
}

// AfterStep is the advice of an automatic step after which alsbot took another. next is the ID of that later run.
func AfterStep(next string) model.Advice {
	return model.Advise("alsbot has taken the next step by itself. To see it, type %s.", model.Typed("run "+next))
}

// Advice returns the advice for a failed patch whose hosts work again after an automatic repair. It offers the remaining updates, and the
// log of the service that broke, or else the run's output. patch is the ID of the failed run. rest is the run whose retry installs what is
// left, or "" if nothing is left.
func (o Outcome) Advice(cluster, patch, rest string) (advice model.Advice) {
	if rest != "" {
		advice = Action{Verb: Resume, Run: rest}.offer("To go on with the other updates now")
	}

	switch {
	case rest == patch && o.Missing == 1:
		advice.Buttons.Labels[0] = "Install the other one now…"
	case rest == patch && o.Missing > 1:
		advice.Buttons.Labels[0] = fmt.Sprintf("Install the other %d now…", o.Missing)
	}

	if len(o.Lost) == 0 {
		showOutput := Action{Verb: Output, Cluster: cluster, Run: patch, Hosts: o.Repaired}
		return advice.And(showOutput.offer("To see what went wrong"))
	}

	showLog := Action{Verb: Log, Cluster: cluster, Run: patch, Hosts: o.Repaired, Service: o.Lost[0]}
	return advice.And(showLog.offer(readLog))
}

// TryEach helps a person find the bad update among several that were undone together. It offers one command for each group, which
// installs that group again on the host that failed. Each group contains the packages of one source package.
func TryEach(cluster, host string, groups [][]string) (advice model.Advice) {
	for _, packages := range groups[:min(len(groups), model.MaxOffers)] {
		install := Action{Verb: Install, Cluster: cluster, Hosts: []string{host}, Packages: packages}
		offer := install.offer("To try " + packages[0] + " again")
		offer.Buttons.Labels[0] = "Try " + packages[0] + " on " + host + "…"
		advice = advice.And(offer)
	}
	return advice.And(withoutButton(model.Advise("Try one at a time. The bad one will break %s again, and each good one is released.",
		host)))
}

// WhyExcluded says, as a clause, why alsbot doesn't take a package back without a person. It returns "" for the zero value.
func WhyExcluded(exclusion machine.Exclusion) string {
	switch exclusion.Why {
	case machine.KeepsData:
		return exclusion.Package + " is a database server"
	case machine.ScriptsDiffer:
		return "the maintainer scripts of " + exclusion.Package + " differ"
	case machine.OwnsService:
		return exclusion.Package + " belongs to the service " + baseline.Short(exclusion.Service) + ", which works"
	}
	return ""
}

// Named names one version in full, and several only by their packages.
func Named(versions []string) string {
	if len(versions) == 1 {
		return versions[0]
	}
	return prose.Series(prose.Unique(machine.PackagesOf(versions)))
}

// TheUpdate begins a sentence about some versions.
func TheUpdate(versions []string) string {
	return agree(versions, "The update to ", "The update of ") + Named(versions)
}

// HeldBack says, without a full stop, that runs leave some versions out.
func HeldBack(versions []string) string { return "Held back: " + Named(versions) }

// agree returns the form of a word that agrees with the number of its subjects.
func agree(subjects []string, singular, plural string) string {
	if len(subjects) == 1 {
		return singular
	}
	return plural
}
