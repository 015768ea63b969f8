// Package gate decides whether a run may start. Decide is a pure function of
// the run, the time and the facts. Every place that starts a run, or says what
// is coming, asks it and adds no check of its own.
//
// A night is the runs with the same --at or the same scheduled time, and the bucket runs.nights lists them. night.go keeps a run outside
// its queue until the earlier commands of its night are ahead of it. one_at_a_time uses the same wait, so each cluster keeps its own
// schedule record.
package gate

import (
	"time"

	"alsbot/internal/runs"
)

// Moment is the point in a run's life at which the gate is asked.
type Moment uint

// The moments, in the order in which a run meets them.
const (
	Request    Moment = 1 << iota // somebody requests the run, or its schedule's time has come
	Planning                      // the run is on record and has no plan yet
	Asking                        // the run waits for approvers
	Press                         // an approver presses Approve
	Approved                      // the run has all its approvals and is not queued yet
	Queued                        // the run waits for its time, its window or its turn
	Started                       // the run has started, and may not have sent a command yet
	Step                          // the next step is to be sent, such as that for the next node
	AfterHooks                    // the hooks have run, and the command itself is to be sent
	NextNode                      // a guarded roll is about to take its next node out of service
	Forecast                      // a screen says what is coming
)

// rules is the whole gate. Each rule applies at some moments. The first rule that has an answer decides. If none has, the run may go on.
var rules = []rule{
	{GlassAllowed, Request, question.glassAllowed},
	{TimeInWindow, Request, question.timeInWindow},
	{StillScheduled, Planning | Asking | Press | Approved | Queued | Forecast, question.stillScheduled},
	{SlotRecorded, Queued, question.slotRecorded},
	{LeadersSucceeded, Planning | Asking | Approved | Queued | Forecast, question.leadersSucceeded},
	{NightInOrder, Queued, question.nightInOrder},
	{TakesItsPlace, Queued, question.takesItsPlace},
	{InTime, Planning | Asking | Approved | Queued | Started, question.inTime},
	{StepInTime, Step, question.stepInTime},
	{NoDuplicateRan, Asking | Approved | Queued | Forecast, question.noDuplicateRan},
	{NoFailureBefore, Planning | Queued | Forecast, question.noFailureBefore},
	{ReversalIsPlanned, Queued | Forecast, question.reversalIsPlanned},
	{NotOvertaken, Queued, question.notOvertaken},
	{SameName, Queued | Forecast, question.sameName},
	{TimeHasCome, Queued, question.timeHasCome},
	{WindowOpen, Queued | AfterHooks, question.windowOpen},
	{TurnHasCome, Queued, question.turnHasCome},
	{NotFrozen, Request | Press | Queued | AfterHooks | NextNode | Forecast, question.notFrozen},
	{RightsHold, Approved | Queued | AfterHooks, question.rightsHold},
	{InContact, Planning | Approved | Queued | AfterHooks, question.inContact},
	{SamePlan, Approved | Queued | AfterHooks, question.samePlan},
	{BackedUp, Queued, question.backedUp},
	{RollbackBackup, Queued, question.hasRollbackBackup},
	{HasApprovals, Asking | Approved | Queued, question.hasApprovals},
	{Announce, Forecast, question.announce},
}

// Rule names a rule of the gate by what the rule demands.
type Rule string

// The rules.
const (
	GlassAllowed      Rule = "only what the config lists may break the glass"
	TimeInWindow      Rule = "the time of --at lies in a window"
	StillScheduled    Rule = "a schedule that is paused or removed withdraws its request"
	SlotRecorded      Rule = "a request of a schedule waits for the schedules before it"
	LeadersSucceeded  Rule = "what takes one cluster at a time stops at the first failure"
	NightInOrder      Rule = "the commands of a night run in their order on each cluster"
	TakesItsPlace     Rule = "a run that is due joins the queue"
	InTime            Rule = "nothing starts long after its turn has come"
	StepInTime        Rule = "no role stops long after the step before"
	NoDuplicateRan    Rule = "the same act is not repeated unseen"
	NoFailureBefore   Rule = "a planned restart doesn't follow a failure"
	ReversalIsPlanned Rule = "a night stops nothing that it won't start again"
	NotOvertaken      Rule = "nothing stops or restarts after its night has ended"
	SameName          Rule = "the cluster still has its name"
	TimeHasCome       Rule = "nothing starts before its time"
	WindowOpen        Rule = "what restarts or destroys needs an open window"
	TurnHasCome       Rule = "one change at a time, and no run overtakes another"
	NotFrozen         Rule = "no change starts in a freeze"
	RightsHold        Rule = "requester and approvers still have their access"
	InContact         Rule = "no contact is a reason to wait"
	SamePlan          Rule = "what starts is what was shown"
	BackedUp          Rule = "a roll leaves out the hosts whose backups have failed in its night"
	RollbackBackup    Rule = "the backup that could undo the run is still recent"
	HasApprovals      Rule = "what is guarded has its approvals"
	Announce          Rule = "a run that is coming starts when it is due"
)

// rule is one check of the gate, and the set of moments at which it applies.
type rule struct {
	name    Rule
	moments Moment
	answer  func(question) *Answer // returns nil if the rule has no objection
}

// question is what a rule decides about.
type question struct {
	Facts
	run runs.Run
	now time.Time
}

// Decide says whether a run may go on now, has to wait, or ends. It asks the rules that apply at f.Moment, the point in the run's life,
// such as its request or its next step. The first rule that objects decides.
func Decide(r runs.Run, now time.Time, f Facts) Answer {
	q := question{Facts: f, run: r, now: now}
	for _, rule := range rules {
		if rule.moments&f.Moment == 0 {
			continue
		}
		if answer := rule.answer(q); answer != nil {
			answer.Rule = rule.name
			answer.Deadline, _ = q.deadline()
			return *answer
		}
	}

	return Answer{Verdict: Start, Until: now}
}

// AnswerKind is the kind of an answer.
type AnswerKind int

// The kinds of answers. The zero value is none of them, and starts nothing.
const (
	Start AnswerKind = iota + 1
	Wait
	End
)

// Need is what a run waits for.
type Need int

// The needs. The engine itself can meet Place and the needs after it, and then asks the gate again.
const (
	Time Need = iota + 1
	Window
	Turn
	Others   // earlier runs of the night have to reach the queue, or earlier clusters have to succeed
	Name     // the config has to say that the cluster was renamed
	Slack    // Slack didn't say who has access
	Contact  // a node didn't answer
	Approval // the engine asks approvers, unless it has done so
	Place    // the engine puts the run into its queue
	Lookup   // the engine looks up Found.Rights
	Read     // the engine reads the cluster for Found.Reading
	NewPlan  // the engine gives the run the plan of Found.Reading
)

// Answer is the gate's decision.
type Answer struct {
	Verdict AnswerKind
	Rule    Rule   // the rule that decided; "" for Start
	Why     string // a clause for people; "" where For says it all

	For      Need      // what a waiting run needs
	Until    time.Time // when the wait is over, or is given up; zero if that isn't known. In a forecast, when the run is due.
	Behind   string    // the run of another queue that has to end first, or ""
	Deadline time.Time // when a waiting run expires; zero means never

	State runs.State // the state in which a run ends
	Asks  bool       // in a forecast: the run will need an approval that it doesn't have, if it has something to do
	// Frozen is the cluster whose freeze ends the run, if the rule is NotFrozen. Freeze contains the terms of that freeze.
	Frozen, Freeze string
	// LeavesDown is a sentence that says what stays down, if that freeze keeps a night from ending.
	LeavesDown string
}

// Starts reports whether the run may go on now.
func (a Answer) Starts() bool { return a.Verdict == Start }

// Ends reports whether the run must not start.
func (a Answer) Ends() bool { return a.Verdict == End }

// wait returns the answer that makes a run wait for a need. until is zero if the end of the wait is unknown, and why may be "".
func wait(need Need, until time.Time, why string) *Answer {
	return &Answer{Verdict: Wait, For: need, Until: until, Why: why}
}

// end returns the answer that ends the run in a state, without starting it.
func (q question) end(state runs.State, why string) *Answer {
	return &Answer{Verdict: End, State: state, Why: why, Until: q.startsAt()}
}
