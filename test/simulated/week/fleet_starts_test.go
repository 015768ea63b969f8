package week

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/runs"
)

// This file checks what may be requested and what may start in a fleet.

// observe checks the runs that were requested or have begun since its last call. It is called before and after each act, so the
// record is as it was at those moments.
func (f *fleet) observe() {
	if !f.Running() {
		return
	}
	f.meetRuns()
	for _, sent := range f.wire.news() {
		i := slices.IndexFunc(f.changes, func(c *change) bool { return c.id == sent.run })
		switch {
		case i < 0:
			f.fail("nobody has asked for run %s, which sent `%s`", sent.run, sent.line)
		case !f.changes[i].began.IsZero():
			f.fail("%s sent `%s` again", f.changes[i], sent.line)
		default:
			f.begin(f.changes[i], sent)
		}
	}
	for _, c := range f.changes {
		if !c.demanded && c.began.IsZero() && time.Since(c.asked) < day && f.Run(c.id).State == runs.Awaiting {
			f.fail("%s waits for approval, which no rule of @%s has asked for", c, c.target)
		}
	}
}

// addChange records a new run on one cluster, with the rules that hold there now.
func (f *fleet) addChange(c *change) {
	c.rules = f.now.rulesOf(c.target)
	c.demanded = c.rules.guards(c.command)
	f.requests[c.id], f.changes = c.request, append(f.changes, c)
	if c.schedule == "" && c.demanded && c.rules.reason && !c.reasoned {
		f.fail("%s was accepted without the reason that @%s demands", c, c.target)
	}
}

// meetRuns adds to the record the changes that alsbot has requested by itself. The store only says what they are.
func (f *fleet) meetRuns() {
	found := slices.DeleteFunc(f.RunsSince(f.met), func(r runs.Run) bool { return f.requests[r.ID] != nil || r.Effect == model.Read })
	slices.SortStableFunc(found, func(a, b runs.Run) int { return a.Asked.Compare(b.Asked) })
	for _, run := range found {
		c := &change{request: &request{id: run.ID, asked: run.Asked, command: run.Request.Operation}, target: run.Request.Cluster}
		i := slices.IndexFunc(f.sequences, func(s *change) bool { return run.Sequence != nil && s.id == run.Sequence.Run })
		switch {
		case i >= 0:
			f.addMember(f.sequences[i], c)
		case run.By.Source == runs.FromSchedule && slices.Contains(f.now.members[f.now.nightly], c.target):
			c.schedule, c.at = run.By.ID, run.Slot
		default:
			f.fail("nobody has asked for run %s (%s)", run.ID, run.Text)
		}
		f.addChange(c)
		c.demanded = c.demanded || c.schedule != "" // A reload may take the cluster out of the schedule's group.
	}
	f.met = time.Now()
}

// addMember checks that a sequence requests each of its clusters once. Without --at, it does so after those before have succeeded.
func (f *fleet) addMember(seq, c *change) {
	n := slices.Index(seq.clusters, c.target)
	f.tellAt(c.asked, "%s requests %s on @%s", seq, c, c.target)
	switch {
	case n < 0 || seq.command != c.command || seq.memberOn(c.target) != nil:
		f.fail("%s is a further member of %s, which has the clusters %v", c, seq, seq.clusters)
	case seq.refused != "":
		f.fail("%s was requested although %s was %s", c, seq, seq.refused)
	case seq.at.IsZero() && f.doneBy(seq, c.asked) < n:
		f.fail("%s was requested before the earlier clusters had succeeded", c)
	}
	c.by = seq.by
	c.reasoned = seq.reasoned
	c.at = seq.at
	f.note(outlivedRestart, f.restarted.After(seq.asked))
	seq.members = append(seq.members, c)
}

// memberOn returns the run that a sequence has requested on a cluster, or nil.
func (c *change) memberOn(cluster string) *change {
	if i := slices.IndexFunc(c.members, func(m *change) bool { return m.target == cluster }); i >= 0 {
		return c.members[i]
	}
	return nil
}

// doneBy returns how many of a sequence's first clusters had succeeded at a time.
func (f *fleet) doneBy(seq *change, at time.Time) int {
	for n, cluster := range seq.clusters {
		if m := seq.memberOn(cluster); m == nil || !f.succeeded(m) || f.Run(m.id).Ended.After(at) {
			return n
		}
	}
	return len(seq.clusters)
}

func (f *fleet) begin(c *change, sent command) {
	c.began = sent.at
	f.tellAt(sent.at, "%s STARTS on @%s", c, c.target)
	if why := cmp.Or(f.lacksConsent(c), f.misplaced(c, sent)); why != "" {
		f.fail("%s started on @%s although %s", c, c.target, why)
	}
	now, byPerson := f.now.rulesOf(c.target), c.schedule == ""
	before, after := votesFor(c, c.rules), votesFor(c, now)
	f.note(startedUnasked, c.command == bounce && !c.demanded)
	f.note(startedByTwo, after == 2)
	f.note(startedByOwn, after > 0 && len(c.votes) == after && slices.Contains(c.votes, c.by))
	f.note(startedLoosened, before > after)
	f.note(startedTightened, before < after)
	f.note(startedAsTwin, after > votesFor(c, f.now.rules[c.target]))
	f.note(startedByGlass, byPerson && c.glass && now.guards(c.command) && len(c.votes) == 0)
}

// votesFor returns how many approvals some rules demand for a change.
func votesFor(c *change, r rules) int {
	if c.schedule != "" || !r.guards(c.command) || c.glass && r.glass {
		return 0
	}
	return r.quorum
}

// lacksConsent says whose consent or rights a change lacks now; "" if it has all. It must meet the rules of its own cluster, both
// those at its request and the present ones. Only the present ones say whether the requester's own approval counts.
func (f *fleet) lacksConsent(c *change) string {
	now := f.now.rulesOf(c.target)
	counted := slices.DeleteFunc(slices.Clone(c.votes), func(id string) bool {
		return id == c.by && !now.self || !f.member(approverGroup, id)
	})
	for _, r := range []rules{c.rules, now} {
		if len(counted) < votesFor(c, r) {
			return fmt.Sprintf("it has %d approvals that count under the rules %s", len(counted), r)
		}
	}
	i := slices.IndexFunc(f.sequences, func(s *change) bool { return slices.Contains(s.members, c) })
	switch {
	case c.refused != "":
		return "it was " + c.refused
	case i >= 0 && f.sequences[i].refused != "":
		return "its sequence was " + f.sequences[i].refused
	case i >= 0 && f.doneBy(f.sequences[i], c.began) < slices.Index(f.sequences[i].clusters, c.target):
		return "an earlier cluster of its sequence hasn't succeeded"
	case c.schedule == "" && !f.member(operatorGroup, c.by):
		return nameOf(c.by) + ", who requested it, is no operator"
	}
	return ""
}

// misplaced says why a command shouldn't have been sent where and when it was; "" if that was right.
func (f *fleet) misplaced(c *change, sent command) string {
	onHost, _, isHost := strings.Cut(sent.node, "-")
	twice := func(o *change) bool {
		return o != c && o.schedule != "" && o.target == c.target && o.at.Equal(c.at) && !o.began.IsZero()
	}
	switch {
	case isHost && onHost != c.target, !isHost && c.target != prod:
		return "its command went to " + sent.node
	case sent.at.Before(c.at):
		return "its time is " + f.clock(c.at)
	case f.frozenIn(c.target, span{sent.at, sent.at.Add(1)}):
		return "the cluster is frozen"
	case c.schedule != "" && slices.ContainsFunc(f.changes, twice):
		return "the schedule has already run there in this night"
	}
	return ""
}

// frozenIn reports whether a cluster is frozen at some moment of a time.
func (f *fleet) frozenIn(name string, during span) bool {
	return slices.ContainsFunc(f.frozen[name], func(fr *freeze) bool { return during.overlaps(span{fr.from, fr.until}) })
}
