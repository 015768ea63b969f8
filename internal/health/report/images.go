package report

import (
	"slices"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/config/timetable"
	"alsbot/internal/health/forecast"
	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/ops/configured"
	"alsbot/internal/ops/stacks"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/runs"
)

// This file hands the stored readings of Compose stacks to package forecast. It asks no host and no registry.

// addImages works out what becomes of a cluster's images. If its hosts were never asked for their stacks, it reads nothing more.
func (rd *scheduledChangeReader) addImages(in config.Cluster, c *Cluster) {
	var hosts []model.HostImages
	hasReading := false
	for _, host := range c.answeringHosts() {
		reading := c.machines[host].Images

		// The outage of a host is a problem of its own, and gives the host no stacks.
		isSilent := slices.ContainsFunc(c.stored.CheckResults, func(r machine.CheckResult) bool {
			return r.What == machine.Silent && r.Host == host
		})
		if isSilent && len(reading.Services) == 0 {
			continue
		}

		hosts = append(hosts, model.HostImages{Host: host, ImageReading: reading})
		hasReading = hasReading || len(reading.Services) > 0 || reading.Unknown != ""
	}

	if hasReading {
		c.Images = forecast.JudgeImages(rd.readImages(in, hosts), rd.now.In(in.Now().Location()))
	}
}

// readImages completes the readings of a cluster's hosts with the holds, the schedules and the open requests.
func (rd *scheduledChangeReader) readImages(in config.Cluster, hosts []model.HostImages) forecast.ImageCluster {
	holds, err := machinestore.ImageHolds(rd.tx)
	rd.noteError(err)

	in.Windows = rd.cfg.WindowsOf(in.Name)
	return forecast.ImageCluster{
		Name:    in.Name,
		Hosts:   hosts,
		Holds:   holds,
		Updates: rd.readChanges(in, stacks.Update.Name),
		Renewal: rd.renewalFunc(in),
		Staging: rd.readStagingImages,
	}
}

// readStagingImages returns what is known of the images of a cluster that --tested-on names. It reads each cluster only once.
func (rd *scheduledChangeReader) readStagingImages(name string) forecast.ImageCluster {
	if cached, isRead := rd.stagingImages[name]; isRead {
		return cached
	}

	in, _ := rd.cfg.Cluster(name)
	states, err := machinestore.States(rd.tx, in.Name)
	rd.noteError(err)

	var hosts []model.HostImages
	for _, host := range in.HostNames() {
		hosts = append(hosts, model.HostImages{Host: host, ImageReading: states[host].Images})
	}

	rd.stagingImages[name] = rd.readImages(in, hosts)
	return rd.stagingImages[name]
}

// renewalFunc returns the function for forecast.ImageCluster.Renewal. A paused schedule counts, because its readings grow old too.
func (rd *scheduledChangeReader) renewalFunc(in config.Cluster) func(host, stack string, after time.Time) time.Time {
	type renewer struct {
		configured.Schedule
		hosts map[string]bool
		times timetable.Timetable
		since time.Time
	}

	var renewers []renewer
	for _, s := range configured.Schedules(rd.cfg, in, stacks.Status.Name, stacks.Update.Name) {
		times, err := timetable.Parse(s.Cron, s.Timezone)
		if err != nil {
			rd.noteError(err)
			continue
		}

		record, _, err := runs.Schedules.Get(rd.tx, s.Key())
		rd.noteError(err)
		renewers = append(renewers, renewer{s, setOf(s.Hosts(in)), times, record.Since})
	}

	return func(host, stack string, after time.Time) (first time.Time) {
		for _, r := range renewers {
			readsStack := stack == "" || len(r.Request.Args) == 0 || slices.Contains(r.Request.Args, stack)
			if !r.hosts[host] || !readsStack {
				continue
			}

			// A schedule that asks for approval reads the images when it asks, which is before its time.
			next := r.times.Next(latest(after, r.since).Add(r.Ask + planningTime))
			if first.IsZero() || next.Before(first) {
				first = next
			}
		}
		return first
	}
}
