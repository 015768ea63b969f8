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

// Outcome is what the running service reports at the end of setup.
type Outcome struct {
	Backups []Backup
	// Next contains the next run of each schedule, the earliest first.
	Next []Scheduled
	// Restores contains a restore command for each host of the call that lacks all its data.
	Restores []string
}

// Backup is the newest good backup of one series, such as a database on a host. At is zero if there is none.
type Backup struct {
	Name, Host string // Host is "" for a whole cluster.
	At         time.Time
	// IsGood is true if the backup is verified, and nothing is wrong with it. Copies counts its copies,
	// and Locations how many it should have.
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

// readOutcome asks the running service for the state of the backups, and works out what runs next. known names the hosts of the call that
// had backups before, and so may need a restore.
func (root Root) readOutcome(ctx context.Context, known []string) (outcome Outcome, err error) {
	cfg, err := Load()
	if err != nil {
		return outcome, err
	}

	for _, cl := range clustersWithBackups(cfg) {
		backups, err := readBackups(ctx, root.Connect(cfg), cl)
		if err != nil {
			return outcome, err
		}
		restores, err := restoresForRebuiltHosts(ctx, root.Connect(cfg), cl, known)
		if err != nil {
			return outcome, err
		}

		outcome.Backups = append(outcome.Backups, backups...)
		outcome.Restores = append(outcome.Restores, restores...)
	}

	for _, s := range cfg.Schedules {
		times, err := timetable.Parse(s.Cron, s.Timezone)
		if err != nil { // `alsbot check` has reported the wrong cron line.
			continue
		}

		command, _, _ := strings.Cut(s.Command, " --")
		outcome.Next = append(outcome.Next, Scheduled{At: times.Next(time.Now()), Command: command, Cluster: s.Cluster, Asks: s.Ask > 0})
	}

	slices.SortStableFunc(outcome.Next, func(a, b Scheduled) int { return a.At.Compare(b.At) })
	return outcome, nil
}

// readBackups asks the service for the newest good backup of each thing that a cluster backs up (a series), such as a database on a host.
// For a cluster without any, it returns one Backup that isn't good, so that the cluster isn't taken for complete.
func readBackups(ctx context.Context, bot Bot, cl config.Cluster) (backups []Backup, err error) {
	var state report.Cluster
	if err := bot.Ask(ctx, http.MethodGet, "/watch?cluster="+url.QueryEscape(cl.Name), &state); err != nil {
		return nil, err
	}

	overview := state.BackupOverview(time.Now())
	faults := []series.Fault{series.Failed, series.Suspect, series.Unloadable, series.OutOfReach, series.Overdue, series.Incomplete}
	for _, s := range overview.Series {
		backup := Backup{Name: s.Name, Host: s.Host, Copies: s.Copies(), Locations: len(cl.Backup.Fetch)}
		// Good is the newest good backup, or nil if there is none.
		if s.Good != nil {
			hasFault := slices.ContainsFunc(faults, func(f series.Fault) bool { return overview.Has(s, f) })
			backup.IsGood = !hasFault
			backup.At = s.Good.At
		}
		backups = append(backups, backup)
	}

	if len(backups) == 0 {
		return []Backup{{Name: "@" + cl.Name}}, nil
	}
	return backups, nil
}

// IsComplete reports whether all backups are good, and have all their copies.
func (o Outcome) IsComplete() bool {
	return !slices.ContainsFunc(o.Backups, func(b Backup) bool { return !b.IsComplete() })
}
