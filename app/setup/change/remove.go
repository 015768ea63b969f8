package change

import (
	"cmp"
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

// Leaver is a host that has left the config, with the way to log in there once more.
type Leaver struct {
	Name, Cluster string
	Login         executor.Target
	// BastionKeys has the key file for each bastion.
	BastionKeys []string
}

// Target returns the login.
func (l Leaver) Target() executor.Target { return l.Login.Through(l.BastionKeys...) }

func (e *editor) removeHosts() error {
	for _, name := range e.Remove {
		var from []config.Cluster
		machines := map[machine.ID]bool{}
		for _, cl := range e.Config.Clusters {
			if h, isListed := cl.Host(name); isListed && (e.Cluster == "" || len(e.Servers) > 0 || cl.Name == e.Cluster) {
				from = append(from, cl)
				machines[idOf(cl, h)] = true
			}
		}

		switch {
		case len(from) == 0:
			return e.noSuchHost(name)
		case len(machines) > 1:
			return fmt.Errorf("@%s and @%s have different machines with the name %s. Choose one with --name", from[0].Name, from[1].Name, name)
		}

		for _, cl := range from {
			if err := cmp.Or(e.noteLeaver(cl, name), e.takeOut(cl.Name, []string{name})); err != nil {
				return err
			}
		}
	}

	return nil
}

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

func (e *editor) noteLeaver(cl config.Cluster, name string) error {
	t, err := reach.Target(cl, nil, name)
	bastions, _ := t.Bastions() // Load has checked them.
	l := Leaver{Name: name, Cluster: cl.Name, Login: t}
	for _, b := range bastions {
		l.BastionKeys = append(l.BastionKeys, b.IdentityFile)
	}
	e.Leaving = append(e.Leaving, l)
	return err
}

// takeOut removes hosts from a cluster, with what names them there. A cluster goes with its last host.
func (e *editor) takeOut(cluster string, names []string) error {
	for _, name := range names {
		cl, _ := e.Config.Cluster(cluster)
		if len(cl.Hosts) == 1 {
			return e.removeCluster(cl)
		}

		entry := e.entryOf(cl, name)
		if entry == nil {
			return fmt.Errorf("%s is part of a range in %s. Divide the range in %s, so that %[1]s has an entry of its own", name,
				e.pathOf(cl, "hosts"), firstconfig.ConfigFile)
		}

		if configured.HaveSources(cl) {
			e.Notes = append(e.Notes, "The data on "+name+" gets no more backups in @"+cl.Name+". `alsbot backups --all` lists the earlier ones.")
		}

		for k, s := range slices.Backward(cl.Backup.Sources) {
			on := hostsOf(cl, s.Resolved())
			switch {
			case len(s.Resolved().On) == 0:
			case slices.Equal(on, []string{name}):
				e.doc.Delete(e.sourceList(cl).To(k))
			case slices.Contains(s.On, name):
				e.deleteWhere(e.sourceList(cl).To(k, "on"), func(word string) bool { return word == name })
			}
		}

		e.deleteWhere(e.pathOf(cl, "backup", "ignore"), func(entry string) bool { host, _ := coverage.SplitEntry(entry); return host == name })
		e.deleteWhere(e.pathOf(cl, "os", "never_reboot"), func(host string) bool { return host == name })
		e.doc.Delete(entry)
		if err := e.reload(); err != nil {
			return err
		}
	}

	return nil
}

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
			e.setCommand(at("schedules", i), termsOfTest.ReplaceAllString(testedOn.ReplaceAllString(command, "$1"), ""))
			e.Notes = append(e.Notes, "The schedule "+e.doc.Text(at("schedules", i, "name"))+" will install updates that no staging has tried.")
		}
	}

	for _, group := range slices.Sorted(maps.Keys(e.Config.Groups)) {
		e.deleteWhere(at("groups", group), func(member string) bool { return member == cl.Name })
	}

	e.doc.Delete(e.pathOf(cl))
	return e.reload()
}

// termsOfTest matches the flags that mean nothing without --tested-on.
var termsOfTest = regexp.MustCompile(` --tested-for[ =]\S+| --with-untestable`)
