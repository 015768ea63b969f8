package change

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"alsbot/app/setup/firstconfig"
	"alsbot/app/setup/yamledit"
	"alsbot/internal/config"
	"alsbot/internal/machine"
	"alsbot/internal/ops/configured"
	"alsbot/internal/text/hostform"
	"alsbot/internal/text/prose"
)

// This file adds servers and their clusters, and moves hosts to staging and back.

var stagingName = regexp.MustCompile(`^staging(-\d+)?$`)

// isStaging also knows the cluster that setup has made before any schedule tests on it.
func isStaging(cfg *config.Config, cl config.Cluster) bool {
	return cl.IsHosts() && (stagingName.MatchString(cl.Name) && !configured.HaveSources(cl) || configured.IsStaging(cfg, cl))
}

// plainClusters returns the clusters of plain hosts that are staging, or those that aren't.
func (e *editor) plainClusters(staging bool) []config.Cluster {
	return slices.DeleteFunc(slices.Clone(e.Config.Clusters), func(cl config.Cluster) bool {
		return !cl.IsHosts() || isStaging(e.Config, cl) != staging
	})
}

// nameIn returns the first name that a config has for a server's machine, as a plain host or as a core.
func nameIn(cfg *config.Config, s firstconfig.Server) (cl config.Cluster, host string, isKnown bool) {
	for _, name := range cfg.Machines().Names(s.ID()) {
		if cl, _ = cfg.Cluster(name.Cluster); cl.IsHosts() != s.IsCore {
			return cl, name.Node, true
		}
	}
	return cl, "", false
}

func (e *editor) addServers() error {
	hadPlainHosts := e.Config.HasHosts()
	var production, staging []firstconfig.Server
	for _, s := range e.Servers {
		cl, host, isKnown := nameIn(e.Config, s.Server)
		switch {
		case isKnown && s.IsCore:
		case isKnown:
			e.servers[host] = s
			e.update(cl, host, s)
		case s.IsCore:
			production = append(production, s.Server)
		case slices.ContainsFunc(e.Config.Clusters, func(cl config.Cluster) bool { return slices.Contains(cl.HostNames(), s.Name) }):
			return fmt.Errorf("the config has %s at another address, or behind another bastion. If it has moved to %s, change that in %s",
				s.Name, s.Address, firstconfig.ConfigFile)
		case slices.Contains(e.Staging.Adds, s.Name):
			e.servers[s.Name] = s
			staging = append(staging, s.Server)
		default:
			e.servers[s.Name] = s
			production = append(production, s.Server)
		}
	}

	if err := cmp.Or(e.join(staging, true), e.join(production, false)); err != nil {
		return err
	}
	if !hadPlainHosts && e.Config.HasHosts() && e.doc.Get(at("defaults", "os")) == nil && e.Old == nil {
		e.doc.Set(at("defaults", "os"), usualOS)
	}

	for name, s := range e.servers {
		if !s.MayRebootSelf || e.isCautious() && !e.isNew(name) {
			continue
		}
		cl, _, _ := nameIn(e.Config, s.Server)
		key := e.pathOf(cl, "os", "reboot_self")
		if e.doc.Get(key) == nil && e.doc.Get(at("defaults", "os", "reboot_self")) == nil { // A written value is somebody's decision.
			e.doc.Set(key, "true")
		}
	}

	return nil
}

const usualOS = "{remove_old_kernels: true, on_failure: undo}"

// isNew reports whether the old config lacked the machine of a wished host.
func (e *editor) isNew(host string) bool {
	return e.Old == nil || len(e.Old.Machines().Names(e.servers[host].ID())) == 0
}

// update takes over the login and the inventory's groups of a host that the config has.
func (e *editor) update(cl config.Cluster, name string, s Server) {
	h, _ := cl.Host(name)
	hasOtherUser := cmp.Or(h.User, cl.User) != s.User
	hasOtherRoles := len(s.Roles) > 0 && !slices.Equal(s.Roles, h.Roles)
	path := e.entryOf(cl, name)
	if e.isCautious() || path == nil || !hasOtherUser && !hasOtherRoles {
		return
	}

	if text := e.doc.Text(path); text != "" {
		s.Name = name
		e.doc.Set(path, s.Entry(cl.User))
		return
	}

	if hasOtherUser {
		e.doc.Set(path.To("user"), yamledit.Scalar(s.User))
	}
	if hasOtherRoles {
		e.doc.Set(path.To("roles"), yamledit.List(s.Roles...))
	}
}

// hostList returns the path of a cluster's hosts. If those are one text with commas, it writes them as a list first.
func (e *editor) hostList(cl config.Cluster) yamledit.Path {
	path := e.pathOf(cl, "hosts")
	if text := e.doc.Text(path); text != "" {
		e.doc.Set(path, yamledit.List(regexp.MustCompile(`\s*,\s*`).Split(strings.TrimSpace(text), -1)...))
	}
	return path
}

// entryOf returns the path of the entry that stands for one host alone. It returns nil for a host of a range.
func (e *editor) entryOf(cl config.Cluster, name string) yamledit.Path {
	position := slices.Index(cl.HostNames(), name)
	written := e.doc.List(e.pathOf(cl, "hosts"))
	if text := e.doc.Text(e.pathOf(cl, "hosts")); strings.Contains(text, ",") {
		written = e.doc.List(e.hostList(cl))
	}

	for i, entry := range written {
		text, _ := entry.(string)
		if keys, isMap := entry.(map[string]any); isMap {
			text, _ = cmp.Or(keys["address"], keys["name"]).(string)
		}

		hosts, _ := hostform.Parse(strings.TrimSpace(text)) // Load has accepted the entry.
		if position == 0 && len(hosts) == 1 {
			return e.hostList(cl).To(i)
		}

		position -= len(hosts)
		if position < 0 {
			break
		}
	}

	return nil
}

// join puts servers into the clusters that fit them. Hosts behind different bastions can't share a cluster, and each core has its own.
func (e *editor) join(servers []firstconfig.Server, staging bool) error {
	for len(servers) > 0 {
		first := servers[0]
		isApart := func(s firstconfig.Server) bool {
			return s.ID() != first.ID() && (s.IsCore || first.IsCore || s.Via != first.Via)
		}
		group := slices.DeleteFunc(slices.Clone(servers), isApart)
		servers = slices.DeleteFunc(slices.Clone(servers), func(s firstconfig.Server) bool { return !isApart(s) })
		name := e.Cluster
		if staging {
			name = ""
		}

		fitting := slices.DeleteFunc(e.plainClusters(staging), func(cl config.Cluster) bool {
			return first.IsCore || cl.Via != first.Via || name != "" && cl.Name != name
		})
		if len(fitting) > 0 {
			e.extend(fitting[0], group)
		} else {
			e.addCluster(name, group, staging)
		}

		if err := e.reload(); err != nil {
			return err
		}
	}

	return nil
}

func (e *editor) extend(cl config.Cluster, servers []firstconfig.Server) {
	var entries []string
	for _, s := range servers {
		s.KeyFile = cmp.Or(s.KeyFile, cl.IdentityFile, e.present.Key)
		if s.KeyFile == cl.IdentityFile {
			s.KeyFile = ""
		}
		entries = append(entries, s.Entry(cl.User))
	}
	e.doc.Append(e.hostList(cl), entries...)
}

func (e *editor) addCluster(name string, servers []firstconfig.Server, staging bool) {
	first := servers[0]
	key := cmp.Or(e.doc.Text(at("defaults", "identity_file")), e.present.Key)
	switch {
	case first.IsCore:
		name = cmp.Or(name, "als")
		if key == firstconfig.Ed25519File { // The sshd of ALS is too old for that type.
			key = firstconfig.ECDSAFile
		}
	case staging:
		name = "staging"
	case name == "" && len(e.plainClusters(false)) > 0:
		name = e.plainClusters(false)[0].Name
	}
	name = e.freeName("clusters", cmp.Or(name, "production"))
	e.added = append(e.added, name)

	login := firstconfig.CommonestUser(servers)
	lines := []string{"name: " + yamledit.Scalar(name), "user: " + yamledit.Scalar(login)}
	add := func(isNeeded bool, line string) {
		if isNeeded {
			lines = append(lines, line)
		}
	}
	inherits := func(keys ...any) bool { return e.doc.Get(at("defaults").To(keys...)) != nil }
	add(key != e.doc.Text(at("defaults", "identity_file")), "identity_file: "+yamledit.Scalar(key))
	add(!inherits("known_hosts"), "known_hosts: "+firstconfig.KnownHostsFile)
	add(first.Via != "", "via: "+yamledit.List(strings.Split(first.Via, ",")...))
	add(first.Via == "" && inherits("via"), `via: ""`)
	if len(e.Config.Clusters) > 0 {
		other := e.Config.Clusters[0]
		add(other.Channel != "" && !inherits("channel"), "channel: "+other.Channel)
		add(other.Zone != "UTC" && !inherits("zone"), "zone: "+yamledit.Scalar(other.Zone))
	}
	if first.IsCore {
		add(inherits("kind"), "kind: als")
		e.doc.Append(at("clusters"), strings.Join(append(lines, "core: "+yamledit.Scalar(first.Address)), "\n"))
		return
	}
	lines = append(lines, "kind: hosts", "hosts:")
	for _, s := range servers {
		if s.KeyFile == key {
			s.KeyFile = ""
		}
		lines = append(lines, "  - "+s.Entry(login))
	}
	add(e.Old != nil && !e.Old.HasHosts() && !inherits("os"), "os: "+usualOS)
	add(staging && inherits("backup", "sources"), "backup: {sources: []}")
	add(staging && e.Old != nil && e.Old.HasSlack() && !e.NoSlack, "approval: "+ofStaging)
	e.doc.Append(at("clusters"), strings.Join(lines, "\n"))
}

// ofStaging is the approval of a staging cluster.
const ofStaging = "{effects: [destroy]}"

// moveStaging moves the hosts that the config had before.
func (e *editor) moveStaging() error {
	if e.Staging.Clears {
		for _, cl := range e.plainClusters(true) {
			if err := e.move(cl, slices.DeleteFunc(cl.HostNames(), func(h string) bool { return slices.Contains(e.Staging.Adds, h) })); err != nil {
				return err
			}
		}
	}

	var known []string
	for _, cl := range e.Config.Clusters {
		known = append(known, cl.HostNames()...)
	}

	for _, name := range e.Staging.Adds {
		if !slices.Contains(known, name) {
			return fmt.Errorf("%q isn't one of the hosts: %s", name, prose.ListOrNone(known))
		}
	}

	for _, cl := range e.plainClusters(false) {
		if err := e.move(cl, slices.DeleteFunc(cl.HostNames(), func(h string) bool { return !slices.Contains(e.Staging.Adds, h) })); err != nil {
			return err
		}
	}

	if len(e.Staging.Adds) > 0 && len(e.plainClusters(false)) == 0 {
		return errors.New("no host would be left to back up. Name fewer hosts")
	}
	return nil
}

// move takes hosts from production to staging, or the other way.
func (e *editor) move(from config.Cluster, names []string) error {
	hasOwnKeys := func(b config.Bastion) bool { return b.IdentityFile != "" || b.Identities != nil }
	var servers []firstconfig.Server
	for _, name := range names {
		h, _ := from.Host(name)
		if h.Identities != nil || from.Identities != nil || slices.ContainsFunc(from.Bastions, hasOwnKeys) {
			return fmt.Errorf("the way to %s has keys of its own, which setup can't take along. Move its entry in %s", name, firstconfig.ConfigFile)
		}
		servers = append(servers, firstconfig.Server{Name: name, Address: h.Address, User: cmp.Or(h.User, from.User), Via: from.Via,
			Roles: h.Roles, KeyFile: cmp.Or(h.IdentityFile, from.IdentityFile)})
	}

	if err := e.join(servers, !isStaging(e.Config, from)); err != nil {
		return err
	}

	for _, s := range servers {
		for _, to := range e.Config.Machines().Names(s.ID()) {
			if cl, _ := e.Config.Cluster(to.Cluster); cl.Name != from.Name && slices.Contains(from.OS.NeverReboot, s.Name) {
				e.include(e.ownList(cl, "os", "never_reboot"), to.Node)
			}
		}
	}

	if len(names) > 0 && e.Old != nil {
		e.Notes = append(e.Notes, "The settings of @"+from.Name+", such as its health checks, no longer apply to "+prose.List(names)+".")
	}
	return e.takeOut(from.Name, names)
}

// idOf identifies the machine of a plain host.
func idOf(cl config.Cluster, h config.Host) machine.ID { return machine.IDOf(h.Address, cl.Via) }
