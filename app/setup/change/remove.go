package change

import (
	"fmt"
	"maps"
	"regexp"
	"slices"

	"alsbot/app/setup/firstconfig"
	"alsbot/executor"
	"alsbot/internal/config"
	"alsbot/internal/machine"
	"alsbot/internal/model/coverage"
	"alsbot/internal/ops/configured"
	"alsbot/internal/text/prose"
	"alsbot/jobs/reach"
)

// This file takes hosts out of the config.

// Leaver is a host that left the config, with the login that setup needs to clean it up.
type Leaver struct {
	Name, Cluster string
	Login         executor.Target
	// BastionKeys contains the key file for each bastion.
	BastionKeys []string
}

// Target returns the login, with the keys for its bastions.
func (l Leaver) Target() executor.Target { return l.Login.Through(l.BastionKeys...) }

// removeHosts applies --remove: it takes each named host out of its clusters. It notes the host in Result.Leaving, so that setup can later
// remove alsbot's key there.
func (e *editor) removeHosts() error {
	// chosen is the cluster that --name limits the removal to, or "" for all clusters.
	chosen := e.chosenClusterName()
	for _, name := range e.Remove {
		var clusters []config.Cluster
		machines := map[machine.ID]bool{}
		for _, cl := range e.Config.Clusters {
			if chosen != "" && cl.Name != chosen {
				continue
			}
			if h, isListed := cl.Host(name); isListed {
				clusters = append(clusters, cl)
				machines[idOf(cl, h)] = true
			}
		}

		switch {
		case len(clusters) == 0:
			return e.noSuchHost(name)
		case len(machines) > 1:
			return fmt.Errorf("@%s and @%s have different machines with the name %s. Choose one with --name",
				clusters[0].Name, clusters[1].Name, name)
		}

		for _, cl := range clusters {
			if err := e.noteLeaver(cl, name); err != nil {
				return err
			}
			if err := e.removeFromCluster(cl.Name, []string{name}); err != nil {
				return err
			}
		}
	}

	return nil
}

// noSuchHost returns the error for a name in --remove that is no plain host of the config.
func (e *editor) noSuchHost(name string) error {
	var known []string
	for _, cl := range e.Config.Clusters {
		if cl.Name == name && !cl.IsHosts() {
			return fmt.Errorf("@%s is an ALS cluster, and --remove is for plain hosts. Delete the cluster and its schedules in %s", name,
				firstconfig.ConfigFile)
		}
		if e.Cluster == "" || cl.Name == e.Cluster {
			known = append(known, cl.HostNames()...)
		}
	}

	return fmt.Errorf("the config has no host %q. It has: %s", name, prose.ListOrNone(prose.Unique(known)))
}

// noteLeaver adds a host to Result.Leaving, with the login that the config still has for it.
func (e *editor) noteLeaver(cl config.Cluster, name string) error {
	target, err := reach.Target(cl, nil, name)
	if err != nil {
		return err
	}

	leaver := Leaver{Name: name, Cluster: cl.Name, Login: target}
	bastions, _ := target.Bastions() // Load checked them.
	for _, bastion := range bastions {
		leaver.BastionKeys = append(leaver.BastionKeys, bastion.IdentityFile)
	}

	e.Leaving = append(e.Leaving, leaver)
	return nil
}

// removeFromCluster removes hosts from a cluster, and from the cluster's settings that name them. The last host takes its cluster along.
func (e *editor) removeFromCluster(cluster string, names []string) error {
	for _, name := range names {
		cl, _ := e.Config.Cluster(cluster)
		if len(cl.Hosts) == 1 {
			return e.removeCluster(cl)
		}

		entry := e.entryOf(cl, name)
		// The host has no entry of its own in the list of hosts.
		if entry == nil {
			return fmt.Errorf("%s is part of a range in %s. Divide the range in %s, so that %[1]s has an entry of its own", name,
				e.pathOf(cl, "hosts"), firstconfig.ConfigFile)
		}

		if configured.HaveSources(cl) {
			e.Notes = append(e.Notes, "The data on "+name+" gets no more backups in @"+cl.Name+". `alsbot backups --all` lists the earlier ones.")
		}

		e.removeMentions(cl, name)
		e.doc.Delete(entry)
		if err := e.reload(); err != nil {
			return err
		}
	}

	return nil
}

// removeMentions removes a host from its cluster's sources, backup.ignore and os.never_reboot. A source for that host alone is deleted.
func (e *editor) removeMentions(cl config.Cluster, name string) {
	isHost := func(word string) bool { return word == name }
	for i, s := range slices.Backward(cl.Backup.Sources) {
		switch {
		case len(s.Resolved().On) == 0: // The source is for all hosts.
		case slices.Equal(hostsOf(cl, s.Resolved()), []string{name}):
			e.doc.Delete(e.sourceList(cl).To(i))
		case slices.Contains(s.On, name):
			e.deleteWhere(e.sourceList(cl).To(i, "on"), isHost)
		}
	}

	e.deleteWhere(e.pathOf(cl, "backup", "ignore"), func(entry string) bool {
		host, _ := coverage.SplitEntry(entry)
		return host == name
	})
	e.deleteWhere(e.pathOf(cl, "os", "never_reboot"), isHost)
}

// removeCluster removes a cluster with its schedules, and takes it out of the groups. A schedule that tested its updates on the cluster
// stops doing so. The config's last cluster can't be removed.
func (e *editor) removeCluster(cl config.Cluster) error {
	if len(e.Config.Clusters) == 1 {
		return fmt.Errorf("%s is alsbot's last host, and a config needs one. Add its successor first: `alsbot setup HOST`. "+
			"To stop using alsbot, see docs/reference/installation.md#remove-alsbot", cl.Hosts[0].Name)
	}

	e.Notes = append(e.Notes, "@"+cl.Name+" has no host left, so it goes with its schedules. "+
		"Its copies stay, but `backups` no longer lists them.")

	testedOn := regexp.MustCompile(` --tested-on[ =]@?` + regexp.QuoteMeta(cl.Name) + `( |$)`)
	for i := range slices.Backward(e.doc.List(at("schedules"))) {
		command := e.doc.Text(at("schedules", i, "command"))
		if e.doc.Text(at("schedules", i, "cluster")) == cl.Name {
			e.doc.Delete(at("schedules", i))
		} else if testedOn.MatchString(command) {
			command = testedOn.ReplaceAllString(command, "$1")
			command = testedOnOptions.ReplaceAllString(command, "")
			e.setCommand(at("schedules", i), command)
			e.Notes = append(e.Notes, "The schedule "+e.doc.Text(at("schedules", i, "name"))+" will install updates that no staging has tried.")
		}
	}

	for _, group := range slices.Sorted(maps.Keys(e.Config.Groups)) {
		e.deleteWhere(at("groups", group), func(member string) bool { return member == cl.Name })
	}

	e.doc.Delete(e.pathOf(cl))
	return e.reload()
}

// testedOnOptions matches the flags that mean nothing without --tested-on.
var testedOnOptions = regexp.MustCompile(` --tested-for[ =]\S+| --with-untestable`)
