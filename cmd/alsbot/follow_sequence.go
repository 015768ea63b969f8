package main

import (
	"context"

	"alsbot/internal/runs"
)

// showMembers prints the progress of a sequence, which is a change on a group of clusters, each with a run of its own. It prints each
// cluster's state if that changed. It prints no states for a sequence that ended, because the result lists all clusters.
func (n *narrator) showMembers(ctx context.Context, client *botClient, seq runs.Run) {
	// At the first call, the bot's answer to the command comes first.
	if n.lastNotes == nil {
		n.lastNotes = make([]string, len(seq.Members))
		show(n.out, n.accepted)
	}

	if seq.State.Final() {
		return
	}

	for i, m := range seq.Members {
		// A cluster without a run hasn't begun yet. Note describes the state of its run.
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
