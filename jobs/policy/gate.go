package policy

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/config"
	"alsbot/internal/config/timetable"
	"alsbot/internal/gate"
	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/runs"
)

// MaySendStep decides whether step i of a running run may be sent to its node now. For a change it asks the gate, the set of rules that
// decide whether a run goes on, waits or ends. A read-only run may always go on.
func (p Rules) MaySendStep(r runs.Run, i int) gate.Answer {
	if ReadOnly(r) {
		return gate.Answer{Verdict: gate.Start}
	}
	return gate.Decide(r, time.Now(), gate.Facts{Moment: gate.Step, Policy: p.GatePolicy(r), Step: i})
}

// GatePolicy collects what the config and the run's command demand before the run may start, such as approvals and maintenance windows.
// The result is input for package gate, which decides whether a run goes on, waits or ends.
func (p Rules) GatePolicy(r runs.Run) gate.Policy {
	op := p.OperationOf(r.Request)
	result := gate.Policy{
		NeedsApproval: p.NeedsApproval(r), Quorum: p.ApprovalFor(r).Quorum, BreaksGlass: p.breaksGlass(r),
		Backup: op.Purpose.OnlyHandlesBackups(), Resumes: op.Resumes, NeedsBackup: op.Relies || r.Effect == model.Destroy,
	}
	result.Cluster = p.WithWindows(r.Request.Cluster)

	if i := p.ScheduleOf(r); i >= 0 {
		sched := p.Config.Schedules[i]
		result.CatchUp = sched.CatchUp
		result.AskAhead = sched.Ask
		if times, err := timetable.Parse(sched.Cron, sched.Timezone); err == nil { // The config has checked the line.
			latest := slices.MaxFunc([]time.Time{r.Asked, r.Slot}, time.Time.Compare)
			result.NextSlot = times.Next(latest)
		}
	}

	return result
}

// WithWindows returns a cluster with the maintenance windows that apply to it in place of its own, or the zero Cluster for an unknown name.
func (p Rules) WithWindows(cluster string) config.Cluster {
	c, _ := p.Config.Cluster(cluster)
	c.Windows = p.Config.WindowsOf(cluster)
	return c
}

// ScheduleOf returns the index in the config of the schedule that requested a run, or -1 if there is none.
func (p Rules) ScheduleOf(r runs.Run) int {
	if r.By.Source != runs.FromSchedule {
		return -1
	}
	return p.Config.ScheduleOn(r.By.ID, r.Request.Cluster)
}

// TakesOneAtATime reports whether a run belongs to a schedule that takes one cluster of a group at a time.
func (p Rules) TakesOneAtATime(r runs.Run) bool {
	i := p.ScheduleOf(r)
	return i >= 0 && p.Config.Schedules[i].TakesOneAtATime()
}

// BackupAt returns the first schedule that takes a backup of a cluster at exactly a time. It ignores schedules with mistakes,
// and those that take only what --of names.
func (p Rules) BackupAt(cluster string, at time.Time) (s config.Schedule, found bool) {
	for _, sched := range p.Config.Schedules {
		if sched.Cluster != cluster {
			continue
		}

		r, err := ScheduledRun(p.Config, p.Commands, sched)
		if err != nil || r.Request.Dry || !p.TakesBackup(r) || archives.IsSelective(r.Request) {
			continue
		}
		times, err := timetable.Parse(sched.Cron, sched.Timezone)
		if err == nil && times.Next(at.Add(-time.Second)).Equal(at) {
			return sched, true
		}
	}

	return config.Schedule{}, false
}

// TakesBackup reports whether a run makes a new backup.
func (p Rules) TakesBackup(r runs.Run) bool {
	return p.OperationOf(r.Request).Purpose == model.TakesBackup
}

// ScheduledRun returns the run that a schedule requests, without an ID or a time. It refuses a command that can't be scheduled.
func ScheduledRun(cfg *config.Config, commands model.Catalogue, sched config.Schedule) (runs.Run, error) {
	catalogue := CommandsOn(cfg, commands, sched.Cluster)
	req, err := grammar.Parse(sched.Command, catalogue)
	if err != nil {
		return runs.Run{}, err
	}

	op, _ := catalogue.Find(req.Operation)
	if err := checkSchedulable(sched, req, op); err != nil {
		return runs.Run{}, err
	}
	if err := checkNamedCluster(sched, req.Cluster); err != nil {
		return runs.Run{}, err
	}

	req.Cluster = sched.Cluster
	var members []runs.Member
	if sched.Group != "" && !sched.IsMember() { // The daily report on a group is one run.
		req.Group = sched.Group
		for _, name := range cfg.ClustersOf(sched) {
			members = append(members, runs.Member{Cluster: name, Command: model.Request{Operation: req.Operation, Cluster: name}.Command()})
		}
	}

	// A scratch cluster is one that the config marks as holding nothing of value. An operation that runs only there destroys no data.
	effect := op.Effect(req)
	destroysData := effect == model.Destroy && !op.Scratch
	if destroysData && !req.Dry {
		return runs.Run{}, fmt.Errorf("%q can destroy data, so it can't be scheduled: remove the schedule and request it in Slack",
			sched.Command)
	}

	return runs.Run{
		Text: req.Command(), Request: req, Effect: effect, State: runs.Planned, Members: members,
		By: runs.Principal{Source: runs.FromSchedule, ID: sched.Name}, Origin: runs.Origin{Channel: sched.Channel},
	}, nil
}

// checkSchedulable refuses a schedule whose command needs a person, or makes sense only once. req and op are the parsed command.
func checkSchedulable(sched config.Schedule, req model.Request, op model.Operation) error {
	switch {
	case op.Builtin && !req.Dry:
		return fmt.Errorf("%q answers a person, so it can't be scheduled", sched.Command)
	case op.Private && !req.Dry:
		return fmt.Errorf("%q sends its file to the requester, so it can't be scheduled: "+
			"remove the schedule and request it in Slack", sched.Command)
	case op.ListsFiles && !req.Dry:
		return fmt.Errorf("%q answers only its requester, so it can't be scheduled: remove the schedule", sched.Command)
	case ops.InstallsSoftware(req) && req.Has(model.FlagLike):
		return fmt.Errorf("%q would install the same each time, so it can't be scheduled: leave out --like, "+
			"use --tested-on, or request it once with --at", sched.Command)
	case ops.IsUndo(req):
		return fmt.Errorf("%q takes back one run, so it can't be scheduled: remove the schedule, and see os.on_failure", sched.Command)
	case len(req.Plain().Flags) < len(req.Flags): // The command has a flag that says how it starts, such as --at.
		return fmt.Errorf("a schedule starts by its cron line, without approval: write %q", req.Plain().Command())
	}
	return nil
}

// checkNamedCluster refuses a schedule whose command names another cluster or group than the schedule's own. named is the name in the
// command, or "".
func checkNamedCluster(sched config.Schedule, named string) error {
	if named == "" || named == sched.Cluster || named == sched.Group {
		return nil
	}

	target := cmp.Or(sched.Group, sched.Cluster)
	if target == "" {
		return fmt.Errorf("%q names @%s, but the schedule has no cluster: add `cluster: %[2]s`", sched.Command, named)
	}
	return fmt.Errorf("%q names @%s, but the schedule's cluster is %s: leave @%s out", sched.Command, named, target, named)
}
