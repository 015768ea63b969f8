package config

import (
	"fmt"
	"net/netip"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"

	"alsbot/internal/machine"
)

var (
	hostNameForm  = form(`^[a-z][a-z0-9._-]{0,63}$`)
	roleForm      = form(`^[a-z0-9][a-z0-9_-]{0,63}$`)
	unitForm      = form(`^[A-Za-z0-9*?_][A-Za-z0-9*?_.:@-]*$`)
	otherUnitForm = form(`\.(socket|timer|target|mount|path|scope|slice)$`)
	exclusionForm = form(`^[a-z0-9*?\[][a-z0-9+.:*?\[\]^-]*$`)
)

// reservedHostNames have another meaning in `on`, or could be mistaken for the alsbot host.
var reservedHostNames = []string{onAll, onCore, "localhost", "localhost."}

// checkKind checks the keys that only one kind of cluster has. A cluster of plain hosts lists them in `hosts`, and an ALS cluster names
// its main node in `core`.
func (c Cluster) checkKind(r *report, key string) {
	switch {
	case c.Kind == KindHosts:
		c.refuseKeysOfALS(r, key)
		c.checkHosts(r, key+".hosts")
	case c.Kind != KindALS:
		r.oneOf(key+".kind", c.Kind, KindALS, KindHosts)
	case len(c.Hosts) > 0 && c.Core == "":
		r.add(key+".hosts", "needs the line `kind: hosts` in this cluster")
	case len(c.Hosts) > 0:
		r.add(key+".hosts", "can't be set beside core: remove hosts, or remove core and add `kind: hosts`")
	default:
		r.required(key+".core", c.Core)
		r.checkHostPort(key+".core", c.Core)
	}
}

// refuseKeysOfALS reports the keys that would have no effect on plain hosts. A key with its default value is accepted, because
// the printed config has all keys.
func (c Cluster) refuseKeysOfALS(r *report, key string) {
	settings := []struct {
		name  string
		isSet bool
		fix   string
	}{
		{"core", c.Core != "", "remove it, and list every machine under hosts"},
		{"kato", c.Kato != "kato", "remove it"},
		{"generation", c.Generation != "auto", "remove it"},
		{"addresses", len(c.Addresses) > 0, "remove it, and give each host its address under hosts"},
		{"nodes", len(c.Nodes) > 0, "remove it, and list every machine under hosts"},
		{"scratch", c.Scratch, "remove it"},
	}

	for _, setting := range settings {
		if setting.isSet {
			r.add(key+"."+setting.name, "isn't a key of a cluster with `kind: hosts`: %s", setting.fix)
		}
	}
}

// checkHosts checks the names, users, addresses and roles of the plain hosts in the list at listKey.
func (c Cluster) checkHosts(r *report, listKey string) {
	// Entries with a mistake were removed from Hosts. A list that is empty for that reason needs no second report.
	isInList := func(m Mistake) bool { return within(m.Path, listKey) }
	if len(c.Hosts) == 0 && !slices.ContainsFunc(r.problems, isInList) {
		r.add(listKey, "is required: list at least one host, such as [web1, web2]")
	}

	nameByEndpoint := map[string]string{} // This map contains the hosts that were checked so far.
	for i, h := range c.Hosts {
		key := r.entries[at(listKey, i)] // One entry of the file may stand for several hosts.
		r.match(key+".name", h.Name, hostNameForm, "isn't a host's name: use lower-case letters, digits, dots, - and _, with a letter first")
		if slices.Contains(reservedHostNames, h.Name) {
			r.add(key+".name", "%s has another meaning for alsbot: write it like {name: web1, address: %q}", shown(h.Name), h.Address)
		}

		r.unique(key+".name", listKey, h.Name)
		if h.User != "" {
			r.checkLogin(key+".user", h.User)
		}
		if otherName, isTaken := nameByEndpoint[h.Endpoint()]; isTaken && otherName != h.Name {
			r.add(key+".address", "%s is also the address of %s: list each machine once", shown(h.Address), otherName)
		}

		nameByEndpoint[h.Endpoint()] = h.Name
		for k, role := range h.Roles {
			r.match(at(key+".roles", k), role, roleForm, "isn't a role: use lower-case letters, digits, - and _")
		}
	}
}

// Endpoint returns the host's address in one spelling, so that addresses can be compared.
func (h Host) Endpoint() string { return machine.Endpoint(h.Address) }

// rollPart is one list of steps of a roll, with its key.
type rollPart struct {
	key   string
	steps []Step
}

func (r Roll) parts() []rollPart {
	return []rollPart{{"drain", r.Drain}, {"healthy", r.Healthy}, {"undrain", r.Undrain}}
}

// checkRoll checks the section `roll` at key, which says how alsbot works on one host after the other. It has limits, and the steps that
// take a host out of service (drain), check it (healthy) and put it back (undrain).
func (c Cluster) checkRoll(r *report, key string) {
	c.checkBudget(r, key+".max_unavailable")
	c.checkObserveAndIgnore(r, key)
	commands := commandChecker{report: r, forNode: true}
	known := c.knownSelectors()
	for _, part := range c.Roll.parts() {
		for i, s := range part.steps {
			stepKey := at(key+"."+part.key, i)
			// Names are unique in the whole roll, because secrets are found by name.
			commands.check(stepKey, key, s.Name, onAll, s.Run)
			commands.checkExpect(stepKey, s.Expect)
			r.checkPatience(stepKey, s)
			c.checkNodeSelectors(r, stepKey+".for", s.For, known)

			isHealthCheck := part.key == "healthy"
			runsOnALSNode := !c.IsHosts() && (s.On == "" || s.On == onCore)
			switch {
			case s.Reboots || s.Produces != "" || s.Always:
				r.add(stepKey, "can't have reboots, produces or always: those are for the steps of a procedure")
			case isHealthCheck && s.Tolerate:
				r.add(stepKey+".tolerate", "would count a failed check as healthy: remove it, or remove the check")
			case isHealthCheck && s.Secret != "":
				r.add(stepKey+".secret", "can't be sent: a health check has no stdin")
			case runsOnALSNode && s.Secret != "":
				r.add(stepKey+".secret", "can be sent only to plain hosts, whose addresses are in this config: keep it in a file on the nodes")
			}
		}
	}
}

// checkBudget checks roll.max_unavailable, which says how many hosts may be out of service at once, as a number or a percentage.
func (c Cluster) checkBudget(r *report, key string) {
	budget := c.Roll.MaxUnavailable
	if budget == "" {
		return
	}

	parts := budgetForm().FindStringSubmatch(budget)
	if parts == nil {
		r.add(key, "%s isn't a number of hosts or a percentage: write it like 5 or 25%%", shown(budget))
		return
	}

	number, _ := strconv.Atoi(parts[1]) // The pattern matched at most six digits.
	isPercentage := parts[2] == "%"
	switch {
	case number == 0:
		r.add(key, "%s would let no host have its turn: write 1 for one host at a time", shown(budget))
	case isPercentage && number > 100:
		r.add(key, "%s is more than all hosts: write at most 100%%", shown(budget))
	}
}

// checkDelegates checks the drain, healthy and undrain steps that run on another host, such as a load balancer. Their key `on` may name
// a host of any cluster, and has to mean exactly one machine.
func (r *report) checkDelegates(c *Config) {
	machines := sync.OnceValue(func() *machine.Index { return c.resolveMachines().index })
	for i, cl := range c.Clusters {
		for _, part := range cl.Roll.parts() {
			for k, s := range part.steps {
				// Without `on`, the step runs on the node that is being worked on.
				if s.On == "" {
					continue
				}

				key := at(at("clusters", i)+".roll."+part.key, k) + ".on"
				switch matches := machines().Find(cl.Name, s.On); len(matches) {
				case 0:
					r.add(key, "%s isn't a host of any cluster%s: write one host's name, or remove the key to run the step on each node",
						shown(s.On), suggest(s.On, c.allHostNames()))
				case 1: // The name is unambiguous.
				default:
					r.add(key, "%s is a host of @%s, and another one of @%s: write %s@%s or %[4]s@%[3]s",
						shown(s.On), matches[0].Cluster, matches[1].Cluster, s.On, matches[0].Cluster)
				}
			}
		}
	}
}

// checkOS checks the section `os` at key, which limits how alsbot patches, restarts and reboots the nodes.
func (c Cluster) checkOS(r *report, key string) {
	if c.OS.MaxAge <= 0 {
		r.add(key+".max_age", "must be more than zero, such as 14d")
	}
	if c.OS.UndoWithin < 0 {
		r.add(key+".undo_within", "can't be negative: write a time such as 7d, or 0 to keep no old packages")
	}

	switch {
	case !slices.Contains([]string{"", stopOnFailure, undoOnFailure}, c.OS.OnFailure):
		r.add(key+".on_failure", "%s isn't a choice: write stop or undo", shown(c.OS.OnFailure))
	case c.OS.UndoesFailures() && c.IsHosts() && c.OS.UndoWithin == 0:
		r.warn(key+".on_failure", "undo has no effect, because os.undo_within is 0: set that to a time such as 7d")
	}

	for i, pattern := range c.OS.Exclude {
		if _, err := path.Match(pattern, ""); err != nil || !exclusionForm().MatchString(pattern) {
			r.add(at(key+".exclude", i), `%s isn't a package's name or a pattern: write it like nginx or "postgresql*"`, shown(pattern))
		}
	}

	c.checkNeverRestart(r, key+".never_restart")
	c.checkNeverReboot(r, key+".never_reboot")
}

// checkNeverRestart checks that each entry of os.never_restart is the name or a pattern of a service or a container.
func (c Cluster) checkNeverRestart(r *report, listKey string) {
	for i, pattern := range c.OS.NeverRestart {
		key := at(listKey, i)
		_, isHost := c.Host(pattern)
		switch {
		case !unitForm().MatchString(pattern):
			r.add(key, `%s isn't a service's name or a pattern: write it like nginx or "postgresql*", one in each entry`, shown(pattern))
		case otherUnitForm().MatchString(pattern):
			r.add(key, "%s isn't a service, and alsbot restarts only services and containers: write the name of one", shown(pattern))
		case isHost:
			r.add(key, "%s is a host, and this key lists services: write %s.service if the service has that name", shown(pattern), pattern)
		}
	}
}

// checkNeverReboot checks that each entry of os.never_reboot is the name of a plain host or, on ALS, an IP address in its usual spelling.
func (c Cluster) checkNeverReboot(r *report, listKey string) {
	hosts := c.HostNames()
	for i, node := range c.OS.NeverReboot {
		key := at(listKey, i)
		switch {
		case !c.IsHosts():
			if ip, err := netip.ParseAddr(node); err != nil || ip.String() != node {
				r.add(key, "%s isn't a node's IP address: write it as the command `nodes` shows it", shown(node))
			}
		case len(c.Hosts) > 0:
			r.oneOf(key, node, hosts...)
		}
	}
}

// checkPatience checks the key `patience` of a step, which makes alsbot repeat the step until it ends as expected.
func (r *report) checkPatience(key string, s Step) {
	// In a step that reboots, patience is the wait for the node's return, and the command isn't repeated.
	isRepeated := s.Patience > 0 && !s.Reboots
	mustRunOnce := s.Secret != "" || s.Produces != ""
	if isRepeated && mustRunOnce {
		r.add(key+".patience", "can't be set with secret or produces, because alsbot repeats such a step: wait in a step of its own")
	}
}

// checkRolling checks the keys `roll` and `reboots` of the procedure at key, which make it work on one node after the other.
func (r *report) checkRolling(key string, proc Procedure) {
	if proc.Roll && proc.Effect == "read" {
		r.add(key+".roll", "is only for procedures that change something: remove it")
	}

	for i, s := range proc.Steps {
		if !s.Reboots {
			continue
		}

		rebootsKey := at(key+".steps", i) + ".reboots"
		switch {
		case proc.Effect == "read" || proc.Effect == "change":
			r.add(rebootsKey, "doesn't fit the effect %s, because a reboot interrupts service: set `effect: restart`", proc.Effect)
		case s.Expect != Expect{}:
			r.add(rebootsKey, "can't be set with expect, because only a new boot ID proves a reboot: remove expect")
		}
	}
}

// Misfit says why a procedure can't run on a cluster, and how to fix that. It returns "" if the procedure can run there.
func (p Procedure) Misfit(c Cluster) (why string) {
	for _, check := range p.Checks {
		if why := c.misfit(check.Name, check.On, check.Run); why != "" {
			return why
		}
	}

	for _, step := range p.Steps {
		if why := c.misfit(step.Name, step.On, step.Run); why != "" {
			return why
		}
	}

	for _, verification := range p.Verify {
		if why := c.misfit(verification.Name, verification.On, verification.Run); why != "" {
			return why
		}
	}

	return ""
}

// Misfit says why a hook's steps can't run on a cluster, and how to fix that. It returns "" if they can run there.
func (h Hook) Misfit(c Cluster) string {
	return Procedure{Steps: slices.Concat(h.Before, h.After)}.Misfit(c)
}

// AppliesTo reports whether the hook is meant for a cluster.
func (h Hook) AppliesTo(cluster string) bool {
	return len(h.Clusters) == 0 || slices.Contains(h.Clusters, cluster)
}

// misfit says why one command of a procedure can't run on the cluster, and how to fix that. It returns "" if the command can run there.
// name is the command's name, and run its words. on says where it runs, such as all, role:db or web1.
func (c Cluster) misfit(name, on string, run []string) string {
	if c.lacksHost(on) {
		return fmt.Sprintf("%s runs on %s, which isn't a host of @%s: correct its `on`", shown(name), on, c.Name)
	}
	if !c.IsHosts() {
		return "" // The nodes of an ALS cluster are known only when a run is planned.
	}

	role, byRole := strings.CutPrefix(on, "role:")
	isFixedRole := byRole && !strings.Contains(role, "{") // A param's value isn't known yet.
	hasRole := func(h Host) bool { return slices.Contains(h.Roles, role) }

	switch {
	case len(run) > 0 && path.Base(run[0]) == "kato":
		return fmt.Sprintf("%s runs kato, which the hosts of @%s don't have", shown(name), c.Name)
	case on == onCore && len(c.Hosts) > 1: // core is the default of `on`, and is clear only if there is one host.
		return fmt.Sprintf("%s doesn't say on which hosts of @%s it runs: set its `on` to all, role:NAME or a host's name",
			shown(name), c.Name)
	case isFixedRole && !slices.ContainsFunc(c.Hosts, hasRole):
		return fmt.Sprintf("%s runs on the role %s, which no host of @%s has: add it to the roles of a host", shown(name), role, c.Name)
	}

	return ""
}

// lacksHost reports whether a command's `on`, which says where it runs, names a single host that the cluster doesn't have.
// An ALS cluster has no named hosts.
func (c Cluster) lacksHost(on string) bool {
	if !c.IsHosts() {
		return isHostName(on)
	}

	isKeyword := on == onAll || on == onCore
	hasParam := strings.Contains(on, "{")
	if isKeyword || hasParam || strings.HasPrefix(on, "role:") {
		return false
	}

	_, isListed := c.Host(on)
	return !isListed
}

// isHostName reports whether a value of `on` has the form of a plain host's name.
func isHostName(on string) bool { return hostNameForm().MatchString(on) && on != onAll && on != onCore }

// checkFit reports a procedure that can't run on a cluster that it lists, for example because it names a host that the cluster lacks.
// A procedure for all clusters is a mistake only if it can run on none of them. Misfit returns the reason, or "" if it can run.
func (r *report) checkFit(c *Config, key string, proc Procedure) {
	mayBeTheCause := func(m Mistake) bool { return within(m.Path, key) || strings.HasPrefix(m.Path, "clusters") }
	if slices.ContainsFunc(r.problems, mayBeTheCause) {
		return // A mistake in the procedure or in the clusters is already reported.
	}

	for _, name := range proc.Clusters {
		cl, isCluster := c.Cluster(name)
		members, isGroup := c.Group(name)
		switch {
		case isCluster && proc.Misfit(cl) != "":
			r.add(key, "%s", proc.Misfit(cl))
		case isGroup && name != GroupAll:
			r.checkFitOfGroup(key, proc, members)
		}
	}

	isForAllClusters := len(proc.Clusters) == 0 || c.containsGroupAll(proc.Clusters)
	canRunOn := func(cl Cluster) bool { return proc.Misfit(cl) == "" }
	if isForAllClusters && !slices.ContainsFunc(c.Clusters, canRunOn) {
		// The message is about the first cluster of plain hosts, or else about the first cluster.
		example := max(0, slices.IndexFunc(c.Clusters, Cluster.IsHosts))
		r.add(key, "%s", proc.Misfit(c.Clusters[example]))
	}
}

// allHostNames returns the names of the plain hosts of all clusters.
func (c *Config) allHostNames() (names []string) {
	for i := range c.Clusters {
		names = append(names, c.Clusters[i].HostNames()...)
	}
	return names
}
