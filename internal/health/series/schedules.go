package series

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"time"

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
	hosts           map[string]bool // hosts has the plain hosts that its command chooses. It is nil on ALS.
	backsUp         bool            // backsUp is false for a procedure that produces no file.
	times           timetable.Timetable
	since           time.Time // since is when alsbot first had the schedule with its present command and times.
}

// schedulesOf returns a cluster's scheduled backups and procedures. Other commands often have nothing to do, and their hooks don't
// run then.
func schedulesOf(tx store.Tx, cfg *config.Config, in config.Cluster) (all []schedule, err error) {
	c := model.Cluster{Name: in.Name}
	for _, h := range in.Hosts {
		c.Kind = model.HostsCluster
		c.Nodes = append(c.Nodes, kato.Node{IP: h.Name, Roles: h.Roles})
	}

	var commands model.Catalogue
	for _, p := range cfg.Procedures {
		commands = append(commands, configured.Procedure(p).Operation())
	}

	commands = append(commands, ops.Operations...).For(c.Kind)
	for _, s := range cfg.Schedules {
		if s.Cluster != in.Name {
			continue
		}

		req, refused := grammar.Parse(s.Command, commands)
		times, wrong := timetable.Parse(s.Cron, s.Timezone)
		mayMakeFiles := req.Definition != "" || ops.OperationOn(c.Kind, req).Purpose == model.TakesBackup
		if refused != nil || wrong != nil || req.Dry || !mayMakeFiles {
			continue
		}

		record, _, unread := runs.Schedules.Get(tx, s.Key())
		err = errors.Join(err, unread)
		one := schedule{operation: req.Operation, args: strings.Join(req.Args, " "), times: times,
			since: later(cmp.Or(record.Since, record.Last, time.Now()), record.From)}
		one.backsUp = req.Definition == "" || slices.Contains(Procedures(cfg, in), req.Operation)
		if choice, _ := roll.Choose(req, c); c.IsHosts() { // The config has checked the hosts.
			one.hosts = map[string]bool{}
			for _, host := range choice.Nodes {
				one.hosts[host] = true
			}
		}

		all = append(all, one)
	}

	return all, err
}

func (s schedule) makes(a backups.Archive) bool {
	return a.Operation == s.operation && a.Contents == s.args && (s.hosts == nil || s.hosts[a.Node])
}

// dueBy returns the time from which the series of the backup one is overdue: the earliest time of the schedules that make it.
// A source that they all skip has only the limit.
func dueBy(all []schedule, one backups.Archive, good *backups.Archive, records []backups.Archive, lastRun time.Time,
	limit time.Duration) (due time.Time) {
	for _, s := range all {
		if s.makes(one) {
			due = earlier(due, s.due(good, records, lastRun, limit))
		}
	}

	if !due.IsZero() || one.Source == nil {
		return due
	}

	for _, s := range all {
		switch {
		case !s.backsUp:
		case good != nil:
			return good.At.Add(limit)
		default:
			due = earlier(due, s.since.Add(limit))
		}
	}

	return due
}

// due returns the time from which a series is overdue: its last good backup is older than the limit, and the schedule has had
// its chance. A series without a good backup counts from its first try. One that was never tried is newer than the last run of
// its command.
func (s schedule) due(good *backups.Archive, records []backups.Archive, lastRun time.Time, limit time.Duration) time.Time {
	from := later(s.since, lastRun)
	wait := min(margin, limit)
	if good != nil {
		from = good.At
		wait += good.At.Sub(good.Taken())
	} else if len(records) > 0 {
		return records[0].At.Add(limit)
	}
	return later(from.Add(limit), s.times.Next(from).Add(wait))
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// earlier returns the earlier of two times. A zero a stands for none.
func earlier(a, b time.Time) time.Time {
	if a.IsZero() || b.Before(a) {
		return b
	}
	return a
}
