package builtin

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/gate"
	"alsbot/internal/health/report"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/internal/text/when"
	"alsbot/jobs/access"
	"alsbot/jobs/policy"
	"alsbot/jobs/reply"
	"alsbot/store"
)

var freezeCommand = definition{reply: call.freeze, effect: model.Change, op: model.Operation{
	Name:        "freeze",
	Summary:     "block all changes but backups until a given time",
	Listing:     model.HelpListing{Topic: model.TopicSchedules, Rank: 50, Text: "block changes until a time"},
	Overridable: true,
	Detail: "During a freeze, no change starts. Changes that are already running finish, and reads still work. " +
		"Scheduled changes are skipped. A waiting run is no longer valid if its turn comes during the freeze.\n" +
		"Backups, their copies and their retention go on, unless you add --stop-backups.\n" +
		"Without a cluster, or with @all, this freezes all clusters that you operate, in whichever channel you type it. " +
		"To freeze a group, you must operate all its clusters. TIME is in each cluster's time zone.\n" +
		"A cluster can have several freezes, and the strictest applies. " +
		"To extend your own freeze or to change --stop-backups, repeat the command with the same reason or the same end.",
	Example:  `freeze --until Monday --reason "year-end closing" @prod`,
	Reasoned: true,
	Flags: []model.Flag{
		{Name: "until", Kind: model.KindTime, Required: true, Help: `when the freeze ends: "Monday", "Mon 08:00", "in 2h"`},
		{Name: flagStopBackups, Help: "stop the backups too"},
		{Name: flagAllowBackups, Help: "let backups go on, which is the default", IsDefault: true},
	},
}}

const (
	flagStopBackups  = "stop-backups"
	flagAllowBackups = "allow-backups"
)

// freeze adds a freeze to all clusters that the call means, or to none. A channel doesn't narrow the command to its cluster:
// people rely on a bare `freeze` to stop everything.
func (c call) freeze(ctx context.Context) (reply.Answer, error) {
	if c.req.Has(flagStopBackups) && c.req.Has(flagAllowBackups) {
		return reply.Answer{}, model.Refuse(model.Advise("Leave one of them out."), "--stop-backups and --allow-backups contradict each other")
	}

	operated, err := c.operated(ctx)
	if err != nil {
		return reply.Answer{}, err
	}
	var intro, said []string
	var sum func([]freezeChanges) string
	if c.sumsUp(operated) {
		sum = c.sumOfFreeze
	}
	if len(operated) > 1 && c.named() == "" {
		intro = []string{"This freezes every cluster that you operate: " + report.NameClusters(namesOf(operated)) + "."}
	}
	err = c.Store.Update(ctx, func(tx store.Tx) error {
		var all []freezeChanges
		for _, in := range operated {
			until, err := c.freezeEnd(in, operated)
			if err != nil {
				return err
			}
			news, err := c.addFreeze(tx, in, report.Freeze{
				ID: runs.NewID("freeze/" + c.Key), Until: until, By: c.By.Name(), Reason: c.req.Reason,
				Backups: !c.req.Has(flagStopBackups),
			})
			if err != nil {
				return err
			}
			all = append(all, news)
		}
		lines, untold := c.announce(tx, "frozen", all, sum)
		stopped, err := c.showWaiting(tx, operated)
		said = slices.Concat(intro, lines, stopped)
		return errors.Join(untold, err)
	})
	return reply.Answer{Text: strings.Join(said, "\n")}, err
}

// freezeEnd reads --until in the zone of a cluster. A time that names the zone of another one of the clusters, such as CEST,
// means that moment on all of them: the refusal of a time with two readings offers such times.
func (c call) freezeEnd(in config.Cluster, all access.Clusters) (time.Time, error) {
	until, refusal := policy.FlagTime(c.req, "until", when.End, in.Now())
	if refusal == nil {
		return until, nil
	}
	for _, other := range all {
		if t, err := when.End(c.req.Flag("until"), other.Now()); err == nil && when.Full(t) == c.req.Flag("until") {
			return t.In(in.Now().Location()), nil
		}
	}
	return until, refusal
}

// addFreeze adds a freeze to those of a cluster, in place of any that it repeats. It returns what holds now.
func (c call) addFreeze(tx store.Tx, in config.Cluster, f report.Freeze) (freezeChanges, error) {
	present, err := report.FreezesAt(tx, c.Config, in, time.Now())
	n := freezeChanges{in: in, says: fmt.Sprintf("⛔ @%s is %s.", in.Name, f), freezes: []report.Freeze{f}}
	for _, old := range replacedBy(f, present) {
		n.replaces = true
		n.says += fmt.Sprintf(" This replaces the freeze %s.", freezeWords(old))
		err = errors.Join(err, report.EndFreeze(tx, in.Name, old))
	}

	err = errors.Join(err, report.AddFreeze(tx, in.Name, f))
	holding, unread := c.freezesOn(tx, in)
	n.others = slices.DeleteFunc(holding, func(other report.Freeze) bool { return other.ID == f.ID })
	n.says += " " + whatHolds(in.Name, f, n.others)
	return n, errors.Join(err, unread)
}

// sameEnd is how far apart two ends can be and still mean the same: "in 3 days" is later each time that it is typed.
const sameEnd = 10 * time.Minute

// replacedBy returns the freezes that a new one corrects: those of its author with the same reason or the same end. Whoever
// corrects a freeze to allow backups wants them to run, so that also replaces the author's shorter freezes that stop them.
// A colleague's freeze, and one that lasts longer, always stays.
func replacedBy(f report.Freeze, present []report.Freeze) []report.Freeze {
	own := slices.DeleteFunc(present, func(old report.Freeze) bool { return old.By != f.By || old.Until.After(f.Until) })
	repeated := func(old report.Freeze) bool { return old.Reason == f.Reason || f.Until.Sub(old.Until) <= sameEnd }
	allowsBackupsNow := f.Backups && slices.ContainsFunc(own, func(old report.Freeze) bool { return repeated(old) && !old.Backups })
	return slices.DeleteFunc(own, func(old report.Freeze) bool {
		replaced := repeated(old) || allowsBackupsNow && !old.Backups
		return !replaced
	})
}

// whatHolds says what a new freeze and the others that hold on its cluster mean together, and how to end the new one.
func whatHolds(cluster string, f report.Freeze, others []report.Freeze) string {
	strict := slices.IndexFunc(others, func(other report.Freeze) bool { return !other.Backups })
	says := "No change starts, nor does a backup."
	end := "unfreeze"
	switch {
	case f.Backups && strict < 0:
		says = "No change starts, but backups go on."
	case f.Backups:
		says += " Backups are stopped by the freeze " + freezeWords(others[strict]) + "."
	}

	if len(others) > 0 {
		end += " --id " + f.ID
		if others[0].Until.After(f.Until) && (!f.Backups || strict != 0) {
			says += fmt.Sprintf(" After that, @%s stays %s.", cluster, others[0])
		}
	}

	return fmt.Sprintf("%s To end this freeze, type `%s @%s`.", says, end, cluster)
}

// freezeWords identifies a freeze among others. The text follows the words "the freeze".
func freezeWords(f report.Freeze) string {
	return fmt.Sprintf("by %s until %s: %s", f.By, when.Full(f.Until), model.Code(f.Reason))
}

// freezesOn returns the freezes that hold on a cluster now, the longest first. The config may list the cluster under several
// names, and a freeze of any of them holds.
func (c call) freezesOn(tx store.Tx, in config.Cluster) ([]report.Freeze, error) {
	return report.FreezesOn(tx, c.Config, in, time.Now())
}

// showWaiting updates the messages of the requests and queued runs on some clusters, under any of their names. It says which of
// them a freeze stops.
func (h *Handler) showWaiting(tx store.Tx, on access.Clusters) (stopped []string, err error) {
	var waiting []runs.Run
	machines := h.Config.Machines()
	err = runs.EachActive(tx, func(s runs.State) bool { return s == runs.Queued || s == runs.Awaiting }, func(r runs.Run) error {
		in, known := h.Config.Cluster(r.Request.Cluster)
		if known && (on.Has(in.Name) || slices.ContainsFunc(machines.Sharing(in.Name), on.Has)) {
			waiting = append(waiting, r)
		}
		return nil
	})

	for _, r := range waiting {
		if r.State == runs.Awaiting {
			err = errors.Join(err, runs.Post(tx, runs.Outgoing{Kind: runs.PostApproval, Run: r.ID}))
		}
		ans, unread := h.Queues.Forecast(tx, r)
		if ans.Rule == gate.NotFrozen && on.Has(r.Request.Cluster) { // The person may not see the cluster's other names.
			stopped = append(stopped, fmt.Sprintf("Run %s (`%s`) won't start.", r.ID, r.Brief()))
		}
		err = errors.Join(err, unread, runs.Post(tx, runs.Outgoing{Kind: runs.PostRun, Run: r.ID}))
	}

	if more := len(stopped) - maxListedSingly; more > 1 {
		stopped = append(stopped[:maxListedSingly], fmt.Sprintf("%d more runs won't start. To see them, type `approvals`.", more))
	}
	return stopped, err
}
