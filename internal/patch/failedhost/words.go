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

// firstHosts returns as many hosts as one command can name.
func firstHosts(hosts []string) []string {
	size := 0
	return filter(hosts, func(host string) bool {
		size += len(host) + len(",")
		return size <= maxHostBytes
	})
}

// Command returns the action as a person types it.
func (a Action) Command() model.Typed {
	const node = "--" + model.FlagNode
	on := model.Cluster{Name: a.Cluster}.Command
	hosts := firstHosts(a.Hosts)
	switch a.Verb {
	case Undo:
		words := []string{UndoName, a.Run}
		if len(a.Packages) <= maxPackages {
			words = append(words, a.Packages...)
		}
		if len(hosts) > 0 && len(hosts) == len(a.Hosts) {
			words = append(words, node, strings.Join(hosts, ","))
		}
		return on(words...)
	case Start:
		return on("restart", a.Service, node, strings.Join(hosts, ","))
	case Install, Correct:
		return on("os patch", strings.Join(a.Packages[:min(len(a.Packages), maxPackages)], " "), node, strings.Join(hosts, ","))
	case Resume:
		return model.Typed("retry " + a.Run)
	case Check:
		return on("status")
	case Log:
		return on("logs", baseline.Short(a.Service), node, a.Hosts[0])
	default:
		return model.Typed("output " + a.Run)
	}
}

// Label returns the words on an action's button.
func (a Action) Label() string {
	on := "on all hosts"
	if len(a.Hosts) > 0 {
		on = "on " + prose.NameOrCount(a.Hosts, "host")
	}
	return map[Verb]string{
		Undo: "Undo " + on, Install: "Install " + prose.NameOrCount(a.Packages, "package") + " again " + on,
		Correct: "Update " + prose.NameOrCount(a.Packages, "package") + " " + on, Start: "Restart " + baseline.Short(a.Service) + " " + on,
		Resume: "Go on with the other updates", Check: "Check again", Log: "Log", Output: "Output",
	}[a.Verb]
}

// offer returns the advice to take an action. Its button needs no text beside it.
func (a Action) offer(purpose string) model.Advice {
	advice := model.Offer(purpose+", type %s.", a.Command())
	advice.Buttons = &model.Buttons{Labels: []string{a.Label()}}
	return advice
}

// as returns the action with another verb.
func (a Action) as(verb Verb) Action {
	a.Verb = verb
	return a
}

// remark returns an advice that has no button, and stands beside those of others.
func remark(advice model.Advice) model.Advice {
	advice = advice.Specific()
	advice.Offers = nil
	advice.Buttons = &model.Buttons{Text: advice.Text}
	return advice
}

// beside returns an advice whose own offers keep their buttons after that of an action.
func beside(a Action, advice model.Advice) model.Advice {
	offers := without(advice.Offers, []string{string(a.Command())})
	advice = remark(advice)
	advice.Offers, advice.Buttons.Labels = offers, offers
	return advice
}

const readLog = "To read the log"

// Advice offers the first step of a way, and what helps beside it. own is what a screen would advise about the same host without the
// way. It is kept as text where the step isn't the repair.
func Advice(w machine.RollbackPlan, own model.Advice) model.Advice {
	if isByHand(w) {
		return adviseOnOldCode(w)
	}

	a := Next(w)
	log := Action{Verb: Log, Cluster: w.Cluster, Hosts: w.Nodes, Service: w.Service}
	var advice model.Advice
	switch a.Verb {
	case Resume:
		return a.offer("To go on with the other updates")
	case Check:
		return a.offer("When alsbot can log in to " + prose.UpToThree(w.Nodes) + " again").And(beside(a, own))
	case Log:
		return a.offer(readLog).And(remark(byHand(w).And(own.Specific())))
	case Output:
		advice = a.offer("To see what went wrong")
		if w.AptFailed {
			advice.Buttons.Labels[0] = "Output of the undo"
		}
		return advice.And(remark(byHand(w).And(own.Specific())))
	case Install:
		advice = a.offer("To get back what the undo has cost")
	default:
		advice = a.offer(purposeOfUndo(w))
	}

	if w.Service != "" {
		advice = advice.And(log.offer(readLog))
	}

	if baseline.IsContainer(w.Service) { // Docker doesn't try again to start a container, and alsbot starts none.
		start := model.Typed("docker start " + shell.Names(baseline.Plain(w.Service)))
		advice = advice.And(remark(model.Advise("If the container stays down, run %s there.", start)))
	}

	if own = own.Specific(); !own.Empty() && (w.Service == "" || own.Reword) && !slices.Contains(own.Offers, advice.Offers[0]) {
		own.Text = "By hand: " + own.Text
		advice = advice.And(remark(own))
	}

	return advice
}

// AfterRoll is Advice for a run whose own advice may end with retry. Its message has a button for that.
func AfterRoll(w machine.RollbackPlan, own, retry model.Advice) model.Advice {
	advice := Advice(w, own)
	if isByHand(w) {
		retry.Offers, retry.Buttons = nil, &model.Buttons{}
		return advice.And(retry)
	}
	own.Text = strings.TrimSpace(strings.TrimSuffix(own.Text, retry.Text))
	advice.Buttons.Text = Advice(w, own).Buttons.Text
	return advice
}

// Finding returns a finding that has stopped a plan at a way's host, with the likely cause and the next step.
func Finding(w machine.RollbackPlan, f model.Finding) model.Finding {
	if w.Works { // The host has another problem, which would stop the next step too.
		return f
	}
	if len(w.Versions) > 0 {
		f.Text += ". It has failed with " + prose.UpToThree(w.Versions)
	}
	f.Fix = Advice(w, f.Fix)
	return f
}

func purposeOfUndo(w machine.RollbackPlan) string {
	switch {
	case w.Earlier:
		return "To put the old modules back"
	case w.FailedUndo != "":
		return "To put more old versions back"
	}
	return "To put the old versions back"
}

// byHand names the plan that says how a person takes back what alsbot can't.
func byHand(w machine.RollbackPlan) (advice model.Advice) {
	if len(w.Versions) == 0 {
		return advice
	}
	blocker := "alsbot can't undo this"
	if w.FailedUndo != "" {
		blocker = TheUpdate(w.Versions) + " is still installed"
	}
	whole := Action{Verb: Undo, Cluster: w.Cluster, Run: w.Run, Hosts: w.Nodes}
	return model.Advise("%s. To see the way back by hand, type %s.", blocker, "plan "+whole.Command())
}

// Consequences returns the sentences that end the result of the run in which a way's host has failed. held is what that run holds back.
func Consequences(w machine.RollbackPlan, held []string) (sentences []string) {
	sentences = firstStart(w)
	if w.Earlier && w.FailedUndo == "" {
		sentences = append(sentences, "It was the first start of "+baseline.Called(w.Service)+" with the modules of run "+w.Run+".")
	}
	if w.Works {
		sentences = append(sentences, w.Nodes[0]+" has lost no service, so there is nothing to undo.")
	}
	if len(held) > 0 {
		sentences = append(sentences, HeldBack(held)+".")
	}

	return sentences
}

// AfterRepair takes the place of a failed run's advice once its host has no step left.
func AfterRepair(cluster, host string) model.Advice {
	return Action{Verb: Check, Cluster: cluster}.offer("A later run has worked on " + host + ". To see how it is now")
}

// WhileInProgress is the advice of a patch whose hosts alsbot is repairing in the run step.
func WhileInProgress(step string) model.Advice {
	return model.Advise("alsbot is undoing the update by itself. To follow that, type %s.", model.Typed("run "+step))
}

// AfterStep is the advice of an automatic step that the run next has followed.
func AfterStep(next string) model.Advice {
	return model.Advise("alsbot has taken the next step by itself. To see it, type %s.", model.Typed("run "+next))
}

// Advice is for a patch whose hosts work again. rest is the run whose retry does what is left, or "" if nothing is.
func (o Outcome) Advice(cluster, patch, rest string) (advice model.Advice) {
	a := Action{Cluster: cluster, Run: patch, Hosts: o.Repaired}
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
		return advice.And(a.as(Output).offer("To see what went wrong"))
	}

	a.Service = o.Lost[0]
	return advice.And(a.as(Log).offer(readLog))
}

// TryEach offers to install some held packages again on their failed host. Each group has the packages of one source.
func TryEach(cluster, host string, groups [][]string) (advice model.Advice) {
	for _, packages := range groups[:min(len(groups), model.MaxOffers)] {
		a := Action{Verb: Install, Cluster: cluster, Hosts: []string{host}, Packages: packages}
		one := a.offer("To try " + packages[0] + " again")
		one.Buttons.Labels[0] = "Try " + packages[0] + " on " + host + "…"
		advice = advice.And(one)
	}
	return advice.And(remark(model.Advise("Try one at a time. The bad one will break %s again, and each good one is released.", host)))
}

// WhyExcluded says, as a clause, why alsbot doesn't take a package back without a person. It returns "" for the zero value.
func WhyExcluded(s machine.Exclusion) string {
	return map[machine.ExclusionReason]string{
		machine.KeepsData:     s.Package + " is a database server",
		machine.ScriptsDiffer: "the maintainer scripts of " + s.Package + " differ",
		machine.OwnsService:   s.Package + " belongs to the service " + baseline.Short(s.Service) + ", which works",
	}[s.Why]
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

func agree(subjects []string, one, several string) string {
	if len(subjects) == 1 {
		return one
	}
	return several
}
