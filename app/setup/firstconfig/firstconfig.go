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

// Wanted is a host that somebody has named. What it leaves open comes from ssh.
type Wanted struct {
	hostform.Host
	Name  string // Name is "" unless an inventory has one besides the address.
	Roles []string
	// IsCore is true for the core of an ALS cluster.
	IsCore bool
	// before and after are the options for ssh that come before and after the user and the port.
	before, after []option
}

// options returns all options for ssh in their order.
func (w Wanted) options() []option {
	own := slices.DeleteFunc([]option{{'l', w.User}, {'p', w.Port}}, func(o option) bool { return o.value == "" })
	return slices.Concat(w.before, own, w.after)
}

func (w Wanted) label() string { return cmp.Or(w.Name, w.Host.Host) }

// host is a machine in the config.
type host struct {
	name, address, user string
	keys                keys
	roles               []string
}

// cluster has the hosts that share their bastions and their known hosts, which a host can't have for itself.
type cluster struct {
	name, knownHosts string
	via              []bastion
	isALS            bool
	hosts            []*host
	// untrusted has the hosts whose keys the known hosts lack.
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

// Add asks ssh about some hosts, and adds those that alsbot can reach in the same way. name is that of the first cluster of plain hosts.
func (d *Draft) Add(ctx context.Context, ssh *SSH, name string, wanted []Wanted) error {
	if err := ssh.askDefaults(ctx); err != nil {
		return err
	}

	found := make([]route, len(wanted))
	failures := make([]error, len(wanted))
	fanout.Each(wanted, Wanted.label, func(i int, w Wanted) { found[i], failures[i] = ssh.routeTo(ctx, w, maxBastions) })
	firstAt := map[machine.ID]*host{}
	taken := map[string]bool{}

	for i, w := range wanted {
		to := found[i]
		id := machine.IDOf(to.address, viaText(to.via))
		refused, isLeftOut := errors.AsType[leftOutError](failures[i])
		switch first, twice := firstAt[id]; {
		case isLeftOut:
			d.notes.add(w.label(), "left out, because "+string(refused))
			continue
		case failures[i] != nil:
			return failures[i]
		case twice && !w.IsCore:
			d.notes.add(w.label(), "left out, because it is the same machine as "+first.name)
			first.roles = withRoles(first.roles, w.Roles)
			continue
		}

		for _, note := range to.notes {
			d.notes.add(w.label(), note)
		}

		h := &host{name: unique(hostName(w), taken), address: to.address, user: to.user, keys: to.keys, roles: w.Roles}
		firstAt[id] = h
		c := d.clusterFor(name, w, to)
		isAnother := func(other *cluster) bool { return other != c && !other.isALS }
		if len(c.hosts) == 0 && !w.IsCore && !ssh.IsForOneLogin && slices.ContainsFunc(d.clusters, isAnother) {
			d.notes.add(w.label(), "has other bastions or known hosts than the hosts before it, so it begins the cluster @"+c.name)
		}

		c.add(h, to)
	}

	if len(d.clusters) == 0 {
		return ErrNoHost
	}
	return nil
}

var notInName = regexp.MustCompile(`[^a-z0-9._-]+`)

// maxName leaves room for a number behind a name.
const maxName = 58

// hostName returns a name that the config accepts for a host.
func hostName(w Wanted) string {
	name := notInName.ReplaceAllString(hostform.Host{Host: w.label()}.Name(), "-")
	if slices.Contains([]string{"all", "core", "localhost", "localhost."}, name) || name[0] < 'a' || name[0] > 'z' {
		name = "host-" + name
	}
	return name[:min(len(name), maxName)]
}

// unique returns a name that isn't taken yet, and takes it.
func unique(name string, taken map[string]bool) string {
	free := name
	for n := 2; taken[free]; n++ {
		free = name + "-" + strconv.Itoa(n)
	}
	taken[free] = true
	return free
}

// clusterFor returns the cluster that a host belongs in, and adds it if it is new.
func (d *Draft) clusterFor(name string, w Wanted, to route) *cluster {
	taken := map[string]bool{}
	for _, c := range d.clusters {
		if !w.IsCore && !c.isALS && c.knownHosts == to.knownHosts && slices.EqualFunc(c.via, to.via, bastion.equals) {
			return c
		}
		taken[c.name] = true
	}

	if w.IsCore {
		name = cmp.Or(name, "als")
	}

	c := &cluster{name: unique(cmp.Or(name, "servers"), taken), knownHosts: to.knownHosts, via: to.via, isALS: w.IsCore}
	d.clusters = append(d.clusters, c)
	return c
}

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

// Summary says what the config has, such as "@servers with web1 and web2".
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

// Untrusted returns the clusters that have a host whose key isn't known, each with a sentence about those hosts. The other nodes of an
// ALS cluster are unknown until its core has answered.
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

// FirstCommand returns the words of the command that gives a first answer.
func (d *Draft) FirstCommand() string {
	command := "os status"
	if !slices.ContainsFunc(d.clusters, func(c *cluster) bool { return !c.isALS }) {
		command = "status"
	}
	if len(d.clusters) > 1 {
		command += " @all"
	}
	return command
}
