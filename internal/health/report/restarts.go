package report

import (
	"maps"
	"slices"

	"alsbot/internal/config"
	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/patch/failedhost"
	"alsbot/internal/present/audience"
	"alsbot/internal/records/machinestore"
	"alsbot/store"
)

// addRestartRisks marks the old code and the reboots of the hosts on which a restart would repeat one that has failed.
// If a host wasn't read since somebody else's update has failed, it may have that version unless it was still offered it.
func addRestartRisks(tx store.Tx, cfg *config.Config, in config.Cluster, machines machine.Cluster, items []machine.ShownItem) error {
	if !in.IsHosts() || !slices.ContainsFunc(items, machine.ShownItem.IsOldService) {
		return nil
	}

	all, err := machinestore.Suspects(tx)
	var failed []baseline.FailedRestart
	var held, ofOthers []string
	for _, cluster := range slices.Sorted(maps.Keys(all)) {
		_, isConfigured := cfg.Cluster(cluster)
		for _, c := range all[cluster] {
			failedHost := c.FailedHost
			switch {
			case cluster == in.Name:
			case !isConfigured:
				failedHost = "a machine of another cluster"
			case audience.OfCluster(cfg, in.Name).MaySee(cluster):
				failedHost += " of @" + cluster
			default:
				continue
			}

			failed, held = append(failed, failedhost.FailedRestarts(c, in.Name, failedHost)...), append(held, c.Subjects...)
			if c.IsAboutOldCode() {
				ofOthers = append(ofOthers, c.Subjects...)
			}
		}
	}

	for i, item := range items {
		if len(failed) == 0 || !item.IsOldService() && item.Kind != machine.NeedsReboot {
			continue
		}

		s := machines[item.Node]
		offered := s.Updates.Offers.Versions()
		risks := failedhost.RestartRisksOf(failed, s.Processes.Old, func(version string) bool {
			lacks := slices.Contains(s.Processes.Lacks, version) || slices.Contains(offered, version)
			return !lacks && (slices.Contains(ofOthers, version) || slices.Contains(s.Updates.Suspects, version))
		})

		if len(risks) > 0 {
			items[i].RestartRisk = &risks[0]
			items[i].Corrected = failedhost.Corrections(risks[0].Versions(), offered, held)
			if !slices.ContainsFunc(items[i].Corrected, func(name string) bool { return slices.Contains(s.Updates.Packages, name) }) {
				items[i].Schedule = "" // A schedule may install only security updates.
			}
		}
	}

	return err
}
