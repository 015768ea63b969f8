package node

import (
	"errors"
	"os"
	"slices"
	"strings"
	"time"
)

// This file has what systemd and ss say about all services of a plain host, and the updates that harm a service.

// These files are beside a service's maps.
const (
	startsFile = "starts" // It has one byte for each start of the service.
	defectFile = "defect" // It exists once an installation has met the fault update.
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

// defect returns what an update has done to a service, for as long as the node has that fault; "" if nothing.
func (d daemon) defect(root string, f faults) string {
	harm, name, _ := strings.Cut(f.value("update"), "=")
	if _, missing := os.Stat(root + d.file(defectFile)); missing != nil || name != d.name {
		return ""
	}
	return harm
}

// LostServices returns the services of a node that have ended, or keep crashing.
func (c *Cluster) LostServices(ip string) []string {
	root := c.disk.path(ip)
	return slices.DeleteFunc(units(), func(unit string) bool {
		d, _ := daemonNamed(unit)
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
	return errors.Join(os.RemoveAll(root+d.file(defectFile)), d.start(root))
}

// harmService does to a service what the fault update says. The package's scripts do that, and still report success.
func (t *tool) harmService() error {
	harm, name, _ := strings.Cut(t.value("update"), "=")
	d, exists := daemonNamed(name)
	if !exists {
		return nil
	}
	if err := os.WriteFile(t.root+d.file(defectFile), []byte(harm), 0o644); err != nil {
		return err
	}
	if harm == stops {
		return d.setMaps(t.root, nil)
	}
	return d.startUnder(t.root, t.faults)
}

// showAllUnits answers `systemctl show` for patterns. A service in a crash loop is up at each look, each time after a new start.
func (t *tool) showAllUnits() int {
	t.say("Id=multi-user.target\nNames=multi-user.target default.target\nLoadState=loaded\nActiveState=active\nSubState=active\n")
	for _, name := range units() {
		d, _ := daemonNamed(name)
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

// ss lists the listening TCP ports with their cgroups.
func (t *tool) ss() int {
	const line = "LISTEN 0 511 0.0.0.0:%d 0.0.0.0:* cgroup:/system.slice/%s.service\n"
	t.say(line, 22, "ssh")
	if !t.failed("nginx") {
		t.say(line, 80, "nginx")
	}
	return 0
}
