package node

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// A command such as shutdown is a process of its own. It leaves an order in the cluster's directory, and the program that
// runs the cluster carries the order out.
const (
	orderPrefix  = "reboot-of-"           // before the node's IP, in the name of an order
	orderPoll    = 100 * time.Millisecond // how often a cluster with SSH looks for orders
	shortestBoot = 500 * time.Millisecond // how long a node with SSH is down at least
)

// Power is what switches the nodes of a cluster off and on: the cluster itself, or one that wraps it.
type Power interface {
	Die(ip string) error
	Fault(name, value string) error
}

// BootID returns the ID of a node's present boot.
func (c *Cluster) BootID(ip string) (string, error) {
	id, err := os.ReadFile(c.Path(ip, bootIDFile))
	return strings.TrimSpace(string(id)), err
}

// TakeRebootOrders returns the nodes on which a command has ordered a reboot. Only one caller gets each order.
func (c *Cluster) TakeRebootOrders() (ips []string) {
	entries, _ := os.ReadDir(c.disk.dir) // A directory that is gone has no orders.
	for _, e := range entries {
		if ip, is := strings.CutPrefix(e.Name(), orderPrefix); is && os.Remove(c.disk.path(e.Name())) == nil {
			ips = append(ips, ip)
		}
	}
	return ips
}

// obeyReboots carries out orders until ctx ends.
func (c *Cluster) obeyReboots(ctx context.Context, bootTime time.Duration) {
	for pause(ctx, orderPoll) {
		for _, ip := range c.TakeRebootOrders() {
			c.booting.Go(func() {
				if err := c.Restart(ctx, c, ip, 0, bootTime); err != nil {
					fmt.Fprintf(os.Stderr, "rebooting the simulated node %s: %s\n", ip, err)
				}
			})
		}
	}
}

// Restart reboots a node after a delay: its commands end, it refuses connections for bootTime, and it comes back with a new
// boot ID. The fault boot changes how it comes back. The end of ctx shortens the waiting.
func (c *Cluster) Restart(ctx context.Context, power Power, ip string, delay, bootTime time.Duration) error {
	pause(ctx, delay)
	if err := power.Die(ip); err != nil {
		return err
	}
	pause(ctx, bootTime)
	var fault string
	var ofNode faults
	err := c.disk.update(func(s *State) {
		ofNode = faults{all: maps.Clone(s.Faults), node: ip}
		fault = ofNode.value("boot")
		for _, r := range s.Nodes[ip].Roles {
			*r = Role{State: "RUNNING", Restarts: r.Restarts + 1}
			if fault == "unhealthy" {
				r.State = "FATAL"
			}
		}
		s.Nodes[ip].Docker.startAll()
		if fault == "unhealthy" {
			s.Faults["unhealthy@"+ip] = "yes"
		}
	})
	root := c.disk.path(ip)
	err = errors.Join(err, os.RemoveAll(filepath.Join(root, "var/run")), startServices(root, ofNode), newBoot(root))
	if err != nil || fault == "never" {
		return err
	}
	if ctx.Err() != nil && c.listens { // The cluster is closing. Its next start must find the node up.
		return c.disk.update(func(s *State) { delete(s.Faults, "down@"+ip) })
	}
	return power.Fault("down@"+ip, "")
}

// pause waits, and reports false if ctx has ended first.
func pause(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}

// firstBoot gives a node a boot ID unless it has one.
func firstBoot(root string) error {
	if _, err := os.Stat(filepath.Join(root, bootIDFile)); err == nil {
		return nil
	}
	return newBoot(root)
}

// newBoot gives a node a new boot ID, and the directory that a boot empties.
func newBoot(root string) error {
	file := filepath.Join(root, bootIDFile)
	if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.MkdirAll(filepath.Join(root, "var/run"), 0o755)); err != nil {
		return err
	}
	var id [16]byte
	_, _ = rand.Read(id[:]) // It never fails.
	return overwrite(file, fmt.Appendf(nil, "%x-%x-%x-%x-%x\n", id[:4], id[4:6], id[6:8], id[8:10], id[10:]))
}
