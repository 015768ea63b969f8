package main

import (
	"context"

	"alsbot/internal/runs"
)

// members prints where each member of a sequence stands, if that has changed. The result of an ended sequence has all members.
func (n *narrator) members(ctx context.Context, l *local, seq runs.Run) {
	if n.lastNotes == nil {
		n.lastNotes = make([]string, len(seq.Members))
		show(n.out, n.accepted)
	}

	for i, m := range seq.Members {
		if m.Run == "" || m.Note == n.lastNotes[i] || seq.State.Final() {
			continue
		}
		n.lastNotes[i] = m.Note
		show(n.out, "run "+m.Run+" on @"+m.Cluster+": "+m.Note)
		if m.State == runs.Awaiting && n.lastAsking != m.Run {
			n.lastAsking = m.Run
			n.advisor.say(n.out, "Approvers decide in Slack. Ctrl-C leaves it waiting; to withdraw it, run `alsbot do \"cancel "+seq.ID+"\"`")
			showPromotion(ctx, l, runs.Run{ID: m.Run, Request: seq.Request}, n.out)
		}
	}
}
