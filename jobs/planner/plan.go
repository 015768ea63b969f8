// Package planner turns a request into a plan. It reads the cluster and the store, and lets the operation choose the steps. It
// changes nothing on a cluster.
//
// A survey reads a cluster's version and nodes. The planner starts the checks that the stored survey suggests, and makes a new survey at
// the same time. The results count only if the new survey leads to the same checks (survey.go).
//
// The planner stops a plan whose results can't fit a record (size.go), and guards the adopted backups (adopted.go). It finds the nodes
// that earlier members of a sequence have done, so that each machine is changed once (covered.go). An undo takes its versions from the
// plans of earlier runs, and asks each host which kept debs are whole (undo.go). The store lists the kept debs only so that they expire.
package planner

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"alsbot/executor"
	"alsbot/internal/config"
	"alsbot/internal/gate"
	"alsbot/internal/health/problem"
	"alsbot/internal/health/report"
	"alsbot/internal/model"
	"alsbot/internal/model/cause"
	"alsbot/internal/ops"
	"alsbot/internal/ops/configured"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/ops/procedure"
	"alsbot/internal/ops/roles"
	"alsbot/internal/ops/status"
	"alsbot/internal/ops/work"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/patch/roll"
	"alsbot/internal/patch/suspect"
	"alsbot/internal/planning/impact"
	"alsbot/internal/planning/judge"
	"alsbot/internal/planning/probe"
	"alsbot/internal/records/leftroles"
	"alsbot/internal/runs"
	"alsbot/jobs/access"
	"alsbot/jobs/changelogs"
	"alsbot/jobs/driver"
	"alsbot/jobs/policy"
	"alsbot/jobs/queue"
	"alsbot/jobs/reach"
	"alsbot/store"
)

// Planner makes the plan of a run from its request and the present state of its cluster.
type Planner struct {
	Config   *config.Config
	Store    store.Store
	Ledger   *runs.Ledger
	Commands model.Catalogue
	Rules    policy.Rules
	Rights   *access.Rights
	Queues   *queue.Manager
	Prober   *reach.Prober
	Version  string // the version of this alsbot

	Changelogs *changelogs.Library
	// Checked gets what a read without a run of its own has found, and the nodes that it couldn't reach.
	Checked func(ctx context.Context, cluster string, d model.Data, silent []string) bool

	surveys        sync.Map // the result of each cluster's last survey, by the cluster's name
	patchSchedules sync.Map // a function that finds the schedule which patches a cluster, by the cluster's name
	findStages     sync.Once
	stages         map[string]model.Stage // see configured.Stages
}

// OperationOf returns the operation of a stored request, as a kind of cluster has it. It returns a refusal if this version of alsbot or
// its config no longer has the operation.
func OperationOf(all model.Catalogue, req model.Request, kind model.ClusterKind) (model.Operation, error) {
	op, ok := all.Find(req.Operation)
	if !ok || op.Builtin {
		return op, &model.Refusal{Text: fmt.Sprintf("alsbot no longer has the command `%s`", req.Operation),
			Next: model.Advise("To see all commands, type %s", model.Typed("help"))}
	}
	return op.OnKind(kind), nil
}

// operationOf returns the operation of a run, as its cluster has it in the present config.
func (p *Planner) operationOf(r runs.Run) (model.Operation, error) {
	c, _ := p.Config.Cluster(r.Request.Cluster)
	return OperationOf(p.Commands, r.Request, configured.Kind(c))
}

// FailRun ends a run that could not be planned, with the cause and the fix. If the store was unavailable or full, or has
// refused a record, it only returns that error.
func FailRun(ctx context.Context, ledger *runs.Ledger, id string, err error) error {
	if driver.WaitsForStore(err) {
		return err
	}
	if errors.Is(err, store.ErrTooLong) { // The driver ends the run.
		return err
	}

	if ref, ok := errors.AsType[*model.Refusal](err); ok {
		why := ref.Cause
		if why.Code != cause.NoAnswer && !ref.Next.Empty() { // Without advice, nobody would know how to reword the command.
			why.Code = cause.Wording
		}
		return ledger.FailFor(ctx, id, why, ref.Text, ref.Next)
	}

	var away *reach.UnreachableError
	if errors.As(err, &away) {
		why := cause.Cause{Code: cause.Unreachable, Clause: away.Clause}
		return ledger.FailFor(ctx, id, why, away.Sentence+". Nothing changed", away.NextStep(id))
	}

	what := err.Error()
	fix := model.Advice{}
	if node, ok := errors.AsType[*executor.Error](err); ok {
		bare, advice := reach.SplitAdvice(node)
		what = bare.Error()
		fix = advice.Ended()
		if node.Kind == executor.Unreachable && node.Node != "" {
			away = &reach.UnreachableError{Fix: advice}
			why := cause.Cause{Code: cause.Unreachable, Clause: reach.NodeName(node) + " is unreachable: " + node.NoContact("it")}
			return ledger.FailFor(ctx, id, why, why.Clause+". Nothing changed", away.NextStep(id))
		}
	}

	return ledger.FailFor(ctx, id, cause.Cause{Code: cause.Unprepared, Clause: what}, what+". Nothing changed",
		fix.And(model.Advise("When that is fixed, type %s. To check every node, run %s on the alsbot host", model.Typed("retry "+id),
			model.Typed("alsbot check --connect"))))
}

// BuildUntilCancelled is Build that returns driver.ErrInterrupted as soon as a person cancels or ends the run.
func (p *Planner) BuildUntilCancelled(ctx context.Context, d *driver.Driver, r runs.Run) (model.Cluster, model.Plan, error) {
	probing, stop := d.CancelOnDecision(ctx, p.Ledger, r)
	defer stop()
	cluster, plan, err := p.Build(probing, r)
	if probing.Err() != nil {
		err = driver.ErrInterrupted
	}
	return cluster, plan, err
}

// Build surveys the cluster, runs the operation's checks and plans. It
// changes nothing, so it may be called again at any time.
func (p *Planner) Build(ctx context.Context, r runs.Run) (model.Cluster, model.Plan, error) {
	op, err := p.operationOf(r)
	if err != nil {
		return model.Cluster{}, model.Plan{}, err
	}

	if op.Definition != r.Request.Definition {
		return model.Cluster{}, model.Plan{},
			&model.Refusal{Text: fmt.Sprintf("alsbot's config now defines `%s` differently than when this was requested", op.Name),
				Next: model.Advise("To see what it does now, type %s.", model.Typed("help "+op.Name))}
	}

	installs := ops.InstallsSoftware(r.Request)
	if installs || osupdates.IsUndo(r.Request) || op.Name == status.Status.Name {
		if err := p.ReviewSuspects(ctx, r); err != nil {
			return model.Cluster{}, model.Plan{}, err
		}
	}

	other, err := p.readStaging(ctx, r)
	if err != nil {
		return model.Cluster{}, model.Plan{}, err
	}

	r.Cluster.Tested = other.tested
	var suspects []suspect.Update
	if installs || op.Family == osupdates.Patch.Family || roles.IsRestart(r.Request) {
		if suspects, err = p.SuspectsFor(ctx, r.Request.Cluster); err != nil {
			return model.Cluster{}, model.Plan{}, err
		}
	}

	cluster, plan, err := p.readAndPlan(ctx, op, r, suspects)
	for again := true; again && err == nil; { // Each round holds at least one more version back.
		if suspects, again = suspect.WithoutFailedTrials(plan, cluster, suspects); again {
			cluster, plan, err = p.readAndPlan(ctx, op, r, suspects)
		}
	}

	if err == nil && cluster.Scheduled && op.Family == osupdates.Patch.Family {
		err = p.readNeedsAhead(ctx, cluster)
	}

	if err == nil && installs {
		p.noteTrials(ctx, other, &plan)
		suspect.Note(&plan, cluster, suspects)
	}

	roll.WarnOfDeadFirst(&plan)
	if !osupdates.IsUndo(r.Request) { // What stops an undo changes the next step, so the run's end gives that advice.
		stopAtBrokenHosts(&plan, cluster)
	}
	return cluster, plan, err
}

// readAndPlan makes the plan of an operation from the present state of its cluster.
func (p *Planner) readAndPlan(ctx context.Context, op model.Operation, r runs.Run, suspects []suspect.Update) (
	model.Cluster, model.Plan, error) {
	cluster, err := p.clusterOf(ctx, op, r)
	if err != nil {
		return cluster, model.Plan{}, err
	}

	cluster.Planned = r.Plan
	cluster.Tested = r.Cluster.Tested
	cluster.Later = p.isForLater(r)
	cluster.Renewed = r.Plan != nil && r.Plan.Version != p.Version && p.Rules.NeedsApproval(r)
	cluster.AskedAhead = gate.IsAskedAhead(r)
	if err := p.bindHosts(r, &cluster); err != nil {
		return cluster, model.Plan{}, err
	}
	if cluster.HostChanges.Muted, err = p.mutedAway(ctx, op, cluster); err != nil {
		return cluster, model.Plan{}, err
	}

	if osupdates.IsUndo(r.Request) {
		if cluster.Undoable, err = p.undoable(ctx, r, cluster); err != nil {
			return cluster, model.Plan{}, err
		}
	}

	if osupdates.IsPatch(r.Request) && r.By == runs.System {
		cluster.Undoable.Automatic = true
		cluster.History.Rolls.FailedHosts = strings.Split(r.Request.Flag(model.FlagNode), ",")
	}

	if cluster.Suspects, err = p.hold(ctx, op, r, cluster, suspects); err != nil {
		return cluster, model.Plan{}, err
	}

	var found model.Plan
	var early answered
	hooks := hooksOf(p.Config, op.Name, cluster.Name)
	if op.Survey || procedure.HooksSurvey(hooks) {
		if found, early, err = p.survey(ctx, op, r, &cluster); err != nil {
			return cluster, model.Plan{}, err
		}
		if IsStopped(found) {
			found.Operation = op.Name
			found.Version = p.Version
			found.Effect = r.Effect
			return cluster, found, nil
		}
	}

	seen, err := p.runChecks(ctx, op, r, &cluster, early)
	if err == nil {
		err = p.RecordReading(ctx, r.ID, cluster, judge.Counts(cluster, seen), seen)
	}
	if err == nil {
		err = p.closeRoleItems(ctx, &cluster, seen)
	}
	if err != nil {
		return cluster, model.Plan{}, err
	}

	if op.Archives {
		if err := p.recordArchives(ctx, op, r, seen, &cluster); err != nil {
			return cluster, model.Plan{}, err
		}
	}

	plan, err := op.Plan(r.Request, cluster, seen)
	if err != nil {
		return cluster, plan, err
	}

	p.guardAdopted(op, r, cluster, &plan)
	if err := p.settleWithMachines(ctx, &cluster, &plan); err != nil {
		return cluster, plan, err
	}
	if seen, err = p.checkContact(ctx, op, cluster, &plan, seen); err != nil {
		return cluster, plan, err
	}
	if err := p.checkKeys(ctx, cluster, &plan); err != nil {
		return cluster, plan, err
	}
	if err := p.checkArchived(ctx, r.Request, cluster, &plan); err != nil {
		return cluster, plan, err
	}

	leftroles.NotePending(&plan, cluster, seen, r.Retry || r.Sequence != nil || p.Rules.TakesOneAtATime(r))
	impact.AddRestart(&plan, cluster, seen)
	probe.MergeUnreachable(&plan, cluster, seen)
	offerOtherHosts(op, r.Request, cluster, seen, &plan)
	plan.Unreached = seen.Unreached()
	if err := p.recordHosts(ctx, cluster, seen); err != nil {
		return cluster, plan, err
	}
	if plan, err = procedure.WithHooks(plan, cluster, hooks); err != nil {
		return cluster, plan, err
	}
	if err := p.keepBackupsForVerdict(ctx, op, r.Request, &cluster, plan); err != nil {
		return cluster, plan, err
	}

	plan.Findings = append(found.Findings, plan.Findings...)
	plan.Version = p.Version
	if cluster.IsLarge() {
		plan.Format = model.CondensedFormat
	}

	if err := p.addBindings(ctx, r, cluster, &plan); err != nil {
		return cluster, plan, err
	}

	err = p.stopIfTooLarge(op, r, cluster, &plan)
	return cluster, plan, err
}

// addBindings adds to a plan the other things that an approval covers: how each node is reached, and when the run may start.
func (p *Planner) addBindings(ctx context.Context, r runs.Run, cluster model.Cluster, plan *model.Plan) error {
	seen := map[string]bool{}
	for _, s := range slices.Concat(plan.Steps, plan.Verify) {
		if seen[s.Node] || s.Copy != nil { // A step that reads a copy runs on the alsbot host.
			continue
		}

		seen[s.Node] = true
		t, err := p.Prober.Target(cluster, s.Node)
		if err != nil {
			return err
		}

		bound := reach.TargetOf(s.Node, t)
		bound.HostKeys = executor.KnownKeys(t)
		bound.RunsDir = t.RunsDir
		bound.Kato = cluster.Kato
		plan.Targets = append(plan.Targets, bound)
	}

	planned := r
	planned.Plan = plan
	if rules := p.Rules.GatePolicy(r); rules.Windowed(planned) {
		var windows []string
		for _, w := range rules.Cluster.Windows {
			windows = append(windows, w.String())
		}
		plan.Facts = append(plan.Facts, model.Fact{Key: work.FactWindow, Name: "maintenance window", Value: strings.Join(windows, "; ")})
	}

	if !r.At.IsZero() {
		plan.Facts = append(plan.Facts, model.Fact{Key: model.FlagAt, Name: "start", Value: r.Request.Flag(model.FlagAt)})
	}

	p.warnOfLaterBackup(r, plan)
	if err := p.Promotions().WarnOfUnproved(ctx, r.Request.Cluster, cluster.Like, plan); err != nil {
		return err
	}

	continued := cluster.History.Rolls.Run
	if osupdates.IsUndo(r.Request) {
		continued = r.Request.Arg(0)
	}
	return p.addWarnings(ctx, r, continued, plan)
}

// warnOfLaterBackup warns if a disruptive run has the time of a scheduled backup. People expect that backup to protect the run.
func (p *Planner) warnOfLaterBackup(r runs.Run, plan *model.Plan) {
	at := gate.TimeOf(r)
	disrupts := r.Effect == model.Restart || r.Effect == model.Destroy
	if !disrupts || !time.Now().Before(at) || p.Rules.GatePolicy(r).Resumes {
		return
	}

	s, found := p.Rules.BackupAt(r.Request.Cluster, at)
	if !found || p.Config.ScheduleOn(s.Name, s.Cluster) < p.Rules.ScheduleOf(r) {
		return
	}

	fix := model.Advise("For a backup before it, cancel this run, and first plan %s with the same --at.", model.Code(s.Command))
	if gate.IsAskedAhead(r) {
		fix = model.Advise("For a backup before it, list that schedule first in the config.")
	}

	plan.Findings.Add(model.Finding{Level: model.Warn, Key: "backup-later", Volatile: true, Fix: fix,
		Text: "The scheduled backup " + s.Name + " has the same time, and comes after this run"})
}

// settleWithMachines records what the checks of a plan have read of the machines. It stops a retry that would call its work done
// although their records say otherwise.
func (p *Planner) settleWithMachines(ctx context.Context, cluster *model.Cluster, plan *model.Plan) error {
	roll.RefuseIfPending(plan, *cluster)
	if plan.Roll != nil {
		cluster.History.Rolls.Drained = plan.Roll.Drained
	}
	seen := model.Data{OS: plan.OS}
	plan.OS = nil
	if seen.OS == nil {
		return nil
	}
	return p.Store.Update(ctx, func(tx store.Tx) error { return runs.RecordMachines(tx, *cluster, seen) })
}

// addWarnings adds to a plan what approvers need to know about other runs. If the run destroys data, it also adds the last good
// backup. It doesn't warn about the run that the plan continues.
func (p *Planner) addWarnings(ctx context.Context, r runs.Run, continued string, plan *model.Plan) error {
	return p.Store.View(ctx, func(tx store.Tx) error {
		lost, err := runs.LostRuns(tx, runs.QueueOf(r.Request))
		if len(lost) > 0 && r.Effect != model.Read {
			plan.Findings = append(plan.Findings, model.Finding{Level: model.Warn, Key: "blocked", Volatile: true,
				Text: fmt.Sprintf("this run must wait, because the outcome of run %s is unknown", lost[0]),
				Fix:  model.Advise("Find out how that run ended, then type %s.", model.Typed("acknowledge "+lost[0]))})
		}

		if err == nil && plan.Nothing == "" && (r.Effect == model.Restart || r.Effect == model.Destroy) {
			var half problem.Words
			half, err = report.HalfChanged(tx, r.Request.Cluster, continued, time.Now())
			if half.Text != "" {
				plan.Findings = append(plan.Findings, model.Finding{Level: model.Warn, Key: "change", Volatile: true, Text: half.Text,
					Fix: model.Advise("To see what it did, type %s.", half.Next)})
			}
		}

		err = errors.Join(err, p.warnOfOverdue(tx, r, plan))
		if r.Request.Dry { // A run that isn't dry is refused, or ends at its turn.
			meant := r
			meant.Request.Dry = false
			if ans, _ := p.Queues.Forecast(tx, meant); ans.Ends() {
				plan.Findings = append(plan.Findings, model.Finding{Level: model.Warn, Text: ans.Why})
			}
		}

		if r.By.Source == runs.FromLocal && p.Config.Admin.Users[r.By.ID] == "" && !r.Request.Dry &&
			p.Rules.NeedsApproval(r) {
			plan.Findings = append(plan.Findings, model.Finding{Level: model.Warn, Key: "unlinked", Volatile: true,
				Text: "From the alsbot host, by Unix user " + r.By.ID + ". alsbot doesn't know which person that is"})
		}

		// If only a backup can undo the run, or the run reports that backup (Relies), the plan says how long a restore took.
		if err == nil && (r.Effect == model.Destroy || p.Rules.OperationOf(r.Request).Relies) {
			plan.Restore, err = runs.RestoreTime(tx, r.Request.Cluster)
		}
		if err != nil || r.Effect != model.Destroy {
			return err
		}

		last, ok, err := runs.LastBackup(tx, r.Request.Cluster)
		if ok {
			plan.Backup, plan.BackupAt = last.Run, last.At
		}
		return err
	})
}

// IsStopped reports whether a plan has a finding that stops the run.
func IsStopped(p model.Plan) bool {
	_, stopped := p.Stopped()
	return stopped
}

// PreviewID returns the ID of the run that a preview will become. File names in the plan contain that ID.
func PreviewID(by runs.Principal, at time.Time) string {
	return runs.NewID("preview/" + by.ID + at.UTC().String())
}

// Parse reads a command, and returns its request and its operation.
func Parse(all model.Catalogue, text string) (model.Request, model.Operation, error) {
	req, err := grammar.Parse(text, all)
	if err != nil {
		return req, model.Operation{}, err // The request is empty, unless only an argument is missing.
	}
	op, ok := all.Find(req.Operation)
	if !ok {
		return req, op, &model.Refusal{Text: fmt.Sprintf("%s isn't an alsbot command", model.Code(req.Operation)),
			Next: model.Advise("Type %s", model.Typed("help"))}
	}
	return req, op, nil
}
