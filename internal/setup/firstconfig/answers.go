package firstconfig

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"alsbot/internal/machine"
	"alsbot/internal/machine/coverage"
	"alsbot/internal/text/hostform"
	"alsbot/internal/text/prose"
)

// Answers are all that `alsbot setup` has asked and found. The service's config is made from them alone. They are stored for the next
// call, and have no secret.
type Answers struct {
	Servers []Server `json:"servers,omitempty"`
	Staging []string `json:"staging,omitempty"`
	Ignore  []string `json:"ignore,omitempty"`
	Paths   []string `json:"paths,omitempty"` // Each is PATH or HOST:PATH.
	Copies  string   `json:"copies,omitempty"`
	S3      S3       `json:"s3,omitzero"`
	Patch   string   `json:"patch,omitempty"` // Patch is a cron line.
	Zone    string   `json:"zone,omitempty"`
	Mail    Mail     `json:"mail,omitzero"`
	Slack   *Slack   `json:"slack,omitempty"`
}

// S3 says how a bucket is reached.
type S3 struct {
	Endpoint string `json:"endpoint,omitempty"`
	HasKey   bool   `json:"has_key,omitempty"`
}

// Mail says where failures and the daily report go.
type Mail struct {
	To     string `json:"to"`
	Server string `json:"server"`
	URL    string `json:"url,omitempty"` // URL is "" if it has a password, and is then in a file.
}

// Slack has the channel and the people who may request and approve.
type Slack struct {
	APIURL  string  `json:"api_url,omitempty"`
	Channel Named   `json:"channel"`
	People  []Named `json:"people"`
	Login   string  `json:"login"` // Login is the account of the first person on the alsbot host.
}

// Named is a channel, a person or a group in Slack.
type Named struct {
	ID   string `json:"id"`
	Name string `json:"name"`
}

// IsAlone reports whether there is nobody else who could approve.
func (a Answers) IsAlone() bool { return a.Slack == nil || len(a.Slack.People) == 1 }

// Server is a plain host, or the core of an ALS cluster.
type Server struct {
	Name    string   `json:"name"`
	Address string   `json:"address"`
	User    string   `json:"user"`
	Via     string   `json:"via,omitempty"`
	Roles   []string `json:"roles,omitempty"`
	IsCore  bool     `json:"is_core,omitempty"`
	Cluster string   `json:"cluster,omitempty"` // Cluster is "" for the default name.

	Data coverage.Survey `json:"data,omitzero"`
	// Gone has the directories and database servers of Data that the last look hasn't found.
	Gone []coverage.Item `json:"gone,omitempty"`
	// IsOwn is true for the alsbot host itself.
	IsOwn         bool `json:"is_own,omitempty"`
	HasUnattended bool `json:"has_unattended,omitempty"`
}

// ID identifies the server's machine.
func (s Server) ID() machine.ID { return machine.IDOf(s.Address, s.Via) }

// Entry returns the server as an element of `hosts`.
func (s Server) Entry() string { return s.host().text("", onlyAgent) }

// host returns the server with a role. Without groups from an inventory, web1 and web2 get the role web.
func (s Server) host() *host {
	h := &host{name: s.Name, address: s.Address, user: s.User, roles: s.Roles}
	short, _, _ := strings.Cut(s.Name, ".")
	if stem := strings.TrimRight(short, "0123456789"); len(h.roles) == 0 && stem != short && !strings.HasPrefix(stem, "ip-") {
		h.roles = withRoles(nil, []string{stem})
	}
	return h
}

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

// Add adds servers, and updates those that are known. It removes no server and no data: a database may only be stopped today.
func (a *Answers) Add(servers []Server) error {
	a.Servers = slices.Clone(a.Servers)
	taken := map[string]bool{}
	index := map[machine.ID]int{}
	for i, s := range a.Servers {
		taken[s.Name] = true
		index[s.ID()] = i
	}
	for _, s := range servers {
		if i, isKnown := index[s.ID()]; isKnown {
			a.Servers[i] = s.after(a.Servers[i])
			continue
		}
		if i := slices.IndexFunc(a.Servers, func(other Server) bool { return !other.IsCore }); i >= 0 && !s.IsCore {
			s.Cluster = cmp.Or(s.Cluster, a.Servers[i].Cluster)
		}
		if taken[s.Name] {
			return fmt.Errorf("the config has %s at another address, or behind another bastion. If it has moved to %s, change that in %s",
				s.Name, s.Address, ConfigFile)
		}
		a.Servers = append(a.Servers, s)
	}
	return nil
}

// after returns a server with the names under which its backups are recorded, and with the data that it had before.
func (s Server) after(old Server) Server {
	s.Name, s.Cluster = old.Name, old.Cluster
	if len(s.Roles) == 0 {
		s.Roles = old.Roles
	}
	items := slices.DeleteFunc(slices.Clone(old.Data.Items), func(i coverage.Item) bool {
		return needsDecision(i) || i.Kind == coverage.Server && (i.Path == "" || i.IsEmpty)
	})
	for _, item := range items {
		item.Database = ""
		isThere := slices.ContainsFunc(s.Data.Items, func(i coverage.Item) bool {
			return i.Path == item.Path && i.Product == item.Product && (i.Path != "" || i.Container == item.Container)
		})
		if !isThere && s.Data.Doubt == "" {
			s.Gone = append(s.Gone, item)
		}
	}
	for _, item := range s.Data.Items {
		if !slices.Contains(items, item) {
			items = append(items, item)
		}
	}
	links := map[string]string{}
	maps.Copy(links, old.Data.Links)
	maps.Copy(links, s.Data.Links)
	s.Data = coverage.Survey{Items: items, Links: links, Live: prose.Unique(slices.Concat(old.Data.Live, s.Data.Live)), Doubt: s.Data.Doubt}
	return s
}

// Group is one cluster of the service's config.
type Group struct {
	Name      string
	IsStaging bool
	Servers   []Server
}

// IsALS reports whether the group's one server is a core.
func (g Group) IsALS() bool { return g.Servers[0].IsCore }

// Names returns the names of the servers.
func (g Group) Names() (names []string) {
	for _, s := range g.Servers {
		names = append(names, s.Name)
	}
	return names
}

// Groups returns the clusters. Hosts behind different bastions can't share one.
func (a Answers) Groups() (groups []Group) {
	taken := map[string]bool{}
	index := map[[2]string]int{}
	for _, s := range a.Servers {
		isStaging := slices.Contains(a.Staging, s.Name)
		name, way := cmp.Or(s.Cluster, "production"), s.Via
		if s.IsCore {
			name, way = cmp.Or(s.Cluster, "als"), s.Name
		} else if isStaging {
			name, way = "staging", "staging "+s.Via
		}
		key := [2]string{name, way}
		if _, exists := index[key]; !exists {
			index[key] = len(groups)
			groups = append(groups, Group{Name: unique(name, taken), IsStaging: isStaging})
		}
		groups[index[key]].Servers = append(groups[index[key]].Servers, s)
	}
	return groups
}

// NamesOf returns the names of the servers for which some hosts stand, as people give them to ssh. It returns nil if one is missing.
func (g Group) NamesOf(hosts []hostform.Host) (names []string) {
	for _, h := range hosts {
		name := hostName(Wanted{Host: h})
		if !slices.Contains(g.Names(), name) {
			return nil
		}
		names = append(names, name)
	}
	return names
}
