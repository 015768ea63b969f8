package main

import (
	"context"

	"alsbot/internal/runs"
)

// showMembers prints the state of each member of a sequence, if that state changed. It prints no states for a sequence that ended,
// because the result lists all members.
func (n *narrator) showMembers(ctx context.Context, client *botClient, seq runs.Run) {
	if n.lastNotes == nil {
		n.lastNotes = make([]string, len(seq.Members))
		show(n.out, n.accepted)
	}

	if seq.State.Final() {
		return
	}

	for i, m := range seq.Members {
		if m.Run == "" || m.Note == n.lastNotes[i] {
			continue
		}
		n.lastNotes[i] = m.Note
		show(n.out, "run "+m.Run+" on @"+m.Cluster+": "+m.Note)

		if m.State == runs.Awaiting && n.lastAsking != m.Run {
			n.lastAsking = m.Run
			n.advisor.showText(n.out, "Approvers decide in Slack. Ctrl-C leaves it waiting; to withdraw it, run `alsbot do \"cancel "+seq.ID+"\"`")
			showPromotion(ctx, client, runs.Run{ID: m.Run, Request: seq.Request}, n.out)
		}
	}
}
