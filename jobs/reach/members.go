package reach

import (
	"context"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/model"
)

// This file decides which machines the config counts among a cluster's nodes.

// checkNode refuses a node that is missing from the cluster's `nodes`, if the config has that list.
func checkNode(c config.Cluster, node string) error {
	if len(c.Nodes) == 0 || containsHost(c.Nodes, node) {
		return nil
	}
	return &model.Refusal{Text: "alsbot's config doesn't allow " + node + " as a node of @" + c.Name,
		Next: model.Advise("If it is one, add it to %s of that cluster in the config. If not, find out why its core lists it.",
			model.Typed("nodes"))}
}

// BelongsTo reports whether the config counts a host among the machines of a cluster.
func BelongsTo(c config.Cluster, host string) bool {
	entries := append([]string{c.Core}, c.Nodes...)
	entries = slices.AppendSeq(entries, maps.Keys(c.Addresses))
	entries = slices.AppendSeq(entries, maps.Values(c.Addresses))
	for _, h := range c.Hosts {
		entries = append(entries, h.Address)
	}

	for i, entry := range entries { // Drop the ports.
		if name, _, err := net.SplitHostPort(entry); err == nil {
			entries[i] = name
		}
	}

	return containsHost(entries, host)
}

// containsHost reports whether a list of hosts and networks includes a host. Two hosts are the same if they have the same name, or
// share an IP address.
func containsHost(entries []string, host string) bool {
	normalized := func(name string) string { return strings.ToLower(strings.TrimSuffix(name, ".")) }
	hostAddresses := addressesOf(host)
	isOfHost := func(ip netip.Addr) bool { return slices.Contains(hostAddresses, ip) }

	return slices.ContainsFunc(entries, func(entry string) bool {
		if network, err := netip.ParsePrefix(entry); err == nil {
			return slices.ContainsFunc(hostAddresses, network.Contains)
		}
		return normalized(entry) == normalized(host) || slices.ContainsFunc(addressesOf(entry), isOfHost)
	})
}

// lookupLimit is how long a name server may take.
const lookupLimit = 2 * time.Second

// addressesOf returns the IP addresses of a host name. An IP address is returned as it is.
func addressesOf(host string) []netip.Addr {
	if ip, err := netip.ParseAddr(host); err == nil {
		return []netip.Addr{ip.Unmap()}
	}

	ctx, cancel := context.WithTimeout(context.Background(), lookupLimit)
	defer cancel()

	addresses, _ := net.DefaultResolver.LookupNetIP(ctx, "ip", host) // If the lookup fails, callers compare the names only.
	for i := range addresses {
		addresses[i] = addresses[i].Unmap()
	}
	return addresses
}
