// Package dailyrun gathers and sends the daily report, which package daily words.
// The report is a run without a plan or steps: it reads each cluster that its requester may
// see once, and takes the rest from the store.
package dailyrun

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"alsbot/internal/config"
	"alsbot/internal/health/daily"
	"alsbot/internal/health/forecast"
	"alsbot/internal/health/report"
	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/planning/probe"
	"alsbot/internal/records/problemstore"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/jobs/access"
	"alsbot/jobs/driver"
	"alsbot/jobs/planner"
	"alsbot/jobs/queue"
	"alsbot/jobs/reach"
	"alsbot/jobs/reader"
	"alsbot/jobs/surveyor"
	"alsbot/store"
)

const (
	readLimit        = 30 * time.Second // the time for reading all clusters together
	clustersAtOnce   = 24
	maxInlineDetails = 5000 // bytes of details in the answer itself
)

// Reporter writes the daily report.
type Reporter struct {
	Config   *config.Config
	Store    store.Store
	Ledger   *runs.Ledger
	Commands model.Catalogue
	Rights   *access.Rights
	Queues   *queue.Manager
	Reader   *reader.Reader
	Prober   *reach.Prober
	Surveyor surveyor.Surveyor
}

// Write makes the daily report and ends its run.
func (rp *Reporter) Write(ctx context.Context, d *driver.Driver, r runs.Run) error {
	seen, err := rp.clustersOf(ctx, r)
	if err != nil {
		return planner.FailRun(ctx, rp.Ledger, r.ID, err)
	}

	began := time.Now().UTC().Round(0)
	day, ours, err := rp.recorded(ctx, r, seen)
	if err != nil {
		return err
	}

	probing, stop := d.CancelOnDecision(ctx, rp.Ledger, r)
	limited, cancel := context.WithTimeout(probing, readLimit)
	g := errgroup.Group{}
	g.SetLimit(clustersAtOnce)
	silent := make([][]string, len(seen))
	for i := range seen {
		g.Go(func() error {
			silent[i] = rp.readCluster(limited, r, &day.Clusters[i], ours[seen[i].Name], day.From)
			return nil
		})
	}

	_ = g.Wait() // Failed reads are listed in the report.
	cancel()
	err = rp.survey(ctx, probing, day, silent)
	interrupted := probing.Err() != nil
	stop()
	if interrupted {
		return nil
	}
	if err != nil {
		return err
	}
	if err := rp.addHealth(ctx, seen, &day, began); err != nil {
		return err
	}

	verdict := day.Verdict()
	if verdict.Data.Night, err = json.Marshal(day.Figures()); err != nil {
		return fmt.Errorf("writing the daily report: %w", err)
	}

	details := day.Text()
	var whole []runs.StepRecord
	verdict.Whole = (r.Private || r.By.Source == runs.FromLocal) && len(details) < maxInlineDetails
	if verdict.Whole {
		verdict.Report = details
	} else if whole, err = rp.storeDetails(ctx, r.ID, details); err != nil {
		return err
	}

	notified, err := rp.notificationsOf(ctx, r, seen, day)
	if err != nil {
		return err
	}

	_, err = rp.Ledger.Transition(ctx, r.ID, runs.System, func(tx store.Tx, r *runs.Run) error {
		if r.State != runs.Planned {
			return runs.ErrUnchanged
		}
		r.State = runs.Succeeded
		r.Started = began
		r.Verdict = &verdict
		r.Next = verdict.Next
		r.Steps = whole
		return errors.Join(notePromises(tx, day), notified.add(tx))
	})

	return err
}

// notePromises records the days that a report names for the fixes that wait.
func notePromises(tx store.Tx, day daily.Report) (err error) {
	for _, c := range day.Clusters {
		isInDoubt := c.Forecast != nil && c.Health(day.To).List.Facts.UpdatesUnknown
		err = errors.Join(err, problemstore.PutPromises(tx, c.Name, forecast.Promises(c.Forecast, isInDoubt)))
	}
	return err
}

// survey looks for data without a backup. It follows the reads, so that it takes none of their time.
// silent has the hosts of each cluster that those reads couldn't reach.
func (rp *Reporter) survey(ctx, probing context.Context, day daily.Report, silent [][]string) error {
	g := errgroup.Group{}
	g.SetLimit(clustersAtOnce)
	for i, c := range day.Clusters {
		g.Go(func() error { return rp.Surveyor.Survey(ctx, probing, c.Name, day.To, silent[i]) })
	}
	return g.Wait()
}

// clustersOf returns the clusters that a report covers. The report on a group has only the run's members, because they decide who
// may read it.
func (rp *Reporter) clustersOf(ctx context.Context, r runs.Run) (access.Clusters, error) {
	seen, err := rp.Rights.Meant(ctx, r.By, r.Request)
	return slices.DeleteFunc(seen, func(c config.Cluster) bool {
		return r.OnGroup() && !slices.ContainsFunc(r.Members, func(m runs.Member) bool { return m.Cluster == c.Name })
	}), err
}

// storeDetails stores the details of the report as the run's output, which is posted in the thread.
func (rp *Reporter) storeDetails(ctx context.Context, run, text string) ([]runs.StepRecord, error) {
	id := run + "-1"
	now := time.Now().UTC().Round(0)
	done := 0
	step := model.Step{Key: "report", Name: "write the report", Node: model.Here, Repeatable: true}
	return []runs.StepRecord{{Step: step, ID: id, Blob: id, Size: int64(len(text)), Exit: &done, Started: now, Ended: now}},
		rp.Store.WriteBlob(ctx, id, 0, []byte(text))
}

// addHealth completes the report from the store, where the reads have recorded what they found. Another run may have read a cluster
// in the meantime.
func (rp *Reporter) addHealth(ctx context.Context, seen access.Clusters, day *daily.Report, began time.Time) error {
	return rp.Store.View(ctx, func(tx store.Tx) (err error) {
		all, err := report.ReadAll(tx, rp.Config, seen, day.To)
		if err != nil {
			return err
		}

		for i := range seen {
			c := &day.Clusters[i]
			c.Cluster = all[i]
			own := c.Roles
			c.Roles, c.Patches = c.SeenSince(began)
			if own != nil && c.Roles != nil && own.At.Equal(c.Roles.At) { // The store doesn't keep which hosts have passed.
				c.Roles = own
			}
		}

		return nil
	})
}

// commandsFor returns the reads that the report makes on a cluster. `os status` isn't among them, because apt takes too long.
func commandsFor(c config.Cluster) []string {
	if c.IsHosts() {
		return []string{"status"}
	}
	return []string{"status", "patch status", "maintenance status", "history", "backups"}
}

// reading is the result of one of the commands.
type reading struct {
	verdict model.Verdict
	history daily.Day // what noteOthers has found
	silent  []string  // the nodes that are unreachable
	err     error
	final   bool // the error says that the core is unreachable or the time is up, which holds for all reads of the cluster
}

// readCluster reads the state of a cluster into c. It lists failed reads in c.Unread, and returns the nodes that are unreachable.
func (rp *Reporter) readCluster(ctx context.Context, r runs.Run, c *daily.Day, ours []report.Ran, since time.Time) (silent []string) {
	explained := false
	in, _ := rp.Config.Cluster(c.Name)
	commands := commandsFor(in)
	for i, one := range rp.readTogether(ctx, r, c.Name, commands, ours, since) {
		silent = append(silent, one.silent...)
		if one.err != nil {
			if !explained || !one.final {
				why, _ := reach.Explain(one.err)
				c.Unread = append(c.Unread, fmt.Sprintf("`%s` couldn't be read: %s", commands[i], why))
			}
			explained = explained || one.final
			continue
		}

		v := one.verdict
		c.Unread = append(c.Unread, one.history.Unread...)
		c.Others = append(c.Others, one.history.Others...)
		c.Roles = cmp.Or(c.Roles, v.Data.Roles)
		c.Maintenance = cmp.Or(c.Maintenance, v.Data.Maintenance)
		if why := v.Data.Unseen; why != "" && !explained {
			c.Unread = append(c.Unread, "its last verified backup can't be seen: "+why)
		}

		// A warning of `status` is listed here unless the cluster's health has its cause: roles that are down, or an open item.
		isDown := v.Data.Roles != nil && v.Data.Roles.Down > 0
		if commands[i] == "status" && v.Concern && !isDown && len(v.Data.OpenItems) == 0 {
			c.Unread = append(c.Unread, strings.TrimSuffix(v.Summary, "."))
		}
	}

	return silent
}

// readTogether runs all commands on a cluster at once, and returns their results in the order of the commands.
func (rp *Reporter) readTogether(ctx context.Context, r runs.Run, cluster string, commands []string, ours []report.Ran,
	since time.Time) []reading {
	all := make([]reading, len(commands))
	var g errgroup.Group
	for i, command := range commands {
		g.Go(func() error {
			got, err := rp.Reader.Read(ctx, r, model.Request{Operation: command, Cluster: cluster})
			v := got.Verdict
			if err == nil && command == "history" && v.Table != nil { // Without a table, the history is empty or in an unknown layout.
				all[i].history.Name = cluster
				err = rp.noteOthers(ctx, &all[i].history, got.Results[0].Output, ours, since)
			}

			all[i].verdict = v
			all[i].silent = got.Results.Unreached()
			all[i].err = err
			all[i].final = ctx.Err() != nil || errors.As(err, new(*reach.UnreachableError))
			return nil
		})
	}

	_ = g.Wait() // Each reading has its own error.
	return all
}

const (
	clockLimit  = 5 * time.Second  // how long a node may take to tell its time
	clocksApart = 10 * time.Minute // the difference from which the report calls a clock wrong
)

// noteOthers adds to c the commands in kato's history that alsbot doesn't seem to have sent.
func (rp *Reporter) noteOthers(ctx context.Context, c *daily.Day, history []byte, ours []report.Ran, since time.Time) error {
	all, err := kato.ReadHistory(history)
	if err != nil {
		return err
	}

	// Ignoring clock differences gives the most candidates.
	some := report.ByOthers(all, ours, since, func(string) time.Duration { return 0 })
	if len(some) == 0 {
		return nil
	}

	clocks := []model.Step{probe.Clock(model.Core)}
	for _, a := range some {
		if a.Node != "" && !slices.ContainsFunc(clocks, func(s model.Step) bool { return s.Node == a.Node }) {
			clocks = append(clocks, probe.Clock(a.Node))
		}
	}

	for i := range clocks {
		clocks[i].Limit = clockLimit
	}

	seen, _ := rp.Prober.Probe(ctx, model.Cluster{Name: c.Name}, clocks) // An unreadable clock counts as correct.
	off := map[string]time.Duration{}
	now := time.Now()
	for _, clock := range clocks {
		if at := probe.ReadClock(seen, clock.Node); !at.IsZero() {
			off[clock.Node] = at.Sub(now).Abs()
		}
		if off[clock.Node] > clocksApart {
			c.Unread = append(c.Unread,
				fmt.Sprintf("the clock of %s is %s off", clock.Node, prose.Duration(off[clock.Node].Round(time.Minute))))
		}
	}

	apart := func(node string) time.Duration { return max(off[model.Core], off[node]) } // The core or the node may have dated the entry.
	c.Others = report.ByOthers(all, ours, since, apart)
	return nil
}
