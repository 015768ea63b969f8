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

// sequence renders the one message of a sequence, which is a change on a group that goes from cluster to cluster. Clusters that are done
// or untouched share a line, so that 50 clusters fit on a phone.
func (rd Renderer) sequence(status RunStatus) Message {
	r := withoutHiddenClusters(status.Run)
	// The change has reached a cluster that some readers of the channel may not see.
	if isAtHiddenMember(r) {
		status = RunStatus{} // The approvers and their channel would reveal the cluster too.
	}

	status.Run = r

	card := rd.newCard()
	icon, stateLabel := sequenceLabel(r)
	card.line(card.text(icon+" "), card.bold(stateLabel), card.text("  "), card.code(phrase.Shorten(r.BriefWithoutTime(), maxCommand)))

	askedLine := append(principal(card, r.By), card.text(" asked "), date(r.Asked))
	if r.Request.Reason != "" {
		askedLine = append(askedLine, card.text(". "+wordWhy+" "), card.quote(r.Request.Reason))
	}
	card.line(askedLine...)

	card.lines(memberLines(card, status)...)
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
	// This change resumes an earlier one that stopped.
	if r.Continues != "" {
		continues = "continues run " + r.Continues
	}

	card.context(continues, "run "+r.ID)
	addSequenceButtons(card, r)
	return card.finish(strings.TrimSpace(fallbackText(r) + " " + prose.Sentence(r.Trouble)))
}

// withoutHiddenClusters returns a copy of a run on a group of clusters that everybody in its channel may read. If some of them may not see
// a cluster, the copy contains neither the name of that cluster nor anything about it except for its state.
func withoutHiddenClusters(r runs.Run) runs.Run {
	if !runs.HidesMembers(r) {
		return r
	}

	r.Members = slices.Clone(r.Members)
	for i, member := range r.Members {
		if member.Hidden {
			_, state := runview.OfState(member.State)
			r.Members[i].Cluster = ""
			r.Members[i].Note = strings.ToLower(state)
		}
	}

	// These texts may be about any of the clusters.
	r.Remark = ""
	r.Changed = ""
	r.Verdict = nil
	if r.State.Final() && isAtHiddenMember(r) {
		r.Trouble = "stopped at " + hiddenCluster
		r.Next = model.Advise("For the details, type %s.", model.Typed("run "+r.ID))
	}

	return r
}

// isAtHiddenMember reports whether the cluster whose turn it is in a sequence is hidden from the sequence's channel.
func isAtHiddenMember(r runs.Run) bool {
	turn := r.Turn()
	return turn < len(r.Members) && r.Members[turn].Hidden
}

const hiddenCluster = "a restricted cluster"

// memberName returns how a message names a member of a sequence. The sequence must come from withoutHiddenClusters.
func memberName(m runs.Member) string {
	if m.Hidden {
		return hiddenCluster
	}
	return "@" + m.Cluster
}

// sequenceLabel returns the icon and the label for a change that goes through a group cluster by cluster, such as "Now at @web, 2 of 5".
func sequenceLabel(r runs.Run) (icon, stateLabel string) {
	icon, _ = runview.OfState(r.State)
	// Turn is the index of the first cluster that isn't done.
	turn := r.Turn()
	allDone := turn == len(r.Members)
	if allDone {
		// A backup that lacks some data lets the change go on, but leaves it unconfirmed.
		if r.State == runs.Unconfirmed {
			return icon, "Not all backups are complete"
		}
		if slices.ContainsFunc(r.Members, hasWarning) {
			icon = concernIcon
		}
		return icon, "Done on " + prose.Count(len(r.Members), "cluster")
	}

	position := fmt.Sprintf("%s, %d of %d", memberName(r.Members[turn]), turn+1, len(r.Members))
	switch {
	case r.State == runs.Cancelled:
		return icon, "Cancelled at " + position
	case r.State.Final():
		return icon, "Stopped at " + position
	}

	return icon, "Now at " + position
}

// hasWarning reports whether a member of a sequence is done, with a warning.
func hasWarning(m runs.Member) bool { return m.HasDoneItsWork() && m.Warned }

// memberLines returns the lines about a change that goes through a group cluster by cluster (a sequence). They say which clusters are done,
// how the present one is doing, and which are still to come. Clusters in the same state share a line, except for those at work and a few
// with warnings.
func memberLines(card *card, status RunStatus) [][]span {
	sequence := status.Run
	var warningLines, turnLines [][]span
	var done, unchanged, warned, awaiting, later []string // the names of clusters

	turn := sequence.Turn()
	for i, member := range sequence.Members {
		name := memberName(member)
		// A cluster's run may be requested before its turn. If that run has already ended badly, the sequence will stop there.
		willStopSequence := member.Run != "" && member.State.Final() && !sequence.State.Final()
		showsStop := willStopSequence && len(turnLines) <= maxWarnedLines

		switch {
		case hasWarning(member):
			warned = append(warned, name)
			warningLines = append(warningLines, []span{card.text(concernIcon + " " + name + ": " +
				phrase.Shorten(member.Note, maxListEntry))})
		case member.State == runs.Succeeded && member.Began:
			done = append(done, name)
		case member.State == runs.Succeeded:
			// The run succeeded without starting a step, because there was nothing to do.
			unchanged = append(unchanged, name)
		case i == turn:
			turnLines = append(turnLines, turnLine(card, status, member))
		case member.State == runs.Awaiting:
			awaiting = append(awaiting, name)
		case member.Began || showsStop:
			turnLines = append(turnLines, turnLine(card, RunStatus{}, member)) // The request in status belongs to another cluster.
		default:
			later = append(later, name)
		}
	}

	if len(warningLines) > maxWarnedLines {
		warningLines = sharedLine(card, concernIcon, warned, "done, with warnings")
	}

	laterState := "untouched"
	// After the store was restored, the record that a later cluster started may be lost.
	if sequence.MayHaveRun {
		laterState = "not known"
	}

	return slices.Concat(
		sharedLine(card, "✅", done, "done"),
		sharedLine(card, "✅", unchanged, "nothing to do"),
		warningLines,
		turnLines,
		sharedLine(card, "🔐", awaiting, "waiting for approval"),
		sharedLine(card, "•", later, laterState),
	)
}

// sharedLine returns the one line for the clusters of a sequence that are in the same state, or no line if there are none.
func sharedLine(card *card, icon string, names []string, state string) [][]span {
	if len(names) == 0 {
		return nil
	}
	return [][]span{{card.text(icon + " " + phrase.AbbreviateList(names, "clusters", maxRollNames) + ": " + state)}}
}

// turnLine returns the line about one cluster (member) in a change on a group, with the state of that cluster's run. If status contains a
// pending approval request, the line says who can approve it and in which channel, or why Slack refused to post it.
func turnLine(card *card, status RunStatus, member runs.Member) []span {
	icon, _ := runview.OfState(member.State)
	switch {
	case member.State == "": // The member has no run yet.
		icon = "•"
	case member.Run == "": // The run was refused.
		icon = "⛔"
	}

	line := []span{card.text(icon + " " + memberName(member) + ": " + phrase.Shorten(member.Note, maxMemberNote))}
	if status.Request.Refused != "" {
		return append(line, card.text(". "+approvalNotRequested+status.Request.Refused))
	}

	if mentions := mentionsOf(status.Approvers); len(mentions) > 0 {
		line = append(line, card.text(" by "))
		line = append(line, mentions[:len(mentions)-1]...) // The last span is a blank.
	}
	if status.Request.Channel != "" {
		line = append(line, card.text(" in "), channel(status.Request.Channel))
	}

	return line
}

// addSequenceButtons adds Cancel to a change on a group of clusters that hasn't ended, and Retry to one that stopped and can go on.
func addSequenceButtons(card *card, r runs.Run) {
	switch {
	case !r.State.Final() && r.Cancel == nil:
		addCancelButton(card, r)
	case endedWithoutSuccess(r) && r.IsSafeToRepeat(): // The command is safe to repeat.
		card.add(slack.NewActionBlock("again-"+r.ID, button(action.Retry, r.ID+" ", buttonRetry, false)))
	}
}

// addPlace says at which position a run's cluster comes in a change on a group, if the run is part of such a change.
func addPlace(card *card, r runs.Run) {
	if r.Sequence != nil {
		card.line(card.text("Cluster " + r.Sequence.String() + "."))
	}
}

// addHowToResume says how to go on with the remaining clusters, if this run is part of a change on a group and stopped that change.
func addHowToResume(card *card, r runs.Run) {
	hasLaterClusters := r.Sequence != nil && r.Sequence.Nth < r.Sequence.Of
	if !hasLaterClusters || !endedWithoutSuccess(r) {
		return
	}

	// The advice needs a command that is safe to repeat. It isn't given if the host works in spite of the failure.
	if r.IsSafeToRepeat() && !r.Repair.Works {
		card.line(card.text(fmt.Sprintf(toRetrySequence, r.Sequence.Run)))
	}
}

// cancelWithSequence explains what the Cancel button of a run does. If the run is a change on a group of clusters (a sequence), or a part
// of one, it also says that the later clusters stay untouched.
func cancelWithSequence(r runs.Run) string {
	switch {
	case r.IsSequence():
		return "alsbot will cancel the run that is open, and leave the later clusters untouched. What is done isn't undone."
	case r.Sequence != nil && r.Sequence.Nth < r.Sequence.Of:
		return cancelText(r) + " The later clusters of @" + r.Sequence.Group + " stay untouched."
	}
	return cancelText(r)
}
