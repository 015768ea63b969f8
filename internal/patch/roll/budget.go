package roll

import (
	"slices"

	"alsbot/internal/model"
	"alsbot/internal/text/prose"
)

// This file decides which node may have its turn next. Planning and the running roll both ask Fleet.Next.

// TurnStage says how far the turn of a node has come.
type TurnStage int

// The stages of a turn.
const (
	NoTurn TurnStage = iota // The node has no turn in the roll, or the roll passed it over.
	Waiting
	AtWork
	Finished
)

// Host is what Next knows of one node.
type Host struct {
	Name  string
	Roles []string
	Stage TurnStage

	// Untried contains what the host's turn brings, such as package versions, as far as no host has passed with it in this roll.
	Untried []string

	OnlyIfHealthy bool // The host's turn would put it into service, so the host gets no turn while it is unhealthy.
	First         bool // The host gets unproven versions, so no other host gets work until this host has passed.
	Needed        bool // The roll must not go on without the host.
	Elsewhere     bool // Another cluster keeps the host drained, so it does nothing for its roles.

	Returns bool // The host's turn has no work, and only puts the host back in service.
	Alone   bool // The host runs steps for the turns of others, so no other turn may run at the same time as its own.
	Named   bool // --node names the host, so it may go even as the last working host of a role.
	Skipped bool // The host is skipped, or changed in the config, so it doesn't use the budget.
	New     bool // The host joined the config after the request, so it counts for its roles only while it works.

	Drained   bool // An earlier run left the host drained or without a service, and no turn has brought it back yet.
	Unhealthy bool // The host failed its last check.
	Silent    bool // The host is unhealthy because it doesn't answer.
}

// isOut reports whether the node is out of service at present.
func (h Host) isOut() bool { return h.Stage == AtWork || h.Drained || h.Unhealthy }

// isUnfit reports whether the node can't have a turn now.
func (h Host) isUnfit() bool { return h.Silent || (h.Unhealthy && h.OnlyIfHealthy) }

// Fleet is the state of a roll.
type Fleet struct {
	Budget int // Budget is how many nodes may be out of service at once.
	// Assumed says how many hosts of a role were out already when approvers were warned that a turn leaves it with fewer than half.
	Assumed map[string]int
	// Rescues is true if all turns bring broken hosts back. No turn waits for another to pass then.
	Rescues bool
	Hosts   []Host // Hosts contains all nodes of the cluster. Those with a turn are in the order of the plan.
}

// Reason says why Next has chosen a node, or why it has chosen none.
type Reason int

// The reasons. The last three stop the roll, unless the nodes recover.
const (
	Complete     Reason = iota // No turn is waiting.
	MayGo                      // The node may have its turn now.
	Busy                       // A turn that is at work has to end first.
	PassOver                   // The node is unfit, no other node is waiting, and the budget allows it to stay out of service.
	TooFew                     // The node is left out, because hosts of its role failed after the plan was made.
	BudgetUsedUp               // Nodes that are out of service use up the budget.
	Relapsed                   // A node became unhealthy after its turn.
	LastOfARole                // The node is the last working host of a role.
)

// Decision is the answer of Next. Host and Cause are indexes into Fleet.Hosts.
type Decision struct {
	Reason Reason
	Host   int    // Host is the node that may go, or that has to wait.
	Cause  int    // Cause is the node that blocks the roll, for BudgetUsedUp and Relapsed.
	Role   string // Role is set for LastOfARole and TooFew.
}

// Next says which node may have its turn now. A turn takes one node out of service for work, such as a patch, and puts it back.
// The budget is how many nodes may be out of service at once. These are the rules:
//
//   - Nodes that are at work, drained, unhealthy or unreachable all use the budget, unless they are skipped.
//   - Nodes that an earlier run left out of service come first. The first turn with work goes alone.
//   - Hosts that try an unproven version again, which is probably innocent of a failure, must pass before other turns with work begin.
//   - Two turns at once share no version with which no host has passed yet.
//   - A node that is unhealthy after its turn stops the roll.
//   - Of the hosts that share a role, at most half are out at once. One turn is allowed in any case, but not that of the last working host.
//   - If more hosts of a role are out than the plan assumed, a node whose turn would leave fewer than half in service is left out.
//   - A node that is already unhealthy may go even if the budget is used up, since its turn takes nothing out of service.
//     Healthy nodes are preferred.
func (f Fleet) Next() Decision {
	isUnprovenPending := slices.ContainsFunc(f.Hosts, func(h Host) bool { return h.First && h.Stage != Finished })
	if !isUnprovenPending {
		return f.next()
	}

	// Decide on a copy of the fleet in which the other turns with work don't exist.
	f.Hosts = slices.Clone(f.Hosts)
	firstPostponed := -1
	for i, host := range slices.Backward(f.Hosts) {
		// A host with Returns has no work, and is only put back in service, so it needn't wait.
		mustWait := host.Stage == Waiting && !host.First && !host.Returns
		if mustWait {
			f.Hosts[i].Stage = NoTurn
			firstPostponed = i
		}
	}

	decision := f.next()
	if decision.Reason == Complete && firstPostponed >= 0 {
		return Decision{Reason: Busy, Host: firstPostponed}
	}
	return decision
}

// next chooses the node that a roll may take out of service and work on now, or says why the roll has to wait or stop.
// It applies the rules of Next, except for the rule that hosts with unproven versions must pass first.
func (f Fleet) next() Decision {
	counts := f.count()
	if len(counts.waiting) == 0 {
		return Decision{Reason: Complete}
	}

	first := counts.waiting[0]
	host := f.Hosts[first]
	busy := Decision{Reason: Busy, Host: first}
	// The first turn with work goes alone, until it has proven the work. So does the turn of a node that runs steps for others.
	runningTurnGoesAlone := counts.atWork > 0 && (!counts.proven || counts.exclusive)
	canBeBroughtBack := host.Drained && !host.isUnfit()
	needsOthersToEnd := host.Alone && counts.atWork > 0
	switch {
	case counts.atWork >= f.Budget, runningTurnGoesAlone:
		return busy
	// The turn has no work, and only puts the host back in service.
	case host.Returns:
		return Decision{Reason: MayGo, Host: first}
	// A node passed its turn, and then became unhealthy.
	case counts.relapsed >= 0:
		return Decision{Reason: Relapsed, Host: first, Cause: counts.relapsed}
	// The roll must not go on without the host, but the host is too unhealthy for a turn.
	case host.Needed && host.isUnfit():
		return Decision{Reason: BudgetUsedUp, Host: first, Cause: first}
	// Another host is still testing a new version that this host would get too.
	case canBeBroughtBack && counts.isTrying(host):
		return busy
	case canBeBroughtBack && !needsOthersToEnd:
		return Decision{Reason: MayGo, Host: first}
	// A node that an earlier run left drained is being put back in service.
	case counts.bringsBack:
		return busy
	}

	return f.nextByHealth(counts)
}

// nextByHealth chooses the waiting node that a roll works on next. At least one node must be waiting. It prefers a healthy node to an
// unhealthy node. If no node may go, the decision says why.
func (f Fleet) nextByHealth(counts tally) Decision {
	healthy, anyHealthy := f.nextHealthy(counts)
	if healthy.Reason == MayGo {
		return healthy
	}

	if unhealthy := f.nextUnhealthy(counts); unhealthy >= 0 {
		mayJoinRunningTurns := !anyHealthy && !f.Hosts[unhealthy].Alone
		if counts.atWork == 0 || mayJoinRunningTurns {
			return Decision{Reason: MayGo, Host: unhealthy}
		}
	}

	first := counts.waiting[0]
	switch {
	case counts.atWork > 0:
		return Decision{Reason: Busy, Host: first}
	// The decision says what blocks the healthy nodes.
	case anyHealthy:
		return healthy
	// Only unhealthy nodes are waiting, and the limit on nodes out of service lets the roll go on without the first.
	case counts.used < f.Budget:
		return Decision{Reason: PassOver, Host: first}
	}

	return Decision{Reason: BudgetUsedUp, Host: first, Cause: first}
}

// LeavesOut reports whether a decision lets the roll go on without the node that the decision is about.
func (f Fleet) LeavesOut(d Decision) bool {
	if d.Reason == TooFew {
		return !f.Hosts[d.Host].Needed
	}
	return d.Reason == PassOver
}

// WouldGo returns the nodes whose turns may begin together now, provided that no health check changes the state of a node.
func (f Fleet) WouldGo() (nodes []string) {
	f.Hosts = slices.Clone(f.Hosts)
	for next := f.Next(); next.Reason == MayGo; next = f.Next() {
		f.Hosts[next.Host].Stage = AtWork
		nodes = append(nodes, f.Hosts[next.Host].Name)
	}
	return nodes
}

// MatesOf returns the working hosts that share a role with some nodes, such as web2 for web1. They have to keep the role working while
// those nodes are out of service. For a role with many working hosts, it returns only one of them, which is enough to check.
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
			i := len(f.count().waiting) % len(hosts)
			hosts = hosts[i : i+1]
		}
		mates = append(mates, hosts...)
	}

	return mates
}

// nextHealthy chooses the waiting, healthy node that a roll takes out of service next. It returns MayGo for the first node that may go,
// or else a reason to wait, such as too few working hosts in a role. found is false if there is no such node to decide about.
func (f Fleet) nextHealthy(counts tally) (decision Decision, found bool) {
	othersWait := slices.ContainsFunc(counts.waiting, func(i int) bool { return !f.Hosts[i].Alone && !f.Hosts[i].isUnfit() })
	for _, i := range counts.waiting {
		host := f.Hosts[i]
		// A node that goes alone also goes last.
		goesLater := host.Alone && (othersWait || counts.atWork > 0)
		if host.isOut() || goesLater {
			continue
		}

		// Another host is still testing a new version that this host would get too.
		if counts.isTrying(host) {
			decision = Decision{Reason: Busy, Host: i}
			found = true
			continue
		}

		if counts.used >= f.Budget {
			return Decision{Reason: BudgetUsedUp, Host: i, Cause: counts.firstOut}, true
		}

		cannotLoseHost := func(role string) bool { return !counts.roles[role].canLoseOne(host, f.Assumed[role]) }
		blockingRole := slices.IndexFunc(host.Roles, cannotLoseHost)
		// A host that another cluster keeps drained (Elsewhere) serves no role, so no role can block it.
		if blockingRole < 0 || host.Elsewhere {
			return Decision{Reason: MayGo, Host: i}, true
		}

		if !found {
			decision = Decision{Reason: LastOfARole, Host: i, Role: host.Roles[blockingRole]}
			// A host that --node names (Named) may go as the last of its role, so that can't be the reason for it.
			if !counts.roles[decision.Role].hasOneLeft() || host.Named {
				decision.Reason = TooFew
			}
			found = true
		}
	}

	return decision, found
}

// nextUnhealthy finds a node that the roll may work on although the node is drained or unhealthy. Only the first waiting node can be
// chosen, and the result is its index or -1. Two kinds of nodes don't count as the first. One is a node that is too unhealthy for any
// work, while the budget lets it stay out of service. The other is a healthy node that goes last, such as a load balancer.
func (f Fleet) nextUnhealthy(counts tally) int {
	for _, i := range counts.waiting {
		host := f.Hosts[i]
		mayStayOut := host.isUnfit() && counts.used < f.Budget
		goesLast := host.Alone && !host.isOut()
		if mayStayOut || goesLast {
			continue
		}

		// The node waits while another host is testing a new version that it would get too.
		mayGo := host.isOut() && !host.isUnfit() && !counts.isTrying(host)
		if mayGo {
			return i
		}
		return -1
	}
	return -1
}

// tally contains the sums that Next needs. Its nodes are indexes into Fleet.Hosts, or -1 for none.
type tally struct {
	waiting  []int
	atWork   int
	used     int // used is how much of the budget is taken.
	firstOut int // firstOut is the first node that uses the budget although it isn't at work.
	relapsed int // relapsed is the first node that is unhealthy after its turn.
	roles    map[string]*roleTally
	trying   map[string]bool // trying contains Host.Untried of all nodes that are at work.

	proven     bool // A turn with work has finished.
	exclusive  bool // A node that goes alone is at work.
	bringsBack bool // A node that an earlier run left drained is at work.
}

// isTrying reports whether a running turn is trying something, such as a new version, that h would get too.
func (t *tally) isTrying(h Host) bool {
	return len(t.trying) > 0 && slices.ContainsFunc(h.Untried, func(trial string) bool { return t.trying[trial] })
}

// roleTally counts the hosts that share a role.
type roleTally struct{ hosts, out, atWork int }

func (r roleTally) hasOneLeft() bool { return r.hosts > 1 && r.out == r.hosts-1 }

// keepsHalf reports whether half of the role's hosts stay in service if one more leaves. It is always true for a role with one host.
func (r roleTally) keepsHalf() bool { return r.hosts == 1 || r.out+1 <= r.hosts/2 }

// canLoseOne reports whether the working host h of the role may leave service. assumed is how many hosts of the role were out of
// service when the plan was made.
func (r roleTally) canLoseOne(h Host, assumed int) bool {
	if r.keepsHalf() {
		return true
	}

	// Below half, the role allows one turn at a time, and only if no more hosts are out than approvers were warned of.
	if r.atWork > 0 || r.out > assumed {
		return false
	}
	// The last working host of a role may leave only if --node names it.
	return h.Named || !r.hasOneLeft()
}

// count sums up the state of a roll for Next: which hosts wait, which are being worked on, and how many are out of service, also by role.
func (f Fleet) count() tally {
	counts := tally{firstOut: -1, relapsed: -1, roles: map[string]*roleTally{}, trying: map[string]bool{}, proven: f.Rescues}
	for i, host := range f.Hosts {
		switch host.Stage {
		case Waiting:
			counts.waiting = append(counts.waiting, i)
		case AtWork:
			counts.atWork++
			for _, trial := range host.Untried {
				counts.trying[trial] = true
			}
			counts.exclusive = counts.exclusive || host.Alone
			counts.bringsBack = counts.bringsBack || host.Drained
		case Finished:
			// A host that was only put back in service (Returns) doesn't prove that the work is safe.
			counts.proven = counts.proven || !host.Returns
			if host.Unhealthy && counts.relapsed < 0 {
				counts.relapsed = i
			}
		case NoTurn:
		}

		// A host that is out of service counts against roll.max_unavailable, unless it is skipped.
		if host.isOut() && !host.Skipped {
			counts.used++
			if host.Stage != AtWork && counts.firstOut < 0 {
				counts.firstOut = i
			}
		}

		counts.addToRoles(host)
	}

	return counts
}

// addToRoles counts a host for each of its roles, such as web: among all hosts, among those out of service, and among those at work.
func (t *tally) addToRoles(h Host) {
	// A host that joined the config after the request counts only while it works.
	if h.New && h.isOut() {
		return
	}

	for _, name := range h.Roles {
		role := t.roles[name]
		if role == nil {
			role = &roleTally{}
			t.roles[name] = role
		}

		role.hosts++
		// Elsewhere means that another cluster keeps the host drained.
		if h.isOut() || h.Elsewhere {
			role.out++
		}
		if h.Stage == AtWork {
			role.atWork++
		}
	}
}
