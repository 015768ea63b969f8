package als

import (
	"cmp"
	"strings"

	"alsbot/als/state"
)

// earlierNotes are those notes of the releases before 1.0.0 that the facts of their plans can't replace.
type earlierNotes struct {
	History string    `json:"history,omitempty"` // the baseline of kato's history
	Clock   string    `json:"clock,omitempty"`
	Roles   rolePairs `json:"restarts,omitempty"`
	Without string    `json:"without,omitempty"` // services of an import for which no node has a role
	Listed  *string   `json:"before,omitempty"`  // the patches on kato's list before an update, if it could be read
}

// withEarlierWants completes the plan of a run that was started by a release which stored no wants. They follow from the
// facts that its approvers saw. kato's history proves a restart or an import, as it did in that release.
func withEarlierWants(r Request, c Cluster, p Plan) Plan {
	p.Before = state.State{}
	p.note(factHistory, p.Earlier.History)
	p.note(factClock, p.Earlier.Clock)
	p.note(factWithout, p.Earlier.Without)
	if derive := lookup(r.Operation).EarlierWants; derive != nil {
		p.Wants = derive(r, c, p)
	}
	switch {
	case len(p.Wants) > 0:
	case len(p.Roles) == 0:
		p.Wants = []state.Want{{Subject: state.Subject{Kind: "what " + r.Operation + " has changed"}}}
	default:
		p.Wants = roleWants(p.Roles, "running")
	}
	return p
}

// earlierRoles reads the roles of such a plan from the fact that allPairWords has written, or else from its notes.
func earlierRoles(p Plan) (pairs []roleOn) {
	f := cmp.Or(p.fact("roles"), p.fact("restarting-roles"), p.fact("old-code-roles"), p.fact("stopping-roles"))
	for item := range strings.SplitSeq(f.Value, "; ") {
		if role, nodes, ok := strings.Cut(item, " on "); ok {
			for node := range strings.SplitSeq(nodes, ", ") {
				pairs = append(pairs, roleOn{role, node})
			}
		}
	}
	if pairs == nil {
		return p.Earlier.Roles
	}
	return pairs
}
