package sequence

import (
	"cmp"
	"fmt"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/jobs/reply"
)

// untouched is the note on a member whose turn hasn't come.
const untouched = "untouched"

// withRunState returns one cluster's entry in a run on a group, updated with the present state of that cluster's run r.
// approval may be nil, and waitsFor says what a queued run waits for.
func withRunState(member runs.Member, r runs.Run, approval *runs.Approval, waitsFor string) runs.Member {
	member.Run = r.ID
	member.State = r.State
	member.Note = describeProgress(r, approval, waitsFor)
	member.Began = !r.Started.IsZero()
	member.Warned = r.Verdict != nil && r.Verdict.Concern
	member.IsIncomplete = r.IsIncompleteBackup()
	return member
}

// describeProgress describes the state of one cluster's run in a few words, for the table of a run on a group.
// approval may be nil, and waitsFor says what a queued run waits for.
func describeProgress(r runs.Run, approval *runs.Approval, waitsFor string) string {
	hasWarning := r.Verdict != nil && r.Verdict.Concern
	isApprovalOpen := approval != nil && approval.State == runs.ApprovalWaiting

	switch {
	case r.State == runs.Succeeded && hasWarning:
		return "done, with a warning: " + clause(r.Verdict.Summary)
	case r.State == runs.Succeeded && r.Started.IsZero():
		return "nothing to do"
	case r.State == runs.Succeeded:
		return "done"
	case r.State == runs.Lost:
		return "outcome unknown"
	case r.Cause.ChangedNothing(): // The sequence may have changed other clusters.
		return r.Cause.Clause + ". Nothing changed there"
	case r.State.Final():
		return clause(cmp.Or(r.Cause.Clause, r.Why(), string(r.State)))
	case r.Cancel != nil:
		return "being cancelled"
	case r.Stalled() || !r.Unresponsive.IsZero(): // Slack or a node doesn't answer.
		return "waiting: " + cmp.Or(clause(r.Remark), "a node is unreachable")
	case r.State == runs.Running:
		return "running"
	case r.State == runs.Queued:
		return cmp.Or(waitsFor, "next in the queue")
	case r.State == runs.Awaiting && isApprovalOpen:
		missingVotes := max(approval.Quorum-len(approval.Votes), 1)
		return "waiting for " + prose.Count(missingVotes, "approval")
	}

	return "checking the cluster"
}

// clause returns a text without its full stop, as a part of another sentence.
func clause(text string) string { return strings.TrimSuffix(text, ".") }

// howToResume returns the advice on how to go on after a run on a group stopped at the cluster member.
func howToResume(seq runs.Run, member runs.Member) model.Advice {
	retry := model.Typed("retry " + seq.ID)
	switch {
	case member.State == runs.Lost:
		return model.Advise("Check @%s, then type %s. To repeat it there and go on, type %s.", member.Cluster,
			model.Typed("acknowledge "+member.Run), retry)
	case member.Began || member.State == runs.Failed:
		return model.Advise("To see what happened on @%s, type %s. To repeat it there and go on, type %s.", member.Cluster,
			model.Typed("run "+member.Run), retry)
	}
	return model.Advise("To go on where it stopped, type %s.", retry)
}

// Progress says on how many clusters a sequence is done.
func Progress(seq runs.Run) string {
	done := 0
	for _, m := range seq.Members {
		if m.State == runs.Succeeded {
			done++
		}
	}
	return fmt.Sprintf("Done on %d of %s of @%s.", done, prose.Count(len(seq.Members), "cluster"), seq.Request.Group)
}

// Table returns a row for each member of a sequence, below a row of headings.
func Table(seq runs.Run) [][]string {
	rows := [][]string{{"CLUSTER", "RUN", "STATE"}}
	for _, m := range seq.Members {
		rows = append(rows, []string{"@" + m.Cluster, cmp.Or(m.Run, "-"), m.Note})
	}
	return rows
}

// maxNamed is how many clusters the answer to a command names. It counts the others.
const maxNamed = 3

// Accepted returns the answer to a command that started a change on a group of clusters. It gives their order and any warnings.
func Accepted(seq runs.Run) reply.Answer {
	text := fmt.Sprintf("Run `%s`: ", seq.ID)
	if seq.By.Source == runs.FromLocal { // Repeat the command, because a shell may have changed it.
		text += seq.Text + ". It "
	}

	text += describeOrder(seq) + "."
	if seq.Changed != "" {
		text += " " + seq.Changed + "."
	}
	stopsAllRoles := seq.Request.Action().Roles == model.StopsRoles && len(seq.Request.Args) == 0
	if stopsAllRoles { // The person may have meant to stop a run.
		text += " This will stop all roles on each cluster. To stop a run instead, type `cancel ID`; to withdraw this, `cancel " + seq.ID + "`."
	}
	if seq.Remark != "" {
		text += " ⚠️ " + seq.Remark + "."
	}

	return reply.Answer{Text: text, Run: seq.ID}
}

// describeOrder returns a clause that says with which cluster a run on a group begins, when it does, and which clusters follow.
func describeOrder(seq runs.Run) string {
	var left []string
	for i, member := range seq.Members {
		// A member that this sequence has already finished counts too, so that a repeated delivery of the command gets the same answer.
		wasDoneBefore := member.State == runs.Succeeded && member.Run != memberID(seq, i)
		if !wasDoneBefore {
			left = append(left, "@"+member.Cluster)
		}
	}

	text := "begins with " + left[0]
	if seq.Continues != "" {
		text = "goes on with " + left[0]
	}
	if !seq.At.IsZero() {
		text += " on " + seq.Request.Flag(model.FlagAt)
	}

	switch later := left[1:]; {
	case len(later) == 1:
		text += ". " + later[0] + " follows when that has succeeded"
	case len(later) > maxNamed:
		text += fmt.Sprintf(". %d more clusters follow, each when the one before has succeeded", len(later))
	case len(later) > 0:
		text += ". " + strings.Join(later, ", ") + " follow, each when the one before has succeeded"
	}

	return text
}
