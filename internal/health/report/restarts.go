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

// addRestartRisks marks the pending restarts and reboots (items) of plain hosts that would repeat a failure.
// For example, a service didn't come back with a new version on one host, and another host still has to restart it with that version.
func addRestartRisks(tx store.Tx, cfg *config.Config, in config.Cluster, machines machine.Cluster, items []machine.ShownItem) error {
	if !in.IsHosts() || !slices.ContainsFunc(items, machine.ShownItem.IsOldService) {
		return nil
	}

	failures, err := readRestartFailures(tx, cfg, in)
	if err != nil {
		return err
	}
	if len(failures.restarts) == 0 {
		return nil
	}

	for i, item := range items {
		if item.IsOldService() || item.Kind == machine.NeedsReboot {
			failures.markRisk(&items[i], machines[item.Node])
		}
	}
	return nil
}

// restartFailures describes the restarts that failed after an update, on any cluster.
type restartFailures struct {
	restarts []baseline.FailedRestart
	// held contains the versions that are held back as suspect.
	held []string
	// installedByOthers contains those of the held versions that somebody other than alsbot installed.
	installedByOthers []string
}

// readRestartFailures reads which services failed to restart after an update, and with which versions, in all clusters.
// It omits the configured clusters that the viewers of the cluster in may not see.
func readRestartFailures(tx store.Tx, cfg *config.Config, in config.Cluster) (failures restartFailures, err error) {
	suspectsByCluster, err := machinestore.Suspects(tx)
	if err != nil {
		return restartFailures{}, err
	}

	for _, cluster := range slices.Sorted(maps.Keys(suspectsByCluster)) {
		_, isConfigured := cfg.Cluster(cluster)
		for _, suspect := range suspectsByCluster[cluster] {
			hostLabel := suspect.FailedHost
			switch {
			case cluster == in.Name: // The host's name is enough.
			case !isConfigured:
				hostLabel = "a machine of another cluster"
			case audience.OfCluster(cfg, in.Name).MaySee(cluster):
				hostLabel += " of @" + cluster
			default:
				continue
			}

			failures.restarts = append(failures.restarts, failedhost.FailedRestarts(suspect, in.Name, hostLabel)...)
			failures.held = append(failures.held, suspect.Subjects...)
			// The versions were installed before the run that failed, which only restarted services with them.
			if suspect.IsAboutOldCode() {
				failures.installedByOthers = append(failures.installedByOthers, suspect.Subjects...)
			}
		}
	}

	return failures, nil
}

// markRisk marks a host's pending restart or reboot (item) as risky, if a service already failed to restart with a version
// that this host may have. It records the first such failure, and the packages whose offered versions may correct it.
// state is the record of the item's host.
func (f restartFailures) markRisk(item *machine.ShownItem, state machine.State) {
	offered := state.Updates.Offers.Versions()

	// If the host wasn't read since somebody else's update failed, it may have that version, unless the version was still on offer.
	mayHave := func(version string) bool {
		if slices.Contains(state.Processes.Lacks, version) || slices.Contains(offered, version) {
			return false
		}
		return slices.Contains(f.installedByOthers, version) || slices.Contains(state.Updates.Suspects, version)
	}

	risks := failedhost.RestartRisksOf(f.restarts, state.Processes.Old, mayHave)
	if len(risks) == 0 {
		return
	}

	item.RestartRisk = &risks[0]
	item.Corrected = failedhost.Corrections(risks[0].Versions(), offered, f.held)

	isSecurityUpdate := func(name string) bool { return slices.Contains(state.Updates.Packages, name) }
	if !slices.ContainsFunc(item.Corrected, isSecurityUpdate) {
		item.Schedule = "" // A schedule may install only security updates.
	}
}
