// Package judge decides whether a run has worked. It turns the results of probes into a state of the cluster, compares that
// state with the wants of the plan, and writes the verdict.
package judge

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"alsbot/als/internal/failure"
	"alsbot/als/internal/impact"
	"alsbot/als/internal/kernel"
	"alsbot/als/internal/probe"
	"alsbot/als/internal/prose"
	"alsbot/als/state"
	"alsbot/backups"
)

// The verdict on every operation that says what it wants. No such operation has a judge of its own.

// Wording is what an operation knows of a run beyond the common reading of the cluster. It is data for the verdict.
type Wording struct {
	Facts   state.State     // facts that only the operation can tell; they replace the reading's
	Wants   []state.Want    // wants that were unknown until the steps had run
	Moot    []state.Subject // wants that say nothing, since another miss explains them or their subject is harmless
	Besides []state.Change  // changes that nobody asked for, and that no two readings show
	Idle    bool            // kato said that there was nothing to do

	Done   string        // what has worked if all is as wanted, without a full stop
	More   string        // said of it then
	Report string        // below it
	Next   kernel.Advice // what to do then

	Halted  string        // why the change didn't begin or go on. The run has failed then, and only missed roles are told besides.
	Touched string        // what a run that hasn't worked has and hasn't touched
	Again   kernel.Advice // what to do then, if no role and no mode needs attention first
	Cause   string        // why it hasn't worked, if the operation knows that better than a step's end says it
	Told    bool          // the ending says already what went wrong in a step

	Remarks  []string          // whatever the outcome
	Concern  bool              // not all is well, though it has worked
	Archives []backups.Archive // News of archives
	News     bool              // the cluster's channel has to hear of them
}

// SetWants makes the plan one that is judged by what it wants. It has nothing to do if all of that is so
// already.
func SetWants(p *kernel.Plan, c kernel.Cluster, rs kernel.Results, already string, wants ...state.Want) {
	p.Wants = wants
	found := p.Before
	p.Before = ReadState(c, rs, ReadingBefore, wants)
	maps.Copy(p.Before, found)
	if len(p.Before.Misses(wants)) == 0 {
		p.Nothing = already
	}
}

// RoleWants wants roles to be "running", or "stopped".
func RoleWants(pairs []kernel.RoleOnNode, value string) (wants []state.Want) {
	for _, on := range pairs {
		wants = append(wants, state.Want{Subject: on.Subject(), Value: value})
	}
	return wants
}

// ByWants returns the Judge of an operation whose plan has wants: a new reading is held against them. end gets that reading,
// and must not change it.
func ByWants(end func(r kernel.Request, c kernel.Cluster, p kernel.Plan, rs kernel.Results, now state.State) Wording) func(kernel.Request,
	kernel.Cluster, kernel.Plan, kernel.Results) kernel.Verdict {
	return func(r kernel.Request, c kernel.Cluster, p kernel.Plan, rs kernel.Results) kernel.Verdict {
		if p.Wants == nil {
			p = withEarlierWants(r, c, p)
		}
		now := ReadState(c, rs, ReadingAfter, p.Wants)
		noteGone(p.Before, now)
		end := end(r, c, p, rs, now)
		now = WithFacts(now, end.Facts)
		p.Wants = slices.Concat(p.Wants, end.Wants)
		if end.Idle {
			p.Wants = asBefore(p.Wants)
		}
		found := state.Judge(p.Before, now, p.Wants, StepFailed(p, rs))
		found.Misses = slices.DeleteFunc(found.Misses, func(m state.Miss) bool { return slices.Contains(end.Moot, m.Want.Subject) })
		found.Besides = append(found.Besides, end.Besides...)
		slices.SortFunc(found.Besides, func(a, b state.Change) int { return cmp.Compare(a.Subject.String(), b.Subject.String()) })
		v := verdictOf(c, p, rs, now, found, end)
		if v.Outcome == kernel.Succeeded && !v.Idle && !v.Concern {
			v.Next = v.Next.Or(wayBack(r, c, p))
		}
		if last := c.History.Backup; p.Restore > 0 && last != nil && last.Run != r.Arg(0) && !v.Idle {
			v.Next = v.Next.And(kernel.Advise("The way back is backup %s. %s", last.Run, impact.RestoreWords(p)))
		}
		return v.WithSummary()
	}
}

// WithFacts returns a state with some more facts.
func WithFacts(s, facts state.State) state.State {
	s = maps.Clone(s)
	maps.Copy(s, facts)
	return s
}

// noteGone notes the roles that kato's status had before a run and no longer has.
func noteGone(before, now state.State) {
	if _, read := now[state.Subject{Kind: SubjectUnlisted}]; !read {
		return
	}
	for subject, was := range before {
		if _, has := now[subject]; subject.Kind == kernel.SubjectRole && was.Value != "" && !has {
			now[subject] = state.Fact{Value: "missing from kato's status"}
		}
	}
}

// asBefore is content with the versions of before.
func asBefore(wants []state.Want) []state.Want {
	wants = slices.Clone(wants)
	for i := range wants {
		if wants[i].Relation == state.Above {
			wants[i].Relation = state.AtLeast
		}
	}
	return wants
}

// verdictOf returns the verdict on what was found, with its account.
func verdictOf(c kernel.Cluster, p kernel.Plan, rs kernel.Results, now state.State, found state.Verdict, end Wording) kernel.Verdict {
	v := kernel.Verdict{Found: found, Outcome: kernel.Outcome(found.Outcome()), Concern: end.Concern, Archives: end.Archives, News: end.News}
	switch {
	case end.Halted != "":
		v.Outcome = kernel.Failed
	case found.Moving():
		v.Outcome, v.Unseen = kernel.Waiting, found.Outcome() == state.Unconfirmed
	}
	step, others, bad := stepFailure(p, rs)
	if v.Whole = !bad && (!end.Told || v.Outcome == kernel.Succeeded); end.Told {
		step, others = kernel.Finding{}, nil
	}
	if v.Outcome == kernel.Succeeded {
		v.Idle = end.Idle && len(p.Before.Changes(now, nil)) == 0
		v.Account.Result = map[bool]string{true: "Nothing to do: "}[v.Idle] + prose.Capitalized(end.Done) + "." + end.More
		v.Account.Cause, v.Concern = step.Text, v.Concern || step.Text != ""
		v.Report, v.Next = end.Report, step.Fix.And(end.Next)
	} else {
		v.Account = failureOf(p, rs, found, end, step)
		v.Next = step.Fix.And(nextStep(c, found.Misses, end))
		if len(v.Account.Wrong) > kernel.MaxProblems {
			v.Report = missTable(found.Misses)
		}
	}
	noteBesides(&v, c, p, now, others)
	v.Account.Remarks = append(v.Account.Remarks, end.Remarks...)
	if len(end.Archives) > 0 {
		v.Data.Files = end.Archives[0].Files
	}
	if versions := versionsOf(now, p.Wants); len(versions) == 1 && versions[0] != katoGone && v.Outcome != kernel.Waiting {
		v.Data.Version = strings.TrimPrefix(versions[0], "ALS ")
	}
	return v
}

// failureOf returns the account of a run that hasn't brought about all that was wanted.
func failureOf(p kernel.Plan, rs kernel.Results, found state.Verdict, end Wording, step kernel.Finding) kernel.Account {
	misses := found.Misses
	if end.Halted != "" {
		misses = slices.DeleteFunc(slices.Clone(misses), func(m state.Miss) bool {
			return m.Want.Subject.Kind != kernel.SubjectRole || m.Found.Value == ""
		})
	}
	groups := groupMisses(misses)
	wrong, untouched, unread := told(groups, p)
	a := kernel.Account{Wrong: wrong, Cause: cmp.Or(end.Cause, step.Text, unread), Log: fallenLog(rs, misses)}
	if slices.ContainsFunc(misses, func(m state.Miss) bool { return repeats(step.Text, m) }) {
		a.Cause = ""
	}
	switch {
	case end.Halted != "":
		a.Wrong = append([]string{end.Halted}, wrong...)
	case len(wrong) == 0:
		a.Wrong = []string{"Nothing was restarted"}
	case groups[0].Proven && groups[0].Found.Value != "" && !groups[0].silent() && !groups[0].Found.Moving:
		fell := groups[0].Want.Value == "running" && (groups[0].Found.Value != "stopped" || !p.RoleAction().OnlyStarts())
		a.Claimed = !fell && groups[0].Found.Value != probe.CommandFailed && groups[0].Want.Subject.Kind != SubjectRestored &&
			katoClaimedSuccess(p, rs)
	}
	if end.Halted == "" && onlyRoles(found.Misses) && !onlyRoles(state.State{}.Misses(p.Wants)) { // The rest has worked.
		a.Touched = append(a.Touched, prose.Capitalized(end.Done))
	}
	if len(untouched) == 1 {
		a.Touched = append(a.Touched, untouched[0]+" wasn't touched")
	} else if len(untouched) > 1 {
		a.Touched = append(a.Touched, prose.UpToThree(untouched)+" weren't touched")
	}
	a.Touched = append(a.Touched, end.Touched)
	if end.Halted == "" {
		a.Touched = append(a.Touched, rolesAsWell(p.Wants, found.Misses))
	}
	return a
}

// repeats reports whether the reason why a run stopped between two steps is only that a role is in the state of a miss.
func repeats(reason string, m state.Miss) bool {
	return m.Want.Subject.Kind == kernel.SubjectRole && m.Found.Value != "" &&
		strings.Contains(strings.ToLower(reason), strings.ToLower(m.Want.Subject.String()+" is "+m.Found.Value))
}

// noteBesides remarks on what a run has changed without being asked to, and on further steps that failed.
func noteBesides(v *kernel.Verdict, c kernel.Cluster, p kernel.Plan, now state.State, failedToo []string) {
	if len(failedToo) > 0 {
		v.AddRemark("These steps failed too: "+prose.List(failedToo), kernel.Advice{})
	}
	if started := startedAlong(p, now); len(started) > 0 {
		v.Account.Remarks = append(v.Account.Remarks, "Started along, though stopped before: "+kernel.RoleWords(started))
	}
	besides := slices.DeleteFunc(slices.Clone(v.Found.Besides), func(change state.Change) bool { // An unreachable node is said once.
		return change.After == Unreachable && slices.ContainsFunc(groupMisses(v.Found.Misses), func(g missGroup) bool {
			return g.silent() && slices.Contains(g.nodes, change.Subject.Node)
		})
	})
	next := kernel.Advice{}
	if slices.ContainsFunc(besides, func(c state.Change) bool { return c.Subject.Kind == kernel.SubjectRole }) {
		next = kernel.Offer("To see all roles, type %s.", c.Command("status"))
	}
	if len(besides) > 0 {
		v.AddRemark(state.Verdict{Besides: besides}.Beyond(), next)
	}
}

// startedAlong returns the roles that run as wanted, and had been stopped: somebody may have had a reason.
func startedAlong(p kernel.Plan, now state.State) (started []kernel.RoleOnNode) {
	for _, w := range p.Wants {
		if on := w.Subject; on.Kind == kernel.SubjectRole && !p.RoleAction().OnlyStarts() && p.Before[on].Value == "stopped" &&
			now[on].Value == "running" {
			started = append(started, kernel.RoleOnNode{Role: on.Name, Node: on.Node})
		}
	}
	return started
}

func onlyRoles(misses []state.Miss) bool {
	other := func(m state.Miss) bool {
		return m.Want.Subject.Kind != kernel.SubjectRole && m.Want.Subject.Kind != factRestart
	}
	return len(misses) > 0 && !slices.ContainsFunc(misses, other)
}

// rolesAsWell says that the roles run, which matters most when something else has failed.
func rolesAsWell(wants []state.Want, misses []state.Miss) string {
	role := func(w state.Want) bool { return w.Subject.Kind == kernel.SubjectRole }
	if slices.ContainsFunc(misses, func(m state.Miss) bool { return role(m.Want) }) ||
		!slices.ContainsFunc(wants, func(w state.Want) bool { return role(w) && w.Value == "running" }) {
		return ""
	}
	return "The roles are running"
}

// StepFailed reports whether a step that changes something has failed.
func StepFailed(p kernel.Plan, rs kernel.Results) bool {
	return slices.ContainsFunc(p.Steps, func(s kernel.Step) bool {
		r, ran := rs.Find(s.ResultKey(), s.Node)
		bad := failure.Occurred(r, failure.CleanExit)
		return ran && bad && !s.Always && !s.Repeatable
	})
}

// missTable shows what the summary has no room for.
func missTable(misses []state.Miss) string {
	var rows [][]string
	for _, m := range misses {
		rows = append(rows, []string{m.Want.Subject.String(), m.Found.String()})
	}
	return prose.Table(rows)
}
