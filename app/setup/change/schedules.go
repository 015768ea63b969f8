package change

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"alsbot/app/setup/firstconfig"
	"alsbot/app/setup/yamledit"
	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/ops/configured"
	"alsbot/internal/text/prose"
)

// This file adds and changes schedules.

const (
	quietly = ", report: daily"
	askTime = "24h"
)

func (e *editor) setZone() error {
	if e.Zone == "" {
		return nil
	}

	former := e.Config.Clusters[0].Zone
	e.doc.Set(at("defaults", "zone"), yamledit.Scalar(e.Zone))
	for list, key := range map[string]string{"clusters": "zone", "schedules": "timezone"} {
		for i := range e.doc.List(at(list)) {
			if e.doc.Text(at(list, i, key)) == former {
				e.doc.Set(at(list, i, key), yamledit.Scalar(e.Zone))
			}
		}
	}

	return nil
}

func (e *editor) schedule(name, cluster, cron, command, more string) {
	e.doc.Append(at("schedules"), fmt.Sprintf("{name: %s, cluster: %s, cron: %q, command: %s%s}",
		e.freeName("schedules", name, name+"-"+cluster), yamledit.Scalar(cluster), cron, command, more))
}

func (e *editor) setCommand(schedule yamledit.Path, command string) {
	e.doc.Set(schedule.To("command"), yamledit.Scalar(command))
}

// addSchedules gives the clusters that get their first backups the usual routine, unless a schedule of a group covers them.
func (e *editor) addSchedules() error {
	how := quietly
	if e.Old != nil && !slices.ContainsFunc(e.Config.Schedules, config.Schedule.Daily) {
		how = ""
	}

	need := func(cl config.Cluster, name, cron, command, more string, operations ...string) {
		if len(configured.Schedules(e.Config, cl, operations...)) == 0 {
			e.schedule(name, cl.Name, cron, command, how+more)
		}
	}

	for _, cl := range e.clustersToCopy() {
		if e.Old != nil {
			if old, isKnown := e.Old.Cluster(cl.Name); isKnown && (!cl.IsHosts() || configured.HaveSources(old)) {
				continue
			}
		}

		if cl.IsHosts() {
			need(cl, "backup", "0 3 * * *", "backup", ", catch_up: 6h", "backup")
			need(cl, "rehearsal", "0 5 * * Sun", "backups rehearse latest", "", "backups rehearse")
			continue
		}

		need(cl, "backup", "0 3 * * *", "backup", ", catch_up: 6h", "backup", "export cluster")
		if len(cl.Backup.Fetch) > 0 { // A rehearsal would need a cluster that may be wiped.
			need(cl, "verify", "0 5 * * Sun", "backups verify latest --copy "+copyKindOf(cl.Backup.Fetch[0]), "", "backups verify")
		}

		need(cl, "patch-check", "15 6 * * *", "patch status", "", "patch status")
	}

	if e.Config.HasHosts() && (e.Old == nil || !e.Old.HasHosts()) && e.pathByName("schedules", "updates") == nil {
		e.schedule("updates", config.GroupAll, "30 6 * * *", "os status", how)
	}
	if e.Old == nil {
		e.addReport()
	}

	return nil
}

func (e *editor) addReport() {
	first := e.Config.Clusters[0]
	channel := ""
	if first.Channel != "" {
		channel = ", channel: " + first.Channel
	}
	e.doc.Append(at("schedules"), fmt.Sprintf(`{name: %s, cron: "0 7 * * *", timezone: %s, command: daily%s}`,
		e.freeName("schedules", "report"), yamledit.Scalar(first.Zone), channel))
}

func patchCommand(cl config.Cluster) string {
	if cl.IsHosts() {
		return "os patch"
	}
	return "patch install"
}

// patchSchedules returns the schedules that patch a whole cluster.
func patchSchedules(cfg *config.Config, cl config.Cluster) []configured.Schedule {
	return slices.DeleteFunc(configured.Schedules(cfg, cl, patchCommand(cl)), func(s configured.Schedule) bool {
		return len(s.Request.Args) > 0 || s.Request.Has(model.FlagNode)
	})
}

// chosen returns the clusters that --patch and --all are about. Without hosts, --name chooses one.
func (e *editor) chosen() (clusters []config.Cluster, isOne bool) {
	isOne = e.Cluster != "" && len(e.Servers) == 0
	return slices.DeleteFunc(slices.Clone(e.Config.Clusters), func(cl config.Cluster) bool {
		return cl.Scratch || isOne && cl.Name != e.Cluster
	}), isOne
}

// setPatching moves the time at which production is patched, and gives new clusters that time.
func (e *editor) setPatching() error {
	clusters, isOne := e.chosen()
	if isOne && (e.Patch != nil || e.All != nil) {
		if len(clusters) == 0 {
			return fmt.Errorf("the config has no cluster %q", e.Cluster)
		}
		for _, s := range patchSchedules(e.Config, clusters[0]) {
			if s.Group != "" {
				return fmt.Errorf("the schedule %s is for the whole group @%s. Leave --name out, or give @%s a schedule of its own in %s",
					s.Name, s.Group, e.Cluster, firstconfig.ConfigFile)
			}
		}
	}

	if e.Patch != nil && *e.Patch == "" {
		for _, cl := range clusters {
			for _, s := range patchSchedules(e.Config, cl) {
				if path := e.pathByName("schedules", s.Name); path != nil { // The members of a group share their schedule.
					e.doc.Delete(path)
				}
			}
		}
		return nil
	}

	if !isOne {
		clusters = slices.DeleteFunc(clusters, func(cl config.Cluster) bool { return isStaging(e.Config, cl) })
	}

	var existing []configured.Schedule
	for _, cl := range clusters {
		existing = append(existing, patchSchedules(e.Config, cl)...)
	}

	var cron string
	if len(existing) > 0 {
		cron = existing[0].Cron
	}

	if e.Patch != nil {
		cron = *e.Patch
		if err := e.movePatchSchedules(existing, cron); err != nil {
			return err
		}
	}

	for _, cl := range clusters {
		isDue := slices.Contains(e.addedClusters, cl.Name) || e.Patch != nil && len(existing) == 0
		if cron != "" && isDue && len(patchSchedules(e.Config, cl)) == 0 {
			e.addPatchSchedule(cl, cron)
		}
	}

	return cmp.Or(e.reload(), e.testOnStaging())
}

// movePatchSchedules gives schedules a new time. The night on staging moves with them, if it has the time that setup would choose.
func (e *editor) movePatchSchedules(all []configured.Schedule, cron string) error {
	var names []string
	for _, s := range all {
		names = prose.Unique(append(names, s.Name))
	}

	if slices.ContainsFunc(all, func(s configured.Schedule) bool { return !strings.EqualFold(s.Cron, all[0].Cron) }) {
		return fmt.Errorf("the schedules %s patch at different times. Choose a cluster with --name, or change their cron lines in %s",
			prose.List(names), firstconfig.ConfigFile)
	}

	for _, s := range all {
		if strings.EqualFold(s.Cron, cron) {
			continue
		}

		e.setInSchedule(s.Name, "cron", strconv.Quote(cron))
		if staging, isTested := e.Config.Cluster(s.Request.Flag(model.FlagTestedOn)); isTested {
			for _, night := range patchSchedules(e.Config, staging) {
				if night.Cron == eachNightBefore(s.Cron) {
					e.setInSchedule(night.Name, "cron", strconv.Quote(eachNightBefore(cron)))
				}
			}
		}
	}

	return nil
}

// setInSchedule sets a key of the schedule with a name. For a schedule that only variables define, the edit is refused.
func (e *editor) setInSchedule(name, key, value string) {
	path := e.pathByName("schedules", name)
	if path == nil {
		path = at("schedules", len(e.doc.List(at("schedules"))))
	}
	e.doc.Set(path.To(key), value)
}

func (e *editor) addPatchSchedule(cl config.Cluster, cron string) {
	how := quietly
	if e.Config.HasSlack() && len(e.Config.ApprovalOf(cl.Name).Effects) > 0 && !isStaging(e.Config, cl) {
		how = ", ask: " + askTime
	}
	e.schedule("patching", cl.Name, cron, patchCommand(cl), how)
}

// testOnStaging makes production wait for staging, if either the staging cluster or production's schedule is new.
func (e *editor) testOnStaging() error {
	all := e.plainClusters(true)
	if len(all) == 0 {
		return nil
	}

	cron := ""
	for _, cl := range e.plainClusters(false) {
		for _, s := range patchSchedules(e.Config, cl) {
			isNew := e.Old == nil || e.Old.ScheduleIndex(s.Name) < 0 || slices.Contains(e.addedClusters, all[0].Name)
			if isNew && s.Group == "" && !s.Request.Has(model.FlagTestedOn) {
				e.setInSchedule(s.Name, "command", yamledit.Scalar(s.Command+" --tested-on "+all[0].Name+" --tested-for 2d --with-untestable"))
				cron = cmp.Or(cron, s.Cron)
			} else if slices.ContainsFunc(all, func(cl config.Cluster) bool { return slices.Contains(e.addedClusters, cl.Name) }) {
				cron = cmp.Or(cron, s.Cron)
			}
		}
	}

	for _, cl := range all {
		if cron != "" && len(patchSchedules(e.Config, cl)) == 0 {
			e.schedule("staging", cl.Name, eachNightBefore(cron), "os patch", quietly)
		}
	}

	return nil
}

// eachNightBefore returns the cron line for two hours before another one, on every day. Two nights on staging then make full two days.
func eachNightBefore(cron string) string {
	if fields := strings.Fields(cron); len(fields) == 5 {
		if hour, err := strconv.Atoi(fields[1]); err == nil {
			return fmt.Sprintf("%s %d * * *", fields[0], (hour+22)%24)
		}
	}
	return "0 1 * * *"
}

var flagAll = regexp.MustCompile(` --all( |$)`)

// setAll chooses between all updates and the security updates. Staging that is new follows the schedules that it tests for.
func (e *editor) setAll() error {
	clusters, _ := e.chosen()
	var all []configured.Schedule
	for _, cl := range clusters {
		if cl.IsHosts() {
			all = append(all, patchSchedules(e.Config, cl)...)
		}
	}

	hasAll := func(s configured.Schedule) bool { return flagAll.MatchString(s.Command) }
	wantsAll := slices.ContainsFunc(all, hasAll)
	if e.All != nil {
		wantsAll = *e.All
	} else {
		all = slices.DeleteFunc(all, func(s configured.Schedule) bool {
			cl, _ := e.Config.Cluster(s.Cluster)
			return !slices.Contains(e.addedClusters, cl.Name) || !isStaging(e.Config, cl)
		})
	}

	if e.All != nil && wantsAll && len(all) == 0 {
		return errors.New("--all is for the schedules that patch plain hosts, and there is none. Add --patch 'Thu 03:00'")
	}

	for _, s := range all {
		if wantsAll && !hasAll(s) {
			e.setInSchedule(s.Name, "command", yamledit.Scalar(s.Command+" --all"))
		} else if !wantsAll && hasAll(s) {
			e.setInSchedule(s.Name, "command", yamledit.Scalar(flagAll.ReplaceAllString(s.Command, "$1")))
		}
	}

	return nil
}

// pinged returns the schedule that has a monitor, or else the first one that takes backups. Without either, it has no name.
func (e *editor) pinged() string {
	for _, s := range e.Config.Schedules {
		if e.doc.Text(e.pathByName("schedules", s.Name).To("ping")) == "file:"+firstconfig.OfPing {
			return s.Name
		}
	}

	for _, operations := range [][]string{{"backup", "export cluster"}, {"os status", "patch status"}} {
		for _, cl := range e.Config.Clusters {
			if found := configured.Schedules(e.Config, cl, operations...); len(found) > 0 {
				return found[0].Name
			}
		}
	}

	return ""
}

func (e *editor) setPing() error {
	if e.Ping == nil {
		return nil
	}

	name := e.pinged()
	path := e.pathByName("schedules", name)
	switch {
	case path == nil && e.Ping.URL != "":
		return errors.New("no schedule takes backups or checks for updates, so none could ping. Set `ping` in one of your schedules")
	case path == nil:
		return nil
	case e.Ping.URL == "":
		e.doc.Delete(path.To("ping"))
	default:
		e.setSecret(path.To("ping"), firstconfig.OfPing, e.Ping.URL)
		s := e.Config.Schedules[e.Config.ScheduleIndex(name)]
		e.Notes = append(e.Notes, fmt.Sprintf("The schedule %s pings the monitor, so have that expect the cron line %q in %s. "+
			"setup sends no test, because the monitor would count it for a run.", name, s.Cron, s.Timezone))
	}

	if e.Ping.IsPrivate {
		e.doc.Set(path.To("ping_private"), "true")
		e.Notes = append(e.Notes, "The monitor has an address of your own network, which ping_private allows.")
	} else {
		e.doc.Delete(path.To("ping_private"))
	}

	return nil
}
