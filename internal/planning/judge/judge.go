// Package judge decides whether a run worked. It turns the results of probes into a state of the cluster, compares that state with
// the plan's desired state, and writes the verdict. A miss is a part of the desired state that the cluster doesn't have.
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

// Wording is what an operation adds to the common reading of the cluster: its own facts and desired state, and the texts of the verdict.
type Wording struct {
	Facts   state.State     // Facts contains what only the operation can read. They replace the common facts.
	Desired []state.Desired // Desired is the part of the desired state that was unknown until the steps had run.
	Moot    []state.Subject // Moot lists subjects whose misses are ignored: they are harmless, or explained elsewhere.
	Besides []state.Change  // Besides lists side effects that comparing the two readings doesn't show.
	Idle    bool            // Idle is true if kato said that there was nothing to do.

	Done   string       // Done says what worked, without a full stop. It is the summary of a success.
	More   string       // More follows Done in the summary.
	Report string       // Report is shown below the summary of a success.
	Next   model.Advice // Next is the advice after a success.
	Undo   []string     // Undo contains the words of the command that undoes the run. It is offered if Next is empty.

	// Halted says why the change didn't begin or continue. It fails the run, and hides all misses but roles.
	Halted              string
	Touched             string       // Touched says what a failed run changed, and what it didn't.
	Again               model.Advice // Again is the advice after a failure, unless a role or maintenance mode needs attention first.
	Cause               string       // Cause explains a failure, if the operation knows more than the failed step shows.
	DescribesFailedStep bool         // DescribesFailedStep is true if these texts already describe the failed step.

	// Rollback says how to undo the run, whatever the outcome is. It replaces the advice about the last backup.
	Rollback     model.Advice
	Remarks      []string          // Remarks are added whatever the outcome is.
	Concern      bool              // Concern is true if something needs attention even after a success.
	Archives     []backups.Archive // Archives are the changes to store in the backup records.
	ShouldNotify bool              // ShouldNotify is true if the cluster's channel must be notified of those changes.
}

// SetDesiredState stores in a plan the state that its run is to bring about, such as "router runs", and the present state from rs.
// If the cluster is in the desired state already, the plan has nothing to do, and the text in already says why.
func SetDesiredState(p *model.Plan, c model.Cluster, rs model.Results, already string, desired ...state.Desired) {
	p.Desired = desired

	// The facts that the plan noted earlier take precedence over this reading.
	noted := p.Before
	p.Before = ReadState(c, rs, ReadingBefore, desired)
	maps.Copy(p.Before, noted)

	if len(p.Before.Misses(desired)) == 0 {
		p.Nothing = already
	}
}

// DesiredRoles returns the desired state that each of the roles has a value on its node. The value is "running" or "stopped".
func DesiredRoles(pairs []model.RoleOnNode, value string) (desired []state.Desired) {
	for _, role := range pairs {
		desired = append(desired, state.Desired{Subject: role.Subject(), Value: value})
	}
	return desired
}

// ByDesiredState returns the function that decides whether a run of an operation worked. That function compares the cluster's state after
// the run with the state that the plan was to bring about, such as "router runs". describe adds the operation's own facts and texts.
// It gets the state after the run as now, and must not change it.
func ByDesiredState(
	describe func(r model.Request, c model.Cluster, p model.Plan, rs model.Results, now state.State) Wording,
) func(model.Request, model.Cluster, model.Plan, model.Results) model.Verdict {
	return func(r model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
		// No reading meets a desired state without a value, so a plan without a desired state is never shown as a success.
		if len(p.Desired) == 0 {
			p.Desired = []state.Desired{{Subject: state.Subject{Kind: "what " + r.Operation + " has changed"}}}
		}

		now := ReadState(c, rs, ReadingAfter, p.Desired)
		noteVanishedRoles(p.Before, now)
		wording := describe(r, c, p, rs, now)
		now = WithFacts(now, wording.Facts)

		p.Desired = slices.Concat(p.Desired, wording.Desired)
		// kato said that there was nothing to do, so the version needn't have risen.
		if wording.Idle {
			p.Desired = allowSameVersion(p.Desired)
		}

		v := verdictOf(c, p, rs, now, compareStates(p, rs, now, wording), wording)
		v.Next = withRollbackAdvice(v, r, c, p, wording)
		return v.WithSummary()
	}
}

// compareStates returns where the cluster differs from the plan's desired state after a run, and what else changed. now is its state.
// Each difference is a miss. It drops those that the operation lists as harmless or explained in wording.Moot.
// It adds the side effects that the operation lists in wording.Besides.
func compareStates(p model.Plan, rs model.Results, now state.State, wording Wording) state.Verdict {
	comparison := state.Judge(p.Before, now, p.Desired, StepFailed(p, rs))

	isMoot := func(miss state.Miss) bool { return slices.Contains(wording.Moot, miss.Desired.Subject) }
	comparison.Misses = slices.DeleteFunc(comparison.Misses, isMoot)

	comparison.Besides = append(comparison.Besides, wording.Besides...)
	slices.SortFunc(comparison.Besides, func(a, b state.Change) int { return cmp.Compare(a.Subject.String(), b.Subject.String()) })
	return comparison
}

// withRollbackAdvice returns the advice of a verdict together with how to undo the run. The command that undoes the run is offered only
// after a plain success that has no other advice. Without a rollback plan of the operation, the last backup is named.
func withRollbackAdvice(v model.Verdict, r model.Request, c model.Cluster, p model.Plan, wording Wording) model.Advice {
	next := v.Next
	// Idle means that there was nothing to do, and Concern that something needs attention despite the success.
	isPlainSuccess := v.Outcome == model.Succeeded && !v.Idle && !v.Concern
	if isPlainSuccess {
		next = next.Or(undoAdvice(r, c, wording.Undo))
	}

	next = next.And(wording.Rollback)
	if wording.Rollback.Empty() && !v.Idle {
		next = next.And(lastBackupAdvice(r, c, p))
	}
	return next
}

// lastBackupAdvice names the last backup as the rollback plan of a run that only a backup can undo. Otherwise the advice is empty.
func lastBackupAdvice(r model.Request, c model.Cluster, p model.Plan) model.Advice {
	// Plan.Restore is set if only a backup can undo the plan, and a rehearsal was timed.
	if p.Restore <= 0 {
		return model.Advice{}
	}

	// A backup that the run just imported can't undo the run.
	last := c.History.Backup
	if last == nil || last.Run == r.Arg(0) {
		return model.Advice{}
	}
	return model.Advise("The way back is backup %s. %s", last.Run, impact.RestoreWords(p))
}

// WithFacts returns a copy of a state with the given facts added. They replace the facts about the same subjects.
func WithFacts(s, facts state.State) state.State {
	s = maps.Clone(s)
	maps.Copy(s, facts)
	return s
}

// noteVanishedRoles marks each role as missing that kato's status showed before a run, and no longer shows.
// It adds those facts to now, the state after the run.
func noteVanishedRoles(before, now state.State) {
	// A state has the fact SubjectUnlisted only if kato's status could be read.
	if _, hasStatus := now[state.Subject{Kind: SubjectUnlisted}]; !hasStatus {
		return
	}

	for subject, earlier := range before {
		wasKnownRole := subject.Kind == model.SubjectRole && earlier.Value != ""
		_, isShown := now[subject]
		if wasKnownRole && !isShown {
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

// verdictOf returns the verdict on a run: its outcome, the texts for people, and the advice. now is the cluster's state after the run, and
// found lists where that differs from the desired state. wording contains what the operation itself adds.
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
		// Something may still change by itself, such as a role that is starting.
		v.Outcome = model.Waiting
		v.Unseen = found.Outcome() == state.Unconfirmed
	}

	succeeded := v.Outcome == model.Succeeded
	failedStep, failedToo, anyFailed := stepFailure(p, rs)
	// Whole means that people needn't see the output. They need it after any failed step, also one that only the operation describes.
	hasDescribedFailure := wording.DescribesFailedStep && !succeeded
	v.Whole = !anyFailed && !hasDescribedFailure
	if wording.DescribesFailedStep {
		failedStep = model.Finding{}
		failedToo = nil
	}

	if succeeded {
		// The run did nothing only if kato said so, and the cluster's state is unchanged too.
		v.Idle = wording.Idle && len(p.Before.Changes(now, nil)) == 0
		describeSuccess(&v, wording, failedStep)
	} else {
		describeFailure(&v, c, p, rs, wording, failedStep)
	}

	noteSideEffects(&v, c, p, now, failedToo)
	v.Account.Remarks = append(v.Account.Remarks, wording.Remarks...)
	if len(wording.Archives) > 0 {
		v.Data.Files = wording.Archives[0].Files
	}
	if version, isCommon := commonVersion(now, p.Desired); isCommon && v.Outcome != model.Waiting {
		v.Data.Version = version
	}

	return v
}

// describeSuccess fills in the texts and the advice of a run that reached its desired state. failedStep describes a step that failed
// nevertheless, which makes the verdict a concern. It is empty if no step did.
func describeSuccess(v *model.Verdict, wording Wording, failedStep model.Finding) {
	v.Account.Result = prose.Capitalized(wording.Done) + "." + wording.More
	if v.Idle {
		v.Account.Result = "Nothing to do: " + v.Account.Result
	}

	v.Account.Cause = failedStep.Text
	v.Concern = v.Concern || failedStep.Text != ""
	v.Report = wording.Report
	v.Next = failedStep.Fix.And(wording.Next)
}

// describeFailure fills in the texts and the advice of a run that didn't reach its desired state, or not yet. Each miss is one difference
// from that state, such as a role that is down. failedStep describes the first step that failed, and is empty if none did.
func describeFailure(v *model.Verdict, c model.Cluster, p model.Plan, rs model.Results, wording Wording, failedStep model.Finding) {
	misses := v.Found.Misses
	v.Account = failureAccount(p, rs, v.Found, wording, failedStep)
	// The summary can't name so many problems, so a table lists them all.
	if len(v.Account.Wrong) > model.MaxProblems {
		v.Report = missTable(misses)
	}

	v.Next = failedStep.Fix.And(nextStep(c, p, misses, wording))
	if failedStep.Fix.Empty() {
		v.Next = causeFirst(v.Next, c, p, rs, misses)
	}
}

// commonVersion returns the version of kato that the nodes of an upgrade have after a run, without the prefix "ALS ".
// Those are the nodes with a version in desired. isCommon is false unless all of them whose version is known have the same one.
func commonVersion(now state.State, desired []state.Desired) (version string, isCommon bool) {
	versions := versionsOf(now, desired)
	if len(versions) != 1 || versions[0] == katoGone {
		return "", false
	}
	return strings.TrimPrefix(versions[0], "ALS "), true
}

// failureAccount describes a run that didn't reach its desired state: what is wrong, why, and what was and wasn't touched.
// found.Misses lists the differences from that state. wording.Halted is set if the operation says why its change didn't begin or continue.
func failureAccount(p model.Plan, rs model.Results, found state.Verdict, wording Wording, failedStep model.Finding) model.VerdictContent {
	misses := found.Misses
	// A change that was halted explains its own misses. Only roles that are known to be in a wrong state are worth naming.
	if wording.Halted != "" {
		misses = knownRoleMisses(misses)
	}

	groups := groupMisses(misses)
	wrong, untouched, whyUnknown := describeMisses(groups, p)
	account := model.VerdictContent{
		Wrong:   wrong,
		Cause:   cmp.Or(wording.Cause, failedStep.Text, whyUnknown),
		Log:     lastLogError(rs, misses),
		Touched: describeTouched(p, found.Misses, wording, untouched),
	}
	// A cause that only repeats what is wrong is left out.
	if slices.ContainsFunc(misses, func(miss state.Miss) bool { return repeatsMiss(failedStep.Text, miss) }) {
		account.Cause = ""
	}

	switch {
	case wording.Halted != "":
		account.Wrong = append([]string{wording.Halted}, wrong...)
	case len(wrong) == 0:
		account.Wrong = []string{"Nothing was restarted"}
	default:
		// The summary then says that kato wrongly reported success.
		account.Claimed = groups[0].disprovesSuccess(p) && katoClaimedSuccess(p, rs)
	}

	return account
}

// knownRoleMisses picks, from the differences between a cluster and its desired state, the roles that are known to be in a wrong state.
// A role without a value couldn't be read.
func knownRoleMisses(misses []state.Miss) (known []state.Miss) {
	for _, miss := range misses {
		if miss.Desired.Subject.Kind == model.SubjectRole && miss.Found.Value != "" {
			known = append(known, miss)
		}
	}
	return known
}

// disprovesSuccess reports whether a group of similar problems after a run would prove kato wrong if kato reported success.
// An example is a patch that is still missing. A state that is unknown or still changing proves nothing.
func (g missGroup) disprovesSuccess(p model.Plan) bool {
	isCertain := g.Proven && g.Found.Value != "" && !g.silent()
	if !isCertain || g.Found.Moving {
		return false
	}

	// A role that went down by itself doesn't show that kato's report was wrong. A role that was never started does.
	wasNeverStarted := g.Found.Value == "stopped" && p.Action().Roles.OnlyStarts()
	if g.Desired.Value == "running" && !wasNeverStarted {
		return false
	}
	// If kato itself reported a failure, it claimed no success. Data can be left out of an import that did succeed.
	return g.Found.Value != probe.CommandFailed && g.Desired.Subject.Kind != SubjectRestored
}

// describeTouched returns the sentences that say what a failed run changed, and what it didn't. Some of them may be empty.
// misses lists the differences from the desired state. untouched contains the nodes on which the restart never began.
func describeTouched(p model.Plan, misses []state.Miss, wording Wording, untouched []string) (sentences []string) {
	// If the plan was about more than roles, and only roles are wrong now, the change itself worked, such as the installation of a patch.
	// An empty state misses everything, so its misses list all goals of the plan. Halted is set if the change didn't begin or continue.
	isOnlyAboutRoles := onlyRoles(state.State{}.Misses(p.Desired))
	changeWorked := wording.Halted == "" && onlyRoles(misses) && !isOnlyAboutRoles
	if changeWorked {
		sentences = append(sentences, prose.Capitalized(wording.Done))
	}

	if len(untouched) == 1 {
		sentences = append(sentences, untouched[0]+" wasn't touched")
	} else if len(untouched) > 1 {
		sentences = append(sentences, prose.UpToThree(untouched)+" weren't touched")
	}

	sentences = append(sentences, wording.Touched)
	if wording.Halted == "" {
		sentences = append(sentences, rolesRunningNote(p.Desired, misses))
	}
	return sentences
}

// repeatsMiss reports whether the reason why a run stopped between two steps only repeats that a role is in the wrong state.
// miss is a difference from the desired state, and the reason repeats it if it contains a clause like "dea on 10.0.0.12 is stopped".
func repeatsMiss(reason string, miss state.Miss) bool {
	if miss.Desired.Subject.Kind != model.SubjectRole || miss.Found.Value == "" {
		return false
	}

	clause := miss.Desired.Subject.String() + " is " + miss.Found.Value
	return strings.Contains(strings.ToLower(reason), strings.ToLower(clause))
}

// noteSideEffects adds remarks to a verdict on what a run changed without being asked to. It also names the steps in failedToo, which
// failed after the first failed step.
func noteSideEffects(v *model.Verdict, c model.Cluster, p model.Plan, now state.State, failedToo []string) {
	if len(failedToo) > 0 {
		v.AddRemark("These steps failed too: "+prose.List(failedToo), model.Advice{})
	}
	if started := rolesStartedUnasked(p, now); len(started) > 0 {
		v.Account.Remarks = append(v.Account.Remarks, "Started along, though stopped before: "+model.RoleWords(started))
	}

	// Besides lists the changes that the plan didn't ask for. An unreachable node that is already reported as a problem is left out.
	silent := silentNodes(v.Found.Misses)
	var sideEffects []state.Change
	for _, change := range v.Found.Besides {
		isReported := change.After == Unreachable && slices.Contains(silent, change.Subject.Node)
		if !isReported {
			sideEffects = append(sideEffects, change)
		}
	}
	if len(sideEffects) == 0 {
		return
	}

	var next model.Advice
	if slices.ContainsFunc(sideEffects, func(change state.Change) bool { return change.Subject.Kind == model.SubjectRole }) {
		next = model.OfferTo("see all roles", c.Command("status"))
	}
	v.AddRemark(state.Verdict{Besides: sideEffects}.Beyond(), next)
}

// silentNodes returns the nodes whose roles aren't confirmed to be in their desired state, because those nodes don't answer.
func silentNodes(misses []state.Miss) (nodes []string) {
	for _, group := range groupMisses(misses) {
		if group.silent() {
			nodes = append(nodes, group.nodes...)
		}
	}
	return nodes
}

// rolesStartedUnasked returns the roles that were stopped before the run and run now, although the plan wasn't about starting roles.
// Somebody may have stopped them on purpose.
func rolesStartedUnasked(p model.Plan, now state.State) (started []model.RoleOnNode) {
	if p.Action().Roles.OnlyStarts() {
		return nil
	}

	for _, goal := range p.Desired {
		subject := goal.Subject
		cameUp := p.Before[subject].Value == "stopped" && now[subject].Value == "running"
		if subject.Kind == model.SubjectRole && cameUp {
			started = append(started, model.RoleOnNode{Role: subject.Name, Node: subject.Node})
		}
	}
	return started
}

// onlyRoles reports whether a cluster differs from its desired state, and all those differences are about roles or their restart.
func onlyRoles(misses []state.Miss) bool {
	for _, miss := range misses {
		if kind := miss.Desired.Subject.Kind; kind != model.SubjectRole && kind != subjectRestart {
			return false
		}
	}
	return len(misses) > 0
}

// rolesRunningNote says that the roles run, if the plan demanded that and no role differs from its desired state. Otherwise it returns "".
// After a failure, this is what people ask first.
func rolesRunningNote(desired []state.Desired, misses []state.Miss) string {
	rolesShouldRun := slices.ContainsFunc(desired, func(goal state.Desired) bool {
		return goal.Subject.Kind == model.SubjectRole && goal.Value == "running"
	})
	missesRole := slices.ContainsFunc(misses, func(miss state.Miss) bool { return miss.Desired.Subject.Kind == model.SubjectRole })

	if !rolesShouldRun || missesRole {
		return ""
	}
	return "The roles are running"
}

// StepFailed reports whether a step that changes something ran and failed.
func StepFailed(p model.Plan, rs model.Results) bool {
	for _, step := range p.Steps {
		// Clean-up steps (Always) and reads (Repeatable) are not the change itself.
		if step.Always || step.Repeatable {
			continue
		}
		if result, ran := rs.Find(step.ResultKey(), step.Node); ran && failure.Occurred(result, failure.CleanExit) {
			return true
		}
	}
	return false
}

// missTable lists all differences between a cluster and its desired state in a table, for a verdict whose summary can't name them all.
func missTable(misses []state.Miss) string {
	var rows [][]string
	for _, miss := range misses {
		rows = append(rows, []string{miss.Desired.Subject.String(), miss.Found.String()})
	}
	return prose.Table(rows)
}
