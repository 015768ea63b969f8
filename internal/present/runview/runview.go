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

// View is what people are told about a run.
type View struct {
	Icon, Label string
	// State is the state in a word or two, for the middle of a line.
	State string
	// Headline is the result as a sentence, if it can stand without the label. Otherwise it is "".
	Headline string
	// Summary is the verdict, Trouble says why the run has stopped, and Later is what a check after its end has found.
	Summary, Trouble, Later Statement
	// Outcome says what has come of an automatic undo of the run. It is the headline then, and the summary is out of date.
	Outcome string
	// Since says that the hosts which the run has left out of service are back, or is "". What the headline says of them is out of date then.
	Since string
	// LogLine is the last entry in the log of a service that an update has cost, or "".
	LogLine string

	Next model.Advice
	// These fields say which of the commands `retry`, `acknowledge` and `output` suit the run.
	Retry, Acknowledge, Output bool
	// OffersFirst is true if the run's own offers matter more than those commands.
	OffersFirst bool
}

// Statement is a text about a run. Both fields are "" if there is nothing to say.
type Statement struct {
	Recorded string // Recorded is the text as the store has it, which may begin in lower case.
	Sentence string
}

// Of describes a run as it is now.
func Of(r runs.Run) View {
	v := View{State: statewords.Plain(r.State), Trouble: about(r, r.Trouble), Next: r.Next}
	v.Icon, v.Label = labelOf(r)
	if r.Mistyped() {
		v.State = strings.ToLower(v.Label)
	}

	if r.Verdict != nil {
		v.Summary = about(r, r.Verdict.Summary)
		v.Next = r.Next.Or(r.Verdict.Next)
		if len(r.Verdict.Found.Misses) > 0 { // What a change has missed may begin with the name of a role or a patch.
			v.Summary.Sentence = model.Advice{Text: r.Verdict.Summary}.Ended().Text
		}
	}

	if r.Attention.Text != "" {
		v.Summary.Recorded += " " + r.Attention.Text
		v.Summary.Sentence += " " + r.Attention.Text
		v.Next = r.Next
	}

	if r.Rechecked != nil {
		v.Later = about(r, r.Rechecked.Text)
	}
	if back := r.Back; back != nil {
		v.Since = prose.NameOrCount(back.Nodes, "host") + " came back into service at " + prose.Written(back.At) + "."
	}

	v.LogLine = logLine(r)
	switch {
	case r.Request.Dry:
	case r.Repair.Over:
		v.Outcome = v.Later.Recorded
		v.Headline = v.Later.Sentence
		v.Later = Statement{}
	case r.HasDoneItsWork(), r.State == runs.Failed:
		v.Headline = cmp.Or(v.Summary.Sentence, v.Trouble.Sentence)
	case r.State == runs.Unconfirmed && r.Plan != nil && len(r.Plan.Verify) > 0: // Such a summary begins with the state.
		v.Headline = v.Summary.Sentence
	}

	v.addCommands(r)
	return v
}

func logLine(r runs.Run) string {
	for i := 0; r.Repair.Host != "" && i < len(r.Steps); i++ {
		if entries, areOwn := roll.LastEntries(r.Steps[i].Services.Journal); areOwn {
			return entries[len(entries)-1]
		}
	}
	return ""
}

// ScreenOf returns the screen that takes the place of a run's result, or nil.
func ScreenOf(r runs.Run) []model.Line {
	if r.State != runs.Succeeded || r.Verdict == nil || len(r.Verdict.Screen) == 0 {
		return nil
	}
	return r.Verdict.Screen
}

// about returns a statement in which the name of one of the run's hosts keeps its spelling.
func about(r runs.Run, text string) Statement {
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

// addCommands decides how a person can go on after a run that didn't succeed.
func (v *View) addCommands(r runs.Run) {
	if !r.State.Final() || r.State == runs.Succeeded {
		return
	}

	isFollowUp := r.After != ""
	hasBetterWay := r.Next.Buttons != nil || suggestsChange(r)
	isTakenCareOf := r.Repair.InProgress() || r.Repair.Works || slices.Contains(r.Offers(), "retry "+r.ID)
	mayRepeat := !r.Misworded() && !isTakenCareOf && r.Repeats() && (!suggestsChange(r) || comparesServices(r))
	v.Acknowledge = r.State == runs.Lost && r.Settled == nil
	wouldSpread := r.Cause.Code == cause.Suspect // A retry is a new request, and would install the suspect update.
	v.Retry = mayRepeat && !v.Acknowledge && !isFollowUp && !wouldSpread
	v.Output = r.Printed() > 0 && !r.Repair.Works && (v.Acknowledge || !isFollowUp) && !slices.Contains(r.Offers(), "output "+r.ID)
	v.OffersFirst = hasBetterWay && r.State != runs.Lost
}

// suggestsChange reports whether a run's verdict suggests a change as the next step. Such a run gets no Retry button, because the
// suggested change is the better way to go on.
func suggestsChange(r runs.Run) bool {
	return r.Verdict != nil && slices.ContainsFunc(r.Offers(), func(command string) bool {
		req, err := grammar.ParseForAnyKind(command, ops.Operations)
		op, known := ops.Operations.Find(req.Operation)
		return err == nil && known && op.Effect(req) != model.Read
	})
}

// comparesServices reports whether a run is a roll that can suggest the restart of a lost service. People may also start that service
// by hand, and the roll goes on only with a retry.
func comparesServices(r runs.Run) bool {
	return r.Plan != nil && r.Plan.Roll != nil && r.Plan.Roll.Compares
}

// Warning returns the sentence that a run installs a suspect update, or "". People get it even if nobody has to approve the run.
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

// WhatAcknowledgingReleases returns the sentence that belongs beside an offer to acknowledge a run. It is empty unless that
// releases suspect updates, which the first acknowledgement of a lost run doesn't.
func WhatAcknowledgingReleases(tx store.Tx, r runs.Run) (model.Advice, error) {
	hasSuspects, err := machinestore.HasSuspects(tx, r.ID)
	if !hasSuspects || (r.State == runs.Lost && r.Settled == nil) {
		return model.Advice{}, err
	}
	return model.Advise("Acknowledging it also releases its suspect updates for all other machines, " +
		"unless they were undone, downgraded or excluded."), err
}

// Line begins a text for programs: "State: COMMAND, run ID". It has the state's name, and not its label.
func Line(r runs.Run, command string) string {
	return fmt.Sprintf("%s: %s, run %s", prose.Capitalized(statewords.Plain(r.State)), command, r.ID)
}
