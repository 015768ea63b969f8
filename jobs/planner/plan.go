// Package planner turns a request into a plan. It reads the cluster and the store, and lets the operation choose the steps. It
// changes nothing on a cluster.
//
// A survey reads a cluster's version and nodes. The planner starts the checks that the stored survey suggests, and makes a new survey at
// the same time. The results count only if the new survey leads to the same checks (survey.go).
//
// The planner stops a plan whose results can't fit into a record (size.go), and guards the adopted backups (adopted.go). It finds the
// nodes on which earlier members of a sequence did the work, so that each machine is changed once (covered.go). An undo takes its
// versions from the plans of earlier runs, and asks each host which kept debs are intact (undo.go). The store lists the kept debs only
// so that they expire.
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
	"alsbot/internal/health/report"
	"alsbot/internal/model"
	"alsbot/internal/model/cause"
	"alsbot/internal/ops"
	"alsbot/internal/ops/configured"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/ops/procedure"
	"alsbot/internal/ops/roles"
	"alsbot/internal/ops/stacks"
	"alsbot/internal/ops/status"
	"alsbot/internal/ops/undrain"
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
	// Checked receives what a read without a run of its own found, and the nodes that the read couldn't reach.
	Checked func(ctx context.Context, cluster string, d model.Data, silent []string) bool

	surveys        sync.Map // the result of each cluster's last survey, by the cluster's name
	patchSchedules sync.Map // a function that finds the schedule which patches a cluster, by the cluster's name
	findStages     sync.Once
	stages         map[string]model.Stage // see configured.Stages
}

// OperationOf returns the operation of a stored request, in its form for a kind of cluster. It returns a refusal if this version of
// alsbot or its config no longer has the operation.
func OperationOf(commands model.Catalogue, req model.Request, kind model.ClusterKind) (model.Operation, error) {
	op, ok := commands.Find(req.Operation)
	if !ok || op.Builtin {
		return op, &model.Refusal{Text: fmt.Sprintf("alsbot no longer has the command `%s`", req.Operation),
			Next: model.Advise("To see all commands, type %s", model.Typed("help"))}
	}
	return op.OnKind(kind), nil
}

// operationOf returns the operation of a run, in its form for the kind that the run's cluster has in the present config.
func (p *Planner) operationOf(r runs.Run) (model.Operation, error) {
	c, _ := p.Config.Cluster(r.Request.Cluster)
	return OperationOf(p.Commands, r.Request, configured.Kind(c))
}

// FailRun ends a run that could not be planned because of err, and records the cause and the fix. If err says that the store was
// unavailable or full, or refused a record, FailRun only returns err.
func FailRun(ctx context.Context, ledger *runs.Ledger, id string, err error) error {
	if driver.WaitsForStore(err) {
		return err
	}
	if errors.Is(err, store.ErrTooLong) { // The driver ends the run.
		return err
	}

	if refusal, ok := errors.AsType[*model.Refusal](err); ok {
		why := refusal.Cause
		if why.Code != cause.NoAnswer && !refusal.Next.Empty() { // Without advice, nobody would know how to reword the command.
			why.Code = cause.Wording
		}
		return ledger.FailFor(ctx, id, why, refusal.Text, refusal.Next)
	}

	var unreachable *reach.UnreachableError
	if errors.As(err, &unreachable) {
		why := cause.Cause{Code: cause.Unreachable, Clause: unreachable.Clause}
		return ledger.FailFor(ctx, id, why, unreachable.Sentence+". Nothing changed", unreachable.NextStep(id))
	}

	clause := err.Error()
	fix := model.Advice{}
	if nodeErr, ok := errors.AsType[*executor.Error](err); ok {
		withoutAdvice, advice := reach.SplitAdvice(nodeErr)
		clause = withoutAdvice.Error()
		fix = advice.Ended()
		if nodeErr.Kind == executor.Unreachable && nodeErr.Node != "" {
			unreachable = &reach.UnreachableError{Fix: advice}
			why := cause.Cause{Code: cause.Unreachable, Clause: reach.NodeName(nodeErr) + " is unreachable: " + nodeErr.NoContact("it")}
			return ledger.FailFor(ctx, id, why, why.Clause+". Nothing changed", unreachable.NextStep(id))
		}
	}

	return ledger.FailFor(ctx, id, cause.Cause{Code: cause.Unprepared, Clause: clause}, clause+". Nothing changed",
		fix.And(model.Advise("When that is fixed, type %s. To check every node, run %s on the alsbot host", model.Typed("retry "+id),
			model.Typed("alsbot check --connect"))))
}

// BuildUntilCancelled is like Build, but returns driver.ErrInterrupted as soon as a person cancels or ends the run.
func (p *Planner) BuildUntilCancelled(ctx context.Context, d *driver.Driver, r runs.Run) (model.Cluster, model.Plan, error) {
	probing, stop := d.CancelOnDecision(ctx, p.Ledger, r)
	defer stop()

	cluster, plan, err := p.Build(probing, r)
	if probing.Err() != nil {
		err = driver.ErrInterrupted
	}
	return cluster, plan, err
}

// Build reads a run's cluster, and makes the plan. It leaves out suspect versions, with which a host has failed, and versions that
// the cluster named by --tested-on hasn't tested. It changes nothing on the cluster, so it may be called again at any time.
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
	reviewsSuspects := installs || stacks.IsUpdate(r.Request) || osupdates.IsUndo(r.Request) || op.Name == status.Status.Name
	if reviewsSuspects {
		if err := p.ReviewSuspects(ctx, r); err != nil {
			return model.Cluster{}, model.Plan{}, err
		}
	}

	if op.Name == undrain.Undrain.Name { // Somebody may have repaired a stack by hand.
		if err := p.reviewImageRepairs(ctx, r); err != nil {
			return model.Cluster{}, model.Plan{}, err
		}
	}

	testedOn, err := p.readStaging(ctx, r)
	if err != nil {
		return model.Cluster{}, model.Plan{}, err
	}

	r.Cluster.Tested = testedOn.tested

	var suspects []suspect.Update
	needsSuspects := installs || op.Family == osupdates.Patch.Family || roles.IsRestart(r.Request)
	if needsSuspects {
		if suspects, err = p.SuspectsFor(ctx, r.Request.Cluster); err != nil {
			return model.Cluster{}, model.Plan{}, err
		}
	}

	cluster, plan, err := p.readAndPlan(ctx, op, r, suspects)
	if err != nil {
		return cluster, plan, err
	}

	// A suspect version that is probably innocent may be tried again, but first on the host that failed with it. If the plan can't do that,
	// the version is held back, which needs a new plan. The loop ends, because each round holds at least one more version back.
	for {
		var changed bool
		suspects, changed = suspect.WithoutFailedTrials(plan, cluster, suspects)
		if !changed {
			break
		}
		if cluster, plan, err = p.readAndPlan(ctx, op, r, suspects); err != nil {
			return cluster, plan, err
		}
	}

	if cluster.Scheduled && op.Family == osupdates.Patch.Family {
		if err := p.readServicePackagesAhead(ctx, cluster); err != nil {
			return cluster, plan, err
		}
	}

	if installs {
		p.noteTrials(ctx, testedOn, &plan)
		suspect.Note(&plan, cluster, suspects)
	}

	roll.WarnOfDeadFirst(&plan)
	if !osupdates.IsUndo(r.Request) { // If an undo is stopped, the next step of the repair changes, so the run's end gives that advice.
		stopAtBrokenHosts(&plan, cluster)
	}
	return cluster, plan, nil
}

// readAndPlan makes the plan of an operation from the present state of its cluster. It lists the nodes (the survey), runs the operation's
// checks, and lets the operation choose the steps. Then it adds hooks, warnings, and reasons to stop.
// suspects contains the updates with which hosts have failed.
func (p *Planner) readAndPlan(ctx context.Context, op model.Operation, r runs.Run, suspects []suspect.Update) (
	model.Cluster, model.Plan, error) {
	cluster, err := p.clusterOf(ctx, op, r)
	if err != nil {
		return cluster, model.Plan{}, err
	}
	if err := p.addRunState(ctx, op, r, suspects, &cluster); err != nil {
		return cluster, model.Plan{}, err
	}

	var surveyPlan model.Plan // This plan contains only the findings of the survey.
	var early earlyProbes
	hooks := hooksOf(p.Config, op.Name, cluster.Name)
	if op.Survey || procedure.HooksSurvey(hooks) {
		if surveyPlan, early, err = p.survey(ctx, op, r, &cluster); err != nil {
			return cluster, model.Plan{}, err
		}
		if IsStopped(surveyPlan) {
			surveyPlan.Operation = op.Name
			surveyPlan.Version = p.Version
			surveyPlan.Effect = r.Effect
			return cluster, surveyPlan, nil
		}
	}

	seen, err := p.runChecks(ctx, op, r, &cluster, early)
	if err != nil {
		return cluster, model.Plan{}, err
	}
	if err := p.recordChecks(ctx, op, r, seen, &cluster); err != nil {
		return cluster, model.Plan{}, err
	}

	plan, err := op.Plan(r.Request, cluster, seen)
	if err != nil {
		return cluster, plan, err
	}

	p.guardAdopted(op, r, cluster, &plan)
	if err := p.recordPlannedImages(ctx, r, plan); err != nil {
		return cluster, plan, err
	}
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

	// The success of such a run would mean that earlier work is done too. So ALS roles that earlier runs left unfinished stop the run.
	stopsIfPending := r.Retry || r.Sequence != nil || p.Rules.TakesOneAtATime(r)
	leftroles.NotePending(&plan, cluster, seen, stopsIfPending)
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

	plan.Findings = append(surveyPlan.Findings, plan.Findings...)
	plan.Version = p.Version
	if cluster.IsLarge() {
		plan.Format = model.CondensedFormat
	}

	if err := p.addApprovalTerms(ctx, r, cluster, &plan); err != nil {
		return cluster, plan, err
	}

	err = p.stopIfTooLarge(op, r, cluster, &plan)
	return cluster, plan, err
}

// addRunState adds to cluster what depends on the run and its earlier plan: the hosts that it is limited to, and what an undo takes back.
// It also adds the versions that the run leaves out because a host failed with them (suspects).
func (p *Planner) addRunState(ctx context.Context, op model.Operation, r runs.Run, suspects []suspect.Update,
	cluster *model.Cluster) (err error) {
	isPlannedByOtherVersion := r.Plan != nil && r.Plan.Version != p.Version
	cluster.Planned = r.Plan
	cluster.Tested = r.Cluster.Tested
	cluster.Later = p.isForLater(r)
	cluster.Renewed = isPlannedByOtherVersion && p.Rules.NeedsApproval(r)
	cluster.AskedAhead = gate.IsAskedAhead(r)

	if err := p.bindHosts(r, cluster); err != nil {
		return err
	}
	if cluster.HostChanges.Muted, err = p.mutedUnreachableHosts(ctx, op, *cluster); err != nil {
		return err
	}

	if osupdates.IsUndo(r.Request) {
		if cluster.Undoable, err = p.undoable(ctx, r, *cluster); err != nil {
			return err
		}
	}

	if op.Images {
		if err := p.addImages(ctx, r, cluster); err != nil {
			return err
		}
	}

	// alsbot requests a patch by itself only to put back the versions that its automatic undo removed.
	if osupdates.IsPatch(r.Request) && r.By == runs.System {
		cluster.Undoable.Automatic = true
		cluster.History.Rolls.FailedHosts = strings.Split(r.Request.Flag(model.FlagNode), ",")
	}

	cluster.Suspects, err = p.heldBackVersions(ctx, op, r, *cluster, suspects)
	return err
}

// recordChecks stores what a run's checks found out about the cluster, its roles and its backups. It updates cluster accordingly.
func (p *Planner) recordChecks(ctx context.Context, op model.Operation, r runs.Run, seen model.Results, cluster *model.Cluster) error {
	if err := p.RecordReading(ctx, r.ID, *cluster, judge.Counts(*cluster, seen), seen); err != nil {
		return err
	}
	if err := p.closeRoleItems(ctx, cluster, seen); err != nil {
		return err
	}
	if !op.Archives {
		return nil
	}
	return p.recordArchives(ctx, op, r, seen, cluster)
}

// addTargets records in a plan how each of its nodes is reached.
func (p *Planner) addTargets(cluster model.Cluster, plan *model.Plan) error {
	isAdded := map[string]bool{}
	for _, s := range slices.Concat(plan.Steps, plan.Verify) {
		if isAdded[s.Node] || s.Copy != nil { // A step that reads a copy runs on the alsbot host.
			continue
		}

		isAdded[s.Node] = true
		target, err := p.Prober.Target(cluster, s.Node)
		if err != nil {
			return err
		}

		bound := reach.TargetOf(s.Node, target)
		bound.HostKeys = executor.KnownKeys(target)
		bound.RunsDir = target.RunsDir
		bound.Kato = cluster.Kato
		plan.Targets = append(plan.Targets, bound)
	}

	return nil
}

// addApprovalTerms adds to a plan what an approval covers besides the steps: how each node is reached, when the run may start, and the
// warnings about other runs.
func (p *Planner) addApprovalTerms(ctx context.Context, r runs.Run, cluster model.Cluster, plan *model.Plan) error {
	if err := p.addTargets(cluster, plan); err != nil {
		return err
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

	// A retry or an undo deals with an earlier run, so it needs no warning about what that run left half done.
	continued := cluster.History.Rolls.Run
	if ops.IsUndo(r.Request) {
		continued = r.Request.Arg(0)
	}
	return p.addWarnings(ctx, r, continued, plan)
}

// warnOfLaterBackup warns if a disruptive run is planned for the same time as a scheduled backup, but would run before it.
// People expect that backup to protect the run.
func (p *Planner) warnOfLaterBackup(r runs.Run, plan *model.Plan) {
	at := gate.TimeOf(r)
	isDisruptiveAndAhead := isDisruptive(r) && time.Now().Before(at)
	// Resumes is true for a run that brings service back, as `start` does.
	if !isDisruptiveAndAhead || p.Rules.GatePolicy(r).Resumes {
		return
	}

	backupSchedule, found := p.Rules.BackupAt(r.Request.Cluster, at)
	if !found {
		return
	}

	// Schedules with the same time run in the order of the config.
	backupComesFirst := p.Config.ScheduleOn(backupSchedule.Name, backupSchedule.Cluster) < p.Rules.ScheduleOf(r)
	if backupComesFirst {
		return
	}

	fix := model.Advise("For a backup before it, cancel this run, and first plan %s with the same --at.",
		model.Code(backupSchedule.Command))
	if gate.IsAskedAhead(r) {
		fix = model.Advise("For a backup before it, list that schedule first in the config.")
	}

	plan.Findings.Add(model.Finding{Level: model.Warn, Key: "backup-later", Volatile: true, Fix: fix,
		Text: "The scheduled backup " + backupSchedule.Name + " has the same time, and comes after this run"})
}

// isDisruptive reports whether a run restarts something or destroys data.
func isDisruptive(r runs.Run) bool { return r.Effect == model.Restart || r.Effect == model.Destroy }

// settleWithMachines moves what a plan's checks read of the machines' operating systems from the plan to the store. It also stops
// a retry that would report its work as done although the machines' records say otherwise.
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
// backup. continued is the ID of the run that the plan continues, or "". There is no warning about that run.
func (p *Planner) addWarnings(ctx context.Context, r runs.Run, continued string, plan *model.Plan) error {
	return p.Store.View(ctx, func(tx store.Tx) error {
		if err := warnOfLostRun(tx, r, plan); err != nil {
			return err
		}
		if err := warnOfPartialChange(tx, r, continued, plan); err != nil {
			return err
		}
		if err := p.warnOfOverdue(tx, r, plan); err != nil {
			return err
		}

		p.warnOfRefusal(tx, r, plan)
		p.warnOfUnlinkedUser(r, plan)
		return p.addRestoreFacts(tx, r, plan)
	})
}

// warnOfLostRun warns that a change must wait, if another run in its queue has an unknown outcome.
func warnOfLostRun(tx store.Tx, r runs.Run, plan *model.Plan) error {
	lost, err := runs.LostRuns(tx, runs.QueueOf(r.Request))
	if err != nil {
		return err
	}

	if len(lost) > 0 && r.Effect != model.Read {
		plan.Findings = append(plan.Findings, model.Finding{Level: model.Warn, Key: "blocked", Volatile: true,
			Text: fmt.Sprintf("this run must wait, because the outcome of run %s is unknown", lost[0]),
			Fix:  model.Advise("Find out how that run ended, then type %s.", model.Typed("acknowledge "+lost[0]))})
	}
	return nil
}

// warnOfPartialChange warns before a disruptive run if an earlier run may have left the cluster half changed. It ignores the run
// with the ID continued.
func warnOfPartialChange(tx store.Tx, r runs.Run, continued string, plan *model.Plan) error {
	if plan.Nothing != "" || !isDisruptive(r) {
		return nil
	}

	partial, err := report.HalfChanged(tx, r.Request.Cluster, continued, time.Now())
	if err != nil {
		return err
	}

	if partial.Text != "" {
		plan.Findings = append(plan.Findings, model.Finding{Level: model.Warn, Key: "change", Volatile: true, Text: partial.Text,
			Fix: model.Advise("To see what it did, type %s.", partial.Next)})
	}
	return nil
}

// warnOfRefusal warns in a dry run if the rules for starting runs would end the real run. A real run needs no such warning, because it
// is refused, or ends when it is first in its queue.
func (p *Planner) warnOfRefusal(tx store.Tx, r runs.Run, plan *model.Plan) {
	if !r.Request.Dry {
		return
	}

	realRun := r
	realRun.Request.Dry = false
	if answer, _ := p.Queues.Forecast(tx, realRun); answer.Ends() {
		plan.Findings = append(plan.Findings, model.Finding{Level: model.Warn, Text: answer.Why})
	}
}

// warnOfUnlinkedUser warns approvers if a request comes from a Unix user whom the config doesn't link to a person.
func (p *Planner) warnOfUnlinkedUser(r runs.Run, plan *model.Plan) {
	isUnlinked := r.By.Source == runs.FromLocal && p.Config.Admin.Users[r.By.ID] == ""
	if !isUnlinked || r.Request.Dry {
		return
	}

	if p.Rules.NeedsApproval(r) {
		plan.Findings = append(plan.Findings, model.Finding{Level: model.Warn, Key: "unlinked", Volatile: true,
			Text: "From the alsbot host, by Unix user " + r.By.ID + ". alsbot doesn't know which person that is"})
	}
}

// addRestoreFacts adds to a plan how long a restore took, if only a backup can undo the run, or if the run reports that backup
// (Relies). For a run that destroys data, it also adds the last good backup.
func (p *Planner) addRestoreFacts(tx store.Tx, r runs.Run, plan *model.Plan) (err error) {
	destroys := r.Effect == model.Destroy
	if destroys || p.Rules.OperationOf(r.Request).Relies {
		if plan.Restore, err = runs.RestoreTime(tx, r.Request.Cluster); err != nil {
			return err
		}
	}
	if !destroys {
		return nil
	}

	last, exists, err := runs.LastBackup(tx, r.Request.Cluster)
	if err != nil {
		return err
	}
	if exists {
		plan.Backup = last.Run
		plan.BackupAt = last.At
	}
	return nil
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
func Parse(commands model.Catalogue, text string) (model.Request, model.Operation, error) {
	req, err := grammar.Parse(text, commands)
	if err != nil {
		return req, model.Operation{}, err // The request is empty, unless only an argument is missing.
	}

	op, ok := commands.Find(req.Operation)
	if !ok {
		return req, op, &model.Refusal{Text: fmt.Sprintf("%s isn't an alsbot command", model.Code(req.Operation)),
			Next: model.Advise("Type %s", model.Typed("help"))}
	}
	return req, op, nil
}
