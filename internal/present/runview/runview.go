// Package runview gives a run's label, its headline, its next commands and the turns of its roll. Slack, the terminal and mail only
// lay them out. The package is pure.
package runview

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/model/cause"
	"alsbot/internal/ops"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/patch/roll"
	"alsbot/internal/patch/suspect"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/internal/text/statewords"
	"alsbot/store"
)

// Concern is the icon of something that needs attention, and is no failure.
const Concern = "⚠️"

// View is what people are shown about a run.
type View struct {
	Icon, Label string
	// State is the state in a word or two, for the middle of a line.
	State string
	// Headline is the result as a sentence, if it can stand without the label. Otherwise it is "".
	Headline string
	// Summary is the verdict, Trouble says why the run stopped, and Later is what a check after the run's end found.
	Summary, Trouble, Later Statement
	// Outcome says how an automatic undo of the run ended. It is the headline then, and the summary is out of date.
	Outcome string
	// Since says that the hosts which the run left out of service are back, or is "". What the headline says about those hosts is out
	// of date then.
	Since string
	// LogLine is the last entry in the log of a service that was lost after an update, or "".
	LogLine string

	Next model.Advice
	// These fields say which of the commands `retry`, `acknowledge` and `output` suit the run.
	Retry, Acknowledge, Output bool
	// OffersFirst is true if the run's own offers matter more than those commands.
	OffersFirst bool
}

// Statement is a text about a run. Both fields are "" if there is nothing to say.
type Statement struct {
	Recorded string // Recorded is the text as it is stored, which may begin in lower case.
	Sentence string // Sentence is the same text as a sentence.
}

// Of returns what people are shown about a run as it is now: its label, its result in sentences, and the commands to offer next.
func Of(r runs.Run) View {
	v := View{State: statewords.Plain(r.State), Trouble: statementAbout(r, r.Trouble), Next: r.Next}
	v.Icon, v.Label = labelOf(r)
	// A mistyped command is stored as failed, but shown as "not started" or "not found".
	if r.Mistyped() {
		v.State = strings.ToLower(v.Label)
	}

	if r.Verdict != nil {
		v.Summary = statementAbout(r, r.Verdict.Summary)
		v.Next = r.Next.Or(r.Verdict.Next)
		// If the run missed a goal, the summary may begin with the name of a role or a patch, which must not be capitalized.
		if len(r.Verdict.Found.Misses) > 0 {
			v.Summary.Sentence = model.Advice{Text: r.Verdict.Summary}.Ended().Text
		}
	}

	// This sentence says when the updates that the run warns of will be installed, or why they won't.
	if r.Attention.Text != "" {
		v.Summary.Recorded += " " + r.Attention.Text
		v.Summary.Sentence += " " + r.Attention.Text
		v.Next = r.Next
	}

	// A check after the run's end found something else than the verdict.
	if r.Rechecked != nil {
		v.Later = statementAbout(r, r.Rechecked.Text)
	}
	if back := r.Back; back != nil {
		v.Since = prose.NameOrCount(back.Nodes, "host") + " came back into service at " + prose.Written(back.At) + "."
	}

	v.LogLine = lastLogLine(r)
	v.setHeadline(r)
	v.addCommands(r)
	return v
}

// setHeadline sets Headline to the run's result, if that sentence is clear without a label such as "Failed". Summary, Trouble and Later
// must be set before. If alsbot undid a failed update by itself, the result of that undo moves from Later into Outcome and Headline.
func (v *View) setHeadline(r runs.Run) {
	if r.Request.Dry {
		return
	}

	hasVerification := r.Plan != nil && len(r.Plan.Verify) > 0
	switch {
	case r.Repair.Over: // The automatic undo has ended.
		v.Outcome = v.Later.Recorded
		v.Headline = v.Later.Sentence
		v.Later = Statement{}
	case r.HasDoneItsWork(), r.State == runs.Failed:
		v.Headline = cmp.Or(v.Summary.Sentence, v.Trouble.Sentence)
	case r.State == runs.Unconfirmed && hasVerification: // Such a summary itself begins with "Not confirmed".
		v.Headline = v.Summary.Sentence
	}
}

// lastLogLine returns the last journal entry of a service that didn't come back after an update, to show why it failed. It uses the
// first step that recorded entries of the service itself, and not only of systemd. It returns "" unless an update broke a host in the run.
func lastLogLine(r runs.Run) string {
	if r.Repair.Host == "" {
		return ""
	}
	for i := range r.Steps {
		if entries, areOwn := roll.LastEntries(r.Steps[i].Services.Journal); areOwn {
			return entries[len(entries)-1]
		}
	}
	return ""
}

// ScreenOf returns a successful run's answer as laid-out lines, such as a row for each host of `status`. They are shown instead of its
// summary and report. It returns nil if the run has no such layout.
func ScreenOf(r runs.Run) []model.Line {
	hasScreen := r.Verdict != nil && len(r.Verdict.Screen) > 0
	if r.State != runs.Succeeded || !hasScreen {
		return nil
	}
	return r.Verdict.Screen
}

// statementAbout returns a text about a run in two forms: as it is stored, and as a sentence. If the text begins with the name of a host,
// the name isn't capitalized.
func statementAbout(r runs.Run, text string) Statement {
	if text == "" {
		return Statement{}
	}

	names := r.Cluster.NodeNames()
	if r.Plan != nil {
		names = append(names, r.Plan.Unreached...) // These didn't answer, and may include a host of another cluster that the run needs.
	}
	return Statement{Recorded: text, Sentence: prose.SentenceKeeping(names, text)}
}

// HasConcern reports whether a run's result needs somebody's attention: it warns, or a check after its end found something else.
// Warnings about updates that a schedule will install, or that are muted, don't count.
func HasConcern(r runs.Run) bool {
	warns := r.Verdict != nil && r.Verdict.Concern && !r.Attention.OnPlan
	return warns || r.Rechecked != nil
}

// labelOf returns the icon and the label of a run. They are those of its state, unless a more exact label applies.
func labelOf(r runs.Run) (icon, label string) {
	words := statewords.Of(r.State)
	switch {
	case r.Verifying():
		return "🔎", "Steps finished, verifying"
	case r.Mistyped() && !r.Started.IsZero():
		return Concern, "Not found"
	case r.Mistyped(): // The command was refused for its wording.
		return Concern, "Not started"
	case r.State == runs.Awaiting && r.Stalled(): // The run waits for Slack or for a node.
		return "🔎", "Approved, checking the cluster again"
	case r.Request.Dry && r.State == runs.Succeeded:
		return "📋", "Plan only: nothing ran"
	case r.Request.Dry && r.State == runs.Failed:
		return "⛔", "Plan only: it wouldn't start"
	case r.MayHaveRun: // The store was restored, so the record of a start may be lost.
		return words.Icon, words.Label
	// Repair.Works means that an update broke hosts, and that they work again after an automatic undo.
	case r.State == runs.Succeeded && HasConcern(r), r.Repair.Works:
		return Concern, words.Label
	}

	return OfState(r.State)
}

// OfState returns the icon and the label of a run of which only the state is known.
func OfState(state runs.State) (icon, label string) {
	words := statewords.Of(state)
	if words.NothingRan {
		return words.Icon, words.Label + ": nothing ran"
	}
	return words.Icon, words.Label
}

// addCommands decides which of `acknowledge`, `retry` and `output` are offered after a run that didn't succeed. It also decides whether
// the run's own suggested commands, its offers, come before them.
func (v *View) addCommands(r runs.Run) {
	if !r.State.Final() || r.State == runs.Succeeded {
		return
	}

	isFollowUp := r.After != "" // Another run triggered this automatic run.
	// A run whose outcome is unknown (Lost) has to be acknowledged before anything else.
	v.Acknowledge = needsAcknowledgement(r)
	v.Retry = !v.Acknowledge && !isFollowUp && suitsRetry(r)

	// The output no longer matters if the hosts work again after an automatic undo.
	hasUsefulOutput := r.Printed() > 0 && !r.Repair.Works
	isOutputOffered := slices.Contains(r.Offers(), "output "+r.ID)
	mayOfferOutput := v.Acknowledge || !isFollowUp
	v.Output = hasUsefulOutput && mayOfferOutput && !isOutputOffered

	// The run's advice has labeled buttons of its own, or suggests a command that changes something.
	hasBetterOffer := r.Next.Buttons != nil || suggestsChange(r)
	v.OffersFirst = hasBetterOffer && r.State != runs.Lost
}

// needsAcknowledgement reports whether a run was lost, and nobody has acknowledged that yet.
func needsAcknowledgement(r runs.Run) bool { return r.State == runs.Lost && r.Settled == nil }

// suitsRetry reports whether repeating the command of a run that didn't succeed is safe and useful.
func suitsRetry(r runs.Run) bool {
	// Misworded means that the same command would be refused again.
	if r.Misworded() || !r.IsSafeToRepeat() {
		return false
	}
	if r.Cause.Code == cause.Suspect { // An update of the run is suspected of breaking a host. A retry would install it.
		return false
	}

	// alsbot is undoing the failed update by itself, or has done so with success.
	isHandledByRepair := r.Repair.InProgress() || r.Repair.Works
	isRetryOffered := slices.Contains(r.Offers(), "retry "+r.ID)
	if isHandledByRepair || isRetryOffered {
		return false
	}

	// A suggested change is the better next step. But a roll that stopped at a failed service goes on only with a retry.
	return !suggestsChange(r) || comparesServices(r)
}

// suggestsChange reports whether one of the commands that a run offers as its next step changes something, such as `restart nginx`.
// Such a run usually gets no Retry button, because the suggested change is the better next step.
func suggestsChange(r runs.Run) bool {
	if r.Verdict == nil {
		return false
	}

	for _, command := range r.Offers() {
		req, err := grammar.ParseForAnyKind(command, ops.Operations)
		if err != nil {
			continue
		}
		if op, isKnown := ops.Operations.Find(req.Operation); isKnown && op.Effect(req) != model.Read {
			return true
		}
	}
	return false
}

// comparesServices reports whether a run is a roll that compares services, and so can suggest the restart of a lost service. Such a run
// keeps its Retry button: people may also start that service by hand, and the roll goes on only with a retry.
func comparesServices(r runs.Run) bool {
	return r.Plan != nil && r.Plan.Roll != nil && r.Plan.Roll.Compares
}

// Warning returns the warning that a run installs a suspect update, one that broke a host or was undone before, or "".
// People get it even if nobody has to approve the run.
func Warning(r runs.Run) string {
	if r.Plan == nil || r.Request.Dry {
		return ""
	}
	for _, f := range r.Plan.Findings {
		if f.Key == suspect.FindingKey && f.Level == model.Warn {
			return prose.Sentence(f.Text)
		}
	}
	return ""
}

// WhatAcknowledgingReleases returns the warning that belongs beside an offer to acknowledge a run. Updates that broke a host in the run
// are held back as suspect, and acknowledging the run lets other machines install them again. The result is empty if the run has no such
// updates. It is also empty if the run's unknown outcome has yet to be acknowledged, because that first acknowledgement releases nothing.
func WhatAcknowledgingReleases(tx store.Tx, r runs.Run) (model.Advice, error) {
	hasSuspects, err := machinestore.HasSuspects(tx, r.ID)
	if err != nil {
		return model.Advice{}, err
	}
	if !hasSuspects || needsAcknowledgement(r) {
		return model.Advice{}, nil
	}
	return model.Advise("Acknowledging it also releases its suspect updates for all other machines, " +
		"unless they were undone, downgraded or excluded."), nil
}

// Line returns the beginning of a text for programs: "State: COMMAND, run ID". It contains the state's name, and not its label.
func Line(r runs.Run, command string) string {
	return fmt.Sprintf("%s: %s, run %s", prose.Capitalized(statewords.Plain(r.State)), command, r.ID)
}
