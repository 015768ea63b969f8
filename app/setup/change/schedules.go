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
	// reportDaily is the key, in a schedule's flow map, that leaves the schedule's successes to the daily report.
	reportDaily = ", report: daily"
	// askTime is how long before its time a schedule asks for an approval.
	askTime = "24h"
)

// setZone sets the default time zone. Clusters and schedules that name the former zone get the new one too.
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

// appendSchedule adds a schedule for a cluster or a group. If its name is taken, it gets the cluster's name as a suffix. moreKeys is "", or
// further keys as YAML that begins with a comma.
func (e *editor) appendSchedule(name, cluster, cron, command, moreKeys string) {
	name = e.freeName("schedules", name, name+"-"+cluster)
	e.doc.Append(at("schedules"), fmt.Sprintf("{name: %s, cluster: %s, cron: %q, command: %s%s}",
		name, yamledit.Scalar(cluster), cron, command, moreKeys))
}

func (e *editor) setCommand(schedule yamledit.Path, command string) {
	e.doc.Set(schedule.To("command"), yamledit.Scalar(command))
}

// addSchedules adds the usual schedules for the clusters that get their first backups. With the first plain hosts, it adds a daily check
// for updates, and with the first config, the daily report.
func (e *editor) addSchedules() error {
	isFirstConfig := e.Old == nil
	// If there is a daily report, the new schedules leave their successes to it.
	reportKey := ""
	if isFirstConfig || slices.ContainsFunc(e.Config.Schedules, config.Schedule.Daily) {
		reportKey = reportDaily
	}

	for _, cl := range e.clustersToCopy() {
		if !e.hadBackups(cl) {
			e.addBackupSchedules(cl, reportKey)
		}
	}

	hadPlainHosts := !isFirstConfig && e.Old.HasHosts()
	getsFirstPlainHosts := e.Config.HasHosts() && !hadPlainHosts
	if getsFirstPlainHosts && e.pathByName("schedules", "updates") == nil {
		e.appendSchedule("updates", config.GroupAll, "30 6 * * *", "os status", reportKey)
	}
	e.addImageChecks(reportKey)
	if isFirstConfig {
		e.addReport()
	}

	return nil
}

// hadBackups reports whether a cluster already got backups before this change. An ALS cluster did if the old config had it.
// A cluster of plain hosts also needed an entry in backup.sources.
func (e *editor) hadBackups(cl config.Cluster) bool {
	if e.Old == nil {
		return false
	}
	old, isKnown := e.Old.Cluster(cl.Name)
	if !isKnown {
		return false
	}
	return !cl.IsHosts() || configured.HaveSources(old)
}

// addBackupSchedules gives a cluster a nightly backup and a weekly test of it. An ALS cluster also gets a daily check for patches.
// It leaves out what a schedule covers already, such as that of a group. reportKey is ", report: daily" for each new schedule, or "".
func (e *editor) addBackupSchedules(cl config.Cluster, reportKey string) {
	isScheduled := func(operations ...string) bool { return len(configured.Schedules(e.Config, cl, operations...)) > 0 }
	backupKeys := reportKey + ", catch_up: 6h"

	if cl.IsHosts() {
		if !isScheduled("backup") {
			e.appendSchedule("backup", cl.Name, "0 3 * * *", "backup", backupKeys)
		}
		if !isScheduled("backups rehearse") {
			e.appendSchedule("rehearsal", cl.Name, "0 5 * * Sun", "backups rehearse latest", reportKey)
		}
		return
	}

	if !isScheduled("backup", "export cluster") {
		e.appendSchedule("backup", cl.Name, "0 3 * * *", "backup", backupKeys)
	}
	// A rehearsal of ALS would need a cluster that may be wiped, so the copy is only verified.
	if len(cl.Backup.Fetch) > 0 && !isScheduled("backups verify") {
		e.appendSchedule("verify", cl.Name, "0 5 * * Sun", "backups verify latest --copy "+copyKindOf(cl.Backup.Fetch[0]), reportKey)
	}
	if !isScheduled("patch status") {
		e.appendSchedule("patch-check", cl.Name, "15 6 * * *", "patch status", reportKey)
	}
}

// addReport adds the schedule of the daily report, with the time zone and the channel of the first cluster.
func (e *editor) addReport() {
	first := e.Config.Clusters[0]
	channel := ""
	if first.Channel != "" {
		channel = ", channel: " + first.Channel
	}
	e.doc.Append(at("schedules"), fmt.Sprintf(`{name: %s, cron: "0 7 * * *", timezone: %s, command: daily%s}`,
		e.freeName("schedules", "report"), yamledit.Scalar(first.Zone), channel))
}

// routine is a kind of update that setup schedules at a chosen time for production, and every night for staging.
type routine struct {
	// name and stagingName are the names of new schedules. verb says what the schedules do.
	name, stagingName, verb string
	// onHosts and onALS are the commands for the two kinds of cluster.
	onHosts, onALS string
	// testFlags follow --tested-on.
	testFlags string
}

var patching = routine{name: "patching", stagingName: "staging", verb: "patch", onHosts: "os patch", onALS: "patch install",
	testFlags: "--tested-for 2d --with-untestable"}

// command returns the routine's command for a cluster, or "" if that kind of cluster has none.
func (r routine) command(cl config.Cluster) string {
	if cl.IsHosts() {
		return r.onHosts
	}
	return r.onALS
}

// schedules returns the routine's schedules for a whole cluster. It leaves out those that name packages, patches, stacks or nodes.
func (r routine) schedules(cfg *config.Config, cl config.Cluster) (schedules []configured.Schedule) {
	if r.command(cl) == "" {
		return nil
	}

	for _, s := range configured.Schedules(cfg, cl, r.command(cl)) {
		if len(s.Request.Args) == 0 && !s.Request.Has(model.FlagNode) {
			schedules = append(schedules, s)
		}
	}
	return schedules
}

// chosenClusterName returns the one cluster to which --name limits this call, or "". In a call that names servers, --name limits nothing,
// because it names the cluster for those servers.
func (e *editor) chosenClusterName() string {
	if len(e.Servers) > 0 {
		return ""
	}
	return e.Cluster
}

// chosenClusters returns the clusters that --patch, --all and --update-stacks apply to: the one that --name chooses, or else all.
// Scratch clusters, which restore tests may wipe, never count.
func (e *editor) chosenClusters() (clusters []config.Cluster) {
	chosen := e.chosenClusterName()
	for _, cl := range e.Config.Clusters {
		isChosen := chosen == "" || cl.Name == chosen
		if isChosen && !cl.Scratch {
			clusters = append(clusters, cl)
		}
	}
	return clusters
}

// setPatching applies --patch, such as `--patch 'Thu 03:00'`: it moves, adds or deletes the schedules that patch production.
// Also without --patch, new clusters get the time of the existing schedules. --name limits the change to one cluster.
func (e *editor) setPatching() error {
	clusters := e.chosenClusters()
	isOneCluster := e.chosenClusterName() != ""
	changesPatching := e.Patch != nil || e.All != nil
	if changesPatching {
		if err := e.checkChosenCluster(patching); err != nil {
			return err
		}
	}

	if e.Patch != nil && *e.Patch == "" { // The time is "never".
		e.deleteSchedules(patching, clusters)
		return nil
	}

	if !isOneCluster { // testOnStaging chooses the time for staging.
		clusters = slices.DeleteFunc(clusters, func(cl config.Cluster) bool { return isStaging(e.Config, cl) })
	}
	if err := e.setPatchTime(clusters); err != nil {
		return err
	}

	if err := e.reload(); err != nil {
		return err
	}
	e.testOnStaging(patching, e.stagingClusters())
	return nil
}

// checkChosenCluster returns an error if --name chooses no cluster, or one that has the routine from the schedule of a group.
// A change of that schedule would affect the whole group.
func (e *editor) checkChosenCluster(r routine) error {
	if e.chosenClusterName() == "" {
		return nil
	}
	clusters := e.chosenClusters()
	if len(clusters) == 0 {
		return fmt.Errorf("the config has no cluster %q", e.Cluster)
	}

	for _, s := range r.schedules(e.Config, clusters[0]) {
		if s.Group != "" {
			return fmt.Errorf("the schedule %s is for the whole group @%s. Leave --name out, or give @%s a schedule of its own in %s",
				s.Name, s.Group, e.Cluster, firstconfig.ConfigFile)
		}
	}
	return nil
}

// deleteSchedules deletes a routine's schedules of the given clusters.
func (e *editor) deleteSchedules(r routine, clusters []config.Cluster) {
	for _, cl := range clusters {
		for _, s := range r.schedules(e.Config, cl) {
			if path := e.pathByName("schedules", s.Name); path != nil { // The members of a group share a schedule, which may be gone already.
				e.doc.Delete(path)
			}
		}
	}
}

// setPatchTime moves the patch schedules of some clusters to the time of --patch. It adds a schedule for each new cluster, or for all of
// them if none is patched yet. Without --patch, the time is that of the first existing schedule.
func (e *editor) setPatchTime(clusters []config.Cluster) error {
	var existing []configured.Schedule
	for _, cl := range clusters {
		existing = append(existing, patching.schedules(e.Config, cl)...)
	}

	var cron string
	if e.Patch != nil {
		cron = *e.Patch
		if err := e.moveSchedules(patching, existing, cron); err != nil {
			return err
		}
	} else if len(existing) > 0 {
		cron = existing[0].Cron
	}
	if cron == "" {
		return nil
	}

	beginsPatching := len(existing) == 0
	for _, cl := range clusters {
		needsSchedule := beginsPatching || slices.Contains(e.addedClusters, cl.Name)
		if needsSchedule && len(patching.schedules(e.Config, cl)) == 0 {
			e.addRoutine(patching, cl, cron)
		}
	}
	return nil
}

// moveSchedules gives schedules of a routine a new cron line. It refuses schedules that have different times. The nightly schedule on
// staging moves with them, if it still has the time that setup chose.
func (e *editor) moveSchedules(r routine, schedules []configured.Schedule, cron string) error {
	var names []string
	for _, s := range schedules {
		names = prose.Unique(append(names, s.Name))
	}

	haveDifferentTimes := slices.ContainsFunc(schedules, func(s configured.Schedule) bool {
		return !strings.EqualFold(s.Cron, schedules[0].Cron)
	})
	if haveDifferentTimes {
		return fmt.Errorf("the schedules %s %s at different times. Choose a cluster with --name, or change their cron lines in %s",
			prose.List(names), r.verb, firstconfig.ConfigFile)
	}

	for _, s := range schedules {
		if strings.EqualFold(s.Cron, cron) {
			continue
		}

		e.setInSchedule(s.Name, "cron", strconv.Quote(cron))
		// With --tested-on, the schedule only installs updates that the named staging cluster has tried.
		staging, isTested := e.Config.Cluster(s.Request.Flag(model.FlagTestedOn))
		if !isTested {
			continue
		}

		for _, nightly := range r.schedules(e.Config, staging) {
			if nightly.Cron == eachNightBefore(s.Cron) {
				e.setInSchedule(nightly.Name, "cron", strconv.Quote(eachNightBefore(cron)))
			}
		}
	}

	return nil
}

// setInSchedule sets a key of the schedule with the given name. If only variables define that schedule, the edit ends up as refused.
func (e *editor) setInSchedule(name, key, value string) {
	path := e.pathByName("schedules", name)
	if path == nil {
		path = at("schedules", len(e.doc.List(at("schedules")))) // The document refuses an edit of an element that it doesn't have.
	}
	e.doc.Set(path.To(key), value)
}

// addRoutine adds a routine's schedule for a cluster. If production needs approvals in Slack, the schedule asks for one beforehand.
func (e *editor) addRoutine(r routine, cl config.Cluster, cron string) {
	moreKeys := reportDaily
	needsApproval := e.Config.HasSlack() && len(e.Config.ApprovalOf(cl.Name).Effects) > 0
	if needsApproval && !isStaging(e.Config, cl) {
		moreKeys = ", ask: " + askTime
	}
	e.appendSchedule(r.name, cl.Name, cron, r.command(cl), moreKeys)
}

// testOnStaging arranges that staging hosts try updates before production gets them. It adds --tested-on with the first staging cluster to
// the routine's schedule of production, if that cluster or the schedule is new. The schedule of a group of clusters stays as it is.
// If it changed a schedule, or if any staging cluster is new, each staging cluster without such a schedule gets a nightly one.
func (e *editor) testOnStaging(r routine, stagingClusters []config.Cluster) {
	if len(stagingClusters) == 0 {
		return
	}

	isAdded := func(cl config.Cluster) bool { return slices.Contains(e.addedClusters, cl.Name) }
	firstStaging := stagingClusters[0]
	hasNewStaging := slices.ContainsFunc(stagingClusters, isAdded)

	productionCron := ""
	for _, cl := range e.productionClusters() {
		for _, s := range r.schedules(e.Config, cl) {
			isNewSchedule := e.Old == nil || e.Old.ScheduleIndex(s.Name) < 0
			isNewPair := isNewSchedule || isAdded(firstStaging)
			getsTest := isNewPair && s.Group == "" && !s.Request.Has(model.FlagTestedOn)
			if getsTest {
				command := s.Command + " --tested-on " + firstStaging.Name + " " + r.testFlags
				e.setInSchedule(s.Name, "command", yamledit.Scalar(command))
			}
			if getsTest || hasNewStaging {
				productionCron = cmp.Or(productionCron, s.Cron)
			}
		}
	}
	// Production has no such schedule, or nothing is new, so staging needs no further schedule.
	if productionCron == "" {
		return
	}

	for _, cl := range stagingClusters {
		if len(r.schedules(e.Config, cl)) == 0 {
			e.appendSchedule(r.stagingName, cl.Name, eachNightBefore(productionCron), r.command(cl), reportDaily)
		}
	}
}

// eachNightBefore returns a cron line for every day, two hours before the time of another line. Updates that were two nights on staging
// have then been there for two full days. For a line without a single hour, it returns 01:00.
func eachNightBefore(cron string) string {
	if fields := strings.Fields(cron); len(fields) == 5 {
		if hour, err := strconv.Atoi(fields[1]); err == nil {
			return fmt.Sprintf("%s %d * * *", fields[0], (hour+22)%24)
		}
	}
	return "0 1 * * *"
}

var flagAll = regexp.MustCompile(` --all( |$)`)

// installsAll reports whether a schedule's command has the flag --all.
func installsAll(s configured.Schedule) bool { return flagAll.MatchString(s.Command) }

// setAll applies --all, which chooses between all updates and the security updates, to the schedules that patch plain hosts.
// Without --all, only the schedule of a new staging cluster changes: it installs all updates if any other schedule does.
func (e *editor) setAll() error {
	var schedules []configured.Schedule
	for _, cl := range e.chosenClusters() {
		if cl.IsHosts() {
			schedules = append(schedules, patching.schedules(e.Config, cl)...)
		}
	}

	if e.All == nil {
		anyInstallsAll := slices.ContainsFunc(schedules, installsAll)
		for _, s := range schedules {
			cl, _ := e.Config.Cluster(s.Cluster)
			if slices.Contains(e.addedClusters, cl.Name) && isStaging(e.Config, cl) {
				e.setAllFlag(s, anyInstallsAll)
			}
		}
		return nil
	}

	if *e.All && len(schedules) == 0 {
		return errors.New("--all is for the schedules that patch plain hosts, and there is none. Add --patch 'Thu 03:00'")
	}
	for _, s := range schedules {
		e.setAllFlag(s, *e.All)
	}
	return nil
}

// setAllFlag adds --all to a schedule's command, or removes it.
func (e *editor) setAllFlag(s configured.Schedule, isOn bool) {
	switch {
	case isOn && !installsAll(s):
		e.setInSchedule(s.Name, "command", yamledit.Scalar(s.Command+" --all"))
	case !isOn && installsAll(s):
		e.setInSchedule(s.Name, "command", yamledit.Scalar(flagAll.ReplaceAllString(s.Command, "$1")))
	}
}

// scheduleToPing returns the name of the schedule whose runs ping an outside monitor, such as healthchecks.io. That is the one that setup
// chose earlier, or else the first that takes backups, or else the first that checks for updates. It returns "" if there is none.
func (e *editor) scheduleToPing() string {
	for _, s := range e.Config.Schedules {
		if e.doc.Text(e.pathByName("schedules", s.Name).To("ping")) == "file:"+firstconfig.OfPing {
			return s.Name
		}
	}

	for _, operations := range [][]string{{"backup", "export cluster"}, {"os status", "patch status"}} {
		for _, cl := range e.Config.Clusters {
			if schedules := configured.Schedules(e.Config, cl, operations...); len(schedules) > 0 {
				return schedules[0].Name
			}
		}
	}

	return ""
}

// setPing applies --ping: it makes one schedule ping an outside monitor, such as healthchecks.io, which notices if alsbot dies.
// An empty URL, from `--ping none`, removes the monitor.
func (e *editor) setPing() error {
	if e.Ping == nil {
		return nil
	}

	name := e.scheduleToPing()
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
