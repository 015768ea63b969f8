// Package firstconfig writes the config of `alsbot init`, and finds the servers for `alsbot setup`. It takes over what ssh knows about
// some hosts, and what an Ansible inventory says about how to reach them. It connects to no host.
package firstconfig

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"alsbot/executor"
	"alsbot/executor/fanout"
	"alsbot/internal/machine"
	"alsbot/internal/text/hostform"
	"alsbot/internal/text/prose"
)

// Wanted is a host that a person or an inventory named. Whatever it leaves open, such as the user, comes from ssh's config.
type Wanted struct {
	hostform.Host
	Name  string // Name is "" unless an inventory has a name besides the address.
	Roles []string
	// IsCore is true for the core of an ALS cluster.
	IsCore bool
	// before and after are the options for ssh that come before and after the user and the port.
	before, after []option
}

// options returns all options for ssh in their order.
func (w Wanted) options() []option {
	var userAndPort []option
	if w.User != "" {
		userAndPort = append(userAndPort, option{'l', w.User})
	}
	if w.Port != "" {
		userAndPort = append(userAndPort, option{'p', w.Port})
	}
	return slices.Concat(w.before, userAndPort, w.after)
}

// label returns the name by which the person knows the host.
func (w Wanted) label() string { return cmp.Or(w.Name, w.Host.Host) }

// host is a machine in the config.
type host struct {
	name, address, user string
	keys                keys
	roles               []string
}

// cluster contains the hosts that share their bastions and their known_hosts file, because the config sets those only for a whole cluster.
type cluster struct {
	name, knownHosts string
	via              []bastion
	isALS            bool
	hosts            []*host
	// untrusted names the hosts for which known_hosts lacks their own key, or that of a bastion.
	untrusted []string
}

// Draft is a config that isn't written yet.
type Draft struct {
	clusters []*cluster
	notes    notes
}

// notes collects what couldn't be taken over. Hosts with the same note share a line.
type notes struct {
	texts []string
	hosts map[string][]string
}

// add notes a text about a host. The texts keep the order in which they first appeared.
func (n *notes) add(host, text string) {
	if n.hosts == nil {
		n.hosts = map[string][]string{}
	}
	if n.hosts[text] == nil {
		n.texts = append(n.texts, text)
	}
	if !slices.Contains(n.hosts[text], host) {
		n.hosts[text] = append(n.hosts[text], host)
	}
}

// Notes returns a line for each thing that couldn't be taken over.
func (d *Draft) Notes() (lines []string) {
	for _, text := range d.notes.texts {
		lines = append(lines, prose.Visible(prose.UpToThree(d.notes.hosts[text])+": "+text))
	}
	return lines
}

// ErrNoHost means that every host had to be left out. The notes say why.
var ErrNoHost = errors.New("no host is left for the config, so nothing was written")

// Add asks ssh how it reaches some hosts, and adds those to the draft config that alsbot can reach by the same route. The other hosts get a
// note for the person. name is the name for new clusters, or "" for a default. The error is ErrNoHost if the draft has no host afterwards.
func (d *Draft) Add(ctx context.Context, ssh *SSH, name string, wanted []Wanted) error {
	if err := ssh.queryDefaults(ctx); err != nil {
		return err
	}

	routes := make([]route, len(wanted))
	errs := make([]error, len(wanted))
	fanout.Each(wanted, Wanted.label, func(i int, w Wanted) { routes[i], errs[i] = ssh.routeTo(ctx, w, maxBastions) })

	hostOnMachine := map[machine.ID]*host{}
	takenNames := map[string]bool{}
	for i, w := range wanted {
		if reason, isLeftOut := errors.AsType[leftOutError](errs[i]); isLeftOut {
			d.notes.add(w.label(), "left out, because "+string(reason))
			continue
		}
		if errs[i] != nil {
			return errs[i]
		}

		to := routes[i]
		id := machine.IDOf(to.address, viaText(to.via))
		// The core, which is the main node of an ALS cluster, may be a plain host as well.
		if earlier, isDuplicate := hostOnMachine[id]; isDuplicate && !w.IsCore {
			d.notes.add(w.label(), "left out, because it is the same machine as "+earlier.name)
			earlier.roles = withRoles(earlier.roles, w.Roles)
			continue
		}

		for _, note := range to.notes {
			d.notes.add(w.label(), note)
		}

		c := d.clusterFor(name, w, to)
		// IsForOneLogin means that the draft only serves to log in once, so its clusters need no explanation.
		if !ssh.IsForOneLogin && d.isFurtherPlainCluster(c) {
			d.notes.add(w.label(), "has other bastions or known hosts than the hosts before it, so it begins the cluster @"+c.name)
		}

		h := &host{name: takeUniqueName(hostName(w), takenNames), address: to.address, user: to.user, keys: to.keys, roles: w.Roles}
		hostOnMachine[id] = h
		c.add(h, to)
	}

	if len(d.clusters) == 0 {
		return ErrNoHost
	}
	return nil
}

// isFurtherPlainCluster reports whether c is a new, still empty cluster of plain hosts, and the draft already has another one.
func (d *Draft) isFurtherPlainCluster(c *cluster) bool {
	if c.isALS || len(c.hosts) > 0 {
		return false
	}
	return slices.ContainsFunc(d.clusters, func(other *cluster) bool { return other != c && !other.isALS })
}

var notInName = regexp.MustCompile(`[^a-z0-9._-]+`)

// maxName is the longest name for a host. It is short enough that takeUniqueName can still append a number.
const maxName = 58

// hostName returns a name for a host that the config accepts. A reserved word, or a name that begins with no letter, gets a prefix.
func hostName(w Wanted) string {
	name := notInName.ReplaceAllString(hostform.Host{Host: w.label()}.Name(), "-")
	isReserved := slices.Contains([]string{"all", "core", "localhost", "localhost."}, name)
	beginsWithLetter := 'a' <= name[0] && name[0] <= 'z'
	if isReserved || !beginsWithLetter {
		name = "host-" + name
	}
	return name[:min(len(name), maxName)]
}

// takeUniqueName returns name, with a number if the name is taken, and marks the result as taken.
func takeUniqueName(name string, taken map[string]bool) string {
	free := name
	for n := 2; taken[free]; n++ {
		free = name + "-" + strconv.Itoa(n)
	}
	taken[free] = true
	return free
}

// clusterFor returns the cluster of the draft config that a host belongs in: one of plain hosts with the same bastions and known_hosts.
// If there is none, or if the host is the core node of an ALS cluster, it adds a cluster with the given name, or with a default name.
func (d *Draft) clusterFor(name string, w Wanted, to route) *cluster {
	taken := map[string]bool{}
	for _, c := range d.clusters {
		arePlainHosts := !w.IsCore && !c.isALS
		if arePlainHosts && c.knownHosts == to.knownHosts && slices.EqualFunc(c.via, to.via, bastion.equals) {
			return c
		}
		taken[c.name] = true
	}

	if w.IsCore {
		name = cmp.Or(name, "als")
	}

	c := &cluster{name: takeUniqueName(cmp.Or(name, "servers"), taken), knownHosts: to.knownHosts, via: to.via, isALS: w.IsCore}
	d.clusters = append(d.clusters, c)
	return c
}

// add appends a host to the cluster. It marks the host as untrusted if known_hosts lacks a key for the host or for one of its bastions.
func (c *cluster) add(h *host, to route) {
	c.hosts = append(c.hosts, h)
	addresses := []string{h.address}
	for _, b := range to.via {
		addresses = append(addresses, b.address)
	}

	for _, address := range addresses {
		if len(executor.KnownKeys(executor.Target{Addr: address, KnownHosts: c.knownHosts})) == 0 {
			c.untrusted = append(c.untrusted, h.name)
			return
		}
	}
}

// Summary says what the config contains, such as "the cluster @servers with web1 and web2".
func (d *Draft) Summary() string {
	var parts []string
	for _, c := range d.clusters {
		var names []string
		for _, h := range c.hosts {
			names = append(names, h.name)
		}
		if c.isALS {
			parts = append(parts, fmt.Sprintf("the ALS cluster @%s with its core at %s", c.name, c.hosts[0].address))
		} else {
			parts = append(parts, "the cluster @"+c.name+" with "+prose.NameOrCount(names, "host"))
		}
	}

	return strings.Join(parts, ", and ")
}

// Untrusted returns the clusters that have a host whose key isn't known, each with a sentence about those hosts. An ALS cluster is always
// among them, because its other nodes are unknown until its core has answered.
func (d *Draft) Untrusted() (clusters, sentences []string) {
	for _, c := range d.clusters {
		switch {
		case c.isALS:
			sentences = append(sentences, "alsbot logs in to every node of @"+c.name+", so it needs their host keys.")
		case len(c.untrusted) > 0:
			sentences = append(sentences, fmt.Sprintf("%s lacks a host key for %s.", c.knownHosts, prose.UpToThree(c.untrusted)))
		default:
			continue
		}
		clusters = append(clusters, c.name)
	}

	return clusters, sentences
}

// FirstCommand returns the command that a person should try first with the new config, without "alsbot".
func (d *Draft) FirstCommand() string {
	command := "os status"
	hasPlainHosts := slices.ContainsFunc(d.clusters, func(c *cluster) bool { return !c.isALS })
	if !hasPlainHosts {
		command = "status"
	}
	if len(d.clusters) > 1 {
		command += " @all"
	}
	return command
}
