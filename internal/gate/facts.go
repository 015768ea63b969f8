package gate

import (
	"time"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/runs"
)

// Facts are all that the gate knows beside the run and the time.
type Facts struct {
	Moment Moment
	Policy
	Approval runs.Approval // the zero value if no approval was requested
	Freezes  []Freeze      // the freezes at the time that StartsAt returns
	Queue    Queue
	Night    Night
	Ask      Ask
	// Duplicate is a run of the same work that began since this run was requested. In a forecast it may be queued before this run.
	Duplicate *runs.Run
	Step      int // the index of the step that is to be sent
	Found
}

// Policy is what the config and the catalogue say about a run.
type Policy struct {
	Cluster       config.Cluster // the zero value if the config no longer contains the cluster
	NeedsApproval bool
	Quorum        int
	BreaksGlass   bool // the run has --break-glass, and the config allows that
	Backup        bool // the run only takes or maintains backups
	Resumes       bool // the run brings service back, as `start` does
	EndsNight     bool // the run brings service back in a night that has begun on its cluster
	NeedsBackup   bool // only a backup can undo the run

	// These are set for the run of a schedule.
	CatchUp  time.Duration
	NextSlot time.Time
	AskAhead time.Duration // AskAhead is the schedule's `ask`.
}

// Freeze is a time in which no change starts.
type Freeze struct {
	Cluster       string // the cluster that was frozen, which may only share a machine with that of the run
	Says          string // a clause, such as "@prod is frozen until …"
	Terms         string // Terms is Says without its subject: "frozen until …".
	AllowsBackups bool
}

// Queue is the place of a run in its cluster's queue.
type Queue struct {
	Joined bool
	Free   bool // the run is first, and no other run is running or lost
	Behind int  // how many runs stand behind it
	// Ahead contains, for a run with --at, the runs that were ahead of it when it joined, as they are now and in their order.
	Ahead []runs.Run
	// Neighbour is a run of another queue that keeps this run from being Free. It reboots the alsbot host, or one of the two runs restarts
	// a host that the other's roll needs.
	Neighbour string
	// MissedTurn is when the run's turn came, if alsbot was down then.
	MissedTurn time.Time
	// LastChange is the ID of the run that was the last to change the cluster.
	LastChange string
}

// Found is what alsbot just asked Slack and the cluster. Each part is nil until the gate asks for it.
type Found struct {
	Rights  *Rights
	Reading *Replan
}

// Rights is the result of looking up the access of a run's requester and approvers. The zero value means that all have it.
type Rights struct {
	Lost    string // a clause that names the person who no longer has access
	Unknown string // why the lookup failed
}

// Replan is the result of planning a run again.
type Replan struct {
	Cluster model.Cluster
	Plan    model.Plan
	Failed  string // why there is no plan

	// NoContact says which node didn't answer, if that may be why there is no plan or another plan.
	NoContact string
	CoreDown  bool // The node that didn't answer is the core.
	CanGoOn   bool // The new plan does without the machine that didn't answer.
	SkipsDead bool // That machine is a host of the cluster, and a schedule can ask for the others.
}

// Windowed reports whether a run may start only in its cluster's maintenance windows. That applies to runs that restart services or destroy
// data. Emergencies, repairs of failed hosts, and a planned `start` after a `stop` are exempt, so that no window keeps a cluster down.
func (p Policy) Windowed(r runs.Run) bool {
	if len(p.Cluster.Windows) == 0 || !disrupts(r) {
		return false
	}

	isExempt := p.BreaksGlass || p.EndsNight || rescues(r)
	return !isExempt
}

// rescues reports whether a run only repairs hosts that an update broke. Its plan says so. Until it has a plan, an undo without --at is
// taken for such a run, so that a freeze which would stop it refuses it at once. So is a patch that alsbot started by itself.
func rescues(r runs.Run) bool {
	if r.Plan != nil {
		return r.Plan.Roll != nil && r.Plan.Roll.Rescues
	}

	isImmediateUndo := ops.IsUndo(r.Request) && r.At.IsZero()
	isAutomaticPatch := r.By == runs.System && osupdates.IsPatch(r.Request)
	return isImmediateUndo || isAutomaticPatch
}

// disrupts reports whether a run restarts roles or destroys data.
func disrupts(r runs.Run) bool { return r.Effect == model.Restart || r.Effect == model.Destroy }

// approved reports whether anybody approved the run. It may still lack votes.
func (q question) approved() bool { return len(q.Approval.Votes) > 0 }

// lastDecision returns when people last decided about the run. verb says what they did then: "approved" or "requested".
func (q question) lastDecision() (at time.Time, verb string) {
	if n := len(q.Approval.Votes); n > 0 {
		return q.Approval.Votes[n-1].At, "approved"
	}
	return q.run.Asked, "requested"
}

func latest(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

func earliest(a, b time.Time) time.Time {
	if a.Before(b) {
		return a
	}
	return b
}

// clock renders a time for people.
func clock(t time.Time) string { return t.UTC().Format("2006-01-02 15:04 MST") }
