package roll

import (
	"slices"

	"alsbot/internal/model"
	"alsbot/internal/text/prose"
)

// This file decides which node may have its turn next. Planning and the running roll both ask Fleet.Next.

// TurnStage says where a node's turn stands.
type TurnStage int

// The stages of a turn.
const (
	NoTurn TurnStage = iota // The roll leaves the node alone, or has passed it over.
	Waiting
	AtWork
	Finished
)

// Host is what Next knows of one node.
type Host struct {
	Name  string
	Roles []string
	Stage TurnStage

	// Untried has what its turn brings, such as versions, and what no host has survived in this roll.
	Untried []string

	OnlyWell  bool // Its turn would put it into service, so it gets none while it is unwell.
	First     bool // It gets unproven versions, so no other host gets work before it has passed.
	Needed    bool // The roll doesn't pass it over.
	Elsewhere bool // Another cluster keeps it drained, so it does nothing for its roles.

	Returns bool // Its turn has no work, and only puts it back in service.
	Alone   bool // It runs steps for the turns of others, so no other turn may be at work beside its own.
	Named   bool // --node names it, so it may go even as the last working host of a role.
	Skipped bool // It is skipped, or has changed in the config, so it doesn't use the budget.
	New     bool // It has joined the config since the request, so it counts for its roles only while it works.

	Drained   bool // An earlier run has left it drained or without a service, and no turn has brought it back yet.
	Unhealthy bool // It has failed its last check.
	Silent    bool // It is unwell because it doesn't answer.
}

// isOut reports whether the node serves nobody at present.
func (h Host) isOut() bool { return h.Stage == AtWork || h.Drained || h.Unhealthy }

// isUnfit reports whether the node can't have a turn now.
func (h Host) isUnfit() bool { return h.Silent || (h.Unhealthy && h.OnlyWell) }

// Fleet is the state of a roll.
type Fleet struct {
	Budget int // Budget is how many nodes may be out of service at once.
	// Assumed says how many hosts of a role were out already when approvers were warned that a turn leaves it with fewer than half.
	Assumed map[string]int
	// Rescues is true if all turns bring broken hosts back. No turn waits for another to pass then.
	Rescues bool
	Hosts   []Host // Hosts has all nodes of the cluster. Those with a turn are in the order of the plan.
}

// Reason says why Next has chosen a node, or why it has chosen none.
type Reason int

// The reasons. The last three stop the roll, unless the nodes recover.
const (
	Complete     Reason = iota // No turn is waiting.
	MayGo                      // The node may have its turn now.
	Busy                       // A turn that is at work has to end first.
	PassOver                   // The node is unfit, nobody else is waiting, and the budget has room for it to stay out.
	TooFew                     // The node is left out, because hosts of its role have failed since the plan.
	BudgetUsedUp               // Nodes that are out of service use up the budget.
	Relapsed                   // A node has become unwell after its turn.
	LastOfARole                // The node is the last working host of a role.
)

// Decision is the answer of Next. Host and Cause are indexes into Fleet.Hosts.
type Decision struct {
	Reason Reason
	Host   int    // Host is the node that may go, or that has to wait.
	Cause  int    // Cause is the node that is in the way, for BudgetUsedUp and Relapsed.
	Role   string // Role is set for LastOfARole and TooFew.
}

// Next says which node may have its turn now. These are the rules:
//
//   - Nodes that are at work, drained, unhealthy or unreachable all use the budget, unless they are skipped.
//   - Nodes that an earlier run has left come first. The first turn with work goes alone.
//   - Hosts that get unproven versions have passed before any other turn with work begins.
//   - Two turns at once share no version that no host has survived yet.
//   - A node that is unwell after its turn stops the roll.
//   - Of the hosts that share a role, at most half are out at once. One turn is allowed in any case, but not that of the last working host.
//   - If more hosts of a role are out than the plan assumed, a node whose turn would leave fewer than half in service is left out.
//   - A node that is unwell already may go without room in the budget, since that takes nothing away. Healthy nodes are preferred.
func (f Fleet) Next() Decision {
	if !slices.ContainsFunc(f.Hosts, func(h Host) bool { return h.First && h.Stage != Finished }) {
		return f.next()
	}

	f.Hosts = slices.Clone(f.Hosts)
	later := -1
	for i, h := range slices.Backward(f.Hosts) {
		if h.Stage == Waiting && !h.First && !h.Returns {
			f.Hosts[i].Stage, later = NoTurn, i
		}
	}

	if d := f.next(); d.Reason != Complete || later < 0 {
		return d
	}
	return Decision{Reason: Busy, Host: later}
}

func (f Fleet) next() Decision {
	all := f.count()
	if len(all.waiting) == 0 {
		return Decision{Reason: Complete}
	}

	first := all.waiting[0]
	next := f.Hosts[first]
	busy := Decision{Reason: Busy, Host: first}
	switch {
	case all.atWork >= f.Budget, all.atWork > 0 && (!all.proven || all.exclusive):
		return busy
	case next.Returns:
		return Decision{Reason: MayGo, Host: first}
	case all.relapsed >= 0:
		return Decision{Reason: Relapsed, Host: first, Cause: all.relapsed}
	case next.Needed && next.isUnfit():
		return Decision{Reason: BudgetUsedUp, Host: first, Cause: first}
	case next.Drained && !next.isUnfit() && all.isTrying(next):
		return busy
	case next.Drained && !next.isUnfit() && (!next.Alone || all.atWork == 0):
		return Decision{Reason: MayGo, Host: first}
	case all.bringsBack:
		return busy
	}

	healthy, anyHealthy := f.nextHealthy(all)
	if healthy.Reason == MayGo {
		return healthy
	}
	if unhealthy := f.nextUnhealthy(all); unhealthy >= 0 && (all.atWork == 0 || !anyHealthy && !f.Hosts[unhealthy].Alone) {
		return Decision{Reason: MayGo, Host: unhealthy}
	}

	switch {
	case all.atWork > 0:
		return busy
	case anyHealthy:
		return healthy
	case all.used < f.Budget:
		return Decision{Reason: PassOver, Host: first}
	}

	return Decision{Reason: BudgetUsedUp, Host: first, Cause: first}
}

// LeavesOut reports whether a decision lets the roll go on without its node.
func (f Fleet) LeavesOut(d Decision) bool {
	return d.Reason == PassOver || d.Reason == TooFew && !f.Hosts[d.Host].Needed
}

// WouldGo returns the nodes whose turns may begin together, if no check brings news.
func (f Fleet) WouldGo() (nodes []string) {
	f.Hosts = slices.Clone(f.Hosts)
	for next := f.Next(); next.Reason == MayGo; next = f.Next() {
		f.Hosts[next.Host].Stage = AtWork
		nodes = append(nodes, f.Hosts[next.Host].Name)
	}
	return nodes
}

// MatesOf returns the hosts that have to keep the roles of some nodes working. Of a large role, one such host is enough to check.
func (f Fleet) MatesOf(nodes []string) (mates []string) {
	leaving := setOf(nodes)
	var roles []string
	staying := map[string][]string{}
	for _, h := range f.Hosts {
		for _, role := range h.Roles {
			if leaving[h.Name] {
				roles = append(roles, role)
			} else if !h.isOut() && !h.Elsewhere {
				staying[role] = append(staying[role], h.Name)
			}
		}
	}

	for _, role := range prose.Unique(roles) {
		hosts := staying[role]
		if len(hosts) >= model.FewHosts {
			// Taking a different host for each turn spreads the checks.
			at := len(f.count().waiting) % len(hosts)
			hosts = hosts[at : at+1]
		}
		mates = append(mates, hosts...)
	}

	return mates
}

// nextHealthy decides about the waiting nodes that are in service. found is false if there is none.
func (f Fleet) nextHealthy(all tally) (d Decision, found bool) {
	othersWait := slices.ContainsFunc(all.waiting, func(i int) bool { return !f.Hosts[i].Alone && !f.Hosts[i].isUnfit() })
	for _, i := range all.waiting {
		h := f.Hosts[i]
		if h.isOut() || h.Alone && (othersWait || all.atWork > 0) {
			continue
		}

		if all.isTrying(h) {
			d = Decision{Reason: Busy, Host: i}
			found = true
			continue
		}

		if all.used >= f.Budget {
			return Decision{Reason: BudgetUsedUp, Host: i, Cause: all.firstOut}, true
		}

		full := slices.IndexFunc(h.Roles, func(role string) bool { return !all.roles[role].canLoseOne(h, f.Assumed[role]) })
		if full < 0 || h.Elsewhere {
			return Decision{Reason: MayGo, Host: i}, true
		}

		if !found {
			d = Decision{Reason: LastOfARole, Host: i, Role: h.Roles[full]}
			if !all.roles[d.Role].hasOneLeft() || h.Named {
				d.Reason = TooFew
			}
			found = true
		}
	}

	return d, found
}

// nextUnhealthy returns the first waiting node if it is out of service and fit, or else -1. A node that goes last isn't counted as
// first. Nor is one that is unfit, while the budget has room.
func (f Fleet) nextUnhealthy(all tally) int {
	for _, i := range all.waiting {
		switch h := f.Hosts[i]; {
		case h.isUnfit() && all.used < f.Budget, h.Alone && !h.isOut():
		case h.isOut() && !h.isUnfit() && !all.isTrying(h):
			return i
		default:
			return -1
		}
	}
	return -1
}

// tally has the sums that Next needs. Its nodes are indexes into Fleet.Hosts, or -1 for none.
type tally struct {
	waiting  []int
	atWork   int
	used     int // used is how much of the budget is taken.
	firstOut int // firstOut uses the budget, and isn't at work.
	relapsed int
	roles    map[string]*roleTally
	trying   map[string]bool // trying has what is untried in the turns at work.

	proven     bool // A turn with work has finished.
	exclusive  bool // A node that goes alone is at work.
	bringsBack bool // A node that an earlier run has drained is at work.
}

// isTrying reports whether a host would get something untried that a turn at work has too.
func (all *tally) isTrying(h Host) bool {
	return len(all.trying) > 0 && slices.ContainsFunc(h.Untried, func(trial string) bool { return all.trying[trial] })
}

// roleTally counts the hosts that share a role.
type roleTally struct{ hosts, out, atWork int }

func (r roleTally) hasOneLeft() bool { return r.hosts > 1 && r.out == r.hosts-1 }

// keepsHalf reports whether half of the role's hosts stay in service if one more leaves.
func (r roleTally) keepsHalf() bool { return r.hosts == 1 || r.out+1 <= r.hosts/2 }

// canLoseOne reports whether a working host of the role may leave service. assumed is how many were out in the plan.
func (r roleTally) canLoseOne(h Host, assumed int) bool {
	return r.keepsHalf() || r.atWork == 0 && r.out <= assumed && (h.Named || !r.hasOneLeft())
}

func (f Fleet) count() tally {
	all := tally{firstOut: -1, relapsed: -1, roles: map[string]*roleTally{}, trying: map[string]bool{}, proven: f.Rescues}
	for i, h := range f.Hosts {
		switch h.Stage {
		case Waiting:
			all.waiting = append(all.waiting, i)
		case AtWork:
			all.atWork++
			for _, trial := range h.Untried {
				all.trying[trial] = true
			}
			all.exclusive = all.exclusive || h.Alone
			all.bringsBack = all.bringsBack || h.Drained
		case Finished:
			all.proven = all.proven || !h.Returns
			if h.Unhealthy && all.relapsed < 0 {
				all.relapsed = i
			}
		case NoTurn:
		}

		if h.isOut() && !h.Skipped {
			all.used++
			if h.Stage != AtWork && all.firstOut < 0 {
				all.firstOut = i
			}
		}

		all.addToRoles(h)
	}

	return all
}

func (all *tally) addToRoles(h Host) {
	if h.New && h.isOut() {
		return
	}

	for _, name := range h.Roles {
		role := all.roles[name]
		if role == nil {
			role = &roleTally{}
			all.roles[name] = role
		}

		role.hosts++
		if h.isOut() || h.Elsewhere {
			role.out++
		}
		if h.Stage == AtWork {
			role.atWork++
		}
	}
}
