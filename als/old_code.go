package als

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"alsbot/als/kato"
)

// After --no-restart the roles still run the code from before the patch. alsbot remembers which roles these are, until
// it or, by kato's history, somebody else has restarted them.

// katoCommand is an entry of the history, as far as it matters to roles.
type katoCommand struct {
	words []string // without kato and the options
	node  string   // the one node that it works on; "" is all
}

// onlyPrepares matches an upgrade that changes no version.
var onlyPrepares = regexp.MustCompile(`--(status|download-only|prepare)`)

func readCommand(a kato.Action) katoCommand {
	var k katoCommand
	fields := strings.Fields(a.Command)
	all := false
	for i := 1; i < len(fields); i++ {
		if ip, ok := strings.CutPrefix(fields[i], "--node="); ok && kato.IsIP(ip) {
			k.node = ip
			continue
		}
		next := ""
		if i+1 < len(fields) {
			next = fields[i+1]
		}
		switch w := fields[i]; {
		case (w == "--node" || w == "-n") && kato.IsIP(next):
			k.node = next
			i++
		case w == "--local", w == "--only-this-node":
			k.node = a.Node
		case w == "--all", w == "-a", w == "--cluster":
			all = true
		case !strings.HasPrefix(w, "-"):
			k.words = append(k.words, w)
		}
	}
	// Without --node, kato restarts, stops or removes the roles of the node on which it
	// runs.
	if !all && k.node == "" && k.is("restart", "stop", "role") && kato.IsIP(a.Node) {
		k.node = a.Node
	}
	return k
}

// is reports whether the command's first word is one of the words.
func (k katoCommand) is(words ...string) bool {
	return len(k.words) > 0 && slices.Contains(words, k.words[0])
}

// oldCode follows kato's history and keeps the roles that still run the code
// from before a patch.
type oldCode struct {
	core  string // as the history names it
	roles []roleOn
}

// follow takes the next entry of the history into account.
func (o *oldCode) follow(a kato.Action) {
	k := readCommand(a)
	// A node that isn't the core speaks only for itself.
	may := func(p roleOn) bool { return a.Node == "" || a.Node == o.core || a.Node == p.Node }
	switch {
	case !strings.EqualFold(a.Status, "succeeded"):
	case k.is("restart", "stop"), len(k.words) > 2 && k.is("role") && k.words[1] == "remove":
		o.roles = slices.DeleteFunc(o.roles, func(p roleOn) bool { return may(p) && k.turns(p) })
	case len(k.words) > 1 && (k.words[1] == "import" || k.words[1] == "upgrade" && !onlyPrepares.MatchString(a.Command)): // of all roles
		o.roles = slices.DeleteFunc(o.roles, func(p roleOn) bool { return may(p) && k.touches(p.Node) })
	}
}

// touches reports whether the command works on a node.
func (k katoCommand) touches(node string) bool { return k.node == "" || k.node == node }

// turns reports whether a restart or a stop includes a role on a node.
func (k katoCommand) turns(p roleOn) bool {
	return k.touches(p.Node) && (len(k.words) == 1 || slices.Contains(expandGroups(k.words[1:]), p.Role))
}

// OldCode has the roles that a run of kato patch has changed and not restarted, because of
// --no-restart or because something ended the run too early.
type OldCode struct {
	Run   string    `json:"run"`
	Since time.Time `json:"since"` // by the clock of the node, if that is known
	Roles rolePairs `json:"roles"`
	Away  rolePairs `json:"away,omitempty"` // others that kato's status doesn't have; they may come back as they were
	Core  string    `json:"core,omitempty"` // as kato's history names it
	// What names the operation and its patches; "" if an earlier version recorded it.
	What string `json:"what,omitempty"`
}

// words says, as a clause, which roles these are.
func (o OldCode) words() string {
	code := "old"
	if words := strings.Fields(o.What); len(words) > 1 && lookup(words[0]+" "+words[1]).PatchAction == RevertsPatches {
		code = "patched"
	}
	return fmt.Sprintf("%s may still run the %s code: run %s changed their patches and didn't restart them", pairWords(o.Roles), code, o.Run)
}

// OldCodeWords says, as a clause, which roles run the old code, and names the last run that has left some;
// "" if none do.
func OldCodeWords(all []OldCode) (text, run string) {
	var old []string
	for _, o := range all {
		if len(o.Roles) > 0 {
			old, run = append(old, o.words()), o.Run
		}
	}
	return list(old), run
}

// onlyOf reports whether these patches are all that the roles wait for.
func (o OldCode) onlyOf(patches []string) bool {
	names := strings.Fields(o.What)
	return len(names) > 2 && !slices.ContainsFunc(names[2:], func(name string) bool { return !slices.Contains(patches, name) })
}

// notRestartedBy returns the roles that a patch run has changed without a restart, and those that it hasn't touched.
func notRestartedBy(r Request, c Cluster, p Plan, rs Results, outcome Outcome) (rolePairs, rolePairs) {
	return unturned(r, c, p, rs), untouched(c, p, rs, outcome)
}

// unturned returns the roles that kato patch has changed and not restarted. What doesn't run
// loads the new code when it starts.
func unturned(r Request, c Cluster, p Plan, rs Results) rolePairs {
	if _, ran := rs.find(stepPatch, ""); !ran {
		return nil
	}
	seen, roles := restartsOf(c, p, rs, p.Roles), p.Roles
	if !r.Has(flagNoRestart) && (p.Effect != Restart || patchOutcome(c, p, rs).Value != commandFailed) {
		if roles = seen.same; len(roles) == 0 {
			return nil
		}
	}
	after, unread := locatedPatches(c, rs, probePatchesAfter, probePatchNodesAfter)
	where, _ := c.patches(rs, probePatchNodesAfter)
	status, unseen := c.status(rs, probeRolesAfter)
	claimed := slices.DeleteFunc(turnedRoles(c, p, rs, nil), func(on roleOn) bool { return slices.Contains(seen.same, on) })
	turned := append(claimed, seen.renewed...)
	return slices.DeleteFunc(slices.Clone(roles), func(on roleOn) bool {
		changed := func(name string) bool {
			known, listed := where.Find(name)
			pt, waits := after.Find(name)
			if listed && !slices.Contains(known.Roles, on.Role) {
				return false
			}
			return (waits && pt.PendingOn(on.Node)) == (p.Operation == opRevertName)
		}
		return slices.Contains(turned, on) || unseen == nil && !status.Of(on.Node, on.Role).Healthy() ||
			unread == nil && !slices.ContainsFunc(p.patches(), changed)
	})
}

// untouched returns the roles that a patch run which hasn't succeeded was to restart, and of which nothing shows a restart.
// A role that doesn't run loads the new code when it starts.
func untouched(c Cluster, p Plan, rs Results, outcome Outcome) rolePairs {
	if outcome == Succeeded || len(p.patches()) == 0 {
		return nil
	}
	seen, claimed := restartsOf(c, p, rs, p.Roles), turnedRoles(c, p, rs, nil)
	status, unread := c.status(rs, probeRolesAfter)
	done := patchOutcome(c, p, rs).Value == commandDone
	return slices.DeleteFunc(slices.Clone(p.Roles), func(on roleOn) bool {
		turned := done || slices.Contains(claimed, on) || slices.Contains(seen.renewed, on)
		return turned && !slices.Contains(seen.same, on) || unread == nil && status.Of(on.Node, on.Role) == "FATAL"
	})
}

// OldCodeAfter returns which roles run the old code once another run has ended.
func OldCodeAfter(c Cluster, before []OldCode, run string, started time.Time, p Plan, v Verdict) (left []OldCode) {
	patched := slices.ContainsFunc(p.Steps, func(s Step) bool { return s.ResultKey() == stepPatch.key })
	restarted := p.Effect == Restart && !p.roleAction().OnlyStarts() && (patched || v.Outcome == Succeeded)
	for _, o := range before {
		if o = o.without(func(on roleOn) bool {
			return restarted && slices.Contains(p.Roles, on) && !slices.Contains(v.Untouched, on) || slices.Contains(v.Unturned, on)
		}); len(o.Roles)+len(o.Away) > 0 && o.Run != run {
			left = append(left, o)
		}
	}
	if len(v.Unturned) > 0 {
		if at, err := time.Parse(time.RFC3339, p.noted(factClock)); err == nil {
			started = at
		}
		left = append(left, OldCode{Run: run, Since: started, Roles: v.Unturned, Core: c.CoreIP(),
			What: p.Operation + " " + strings.Join(p.patches(), " ")})
	}
	return left
}

func (o OldCode) without(gone func(roleOn) bool) OldCode {
	o.Roles, o.Away = slices.DeleteFunc(slices.Clone(o.Roles), gone), slices.DeleteFunc(slices.Clone(o.Away), gone)
	return o
}

// StillOld returns which of these roles run the old code also by kato's history, which has the
// restarts of others, and which of them its status lacks.
func StillOld(c Cluster, known []OldCode, rs Results) (left []OldCode) {
	history, err := readStep(rs, probeHistory, kato.ReadHistory)
	if err != nil { // it may be what the run was about
		history, _ = readStep(rs, runKato.of("history", ""), kato.ReadHistory)
	}
	status, unread := c.status(rs, probeRoles)
	for _, o := range known {
		if o.Run == "" { // earlier releases remembered what others had done
			continue
		}
		old := oldCode{core: cmp.Or(o.Core, c.CoreIP()), roles: slices.Concat(o.Roles, o.Away)}
		for _, a := range history {
			if at, err := time.Parse(time.RFC3339Nano, a.When); err != nil || !at.Before(o.Since) {
				a.Node = c.machine(a.Node)
				old.follow(a)
			}
		}
		if len(old.roles) == 0 {
			continue
		}
		away := func(on roleOn) bool {
			if unread != nil {
				return slices.Contains(o.Away, on)
			}
			return !slices.Contains(status.Nodes(on.Role), on.Node)
		}
		now := o
		now.Roles = slices.DeleteFunc(slices.Clone(old.roles), away)
		now.Away = slices.DeleteFunc(slices.Clone(old.roles), func(on roleOn) bool { return !away(on) })
		left = append(left, now)
	}
	return left
}

// oldCodeKey is the key of the finding that roles run the old code. Stored plans have it.
const oldCodeKey = "interrupted"

// ProbesOldCode adds to a plan's checks what tells whether others have restarted the roles on record.
func ProbesOldCode(c Cluster, checks []Step) []Step {
	if len(c.History.OldCode) == 0 || slices.ContainsFunc(checks, func(s Step) bool { return s.Key == probeHistory.key }) {
		return checks
	}
	return append(checks, c.probeHistory(probeHistory))
}

// loadsCode warns of a plan after which roles run other code than before: who approves it decides
// about the patches, too. Those that the plan itself is about are known.
func loadsCode(c Cluster, p Plan, rs Results) (out Findings) {
	if p.Effect != Restart && p.Effect != Destroy {
		return nil
	}
	for _, o := range StillOld(c, c.History.OldCode, rs) {
		o = o.without(func(on roleOn) bool { return !slices.Contains(p.Roles, on) })
		if len(o.Roles) == 0 || o.onlyOf(p.patches()) {
			continue
		}
		text := fmt.Sprintf("%s will load other code when started again: run %s changed their patches (%s) and didn't restart them",
			pairWords(o.Roles), o.Run, cmp.Or(kato.QuotedName(o.What, 200), "kato patch"))
		out = append(out, Finding{Level: Warn, Key: "loads-code", Subjects: []string{o.Run, allPairWords(o.Roles)}, Text: text,
			Fix: Advise("To see what was changed, type %s.", Typed("run "+o.Run))})
	}
	return out
}

// noteOldCode adds to a plan which roles of a node ("": any) run the old code and wouldn't be
// restarted, and what to do about them: a restart may take out what others have reverted.
func noteOldCode(p *Plan, c Cluster, rs Results, target string) {
	var said []string
	var all []roleOn
	for _, o := range StillOld(c, c.History.OldCode, rs) {
		if o = o.without(func(on roleOn) bool {
			n, _ := c.Node(on.Node)
			return target != "" && on.Node != target || slices.Contains(p.Roles, on) || !slices.Contains(n.Roles, on.Role)
		}); len(o.Roles) > 0 {
			said, all = append(said, o.words()), append(all, o.Roles...)
		}
	}
	if len(all) == 0 {
		return
	}
	next := offer("To restart them, type %s.", turnCommands(c, opRestartName, all)...)
	text := strings.Join(said, ". Also, ")
	if p.Nothing != "" {
		p.Nothing, p.Next = p.Nothing+". However, "+text, p.Next.And(next)
		return
	}
	p.Findings.add(Finding{Level: Warn, Key: oldCodeKey, Subjects: []string{allPairWords(all)}, Text: text, Fix: next})
}
