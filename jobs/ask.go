package jobs

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/health/report"
	"alsbot/internal/model"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/jobs/access"
	"alsbot/jobs/planner"
	"alsbot/jobs/policy"
	"alsbot/jobs/reply"
	"alsbot/jobs/sequence"
	"alsbot/store"
)

// shownFor is how long the plan that a form has shown can still be sent. The run gets the time of that plan, because file names in
// the plan contain that time.
const shownFor = 10 * time.Minute

// Ask takes a command. It parses the command, finds its cluster and checks the requester's access. Then it answers from the store,
// or creates a run that is on disk when Ask returns. It never waits for a cluster. An error is a fault of alsbot itself. A mistake
// in the command is reported in the answer.
func (e *Engine) Ask(ctx context.Context, ask reply.Ask) (answer reply.Answer, err error) {
	ask.By = e.rights.WithName(ctx, ask.By)
	p := e.place(ctx, ask, ask.Text)
	guess := e.guess(ctx, ask, p.err, p.err == nil && grammar.IsMisread(ask.Text, p.req, p.commands))
	chosen := grammar.NamedCluster(ask.Text) // chosen is the cluster that the person has named. A guess or a schedule may add another.
	if p.isChosen {
		chosen = p.req.Cluster
	}
	if guess.Command != "" { // The text isn't a command, but clearly means one that only reads.
		defer func() {
			answer.Follows = false
			answer.Small = strings.TrimSpace("alsbot has read that as `" + guess.Command + "`. " + answer.Small)
		}()
		ask.Text = guess.Command
		p = e.place(ctx, ask, ask.Text)
	}
	// A refused command goes into the audit log, with the request as far as it was understood by then.
	defer func() {
		e.builtins.RecordRefused(ctx, ask, p.req, answer)
		answer.Private = e.mayNameHidden(ctx, ask, chosen, answer)
	}()
	if guess.Refusal != nil {
		return reply.Refused(e.withClusters(ctx, ask, guess.Refusal))
	}
	if p.err != nil {
		return e.notUnderstood(ctx, ask, p.commands, &p.req, p.err)
	}

	// A built-in command answers at once. Only `retry` and `schedule run` name another command, which is requested instead.
	typed := p
	if p.op.Builtin && !p.req.Dry {
		answer, instead, err := e.builtins.Answer(ctx, ask, p.req)
		if err != nil || instead == "" {
			return answer, err
		}
		if p = e.place(ctx, ask, instead); p.err != nil {
			return reply.Refused(p.err)
		}
	}
	if correction, meantCancel := e.stopsRun(ctx, ask.By, p.req); meantCancel {
		return correction, nil
	}
	if p.unclear != nil {
		return *p.unclear, nil
	}
	return e.request(ctx, ask, typed, &p, chosen)
}

// request makes a run of a command. It is p, which differs from the typed one after `retry` and `schedule run`. If the run is refused,
// p has its cluster.
func (e *Engine) request(ctx context.Context, ask reply.Ask, typed placed, p *placed, chosen string) (answer reply.Answer, err error) {
	// The run's ID follows from the delivery, or from the plan that the person has seen, so no command becomes two runs.
	id := runs.NewID(ask.Key)
	askedAt := time.Now().UTC().Round(0)
	if ask.Shown != (reply.ShownPlan{}) {
		id = planner.PreviewID(ask.By, ask.Shown.At)
		askedAt = ask.Shown.At.UTC()
	}
	if existing, _, err := e.ledger.Load(ctx, id); err == nil {
		return e.accepted(ctx, existing), nil // A repeated delivery gets its answer even while alsbot accepts no new runs.
	}
	if time.Since(askedAt) > shownFor {
		return tooOld(ask.By, p.req), nil
	}

	// Find the run's cluster or group, and check the requester's access there.
	run := runs.Run{ID: id, Request: p.req, Effect: p.op.Effect(p.req), By: ask.By, Origin: ask.Origin, State: runs.Planned, Asked: askedAt,
		Shown: ask.Shown.Digest, Retry: typed.op.Builtin && typed.op.Name == "retry"}
	if typed.op.Builtin && typed.op.Name == "schedule run" {
		run.ForSchedule = typed.req.Arg(0)
	}
	isUnnamed := chosen != p.req.Cluster && !run.Retry
	switch {
	case len(p.covers) > 0:
		err = e.addressSeveral(ctx, &run, p.op, access.Group{Clusters: p.covers})
	case run.Retry:
		err = e.addressRetry(ctx, &run, p.op, typed.req.Arg(0))
	default:
		err = e.address(ctx, &run, p.op, run.ForSchedule)
	}
	p.req = run.Request
	if err != nil {
		return reply.Refused(err)
	}
	run.Text = run.Request.Command()
	run = e.planner.WithEffectOfBackup(ctx, run)
	lateNote := e.dropPassedTime(ask, &run)
	e.chooseReaders(ctx, ask, &run, isUnnamed || run.ForSchedule != "" && chosen != run.Request.Cluster)
	if err := e.requireConsent(ctx, ask, &run); err != nil {
		return reply.Refused(err)
	}

	answer, err = e.accept(ctx, run)
	note := cmp.Or(lateNote, grammar.ReasonNote(ask.Text, typed.commands))
	if note != "" && answer.Run != "" && ask.By.Source != runs.FromLocal {
		answer.Follows = false
		answer.Text += " " + note // The command line needs no note, because its answer repeats the parsed command.
	}
	return answer, err
}

// tooOld answers a person who has agreed to a plan after shownFor.
func tooOld(by runs.Principal, req model.Request) reply.Answer {
	if by.Source == runs.FromLocal {
		return reply.Answer{Bad: true, Text: "Nothing started: this plan is more than " + prose.Duration(shownFor) + " old. Run the command again."}
	}
	return reply.Answer{Bad: true, Text: "Nothing started: the form showed this plan more than " + shownFor.String() +
		" ago. Open the form again to see the current plan.",
		Forms: []reply.Filled{{Label: "Open the form", Command: req.Command()}}}
}

// dropPassedTime lets a button that is pressed after the time of its command request that command for now, and returns a sentence
// that says so. A run that no approver would see keeps its time, so it is refused with the command for now.
func (e *Engine) dropPassedTime(ask reply.Ask, r *runs.Run) (note string) {
	if !ask.Offered || r.OnGroup() || !e.rules.TimeHasPassed(r.Request) || !e.rules.NeedsApproval(*r) {
		return ""
	}
	note = r.Request.Flag(model.FlagAt) + " has passed, so this request is for now. It needs its own approval."
	r.Request = r.Request.Plain()
	r.Text = r.Request.Command()
	return note
}

// address finds the cluster or the group that a new run is meant for, and checks the requester's access there. If the run stands
// for a schedule, it leaves out the clusters of the group that the schedule leaves out.
func (e *Engine) address(ctx context.Context, r *runs.Run, op model.Operation, schedule string) error {
	if reply.ForAllClusters(r.Request) {
		_, err := e.rights.Visible(ctx, r.By, access.AllClusters)
		return err
	}

	g, isGroup, err := e.rights.ResolveGroup(ctx, r.By, r.Request.Cluster)
	if err != nil {
		return err
	}

	if isGroup {
		if schedule != "" {
			g.Clusters = slices.DeleteFunc(g.Clusters, func(c config.Cluster) bool { return e.cfg.ScheduleOn(schedule, c.Name) < 0 })
		}
		return e.addressSeveral(ctx, r, op, g)
	}

	if r.Request.Cluster, err = e.rights.ResolveCluster(ctx, r.By, r.Request.Cluster, r.Origin.Channel); err != nil {
		return err
	}
	return e.rights.Authorize(ctx, r.By, op, r.Request)
}

// commandsFor returns the commands of the cluster that a text is meant for.
func (e *Engine) commandsFor(ctx context.Context, a reply.Ask, text string) model.Catalogue {
	if !e.cfg.HasHosts() {
		return e.all
	}
	return e.rights.CommandsFor(ctx, a.By, e.all, grammar.NamedCluster(text), a.Origin.Channel)
}

// notUnderstood answers text that isn't a valid command. It suggests what the person may have meant, or offers the form of an
// incomplete command.
func (e *Engine) notUnderstood(ctx context.Context, a reply.Ask, all model.Catalogue, req *model.Request, why error) (reply.Answer, error) {
	if ans, decides, err := e.builtins.TypedDecision(ctx, a.By, a.Text); decides {
		return ans, err
	}
	if times, line := grammar.Crontab(a.Text); line != "" {
		return e.crontab(ctx, a, all, times, line)
	}

	seen, err := e.rights.Visible(ctx, a.By, access.AllClusters)
	if err != nil {
		return reply.Refused(err)
	}

	// Parse again with only the commands that this person may see, so that suggestions reveal no others.
	if own, _, bad := planner.Parse(seen.Catalogue(all), a.Text); bad != nil {
		own.Cluster = cmp.Or(own.Cluster, req.Cluster)
		*req = own
		why = bad
	}

	named := grammar.NamedCluster(a.Text)
	_, isGroup, err := e.rights.ResolveGroup(ctx, a.By, named)
	if err != nil {
		return reply.Refused(err)
	}

	// A command that is right for some kind of cluster may only lack its cluster.
	if _, bad := grammar.ParseForAnyKind(a.Text, seen.Catalogue(all)); bad == nil && !isGroup {
		if _, unclear := e.rights.ResolveCluster(ctx, a.By, named, a.Origin.Channel); unclear != nil {
			why = unclear
		}
	}

	ans, err := reply.Refused(e.withLastUpdate(ctx, a, *req, why))
	if req.Operation != "" {
		ans.Form = req
	}
	return ans, err
}

// accept stores a new run and starts its driver. A second call with the same ID gets the same answer and has no other effect.
func (e *Engine) accept(ctx context.Context, r runs.Run) (reply.Answer, error) {
	if e.drivers.Closed() {
		return reply.Answer{Bad: true, Text: "Nothing started: alsbot is shutting down. Try again in a minute."}, nil
	}
	if err := e.st.Ready(); err != nil {
		return reply.Answer{Bad: true, Text: "Nothing started: alsbot's store accepts no new runs: " + err.Error() +
			". Runs in progress continue. Fix the store, then try again."}, nil
	}
	if err := e.checkLike(ctx, r); err != nil {
		return reply.Refused(err)
	}

	admit, create := e.queues.Admit, e.queues.Create
	if r.IsSequence() {
		admit, create = e.sequences.Admit, e.sequences.Create
	}

	if err := admit(ctx, &r); err != nil {
		return reply.Refused(err)
	}
	if err := e.ledger.BeginWith(ctx, r, create); err != nil {
		return reply.Refused(fmt.Errorf("storing the command: %w", err))
	}

	if ok, late := e.reads.acquire(r); ok || late != nil { // A read that has to wait is kicked when its turn comes.
		e.Kick(r.ID)
	}
	return e.accepted(ctx, r), nil
}

// accepted returns the answer to a command that has become a run. Slack never replaces that answer, so it says nothing there about
// the run's progress.
func (e *Engine) accepted(ctx context.Context, r runs.Run) reply.Answer {
	if r.IsSequence() {
		return sequence.Accepted(r)
	}

	var forms []reply.Filled
	run := fmt.Sprintf("Run `%s`: ", r.ID)
	where := "all clusters"
	if name := cmp.Or(r.Request.Cluster, r.Request.Group); name != "" {
		where = "@" + name
	} else if r.OnGroup() {
		where = report.NameClusters(clustersOf(r))
	}

	plain := run + "requested for " + where + "."
	text := plain
	if r.By.Source == runs.FromLocal { // Repeat the command, because a shell may have changed it.
		text = run + r.Text
	}

	needsApproval := e.rules.NeedsApproval(r) && !r.Request.Dry
	stopsAllRoles := r.Request.Action().Roles == model.StopsRoles && len(r.Request.Args) == 0 && !r.Request.Has("node")
	switch {
	case (r.Private || policy.ReadOnly(r) && r.At.IsZero()) && r.By.Source == runs.FromSlack: // The result follows in a moment, and has the run's ID.
		text = "Checking " + where + "…"
	case stopsAllRoles && !r.Request.Dry:
		text = run + r.Text + ". This will stop all roles on " + where
		forms = e.cancelForms(ctx, r.Request.Cluster)
		if needsApproval {
			text += " once someone approves it"
		}
		text += e.rules.StartClause(r)
		text += ". To stop a run instead, type `cancel ID`; to withdraw this, `cancel " + r.ID + "`."
	case needsApproval && r.By.Source == runs.FromSlack && e.isApprovedIn(r): // No message appears until the plan is ready.
		text = run + "checking " + where + ". The request for approval follows."
	case needsApproval && r.By.Source == runs.FromLocal:
		text = strings.TrimSuffix(text, ".") + ". It then needs approval."
	}

	if !r.At.IsZero() && !r.Request.Dry {
		text += " Start: " + r.Request.Flag(model.FlagAt) + "."
	}

	// The run's own message says all that the plain answer says. After a direct message, a change is shown in another channel.
	isShownHere := text == plain && r.Origin.Channel != "" && !strings.HasPrefix(r.Origin.Channel, "D")
	return reply.Answer{Text: text, Run: r.ID, Forms: forms, Follows: (policy.ReadOnly(r) || isShownHere) && !r.Private && r.At.IsZero()}
}

// isApprovedIn reports whether the request for a run's approval goes to the channel in which the run was typed.
func (e *Engine) isApprovedIn(r runs.Run) bool {
	c, _ := e.cfg.Cluster(r.Request.Cluster)
	return r.Origin.Thread == "" && cmp.Or(c.Approvals, c.Channel, r.Origin.Channel) == r.Origin.Channel
}

// Visible returns a run and its approval to a person who may see its cluster. Others are told that there is no such run.
func (e *Engine) Visible(ctx context.Context, by runs.Principal, id string) (runs.Run, *runs.Approval, error) {
	return e.builtins.VisibleRun(ctx, by, id)
}

// Share shows the result of a private read in the channel where it was requested.
func (e *Engine) Share(ctx context.Context, id string, by runs.Principal) (reply.Answer, error) {
	r, _, err := e.builtins.VisibleRun(ctx, by, id)
	if err != nil {
		return reply.Refused(err)
	}
	if !e.rights.SamePerson(by, r.By) {
		return reply.Answer{Bad: true,
			Text: fmt.Sprintf("Nothing was shared: only %s, who requested run %s, can share it.", r.By.Name(), id)}, nil
	}

	_, err = e.ledger.Transition(ctx, id, by, func(tx store.Tx, r *runs.Run) error {
		if !r.Private || r.Shared != nil {
			return runs.ErrUnchanged
		}
		r.Shared = &runs.Vote{By: by, At: time.Now().UTC().Round(0)}
		return runs.Post(tx, runs.Outgoing{Kind: runs.PostRun, Run: id})
	})

	return reply.Answer{}, err
}
