package service

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/config/timetable"
	"alsbot/internal/health/report"
	"alsbot/internal/health/series"
)

// Outcome is what the running service reports at the end.
type Outcome struct {
	Backups []Backup
	// Next has each schedule, the earliest first.
	Next []Scheduled
	// Restores has a command for each host of the call that lacks all its data.
	Restores []string
}

// Backup is the newest backup of one thing.
type Backup struct {
	Name, Host string // Host is "" for a whole cluster.
	At         time.Time
	// IsGood is true if the backup is verified, and nothing is wrong with it. Copies and Locations count what it has, and should have.
	IsGood            bool
	Copies, Locations int
}

// IsComplete reports whether the backup is good, and has all its copies.
func (b Backup) IsComplete() bool { return b.IsGood && b.Copies >= b.Locations }

// Scheduled is the next time of a schedule.
type Scheduled struct {
	At               time.Time
	Command, Cluster string
	Asks             bool
}

func (root Root) readOutcome(ctx context.Context, known []string) (o Outcome, err error) {
	cfg, err := Load()
	if err != nil {
		return o, err
	}

	for _, cl := range withBackups(cfg) {
		found, err := readBackups(ctx, root.Connect(cfg), cl)
		if err != nil {
			return o, err
		}
		restores, err := rebuiltAmong(ctx, root.Connect(cfg), cl, known)
		if err != nil {
			return o, err
		}
		o.Backups, o.Restores = append(o.Backups, found...), append(o.Restores, restores...)
	}

	for _, s := range cfg.Schedules {
		if times, err := timetable.Parse(s.Cron, s.Timezone); err == nil { // The check has reported a wrong line.
			command, _, _ := strings.Cut(s.Command, " --")
			o.Next = append(o.Next, Scheduled{times.Next(time.Now()), command, s.Cluster, s.Ask > 0})
		}
	}

	slices.SortStableFunc(o.Next, func(a, b Scheduled) int { return a.At.Compare(b.At) })
	return o, nil
}

// readBackups returns one element at least, so that a cluster without any backup isn't taken for complete.
func readBackups(ctx context.Context, bot Bot, cl config.Cluster) (all []Backup, err error) {
	var seen report.Cluster
	if err := bot.Ask(ctx, http.MethodGet, "/watch?cluster="+url.QueryEscape(cl.Name), &seen); err != nil {
		return nil, err
	}

	standing := seen.Standing(time.Now())
	faults := []series.Fault{series.Failed, series.Suspect, series.Unloadable, series.OutOfReach, series.Overdue, series.Incomplete}
	for _, s := range standing.Series {
		b := Backup{Name: s.Name, Host: s.Host, Copies: s.Copies(), Locations: len(cl.Backup.Fetch)}
		b.IsGood = s.Good != nil && !slices.ContainsFunc(faults, func(f series.Fault) bool { return standing.Has(s, f) })
		if s.Good != nil {
			b.At = s.Good.At
		}
		all = append(all, b)
	}

	if len(all) == 0 {
		return []Backup{{Name: "@" + cl.Name}}, nil
	}
	return all, nil
}

// IsComplete reports whether each backup is.
func (o Outcome) IsComplete() bool {
	return !slices.ContainsFunc(o.Backups, func(b Backup) bool { return !b.IsComplete() })
}
