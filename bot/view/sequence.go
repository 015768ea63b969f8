package view

import (
	"fmt"
	"slices"
	"strings"

	"github.com/slack-go/slack"

	"alsbot/bot/action"
	"alsbot/bot/phrase"
	"alsbot/internal/model"
	"alsbot/internal/present/runview"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
)

const (
	maxMemberNote  = 300 // the length of what a line says of one cluster
	maxWarnedLines = 3   // how many clusters that are done with a warning get a line of their own
)

// sequence renders the one message of a change on a group. Clusters that are done or untouched share a line, so that 50 clusters
// fit on a phone.
func (rd Renderer) sequence(v RunStatus) Message {
	r := withoutHiddenClusters(v.Run)
	if i := r.Turn(); i < len(r.Members) && r.Members[i].Hidden {
		v = RunStatus{} // The approvers and their channel would reveal the cluster too.
	}

	v.Run = r
	card := rd.newCard()
	icon, words := sequenceLabel(r)
	card.line(card.text(icon+" "), card.bold(words), card.text("  "), card.code(phrase.Shorten(r.BriefWithoutTime(), maxCommand)))
	asked := append(principal(card, r.By), card.text(" asked "), date(r.Asked))
	if r.Request.Reason != "" {
		asked = append(asked, card.text(". "+wordWhy+" "), card.quote(r.Request.Reason))
	}

	card.line(asked...)
	card.lines(memberLines(card, v)...)
	card.line(card.text(prose.Sentence(r.Changed)))
	if r.Cancel != nil {
		card.line(append([]span{card.text(cancelRequestedBy)}, principal(card, r.Cancel.By)...)...)
	} else if r.Remark != "" {
		card.line(card.text(concernIcon + " " + prose.Sentence(r.Remark)))
	}

	if !r.Next.Empty() {
		card.line(card.bold(wordNext), card.text(" "+r.Next.Text))
	}

	continues := ""
	if r.Continues != "" {
		continues = "continues run " + r.Continues
	}

	card.context(continues, "run "+r.ID)
	addSequenceButtons(card, r)
	return card.finish(strings.TrimSpace(fallbackText(r) + " " + prose.Sentence(r.Trouble)))
}

// withoutHiddenClusters returns a sequence as its channel may read it. A cluster that not everybody there may see loses its name,
// and all that is said about it except for its state.
func withoutHiddenClusters(r runs.Run) runs.Run {
	if !runs.HidesMembers(r) {
		return r
	}

	r.Members = slices.Clone(r.Members)
	for i, m := range r.Members {
		if m.Hidden {
			_, state := runview.OfState(m.State)
			r.Members[i].Cluster = ""
			r.Members[i].Note = strings.ToLower(state)
		}
	}

	r.Remark = ""
	r.Changed = ""
	r.Verdict = nil
	if i := r.Turn(); r.State.Final() && i < len(r.Members) && r.Members[i].Hidden {
		r.Trouble = "stopped at " + hiddenCluster
		r.Next = model.Advise("For the details, type %s.", model.Typed("run "+r.ID))
	}

	return r
}

const hiddenCluster = "a restricted cluster"

// memberName returns the name of a member of a sequence that has passed withoutHiddenClusters.
func memberName(m runs.Member) string {
	if m.Hidden {
		return hiddenCluster
	}
	return "@" + m.Cluster
}

// sequenceLabel returns the icon and the words for a sequence as it is now.
func sequenceLabel(r runs.Run) (icon, words string) {
	icon, _ = runview.OfState(r.State)
	i := r.Turn()
	if i == len(r.Members) {
		if r.State == runs.Unconfirmed {
			return icon, "Not all backups are complete"
		}

		if slices.ContainsFunc(r.Members, hasWarning) {
			icon = concernIcon
		}
		return icon, "Done on " + prose.Count(i, "cluster")
	}
	at := fmt.Sprintf("%s, %d of %d", memberName(r.Members[i]), i+1, len(r.Members))
	switch {
	case r.State == runs.Cancelled:
		return icon, "Cancelled at " + at
	case r.State.Final():
		return icon, "Stopped at " + at
	}
	return icon, "Now at " + at
}

func hasWarning(m runs.Member) bool { return m.HasDoneItsWork() && m.Warned }

// memberLines says which clusters are done, where the one stands whose turn it is, and which are untouched.
func memberLines(card *card, v RunStatus) (lines [][]span) {
	var warned, turn [][]span
	var done, idle, asking, later, concerned []string
	now := v.Run.Turn()
	for i, m := range v.Run.Members {
		switch name := memberName(m); {
		case hasWarning(m):
			concerned = append(concerned, name)
			warned = append(warned, []span{card.text(concernIcon + " " + name + ": " + phrase.Shorten(m.Note, maxListEntry))})
		case m.State == runs.Succeeded && m.Began:
			done = append(done, name)
		case m.State == runs.Succeeded:
			idle = append(idle, name)
		case i == now:
			turn = append(turn, turnLine(card, v, m))
		case m.State == runs.Awaiting:
			asking = append(asking, name)
		// A cluster that was requested before its turn may have started, or be known to stop the sequence.
		case m.Began, m.Run != "" && m.State.Final() && !v.Run.State.Final() && len(turn) <= maxWarnedLines:
			turn = append(turn, turnLine(card, RunStatus{}, m))
		default:
			later = append(later, name)
		}
	}

	list := func(icon string, names []string, words string) [][]span {
		if len(names) == 0 {
			return nil
		}
		return [][]span{{card.text(icon + " " + phrase.AbbreviateList(names, "clusters", maxRollNames) + ": " + words)}}
	}

	if len(warned) > maxWarnedLines {
		warned = list(concernIcon, concerned, "done, with warnings")
	}

	rest := "untouched"
	// After the store was restored, the record that a later cluster has started may be lost.
	if v.Run.MayHaveRun {
		rest = "not known"
	}

	return slices.Concat(list("✅", done, "done"), list("✅", idle, "nothing to do"), warned, turn,
		list("🔐", asking, "waiting for approval"), list("•", later, rest))
}

// turnLine says where the member stands whose turn it is. For an open request, it says who can approve it, and where.
func turnLine(card *card, v RunStatus, m runs.Member) []span {
	icon, _ := runview.OfState(m.State)
	switch {
	case m.State == "": // The member has no run yet.
		icon = "•"
	case m.Run == "": // The run was refused.
		icon = "⛔"
	}

	line := []span{card.text(icon + " " + memberName(m) + ": " + phrase.Shorten(m.Note, maxMemberNote))}
	if v.Request.Refused != "" {
		return append(line, card.text(". "+approvalNotRequested+v.Request.Refused))
	}

	if mentions := mentionsOf(v.Approvers); len(mentions) > 0 {
		line = slices.Concat(line, []span{card.text(" by ")}, mentions[:len(mentions)-1])
	}
	if v.Request.Channel != "" {
		line = append(line, card.text(" in "), channel(v.Request.Channel))
	}

	return line
}

// addSequenceButtons adds Cancel to an open sequence, and Retry to one that can go on.
func addSequenceButtons(card *card, r runs.Run) {
	switch {
	case !r.State.Final() && r.Cancel == nil:
		card.noButtonsHint = toCancelType + r.ID + "`."
		card.add(slack.NewActionBlock("run-"+r.ID, cancelButton(r)))
	case r.State.Final() && r.State != runs.Succeeded && r.Repeats(): // The command is safe to repeat.
		card.add(slack.NewActionBlock("again-"+r.ID, button(action.Retry, r.ID+" ", buttonRetry, false)))
	}
}

// addPlace adds the position of a run's cluster in its sequence, if the run belongs to a sequence.
func addPlace(card *card, r runs.Run) {
	if r.Sequence != nil {
		card.line(card.text("Cluster " + r.Sequence.String() + "."))
	}
}

// addHowToResume says how to go on with a sequence that the run of a member has stopped.
func addHowToResume(card *card, r runs.Run) {
	// The advice needs a later cluster in the sequence, and a command that is safe to repeat.
	if p := r.Sequence; p != nil && r.State.Final() && r.State != runs.Succeeded && p.Nth < p.Of && r.Repeats() && !r.Repair.Works {
		card.line(card.text(fmt.Sprintf(toRetrySequence, p.Run)))
	}
}

// cancelWithSequence says what the Cancel button of a run does, also to the rest of its sequence.
func cancelWithSequence(r runs.Run) string {
	switch {
	case r.IsSequence():
		return "alsbot will cancel the run that is open, and leave the later clusters untouched. What is done isn't undone."
	case r.Sequence != nil && r.Sequence.Nth < r.Sequence.Of:
		return cancelText(r) + " The later clusters of @" + r.Sequence.Group + " stay untouched."
	}
	return cancelText(r)
}
