package runs

import (
	"fmt"
	"slices"
	"time"

	"alsbot/internal/model"
)

// IsSequence reports whether the run is the record of a change on a group. Each member has a run of its own, which does the work.
func (r Run) IsSequence() bool { return r.OnGroup() && r.Effect != model.Read && !r.Request.Dry }

// HasDoneItsWork reports whether the sequence may continue after this member: its run succeeded, or made an incomplete backup.
func (m Member) HasDoneItsWork() bool {
	isIncompleteBackup := m.State == Unconfirmed && m.IsIncomplete
	return m.State == Succeeded || isIncompleteBackup
}

// Turn returns the index of the cluster that a change on a group has reached: the first whose run hasn't done its work.
// If all are done, it returns the number of clusters.
func (r Run) Turn() int {
	if i := slices.IndexFunc(r.Members, func(m Member) bool { return !m.HasDoneItsWork() }); i >= 0 {
		return i
	}
	return len(r.Members)
}

// HidesMembers reports whether the messages of a sequence must name no cluster, because some readers may not see one of its members.
func HidesMembers(r Run) bool {
	return slices.ContainsFunc(r.Members, func(m Member) bool { return m.Hidden })
}

// Position says where the run of a member stands in its sequence.
type Position struct {
	Run   string `json:"run"` // Run is the ID of the sequence.
	Group string `json:"group"`
	Nth   int    `json:"nth"`
	Of    int    `json:"of"`
	// After is the member before this one. It is "" if somebody who sees this member may not see that member. Its JSON key is
	// "cluster", so that RenameAll finds it.
	After string `json:"cluster,omitempty"`
	// At and Asked are the sequence's --at and the time of its request. They give the run its place in a night.
	At    time.Time `json:"at,omitzero"`
	Asked time.Time `json:"asked,omitzero"`
	// Early is true if the run was requested before its turn, and waits for the clusters before it.
	// Unattended is true if the run was requested when one of those clusters succeeded.
	Early      bool `json:"early,omitempty"`
	Unattended bool `json:"unattended,omitempty"`
	// FollowsGap is true if the member before this one made an incomplete backup.
	FollowsGap bool `json:"follows_gap,omitempty"`
}

// String says where a cluster stands in a change on its group, such as "2 of 3 in @production; @prod-eu has succeeded".
func (p Position) String() string {
	text := fmt.Sprintf("%d of %d in @%s", p.Nth, p.Of, p.Group)
	// Early means that the cluster before this one wasn't done yet, and FollowsGap that its backup was incomplete.
	// After names that cluster. It is empty if there is none, or if some readers may not see it.
	followsSuccess := !p.Early && !p.FollowsGap
	switch {
	case !followsSuccess && p.After != "":
		return text + "; it follows @" + p.After
	case !followsSuccess:
		return text + "; it follows the cluster before it"
	case p.After != "":
		return text + "; @" + p.After + " has succeeded"
	case p.Nth > 1:
		return text + "; the cluster before it has succeeded"
	}

	return text
}
