package configured

import (
	"slices"

	"alsbot/internal/config"
	"alsbot/internal/machine"
	"alsbot/internal/model/coverage"
	"alsbot/internal/model/source"
)

// Terms returns what the config says of the data on each host of a cluster. A machine that is in several clusters has the sources
// of them all.
func Terms(cfg *config.Config, in config.Cluster) map[string]coverage.Terms {
	byName := map[machine.Name]coverage.Terms{}
	for _, c := range withSharing(cfg, in) {
		sources := Sources(c)
		own := slices.Concat([]string{c.Backup.Directory}, c.Backup.Fetch, cfg.Store.Snapshots.To)
		for _, h := range c.Hosts {
			t := coverage.Terms{Own: own, Ignore: coverage.Patterns(c.Backup.Ignore, h.Name)}
			t.Sources = slices.DeleteFunc(slices.Clone(sources), func(s source.Source) bool { return !s.IsOn(h.Name, h.Roles) })
			if dir := source.LocalRepository(source.Source{Repository: c.Backup.Restic.Repository}.RepositoryOn(h.Name)); dir != "" {
				t.Own = append(slices.Clip(own), dir)
			}
			byName[machine.Name{Cluster: c.Name, Node: h.Name}] = t
		}
	}

	all := map[string]coverage.Terms{}
	machines := cfg.Machines()
	for _, host := range machines.Of(in.Name) {
		var t coverage.Terms
		for _, name := range machines.Names(host.ID) {
			t.Sources = append(t.Sources, byName[name].Sources...)
			t.Ignore = append(t.Ignore, byName[name].Ignore...)
			t.Own = append(t.Own, byName[name].Own...)
		}
		all[host.Node] = t
	}

	return all
}

// withSharing returns a cluster and those that share a machine with it.
func withSharing(cfg *config.Config, in config.Cluster) []config.Cluster {
	all := []config.Cluster{in}
	for _, name := range cfg.Machines().Sharing(in.Name) {
		other, _ := cfg.Cluster(name)
		all = append(all, other)
	}
	return all
}
