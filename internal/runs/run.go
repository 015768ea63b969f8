// Package runs holds the records of alsbot and their ledger: runs, approvals, schedules and their slots, the queue of each cluster,
// the outbox, the audit log and the list of archives. It works only on a store, and talks neither to nodes nor to Slack. Each
// transaction also records what its run read, and what the run left open.
//
// Every change of state is one transaction, Ledger.Transition, with its audit entry and its outbox row. A row of the outbox identifies a
// message, and contains no copy of it. The message is rendered from the present state, so it can be sent again.
//
// A run on more than ten plain hosts is stored in parts, with one record for each host's steps (large.go). Code that runs for each step
// uses Ledger.LoadOutline and Ledger.PutStep, and never reads the whole run. The records of ALS runs and of alerts still grow with their
// cluster. A record holds 1 MiB, and Ledger.EndTooLarge ends a run whose record fills up. A run that ended is compressed if it
// doesn't fit otherwise. Runs share the texts of their scripts (scripts.go).
//
// A machine's state changes in the transaction of the step or the read (machines.go, readings.go). A read changes nothing on a machine
// on which a run worked since the read began. Queues take the IDs of machines from the store, because a run may still be active under
// a name that was removed from the config.
//
// A run's end can make versions suspect (suspects.go). Those items belong to the cluster, so they outlast the failed hosts, and follow a
// machine that gets another name. Package failedhost decides what follows from each event. A failed run offers the next step of the repair
// (repair.go), and alsbot may request that step by itself (repair_automatic.go).
//
// Each backup records every series of its hosts, also those that fail (failed_files.go). So the last run says which series exist, and
// there is no other list of them.
package runs

import (
	"maps"
	"slices"
	"time"

	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/model/cause"
	"alsbot/internal/model/turn"
	"alsbot/internal/patch/failedhost"
	"alsbot/internal/patch/roll"
)

// State is the stage that a run has reached.
type State string

// The states. The last eight are final.
const (
	Planned     State = "planned"
	Awaiting    State = "awaiting_approval"
	Queued      State = "queued"
	Running     State = "running"
	Succeeded   State = "succeeded"
	Unconfirmed State = "unconfirmed" // The steps ended, but their effect could not be verified.
	Failed      State = "failed"
	Cancelled   State = "cancelled"
	Lost        State = "lost" // The outcome is unknown, and a person has to decide.
	Rejected    State = "rejected"
	Expired     State = "expired"
	Void        State = "void" // The cluster or somebody's rights changed since the request.
)

// Final reports whether a run in this state stays in it.
func (s State) Final() bool {
	switch s {
	case Planned, Awaiting, Queued, Running:
		return false
	default:
		return true
	}
}

// Origin says where in Slack a request was made, and so where answers go. The ledger only stores it.
type Origin struct {
	Channel     string `json:"channel,omitempty"`
	Thread      string `json:"thread,omitempty"`
	ResponseURL string `json:"response_url,omitempty"`
}

// Run is the record of one request and of the plan that it became.
type Run struct {
	ID      string        `json:"id"`
	Text    string        `json:"text"` // Text is the typed command, normalized.
	Request model.Request `json:"request"`
	Effect  model.Effect  `json:"effect"`
	By      Principal     `json:"by"`
	Origin  Origin        `json:"origin"`
	State   State         `json:"state"`

	Asked   time.Time `json:"asked"`
	At      time.Time `json:"at,omitzero"`      // At is the requested start, if there is one.
	Queued  time.Time `json:"queued,omitzero"`  // Queued is when the run joined its queue.
	Started time.Time `json:"started,omitzero"` // Started is when the first step began.
	Ended   time.Time `json:"ended,omitzero"`

	// Joined and Ahead are set when a run with At joins its queue. Joined is the clock's time, and Ahead lists the runs that were
	// already in the queue.
	Joined time.Time `json:"joined,omitzero"`
	Ahead  []string  `json:"ahead,omitempty"`
	// Held is when the run first had to wait outside its queue for an earlier run of its night.
	Held time.Time `json:"held,omitzero"`
	// NoContact is set while the run waits to start because a node doesn't answer.
	NoContact *LostContact `json:"no_contact,omitempty"`

	Cluster model.Cluster  `json:"cluster"` // Cluster is what the survey found when the run was planned.
	Plan    *model.Plan    `json:"plan,omitempty"`
	Digest  string         `json:"digest,omitempty"`
	Steps   []StepRecord   `json:"steps,omitempty"`
	Verdict *model.Verdict `json:"verdict,omitempty"`
	// Trouble explains why the run failed, is lost or is void. It is "" if the verdict contains the explanation: use Why.
	Trouble string `json:"trouble,omitempty"`
	// Cause says why the run failed, in a form for programs.
	Cause cause.Cause `json:"cause,omitzero"`
	// Next is the advice on what to do now.
	Next model.Advice `json:"next,omitzero"`
	// Remark is a note for people while the run is open, for example that a node is unreachable.
	Remark string `json:"remark,omitempty"`
	// Unresponsive is the time since which the node of a running run is unreachable.
	Unresponsive time.Time `json:"unheard,omitzero"`
	// Troubled contains the IDs of the unfinished steps that caused a Remark. A roll starts no new turn while the list isn't empty.
	Troubled []string `json:"troubled,omitempty"`
	// Unsure is the time since which a waiting run can't look up the rights of its requester or approvers.
	Unsure time.Time `json:"unsure,omitzero"`
	// Cancel records who requested the cancellation.
	Cancel *Vote `json:"cancel,omitempty"`
	// Settled records who acknowledged a lost run, or gave up on a run whose node is unreachable.
	Settled *Vote `json:"settled,omitempty"`
	// ForSchedule is the name of the schedule whose command a person requested with `schedule run`, or "".
	ForSchedule string `json:"for_schedule,omitempty"`
	// Shown is the digest of the plan that a form showed to the requester, or "" without a form. A run that needs no approval must
	// still match this plan.
	Shown string `json:"shown,omitempty"`
	// Replaces names the void run whose request this run repeats. Changed says what changed since that run was planned.
	Replaces string `json:"replaces,omitempty"`
	Changed  string `json:"changed,omitempty"`
	// After names the run that triggered this automatic run. The messages of this run go to that run's thread.
	After string `json:"after,omitempty"`
	// CatchesUp contains the IDs of the backups whose missing copies this automatic run makes. CatchesUpIn is the copies' location.
	CatchesUp   []string `json:"makes_up,omitempty"`
	CatchesUpIn string   `json:"makes_up_in,omitempty"`
	// Series names the first run in a series of failures of one schedule. The messages of this run go to that run's thread. Nth is
	// this run's position in the series.
	Series string `json:"series,omitempty"`
	Nth    int    `json:"nth,omitempty"`
	// Private is true if only the requester sees the result. Shared records who showed the result to the channel, and when.
	Private bool  `json:"private,omitempty"`
	Shared  *Vote `json:"shared,omitempty"`
	// Rechecked is the result of a check after the run's end, if that result differs from the verdict.
	Rechecked *Later `json:"looked_again,omitempty"`
	// Repair is set if the run failed at a host that an update broke. Rechecked then contains the outcome of an automatic repair.
	Repair failedhost.Progress `json:"repair,omitzero"`
	// Back is set once the hosts that a failed roll left out of service are back in service.
	Back *Back `json:"back,omitempty"`
	// Attention is set if the verdict's warning needs nobody to act, was reported before, or has its cause in the schedules.
	Attention Attention `json:"attention,omitzero"`
	// Waited is true if the run could not start at once, so its plan has to be made again before it starts.
	Waited bool      `json:"waited,omitempty"`
	Slot   time.Time `json:"slot,omitzero"` // Slot is the scheduled time of a scheduled run.
	// Announced is true once the owners of the cluster's apps were notified of the run.
	Announced bool `json:"announced,omitempty"`
	// MayHaveRun is true if the store was restored since the request, so the record of the run's start may have been lost.
	MayHaveRun bool `json:"may_have_run,omitempty"`
	// Former is the cluster's name when the run started, if the cluster was renamed since.
	Former string `json:"former,omitempty"`
	// Typed is the command as it was requested, if it named a backup as `latest`. Text and Request contain that backup's ID.
	Typed string `json:"typed,omitempty"`
	// Quorum is how many approvals the rules demanded for the run. A reload of the config can't lower it.
	Quorum int `json:"quorum,omitempty"`
	// Retry is true if the run was requested with `retry`. RetryOf is the ID of the run that the retry names and continues.
	Retry   bool   `json:"retry,omitempty"`
	RetryOf string `json:"retry_of,omitempty"`
	// Approvers is set only in a run that is sent to the command line. In the store, the approvers are in the run's Approval.
	Approvers []Principal `json:"approvers,omitempty"`
	// Members contains the clusters of a run on a group, as they were at the time of the request.
	Members []Member `json:"members,omitempty"`
	// Sequence is set in a run that a change on a group requested. Continues names the stopped sequence that this sequence resumes.
	Sequence  *Position `json:"sequence,omitempty"`
	Continues string    `json:"continues,omitempty"`
}

// Brief returns the command without its reason. Use it inside sentences, where the reason would read as alsbot's own words.
func (r Run) Brief() string {
	req := r.Request
	req.Reason = ""
	return req.Command()
}

// BriefWithoutTime is Brief without --at, for a place that shows the time beside the command.
func (r Run) BriefWithoutTime() string {
	r.Request.Flags = maps.Clone(r.Request.Flags)
	delete(r.Request.Flags, model.FlagAt)
	return r.Brief()
}

// MissedItsTime reports whether a run with --at ended without starting, although nobody cancelled or rejected it.
func (r Run) MissedItsTime() bool {
	// The run has no --at, or never got as far as its queue.
	if r.At.IsZero() || r.Queued.IsZero() {
		return false
	}

	failedBeforeStart := r.State == Failed && r.Started.IsZero()
	return failedBeforeStart || r.State == Void || r.State == Expired
}

// OutputTitle returns the heading for the run's output. Without a heading, a node's output could be mistaken for alsbot's answer.
func (r Run) OutputTitle() string {
	// The node Here marks a step that alsbot does on its own host.
	hasStepOnNode := slices.ContainsFunc(r.Steps, func(s StepRecord) bool { return s.Step.Node != model.Here })
	if !hasStepOnNode {
		return "Details of run " + r.ID
	}
	return "Output of run " + r.ID + ", from the nodes"
}

// Why explains why the run didn't succeed. It returns "" for a run that succeeded.
func (r Run) Why() string {
	hasBadVerdict := r.Verdict != nil && (r.State == Failed || r.State == Unconfirmed)
	if r.Trouble == "" && hasBadVerdict {
		return r.Verdict.Summary
	}
	return r.Trouble
}

// Offers returns up to model.MaxOffers complete commands that are suggested after the run's end. An open run has none.
func (r Run) Offers() []string {
	if !r.State.Final() {
		return nil
	}
	return r.Next.Offers[:min(len(r.Next.Offers), model.MaxOffers)]
}

// UnmarshalJSON reads a run in every form in which any version of alsbot stored it in one record.
func (r *Run) UnmarshalJSON(b []byte) error {
	stored := &packedRun{plainRun: (*plainRun)(r)} // It decodes into r.
	return stored.UnmarshalJSON(b)
}

// Printed returns how many bytes the run's steps printed.
func (r *Run) Printed() int64 {
	var n int64
	for _, s := range r.Steps {
		n += s.Size
	}
	return n
}

// InFlight returns the index of a step whose command may still be running on its node, or -1. Repeatable steps don't count, because
// they end with their SSH connection. Several hosts may have such a step at once. A step with a reported problem, such as an
// unreachable node, is then preferred. Run.Troubled lists those steps.
func (r *Run) InFlight() int {
	troubled := slices.IndexFunc(r.Steps, func(s StepRecord) bool { return s.InFlight() && slices.Contains(r.Troubled, s.ID) })
	if troubled >= 0 {
		return troubled
	}
	return slices.IndexFunc(r.Steps, StepRecord.InFlight)
}

// RightsKnown clears the remark that the run waits because alsbot couldn't look up somebody's rights.
func (r *Run) RightsKnown() {
	// Unsure is the time since which the rights couldn't be looked up.
	if !r.Unsure.IsZero() {
		r.Remark = ""
		r.Unsure = time.Time{}
	}
}

// LostContact says since when, and why, alsbot has no contact with a node.
type LostContact struct {
	Since time.Time `json:"since"`
	Cause string    `json:"cause"`
}

// Stalled reports whether a run could start, but waits for an answer from Slack or from a node.
func (r Run) Stalled() bool { return !r.Unsure.IsZero() || r.NoContact != nil }

// IsComing reports whether a run needs nobody's decision and only waits to start. It is queued, or it is approved and stalled.
func (r Run) IsComing() bool {
	isApprovedButStalled := r.State == Awaiting && r.Stalled()
	return r.State == Queued || isApprovedButStalled
}

// Unstall clears the remark that the run waits for Slack or for a node.
func (r *Run) Unstall() {
	r.RightsKnown()
	if r.NoContact != nil {
		r.Remark = ""
		r.NoContact = nil
	}
}

// StepRecord is the record of one step of a run.
type StepRecord struct {
	Step    model.Step   `json:"step"`
	ID      string       `json:"id"`   // ID identifies the durable command on the node.
	Blob    string       `json:"blob"` // Blob names the step's output in the store.
	Size    int64        `json:"size"` // Size is the length of the output in bytes.
	Sent    bool         `json:"sent,omitempty"`
	Place   string       `json:"place,omitempty"` // Place identifies the runs directory to which the command was sent.
	Begun   bool         `json:"begun,omitempty"` // Begun is true once the node has claimed the command.
	Exit    *int         `json:"exit,omitempty"`
	Trouble string       `json:"trouble,omitempty"` // Trouble says why the command didn't end by itself.
	Cause   cause.Code   `json:"cause,omitempty"`   // Cause is the code of Trouble.
	Fix     model.Advice `json:"mend,omitzero"`     // Fix is a clause that says how to fix the trouble.
	Started time.Time    `json:"started,omitzero"`
	Ended   time.Time    `json:"ended,omitzero"`
	Over    bool         `json:"over,omitempty"` // Over is true if a lost command had no process left at Ended.
	Late    bool         `json:"late,omitempty"` // Late is true if alsbot saw the end more than ten minutes after Ended.

	// Watched is when alsbot last checked on a step that waits. If alsbot was away for over ten minutes, such a step is Late too.
	Watched time.Time   `json:"watched,omitzero"`
	Reboot  turn.Reboot `json:"reboot,omitzero"`
	// Unhealthy is set in the first step of a turn whose node was unhealthy before.
	Unhealthy bool `json:"unwell,omitempty"`
	// LeftOut is set in the first step of a turn that a roll skipped, and in a download that caused the skip. That is no failure.
	LeftOut bool `json:"left_out,omitempty"`
	// Services is what alsbot found out about a plain host's services in a step of a roll.
	Services baseline.Check `json:"services,omitzero"`
	// Unknown is true if the run ended without knowing the outcome of this step, until alsbot finds the outcome out.
	Unknown bool `json:"unknown,omitempty"`
}

// HasFailed reports whether a step failed, and its failure ends the run. It is false for a step that may fail (Tolerate), and for one
// whose host the run skipped.
func (s StepRecord) HasFailed() bool {
	if s.Ended.IsZero() || s.Step.Tolerate || s.LeftOut {
		return false
	}

	exitedAsExpected := s.Exit != nil && *s.Exit == roll.GoodExit(s.Step)
	return s.Trouble != "" || !exitedAsExpected
}

// InFlight reports whether the step's command may be running on its node. A repeatable step ends with its connection.
func (s StepRecord) InFlight() bool { return s.OnNode() && s.Ended.IsZero() }

// OnNode reports whether a step was sent to its node as a durable command, and so may have files there.
// A repeatable step runs as a plain SSH command, which leaves none.
func (s StepRecord) OnNode() bool { return s.Sent && !s.Step.Repeatable }

// Later is the result of checking a run's effect again after its end.
type Later struct {
	At   time.Time `json:"at"`
	Text string    `json:"text"`
}

// Vote is one person's decision.
type Vote struct {
	By  Principal `json:"by"`
	At  time.Time `json:"at"`
	Why string    `json:"why,omitempty"` // Why is the person's comment.
}
