package node

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// This file has what systemd and ss say about all services of a plain host, and the updates that harm a service.

// These files are beside a service's maps.
const (
	startsFile = "starts" // It has one byte for each start of the service.
	defectFile = "defect" // It exists once an installation has met the fault update.
	// culpritsFile has a line for each package of those installations. The defect ends when all of them have gone back.
	culpritsFile = "culprits"
)

// The values of the fault update.
const (
	stops  = "stops"
	breaks = "breaks"
	loops  = "loops"
)

func (d daemon) countStart(root string) error {
	file, err := os.OpenFile(root+d.file(startsFile), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	if err != nil {
		return err
	}
	_, err = file.WriteString(".")
	return errors.Join(err, file.Close())
}

// defect returns what an update has done to a service, for as long as the node has a bad version or that fault; "" if nothing.
func (d daemon) defect(root string, f faults) string {
	if harm := harmsOfVersions(root)[d.name]; harm != "" {
		return harm
	}
	harm, name, _ := strings.Cut(f.value("update"), "=")
	if _, missing := os.Stat(root + d.file(defectFile)); missing != nil || name != d.name {
		return ""
	}
	return harm
}

// harmsOfVersions returns what the installed bad versions do, by service.
func harmsOfVersions(root string) map[string]string {
	text, _ := os.ReadFile(filepath.Join(root, packagesFile)) // The packages of a new node have no bad version.
	if !bytes.Contains(text, []byte(`"harm"`)) {
		return nil
	}
	all, _ := packagesOf(root) // Every command about packages reports a file that can't be read.
	harms := map[string]string{}
	for _, p := range all {
		if harm, name, _ := strings.Cut(p.Harm, "="); slices.Contains(strings.Fields(p.Bad), p.Installed) {
			isDormant := harm == loops && runsReplaced(root, name, p.Name) || name == "site" && runsReplaced(root, "nginx", p.Name)
			if !isDormant {
				harms[name] = harm
			}
		}
	}
	return harms
}

// runsReplaced reports whether a service still runs the former library of a package, so that the new one can't harm it yet.
func runsReplaced(root, service, name string) bool {
	d, _ := daemonOn(root, service)
	maps, _ := os.ReadFile(root + d.file("maps")) // A service without a process runs nothing.
	return slices.Contains(d.uses, name) && bytes.Contains(maps, []byte(libraries()[name]+deleted))
}

// LostServices returns the services of a node that have ended, or keep crashing.
func (c *Cluster) LostServices(ip string) []string {
	root := c.disk.path(ip)
	harms := harmsOfVersions(root)
	return slices.DeleteFunc(units(root), func(unit string) bool {
		d, _ := daemonOn(root, unit)
		if harms[unit] == loops {
			return false
		}
		if harm, _ := os.ReadFile(root + d.file(defectFile)); string(harm) == loops { // Most services have no such file.
			state, err := c.State()
			return err == nil && d.defect(root, faults{all: state.Faults, node: ip}) != loops
		}
		return !hasEnded(root, unit)
	})
}

// startUnder starts a service, unless an update has broken it.
func (d daemon) startUnder(root string, f faults) error {
	switch d.defect(root, f) {
	case breaks:
		return d.setMaps(root, nil)
	case loops:
		return d.start(root)
	}
	return errors.Join(os.RemoveAll(root+d.file(defectFile)), os.RemoveAll(root+d.file(culpritsFile)), d.start(root))
}

// harmService does to a service what a bad version or the fault update says. The package's scripts do that, and still report
// success. A bad library harms a service only when that restarts.
func (t *tool) harmService(p Package) error {
	harm, name, _ := strings.Cut(t.value("update"), "=")
	d, exists := daemonOn(t.root, name)
	if exists {
		culprits, _ := os.ReadFile(t.root + d.file(culpritsFile)) // The first culprit finds no file.
		err := errors.Join(os.WriteFile(t.root+d.file(defectFile), []byte(harm), 0o644),
			os.WriteFile(t.root+d.file(culpritsFile), append(culprits, p.Name+"\n"...), 0o644))
		if err != nil {
			return err
		}
	} else if slices.Contains(strings.Fields(p.Bad), p.Candidate) {
		harm, name, _ = strings.Cut(p.Harm, "=")
		d, exists = daemonOn(t.root, name)
		exists = exists && !slices.Contains(d.uses, p.Name)
	}
	switch {
	case !exists:
		return nil
	case harm == stops:
		return d.setMaps(t.root, nil)
	}
	return d.startUnder(t.root, t.faults)
}

// acquit ends the defects whose last culprit is a package that has gone back. It starts no service.
func acquit(root, name string) (err error) {
	for _, d := range daemonsOf(root) {
		text, missing := os.ReadFile(root + d.file(culpritsFile))
		if missing != nil {
			continue
		}
		others := slices.DeleteFunc(strings.Fields(string(text)), func(culprit string) bool { return culprit == name })
		err = errors.Join(err, os.WriteFile(root+d.file(culpritsFile), []byte(strings.Join(others, "\n")+"\n"), 0o644))
		if len(others) == 0 {
			err = errors.Join(err, os.RemoveAll(root+d.file(defectFile)))
		}
	}
	return err
}

// showAllUnits answers `systemctl show` for patterns. A service in a crash loop is up at each look, each time after a new start.
func (t *tool) showAllUnits() int {
	t.say("Id=multi-user.target\nNames=multi-user.target default.target\nLoadState=loaded\nActiveState=active\nSubState=active\n")
	for _, name := range units(t.root) {
		d, _ := daemonOn(t.root, name)
		if d.defect(t.root, t.faults) == loops {
			if err := d.countStart(t.root); err != nil {
				return t.fail(1, "systemctl: %s", err)
			}
		}
		starts, _ := os.ReadFile(t.root + d.file(startsFile)) // A node of an earlier release has no such file.
		t.say("\nId=%s.service\nLoadState=loaded\nUnitFileState=enabled\nWantedBy=multi-user.target\nInvocationID=%08x%024x\n",
			name, len(starts), d.pid)
		if d.defect(t.root, t.faults) == loops {
			t.say("NRestarts=%d\nActiveEnterTimestamp=%s\n", len(starts), clock().Add(-time.Second).UTC().Format("Mon 2006-01-02 15:04:05 MST"))
		}
		t.showService(name)
	}
	return 0
}

// nft lists the rules of a node, which has no firewall.
func (t *tool) nft() int {
	if !slices.Contains(t.args, "list") {
		return t.unsimulated()
	}
	return 0
}

// ip lists the addresses of a node. Its services listen on all of them, so loopback is enough.
func (t *tool) ip() int {
	if !slices.Equal(t.args, []string{"-o", "address", "show"}) {
		return t.unsimulated()
	}

	t.say("1: lo    inet 127.0.0.1/8 scope host lo\n")

	return 0
}

// ss lists the listening TCP ports with their cgroups. A node has no Unix sockets, and names no processes.
func (t *tool) ss() int {
	if !slices.Contains(t.args, "-Hlnt") {
		return 0
	}
	const line = "LISTEN 0 511 0.0.0.0:%d 0.0.0.0:* cgroup:/system.slice/%s.service\n"
	t.say(line, 22, "ssh")
	if !t.failed("nginx") {
		t.say(line, 80, "nginx")
	}
	for _, b := range backends() {
		if isInUse(t.root) && !t.failed(b.service) {
			t.say(line, b.port, b.service)
		}
	}
	return 0
}
