package gate_test

import (
	"strings"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/config/window"
	"alsbot/internal/gate"
	"alsbot/internal/model"
	"alsbot/internal/runs"
)

var two = time.Date(2027, time.January, 16, 2, 0, 0, 0, time.UTC) // a Saturday

// situation is an approved restart for two o'clock whose turn has come, with nothing against it.
type situation struct {
	run runs.Run
	now time.Time
	gate.Facts
}

func usual() *situation {
	plan := model.Plan{Operation: "restart", Steps: []model.Step{{Node: model.Core, Argv: []string{"kato", "restart"}}}}
	asked := two.Add(-48 * time.Hour)
	s := &situation{now: two, run: runs.Run{
		ID: "own", Request: model.Request{Operation: "restart", Cluster: "prod"}, Effect: model.Restart, State: runs.Queued,
		By: runs.Principal{Source: runs.FromSlack, ID: "U0ANN"}, Asked: asked, At: two, Queued: two, Joined: two, Waited: true, Plan: &plan,
	}}
	s.Facts = gate.Facts{
		Moment:   gate.Queued,
		Policy:   gate.Policy{Cluster: config.Cluster{Name: "prod"}, NeedsApproval: true, Quorum: 1},
		Approval: runs.Approval{Run: "own", State: runs.ApprovalGiven, Quorum: 1, Posted: asked, Votes: []runs.Vote{{At: asked}}},
		Queue:    gate.Queue{Joined: true, Free: true},
		Found:    gate.Found{Rights: &gate.Rights{}, Reading: &gate.Replan{Plan: plan}},
	}
	return s
}

func (s *situation) after(d time.Duration) *situation { s.now = two.Add(d); return s }

// behind puts a run ahead that started at two and is in a state; one that is final has ended at a time after two.
func (s *situation) behind(state runs.State, ended time.Duration) *situation {
	other := runs.Run{ID: "other", State: state, Started: two, Request: model.Request{Operation: "export cluster"}}
	if state.Final() {
		other.Ended = two.Add(ended)
	}
	s.Queue.Ahead, s.Queue.Free = append(s.Queue.Ahead, other), state.Final() && state != runs.Lost
	return s
}

func (s *situation) window(text string) *situation {
	w, err := window.Parse(text)
	if err != nil {
		panic(err)
	}
	s.Cluster.Windows = []config.Window{w}
	return s
}

// nightly makes the run that of a backup's schedule, whose core has not answered since its slot.
func (s *situation) nightly() *situation {
	s.run = runs.Run{State: runs.Planned, Effect: model.Change, Request: s.run.Request, By: runs.Principal{Source: runs.FromSchedule},
		Asked: two, Slot: two, NoContact: &runs.LostContact{Since: two}}
	s.Moment, s.Approval, s.NeedsApproval, s.Backup, s.CatchUp = gate.Planning, runs.Approval{}, false, true, 6*time.Hour
	s.Reading = &gate.Replan{Failed: "away", NoContact: "away", CoreDown: true}
	return s
}

// The freezes that hold a roll are those of now, and not those of the next window.
func TestARunThatHasStartedWaitsForNoWindow(t *testing.T) {
	s := usual().window("Sat 02:00-03:00").after(2 * time.Hour)
	s.run.State = runs.Running
	if at := gate.StartsAt(s.run, s.now, s.Policy); !at.Equal(s.now) {
		t.Errorf("it goes on at %s", at)
	}
}

func TestRules(t *testing.T) {
	const starts, waits = runs.State("starts"), runs.State("waits")
	frozen, forBackups := gate.Freeze{Says: "frozen"}, gate.Freeze{Says: "frozen", AllowsBackups: true}
	for name, c := range map[string]struct {
		change func(*situation)
		rule   gate.Rule
		want   runs.State
	}{
		"nothing is against it": {func(*situation) {}, "", starts},
		"before its time":       {func(s *situation) { s.after(-time.Second) }, gate.TimeHasCome, waits},
		"due, and not in the queue, though late": {func(s *situation) { s.after(time.Hour).Queue.Joined = false },
			gate.TakesItsPlace, waits},
		"ten minutes after its time":   {func(s *situation) { s.after(10 * time.Minute) }, gate.InTime, runs.Expired},
		"behind a run for 119 minutes": {func(s *situation) { s.behind(runs.Running, 0).after(119 * time.Minute) }, gate.TurnHasCome, waits},
		"behind a run for two hours":   {func(s *situation) { s.behind(runs.Running, 0).after(2 * time.Hour) }, gate.InTime, runs.Expired},
		"start, behind a run for three hours": {func(s *situation) { s.behind(runs.Succeeded, 3*time.Hour).after(3 * time.Hour).Resumes = true },
			"", starts},
		"nine minutes after its turn": {func(s *situation) { s.behind(runs.Succeeded, time.Hour).after(69 * time.Minute) }, "", starts},
		"ten minutes after its turn":  {func(s *situation) { s.behind(runs.Succeeded, time.Hour).after(70 * time.Minute) }, gate.InTime, runs.Expired},
		"joined late, behind a backup that was caught up on": {func(s *situation) {
			s.behind(runs.Succeeded, time.Hour).after(time.Hour).run.Joined = two.Add(30 * time.Minute)
		}, gate.InTime, runs.Expired},
		"after a failure":          {func(s *situation) { s.behind(runs.Failed, 0) }, gate.NoFailureBefore, runs.Void},
		"after an unknown outcome": {func(s *situation) { s.behind(runs.Lost, 0) }, gate.NoFailureBefore, runs.Void},
		"after a cancel":           {func(s *situation) { s.behind(runs.Cancelled, 0) }, "", starts},
		"after an unconfirmed run": {func(s *situation) { s.behind(runs.Unconfirmed, 0) }, gate.NoFailureBefore, runs.Void},
		"start, after a failure":   {func(s *situation) { s.behind(runs.Failed, 0).Resumes = true }, "", starts},
		"behind yesterday's lost run": {func(s *situation) { s.behind(runs.Lost, -24*time.Hour).after(10 * time.Minute) },
			gate.InTime, runs.Expired},
		"its window has closed": {func(s *situation) { s.window("Sat 02:00-03:00").behind(runs.Running, 0).after(time.Hour) },
			gate.WindowOpen, runs.Expired},
		"no time, and no window yet": {func(s *situation) { s.window("Sun 02:00-03:00").run.At = time.Time{} }, gate.WindowOpen, waits},
		"a time outside the windows": {func(s *situation) { s.window("Sun 02:00-03:00").Moment = gate.Request }, gate.TimeInWindow, runs.Void},
		"broken glass needs no window": {func(s *situation) {
			s.window("Sun 02:00-03:00").BreaksGlass, s.NeedsApproval, s.Approval = true, false, runs.Approval{}
		}, "", starts},
		"broken glass in a freeze":           {func(s *situation) { s.BreaksGlass, s.Freezes = true, []gate.Freeze{frozen} }, gate.NotFrozen, runs.Void},
		"no backup, in a freeze for backups": {func(s *situation) { s.Freezes = []gate.Freeze{forBackups} }, gate.NotFrozen, runs.Void},
		"a backup, in a freeze for backups":  {func(s *situation) { s.Backup, s.Freezes = true, []gate.Freeze{forBackups} }, "", starts},
		"a backup, in both freezes": {func(s *situation) { s.Backup, s.Freezes = true, []gate.Freeze{forBackups, frozen} },
			gate.NotFrozen, runs.Void},
		"rights that nobody has looked up":    {func(s *situation) { s.Rights = nil }, gate.RightsHold, waits},
		"rights that are unknown":             {func(s *situation) { s.Rights.Unknown = "no answer" }, gate.RightsHold, waits},
		"rights that are lost":                {func(s *situation) { s.Rights.Lost = "gone" }, gate.RightsHold, runs.Void},
		"a cluster that nobody has read":      {func(s *situation) { s.Reading = nil }, gate.InContact, waits},
		"other commands":                      {func(s *situation) { s.Reading.Plan.Steps = nil }, gate.SamePlan, runs.Void},
		"a larger quorum":                     {func(s *situation) { s.Quorum = 2 }, gate.HasApprovals, waits},
		"no approval at all":                  {func(s *situation) { s.Approval = runs.Approval{} }, gate.HasApprovals, waits},
		"a duplicate":                         {func(s *situation) { s.Duplicate = &runs.Run{} }, gate.NoDuplicateRan, runs.Void},
		"a backup, five hours out of contact": {func(s *situation) { s.nightly().after(5 * time.Hour) }, gate.InContact, waits},
		"a backup, past catch_up":             {func(s *situation) { s.nightly().after(6 * time.Hour) }, "", starts},
		"a backup whose next time comes":      {func(s *situation) { s.nightly().after(time.Hour).NextSlot = two.Add(time.Hour) }, "", starts},
		"a backup that holds up a repair": {func(s *situation) { s.nightly().after(time.Minute).Reading.CoreDown, s.Queue.Behind = false, 1 },
			"", starts},
	} {
		s := usual()
		c.change(s)
		ans := gate.Decide(s.run, s.now, s.Facts)
		got := map[gate.AnswerKind]runs.State{gate.Start: starts, gate.Wait: waits, gate.End: ans.State}[ans.Verdict]
		if ans.Rule != c.rule || got != c.want {
			t.Errorf("%s: %s by the rule %q (%s), want %s by %q", name, got, ans.Rule, ans.Why, c.want, c.rule)
		}
		if ans.Ends() && strings.TrimSpace(ans.Why) == "" {
			t.Errorf("%s: the run ends without a reason", name)
		}
	}
}
