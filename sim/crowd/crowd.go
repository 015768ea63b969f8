// Package crowd simulates many plain hosts in memory, for tests of rolls in a bubble of testing/synctest. It takes the executor's place.
//
// No shell runs here. A host answers alsbot's scripts with the lines that they print on Debian, so a thousand hosts cost little beside
// alsbot itself. The scripts have their own tests, and package direct runs them for a few hosts.
//
// The crowd keeps its own account of what was done to each host, which tests compare with what alsbot says.
package crowd

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"
)

// These are the times that the work on a host takes. An installation takes up to ten seconds longer on some hosts.
const (
	DownloadTime = 5 * time.Second
	DrainTime    = time.Second
	InstallTime  = 30 * time.Second
	BootTime     = 40 * time.Second
)

// Roll is the `roll` of a cluster's config, as the members of a YAML map. Each host drains itself.
const Roll = `drain: [{name: leave, run: [drain, "{NODE}"]}], healthy: [{name: it serves, run: [check, "{NODE}"], patience: 10s}], ` +
	`undrain: [{name: join, run: [undrain, "{NODE}"]}]`

// Host is the state of one host.
type Host struct {
	Name  string
	Roles []string

	Down    bool // It refuses connections.
	Sick    bool // It fails its health check.
	Drained bool
	Patched bool

	// SickAfterBoot and FailsToInstall make a turn fail.
	SickAfterBoot, FailsToInstall bool
	// Offline makes its download fail.
	Offline bool
	// InstallTakes replaces InstallTime, unless it is zero.
	InstallTakes time.Duration
	// Backups has the paths of the backup files on the host.
	Backups []string

	// The remaining fields count what has happened.
	Downloads, Installs, Reboots, Deploys, Checks, Readings int

	number      int
	booting     bool
	needsReboot bool
	draining    int // draining counts the drain and undrain commands that run on this host now.
	commands    map[string]*durable
	changed     chan struct{} // changed is closed and replaced when the host or one of its commands changes.
}

func (h *Host) reachable() bool { return !h.Down && !h.booting }

func (h *Host) isOut() bool { return h.Drained || h.Sick || !h.reachable() }

// Account is what the crowd has seen of all hosts.
type Account struct {
	// MostOut is the most hosts that were out of service at the moment when one was drained, including that one.
	// MostOutOfRole has the same for each role.
	MostOut       int
	MostOutOfRole map[string]int
	// MostDownloads is the most downloads that ran at once, and MostDrains the most drain and undrain commands on one host.
	MostDownloads, MostDrains int
	// Events has "drain web1", "install web1", "boot web1" and "undrain web1", in the order in which they took effect.
	Events []string
}

// Crowd is a set of hosts, and the executor.Runner that reaches them. Its methods are safe for concurrent use.
type Crowd struct {
	mu        sync.Mutex
	hosts     []*Host
	byName    map[string]*Host
	byAddress map[string]*Host
	account   Account
	out       map[string]int // out counts the hosts that are out of service, by role. The key "" counts all.
	downloads int
}

// New returns a crowd without hosts.
func New() *Crowd {
	return &Crowd{byName: map[string]*Host{}, byAddress: map[string]*Host{}, out: map[string]int{},
		account: Account{MostOutOfRole: map[string]int{}}}
}

// Add adds hosts that have a role, and are named after it: web1, web2, and so on. Call it before alsbot starts.
func (c *Crowd) Add(count int, role string) *Crowd {
	for i := range count {
		h := &Host{Name: fmt.Sprint(role, i+1), Roles: []string{role}, number: len(c.hosts), commands: map[string]*durable{}}
		c.hosts = append(c.hosts, h)
		c.byName[h.Name] = h
		c.byAddress[h.address()] = h
	}
	return c
}

func (h *Host) address() string {
	return fmt.Sprintf("10.%d.%d.%d:22", h.number/62500, h.number/250%250, h.number%250+1)
}

// Hosts returns the value of `hosts` in a config, as YAML on one line. It has the hosts with one of some roles.
func (c *Crowd) Hosts(roles ...string) string {
	var all []string
	for _, h := range c.hosts {
		if slices.Contains(roles, h.Roles[0]) {
			all = append(all, fmt.Sprintf("{name: %s, address: %q, roles: [%s]}", h.Name, h.address(), h.Roles[0]))
		}
	}
	return "[" + strings.Join(all, ", ") + "]"
}

// Change changes a host. A host that goes down breaks its connections, and its commands go on.
func (c *Crowd) Change(name string, change func(*Host)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.change(c.byName[name], change)
}

// change is Change for a caller that holds the lock.
func (c *Crowd) change(h *Host, change func(*Host)) {
	c.countOut(h, -1)
	change(h)
	c.countOut(h, 1)
	if h.changed != nil {
		close(h.changed)
		h.changed = nil
	}
}

func (c *Crowd) countOut(h *Host, by int) {
	if h.isOut() {
		c.out[""] += by
		c.out[h.Roles[0]] += by
	}
}

// Host returns a copy of a host's state.
func (c *Crowd) Host(name string) Host {
	c.mu.Lock()
	defer c.mu.Unlock()
	return *c.byName[name]
}

// Where returns the names of the hosts for which a condition holds.
func (c *Crowd) Where(holds func(Host) bool) (names []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, h := range c.hosts {
		if holds(*h) {
			names = append(names, h.Name)
		}
	}
	return names
}

// Account returns what the crowd has seen so far.
func (c *Crowd) Account() Account {
	c.mu.Lock()
	defer c.mu.Unlock()
	account := c.account
	account.Events = slices.Clone(account.Events)
	account.MostOutOfRole = maps.Clone(account.MostOutOfRole)
	return account
}
