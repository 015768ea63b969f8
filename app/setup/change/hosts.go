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

// These name the argument `staging` of addToClusters.
const (
	toStaging    = true
	toProduction = false
)

// isStaging reports whether a cluster of plain hosts is staging: a schedule tests its updates there. A cluster named "staging" without
// sources counts too, because setup may make that cluster before there is such a schedule.
func isStaging(cfg *config.Config, cl config.Cluster) bool {
	if !cl.IsHosts() {
		return false
	}
	isMadeBySetup := stagingName.MatchString(cl.Name) && !configured.HaveSources(cl)
	return isMadeBySetup || configured.IsStaging(cfg, cl)
}

// stagingClusters returns the clusters of plain hosts that are staging.
func (e *editor) stagingClusters() []config.Cluster { return e.plainClusters(true) }

// productionClusters returns the clusters of plain hosts that aren't staging.
func (e *editor) productionClusters() []config.Cluster { return e.plainClusters(false) }

// plainClusters returns the clusters of plain hosts that are staging, or those that aren't.
func (e *editor) plainClusters(staging bool) (clusters []config.Cluster) {
	for _, cl := range e.Config.Clusters {
		if cl.IsHosts() && isStaging(e.Config, cl) == staging {
			clusters = append(clusters, cl)
		}
	}
	return clusters
}

// findServer returns the first cluster of the config that contains a server's machine, and the machine's name there. The core, which is the
// main node of an ALS cluster, only matches an ALS cluster. Any other server only matches a cluster of plain hosts.
func findServer(cfg *config.Config, s firstconfig.Server) (cl config.Cluster, host string, isKnown bool) {
	for _, name := range cfg.Machines().Names(s.ID()) {
		if cl, _ = cfg.Cluster(name.Cluster); cl.IsHosts() != s.IsCore {
			return cl, name.Node, true
		}
	}
	return cl, "", false
}

// addServers adds the servers that setup has inspected to the config, as staging or production hosts. If the config has a host already, it
// only updates its user and roles. A server that is the core (the main node) of an ALS cluster gets a cluster of its own.
func (e *editor) addServers() error {
	hadPlainHosts := e.Config.HasHosts()
	var production, staging []firstconfig.Server
	for _, s := range e.Servers {
		cl, host, isKnown := findServer(e.Config, s.Server)
		switch {
		case isKnown && s.IsCore: // A known core stays as it is.
		case isKnown:
			e.servers[host] = s
			e.updateHost(cl, host, s)
		case s.IsCore:
			production = append(production, s.Server)
		case anyHasHost(e.Config.Clusters, s.Name):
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

	if err := e.addToClusters(staging, toStaging); err != nil {
		return err
	}
	if err := e.addToClusters(production, toProduction); err != nil {
		return err
	}

	isFirstConfig := e.Old == nil
	getsFirstPlainHosts := !hadPlainHosts && e.Config.HasHosts()
	if isFirstConfig && getsFirstPlainHosts && !e.hasDefault("os") {
		e.doc.Set(at("defaults", "os"), defaultOS)
	}

	e.allowSelfReboot()
	return nil
}

// anyHasHost reports whether one of the clusters has a plain host with the given name.
func anyHasHost(clusters []config.Cluster, name string) bool {
	return slices.ContainsFunc(clusters, func(cl config.Cluster) bool { return slices.Contains(cl.HostNames(), name) })
}

// hasDefault reports whether the config's section `defaults` sets the value at the given keys.
func (e *editor) hasDefault(keys ...any) bool { return e.doc.Get(at("defaults").To(keys...)) != nil }

// allowSelfReboot lets alsbot reboot the machine that it runs on, if the person named that as localhost. It sets os.reboot_self in that
// host's cluster. It overwrites no value, because a written value is somebody's decision.
func (e *editor) allowSelfReboot() {
	for name, s := range e.servers {
		if !s.MayRebootSelf {
			continue
		}
		// With --yes, a config that somebody edited by hand only gets this setting for a new host.
		if e.isCautious() && !e.isNew(name) {
			continue
		}

		cl, _, _ := findServer(e.Config, s.Server)
		key := e.pathOf(cl, "os", "reboot_self")
		if e.doc.Get(key) == nil && !e.hasDefault("os", "reboot_self") {
			e.doc.Set(key, "true")
		}
	}
}

// defaultOS is the section `os` that setup writes for the first plain hosts of a config.
const defaultOS = "{remove_old_kernels: true, on_failure: undo}"

// isNew reports whether the old config lacked the machine of a requested host.
func (e *editor) isNew(host string) bool {
	return e.Old == nil || len(e.Old.Machines().Names(e.servers[host].ID())) == 0
}

// updateHost gives a host of the config the SSH user and the Ansible roles of s, which is the same machine as setup has just inspected it.
// name is the host's name in the config. A host stays as it is if it has no entry of its own, because it is part of a range of hosts.
// With --yes, a config that somebody edited by hand doesn't change either.
func (e *editor) updateHost(cl config.Cluster, name string, s Server) {
	h, _ := cl.Host(name)
	hasOtherUser := cmp.Or(h.User, cl.User) != s.User
	hasOtherRoles := len(s.Roles) > 0 && !slices.Equal(s.Roles, h.Roles)
	isChanged := hasOtherUser || hasOtherRoles
	path := e.entryOf(cl, name)
	if !isChanged || path == nil || e.isCautious() {
		return
	}

	if text := e.doc.Text(path); text != "" { // The entry is a plain text, and no map, so it is written anew.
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

// hostList returns the path of a cluster's hosts. If the hosts are written as one text with commas, it first rewrites them as a list.
func (e *editor) hostList(cl config.Cluster) yamledit.Path {
	path := e.pathOf(cl, "hosts")
	if text := e.doc.Text(path); text != "" {
		entries := regexp.MustCompile(`\s*,\s*`).Split(strings.TrimSpace(text), -1)
		e.doc.Set(path, yamledit.List(entries...))
	}
	return path
}

// entryOf returns the YAML path of a host's own entry in its cluster's list of hosts. It returns nil if the host shares an entry with
// others, as part of a range. If the hosts are written as one text, it may first rewrite them as a list.
func (e *editor) entryOf(cl config.Cluster, name string) yamledit.Path {
	position := slices.Index(cl.HostNames(), name)
	written := e.doc.List(e.pathOf(cl, "hosts"))
	if text := e.doc.Text(e.pathOf(cl, "hosts")); strings.Contains(text, ",") {
		written = e.doc.List(e.hostList(cl))
	}

	// An entry may stand for several hosts. position counts the hosts that still come before the wanted one.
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

// addToClusters puts servers into staging or production clusters that fit them, and adds a cluster where none fits.
func (e *editor) addToClusters(servers []firstconfig.Server, staging bool) error {
	name := e.Cluster
	if staging {
		name = "" // --name is only for production.
	}

	for len(servers) > 0 {
		var group []firstconfig.Server
		group, servers = cutGroup(servers)
		if cl, fits := e.fittingCluster(group[0], name, staging); fits {
			e.extendCluster(cl, group)
		} else {
			e.addCluster(name, group, staging)
		}

		if err := e.reload(); err != nil {
			return err
		}
	}

	return nil
}

// cutGroup divides servers into those that can share a cluster with the first server, and the rest. Hosts behind different bastions (Via)
// can't share a cluster. A core is the main node of an ALS cluster, so each core has a cluster of its own.
func cutGroup(servers []firstconfig.Server) (group, rest []firstconfig.Server) {
	first := servers[0]
	for _, s := range servers {
		canShare := !s.IsCore && !first.IsCore && s.Via == first.Via
		if canShare || s.ID() == first.ID() {
			group = append(group, s)
		} else {
			rest = append(rest, s)
		}
	}
	return group, rest
}

// fittingCluster returns the first staging or production cluster that a server can join, which is one with the same bastions (Via).
// If name isn't "", only the cluster with that name counts. The core node of an ALS cluster joins no other cluster.
func (e *editor) fittingCluster(s firstconfig.Server, name string, staging bool) (_ config.Cluster, fits bool) {
	if s.IsCore {
		return config.Cluster{}, false
	}

	for _, cl := range e.plainClusters(staging) {
		hasName := name == "" || cl.Name == name
		if hasName && cl.Via == s.Via {
			return cl, true
		}
	}
	return config.Cluster{}, false
}

// extendCluster appends servers to a cluster's hosts. An entry only names a key file that differs from the cluster's.
func (e *editor) extendCluster(cl config.Cluster, servers []firstconfig.Server) {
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

// addCluster appends a cluster to the config: either an ALS cluster, of which servers contains only the core node, or plain hosts that
// share their bastions. If name is "", the cluster gets a default name.
func (e *editor) addCluster(name string, servers []firstconfig.Server, staging bool) {
	first := servers[0]
	name = e.nameForCluster(name, first.IsCore, staging)
	e.addedClusters = append(e.addedClusters, name)

	keyFile := cmp.Or(e.doc.Text(at("defaults", "identity_file")), e.present.Key)
	if first.IsCore && keyFile == firstconfig.Ed25519File { // The sshd of ALS is too old for that type.
		keyFile = firstconfig.ECDSAFile
	}

	login := firstconfig.CommonestUser(servers)
	lines := []string{"name: " + yamledit.Scalar(name), "user: " + yamledit.Scalar(login)}
	lines = append(lines, e.linesBeyondDefaults(keyFile, first.Via)...)
	if first.IsCore {
		if e.hasDefault("kind") {
			lines = append(lines, "kind: als")
		}
		lines = append(lines, "core: "+yamledit.Scalar(first.Address))
	} else {
		lines = append(lines, e.linesForHosts(servers, login, keyFile, staging)...)
	}

	e.doc.Append(at("clusters"), strings.Join(lines, "\n"))
}

// nameForCluster returns an unused name for a new cluster. name is the one that the person chose, or "".
func (e *editor) nameForCluster(name string, isALS, staging bool) string {
	production := e.productionClusters()
	switch {
	case isALS:
		name = cmp.Or(name, "als")
	case staging:
		name = "staging"
	case name == "" && len(production) > 0:
		name = production[0].Name // freeName adds a number.
	}
	return e.freeName("clusters", cmp.Or(name, "production"))
}

// linesBeyondDefaults returns the YAML lines that a new cluster of either kind needs in addition to the config's defaults.
// The channel and the time zone are those of the config's first cluster.
func (e *editor) linesBeyondDefaults(keyFile, via string) (lines []string) {
	if keyFile != e.doc.Text(at("defaults", "identity_file")) {
		lines = append(lines, "identity_file: "+yamledit.Scalar(keyFile))
	}
	if !e.hasDefault("known_hosts") {
		lines = append(lines, "known_hosts: "+firstconfig.KnownHostsFile)
	}

	if via != "" {
		lines = append(lines, "via: "+yamledit.List(strings.Split(via, ",")...))
		// The cluster needs no bastion, so it must not inherit the default one.
	} else if e.hasDefault("via") {
		lines = append(lines, `via: ""`)
	}

	if len(e.Config.Clusters) > 0 {
		first := e.Config.Clusters[0]
		if first.Channel != "" && !e.hasDefault("channel") {
			lines = append(lines, "channel: "+first.Channel)
		}
		if first.Zone != "UTC" && !e.hasDefault("zone") {
			lines = append(lines, "zone: "+yamledit.Scalar(first.Zone))
		}
	}

	return lines
}

// linesForHosts returns the YAML lines that only a new cluster of plain hosts has. login and keyFile are those of the cluster.
func (e *editor) linesForHosts(servers []firstconfig.Server, login, keyFile string, staging bool) []string {
	lines := []string{"kind: hosts", "hosts:"}
	for _, s := range servers {
		if s.KeyFile == keyFile {
			s.KeyFile = ""
		}
		lines = append(lines, "  - "+s.Entry(login))
	}

	// Setup only writes `os` into the defaults of a first config. A config that had only ALS clusters gets it here.
	hadOnlyALS := e.Old != nil && !e.Old.HasHosts()
	if hadOnlyALS && !e.hasDefault("os") {
		lines = append(lines, "os: "+defaultOS)
	}

	if staging && e.hasDefault("backup", "sources") { // Staging gets no backups.
		lines = append(lines, "backup: {sources: []}")
	}
	keepsSlack := e.Old != nil && e.Old.HasSlack() && !e.NoSlack
	// With Slack, changes need approvals, but on staging only those that destroy data do.
	if staging && keepsSlack {
		lines = append(lines, "approval: "+stagingApproval)
	}

	return lines
}

// stagingApproval is the section `approval` of a staging cluster: only commands that destroy data need an approval there.
const stagingApproval = "{effects: [destroy]}"

// moveStaging applies --staging to the hosts that the config already had. The named hosts move to staging. With "none", all other staging
// hosts move to production.
func (e *editor) moveStaging() error {
	if e.Staging.Clears {
		for _, cl := range e.stagingClusters() {
			_, others := e.splitByStagingOption(cl)
			if err := e.moveHosts(cl, others); err != nil {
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

	for _, cl := range e.productionClusters() {
		named, _ := e.splitByStagingOption(cl)
		if err := e.moveHosts(cl, named); err != nil {
			return err
		}
	}

	if len(e.Staging.Adds) > 0 && len(e.productionClusters()) == 0 {
		return errors.New("no host would be left to back up. Name fewer hosts")
	}
	return nil
}

// splitByStagingOption divides the hosts of a cluster into those that --staging names, and the others.
func (e *editor) splitByStagingOption(cl config.Cluster) (named, others []string) {
	for _, name := range cl.HostNames() {
		if slices.Contains(e.Staging.Adds, name) {
			named = append(named, name)
		} else {
			others = append(others, name)
		}
	}
	return named, others
}

// moveHosts moves hosts from a production cluster to staging, or from a staging cluster to production.
func (e *editor) moveHosts(from config.Cluster, names []string) error {
	hasOwnKeys := func(b config.Bastion) bool { return b.IdentityFile != "" || b.Identities != nil }
	routeHasOwnKeys := from.Identities != nil || slices.ContainsFunc(from.Bastions, hasOwnKeys)
	var servers []firstconfig.Server
	for _, name := range names {
		h, _ := from.Host(name)
		if h.Identities != nil || routeHasOwnKeys {
			return fmt.Errorf("the way to %s has keys of its own, which setup can't take along. Move its entry in %s", name, firstconfig.ConfigFile)
		}
		servers = append(servers, firstconfig.Server{Name: name, Address: h.Address, User: cmp.Or(h.User, from.User), Via: from.Via,
			Roles: h.Roles, KeyFile: cmp.Or(h.IdentityFile, from.IdentityFile)})
	}

	if err := e.addToClusters(servers, !isStaging(e.Config, from)); err != nil {
		return err
	}

	// A host that may never reboot keeps that rule in its new cluster.
	for _, s := range servers {
		if !slices.Contains(from.OS.NeverReboot, s.Name) {
			continue
		}
		for _, to := range e.Config.Machines().Names(s.ID()) {
			if cl, _ := e.Config.Cluster(to.Cluster); cl.Name != from.Name {
				e.addMissing(e.ownList(cl, "os", "never_reboot"), to.Node)
			}
		}
	}

	if len(names) > 0 && e.Old != nil {
		e.Notes = append(e.Notes, "The settings of @"+from.Name+", such as its health checks, no longer apply to "+prose.List(names)+".")
	}
	return e.removeFromCluster(from.Name, names)
}

// idOf identifies the machine of a plain host.
func idOf(cl config.Cluster, h config.Host) machine.ID { return machine.IDOf(h.Address, cl.Via) }
