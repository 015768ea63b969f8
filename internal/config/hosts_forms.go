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

// spellOutHosts completes the hosts, the cores and the bastions of all clusters. It leaves out the entries that have a mistake.
func (r *report) spellOutHosts(c *Config) {
	for i := range c.Clusters {
		cl := &c.Clusters[i]
		r.completeIdentities(at("clusters", i), cl.IdentityFile, cl.Identities)
		list := at("clusters", i) + ".hosts"
		entries := cl.Hosts
		cl.Hosts = entries[:0:0]
		for k, entry := range entries {
			for _, h := range r.hostsOf(at(list, k), entry) {
				r.entries[at(list, len(cl.Hosts))] = at(list, k)
				cl.Hosts = append(cl.Hosts, h)
			}
		}

		// What can't be read stays as it is, and the checks report it.
		if core, err := hostform.ParseOne(cl.Core); err == nil && core.User == "" && core.Port == "" {
			cl.Core = core.Address()
		}

		for k, b := range cl.Bastions {
			r.completeIdentities(at(at("clusters", i)+".via", k), b.IdentityFile, b.Identities)
			hop, err := hostform.ParseOne(b.Host)
			if isShort := hop.User == "" || hop.Port == ""; err == nil && isShort && cmp.Or(hop.User, cl.User) != "" {
				cl.Bastions[k].Host = cmp.Or(hop.User, cl.User) + "@" + hop.Address()
			}
		}
	}
}

// hostsOf returns the hosts that one entry stands for.
func (r *report) hostsOf(p string, entry Host) (hosts []Host) {
	entry.IdentityFile = source.InHome(entry.IdentityFile)
	r.completeIdentities(p, entry.IdentityFile, entry.Identities)
	if entry.Name != "" && isHostPort(entry.Address) && !strings.Contains(entry.Name, "[") { // The entry is written in full.
		return []Host{entry}
	}

	names, err := hostform.Expand(entry.Name)
	if err != nil {
		r.add(p+".name", "%s %v", shown(entry.Name), err)
		return nil
	}

	key, text := p+".address", entry.Address
	if text == "" {
		key, text = p+".name", entry.Name
	}
	if _, isWritten := r.places[key]; !isWritten { // The entry is one text.
		key = p
	}

	found, err := hostform.Parse(text)
	switch {
	case text == "":
		r.add(p, "has neither a name nor an address: write it like web1, or like {name: web1, address: 10.0.1.11}")
		return nil
	case err != nil:
		r.add(key, "%s %v", shown(text), err)
		return nil
	case entry.Name != "" && len(names) != len(found):
		r.add(p, "has %d names for %d addresses: write ranges of the same length", len(names), len(found))
		return nil
	case entry.User != "" && found[0].User != "" && entry.User != found[0].User:
		r.add(p, "has two readings: the address logs in as %s, and user says %s. Remove one of them", found[0].User, shown(entry.User))
		return nil
	}

	for i, one := range found {
		h := entry
		h.Name = one.Name()
		if entry.Name != "" && entry.Address != "" {
			h.Name = names[i]
		}
		h.Address = one.Address()
		h.User = cmp.Or(entry.User, one.User)
		hosts = append(hosts, h)
	}

	return hosts
}
