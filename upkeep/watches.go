package upkeep

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/config"
	"alsbot/internal/model"
	"alsbot/internal/present/alert"
	"alsbot/internal/text/prose"
	"alsbot/report"
	"alsbot/runs"
	"alsbot/store"
)

// This file keeps the watches, from which the released checks and metrics know since when a concern has lasted.

// sayAgain is how long alsbot waits before it repeats an event to a webhook.
const sayAgain = 24 * time.Hour

// watch records the concerns that follow from the store, such as old backups and nodes that don't answer. It then follows the problems.
func (u *Upkeep) watch(ctx context.Context, now time.Time) error {
	var bad error
	for _, c := range u.cfg.Clusters {
		bad = errors.Join(bad, u.st.Update(ctx, func(tx store.Tx) error {
			if err := adoptOnce(tx, u.cfg, c); err != nil { // The watches are still those of the earlier release.
				return err
			}
			known, err := report.Read(tx, u.cfg, c, now)
			if known.Unheard == "" { // No running run has a silent node, but a run that somebody gave up on may have one.
				node, bad := unknownStill(tx, c.Name)
				known.Watches = append([]report.Concern{node}, known.Watches...)
				err = errors.Join(err, bad)
			}
			for _, kind := range report.Recorded {
				about := report.Concern{Kind: kind}
				if i := slices.IndexFunc(known.Watches, func(w report.Concern) bool { return w.Kind == kind }); i >= 0 {
					about = known.Watches[i]
				}
				if about, due := known.Alert(about); due {
					err = errors.Join(err, u.observe(tx, c, about, now))
				}
			}
			return errors.Join(err, u.follow(tx, c, nil))
		}))
	}
	return bad
}

// unknownStill returns a concern about a run that somebody gave up on because its node didn't answer, if the node is still silent.
// Without such a run, the concern has no text.
func unknownStill(tx store.Tx, cluster string) (about report.Concern, err error) {
	about.Kind = report.Node
	var bad error
	err = remoteFilesOf.Scan(tx, store.Range{}, func(run string, f remoteFiles) bool {
		if f.Notified || f.Found { // The channel has already been told more about this run.
			return true
		}
		r, _, err := runs.Get(tx, run)
		bad = err
		if r.State == runs.Lost && !r.Unheard.IsZero() && r.Request.Cluster == cluster {
			about.Text = "the node of run " + run + ", which someone gave up on, doesn't answer"
			about.Do = model.Typed("run " + run)
		}
		return bad == nil && about.Text == ""
	})
	return about, errors.Join(err, bad)
}

// observe records a concern. One without a text has ended. Webhooks hear of an overdue backup, of each further one, and of the end.
// Without a daily report, they get a reminder once a day.
func (u *Upkeep) observe(tx store.Tx, c config.Cluster, about report.Concern, now time.Time) error {
	key := c.Name + "/" + about.Kind
	was, known, err := report.Watches.Get(tx, key)
	if err != nil || about.Text == "" && !known {
		return err
	}
	send := func(text string) error {
		if about.Kind != report.Backup {
			return nil
		}
		return runs.Notify(tx, runs.Notification{Cluster: c.Name, Text: text}, alert.Webhooks(u.cfg, config.OnOverdue, c.Name)...)
	}
	if about.Text == "" {
		return errors.Join(send("Solved on @"+c.Name+": no backup is overdue any more."), report.Watches.Delete(tx, key))
	}
	about.Since, about.Told = was.Since, was.Told
	// A concern starts now if it is new, or if a wrong clock has dated it in the future.
	if !known || was.Since.After(now) {
		about.Since = now
	}
	reported, err := u.inDaily(tx, c.Name)
	told := strings.Split(was.Series, "\n")
	if about.Series != "" && slices.ContainsFunc(strings.Split(about.Series, "\n"), func(s string) bool { return !slices.Contains(told, s) }) {
		known = false // A further series is overdue.
	}
	if !known || !reported && !lately(was.Told, now) {
		about.Told = now
		since := ""
		if known {
			since = ", since " + prose.Written(about.Since)
		}
		err = errors.Join(err, send(fmt.Sprintf("@%s: %s%s. Next, type %s.", c.Name, about.Text, since, about.Do)))
	}
	if about == was {
		return err
	}
	return errors.Join(err, report.Watches.Put(tx, key, about))
}

// tellChannel posts a message in a cluster's channel, if the cluster has one. Without Slack, the message goes into the log.
func tellChannel(tx store.Tx, cfg *config.Config, c config.Cluster, row runs.Outgoing) error {
	if c.Channel == "" && cfg.HasSlack() {
		return nil
	}
	row.Kind = runs.TellChannel
	row.Cluster = c.Name
	return runs.Tell(tx, row)
}

// lately reports whether told is less than a day ago. A time in the future comes from a wrong clock, and doesn't count.
func lately(told, now time.Time) bool {
	return !told.After(now.Add(time.Minute)) && now.Sub(told) < sayAgain
}

// inDaily reports whether a scheduled daily report covers a cluster. A paused schedule doesn't count, nor does a report that
// nobody gets.
func (u *Upkeep) inDaily(tx store.Tx, cluster string) (reported bool, err error) {
	delivered := u.cfg.HasSlack() || len(u.cfg.Notified(config.OnDaily, cluster)) > 0
	for _, s := range u.cfg.Schedules {
		if s.Daily() && delivered && u.cfg.ScheduleCovers(s, cluster) {
			known, _, bad := runs.Schedules.Get(tx, s.Name)
			reported = reported || known.Paused == nil
			err = errors.Join(err, bad)
		}
	}
	return reported, err
}
