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

// Of describes a run as it is now.
func Of(r runs.Run) View {
	v := View{State: statewords.Plain(r.State), Trouble: statementAbout(r, r.Trouble), Next: r.Next}
	v.Icon, v.Label = labelOf(r)
	if r.Mistyped() {
		v.State = strings.ToLower(v.Label)
	}

	if r.Verdict != nil {
		v.Summary = statementAbout(r, r.Verdict.Summary)
		v.Next = r.Next.Or(r.Verdict.Next)
		// The summary of a missed desired state may begin with the name of a role or a patch, which must not be capitalized.
		if len(r.Verdict.Found.Misses) > 0 {
			v.Summary.Sentence = model.Advice{Text: r.Verdict.Summary}.Ended().Text
		}
	}

	if r.Attention.Text != "" {
		v.Summary.Recorded += " " + r.Attention.Text
		v.Summary.Sentence += " " + r.Attention.Text
		v.Next = r.Next
	}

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

// setHeadline sets Headline if the run's result can stand without the label. Summary, Trouble and Later must be set before.
// After an automatic undo, it moves Later into Outcome and Headline.
func (v *View) setHeadline(r runs.Run) {
	if r.Request.Dry {
		return
	}

	hasVerification := r.Plan != nil && len(r.Plan.Verify) > 0
	switch {
	case r.Repair.Over:
		v.Outcome = v.Later.Recorded
		v.Headline = v.Later.Sentence
		v.Later = Statement{}
	case r.HasDoneItsWork(), r.State == runs.Failed:
		v.Headline = cmp.Or(v.Summary.Sentence, v.Trouble.Sentence)
	case r.State == runs.Unconfirmed && hasVerification: // Such a summary begins with the state.
		v.Headline = v.Summary.Sentence
	}
}

// lastLogLine returns the last entry that a lost service itself wrote to its journal, from the first step that recorded such entries.
// It returns "" unless the run has a host to repair.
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

// ScreenOf returns the screen that is shown instead of a successful run's summary and report, or nil if there is none.
func ScreenOf(r runs.Run) []model.Line {
	hasScreen := r.Verdict != nil && len(r.Verdict.Screen) > 0
	if r.State != runs.Succeeded || !hasScreen {
		return nil
	}
	return r.Verdict.Screen
}

// statementAbout turns a text about a run into a statement. If the text begins with the name of a host, the name isn't capitalized.
func statementAbout(r runs.Run, text string) Statement {
	if text == "" {
		return Statement{}
	}

	names := r.Cluster.NodeNames()
	if r.Plan != nil {
		names = append(names, r.Plan.Unreached...) // A roll may need a host of another cluster.
	}
	return Statement{Recorded: text, Sentence: prose.SentenceKeeping(names, text)}
}

// HasConcern reports whether a run's result needs somebody's attention. Updates that are on plan or muted don't.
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
	case r.Mistyped():
		return Concern, "Not started"
	case r.State == runs.Awaiting && r.Stalled(): // The run waits for Slack or for a node.
		return "🔎", "Approved, checking the cluster again"
	case r.Request.Dry && r.State == runs.Succeeded:
		return "📋", "Plan only: nothing ran"
	case r.Request.Dry && r.State == runs.Failed:
		return "⛔", "Plan only: it wouldn't start"
	case r.MayHaveRun: // The store was restored, so the record of a start may be lost.
		return words.Icon, words.Label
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

// addCommands decides which commands the view offers, so that a person can go on after a run that didn't succeed.
func (v *View) addCommands(r runs.Run) {
	if !r.State.Final() || r.State == runs.Succeeded {
		return
	}

	isFollowUp := r.After != "" // Another run triggered this automatic run.
	v.Acknowledge = needsAcknowledgement(r)
	v.Retry = !v.Acknowledge && !isFollowUp && suitsRetry(r)

	hasUsefulOutput := r.Printed() > 0 && !r.Repair.Works
	isOutputOffered := slices.Contains(r.Offers(), "output "+r.ID)
	mayOfferOutput := v.Acknowledge || !isFollowUp
	v.Output = hasUsefulOutput && mayOfferOutput && !isOutputOffered

	hasBetterOffer := r.Next.Buttons != nil || suggestsChange(r)
	v.OffersFirst = hasBetterOffer && r.State != runs.Lost
}

// needsAcknowledgement reports whether a run was lost, and nobody has acknowledged that yet.
func needsAcknowledgement(r runs.Run) bool { return r.State == runs.Lost && r.Settled == nil }

// suitsRetry reports whether repeating the command of a run that didn't succeed is safe and useful.
func suitsRetry(r runs.Run) bool {
	if r.Misworded() || !r.IsSafeToRepeat() {
		return false
	}
	if r.Cause.Code == cause.Suspect { // A retry is a new request, and would install the suspect update.
		return false
	}

	isHandledByRepair := r.Repair.InProgress() || r.Repair.Works
	isRetryOffered := slices.Contains(r.Offers(), "retry "+r.ID)
	if isHandledByRepair || isRetryOffered {
		return false
	}

	return !suggestsChange(r) || comparesServices(r)
}

// suggestsChange reports whether a run's verdict suggests a change as the next step. Such a run usually gets no Retry button, because
// the suggested change is the better next step.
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

// Warning returns the warning that a run installs a suspect update, or "". People get it even if nobody has to approve the run.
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

// WhatAcknowledgingReleases returns the sentence that belongs beside an offer to acknowledge a run. It is empty unless acknowledging
// releases suspect updates, which the first acknowledgement of a lost run doesn't.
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
