package config

import (
	"maps"
	"math"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"
)

// This file checks the keys that say what a roll checks, and on which hosts.

var (
	ignoredUnitForm  = form(`^[A-Za-z0-9*?_][A-Za-z0-9*?_.:@\\-]*$`)
	ignoredMountForm = form(`^/[^\[\],[:cntrl:]]+$`)
	// almostPortForm matches a port with an address, a protocol or a range, which would pass for the name of a unit.
	almostPortForm = form(`^([0-9.*]*|localhost|tcp|udp|port)[:-][0-9]+$|^[0-9]{6,}$`)
)

// longestObservation limits roll.observe, because the first host is out of service for that time.
const longestObservation = time.Hour

// checkObserveAndIgnore checks two keys of the section `roll` at key, which control how a host is checked after alsbot worked on it.
// `observe` is how long restarted services must keep running. `ignore` lists what needn't be back: a port, a mount point, or the name
// or pattern of a unit or a site.
func (c Cluster) checkObserveAndIgnore(r *report, key string) {
	if c.Roll.Observe < time.Second || c.Roll.Observe > longestObservation {
		r.add(key+".observe", "must be between 1s and 1h, such as 30s")
	}

	for i, entry := range c.Roll.Ignore {
		entryKey := at(key+".ignore", i)
		port, err := strconv.Atoi(entry)
		isNumber := err == nil
		isPort := port >= 1 && port <= math.MaxUint16 && strconv.Itoa(port) == entry
		_, isHost := c.Host(entry)

		switch {
		case isPort, ignoredMountForm().MatchString(entry): // The entry is valid.
		case isNumber, almostPortForm().MatchString(entry):
			r.add(entryKey, `%s isn't a port: write one number from 1 to 65535, or a pattern such as "80??"`, shown(entry))
		case !ignoredUnitForm().MatchString(entry), strings.HasPrefix(entry, "role:"):
			r.add(entryKey, `%s isn't a unit, a port or a mount point: write it like "worker*", 8080 or /mnt/usb, one in each entry`,
				shown(entry))
		case strings.HasSuffix(entry, ".mount"):
			r.add(entryKey, "%s is the unit of a mount: write its mount point, such as /mnt/usb", shown(entry))
		case isHost && !strings.Contains(entry, "."): // A site may have the full name of its host.
			r.add(entryKey, "%s is a host, and this key lists units: write %s.service if a service has that name", shown(entry), entry)
		}
	}
}

// selectorSet contains the names and the roles by which the hosts of a cluster can be selected.
type selectorSet struct{ hosts, roles map[string]bool }

func (c Cluster) knownSelectors() selectorSet {
	known := selectorSet{hosts: map[string]bool{}, roles: map[string]bool{}}
	for _, h := range c.Hosts {
		known.hosts[h.Name] = true
		for _, role := range h.Roles {
			known.roles[role] = true
		}
	}
	return known
}

// checkNodeSelectors checks a list that selects nodes by name or by role:NAME, such as the key `for` of a drain step. For an ALS cluster,
// it checks only the form, because the nodes are known only when a run is planned.
func (c Cluster) checkNodeSelectors(r *report, listKey string, selectors []string, known selectorSet) {
	for i, selector := range selectors {
		key := at(listKey, i)
		role, isRole := strings.CutPrefix(selector, "role:")
		if !c.IsHosts() {
			if _, err := netip.ParseAddr(selector); err != nil && !isRole {
				r.add(key, "%s isn't a node's IP address or a role: write it like 10.0.0.12 or role:dea", shown(selector))
			}
			continue
		}

		switch {
		case known.hosts[selector], isRole && known.roles[role]: // The selector is valid.
		case isRole:
			r.add(key, "no host of @%s has the role %s%s: correct it, or add it to the roles of a host",
				c.Name, shown(role), suggest(role, slices.Sorted(maps.Keys(known.roles))))
		case known.roles[selector]:
			r.add(key, "%s is a role: write role:%s", shown(selector), selector)
		default:
			r.add(key, "%s isn't a host of @%s%s: write one name or role:NAME in each entry",
				shown(selector), c.Name, suggest(selector, c.HostNames()))
		}
	}
}

// refuseFor reports `for` in a step of a procedure or a hook.
func (r *report) refuseFor(key string, s Step) {
	if len(s.For) > 0 {
		r.add(key+".for", "is only for the steps of a cluster's roll: choose the nodes with `on`")
	}
}
