package change

import (
	"errors"
	"fmt"
	"slices"

	"alsbot/internal/config"
	"alsbot/internal/model/coverage"
	"alsbot/internal/ops/configured"
)

// This file schedules the check and the update of the images of Compose stacks.

const checkImages = "stacks status"

var stackUpdates = routine{name: "stacks", stagingName: "stacks-staging", verb: "update stacks", onHosts: "stacks update",
	testFlags: "--tested-for 2d"}

// ChecksImages reports whether a schedule looks for new images on a cluster.
func ChecksImages(cfg *config.Config, cl config.Cluster) bool {
	return cl.IsHosts() && len(configured.Schedules(cfg, cl, checkImages)) > 0
}

// hostHasStacks reports whether a host has Compose stacks. If this call didn't inspect the host, its sources decide.
func (e *editor) hostHasStacks(cl config.Cluster, host string) bool {
	_, isRequested := e.servers[host]
	_, isSeen := e.Seen[host]
	if !isRequested && !isSeen {
		return len(configured.StackSources(cl, host)) > 0
	}

	return slices.ContainsFunc(e.dataOf(host).Items, func(item coverage.Item) bool { return item.Stack != "" })
}

// withStacks returns those of the clusters that have a host with stacks, or a check for images of their own.
func (e *editor) withStacks(clusters []config.Cluster) (found []config.Cluster) {
	isOwnCheck := func(s configured.Schedule) bool { return s.Group == "" }

	for _, cl := range clusters {
		if !cl.IsHosts() {
			continue
		}

		hasStacks := slices.ContainsFunc(cl.HostNames(), func(host string) bool { return e.hostHasStacks(cl, host) })
		if hasStacks || slices.ContainsFunc(configured.Schedules(e.Config, cl, checkImages), isOwnCheck) {
			found = append(found, cl)
		}
	}
	return found
}

// addImageChecks gives a daily check for new images to each cluster that has none, if this call is about one of its hosts with stacks.
// reportKey is ", report: daily" or "".
func (e *editor) addImageChecks(reportKey string) {
	for _, cl := range slices.Concat(e.productionClusters(), e.stagingClusters()) {
		if ChecksImages(e.Config, cl) || configured.IsReplaced(e.Config, cl, checkImages) {
			continue
		}

		needsCheck := func(host string) bool { return e.concernsStacksOf(cl, host) && e.hostHasStacks(cl, host) }
		if slices.ContainsFunc(cl.HostNames(), needsCheck) {
			e.appendSchedule("images", cl.Name, "40 6 * * *", checkImages, reportKey)
		}
	}
}

// concernsStacksOf reports whether this call may add a check for the stacks of a host. A call with another subject, such as --mail,
// doesn't bring back a schedule that somebody has deleted.
func (e *editor) concernsStacksOf(cl config.Cluster, host string) bool {
	_, isRequested := e.servers[host]
	joinsCluster := (isRequested && e.isNew(host)) || slices.Contains(e.Staging.Adds, host)

	isChosen := e.chosenClusterName() == "" || e.chosenClusterName() == cl.Name
	getsUpdates := isChosen && e.UpdateStacks != nil && *e.UpdateStacks != ""
	if joinsCluster || getsUpdates {
		return true
	}

	return !e.isCautious() && (isRequested || e.IsBare)
}

// setStackUpdates applies --update-stacks: it moves, adds or deletes the schedules that update the stacks of production.
// Without the flag, no cluster of production gets such a schedule, not even a new one. --name limits the change to one cluster.
func (e *editor) setStackUpdates() error {
	if e.UpdateStacks != nil {
		if err := e.checkChosenCluster(stackUpdates); err != nil {
			return err
		}
		if *e.UpdateStacks == "" { // The time is "never".
			e.deleteSchedules(stackUpdates, e.chosenClusters())
			return nil
		}

		if err := e.setStackUpdateTime(*e.UpdateStacks); err != nil {
			return err
		}
		if err := e.reload(); err != nil {
			return err
		}
	}

	// A staging cluster without stacks would test nothing, and so keep every image from production.
	e.testOnStaging(stackUpdates, e.withStacks(e.stagingClusters()))
	return nil
}

// setStackUpdateTime gives each chosen cluster with stacks an update at the time of a cron line.
func (e *editor) setStackUpdateTime(cron string) error {
	clusters := e.chosenClusters()
	if e.chosenClusterName() == "" { // testOnStaging chooses the time for staging.
		clusters = slices.DeleteFunc(clusters, func(cl config.Cluster) bool { return isStaging(e.Config, cl) })
	}

	var existing []configured.Schedule
	for _, cl := range clusters {
		existing = append(existing, stackUpdates.schedules(e.Config, cl)...)
	}
	if err := e.moveSchedules(stackUpdates, existing, cron); err != nil {
		return err
	}

	withStacks := e.withStacks(clusters)
	if len(existing) == 0 && len(withStacks) == 0 {
		return errors.New("setup knows no host with Compose stacks outside of staging. To have it look, name one: `alsbot setup HOST`")
	}

	for _, cl := range withStacks {
		if configured.IsReplaced(e.Config, cl, stackUpdates.onHosts) {
			return fmt.Errorf("a procedure replaces `stacks update` on @%s. Rename it, or write its schedule yourself", cl.Name)
		}
		if len(stackUpdates.schedules(e.Config, cl)) == 0 {
			e.addRoutine(stackUpdates, cl, cron)
		}
	}
	return nil
}
