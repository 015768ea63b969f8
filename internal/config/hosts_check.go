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

// reservedHostNames have another meaning in `on`, or would be taken for the alsbot host.
var reservedHostNames = []string{onAll, onCore, "localhost", "localhost."}

// checkKind checks the keys that only one kind of cluster has.
func (c Cluster) checkKind(r *report, p string) {
	switch {
	case c.Kind == KindHosts:
		c.refuseKeysOfALS(r, p)
		c.checkHosts(r, p+".hosts")
	case c.Kind != KindALS:
		r.oneOf(p+".kind", c.Kind, KindALS, KindHosts)
	case len(c.Hosts) > 0 && c.Core == "":
		r.add(p+".hosts", "needs the line `kind: hosts` in this cluster")
	case len(c.Hosts) > 0:
		r.add(p+".hosts", "can't be set beside core: remove hosts, or remove core and add `kind: hosts`")
	default:
		r.required(p+".core", c.Core)
		r.checkHostPort(p+".core", c.Core)
	}
}

// refuseKeysOfALS reports the keys that would have no effect on plain hosts. A key with its default value is accepted, because
// the printed config has all keys.
func (c Cluster) refuseKeysOfALS(r *report, p string) {
	for _, key := range []struct {
		name string
		set  bool
		fix  string
	}{
		{"core", c.Core != "", "remove it, and list every machine under hosts"},
		{"kato", c.Kato != "kato", "remove it"},
		{"generation", c.Generation != "auto", "remove it"},
		{"addresses", len(c.Addresses) > 0, "remove it, and give each host its address under hosts"},
		{"nodes", len(c.Nodes) > 0, "remove it, and list every machine under hosts"},
		{"scratch", c.Scratch, "remove it"},
	} {
		if key.set {
			r.add(p+"."+key.name, "isn't a key of a cluster with `kind: hosts`: %s", key.fix)
		}
	}
}

func (c Cluster) checkHosts(r *report, list string) {
	if len(c.Hosts) == 0 && !slices.ContainsFunc(r.problems, func(p Mistake) bool { return within(p.Path, list) }) {
		r.add(list, "is required: list at least one host, such as [web1, web2]")
	}

	named := map[string]string{} // the first host at each address
	for i, h := range c.Hosts {
		p := r.entries[at(list, i)]
		r.match(p+".name", h.Name, hostNameForm, "isn't a host's name: use lower-case letters, digits, dots, - and _, with a letter first")
		if slices.Contains(reservedHostNames, h.Name) {
			r.add(p+".name", "%s has another meaning for alsbot: write it like {name: web1, address: %q}", shown(h.Name), h.Address)
		}

		r.unique(p+".name", list, h.Name)
		if h.User != "" {
			r.checkLogin(p+".user", h.User)
		}
		if first, twice := named[h.Endpoint()]; twice && first != h.Name {
			r.add(p+".address", "%s is also the address of %s: list each machine once", shown(h.Address), first)
		}

		named[h.Endpoint()] = h.Name
		for k, role := range h.Roles {
			r.match(at(p+".roles", k), role, roleForm, "isn't a role: use lower-case letters, digits, - and _")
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

func (c Cluster) checkRoll(r *report, p string) {
	c.checkBudget(r, p+".max_unavailable")
	c.checkComparison(r, p)
	commands := tasks{report: r, forNode: true}
	for _, part := range c.Roll.parts() {
		for i, s := range part.steps {
			own := at(p+"."+part.key, i)
			commands.check(own, p, s.Name, onAll, s.Run) // Names are unique in the whole roll, because secrets are found by name.
			commands.expect(own, s.Expect)
			r.checkPatience(own, s)
			c.checkFor(r, own+".for", s.For)

			switch {
			case s.Reboots || s.Produces != "" || s.Always:
				r.add(own, "can't have reboots, produces or always: those are for the steps of a procedure")
			case part.key == "healthy" && s.Tolerate:
				r.add(own+".tolerate", "would count a failed check as healthy: remove it, or remove the check")
			case part.key == "healthy" && s.Secret != "":
				r.add(own+".secret", "can't be sent: a health check has no stdin")
			case !c.IsHosts() && s.Secret != "" && (s.On == "" || s.On == onCore):
				r.add(own+".secret", "can be sent only to plain hosts, whose addresses are in this config: keep it in a file on the nodes")
			}
		}
	}
}

func (c Cluster) checkBudget(r *report, p string) {
	budget := c.Roll.MaxUnavailable
	parts := budgetForm().FindStringSubmatch(budget)
	if parts == nil {
		if budget != "" {
			r.add(p, "%s isn't a number of hosts or a percentage: write it like 5 or 25%%", shown(budget))
		}
		return
	}

	switch number, _ := strconv.Atoi(parts[1]); {
	case number == 0:
		r.add(p, "%s would let no host have its turn: write 1 for one host at a time", shown(budget))
	case number > 100 && parts[2] == "%":
		r.add(p, "%s is more than all hosts: write at most 100%%", shown(budget))
	}
}

// checkDelegates checks the `on` of the steps of all rolls, which may name a host of any cluster.
func (r *report) checkDelegates(c *Config) {
	machines := sync.OnceValue(func() *machine.Index { return c.resolveMachines().index })
	for i, cl := range c.Clusters {
		for _, part := range cl.Roll.parts() {
			for k, s := range part.steps {
				if s.On == "" {
					continue
				}

				p := at(at("clusters", i)+".roll."+part.key, k) + ".on"
				switch found := machines().Find(cl.Name, s.On); len(found) {
				case 0:
					r.add(p, "%s isn't a host of any cluster%s: write one host's name, or remove the key to run the step on each node",
						shown(s.On), suggest(s.On, c.allHostNames()))
				case 1:
				default:
					r.add(p, "%s is a host of @%s, and another one of @%s: write %s@%s or %[4]s@%[3]s",
						shown(s.On), found[0].Cluster, found[1].Cluster, s.On, found[0].Cluster)
				}
			}
		}
	}
}

func (c Cluster) checkOS(r *report, p string) {
	if c.OS.MaxAge <= 0 {
		r.add(p+".max_age", "must be more than zero, such as 14d")
	}
	if c.OS.UndoWithin < 0 {
		r.add(p+".undo_within", "can't be negative: write a time such as 7d, or 0 to keep no old packages")
	}

	switch {
	case !slices.Contains([]string{"", stopOnFailure, undoOnFailure}, c.OS.OnFailure):
		r.add(p+".on_failure", "%s isn't a choice: write stop or undo", shown(c.OS.OnFailure))
	case c.OS.UndoesFailures() && c.IsHosts() && c.OS.UndoWithin == 0:
		r.warn(p+".on_failure", "undo has no effect, because os.undo_within is 0: set that to a time such as 7d")
	}

	for i, pattern := range c.OS.Exclude {
		if _, err := path.Match(pattern, ""); err != nil || !exclusionForm().MatchString(pattern) {
			r.add(at(p+".exclude", i), `%s isn't a package's name or a pattern: write it like nginx or "postgresql*"`, shown(pattern))
		}
	}

	for i, pattern := range c.OS.NeverRestart {
		own := at(p+".never_restart", i)
		_, isHost := c.Host(pattern)
		switch {
		case !unitForm().MatchString(pattern):
			r.add(own, `%s isn't a service's name or a pattern: write it like nginx or "postgresql*", one in each entry`, shown(pattern))
		case otherUnitForm().MatchString(pattern):
			r.add(own, "%s isn't a service, and alsbot restarts only services and containers: write the name of one", shown(pattern))
		case isHost:
			r.add(own, "%s is a host, and this key lists services: write %s.service if the service has that name", shown(pattern), pattern)
		}
	}

	for i, node := range c.OS.NeverReboot {
		own := at(p+".never_reboot", i)
		if c.IsHosts() && len(c.Hosts) > 0 {
			r.oneOf(own, node, c.HostNames()...)
		} else if ip, err := netip.ParseAddr(node); !c.IsHosts() && (err != nil || ip.String() != node) {
			r.add(own, "%s isn't a node's IP address: write it as the command `nodes` shows it", shown(node))
		}
	}
}

// checkPatience checks a step that alsbot repeats until it ends as expected.
func (r *report) checkPatience(p string, s Step) {
	// In a step that reboots, patience is the wait for the node's return, and the command isn't repeated.
	if s.Patience > 0 && !s.Reboots && (s.Secret != "" || s.Produces != "") {
		r.add(p+".patience", "can't be set with secret or produces, because alsbot repeats such a step: wait in a step of its own")
	}
}

// checkRolling checks the keys that make a procedure work on one node after the other.
func (r *report) checkRolling(p string, proc Procedure) {
	if proc.Roll && proc.Effect == "read" {
		r.add(p+".roll", "is only for procedures that change something: remove it")
	}

	for i, s := range proc.Steps {
		switch own := at(p+".steps", i) + ".reboots"; {
		case !s.Reboots:
		case proc.Effect == "read" || proc.Effect == "change":
			r.add(own, "doesn't fit the effect %s, because a reboot interrupts service: set `effect: restart`", proc.Effect)
		case s.Expect != Expect{}:
			r.add(own, "can't be set with expect, because only a new boot ID proves a reboot: remove expect")
		}
	}
}

// Misfit says why a procedure can't run on a cluster, and how to fix that. It returns "" if the procedure can run there.
func (p Procedure) Misfit(c Cluster) (why string) {
	try := func(name, on string, run []string) {
		if why == "" {
			why = c.misfit(name, on, run)
		}
	}

	for _, t := range p.Checks {
		try(t.Name, t.On, t.Run)
	}

	for _, t := range p.Steps {
		try(t.Name, t.On, t.Run)
	}

	for _, t := range p.Verify {
		try(t.Name, t.On, t.Run)
	}

	return why
}

// Misfit says why a hook's steps can't run on a cluster, and how to fix that. It returns "" if they can run there.
func (h Hook) Misfit(c Cluster) string {
	return Procedure{Steps: slices.Concat(h.Before, h.After)}.Misfit(c)
}

// AppliesTo reports whether the hook is meant for a cluster.
func (h Hook) AppliesTo(cluster string) bool {
	return len(h.Clusters) == 0 || slices.Contains(h.Clusters, cluster)
}

// misfit is Procedure.Misfit for one command. The nodes of an ALS cluster are known only when a run is planned.
func (c Cluster) misfit(name, on string, run []string) string {
	role, byRole := strings.CutPrefix(on, "role:")
	_, known := c.Host(on)
	unknownHost := namesHost(on)
	if c.IsHosts() {
		hasParam := strings.Contains(on, "{")
		unknownHost = !known && !byRole && on != onAll && on != onCore && !hasParam
	}

	switch {
	case unknownHost:
		return fmt.Sprintf("%s runs on %s, which isn't a host of @%s: correct its `on`", shown(name), on, c.Name)
	case !c.IsHosts():
	case len(run) > 0 && path.Base(run[0]) == "kato":
		return fmt.Sprintf("%s runs kato, which the hosts of @%s don't have", shown(name), c.Name)
	case on == onCore && len(c.Hosts) > 1: // core is the default of `on`, and is clear only if there is one host.
		return fmt.Sprintf("%s doesn't say on which hosts of @%s it runs: set its `on` to all, role:NAME or a host's name",
			shown(name), c.Name)
	case byRole && !strings.Contains(role, "{") &&
		!slices.ContainsFunc(c.Hosts, func(h Host) bool { return slices.Contains(h.Roles, role) }):
		return fmt.Sprintf("%s runs on the role %s, which no host of @%s has: add it to the roles of a host", shown(name), role, c.Name)
	}

	return ""
}

// namesHost reports whether a value of `on` is the name of a plain host.
func namesHost(on string) bool { return hostNameForm().MatchString(on) && on != onAll && on != onCore }

// checkFit reports a procedure that can't run on a cluster that it lists. Without a list, one fitting cluster is enough.
func (r *report) checkFit(c *Config, p string, proc Procedure) {
	if slices.ContainsFunc(r.problems, func(o Mistake) bool { return within(o.Path, p) || strings.HasPrefix(o.Path, "clusters") }) {
		return // The mistake that is already reported may be the cause.
	}

	for _, name := range proc.Clusters {
		cl, isCluster := c.Cluster(name)
		members, isGroup := c.Group(name)
		switch {
		case isCluster && proc.Misfit(cl) != "":
			r.add(p, "%s", proc.Misfit(cl))
		case isGroup && name != GroupAll:
			r.checkFitOfGroup(p, proc, members)
		}
	}

	everywhere := len(proc.Clusters) == 0 || c.containsGroupAll(proc.Clusters)
	if everywhere && !slices.ContainsFunc(c.Clusters, func(cl Cluster) bool { return proc.Misfit(cl) == "" }) {
		r.add(p, "%s", proc.Misfit(c.Clusters[max(0, slices.IndexFunc(c.Clusters, Cluster.IsHosts))]))
	}
}

// allHostNames returns the names of the plain hosts of all clusters.
func (c *Config) allHostNames() (names []string) {
	for i := range c.Clusters {
		names = append(names, c.Clusters[i].HostNames()...)
	}
	return names
}
