package runs

import (
	"time"

	"alsbot/internal/model"
	"alsbot/store"
)

// ApprovalState is the stage that an approval request has reached.
type ApprovalState string

// The states of an approval.
const (
	ApprovalWaiting  ApprovalState = "waiting"
	ApprovalChecking ApprovalState = "checking" // The quorum is reached, and alsbot is checking the cluster again.
	ApprovalGiven    ApprovalState = "approved"
	ApprovalRejected ApprovalState = "rejected"
	ApprovalExpired  ApprovalState = "expired"
	ApprovalVoid     ApprovalState = "void"
)

// Approval is a request for approval. It has the ID of its run.
type Approval struct {
	Run     string `json:"run"`
	Cluster string `json:"cluster"`
	Digest  string `json:"digest"` // Digest identifies the plan that approvers saw. It is never empty.
	// Same is the digest that the same plan had before an update of alsbot. The posted buttons may still carry it.
	Same    string        `json:"same,omitempty"`
	State   ApprovalState `json:"state"`
	Quorum  int           `json:"quorum"`
	Posted  time.Time     `json:"posted"`
	Expires time.Time     `json:"expires"`
	Votes   []Vote        `json:"votes,omitempty"`  // Votes contains one entry for each person who approved.
	Closed  *Vote         `json:"closed,omitempty"` // Closed records the rejection, or when the request expired or became void.
	Why     string        `json:"why,omitempty"`
	// Unshown is a clause that says why approvers can't read the whole plan, or "" if they can. While it is set, nobody can
	// approve. It describes the Slack message and is not a decision, so the audit log doesn't cover it.
	Unshown string `json:"unshown,omitempty"`
	// Filed is true if the whole plan is in the request's thread, as a file or as messages.
	Filed bool `json:"filed,omitempty"`
	// Outdated is true while the request in Slack, and the file in its thread, show an earlier plan that differs.
	Outdated bool `json:"outdated,omitempty"`
	// Channel is the Slack channel of the request. It is empty until the request is posted.
	Channel string `json:"channel,omitempty"`
}

// SetPosted records the channel in which a request was posted. It sends no message.
func SetPosted(tx store.Tx, run, channel string) error {
	a, ok, err := approvals.Get(tx, run)
	if err != nil || !ok {
		return err
	}
	a.Channel = channel
	return approvals.Put(tx, run, a)
}

// SetCurrent records that the approval request in Slack now shows the plan with this digest. It reports whether the request is up
// to date. If the plan changed again in the meantime, it reports false and changes nothing.
func SetCurrent(tx store.Tx, run, digest string) (current bool, err error) {
	approval, ok, err := approvals.Get(tx, run)
	if err != nil {
		return false, err
	}
	if !ok || !approval.Outdated {
		return true, nil
	}
	if approval.Digest != digest {
		return false, nil
	}

	approval.Outdated = false
	return true, approvals.Put(tx, run, approval)
}

// SetShown records whether approvers can read the whole plan of a run in Slack, and reports whether the record changed.
// unshown is the reason why they can't, or "" if they can. filed is true if the whole plan is in the request's thread.
// Call it in the transaction that records where the request was posted. It sends no message.
func SetShown(tx store.Tx, run, unshown string, filed bool) (changed bool, err error) {
	approval, ok, err := approvals.Get(tx, run)
	if err != nil || !ok {
		return false, err
	}
	if approval.Unshown == unshown && approval.Filed == filed {
		return false, nil
	}

	approval.Unshown = unshown
	approval.Filed = filed
	return true, approvals.Put(tx, run, approval)
}

// GetApproval reads the approval of a run; ok is false if there is none.
func GetApproval(tx store.Tx, run string) (a Approval, ok bool, err error) {
	return approvals.Get(tx, run)
}

// EachWaiting calls fn with each approval that people can give now.
func EachWaiting(tx store.Tx, fn func(Approval)) error {
	ids, err := Active(tx)
	if err != nil {
		return err
	}

	for _, id := range ids {
		approval, ok, err := approvals.Get(tx, id)
		if err != nil {
			return err
		}
		if ok && approval.State == ApprovalWaiting {
			fn(approval)
		}
	}

	return nil
}

// PutApproval writes an approval, and the outbox row that updates its message.
func PutApproval(tx store.Tx, a Approval) error {
	if err := approvals.Put(tx, a.Run, a); err != nil {
		return err
	}
	return Post(tx, Outgoing{Kind: PostApproval, Run: a.Run})
}

// RequestApproval makes a run wait for approval of its plan.
func RequestApproval(tx store.Tx, r *Run, quorum int, expiresAfter time.Duration) error {
	r.State = Awaiting
	now := time.Now().UTC().Round(0)
	return PutApproval(tx, Approval{
		Run: r.ID, Cluster: r.Request.Cluster, Digest: r.Digest, State: ApprovalWaiting,
		Quorum: quorum, Posted: now, Expires: now.Add(expiresAfter),
	})
}

// Invalidate voids a run that no longer matches what was requested, and closes its approval. It returns ErrUnchanged for a run that
// already ended.
func Invalidate(tx store.Tx, r *Run, why string) error {
	return endBeforeStart(tx, r, Void, ApprovalVoid, why)
}

// Expire ends a run that nobody approved in time, or that could not start in time.
func Expire(tx store.Tx, r *Run, why string) error {
	return endBeforeStart(tx, r, Expired, ApprovalExpired, why)
}

// endBeforeStart gives a run that hasn't started a final state, and closes its approval if it has one.
func endBeforeStart(tx store.Tx, r *Run, state State, approvalState ApprovalState, why string) error {
	if r.State.Final() {
		return ErrUnchanged
	}

	r.State = state
	r.Trouble = why
	r.Next = model.Advise("To request it again, type %s.", model.Typed("retry "+r.ID))

	approval, ok, err := approvals.Get(tx, r.ID)
	if err != nil || !ok {
		return err
	}

	approval.State = approvalState
	approval.Why = why
	approval.Closed = &Vote{By: System, At: time.Now().UTC().Round(0)}
	return PutApproval(tx, approval)
}
