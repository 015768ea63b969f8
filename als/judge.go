package als

import (
	"maps"
	"slices"
	"strings"

	"alsbot/als/state"
	"alsbot/backups"
)

// The verdict on every operation that says what it wants. No such operation has a judge of its own.

// ending is what an operation adds to the verdict.
type ending struct {
	done   string       // what has worked if all is as wanted, without a full stop
	more   string       // said of it then
	report string       // below it
	next   Advice       // what to do then
	again  Advice       // what to do if it hasn't worked
	idle   bool         // kato said that there was nothing to do
	wants  []state.Want // what only the steps could tell
	// told is true if the wants say already what went wrong in a step.
	told     bool
	concern  bool              // not all is well, though it has worked
	archives []backups.Archive // news of archives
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

// judged returns the Judge of an operation whose plan has wants: a new reading is held against them. end may add
// to the reading what only this operation can tell.
func judged(end func(r Request, c Cluster, p Plan, rs Results, now state.State) ending) func(Request, Cluster, Plan, Results) Verdict {
	return func(r Request, c Cluster, p Plan, rs Results) Verdict {
		if p.Wants == nil {
			p = withEarlierWants(r, c, p)
		}
		now := c.read(rs, readingAfter, p.Wants)
		p.Before = maps.Clone(p.Before)
		noteGone(p.Before, now)
		end := end(r, c, p, rs, now)
		p.Wants = slices.Concat(p.Wants, end.wants)
		if end.idle {
			p.Wants = asBefore(p.Wants)
		}
		v := verdictOf(c, p, now, state.Judge(p.Before, now, p.Wants, p.broken(rs)), end)
		if !end.told {
			v = v.withTrouble(p, rs)
		}
		if v.Outcome == Succeeded && !v.Idle && !v.Concern {
			v.Next = v.Next.Or(wayBack(r, c, p))
		}
		if last := c.History.Backup; p.Restore > 0 && last != nil && last.Run != r.Arg(0) && !v.Idle {
			v.Next = v.Next.And(Advise("The way back is backup %s. %s", last.Run, restoreWords(p)))
		}
		return v
	}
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

// verdictOf renders what was found, for people and for monitoring.
func verdictOf(c Cluster, p Plan, now state.State, found state.Verdict, end ending) Verdict {
	v := Verdict{Found: found, Outcome: Outcome(found.Outcome()), Summary: capitalized(found.Sentence(end.done)), Next: end.next,
		Report: missTable(found.Misses),
		Whole:  !end.told || len(found.Misses) == 0, Concern: end.concern || len(found.Besides) > 0, Archives: end.archives}
	if started := startedAlong(p, now); len(started) > 0 {
		v.Summary += " Started along, though stopped before: " + pairWords(started) + "."
	}
	if slices.ContainsFunc(found.Besides, func(c state.Change) bool { return c.Subject.Kind == factRole }) {
		v.Next = v.Next.And(offer("To see all roles, type %s.", c.command("status")))
	}
	if found.Moving() {
		v.Outcome, v.Unseen = Waiting, found.Outcome() == state.Unconfirmed
	}
	if len(found.Misses) > 0 {
		v.Summary += rolesAsWell(p.Wants, found.Misses)
		v.Next = remedy(c, found.Misses).And(end.again)
	}
	if onlyRoles(found.Misses) && !onlyRoles(state.State{}.Misses(p.Wants)) { // the rest has worked
		v.Summary, v.Next = end.done+". But "+found.Missing()+"."+found.Beyond(), remedy(c, found.Misses).Or(end.again)
	}
	if len(end.archives) > 0 {
		v.Data.Files = end.archives[0].Files
	}
	if len(found.Misses) == 0 {
		v.Summary += end.more
		v.Report = end.report
	}
	if v.Idle = end.idle && v.Outcome == Succeeded && len(p.Before.Changes(now, nil)) == 0; v.Idle {
		v.Summary = "Nothing to do: " + v.Summary
	}
	if versions := versionsOf(now, p.Wants); len(versions) == 1 && versions[0] != katoGone && v.Outcome != Waiting {
		v.Data.Version = strings.TrimPrefix(versions[0], "ALS ")
	}
	return v
}

// startedAlong returns the roles that run as wanted, and had been stopped: somebody may have had a reason.
func startedAlong(p Plan, now state.State) (started []roleOn) {
	for _, w := range p.Wants {
		if on := w.Subject; on.Kind == factRole && !onlyStarts(p.Operation) && p.Before[on].Value == "stopped" && now[on].Value == "running" {
			started = append(started, roleOn{on.Name, on.Node})
		}
	}
	return started
}

func onlyRoles(misses []state.Miss) bool {
	other := func(m state.Miss) bool { return m.Want.Subject.Kind != factRole && m.Want.Subject != restartOf("") }
	return len(misses) > 0 && !slices.ContainsFunc(misses, other)
}

// rolesAsWell says that the roles run, which matters most when something else has failed.
func rolesAsWell(wants []state.Want, misses []state.Miss) string {
	role := func(w state.Want) bool { return w.Subject.Kind == factRole }
	if slices.ContainsFunc(misses, func(m state.Miss) bool { return role(m.Want) }) ||
		!slices.ContainsFunc(wants, func(w state.Want) bool { return role(w) && w.Value == "running" }) {
		return ""
	}
	return " The roles are running."
}

// broken reports whether a step that changes something has failed.
func (p Plan) broken(rs Results) bool {
	return slices.ContainsFunc(p.Steps, func(s Step) bool {
		r, ran := rs.Find(s.ResultKey(), s.Node)
		_, bad := trouble(r)
		return ran && bad && !s.Always && !s.Repeatable
	})
}

// withTrouble adds what went wrong in a step, whatever came of it.
func (v Verdict) withTrouble(p Plan, rs Results) Verdict {
	if f, bad := badSteps(p, rs); bad {
		v.Summary += " But " + f.Text + "."
		v.Whole, v.Concern, v.Next = false, true, f.Fix.And(v.Next)
	}
	return v
}

// missTable shows what the summary has no room for.
func missTable(misses []state.Miss) string {
	if len(misses) < 3 {
		return ""
	}
	var rows [][]string
	for _, m := range misses {
		rows = append(rows, []string{m.Want.Subject.String(), m.Found.String()})
	}
	return table(rows)
}

// remedy says what to type for what is missing.
func remedy(c Cluster, misses []state.Miss) (next Advice) {
	var silent []roleOn
	roles := map[string][]roleOn{}
	for _, m := range misses {
		switch subject := m.Want.Subject; {
		case subject.Kind == factRole:
			on := roleOn{subject.Name, subject.Node}
			roles[m.Want.Value] = append(roles[m.Want.Value], on)
			if m.Found.Value == factSilent || m.Found.Unread != "" {
				silent = append(silent, on)
			}
		case subject.Kind == factMode && m.Found.Value != "":
			next = offer("To turn maintenance mode "+m.Want.Value+", type %s.", c.command("maintenance", m.Want.Value))
		case subject.Kind == factMode:
			next = offer("To check, type %s.", c.command("maintenance", "status"))
		case m.Found.Value == katoGone:
			return fixVanished
		}
	}
	for _, turn := range [][2]string{{"running", opStartName}, {"stopped", opStopName}} {
		pairs := roles[turn[0]]
		if len(pairs) == 0 {
			continue
		}
		commands := turnCommands(c, turn[1], pairs)
		if len(silent) > 0 {
			next = next.And(offer("Check the connection to "+list(nodesOf(silent))+", then type %s.", commands...))
			continue
		}
		next = next.And(seeWhy(c, pairs[0])).And(offer("Then type %s.", commands...))
	}
	return next
}
