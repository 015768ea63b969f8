// Package dailyrun gathers the facts for the daily report and sends it. Package daily writes its text.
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

// Write makes the daily report from the store and from a fresh check of each cluster. It ends the report's run with that result, and
// queues the report for the config's notify targets.
func (rp *Reporter) Write(ctx context.Context, d *driver.Driver, r runs.Run) error {
	clusters, err := rp.clustersOf(ctx, r)
	if err != nil {
		return planner.FailRun(ctx, rp.Ledger, r.ID, err)
	}

	began := time.Now().UTC().Round(0)
	day, ourCommands, err := rp.readRecords(ctx, r, clusters)
	if err != nil {
		return err
	}

	probing, stop := d.CancelOnDecision(ctx, rp.Ledger, r)
	silent := rp.readClusters(probing, r, clusters, day, ourCommands)
	err = rp.survey(ctx, probing, day, silent)
	interrupted := probing.Err() != nil
	stop()
	if interrupted {
		return nil
	}
	if err != nil {
		return err
	}
	if err := rp.addHealth(ctx, clusters, &day, began); err != nil {
		return err
	}

	verdict := day.Verdict()
	if verdict.Data.Night, err = json.Marshal(day.Figures()); err != nil {
		return fmt.Errorf("writing the daily report: %w", err)
	}

	details := day.Text()
	var steps []runs.StepRecord
	// Short details go into the answer itself if only the requester sees it. Otherwise they become the run's output.
	answerIsPrivate := r.Private || r.By.Source == runs.FromLocal
	verdict.Whole = answerIsPrivate && len(details) < maxInlineDetails
	if verdict.Whole {
		verdict.Report = details
	} else if steps, err = rp.storeDetails(ctx, r.ID, details); err != nil {
		return err
	}

	notifications, err := rp.notificationsOf(ctx, r, clusters, day)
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
		r.Steps = steps

		if err := notePromises(tx, day); err != nil {
			return err
		}
		return notifications.add(tx)
	})

	return err
}

// readClusters reads the state of the clusters into day.Clusters, which is in the same order, within readLimit. It returns the
// unreachable hosts of each cluster. ourCommands contains what alsbot itself sent to each cluster.
func (rp *Reporter) readClusters(ctx context.Context, r runs.Run, clusters access.Clusters, day daily.Report,
	ourCommands map[string][]report.Ran) (silent [][]string) {
	ctx, cancel := context.WithTimeout(ctx, readLimit)
	defer cancel()

	var g errgroup.Group
	g.SetLimit(clustersAtOnce)
	silent = make([][]string, len(clusters))
	for i, c := range clusters {
		g.Go(func() error {
			silent[i] = rp.readCluster(ctx, r, &day.Clusters[i], ourCommands[c.Name], day.From)
			return nil
		})
	}

	_ = g.Wait() // Failed reads are listed in the report.
	return silent
}

// notePromises records the day that a daily report named for the installation of each waiting fix. So alsbot can notice later that a
// fix is overdue.
func notePromises(tx store.Tx, day daily.Report) error {
	for _, c := range day.Clusters {
		updatesUnknown := c.Forecast != nil && c.Health(day.To).List.Facts.UpdatesUnknown
		if err := problemstore.PutPromises(tx, c.Name, forecast.Promises(c.Forecast, updatesUnknown)); err != nil {
			return err
		}
	}
	return nil
}

// survey searches the clusters for data without a backup. It runs after the report has checked the clusters, so that it takes none of that
// time. silent contains the hosts of each cluster that those checks couldn't reach. The context probing also ends if the run is cancelled.
func (rp *Reporter) survey(ctx, probing context.Context, day daily.Report, silent [][]string) error {
	g := errgroup.Group{}
	g.SetLimit(clustersAtOnce)
	for i, c := range day.Clusters {
		g.Go(func() error { return rp.Surveyor.Survey(ctx, probing, c.Name, day.To, silent[i]) })
	}
	return g.Wait()
}

// clustersOf returns the clusters that a daily report covers. A report on a group of clusters covers only the members that its run
// recorded, because those clusters decide who may read the report.
func (rp *Reporter) clustersOf(ctx context.Context, r runs.Run) (access.Clusters, error) {
	clusters, err := rp.Rights.Meant(ctx, r.By, r.Request)
	if err != nil {
		return nil, err
	}
	if !r.OnGroup() {
		return clusters, nil
	}

	isMember := map[string]bool{}
	for _, member := range r.Members {
		isMember[member.Cluster] = true
	}
	return slices.DeleteFunc(clusters, func(c config.Cluster) bool { return !isMember[c.Name] }), nil
}

// storeDetails stores the details of the report as the run's output, which is posted in the thread. Output belongs to a step, so it
// returns the record of a step that never ran.
func (rp *Reporter) storeDetails(ctx context.Context, runID, text string) ([]runs.StepRecord, error) {
	id := runID + "-1"
	now := time.Now().UTC().Round(0)
	if err := rp.Store.WriteBlob(ctx, id, 0, []byte(text)); err != nil {
		return nil, err
	}

	exitCode := 0
	step := model.Step{Key: "report", Name: "write the report", Node: model.Here, Repeatable: true}
	return []runs.StepRecord{{Step: step, ID: id, Blob: id, Size: int64(len(text)), Exit: &exitCode, Started: now, Ended: now}}, nil
}

// addHealth adds the stored state of each cluster to a daily report, after the report's own commands, such as `status`, have updated it.
// Another run may have read a cluster in the meantime. Roles and patches count only if they were read after began.
func (rp *Reporter) addHealth(ctx context.Context, clusters access.Clusters, day *daily.Report, began time.Time) error {
	return rp.Store.View(ctx, func(tx store.Tx) (err error) {
		stored, err := report.ReadAll(tx, rp.Config, clusters, day.To)
		if err != nil {
			return err
		}

		for i := range clusters {
			c := &day.Clusters[i]
			c.Cluster = stored[i]
			ownRoles := c.Roles
			c.Roles, c.Patches = c.SeenSince(began)

			// The store doesn't keep which hosts were healthy, so the report prefers its own copy of the same reading.
			isSameReading := ownRoles != nil && c.Roles != nil && ownRoles.At.Equal(c.Roles.At)
			if isSameReading {
				c.Roles = ownRoles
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
	verdict    model.Verdict
	history    daily.Day // what noteOthers found
	silent     []string  // the nodes that are unreachable
	err        error
	affectsAll bool // err says that the core is unreachable or the time is up, which applies to all reads of the cluster
}

// readCluster runs the daily report's commands, such as `status`, on a cluster, and puts their results into c. It lists failures and
// warnings in c.Unread, and returns the nodes that are unreachable. ours contains the commands that alsbot itself sent to the cluster,
// which tell its own work from that of others. since is the start of the report's period.
func (rp *Reporter) readCluster(ctx context.Context, r runs.Run, c *daily.Day, ours []report.Ran, since time.Time) (silent []string) {
	outageIsListed := false // An error that affects all reads is listed only once.
	configured, _ := rp.Config.Cluster(c.Name)
	commands := commandsFor(configured)
	for i, result := range rp.readTogether(ctx, r, c.Name, commands, ours, since) {
		silent = append(silent, result.silent...)
		if result.err != nil {
			if !outageIsListed || !result.affectsAll {
				why, _ := reach.Explain(result.err)
				c.Unread = append(c.Unread, fmt.Sprintf("`%s` couldn't be read: %s", commands[i], why))
			}
			outageIsListed = outageIsListed || result.affectsAll
			continue
		}

		verdict := result.verdict
		c.Unread = append(c.Unread, result.history.Unread...)
		c.Others = append(c.Others, result.history.Others...)
		c.Roles = cmp.Or(c.Roles, verdict.Data.Roles)
		c.Maintenance = cmp.Or(c.Maintenance, verdict.Data.Maintenance)
		if why := verdict.Data.Unseen; why != "" && !outageIsListed {
			c.Unread = append(c.Unread, "its last verified backup can't be seen: "+why)
		}

		// A warning of `status` is listed here unless the cluster's health shows its cause: roles that are down, or an open item.
		hasRolesDown := verdict.Data.Roles != nil && verdict.Data.Roles.Down > 0
		healthShowsCause := hasRolesDown || len(verdict.Data.OpenItems) > 0
		statusWarns := commands[i] == "status" && verdict.Concern
		if statusWarns && !healthShowsCause {
			c.Unread = append(c.Unread, strings.TrimSuffix(verdict.Summary, "."))
		}
	}

	return silent
}

// readTogether runs some read-only commands on a cluster at once, and returns their results in the order of the commands.
// In the output of `history`, it finds what others ran after since. ours contains the commands that alsbot itself sent.
func (rp *Reporter) readTogether(ctx context.Context, r runs.Run, cluster string, commands []string, ours []report.Ran,
	since time.Time) []reading {
	results := make([]reading, len(commands))
	var g errgroup.Group
	for i, command := range commands {
		g.Go(func() error {
			answer, err := rp.Reader.Read(ctx, r, model.Request{Operation: command, Cluster: cluster})
			result := &results[i]

			// Without a table, the history is empty or in an unknown layout.
			hasHistory := command == "history" && answer.Verdict.Table != nil
			if err == nil && hasHistory {
				result.history.Name = cluster
				err = rp.noteOthers(ctx, &result.history, answer.Results[0].Output, ours, since)
			}

			result.verdict = answer.Verdict
			result.silent = answer.Results.Unreached()
			result.err = err
			result.affectsAll = ctx.Err() != nil || errors.As(err, new(*reach.UnreachableError))
			return nil
		})
	}

	_ = g.Wait() // Each reading has its own error.
	return results
}

const (
	clockLimit  = 5 * time.Second  // how long a node may take to report its time
	clocksApart = 10 * time.Minute // the difference from which the report calls a clock wrong
)

// noteOthers sets c.Others to the commands that somebody other than alsbot seems to have run on an ALS cluster since a time.
// history is the command history of kato, the tool that administers ALS. ours contains the commands that alsbot sent.
// The entries are matched by time, so noteOthers allows for wrong clocks of nodes, and lists those clocks in c.Unread.
func (rp *Reporter) noteOthers(ctx context.Context, c *daily.Day, history []byte, ours []report.Ran, since time.Time) error {
	actions, err := kato.ReadHistory(history)
	if err != nil {
		return err
	}

	// Ignoring clock differences gives the most candidates.
	candidates := report.ByOthers(actions, ours, since, func(string) time.Duration { return 0 })
	if len(candidates) == 0 {
		return nil
	}

	clocks := clockProbes(candidates)
	results, _ := rp.Prober.Probe(ctx, model.Cluster{Name: c.Name}, clocks) // An unreadable clock counts as correct.
	offsets := map[string]time.Duration{}
	now := time.Now()
	for _, clock := range clocks {
		if at := probe.ReadClock(results, clock.Node); !at.IsZero() {
			offsets[clock.Node] = at.Sub(now).Abs()
		}
		if offset := offsets[clock.Node]; offset > clocksApart {
			c.Unread = append(c.Unread, fmt.Sprintf("the clock of %s is %s off", clock.Node, prose.Duration(offset.Round(time.Minute))))
		}
	}

	// Either the core or the node may have dated an entry.
	offsetOf := func(node string) time.Duration { return max(offsets[model.Core], offsets[node]) }
	c.Others = report.ByOthers(actions, ours, since, offsetOf)
	return nil
}

// clockProbes returns the steps that read the clock of the core, and of each node that appears in some entries of kato's history.
func clockProbes(actions []kato.Action) []model.Step {
	clocks := []model.Step{probe.Clock(model.Core)}
	for _, action := range actions {
		hasProbe := slices.ContainsFunc(clocks, func(s model.Step) bool { return s.Node == action.Node })
		if action.Node != "" && !hasProbe {
			clocks = append(clocks, probe.Clock(action.Node))
		}
	}

	for i := range clocks {
		clocks[i].Limit = clockLimit
	}
	return clocks
}
