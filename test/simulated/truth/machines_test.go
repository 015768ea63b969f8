package truth

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"alsbot/sim/direct"
	"alsbot/sim/node"
)

// These files are in a machine's home.
const (
	drainedFile     = "draining"    // The load balancer sends nothing to a host that has it.
	brokenFile      = "broken"      // It makes a deployment fail.
	deploymentsFile = "deployments" // Each deployment adds a byte.
)

// machine is one simulated machine, whatever the config calls it.
type machine struct {
	sim *direct.Cluster
	id  string // its name or IP in the simulator

	// The wire's lock guards these fields.
	history []state        // the oldest first
	shown   map[*flaw]bool // the flaws that alsbot could know of, and that have lasted since
}

func (m *machine) String() string { return m.id }

func (m *machine) isALS() bool { return m.sim.Core != "" }

// state is what is true of a machine at one time. All of it comes from the simulator.
type state struct {
	at          time.Time
	boot        string
	down        bool
	sick        bool // its service has failed
	drained     bool
	needsReboot bool
	packages    []node.Package
	oldCode     map[string][]string // the services that run a replaced library, each with the packages of those libraries
	ended       []string            // the services that have no process, or keep crashing
	deployments int
	fallen      []string // the ALS roles that don't run
	stale       []string // the ALS roles that run code which a patch has replaced
	unpatched   []string // the ALS patches that it lacks
}

// version returns the installed version of a package.
func (s state) version(name string) string {
	for _, p := range s.packages {
		if p.Name == name {
			return p.Installed
		}
	}
	return ""
}

// updates returns the packages that have a security update.
func (s state) updates() (names []string) {
	for _, p := range s.packages {
		if p.Security && p.Installed != p.Candidate {
			names = append(names, p.Name)
		}
	}
	return names
}

// read asks the simulator for a machine's state.
func (m *machine) read(cluster *node.State) (state, error) {
	var failures []error
	size := func(path string) int {
		info, err := os.Stat(path)
		if err == nil {
			return int(info.Size())
		}
		if !errors.Is(err, fs.ErrNotExist) {
			failures = append(failures, err)
		}
		return -1
	}
	s := state{
		at:          time.Now(),
		down:        cluster.Faults["down@"+m.id] != "",
		sick:        cluster.Faults["unhealthy@"+m.id] != "",
		drained:     size(m.inHome(drainedFile)) >= 0,
		needsReboot: size(m.sim.Path(m.id, "/var/run/reboot-required")) >= 0,
		deployments: max(0, size(m.inHome(deploymentsFile))),
	}
	roles := cluster.Nodes[m.id].Roles
	for _, name := range slices.Sorted(maps.Keys(roles)) {
		if roles[name].Now(s.at) != "RUNNING" {
			s.fallen = append(s.fallen, name)
		}
		if roles[name].Stale {
			s.stale = append(s.stale, name)
		}
	}
	for _, patch := range cluster.Patches {
		applies := slices.ContainsFunc(patch.Roles, func(role string) bool { return roles[role] != nil })
		if applies && !slices.Contains(patch.Installed, m.id) {
			s.unpatched = append(s.unpatched, patch.Name)
		}
	}
	var bootErr, packagesErr, oldCodeErr error
	s.oldCode, oldCodeErr = m.sim.OldCode(m.id)
	s.ended = m.sim.LostServices(m.id)
	s.sick = s.sick || slices.Contains(s.ended, "nginx")
	s.boot, bootErr = m.sim.BootID(m.id)
	s.packages, packagesErr = m.sim.Packages(m.id)
	return s, errors.Join(append(failures, bootErr, packagesErr, oldCodeErr)...)
}

func (m *machine) inHome(file string) string { return filepath.Join(m.sim.Home(m.id), file) }

// flaw is something that can be wrong with a machine.
type flaw struct {
	text string // completes "web2 …"
	has  func(state) bool
	// shownBy has the kinds of contact that show the flaw. If it is empty, only alsbot's own commands cause the flaw.
	shownBy []kind
	part    part
	// ofSystem is true for a flaw of the operating system, which doesn't affect the health of an ALS cluster.
	ofSystem bool
	// ofKato is true for a flaw that only kato shows. It doesn't affect a cluster that has the core as a plain host.
	ofKato bool
}

// part is a part of a cluster's health.
type part string

const (
	service part = "roles"
	patches part = "patches"
)

var lacksUpdate = &flaw{text: "lacks a security update", part: patches, ofSystem: true, shownBy: []kind{updateReading},
	has: func(s state) bool { return len(s.updates()) > 0 }}

var flaws = []*flaw{
	{text: "is down", part: service, shownBy: []kind{noAnswer}, has: func(s state) bool { return s.down }},
	{text: "is unhealthy", part: service, shownBy: []kind{healthCheck}, has: func(s state) bool { return s.sick }},
	{text: "is drained", part: service, has: func(s state) bool { return s.drained }},
	{text: "has a role that is down", part: service, ofKato: true, shownBy: []kind{roleCheck},
		has: func(s state) bool { return len(s.fallen) > 0 }},
	{text: "needs a reboot", part: patches, ofSystem: true, shownBy: []kind{aptReading}, has: func(s state) bool { return s.needsReboot }},
	{text: "runs old code", part: patches, ofSystem: true, shownBy: []kind{aptReading},
		has: func(s state) bool { return len(s.oldCode) > 0 }},
	lacksUpdate,
	{text: "lacks a patch", part: patches, ofKato: true, shownBy: []kind{patchReading},
		has: func(s state) bool { return len(s.unpatched) > 0 }},
	{text: "has a patched role that wasn't restarted", part: patches, ofKato: true, has: func(s state) bool { return len(s.stale) > 0 }},
}
