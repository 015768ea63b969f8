package policy

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/config/timetable"
	"alsbot/internal/gate"
	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/runs"
)

// MaySendStep asks the gate whether step i of a running run may be sent.
func (p Rules) MaySendStep(r runs.Run, i int) gate.Answer {
	if ReadOnly(r) {
		return gate.Answer{Verdict: gate.Start}
	}
	return gate.Decide(r, time.Now(), gate.Facts{Moment: gate.Step, Policy: p.GatePolicy(r), Step: i})
}

// GatePolicy returns what the config and the catalogue say about a run, in the form that the gate takes.
func (p Rules) GatePolicy(r runs.Run) gate.Policy {
	op := p.OperationOf(r.Request)
	out := gate.Policy{
		NeedsApproval: p.NeedsApproval(r), Quorum: p.ApprovalFor(r).Quorum, BreaksGlass: p.breaksGlass(r),
		Backup: op.Purpose.OnlyHandlesBackups(), Resumes: op.Resumes, NeedsBackup: op.Relies || r.Effect == model.Destroy,
	}
	out.Cluster = p.WithWindows(r.Request.Cluster)

	if i := p.ScheduleOf(r); i >= 0 {
		s := p.Config.Schedules[i]
		out.CatchUp = s.CatchUp
		out.AskAhead = s.Ask
		if times, err := timetable.Parse(s.Cron, s.Timezone); err == nil { // The config has checked the line.
			out.NextSlot = times.Next(slices.MaxFunc([]time.Time{r.Asked, r.Slot}, time.Time.Compare))
		}
	}

	return out
}

// WithWindows returns a cluster with the windows that apply to it in place of its own, or the zero Cluster for an unknown name.
func (p Rules) WithWindows(cluster string) config.Cluster {
	c, _ := p.Config.Cluster(cluster)
	c.Windows = p.Config.WindowsOf(cluster)
	return c
}

// ScheduleOf returns the index in the config of the schedule that has requested a run; -1 if there is none.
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

// BackupAt returns a schedule that takes a backup of a cluster at exactly a time.
func (p Rules) BackupAt(cluster string, at time.Time) (s config.Schedule, found bool) {
	for _, s := range p.Config.Schedules {
		if s.Cluster != cluster {
			continue
		}
		r, refused := ScheduledRun(p.Config, p.Commands, s)
		times, err := timetable.Parse(s.Cron, s.Timezone)
		if refused == nil && err == nil && !r.Request.Dry && p.TakesBackup(r) && times.Next(at.Add(-time.Second)).Equal(at) {
			return s, true
		}
	}

	return s, false
}

// TakesBackup reports whether a run makes a new backup.
func (p Rules) TakesBackup(r runs.Run) bool {
	return p.OperationOf(r.Request).Purpose == model.TakesBackup
}

// ScheduledRun returns the run that a schedule requests, without an ID or a time. It refuses a command that can't be scheduled.
func ScheduledRun(cfg *config.Config, all model.Catalogue, s config.Schedule) (runs.Run, error) {
	catalogue := CommandsOn(cfg, all, s.Cluster)
	req, err := grammar.Parse(s.Command, catalogue)
	if err != nil {
		return runs.Run{}, err
	}

	op, _ := catalogue.Find(req.Operation)
	switch {
	case op.Builtin && !req.Dry:
		return runs.Run{}, fmt.Errorf("%q answers a person, so it can't be scheduled", s.Command)
	case op.Private && !req.Dry:
		return runs.Run{}, fmt.Errorf("%q sends its file to the requester, so it can't be scheduled: "+
			"remove the schedule and request it in Slack", s.Command)
	case ops.InstallsSoftware(req) && req.Has(model.FlagLike):
		return runs.Run{}, fmt.Errorf("%q would install the same each time, so it can't be scheduled: leave out --like, "+
			"use --tested-on, or request it once with --at", s.Command)
	case op.Name == osupdates.Undo.Name && op.Definition == "":
		return runs.Run{}, fmt.Errorf("%q takes back one run, so it can't be scheduled: remove the schedule, and see os.on_failure", s.Command)
	case len(req.Plain().Flags) < len(req.Flags): // The command has a flag that says how it starts, such as --at.
		return runs.Run{}, fmt.Errorf("a schedule starts by its cron line, without approval: write %q", req.Plain().Command())
	case req.Cluster != "" && s.Cluster == "" && s.Group == "":
		return runs.Run{}, fmt.Errorf("%q names @%s, but the schedule has no cluster: add `cluster: %[2]s`", s.Command, req.Cluster)
	case req.Cluster != "" && req.Cluster != s.Cluster && req.Cluster != s.Group:
		return runs.Run{}, fmt.Errorf("%q names @%s, but the schedule's cluster is %s: leave @%s out", s.Command, req.Cluster,
			cmp.Or(s.Group, s.Cluster), req.Cluster)
	}

	req.Cluster = s.Cluster
	var members []runs.Member
	if s.Group != "" && !s.IsMember() { // The daily report on a group is one run.
		req.Group = s.Group
		for _, name := range cfg.ClustersOf(s) {
			members = append(members, runs.Member{Cluster: name, Command: model.Request{Operation: req.Operation, Cluster: name}.Command()})
		}
	}

	effect := op.Effect(req)
	// An operation that runs only on a scratch cluster destroys nothing of value.
	if effect == model.Destroy && !op.Scratch && !req.Dry {
		return runs.Run{}, fmt.Errorf("%q can destroy data, so it can't be scheduled: remove the schedule and request it in Slack",
			s.Command)
	}

	return runs.Run{
		Text: req.Command(), Request: req, Effect: effect, State: runs.Planned, Members: members,
		By: runs.Principal{Source: runs.FromSchedule, ID: s.Name}, Origin: runs.Origin{Channel: s.Channel},
	}, nil
}
