// Package judge decides whether a run has worked. It turns the results of probes into a state of the cluster, compares that
// state with the wants of the plan, and writes the verdict.
package judge

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/state"
	"alsbot/internal/planning/failure"
	"alsbot/internal/planning/impact"
	"alsbot/internal/planning/probe"
	"alsbot/internal/text/prose"
)

// Wording is what an operation adds to the common reading of the cluster: its own facts and wants, and the texts of the verdict.
type Wording struct {
	Facts   state.State     // Facts are those that only the operation can read. They replace the common ones.
	Desired []state.Desired // Desired are those that were unknown until the steps had run.
	Moot    []state.Subject // Moot lists subjects whose misses are ignored: they are harmless, or explained elsewhere.
	Besides []state.Change  // Besides lists side effects that comparing the two readings doesn't show.
	Idle    bool            // Idle is true if kato said that there was nothing to do.

	Done   string       // Done says what has worked, without a full stop. It is the summary of a success.
	More   string       // More follows Done in the summary.
	Report string       // Report is shown below the summary of a success.
	Next   model.Advice // Next is the advice after a success.
	Undo   []string     // Undo has the words of the command that takes the run back. It is offered if Next is empty.

	Halted              string       // Halted says why the change didn't begin or continue. It fails the run, and hides all misses but roles.
	Touched             string       // Touched says what a failed run has and hasn't changed.
	Again               model.Advice // Again is the advice after a failure, unless a role or maintenance mode needs attention first.
	Cause               string       // Cause explains a failure, if the operation knows more than the failed step shows.
	DescribesFailedStep bool         // DescribesFailedStep is true if these texts already describe the failed step.

	Rollback     model.Advice      // Rollback says how to undo the run, whatever the outcome is. It replaces the advice about the last backup.
	Remarks      []string          // Remarks are added whatever the outcome is.
	Concern      bool              // Concern is true if something needs attention even after a success.
	Archives     []backups.Archive // Archives are the changes to store in the backup records.
	ShouldNotify bool              // ShouldNotify is true if the cluster's channel must be notified of those changes.
}

// SetDesiredState stores the wants and the present state in the plan. If all wants are already met, the plan has nothing to do, and the
// text "already" says why.
func SetDesiredState(p *model.Plan, c model.Cluster, rs model.Results, already string, desired ...state.Desired) {
	p.Desired = desired
	found := p.Before
	p.Before = ReadState(c, rs, ReadingBefore, desired)
	maps.Copy(p.Before, found)
	if len(p.Before.Misses(desired)) == 0 {
		p.Nothing = already
	}
}

// DesiredRoles returns a want for each role on a node. The value is "running" or "stopped".
func DesiredRoles(pairs []model.RoleOnNode, value string) (desired []state.Desired) {
	for _, on := range pairs {
		desired = append(desired, state.Desired{Subject: on.Subject(), Value: value})
	}
	return desired
}

// ByDesiredState returns the Judge of an operation whose plan has wants. The Judge compares a new reading of the cluster with them. The
// function describe gets that reading, and must not change it.
func ByDesiredState(
	describe func(r model.Request, c model.Cluster, p model.Plan, rs model.Results, now state.State) Wording,
) func(model.Request, model.Cluster, model.Plan, model.Results) model.Verdict {
	return func(r model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
		// No reading meets a want without a value, so a plan that wants nothing is never shown as a success.
		if len(p.Desired) == 0 {
			p.Desired = []state.Desired{{Subject: state.Subject{Kind: "what " + r.Operation + " has changed"}}}
		}

		now := ReadState(c, rs, ReadingAfter, p.Desired)
		noteGone(p.Before, now)
		wording := describe(r, c, p, rs, now)
		now = WithFacts(now, wording.Facts)
		p.Desired = slices.Concat(p.Desired, wording.Desired)
		// kato has said that there was nothing to do, so the version needn't have risen.
		if wording.Idle {
			p.Desired = allowSameVersion(p.Desired)
		}
		found := state.Judge(p.Before, now, p.Desired, StepFailed(p, rs))
		found.Misses = slices.DeleteFunc(found.Misses, func(m state.Miss) bool { return slices.Contains(wording.Moot, m.Desired.Subject) })
		found.Besides = append(found.Besides, wording.Besides...)
		slices.SortFunc(found.Besides, func(a, b state.Change) int { return cmp.Compare(a.Subject.String(), b.Subject.String()) })
		v := verdictOf(c, p, rs, now, found, wording)
		if v.Outcome == model.Succeeded && !v.Idle && !v.Concern {
			v.Next = v.Next.Or(undoAdvice(r, c, wording.Undo))
		}
		v.Next = v.Next.And(wording.Rollback)
		if wording.Rollback.Empty() && !v.Idle {
			v.Next = v.Next.And(lastBackupAdvice(r, c, p))
		}
		return v.WithSummary()
	}
}

// lastBackupAdvice names the last backup as the way back. Plan.Restore is set if only a backup can undo the plan, and a rehearsal was
// timed. The backup that the run has just imported is no way back.
func lastBackupAdvice(r model.Request, c model.Cluster, p model.Plan) model.Advice {
	last := c.History.Backup
	if p.Restore <= 0 || last == nil || last.Run == r.Arg(0) {
		return model.Advice{}
	}
	return model.Advise("The way back is backup %s. %s", last.Run, impact.RestoreWords(p))
}

// WithFacts returns a state with some more facts.
func WithFacts(s, facts state.State) state.State {
	s = maps.Clone(s)
	maps.Copy(s, facts)
	return s
}

// noteGone notes the roles that kato's status had before a run and no longer has.
func noteGone(before, now state.State) {
	// A state has the fact SubjectUnlisted only if kato's status could be read.
	if _, read := now[state.Subject{Kind: SubjectUnlisted}]; !read {
		return
	}
	for subject, was := range before {
		if _, has := now[subject]; subject.Kind == model.SubjectRole && was.Value != "" && !has {
			now[subject] = state.Fact{Value: "missing from kato's status"}
		}
	}
}

// allowSameVersion turns "above version X" into "at least X", for an upgrade that found nothing newer.
func allowSameVersion(desired []state.Desired) []state.Desired {
	desired = slices.Clone(desired)
	for i := range desired {
		if desired[i].Relation == state.Above {
			desired[i].Relation = state.AtLeast
		}
	}
	return desired
}

// verdictOf returns the verdict on what was found, with its account.
func verdictOf(c model.Cluster, p model.Plan, rs model.Results, now state.State, found state.Verdict, wording Wording) model.Verdict {
	v := model.Verdict{
		Found:        found,
		Outcome:      model.Outcome(found.Outcome()),
		Concern:      wording.Concern,
		Archives:     wording.Archives,
		ShouldNotify: wording.ShouldNotify,
	}

	switch {
	// The operation says that its change didn't begin or continue, whatever the reading shows.
	case wording.Halted != "":
		v.Outcome = model.Failed
	case found.Moving():
		v.Outcome = model.Waiting
		v.Unseen = found.Outcome() == state.Unconfirmed
	}

	failedStep, failedToo, anyFailed := stepFailure(p, rs)
	// Whole means that people needn't see the output. Told means that the operation's own texts describe the failed step.
	v.Whole = !anyFailed && (!wording.DescribesFailedStep || v.Outcome == model.Succeeded)
	if wording.DescribesFailedStep {
		failedStep = model.Finding{}
		failedToo = nil
	}

	if v.Outcome == model.Succeeded {
		v.Idle = wording.Idle && len(p.Before.Changes(now, nil)) == 0
		v.Account.Result = prose.Capitalized(wording.Done) + "." + wording.More
		if v.Idle {
			v.Account.Result = "Nothing to do: " + v.Account.Result
		}
		v.Account.Cause = failedStep.Text
		v.Concern = v.Concern || failedStep.Text != ""
		v.Report = wording.Report
		v.Next = failedStep.Fix.And(wording.Next)
	} else {
		v.Account = failureAccount(p, rs, found, wording, failedStep)
		v.Next = failedStep.Fix.And(nextStep(c, p, found.Misses, wording))
		if failedStep.Fix.Empty() {
			v.Next = causeFirst(v.Next, c, p, rs, found.Misses)
		}
		if len(v.Account.Wrong) > model.MaxProblems {
			v.Report = missTable(found.Misses)
		}
	}

	noteSideEffects(&v, c, p, now, failedToo)
	v.Account.Remarks = append(v.Account.Remarks, wording.Remarks...)
	if len(wording.Archives) > 0 {
		v.Data.Files = wording.Archives[0].Files
	}
	if versions := versionsOf(now, p.Desired); len(versions) == 1 && versions[0] != katoGone && v.Outcome != model.Waiting {
		v.Data.Version = strings.TrimPrefix(versions[0], "ALS ")
	}

	return v
}

// failureAccount returns the account of a run that hasn't brought about all that was wanted.
func failureAccount(p model.Plan, rs model.Results, found state.Verdict, wording Wording, failedStep model.Finding) model.VerdictContent {
	misses := found.Misses
	// A change that was halted explains its own misses. Only roles that are known to be in a wrong state are worth naming.
	if wording.Halted != "" {
		misses = slices.DeleteFunc(slices.Clone(misses), func(m state.Miss) bool {
			return m.Desired.Subject.Kind != model.SubjectRole || m.Found.Value == ""
		})
	}

	groups := groupMisses(misses)
	wrong, untouched, unread := describeMisses(groups, p)
	account := model.VerdictContent{Wrong: wrong, Cause: cmp.Or(wording.Cause, failedStep.Text, unread), Log: lastLogError(rs, misses)}
	if slices.ContainsFunc(misses, func(m state.Miss) bool { return repeats(failedStep.Text, m) }) {
		account.Cause = ""
	}

	switch {
	case wording.Halted != "":
		account.Wrong = append([]string{wording.Halted}, wrong...)
	case len(wrong) == 0:
		account.Wrong = []string{"Nothing was restarted"}
	// The worst miss is certain and final, so the summary may say that kato wrongly reported success.
	case groups[0].Proven && groups[0].Found.Value != "" && !groups[0].silent() && !groups[0].Found.Moving:
		worst := groups[0]
		// A role that went down by itself doesn't show that kato's report was wrong.
		roleFell := worst.Desired.Value == "running" && (worst.Found.Value != "stopped" || !p.Action().Roles.OnlyStarts())
		blamesKato := !roleFell && worst.Found.Value != probe.CommandFailed && worst.Desired.Subject.Kind != SubjectRestored
		account.Claimed = blamesKato && katoClaimedSuccess(p, rs)
	}

	// If only roles are missing, the change itself has worked.
	if wording.Halted == "" && onlyRoles(found.Misses) && !onlyRoles(state.State{}.Misses(p.Desired)) {
		account.Touched = append(account.Touched, prose.Capitalized(wording.Done))
	}

	if len(untouched) == 1 {
		account.Touched = append(account.Touched, untouched[0]+" wasn't touched")
	} else if len(untouched) > 1 {
		account.Touched = append(account.Touched, prose.UpToThree(untouched)+" weren't touched")
	}

	account.Touched = append(account.Touched, wording.Touched)
	if wording.Halted == "" {
		account.Touched = append(account.Touched, rolesRunningNote(p.Desired, found.Misses))
	}
	return account
}

// repeats reports whether the reason why a run stopped between two steps is only that a role is in the state of a miss.
func repeats(reason string, m state.Miss) bool {
	return m.Desired.Subject.Kind == model.SubjectRole && m.Found.Value != "" &&
		strings.Contains(strings.ToLower(reason), strings.ToLower(m.Desired.Subject.String()+" is "+m.Found.Value))
}

// noteSideEffects remarks on what a run has changed without being asked to, and on further steps that failed.
func noteSideEffects(v *model.Verdict, c model.Cluster, p model.Plan, now state.State, failedToo []string) {
	if len(failedToo) > 0 {
		v.AddRemark("These steps failed too: "+prose.List(failedToo), model.Advice{})
	}
	if started := startedAlong(p, now); len(started) > 0 {
		v.Account.Remarks = append(v.Account.Remarks, "Started along, though stopped before: "+model.RoleWords(started))
	}

	// An unreachable node that is reported as a miss is not reported again as a side effect.
	besides := slices.DeleteFunc(slices.Clone(v.Found.Besides), func(change state.Change) bool {
		return change.After == Unreachable && slices.ContainsFunc(groupMisses(v.Found.Misses), func(g missGroup) bool {
			return g.silent() && slices.Contains(g.nodes, change.Subject.Node)
		})
	})

	next := model.Advice{}
	if slices.ContainsFunc(besides, func(c state.Change) bool { return c.Subject.Kind == model.SubjectRole }) {
		next = model.Offer("To see all roles, type %s.", c.Command("status"))
	}
	if len(besides) > 0 {
		v.AddRemark(state.Verdict{Besides: besides}.Beyond(), next)
	}
}

// startedAlong returns the roles that were stopped before the run and run now. Somebody may have stopped them on purpose.
func startedAlong(p model.Plan, now state.State) (started []model.RoleOnNode) {
	for _, w := range p.Desired {
		on := w.Subject
		cameUp := p.Before[on].Value == "stopped" && now[on].Value == "running"
		if on.Kind == model.SubjectRole && cameUp && !p.Action().Roles.OnlyStarts() {
			started = append(started, model.RoleOnNode{Role: on.Name, Node: on.Node})
		}
	}
	return started
}

// onlyRoles reports whether there are misses, and all of them are about roles or their restart.
func onlyRoles(misses []state.Miss) bool {
	other := func(m state.Miss) bool {
		return m.Desired.Subject.Kind != model.SubjectRole && m.Desired.Subject.Kind != subjectRestart
	}
	return len(misses) > 0 && !slices.ContainsFunc(misses, other)
}

// rolesRunningNote says that the roles run, if that was wanted and is true. People want to know this first after a failure.
func rolesRunningNote(desired []state.Desired, misses []state.Miss) string {
	role := func(w state.Desired) bool { return w.Subject.Kind == model.SubjectRole }
	if slices.ContainsFunc(misses, func(m state.Miss) bool { return role(m.Desired) }) ||
		!slices.ContainsFunc(desired, func(w state.Desired) bool { return role(w) && w.Value == "running" }) {
		return ""
	}
	return "The roles are running"
}

// StepFailed reports whether a step that changes something has failed.
func StepFailed(p model.Plan, rs model.Results) bool {
	return slices.ContainsFunc(p.Steps, func(s model.Step) bool {
		r, ran := rs.Find(s.ResultKey(), s.Node)
		bad := failure.Occurred(r, failure.CleanExit)
		// Clean-up steps (Always) and reads (Repeatable) are not the change itself.
		return ran && bad && !s.Always && !s.Repeatable
	})
}

// missTable shows what the summary has no room for.
func missTable(misses []state.Miss) string {
	var rows [][]string
	for _, m := range misses {
		rows = append(rows, []string{m.Desired.Subject.String(), m.Found.String()})
	}
	return prose.Table(rows)
}
