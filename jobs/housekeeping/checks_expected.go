package housekeeping

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/health/problem"
	"alsbot/internal/kato"
	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/model/cause"
	"alsbot/internal/model/turn"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/runs"
	"alsbot/store"
)

// This file decides which roles are down because of a run. Those roles raise no alert.

// stopsBack is how far the first check of a cluster looks for runs that stopped roles.
const stopsBack = 30 * 24 * time.Hour

// roleStates has the state of each role that doesn't run, by its name and node: "dea on 10.0.0.12".
type roleStates map[string]kato.Condition

// These are parts of the names in roleStates. The names are stored.
const (
	servicePrefix  = "service "
	checkOfContact = "contact"
)

// nameOf returns the name in roleStates of a problem that a periodic check finds.
func nameOf(p problem.Problem) string {
	switch p.Kind {
	case problem.Unreadable:
		return unreadable
	case problem.HostDown:
		return checkOfContact + " on " + p.Host
	case problem.ServiceDown:
		return servicePrefix + p.Name + " on " + p.Host
	default:
		return p.Name + " on " + p.Host
	}
}

// downIn returns what a `status` has found down. For plain hosts, checks and services take the place of roles.
func downIn(d model.Data) roleStates {
	down := failedServices(d.OpenItems)
	checkResults, _ := d.CheckResults()
	for _, s := range checkResults.Found {
		switch {
		case s.What == machine.RoleDown:
			down[s.Name+" on "+s.Host] = kato.Condition(s.Cause)
		case s.IsOutage(), s.What == machine.Rebooting:
			down[s.Name+" on "+s.Host] = kato.Condition(s.What)
		}
	}

	return down
}

// siteDown is the state of a site that has failed.
const siteDown kato.Condition = "site down"

// failedServices returns the failed services, containers and sites among the open items of a `status`, in the place of roles.
func failedServices(items []machine.ShownItem) roleStates {
	down := roleStates{}
	for _, item := range items {
		if item.Kind != machine.FailedService {
			continue
		}
		for _, name := range item.Subjects {
			state := kato.Condition("failed")
			if baseline.IsSite(name) {
				state = siteDown
			}
			down[servicePrefix+name+" on "+item.Node] = state
		}
	}

	return down
}

// unexpected returns the roles that are down although no run has stopped them or is restarting them. If the roles couldn't be read
// and no run explains that, it returns unreadable.
func (c rolesCheck) unexpected(stopped []string) (found []string) {
	atWork := slices.DeleteFunc(slices.Clone(c.changes), func(r runs.Run) bool { return r.State != runs.Running && r.Ended.Before(c.began) })
	if c.down == nil && len(atWork) == 0 && !hasPrimary(stopped) {
		return []string{unreadable}
	}

	// A guarded roll explains only the nodes whose turn it is. It waits for lost sites itself.
	isRolling := slices.ContainsFunc(atWork, func(r runs.Run) bool { return r.Plan.Roll != nil && r.Plan.Roll.Compares })
	atWork = slices.DeleteFunc(atWork, func(r runs.Run) bool { return r.Plan.Roll != nil })
	for role, state := range c.down {
		if c.inTurn(role) || isRolling && state == siteDown {
			continue
		}
		if !slices.Contains(stopped, role) && !slices.ContainsFunc(atWork, func(r runs.Run) bool { return restarts(r, role, state) }) {
			found = append(found, role)
		}
	}

	slices.Sort(found)
	return found
}

// reported returns the services and checks that are down on unrepaired hosts, and whose failure a run has reported in the cluster's
// channel. before are those of the last check.
func (c rolesCheck) reported(in config.Cluster, before []string) (known []string) {
	for _, role := range slices.Sorted(maps.Keys(c.down)) {
		isUnrepaired := slices.ContainsFunc(c.verdict.Data.OpenItems, func(item machine.ShownItem) bool {
			return item.Kind == machine.Unfinished && item.Node == nodeOf(role)
		})
		isReportedBy := func(r runs.Run) bool {
			hasFailedThere := slices.ContainsFunc(r.Steps, func(s runs.StepRecord) bool { return s.Bad() && s.Step.Turn.Node == nodeOf(role) })
			return r.State == runs.Failed && !r.Repair.Works && cmp.Or(r.Origin.Channel, in.Channel) == in.Channel && hasFailedThere && lostAny(r)
		}
		if c.hosts && isUnrepaired && (slices.Contains(before, role) || slices.ContainsFunc(c.changes, isReportedBy)) {
			known = append(known, role)
		}
	}

	return known
}

// lostAny reports whether a run's result is about a service or a check that is down, and not only about a command.
func lostAny(r runs.Run) bool {
	return slices.ContainsFunc(r.Steps, func(s runs.StepRecord) bool {
		return s.Bad() && (len(s.Services.Lost) > 0 || s.Cause == cause.Unhealthy || osupdates.IsRestarting(s.Step))
	})
}

func nodeOf(role string) string { return role[strings.LastIndex(role, " on ")+len(" on "):] }

// inTurn reports whether a roll is at work on the node of a role or of a host's check.
func (c rolesCheck) inTurn(role string) bool {
	return c.work.nodes[nodeOf(role)] || c.work.nodes[model.Core] // Without the core, no role works.
}

// hostsAtWork says what the run that holds a cluster's queue is doing to the cluster's machines. The run may know them under
// another cluster's names.
type hostsAtWork struct {
	nodes map[string]bool // nodes has those whose turn in a guarded roll has begun, and hasn't failed or ended.
	// rebooting is true while alsbot waits for the core or one of the plain hosts to return from a reboot that it has ordered.
	rebooting bool
}

func atWorkOn(tx store.Tx, cfg *config.Config, c config.Cluster) (work hostsAtWork, err error) {
	const exceptNoRun = ""
	id, err := runs.Holder(tx, c.Name, exceptNoRun)
	if id == "" || err != nil {
		return work, err
	}

	r, _, err := runs.Get(tx, id)
	if r.State != runs.Running || err != nil {
		return work, err
	}

	machines := cfg.Machines()
	ids := machines.IDs()
	// ownName returns what this cluster calls a node of the run, if it is the core or a plain host.
	ownName := func(node string) (string, bool) {
		for _, name := range machines.Names(ids[machine.Name{Cluster: r.Request.Cluster, Node: r.Cluster.StepNode(node)}]) {
			if name.Cluster == c.Name {
				return name.Node, true
			}
		}
		return "", false
	}

	work.nodes = map[string]bool{}
	for i, skipped := range r.Skipped() {
		s := &r.Steps[i]
		node := s.Step.Turn.Node
		if s.Reboot.State == turn.Ordered && s.Ended.IsZero() {
			_, isOwn := ownName(s.Step.Node)
			work.rebooting = work.rebooting || isOwn
		}

		// A turn is at work from its first step on, for as long as one of its steps is left.
		isLeft := s.Ended.IsZero() && !skipped && s.Step.Turn.Phase != turn.Pause
		hasBegun := s.Sent || i > 0 && !r.Steps[i-1].Ended.IsZero() && r.Steps[i-1].Step.Turn.Node == node
		if r.Plan.Roll == nil || node == "" || !isLeft || !hasBegun {
			continue
		}

		if name, isOwn := ownName(node); isOwn {
			work.nodes[name] = true
		} else if r.Request.Cluster == c.Name { // The config doesn't list the other nodes of ALS.
			work.nodes[node] = true
		}
	}

	return work, nil
}

// changesSince returns the runs that have changed a cluster's roles since a time, in the order in which they started.
func changesSince(tx store.Tx, cluster string, since time.Time) (changes []runs.Run, err error) {
	err = runs.EachTouched(tx, cluster, since, func(r runs.Run) {
		if r.Plan != nil && slices.Contains(runs.Changes(r), model.SubjectRoles) && (r.State == runs.Running || !r.Ended.Before(since)) {
			changes = append(changes, r)
		}
	})
	slices.SortFunc(changes, func(a, b runs.Run) int { return a.Started.Compare(b.Started) })
	return changes, err
}

// stoppedOnPurpose returns the roles that a run has stopped, and that nobody has started since. before are those of the last check.
// down is nil if the check couldn't read the roles.
func stoppedOnPurpose(before []string, changes []runs.Run, down roleStates) []string {
	stopped := slices.Clone(before)
	for _, r := range changes {
		switch r.Request.Action().Roles {
		case model.StopsRoles:
			stopped = append(stopped, plannedRoles(r)...)
		case model.StartsRoles, model.RestartsRoles:
			planned := plannedRoles(r)
			stopped = slices.DeleteFunc(stopped, func(role string) bool { return slices.Contains(planned, role) })
		default:
			for role := range down {
				if slices.ContainsFunc(r.Steps, func(s runs.StepRecord) bool { return s.Sent && stopsRole(s.Step.Argv, role) }) {
					stopped = append(stopped, role)
				}
			}
		}
	}

	slices.Sort(stopped)
	return slices.Compact(stopped)
}

// stillStopped removes the roles that have run again from stopped, so that their next stop raises an alert.
func stillStopped(stopped []string, down roleStates) []string {
	return slices.DeleteFunc(stopped, func(role string) bool {
		state := down[role]
		// A role stays in the list while it is stopped or stopping, and while its node doesn't answer.
		return !state.Down() && !state.Silent() && state != "STOPPING"
	})
}

func plannedRoles(r runs.Run) (roles []string) {
	for _, role := range r.Plan.Roles {
		roles = append(roles, role.String())
	}
	return roles
}

// stopsRole reports whether a command, such as a step of a procedure, is a `kato stop` that names the role or names no role.
func stopsRole(argv []string, role string) bool {
	i := slices.IndexFunc(argv, func(word string) bool { return path.Base(word) == "kato" })
	if i < 0 || i+1 == len(argv) || argv[i+1] != "stop" {
		return false
	}
	name, _, _ := strings.Cut(role, " ")
	named := slices.DeleteFunc(slices.Clone(argv[i+2:]), func(word string) bool { return strings.HasPrefix(word, "-") || kato.IsIP(word) })
	return len(named) == 0 || slices.Contains(named, name)
}

// hasPrimary reports whether the role primary is among some roles. Without it, no other role works, and kato may not answer.
func hasPrimary(roles []string) bool {
	return slices.ContainsFunc(roles, func(role string) bool { return strings.HasPrefix(role, "primary ") })
}

// restarts reports whether a run that is at work explains the state of a role. kato restarts more roles than a plan
// can tell, so only a crash or a silent node outside the plan is unexpected.
func restarts(r runs.Run, role string, state kato.Condition) bool {
	planned := plannedRoles(r)
	return len(planned) == 0 || hasPrimary(planned) || slices.Contains(planned, role) || state.Moving() || state.Down()
}
