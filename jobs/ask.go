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

// shownFor is how long a person can still submit the plan that a form showed. The run gets the time of that plan, because file names in
// the plan contain that time.
const shownFor = 10 * time.Minute

// Ask takes a command. It parses the command, finds its cluster and checks the requester's access. Then it answers from the store,
// or creates a run that is on disk when Ask returns. It never waits for a cluster. An error is a fault of alsbot itself. A mistake
// in the command is reported in the answer.
func (e *Engine) Ask(ctx context.Context, ask reply.Ask) (answer reply.Answer, err error) {
	ask.By = e.rights.WithName(ctx, ask.By)
	// Parse the text, and find the clusters that it is for. If it is no valid command, guess what the person meant.
	command := e.place(ctx, ask, ask.Text)
	isMisread := command.err == nil && grammar.IsMisread(ask.Text, command.req, command.commands)
	guess := e.guess(ctx, ask, command.err, isMisread)

	// chosen is the cluster that the person named. A guess or a schedule may later add another.
	chosen := grammar.NamedCluster(ask.Text)
	if command.isChosen {
		chosen = command.req.Cluster
	}

	if guess.Command != "" { // The text isn't a command, but clearly means one that only reads.
		defer func() {
			// Slack must show this answer, even if the run's own message follows.
			answer.Follows = false
			answer.Small = strings.TrimSpace("alsbot has read that as `" + guess.Command + "`. " + answer.Small)
		}()
		ask.Text = guess.Command
		command = e.place(ctx, ask, ask.Text)
	}

	// A refused command goes into the audit log, with the request as far as it was understood by then.
	defer func() {
		e.builtins.RecordRefused(ctx, ask, command.req, answer)
		answer.Private = e.mayNameHidden(ctx, ask, chosen, answer)
	}()

	if guess.Refusal != nil {
		return reply.Refused(e.withClusters(ctx, ask, guess.Refusal))
	}
	if command.err != nil {
		return e.notUnderstood(ctx, ask, command.commands, &command.req, command.err)
	}

	// A built-in command answers at once. Only `retry` and `schedule run` name another command, which is requested instead.
	typed := command
	if command.op.Builtin && !command.req.Dry {
		builtinAnswer, instead, err := e.builtins.Answer(ctx, ask, command.req)
		if err != nil || instead == "" {
			return builtinAnswer, err
		}
		command = e.place(ctx, ask, instead)
		if command.err != nil {
			return reply.Refused(command.err)
		}
	}

	if correction, meantCancel := e.correctStopOfRun(ctx, ask.By, command.req); meantCancel {
		return correction, nil
	}
	if command.unclear != nil {
		return *command.unclear, nil
	}
	return e.request(ctx, ask, typed, &command, chosen)
}

// request turns a command into a stored run: it finds the cluster, checks the requester's access, and starts the run. typed is what the
// person typed, which differs from command after `retry` and `schedule run`. chosen is the cluster that the person named, or "".
// request writes the run's cluster into command, so that the audit entry of a refusal can name it.
func (e *Engine) request(ctx context.Context, ask reply.Ask, typed placed, command *placed, chosen string) (reply.Answer, error) {
	// The run's ID follows from the delivery, or from the plan that the person saw, so no command becomes two runs.
	id := runs.NewID(ask.Key)
	askedAt := time.Now().UTC().Round(0)
	// The person saw a plan in a form or at a terminal, and agreed to it.
	if ask.Shown != (reply.ShownPlan{}) {
		id = planner.PreviewID(ask.By, ask.Shown.At)
		askedAt = ask.Shown.At.UTC()
	}
	if existing, _, err := e.ledger.Load(ctx, id); err == nil {
		return e.accepted(ctx, existing), nil // A repeated delivery gets its answer even while alsbot accepts no new runs.
	}
	if time.Since(askedAt) > shownFor {
		return planTooOld(ask.By, command.req), nil
	}

	run := runs.Run{ID: id, Request: command.req, Effect: command.op.Effect(command.req), By: ask.By, Origin: ask.Origin,
		State: runs.Planned, Asked: askedAt, Shown: ask.Shown.Digest}
	run.Retry = typed.op.Builtin && typed.op.Name == "retry"
	if typed.op.Builtin && typed.op.Name == "schedule run" {
		run.ForSchedule = typed.req.Arg(0)
	}
	isImpliedByCommand := chosen != command.req.Cluster && !run.Retry

	// Find the run's cluster or group, and check the requester's access there.
	var err error
	switch {
	// A read-only command without a cluster covers several clusters.
	case len(command.covers) > 0:
		err = e.addressSeveral(ctx, &run, command.op, access.Group{Clusters: command.covers})
	case run.Retry:
		err = e.addressRetry(ctx, &run, command.op, typed.req.Arg(0))
	default:
		err = e.address(ctx, &run, command.op, run.ForSchedule)
	}
	command.req = run.Request // A refusal needs this too.
	if err != nil {
		return reply.Refused(err)
	}

	run.Text = run.Request.Command()
	run = e.planner.WithEffectOfBackup(ctx, run)
	lateNote := e.dropPassedTime(ask, &run)
	if err := e.refuseRepeatedPress(ctx, ask, run); err != nil {
		return reply.Refused(err)
	}

	isImpliedBySchedule := run.ForSchedule != "" && chosen != run.Request.Cluster
	e.chooseReaders(ctx, ask, &run, isImpliedByCommand || isImpliedBySchedule)
	if err := e.requireConsent(ctx, ask, &run); err != nil {
		return reply.Refused(err)
	}

	answer, err := e.accept(ctx, run)
	if err != nil {
		return answer, err
	}

	// The command line needs no note, because its answer repeats the parsed command.
	takesNote := answer.Run != "" && ask.By.Source != runs.FromLocal
	note := cmp.Or(lateNote, grammar.ReasonNote(ask.Text, typed.commands))
	if takesNote && note != "" {
		// Slack must show this answer, even if the run's own message follows.
		answer.Follows = false
		answer.Text += " " + note
	}
	return answer, nil
}

// planTooOld answers a person who agreed to a plan that was shown longer than shownFor ago.
func planTooOld(by runs.Principal, req model.Request) reply.Answer {
	if by.Source == runs.FromLocal {
		text := "Nothing started: this plan is more than " + prose.Duration(shownFor) + " old. Run the command again."
		return reply.Answer{Bad: true, Text: text}
	}
	return reply.Answer{Bad: true, Text: "Nothing started: the form showed this plan more than " + shownFor.String() +
		" ago. Open the form again to see the current plan.",
		Forms: []reply.Filled{{Label: "Open the form", Command: req.Command()}}}
}

// dropPassedTime handles a button that is pressed after the --at of its command: it changes the run to start now, and returns a sentence
// that says so. A run that no approver would see keeps its time, so that it is refused, and the refusal offers the command for now.
func (e *Engine) dropPassedTime(ask reply.Ask, r *runs.Run) (note string) {
	// Offered is true for a command from a button.
	if !ask.Offered || r.OnGroup() {
		return ""
	}
	if !e.rules.TimeHasPassed(r.Request) || !e.rules.NeedsApproval(*r) {
		return ""
	}

	note = r.Request.Flag(model.FlagAt) + " has passed, so this request is for now. It needs its own approval."
	r.Request = r.Request.Plain()
	r.Text = r.Request.Command()
	return note
}

// address finds the cluster or the group that a new run is meant for, and checks the requester's access there. schedule is the name of
// the schedule that the run stands for, or "". The run then leaves out those clusters of the group that the schedule leaves out.
func (e *Engine) address(ctx context.Context, r *runs.Run, op model.Operation, schedule string) error {
	if reply.ForAllClusters(r.Request) {
		_, err := e.rights.Visible(ctx, r.By, access.AllClusters)
		return err
	}

	group, isGroup, err := e.rights.ResolveGroup(ctx, r.By, r.Request.Cluster)
	if err != nil {
		return err
	}

	if isGroup {
		if schedule != "" {
			isLeftOut := func(c config.Cluster) bool { return e.cfg.ScheduleOn(schedule, c.Name) < 0 }
			group.Clusters = slices.DeleteFunc(group.Clusters, isLeftOut)
		}
		return e.addressSeveral(ctx, r, op, group)
	}

	if r.Request.Cluster, err = e.rights.ResolveCluster(ctx, r.By, r.Request.Cluster, r.Origin.Channel); err != nil {
		return err
	}
	return e.rights.Authorize(ctx, r.By, op, r.Request)
}

// commandsFor returns the commands of the cluster that a text is meant for.
func (e *Engine) commandsFor(ctx context.Context, ask reply.Ask, text string) model.Catalogue {
	if !e.cfg.HasHosts() {
		return e.commands
	}
	return e.rights.CommandsFor(ctx, ask.By, e.commands, grammar.NamedCluster(text), ask.Origin.Channel)
}

// notUnderstood answers text that isn't a valid command. It suggests what the person may have meant, or offers the form of an
// incomplete command. why is the parser's error, and req is the request as far as the parser understood it. notUnderstood may replace req.
func (e *Engine) notUnderstood(
	ctx context.Context, ask reply.Ask, commands model.Catalogue, req *model.Request, why error,
) (reply.Answer, error) {
	if ans, isDecision, err := e.builtins.TypedDecision(ctx, ask.By, ask.Text); isDecision {
		return ans, err
	}
	if times, line := grammar.Crontab(ask.Text); line != "" {
		return e.crontab(ctx, ask, commands, times, line)
	}

	visible, err := e.rights.Visible(ctx, ask.By, access.AllClusters)
	if err != nil {
		return reply.Refused(err)
	}

	// Parse again with only the commands that this person may see, so that suggestions reveal no others.
	visibleCommands := visible.Catalogue(commands)
	if reparsed, _, err := planner.Parse(visibleCommands, ask.Text); err != nil {
		reparsed.Cluster = cmp.Or(reparsed.Cluster, req.Cluster)
		*req = reparsed
		why = err
	}

	named := grammar.NamedCluster(ask.Text)
	_, isGroup, err := e.rights.ResolveGroup(ctx, ask.By, named)
	if err != nil {
		return reply.Refused(err)
	}

	// A command that is right for some kind of cluster may only lack its cluster.
	if _, err := grammar.ParseForAnyKind(ask.Text, visibleCommands); err == nil && !isGroup {
		if _, err := e.rights.ResolveCluster(ctx, ask.By, named, ask.Origin.Channel); err != nil {
			why = err
		}
	}

	ans, err := reply.Refused(e.withLastUpdate(ctx, ask, *req, why))
	if req.Operation != "" {
		ans.Form = req
	}
	return ans, err
}

// accept stores a new run and starts the goroutine that drives it. A second call with the same ID gets the same answer and has no other
// effect.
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
	// This is a change on a group, which takes one cluster after the other.
	if r.IsSequence() {
		admit, create = e.sequences.Admit, e.sequences.Create
	}

	if err := admit(ctx, &r); err != nil {
		return reply.Refused(err)
	}
	if err := e.ledger.BeginWith(ctx, r, create); err != nil {
		return reply.Refused(fmt.Errorf("storing the command: %w", err))
	}

	// Only so many read-only commands run at once. One that has to wait is woken when its turn comes. One that is refused is woken now,
	// so that its goroutine ends it.
	if hasTurn, refusal := e.reads.acquire(r); hasTurn || refusal != nil {
		e.Kick(r.ID)
	}
	return e.accepted(ctx, r), nil
}

// accepted returns the answer to a command that became a run. Slack never replaces that answer, so it says nothing there about
// the run's progress.
func (e *Engine) accepted(ctx context.Context, r runs.Run) reply.Answer {
	if r.IsSequence() {
		return sequence.Accepted(r)
	}

	prefix := fmt.Sprintf("Run `%s`: ", r.ID)
	target := describeTarget(r)
	plain := prefix + "requested for " + target + "."
	text := plain
	if r.By.Source == runs.FromLocal { // Repeat the command, because a shell may have changed it.
		text = prefix + r.Text
	}

	isFromSlack := r.By.Source == runs.FromSlack
	isImmediateRead := policy.ReadOnly(r) && r.At.IsZero()
	resultFollowsSoon := r.Private || isImmediateRead
	needsApproval := e.rules.NeedsApproval(r) && !r.Request.Dry
	stopsAllRoles := r.Request.Action().Roles == model.StopsRoles && len(r.Request.Args) == 0 && !r.Request.Has("node")

	var forms []reply.Filled
	switch {
	case isFromSlack && resultFollowsSoon: // The result contains the run's ID.
		text = "Checking " + target + "…"
	case stopsAllRoles && !r.Request.Dry: // The person may have meant to stop a run.
		text = prefix + r.Text + ". This will stop all roles on " + target
		forms = e.cancelForms(ctx, r.Request.Cluster)
		if needsApproval {
			text += " once someone approves it"
		}
		text += e.rules.StartClause(r)
		text += ". To stop a run instead, type `cancel ID`; to withdraw this, `cancel " + r.ID + "`."
	case needsApproval && isFromSlack && e.isApprovedWhereTyped(r): // No message appears until the plan is ready.
		text = prefix + "checking " + target + ". The request for approval follows."
	case needsApproval && r.By.Source == runs.FromLocal:
		text = strings.TrimSuffix(text, ".") + ". It then needs approval."
	}

	if !r.At.IsZero() && !r.Request.Dry {
		text += " Start: " + r.Request.Flag(model.FlagAt) + "."
	}
	return reply.Answer{Text: text, Run: r.ID, Forms: forms, Follows: ownMessageSuffices(r, text == plain)}
}

// describeTarget names the cluster, the group or the clusters that a run is for.
func describeTarget(r runs.Run) string {
	if name := cmp.Or(r.Request.Cluster, r.Request.Group); name != "" {
		return "@" + name
	}
	if r.OnGroup() {
		return report.NameClusters(clustersOf(r))
	}
	return "all clusters"
}

// ownMessageSuffices reports whether a run's own message appears at once where the command was typed, so that Slack needs no answer.
// isPlainAnswer is true if the answer only says that the run was requested, which the run's own message says too.
func ownMessageSuffices(r runs.Run, isPlainAnswer bool) bool {
	if r.Private || !r.At.IsZero() {
		return false
	}
	if policy.ReadOnly(r) {
		return true
	}

	// After a direct message, whose channel ID begins with D, a change is shown in another channel.
	wasTypedInChannel := r.Origin.Channel != "" && !strings.HasPrefix(r.Origin.Channel, "D")
	return isPlainAnswer && wasTypedInChannel
}

// isApprovedWhereTyped reports whether the request for a run's approval goes to the channel in which the run was typed.
func (e *Engine) isApprovedWhereTyped(r runs.Run) bool {
	cluster, _ := e.cfg.Cluster(r.Request.Cluster)
	approvalsChannel := cmp.Or(cluster.Approvals, cluster.Channel, r.Origin.Channel)
	return r.Origin.Thread == "" && approvalsChannel == r.Origin.Channel
}

// Visible returns a run and its approval to a person who may see its cluster. For others, the error says that there is no such run.
func (e *Engine) Visible(ctx context.Context, by runs.Principal, id string) (runs.Run, *runs.Approval, error) {
	return e.builtins.VisibleRun(ctx, by, id)
}

// Share shows everybody in the channel the result of a read-only command that only its requester saw there. Only that requester may do so.
func (e *Engine) Share(ctx context.Context, id string, by runs.Principal) (reply.Answer, error) {
	r, _, err := e.builtins.VisibleRun(ctx, by, id)
	if err != nil {
		return reply.Refused(err)
	}
	if !e.rights.SamePerson(by, r.By) {
		why := fmt.Sprintf("Nothing was shared: only %s, who requested run %s, can share it.", r.By.Name(), id)
		return reply.Answer{Bad: true, Text: why}, nil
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
