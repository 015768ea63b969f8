package jobs

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/singleflight"

	"alsbot/als"
	"alsbot/als/kato"
	"alsbot/config"
	"alsbot/executor"
	"alsbot/report"
	"alsbot/runs"
	"alsbot/store"
)

// planner makes the plan of a run from its request and the present state of its cluster.
type planner struct {
	cfg     *config.Config
	st      store.Store
	ledger  *runs.Ledger
	all     als.Catalogue
	rules   policy
	rights  *rights
	queues  *queues
	prober  *Prober
	version string // the version of this alsbot

	disks singleflight.Group // reads of directories on the alsbot host, by path
}

// operation returns the operation of a stored run; one that this version or its
// config no longer has is an error in words.
func operation(all als.Catalogue, r runs.Run) (als.Operation, error) {
	op, ok := all.Find(r.Request.Operation)
	if !ok || op.Builtin {
		return op, &als.Refusal{Text: fmt.Sprintf("alsbot no longer has the command `%s`", r.Request.Operation),
			Next: als.Advise("To see all commands, type %s", als.Typed("help"))}
	}
	return op, nil
}

// unplanned ends a run that could not be planned.
func unplanned(ctx context.Context, ledger *runs.Ledger, id string, err error) error {
	if errors.Is(err, store.ErrUnavailable) { // it says nothing about the request: the driver tries again
		return err
	}
	var ref *als.Refusal
	if errors.As(err, &ref) {
		return ledger.Fail(ctx, id, ref.Text, ref.Next)
	}
	var away *unreachableError
	if errors.As(err, &away) {
		return ledger.Fail(ctx, id, away.says+". Nothing changed", away.next(id))
	}
	what, fix := err.Error(), als.Advice{}
	var node *executor.Error
	if errors.As(err, &node) {
		bare, advice := withoutAdvice(node)
		if what, fix = bare.Error(), advice.Ended(); node.Kind == executor.Unreachable && node.Node != "" {
			name, _, _ := strings.Cut(node.Node, " (@")
			away = &unreachableError{fix: advice}
			return ledger.Fail(ctx, id, kato.NodeName(name)+" is unreachable: "+node.NoContact("it")+". Nothing changed", away.next(id))
		}
	}
	return ledger.Fail(ctx, id, what+". Nothing changed",
		fix.And(als.Advise("When that is fixed, type %s. To check every node, run %s on the alsbot host", als.Typed("retry "+id),
			als.Typed("alsbot check --connect"))))
}

// errDecided says that people have decided about a run while its cluster was probed, or that
// alsbot stops.
var errDecided = errors.New("the run was decided about meanwhile")

// planFor is buildPlan that ends with errDecided once people have decided about the run.
func (p *planner) planFor(ctx context.Context, d *driver, r runs.Run) (als.Cluster, als.Plan, error) {
	probing, stop := d.cancelOnDecision(ctx, p.ledger, r)
	defer stop()
	cluster, plan, err := p.buildPlan(probing, r)
	if probing.Err() != nil {
		err = errDecided
	}
	return cluster, plan, err
}

// buildPlan surveys the cluster, runs the operation's checks and plans. It
// changes nothing, so it may be called again at any time.
func (p *planner) buildPlan(ctx context.Context, r runs.Run) (als.Cluster, als.Plan, error) {
	op, err := operation(p.all, r)
	if err != nil {
		return als.Cluster{}, als.Plan{}, err
	}
	if op.Definition != r.Request.Definition {
		return als.Cluster{}, als.Plan{},
			&als.Refusal{Text: fmt.Sprintf("alsbot's config now defines `%s` differently than when this was requested", op.Name),
				Next: als.Advise("To see what it does now, type %s.", als.Typed("help "+op.Name))}
	}
	cluster, err := p.clusterOf(ctx, op, r)
	if err != nil {
		return cluster, als.Plan{}, err
	}
	var findings []als.Finding
	hooks := hooksOf(p.cfg, op.Name)
	if op.Survey || als.HooksSurvey(hooks) {
		seen, err := p.prober.Probe(ctx, cluster, als.SurveySteps(cluster.Kato))
		if err != nil {
			return cluster, als.Plan{}, err
		}
		cluster.Generation, cluster.Version, cluster.Nodes, findings = als.ReadSurvey(seen, cluster.Generation)
		c, _ := p.cfg.Cluster(cluster.Name)
		machines, more := Machines(c, cluster.Nodes)
		cluster.Nodes, findings = machines, append(findings, more...)
		if surveyed := (als.Plan{Operation: op.Name, Version: p.version, Effect: r.Effect, Findings: findings}); isStopped(surveyed) {
			surveyed.Unreached = seen.Unreached()
			return cluster, surveyed, nil
		}
	}
	seen, err := p.check(ctx, op, r, &cluster)
	if err == nil && readOnly(r) { // a change would outdate its own
		err = p.recordReading(ctx, r.ID, cluster, cluster.Counts(seen), seen)
	}
	if err != nil {
		return cluster, als.Plan{}, err
	}
	if op.Archives {
		if err := p.recordArchives(ctx, op, r, seen, &cluster); err != nil {
			return cluster, als.Plan{}, err
		}
	}
	plan, err := op.Plan(r.Request, cluster, seen)
	if err != nil {
		return cluster, plan, err
	}
	plan.NoteElsewhere(cluster, seen)
	plan.SayUnreachableOnce(cluster, seen)
	plan.Unreached = seen.Unreached()
	if plan, err = plan.WithHooks(cluster, hooks); err != nil {
		return cluster, plan, err
	}
	if slices.ContainsFunc(plan.Steps, func(s als.Step) bool { return s.Produces != "" }) {
		if cluster.History.Files, err = p.ledger.Files(ctx, r.Request); err != nil {
			return cluster, plan, err
		}
	}
	plan.Findings, plan.Version = append(findings, plan.Findings...), p.version
	return cluster, plan, p.bind(ctx, r, cluster, &plan)
}

// factWindow is the key of the fact that has the maintenance windows.
const factWindow = "window"

// bind adds to a plan what an approval of it binds besides: how each node is
// reached, and when it may start.
func (p *planner) bind(ctx context.Context, r runs.Run, cluster als.Cluster, plan *als.Plan) error {
	seen := map[string]bool{}
	for _, s := range slices.Concat(plan.Steps, plan.Verify) {
		if seen[s.Node] || s.Copy != nil {
			continue
		}
		seen[s.Node] = true
		t, err := p.prober.Target(cluster, s.Node)
		if err != nil {
			return err
		}
		bound := TargetOf(s.Node, t)
		bound.HostKeys, bound.RunsDir, bound.Kato = executor.KnownKeys(t), t.RunsDir, cluster.Kato
		plan.Targets = append(plan.Targets, bound)
	}
	if rules := p.rules.of(r); rules.Windowed(r) {
		var windows []string
		for _, w := range rules.Cluster.Windows {
			windows = append(windows, w.String())
		}
		plan.Facts = append(plan.Facts, als.Fact{Key: factWindow, Name: "maintenance window", Value: strings.Join(windows, "; ")})
	}
	if !r.At.IsZero() {
		plan.Facts = append(plan.Facts, als.Fact{Key: als.FlagAt, Name: "start", Value: r.Request.Flag(als.FlagAt)})
	}
	return p.warnOfRecords(ctx, r, plan)
}

// warnOfRecords adds to a plan what approvers have to know of other runs and, where data is destroyed, the last good backup.
func (p *planner) warnOfRecords(ctx context.Context, r runs.Run, plan *als.Plan) error {
	return p.st.View(ctx, func(tx store.Tx) error {
		lost, err := runs.LostRuns(tx, runs.QueueOf(r.Request))
		if len(lost) > 0 && r.Effect != als.Read {
			plan.Findings = append(plan.Findings, als.Finding{Level: als.Warn, Key: "blocked", Volatile: true,
				Text: fmt.Sprintf("this run must wait, because the outcome of run %s is unknown", lost[0]),
				Fix:  als.Advise("Find out how that run ended, then type %s.", als.Typed("acknowledge "+lost[0]))})
		}
		if err == nil && plan.Nothing == "" && (r.Effect == als.Restart || r.Effect == als.Destroy) {
			var half report.Concern
			if half, err = report.HalfChanged(tx, r.Request.Cluster, time.Now()); half.Text != "" {
				plan.Findings = append(plan.Findings, als.Finding{Level: als.Warn, Key: half.Kind, Volatile: true, Text: half.Text,
					Fix: als.Advise("To see what it did, type %s.", half.Do)})
			}
		}
		if meant := r; r.Request.Dry { // A run that isn't dry is refused, or ends at its turn.
			meant.Request.Dry = false
			if ans, _ := p.queues.forecast(tx, meant); ans.Ends() {
				plan.Findings = append(plan.Findings, als.Finding{Level: als.Warn, Text: ans.Why})
			}
		}
		if r.By.Source == runs.FromLocal && p.cfg.Admin.Users[r.By.ID] == "" && !r.Request.Dry &&
			p.rules.needsApproval(r) {
			plan.Findings = append(plan.Findings, als.Finding{Level: als.Warn, Key: "unlinked", Volatile: true,
				Text: "From the alsbot host, by Unix user " + r.By.ID + ", not linked to Slack"})
		}
		if op, _ := p.all.Find(plan.Operation); err == nil && (r.Effect == als.Destroy || op.Relies) {
			plan.Restore, err = runs.RestoreTime(tx, r.Request.Cluster)
		}
		if err != nil || r.Effect != als.Destroy {
			return err
		}
		last, ok, err := runs.LastBackup(tx, r.Request.Cluster)
		if ok {
			plan.Backup, plan.BackupAt = last.Run, last.At
		}
		return err
	})
}

// TargetOf returns the machine, and the account there, that a target leads to.
func TargetOf(node string, t executor.Target) als.Target {
	return als.Target{Node: node, Addr: t.Addr, User: t.User, RunAs: t.RunAs, Via: t.Via}
}

// isStopped reports whether a plan has a finding that stops the run.
func isStopped(p als.Plan) bool {
	_, stopped := p.Stopped()
	return stopped
}
