package config

import (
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

func (c Cluster) checkComparison(r *report, p string) {
	if c.Roll.Observe < time.Second || c.Roll.Observe > longestObservation {
		r.add(p+".observe", "must be between 1s and 1h, such as 30s")
	}

	for i, entry := range c.Roll.Ignore {
		own := at(p+".ignore", i)
		port, err := strconv.Atoi(entry)
		isPort := port >= 1 && port <= math.MaxUint16 && strconv.Itoa(port) == entry
		_, isHost := c.Host(entry)

		switch {
		case isPort, ignoredMountForm().MatchString(entry):
		case err == nil, almostPortForm().MatchString(entry):
			r.add(own, `%s isn't a port: write one number from 1 to 65535, or a pattern such as "80??"`, shown(entry))
		case !ignoredUnitForm().MatchString(entry), strings.HasPrefix(entry, "role:"):
			r.add(own, `%s isn't a unit, a port or a mount point: write it like "worker*", 8080 or /mnt/usb, one in each entry`, shown(entry))
		case strings.HasSuffix(entry, ".mount"):
			r.add(own, "%s is the unit of a mount: write its mount point, such as /mnt/usb", shown(entry))
		case isHost && !strings.Contains(entry, "."): // A site may have the full name of its host.
			r.add(own, "%s is a host, and this key lists units: write %s.service if a service has that name", shown(entry), entry)
		}
	}
}

// checkFor checks the nodes to which a step of a roll is limited. Those of an ALS cluster are known only when a run is planned.
func (c Cluster) checkFor(r *report, p string, words []string) {
	if len(words) == 0 {
		return
	}

	var roles []string
	for _, h := range c.Hosts {
		roles = append(roles, h.Roles...)
	}

	for i, word := range words {
		role, isRole := strings.CutPrefix(word, "role:")
		_, isHost := c.Host(word)
		_, notIP := netip.ParseAddr(word)
		switch own := at(p, i); {
		case !c.IsHosts() && !isRole && notIP != nil:
			r.add(own, "%s isn't a node's IP address or a role: write it like 10.0.0.12 or role:dea", shown(word))
		case !c.IsHosts(), isHost, isRole && slices.Contains(roles, role):
		case isRole:
			r.add(own, "no host of @%s has the role %s%s: correct it, or add it to the roles of a host", c.Name, shown(role), suggest(role, roles))
		case slices.Contains(roles, word):
			r.add(own, "%s is a role: write role:%s", shown(word), word)
		default:
			r.add(own, "%s isn't a host of @%s%s: write one name or role:NAME in each entry", shown(word), c.Name, suggest(word, c.HostNames()))
		}
	}
}

// refuseFor reports `for` in a step of a procedure or a hook.
func (r *report) refuseFor(p string, s Step) {
	if len(s.For) > 0 {
		r.add(p+".for", "is only for the steps of a cluster's roll: choose the nodes with `on`")
	}
}
