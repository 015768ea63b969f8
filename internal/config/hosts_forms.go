package config

import (
	"cmp"
	"reflect"
	"strings"

	"alsbot/internal/config/source"
	"alsbot/internal/text/hostform"
)

// This file turns hosts as people write them into hosts with a name, an address and a port. Nothing after Load knows the short forms.

var (
	hostType  = reflect.TypeFor[Host]()
	hostsType = reflect.TypeFor[[]Host]()
)

// checkNumberOfHosts reports the entry with which the config passes the limit of hosts. It expands no range, and returns false
// if there is such an entry.
func (r *report) checkNumberOfHosts(c *Config) bool {
	total := 0
	for i := range c.Clusters {
		for k, entry := range c.Clusters[i].Hosts {
			total += max(hostform.Count(entry.Name), hostform.Count(entry.Address))
			if total > hostform.MaxHosts {
				r.add(at(at("clusters", i)+".hosts", k), "%s %v", shown(cmp.Or(entry.Name, entry.Address)), hostform.ErrTooMany)
				return false
			}
		}
	}
	return true
}

// completeAddresses gives the hosts, the main ALS nodes (cores) and the bastions of all clusters their full addresses. For example, web1
// becomes web1:22, and a range of hosts becomes one entry for each. It removes the entries of hosts that have a mistake.
func (r *report) completeAddresses(c *Config) {
	for i := range c.Clusters {
		cl := &c.Clusters[i]
		key := at("clusters", i)
		r.completeIdentities(key, cl.IdentityFile, cl.Identities)
		cl.Hosts = r.expandHostEntries(key+".hosts", cl.Hosts)

		// A core that can't be parsed stays as it is, and the checks report it.
		core, err := hostform.ParseOne(cl.Core)
		isBareHost := err == nil && core.User == "" && core.Port == ""
		if isBareHost {
			cl.Core = core.Address()
		}

		for k, b := range cl.Bastions {
			r.completeIdentities(at(key+".via", k), b.IdentityFile, b.Identities)
			cl.Bastions[k].Host = completeBastionHost(b.Host, cl.User)
		}
	}
}

// completeBastionHost returns a bastion's address as user@host:port. A missing user is the cluster's user, and a missing port is the
// default. An address that can't be completed stays as it is, and the checks report it.
func completeBastionHost(address, clusterUser string) string {
	hop, err := hostform.ParseOne(address)
	if err != nil {
		return address
	}

	isComplete := hop.User != "" && hop.Port != ""
	user := cmp.Or(hop.User, clusterUser)
	if isComplete || user == "" {
		return address
	}
	return user + "@" + hop.Address()
}

// expandHostEntries returns the hosts that the entries of the list at listKey stand for. It records in r.entries which entry each host
// came from, so that mistakes are reported at the entry.
func (r *report) expandHostEntries(listKey string, entries []Host) []Host {
	hosts := entries[:0:0] // This is nil only if entries is nil.
	for i, entry := range entries {
		entryKey := at(listKey, i)
		for _, host := range r.expandHostEntry(entryKey, entry) {
			r.entries[at(listKey, len(hosts))] = entryKey
			hosts = append(hosts, host)
		}
	}

	return hosts
}

// expandHostEntry returns the hosts, each with its name, address and port, that one entry of `hosts` stands for. A range in brackets
// stands for several hosts. If the entry has a mistake, it reports the mistake and returns nil.
func (r *report) expandHostEntry(key string, entry Host) (hosts []Host) {
	entry.IdentityFile = source.InHome(entry.IdentityFile)
	r.completeIdentities(key, entry.IdentityFile, entry.Identities)

	hasRange := strings.Contains(entry.Name, "[")
	isComplete := entry.Name != "" && !hasRange && isHostPort(entry.Address)
	if isComplete {
		return []Host{entry}
	}

	names, err := hostform.Expand(entry.Name)
	if err != nil {
		r.add(key+".name", "%s %v", shown(entry.Name), err)
		return nil
	}

	// Without an address, the name is the address too.
	textKey, text := key+".address", entry.Address
	if text == "" {
		textKey, text = key+".name", entry.Name
	}
	if _, isWritten := r.places[textKey]; !isWritten { // The entry is written as one text, not as a map.
		textKey = key
	}

	addresses, err := hostform.Parse(text)
	switch {
	case text == "":
		r.add(key, "has neither a name nor an address: write it like web1, or like {name: web1, address: 10.0.1.11}")
		return nil
	case err != nil:
		r.add(textKey, "%s %v", shown(text), err)
		return nil
	case entry.Name != "" && len(names) != len(addresses):
		r.add(key, "has %d names for %d addresses: write ranges of the same length", len(names), len(addresses))
		return nil
	case entry.User != "" && addresses[0].User != "" && entry.User != addresses[0].User:
		r.add(key, "has two readings: the address logs in as %s, and user says %s. Remove one of them",
			addresses[0].User, shown(entry.User))
		return nil
	}

	for i, address := range addresses {
		h := entry
		h.Name = address.Name()
		if entry.Name != "" && entry.Address != "" {
			h.Name = names[i]
		}
		h.Address = address.Address()
		h.User = cmp.Or(entry.User, address.User)
		hosts = append(hosts, h)
	}

	return hosts
}
