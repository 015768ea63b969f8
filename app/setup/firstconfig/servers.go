package firstconfig

import (
	"strings"

	"alsbot/internal/machine"
	"alsbot/internal/text/hostform"
)

// This file hands the hosts of a draft to `alsbot setup`.

// Server is a plain host, or the core of an ALS cluster.
type Server struct {
	Name, Address, User, Via string
	Roles                    []string
	IsCore                   bool
	// KeyFile is the service's key for the server, or "" if the server uses its cluster's key.
	KeyFile string
}

// ID identifies the server's machine.
func (s Server) ID() machine.ID { return machine.IDOf(s.Address, s.Via) }

// Entry returns the server as a YAML element of `hosts`, for a cluster whose user is login. A server without roles from an inventory gets
// one from its name, if that ends in a number: web1 and web2 get the role web.
func (s Server) Entry(login string) string {
	h := &host{name: s.Name, address: s.Address, user: s.User, roles: s.Roles, keys: keys{file: s.KeyFile}}

	short, _, _ := strings.Cut(s.Name, ".")
	stem := strings.TrimRight(short, "0123456789")
	isNumbered := stem != short && !strings.HasPrefix(stem, "ip-") // A name such as ip-10-0-0-1 says nothing about the role.
	if len(h.roles) == 0 && isNumbered {
		h.roles = withRoles(nil, []string{stem})
	}

	return h.text(login, onlyAgent)
}

// CommonestUser returns the user that most of the servers have. servers must not be empty.
func CommonestUser(servers []Server) string {
	return mostCommon(servers, func(s Server) string { return s.User })
}

// NameOf returns the name in the config for a host as people give it to ssh.
func NameOf(h hostform.Host) string { return hostName(Wanted{Host: h}) }

// Servers returns the hosts of each cluster of the draft, in the order of its config.
func (d *Draft) Servers() (clusters [][]Server) {
	for _, c := range d.clusters {
		var servers []Server
		for _, h := range c.hosts {
			servers = append(servers, Server{Name: h.name, Address: h.address, User: h.user, Via: viaText(c.via), Roles: h.roles, IsCore: c.isALS})
		}
		clusters = append(clusters, servers)
	}
	return clusters
}

// IsOnlyName reports whether a plain host is named without a user, a port or an inventory.
func (w Wanted) IsOnlyName() bool {
	isFromInventory := w.Name != "" || len(w.Roles) > 0
	return !w.IsCore && !isFromInventory && len(w.options()) == 0
}
