package series

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/config"
	"alsbot/internal/config/timetable"
	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/ops"
	"alsbot/internal/ops/configured"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/patch/roll"
	"alsbot/internal/runs"
	"alsbot/store"
)

// margin is how much longer than the last one a scheduled backup may take. The default of backup.max_age allows as much.
const margin = 2 * time.Hour

// schedule is a schedule whose runs make backups, paused or not.
type schedule struct {
	operation, args string
	of              string          // of is the value of --of, or "".
	hosts           map[string]bool // hosts contains the plain hosts that the schedule's command chooses. It is nil on ALS.
	backsUp         bool            // backsUp is false for a procedure that produces no file.
	times           timetable.Timetable
	since           time.Time // since is when alsbot first had the schedule with its present command and times.
}

// schedulesOf returns a cluster's scheduled backups and procedures. It omits other commands although their hooks may produce files,
// because those commands often have nothing to do, and their hooks don't run then.
func schedulesOf(tx store.Tx, cfg *config.Config, in config.Cluster) (schedules []schedule, err error) {
	cluster := model.Cluster{Name: in.Name}
	for _, host := range in.Hosts {
		cluster.Kind = model.HostsCluster
		cluster.Nodes = append(cluster.Nodes, kato.Node{IP: host.Name, Roles: host.Roles})
	}
	commands := commandsFor(cfg, cluster)

	for _, s := range cfg.Schedules {
		if s.Cluster != in.Name {
			continue
		}

		// A schedule that can't be parsed never runs, so it makes no backups.
		req, err := grammar.Parse(s.Command, commands)
		if err != nil {
			continue
		}
		times, err := timetable.Parse(s.Cron, s.Timezone)
		if err != nil {
			continue
		}

		isProcedure := req.Definition != ""
		mayMakeFiles := isProcedure || ops.OperationOn(cluster.Kind, req).Purpose == model.TakesBackup
		if req.Dry || !mayMakeFiles {
			continue
		}

		record, _, err := runs.Schedules.Get(tx, s.Key())
		if err != nil {
			return nil, err
		}

		// A backup can't be expected from before alsbot had the schedule with its present times and command.
		countsFrom := cmp.Or(record.Since, record.Last, time.Now())
		schedules = append(schedules, schedule{
			operation: req.Operation,
			args:      strings.Join(req.Args, " "),
			of:        req.Flag(archives.FlagOf),
			hosts:     chosenHosts(req, cluster),
			backsUp:   !isProcedure || slices.Contains(Procedures(cfg, in), req.Operation),
			times:     times,
			since:     later(countsFrom, record.From),
		})
	}

	return schedules, nil
}

// commandsFor returns the commands that a cluster's schedules may use: the config's procedures, and alsbot's own operations.
func commandsFor(cfg *config.Config, cluster model.Cluster) model.Catalogue {
	var commands model.Catalogue
	for _, procedure := range cfg.Procedures {
		commands = append(commands, configured.Procedure(procedure).Operation())
	}
	commands = append(commands, ops.Operations...)
	return commands.For(cluster.Kind)
}

// chosenHosts returns the set of plain hosts that a scheduled request works on. It returns nil for ALS.
func chosenHosts(req model.Request, cluster model.Cluster) map[string]bool {
	if !cluster.IsHosts() {
		return nil
	}

	choice, _ := roll.Choose(req, cluster) // Loading the config already checked the hosts.
	hosts := map[string]bool{}
	for _, host := range choice.Nodes {
		hosts[host] = true
	}
	return hosts
}

// makes reports whether the schedule makes backups like the given one: with the same command and arguments, on the same host.
func (s schedule) makes(backup backups.Archive) bool {
	isSameCommand := backup.Operation == s.operation && backup.Contents == s.args
	coversHost := s.hosts == nil || s.hosts[backup.Node]
	return isSameCommand && coversHost && archives.IsOf(backup, s.of)
}

// overdueFrom returns the time from which the backup of one thing, such as a database, is overdue. That is the earliest due time
// of the schedules that back it up. It returns the zero time if nobody expects a new backup.
// sample is any backup of that thing, or a made-up record for one. good is its last good backup or nil, and records contains all of them.
// lastRun is when its command last made any backup, and limit is backup.max_age.
func overdueFrom(schedules []schedule, sample backups.Archive, good *backups.Archive, records []backups.Archive, lastRun time.Time,
	limit time.Duration) (due time.Time) {
	for _, s := range schedules {
		if s.makes(sample) {
			due = earlier(due, s.due(good, records, lastRun, limit))
		}
	}
	// Source is nil for the file of a procedure or hook. Without a schedule, nobody expects a new one.
	if !due.IsZero() || sample.Source == nil {
		return due
	}

	// All schedules skip this source. If the cluster has scheduled backups at all, the source is still due by the limit.
	for _, s := range schedules {
		if !s.backsUp {
			continue
		}
		if good != nil {
			return good.At.Add(limit)
		}
		due = earlier(due, s.since.Add(limit))
	}

	return due
}

// due returns the time from which this schedule's backup of one thing, such as a database, is overdue. For that, the last good backup
// has to be older than limit, and the next run must have had time to end. good is that backup or nil, and records contains all attempts.
// lastRun is when the schedule's command last made any backup.
func (s schedule) due(good *backups.Archive, records []backups.Archive, lastRun time.Time, limit time.Duration) time.Time {
	if good == nil && len(records) > 0 { // Without a good backup, the limit counts from the first attempt.
		return records[0].At.Add(limit)
	}

	from := later(s.since, lastRun) // Something that was never tried, such as a new database, appeared after the command's last run.
	runTime := min(margin, limit)
	if good != nil {
		from = good.At
		runTime += good.At.Sub(good.Taken())
	}
	return later(from.Add(limit), s.times.Next(from).Add(runTime))
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// earlier returns the earlier of two times. If a is the zero time, it stands for no time at all, and the result is b.
func earlier(a, b time.Time) time.Time {
	if a.IsZero() || b.Before(a) {
		return b
	}
	return a
}
