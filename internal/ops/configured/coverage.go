package configured

import (
	"slices"

	"alsbot/internal/config"
	"alsbot/internal/machine"
	"alsbot/internal/model/coverage"
	"alsbot/internal/model/source"
)

// Terms returns, for each host of a cluster, the rules for finding data that has no backup. They say what the config backs up and ignores
// there, and which directories contain alsbot's own backups. A machine that is in several clusters gets the rules of all these clusters.
func Terms(cfg *config.Config, cluster config.Cluster) map[string]coverage.Terms {
	// First collect the rules for each name of a machine. A shared machine has one name in each of its clusters.
	byName := map[machine.Name]coverage.Terms{}
	for _, c := range withSharing(cfg, cluster) {
		sources := source.IndexOf(Sources(c))
		backupDirs := slices.Concat([]string{c.Backup.Directory}, c.Backup.Fetch, cfg.Store.Snapshots.To)
		for _, host := range c.Hosts {
			terms := coverage.Terms{Own: backupDirs, Ignore: coverage.Patterns(c.Backup.Ignore, host.Name)}
			terms.Sources = sources.On(host.Name, host.Roles)

			repository := source.Source{Repository: c.Backup.Restic.Repository}.RepositoryOn(host.Name)
			if dir := source.LocalRepository(repository); dir != "" {
				terms.Own = append(slices.Clip(backupDirs), dir)
			}

			byName[machine.Name{Cluster: c.Name, Node: host.Name}] = terms
		}
	}

	// Then merge the rules of all names of each host.
	byHost := map[string]coverage.Terms{}
	machines := cfg.Machines()
	for _, host := range machines.Of(cluster.Name) {
		var merged coverage.Terms
		for _, name := range machines.Names(host.ID) {
			merged.Sources = append(merged.Sources, byName[name].Sources...)
			merged.Ignore = append(merged.Ignore, byName[name].Ignore...)
			merged.Own = append(merged.Own, byName[name].Own...)
		}
		byHost[host.Node] = merged
	}

	return byHost
}

// withSharing returns a cluster, followed by the clusters that share a machine with it.
func withSharing(cfg *config.Config, cluster config.Cluster) []config.Cluster {
	clusters := []config.Cluster{cluster}
	for _, name := range cfg.Machines().Sharing(cluster.Name) {
		other, _ := cfg.Cluster(name)
		clusters = append(clusters, other)
	}
	return clusters
}
