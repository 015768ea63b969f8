package als

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"alsbot/als/state"
	"alsbot/backups"
)

// The verdict on every operation that says what it wants. No such operation has a judge of its own.

// ending is what an operation knows of a run beyond the common reading of the cluster. It is data for the verdict.
type ending struct {
	facts   state.State     // facts that only the operation can tell; they replace the reading's
	wants   []state.Want    // wants that were unknown until the steps had run
	moot    []state.Subject // wants that say nothing, since another miss explains them or their subject is harmless
	besides []state.Change  // changes that nobody asked for, and that no two readings show
	idle    bool            // kato said that there was nothing to do

	done   string // what has worked if all is as wanted, without a full stop
	more   string // said of it then
	report string // below it
	next   Advice // what to do then

	halted  string // why the change didn't begin or go on. The run has failed then, and only missed roles are told besides.
	touched string // what a run that hasn't worked has and hasn't touched
	again   Advice // what to do then, if no role and no mode needs attention first
	cause   string // why it hasn't worked, if the operation knows that better than a step's end says it
	told    bool   // the ending says already what went wrong in a step

	remarks  []string          // whatever the outcome
	concern  bool              // not all is well, though it has worked
	archives []backups.Archive // news of archives
	news     bool              // the cluster's channel has to hear of them
}

// want makes the plan one that is judged by what it wants. It has nothing to do if all of that is so
// already.
func (p *Plan) want(c Cluster, rs Results, already string, wants ...state.Want) {
	p.Wants = wants
	found := p.Before
	p.Before = c.read(rs, readingBefore, wants)
	maps.Copy(p.Before, found)
	if len(p.Before.Misses(wants)) == 0 {
		p.Nothing = already
	}
}

// note keeps what else the checks have found for the verdict. The digest doesn't cover it.
func (p *Plan) note(kind, value string) {
	if p.Before == nil {
		p.Before = state.State{}
	}
	if value != "" {
		p.Before[state.Subject{Kind: kind}] = state.Fact{Value: value}
	}
}

func (p Plan) noted(kind string) string { return p.Before[state.Subject{Kind: kind}].Value }

// roleWants wants roles to be "running", or "stopped".
func roleWants(pairs []roleOn, value string) (wants []state.Want) {
	for _, on := range pairs {
		wants = append(wants, state.Want{Subject: on.subject(), Value: value})
	}
	return wants
}

// judged returns the Judge of an operation whose plan has wants: a new reading is held against them. end gets that reading,
// and must not change it.
func judged(end func(r Request, c Cluster, p Plan, rs Results, now state.State) ending) func(Request, Cluster, Plan, Results) Verdict {
	return func(r Request, c Cluster, p Plan, rs Results) Verdict {
		if p.Wants == nil {
			p = withEarlierWants(r, c, p)
		}
		now := c.read(rs, readingAfter, p.Wants)
		noteGone(p.Before, now)
		end := end(r, c, p, rs, now)
		now = with(now, end.facts)
		p.Wants = slices.Concat(p.Wants, end.wants)
		if end.idle {
			p.Wants = asBefore(p.Wants)
		}
		found := state.Judge(p.Before, now, p.Wants, p.broken(rs))
		found.Misses = slices.DeleteFunc(found.Misses, func(m state.Miss) bool { return slices.Contains(end.moot, m.Want.Subject) })
		found.Besides = append(found.Besides, end.besides...)
		slices.SortFunc(found.Besides, func(a, b state.Change) int { return cmp.Compare(a.Subject.String(), b.Subject.String()) })
		v := verdictOf(c, p, rs, now, found, end)
		if v.Outcome == Succeeded && !v.Idle && !v.Concern {
			v.Next = v.Next.Or(wayBack(r, c, p))
		}
		if last := c.History.Backup; p.Restore > 0 && last != nil && last.Run != r.Arg(0) && !v.Idle {
			v.Next = v.Next.And(Advise("The way back is backup %s. %s", last.Run, restoreWords(p)))
		}
		return v.written()
	}
}

// with returns a state with some more facts.
func with(s, facts state.State) state.State {
	s = maps.Clone(s)
	maps.Copy(s, facts)
	return s
}

// noteGone notes the roles that kato's status had before a run and no longer has.
func noteGone(before, now state.State) {
	if _, read := now[state.Subject{Kind: factUnlisted}]; !read {
		return
	}
	for subject, was := range before {
		if _, has := now[subject]; subject.Kind == factRole && was.Value != "" && !has {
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
func verdictOf(c Cluster, p Plan, rs Results, now state.State, found state.Verdict, end ending) Verdict {
	v := Verdict{Found: found, Outcome: Outcome(found.Outcome()), Concern: end.concern, Archives: end.archives, News: end.news}
	switch {
	case end.halted != "":
		v.Outcome = Failed
	case found.Moving():
		v.Outcome, v.Unseen = Waiting, found.Outcome() == state.Unconfirmed
	}
	step, others, bad := stepFailure(p, rs)
	if v.Whole = !bad && (!end.told || v.Outcome == Succeeded); end.told {
		step, others = Finding{}, nil
	}
	if v.Outcome == Succeeded {
		v.Idle = end.idle && len(p.Before.Changes(now, nil)) == 0
		v.account.result = map[bool]string{true: "Nothing to do: "}[v.Idle] + capitalized(end.done) + "." + end.more
		v.account.cause, v.Concern = step.Text, v.Concern || step.Text != ""
		v.Report, v.Next = end.report, step.Fix.And(end.next)
	} else {
		v.account = failureOf(p, rs, found, end, step)
		v.Next = step.Fix.And(nextStep(c, found.Misses, end))
		if len(v.account.wrong) > wrongMost {
			v.Report = missTable(found.Misses)
		}
	}
	v.noteBesides(c, p, now, others)
	v.account.remarks = append(v.account.remarks, end.remarks...)
	if len(end.archives) > 0 {
		v.Data.Files = end.archives[0].Files
	}
	if versions := versionsOf(now, p.Wants); len(versions) == 1 && versions[0] != katoGone && v.Outcome != Waiting {
		v.Data.Version = strings.TrimPrefix(versions[0], "ALS ")
	}
	return v
}

// failureOf returns the account of a run that hasn't brought about all that was wanted.
func failureOf(p Plan, rs Results, found state.Verdict, end ending, step Finding) account {
	misses := found.Misses
	if end.halted != "" {
		misses = slices.DeleteFunc(slices.Clone(misses), func(m state.Miss) bool { return m.Want.Subject.Kind != factRole || m.Found.Value == "" })
	}
	groups := groupMisses(misses)
	wrong, untouched, unread := told(groups, p)
	a := account{wrong: wrong, cause: cmp.Or(end.cause, step.Text, unread), log: fallenLog(rs, misses)}
	if slices.ContainsFunc(misses, func(m state.Miss) bool { return repeats(step.Text, m) }) {
		a.cause = ""
	}
	switch {
	case end.halted != "":
		a.wrong = append([]string{end.halted}, wrong...)
	case len(wrong) == 0:
		a.wrong = []string{"Nothing was restarted"}
	case groups[0].Proven && groups[0].Found.Value != "" && !groups[0].silent() && !groups[0].Found.Moving:
		fell := groups[0].Want.Value == "running" && (groups[0].Found.Value != "stopped" || !p.roleAction().OnlyStarts())
		a.claimed = !fell && groups[0].Found.Value != commandFailed && groups[0].Want.Subject.Kind != factRestored && katoClaimedSuccess(p, rs)
	}
	if end.halted == "" && onlyRoles(found.Misses) && !onlyRoles(state.State{}.Misses(p.Wants)) { // The rest has worked.
		a.touched = append(a.touched, capitalized(end.done))
	}
	if len(untouched) == 1 {
		a.touched = append(a.touched, untouched[0]+" wasn't touched")
	} else if len(untouched) > 1 {
		a.touched = append(a.touched, upToThree(untouched)+" weren't touched")
	}
	a.touched = append(a.touched, end.touched)
	if end.halted == "" {
		a.touched = append(a.touched, rolesAsWell(p.Wants, found.Misses))
	}
	return a
}

// repeats reports whether the reason why a run stopped between two steps is only that a role is in the state of a miss.
func repeats(reason string, m state.Miss) bool {
	return m.Want.Subject.Kind == factRole && m.Found.Value != "" &&
		strings.Contains(strings.ToLower(reason), strings.ToLower(m.Want.Subject.String()+" is "+m.Found.Value))
}

// noteBesides remarks on what a run has changed without being asked to, and on further steps that failed.
func (v *Verdict) noteBesides(c Cluster, p Plan, now state.State, failedToo []string) {
	if len(failedToo) > 0 {
		v.remark("These steps failed too: "+list(failedToo), Advice{})
	}
	if started := startedAlong(p, now); len(started) > 0 {
		v.account.remarks = append(v.account.remarks, "Started along, though stopped before: "+pairWords(started))
	}
	besides := slices.DeleteFunc(slices.Clone(v.Found.Besides), func(change state.Change) bool { // An unreachable node is said once.
		return change.After == factSilent && slices.ContainsFunc(groupMisses(v.Found.Misses), func(g missGroup) bool {
			return g.silent() && slices.Contains(g.nodes, change.Subject.Node)
		})
	})
	next := Advice{}
	if slices.ContainsFunc(besides, func(c state.Change) bool { return c.Subject.Kind == factRole }) {
		next = offer("To see all roles, type %s.", c.command("status"))
	}
	if len(besides) > 0 {
		v.remark(state.Verdict{Besides: besides}.Beyond(), next)
	}
}

// startedAlong returns the roles that run as wanted, and had been stopped: somebody may have had a reason.
func startedAlong(p Plan, now state.State) (started []roleOn) {
	for _, w := range p.Wants {
		if on := w.Subject; on.Kind == factRole && !p.roleAction().OnlyStarts() && p.Before[on].Value == "stopped" && now[on].Value == "running" {
			started = append(started, roleOn{on.Name, on.Node})
		}
	}
	return started
}

func onlyRoles(misses []state.Miss) bool {
	other := func(m state.Miss) bool { return m.Want.Subject.Kind != factRole && m.Want.Subject.Kind != factRestart }
	return len(misses) > 0 && !slices.ContainsFunc(misses, other)
}

// rolesAsWell says that the roles run, which matters most when something else has failed.
func rolesAsWell(wants []state.Want, misses []state.Miss) string {
	role := func(w state.Want) bool { return w.Subject.Kind == factRole }
	if slices.ContainsFunc(misses, func(m state.Miss) bool { return role(m.Want) }) ||
		!slices.ContainsFunc(wants, func(w state.Want) bool { return role(w) && w.Value == "running" }) {
		return ""
	}
	return "The roles are running"
}

// broken reports whether a step that changes something has failed.
func (p Plan) broken(rs Results) bool {
	return slices.ContainsFunc(p.Steps, func(s Step) bool {
		r, ran := rs.Find(s.ResultKey(), s.Node)
		bad := hasFailed(r, cleanExit)
		return ran && bad && !s.Always && !s.Repeatable
	})
}

// missTable shows what the summary has no room for.
func missTable(misses []state.Miss) string {
	var rows [][]string
	for _, m := range misses {
		rows = append(rows, []string{m.Want.Subject.String(), m.Found.String()})
	}
	return table(rows)
}

// nextStep returns the one thing to do after a failure. A role that is down, or a mode that is left on, comes before another try.
func nextStep(c Cluster, misses []state.Miss, end ending) Advice {
	if end.halted != "" {
		return end.again
	}
	var silent []string
	var mode Advice
	roles := map[string][]roleOn{}
	for _, m := range misses {
		switch subject := m.Want.Subject; {
		case m.Found.Value == katoGone:
			return fixVanished
		case (missGroup{Miss: m}).silent():
			silent = append(silent, subject.Node)
		case (missGroup{Miss: m}).followsRoleList() && slices.ContainsFunc(groupMisses(misses), missGroup.isRoleList):
		case subject.Kind == factRole:
			wanted := map[bool]string{true: m.Want.Value}[m.Found.Value != ""]
			roles[wanted] = append(roles[wanted], roleOn{subject.Name, subject.Node})
		case subject.Kind == factMode && m.Found.Value != "":
			mode = offer("To turn maintenance mode "+m.Want.Value+", type %s.", c.command("maintenance", m.Want.Value))
		case subject.Kind == factMode:
			mode = offer("To check, type %s.", c.command("maintenance", "status"))
		}
	}
	switch down := roles["running"]; {
	case len(silent) > 0:
		return offer("Check the connection to "+upToThree(unique(silent))+", then type %s.", c.command("status")).And(mode)
	case len(down) > 0:
		start, logs := turnCommands(c, "start", down), logsOf(c, down[0])
		return Advise("Type %s, or first %s to see why.", start, logs).offering(append(start, logs)...).And(mode)
	case len(roles["stopped"]) > 0:
		return offer("To try again, type %s.", turnCommands(c, "stop", roles["stopped"])...)
	case len(roles[""]) > 0 && onlyRoles(misses):
		return offer("To check, type %s.", c.command("status"))
	}
	return mode.Or(end.again).Or(ReadOutput)
}
