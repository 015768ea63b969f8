package housekeeping

import (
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

// stopsBack is how far back the first check of a cluster searches for runs that stopped roles.
const stopsBack = 30 * 24 * time.Hour

// roleStates contains the state of each role that doesn't run, by its name and node: "dea on 10.0.0.12".
type roleStates map[string]kato.Condition

// These are parts of the names in roleStates. The names are stored.
const (
	servicePrefix  = "service "
	checkOfContact = "contact"
)

// nameOf returns the name under which the periodic health check stores a problem, such as "service nginx on web1" or "dea on 10.0.0.12".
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

// findWhatIsDown returns the state of everything that is down according to the data of a `status`, by names such as "dea on 10.0.0.12".
// For ALS these are the roles of nodes, and for plain hosts the health checks and services.
func findWhatIsDown(data model.Data) roleStates {
	down := failedServices(data.OpenItems)
	checkResults, _ := data.CheckResults()
	for _, result := range checkResults.Found {
		switch {
		case result.What == machine.RoleDown:
			down[result.Name+" on "+result.Host] = kato.Condition(result.Cause)
		case result.IsOutage(), result.What == machine.Rebooting:
			down[result.Name+" on "+result.Host] = kato.Condition(result.What)
		}
	}

	return down
}

// siteDown is the state of a site that failed.
const siteDown kato.Condition = "site down"

// failedServices returns the failed services, containers and sites among the unresolved findings that a `status` lists.
// Each has a name such as "service nginx on web1".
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

// unexpected returns the roles and services that a health check found down, although no run stopped them or is restarting them.
// Each has a name such as "dea on 10.0.0.12". stopped contains those that were stopped on purpose.
// If the roles couldn't be read and no run explains that, the result contains only the marker unreadable.
func (c rolesCheck) unexpected(stopped []string) (roles []string) {
	var active []runs.Run // These runs were running at some time during the check.
	for _, r := range c.changes {
		if r.State == runs.Running || !r.Ended.Before(c.began) {
			active = append(active, r)
		}
	}

	// While the role primary is stopped, the other roles of ALS may be unreadable.
	explainsUnreadable := len(active) > 0 || hasPrimary(stopped)
	if c.down == nil && !explainsUnreadable {
		return []string{unreadable}
	}

	// A roll changes one host or a few at a time, and explains only what is down on those hosts.
	// If it compares each host with its state before, it also waits for failed websites itself.
	rollWatchesSites := slices.ContainsFunc(active, func(r runs.Run) bool { return r.Plan.Roll != nil && r.Plan.Roll.Compares })
	for role, state := range c.down {
		isLeftToRoll := rollWatchesSites && state == siteDown
		if c.isRollWorkingOnNode(role) || isLeftToRoll || slices.Contains(stopped, role) {
			continue
		}

		explainsState := func(r runs.Run) bool { return r.Plan.Roll == nil && isRestarting(r, role, state) }
		if !slices.ContainsFunc(active, explainsState) {
			roles = append(roles, role)
		}
	}

	slices.Sort(roles)
	return roles
}

// reported returns the services and checks that are down on plain hosts, and whose failure a run already announced in the cluster's
// channel. They need no second alert while the host is still as that failed run left it. before is the result for the previous check.
func (c rolesCheck) reported(cluster config.Cluster, before []string) (roles []string) {
	if !c.hosts {
		return nil
	}

	for _, role := range slices.Sorted(maps.Keys(c.down)) {
		node := nodeOf(role)
		isUnrepaired := slices.ContainsFunc(c.verdict.Data.OpenItems, func(item machine.ShownItem) bool {
			return item.Kind == machine.Unfinished && item.Node == node
		})
		if !isUnrepaired {
			continue
		}

		hasReported := func(r runs.Run) bool { return hasReportedOutage(r, node, cluster.Channel) }
		if slices.Contains(before, role) || slices.ContainsFunc(c.changes, hasReported) {
			roles = append(roles, role)
		}
	}

	return roles
}

// hasReportedOutage reports whether a run failed on a node and left something down, and posted that result in the cluster's channel.
func hasReportedOutage(r runs.Run, node, clusterChannel string) bool {
	// Repair.Works means that the host works again after an automatic undo.
	if r.State != runs.Failed || r.Repair.Works {
		return false
	}

	// A run without a channel of its own, such as a scheduled run, posts in the cluster's channel.
	isInClusterChannel := r.Origin.Channel == "" || r.Origin.Channel == clusterChannel
	failedOnNode := slices.ContainsFunc(r.Steps, func(s runs.StepRecord) bool { return s.HasFailed() && s.Step.Turn.Node == node })
	return isInClusterChannel && failedOnNode && slices.ContainsFunc(r.Steps, isOutageStep)
}

// isOutageStep reports whether a step failed because a service or a check is down, and not only because a command failed.
func isOutageStep(s runs.StepRecord) bool {
	if !s.HasFailed() {
		return false
	}
	return len(s.Services.Lost) > 0 || s.Cause == cause.Unhealthy || osupdates.IsRestart(s.Step)
}

// nodeOf returns the node in a name of roleStates, such as "10.0.0.12" for "dea on 10.0.0.12".
func nodeOf(role string) string { return role[strings.LastIndex(role, " on ")+len(" on "):] }

// isRollWorkingOnNode reports whether a host-by-host change is working on the node in a name such as "dea on 10.0.0.12".
func (c rolesCheck) isRollWorkingOnNode(role string) bool {
	return c.work.nodes[nodeOf(role)] || c.work.nodes[model.Core] // Without the core, no role works.
}

// hostsAtWork says what the run that holds a cluster's queue is doing to the cluster's machines. The run may know them under
// another cluster's names.
type hostsAtWork struct {
	nodes map[string]bool // nodes contains the nodes whose turn in a guarded roll began, and hasn't failed or ended.
	// rebooting is true while alsbot waits for the core or one of the plain hosts to return from a reboot that alsbot ordered.
	rebooting bool
}

// readHostsAtWork returns the nodes of a cluster that a running host-by-host change is working on, and whether alsbot waits for a reboot.
// What is down there needs no alert. The run may belong to another cluster that shares machines. The result is empty if no run is running.
func readHostsAtWork(tx store.Tx, cfg *config.Config, c config.Cluster) (work hostsAtWork, err error) {
	const exceptNoRun = ""
	id, err := runs.Holder(tx, c.Name, exceptNoRun)
	if err != nil || id == "" {
		return work, err
	}

	r, _, err := runs.Get(tx, id)
	if err != nil || r.State != runs.Running {
		return work, err
	}

	machines := cfg.Machines()
	ids := machines.IDs()
	// ownName returns what this cluster calls a node of the run, if it is the core or a plain host.
	ownName := func(node string) (string, bool) {
		nameInRun := machine.Name{Cluster: r.Request.Cluster, Node: r.Cluster.StepNode(node)}
		for _, name := range machines.Names(ids[nameInRun]) {
			if name.Cluster == c.Name {
				return name.Node, true
			}
		}
		return "", false
	}

	work.nodes = map[string]bool{}
	for i, isSkipped := range r.Skipped() {
		s := &r.Steps[i]
		if s.Reboot.State == turn.Ordered && s.Ended.IsZero() {
			_, isOwn := ownName(s.Step.Node)
			work.rebooting = work.rebooting || isOwn
		}

		if isSkipped || !isCurrentStepOfHost(&r, i) {
			continue
		}

		node := s.Step.Turn.Node
		if name, isOwn := ownName(node); isOwn {
			work.nodes[name] = true
		} else if r.Request.Cluster == c.Name { // The config doesn't list the other nodes of ALS.
			work.nodes[node] = true
		}
	}

	return work, nil
}

// isCurrentStepOfHost reports whether step i of a host-by-host change is running on its host, or is about to run there. A host's steps are
// called its turn. So a host counts as being worked on from its first step on, for as long as one of its steps is left.
// A pause between hosts doesn't count.
func isCurrentStepOfHost(r *runs.Run, i int) bool {
	s := &r.Steps[i]
	node := s.Step.Turn.Node
	isInTurn := r.Plan.Roll != nil && node != "" && s.Step.Turn.Phase != turn.Pause
	if !isInTurn || !s.Ended.IsZero() {
		return false
	}

	followsEndedStep := i > 0 && !r.Steps[i-1].Ended.IsZero() && r.Steps[i-1].Step.Turn.Node == node
	return s.Sent || followsEndedStep
}

// changesSince returns the runs that may have stopped or started a cluster's services since a time, in the order in which they started.
func changesSince(tx store.Tx, cluster string, since time.Time) (changes []runs.Run, err error) {
	err = runs.EachTouched(tx, cluster, since, func(r runs.Run) {
		changesRoles := r.Plan != nil && slices.Contains(runs.Changes(r), model.SubjectRoles)
		isRecent := r.State == runs.Running || !r.Ended.Before(since)
		if changesRoles && isRecent {
			changes = append(changes, r)
		}
	})
	if err != nil {
		return nil, err
	}

	slices.SortFunc(changes, func(a, b runs.Run) int { return a.Started.Compare(b.Started) })
	return changes, nil
}

// stoppedOnPurpose returns the ALS roles, such as "dea on 10.0.0.12", that a run stopped and that no run started since. before is the
// result for the previous health check, and changes contains the runs since then. down contains the roles that are down now, and is nil
// if the check couldn't read the roles.
func stoppedOnPurpose(before []string, changes []runs.Run, down roleStates) []string {
	stopped := slices.Clone(before)
	for _, r := range changes {
		switch r.Request.Action().Roles {
		case model.StopsRoles:
			stopped = append(stopped, plannedRoles(r)...)
		case model.StartsRoles, model.RestartsRoles:
			planned := plannedRoles(r)
			stopped = slices.DeleteFunc(stopped, func(role string) bool { return slices.Contains(planned, role) })
		default: // A procedure doesn't say what it does to roles, so its commands are examined.
			for role := range down {
				stoppedRole := func(s runs.StepRecord) bool { return s.Sent && stopsRole(s.Step.Argv, role) }
				if slices.ContainsFunc(r.Steps, stoppedRole) {
					stopped = append(stopped, role)
				}
			}
		}
	}

	slices.Sort(stopped)
	return slices.Compact(stopped)
}

// stillStopped takes the roles that were stopped on purpose, and removes those that ran again, so that their next stop raises an alert.
// down contains the state of each role that doesn't run. stillStopped changes its first argument.
func stillStopped(stopped []string, down roleStates) []string {
	return slices.DeleteFunc(stopped, func(role string) bool {
		state := down[role]
		// A role stays in the list while it is stopped or stopping, and while its node doesn't answer.
		return !state.Down() && !state.Silent() && state != "STOPPING"
	})
}

// plannedRoles returns the ALS roles that a run's plan names, each with its node, such as "dea on 10.0.0.12".
func plannedRoles(r runs.Run) (roles []string) {
	for _, role := range r.Plan.Roles {
		roles = append(roles, role.String())
	}
	return roles
}

// stopsRole reports whether a command, such as a step of a procedure, stops an ALS role such as "dea on 10.0.0.12".
// It does if it is a `kato stop` that names the role, or that names no role and so stops all.
func stopsRole(argv []string, role string) bool {
	i := slices.IndexFunc(argv, func(word string) bool { return path.Base(word) == "kato" })
	isKatoStop := i >= 0 && i+1 < len(argv) && argv[i+1] == "stop"
	if !isKatoStop {
		return false
	}

	var namedRoles []string
	for _, word := range argv[i+2:] {
		if !strings.HasPrefix(word, "-") && !kato.IsIP(word) {
			namedRoles = append(namedRoles, word)
		}
	}

	name, _, _ := strings.Cut(role, " ")
	return len(namedRoles) == 0 || slices.Contains(namedRoles, name)
}

// hasPrimary reports whether the role primary is among some roles. Without it, no other role works, and kato may not answer.
func hasPrimary(roles []string) bool {
	return slices.ContainsFunc(roles, func(role string) bool { return strings.HasPrefix(role, "primary ") })
}

// isRestarting reports whether a running run explains why an ALS role isn't running. kato, the tool that administers ALS, restarts more
// roles than a plan can predict. So outside the plan, only a crashed role or a node that doesn't answer is unexpected.
func isRestarting(r runs.Run, role string, state kato.Condition) bool {
	planned := plannedRoles(r)
	affectsAllRoles := len(planned) == 0 || hasPrimary(planned)
	if affectsAllRoles || slices.Contains(planned, role) {
		return true
	}
	return state.Moving() || state.Down()
}
