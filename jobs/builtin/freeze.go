package builtin

import (
	"context"
	"fmt"
	"slices"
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

// freeze answers `freeze`, which blocks changes until a time. It adds the freeze to all clusters that the command means, or to none.
// A channel doesn't narrow the command to its cluster: people rely on a bare `freeze` to stop everything.
func (c call) freeze(ctx context.Context) (reply.Answer, error) {
	if c.req.Has(flagStopBackups) && c.req.Has(flagAllowBackups) {
		return reply.Answer{}, model.Refuse(model.Advise("Leave one of them out."), "--stop-backups and --allow-backups contradict each other")
	}

	operated, err := c.operated(ctx)
	if err != nil {
		return reply.Answer{}, err
	}

	var lines []string
	if len(operated) > 1 && c.named() == "" {
		lines = []string{"This freezes every cluster that you operate: " + report.NameClusters(namesOf(operated)) + "."}
	}
	var summarize func([]freezeChanges) string
	if c.needsSummary(operated) {
		summarize = c.summarizeFreeze
	}

	var announced announcement
	var stopped []string
	err = c.Store.Update(ctx, func(tx store.Tx) error {
		changes, err := c.addFreezes(tx, operated)
		if err != nil {
			return err
		}
		if announced, err = c.announce(tx, "frozen", changes, summarize); err != nil {
			return err
		}
		stopped, err = c.showWaiting(tx, operated)
		return err
	})
	if err != nil {
		return reply.Answer{}, err
	}

	return announced.answer(lines, stopped), nil
}

// addFreezes adds the freeze that the call requests to each of the clusters, and returns what changed on each.
func (c call) addFreezes(tx store.Tx, clusters access.Clusters) ([]freezeChanges, error) {
	var changes []freezeChanges
	for _, cluster := range clusters {
		until, err := c.freezeEnd(cluster, clusters)
		if err != nil {
			return nil, err
		}
		change, err := c.addFreeze(tx, cluster, report.Freeze{
			ID: runs.NewID("freeze/" + c.Key), Until: until, By: c.By.Name(), Reason: c.req.Reason,
			Backups: !c.req.Has(flagStopBackups),
		})
		if err != nil {
			return nil, err
		}
		changes = append(changes, change)
	}
	return changes, nil
}

// freezeEnd reads --until in the time zone of a cluster. frozenTogether contains all clusters of the call. A full time that names the
// zone of one of them, such as CEST, means that moment on all of them, because the refusal of an ambiguous time suggests such times.
func (c call) freezeEnd(cluster config.Cluster, frozenTogether access.Clusters) (time.Time, error) {
	until, refusal := policy.FlagTime(c.req, "until", when.End, cluster.Now())
	if refusal == nil {
		return until, nil
	}

	typed := c.req.Flag("until")
	for _, other := range frozenTogether {
		if end, err := when.End(typed, other.Now()); err == nil && when.Full(end) == typed {
			return end.In(cluster.Now().Location()), nil
		}
	}
	return until, refusal
}

// addFreeze adds a freeze to a cluster, and ends the freezes that it replaces. It returns what changed, and which other freezes apply.
func (c call) addFreeze(tx store.Tx, cluster config.Cluster, added report.Freeze) (freezeChanges, error) {
	present, err := report.FreezesAt(tx, c.Config, cluster, time.Now())
	if err != nil {
		return freezeChanges{}, err
	}

	change := freezeChanges{cluster: cluster, text: fmt.Sprintf("⛔ @%s is %s.", cluster.Name, added), freezes: []report.Freeze{added}}
	for _, old := range freezesToReplace(added, present) {
		change.replaces = true
		change.text += fmt.Sprintf(" This replaces the freeze %s.", identifyFreeze(old))
		if err := report.EndFreeze(tx, cluster.Name, old); err != nil {
			return freezeChanges{}, err
		}
	}
	if err := report.AddFreeze(tx, cluster.Name, added); err != nil {
		return freezeChanges{}, err
	}

	inEffect, err := c.freezesOn(tx, cluster)
	if err != nil {
		return freezeChanges{}, err
	}
	change.others = slices.DeleteFunc(inEffect, func(other report.Freeze) bool { return other.ID == added.ID })
	change.text += " " + describeFreezeEffect(cluster.Name, added, change.others)
	return change, nil
}

// sameEnd is how far apart the ends of two freezes can be and still mean the same: "in 3 days" is later each time that it is typed.
const sameEnd = 10 * time.Minute

// freezesToReplace returns the present freezes that an added one corrects: those of the same author with the same reason or the same end.
// A person who corrects a freeze to allow backups expects them to run, so that correction also replaces the author's shorter freezes
// that stop backups. A colleague's freeze, and a freeze that lasts longer, always stay.
func freezesToReplace(added report.Freeze, present []report.Freeze) []report.Freeze {
	isRepeated := func(old report.Freeze) bool {
		return old.Reason == added.Reason || added.Until.Sub(old.Until) <= sameEnd
	}

	var replaceable []report.Freeze
	repeatsStopOfBackups := false
	for _, old := range present {
		if old.By != added.By || old.Until.After(added.Until) {
			continue
		}
		replaceable = append(replaceable, old)
		if isRepeated(old) && stopsBackups(old) {
			repeatsStopOfBackups = true
		}
	}
	// Backups is true if the freeze lets backups go on.
	allowsBackupsAgain := added.Backups && repeatsStopOfBackups

	var replaced []report.Freeze
	for _, old := range replaceable {
		contradictsCorrection := allowsBackupsAgain && stopsBackups(old)
		if isRepeated(old) || contradictsCorrection {
			replaced = append(replaced, old)
		}
	}
	return replaced
}

func stopsBackups(freeze report.Freeze) bool { return !freeze.Backups }

// describeFreezeEffect says what an added freeze and the other freezes of its cluster mean together, and how to end the added freeze.
// In others, the freeze that lasts longest comes first.
func describeFreezeEffect(cluster string, added report.Freeze, others []report.Freeze) string {
	firstStrict := slices.IndexFunc(others, stopsBackups)
	text := "No change starts, nor does a backup."
	switch {
	// added.Backups is true if the added freeze lets backups go on.
	case added.Backups && firstStrict < 0:
		text = "No change starts, but backups go on."
	case added.Backups:
		text += " Backups are stopped by the freeze " + identifyFreeze(others[firstStrict]) + "."
	}

	command := "unfreeze"
	if len(others) > 0 {
		command += " --id " + added.ID
		longest := others[0]
		isNamedAbove := added.Backups && firstStrict == 0
		if longest.Until.After(added.Until) && !isNamedAbove {
			text += fmt.Sprintf(" After that, @%s stays %s.", cluster, longest)
		}
	}

	return fmt.Sprintf("%s To end this freeze, type `%s @%s`.", text, command, cluster)
}

// identifyFreeze returns a freeze's author, end and reason. The text follows the words "the freeze".
func identifyFreeze(f report.Freeze) string {
	return fmt.Sprintf("by %s until %s: %s", f.By, when.Full(f.Until), model.Code(f.Reason))
}

// freezesOn returns the freezes that apply to a cluster now, the longest first. The config may list the cluster under several
// names, and a freeze of any of these names applies.
func (c call) freezesOn(tx store.Tx, cluster config.Cluster) ([]report.Freeze, error) {
	return report.FreezesOn(tx, c.Config, cluster, time.Now())
}

// showWaiting has the Slack messages of the waiting runs on some clusters updated, after a freeze began or ended. That includes the runs on
// other clusters with the same machines. It returns lines that say which runs on the given clusters a freeze stops.
func (h *Handler) showWaiting(tx store.Tx, clusters access.Clusters) (stopped []string, err error) {
	waiting, err := h.runsWaitingOnClusters(tx, clusters)
	if err != nil {
		return nil, err
	}

	for _, r := range waiting {
		if r.State == runs.Awaiting {
			if err := runs.Post(tx, runs.Outgoing{Kind: runs.PostApproval, Run: r.ID}); err != nil {
				return nil, err
			}
		}

		forecast, err := h.Queues.Forecast(tx, r)
		if err != nil {
			return nil, err
		}
		isStoppedByFreeze := forecast.Rule == gate.NotFrozen      // NotFrozen is the rule that refuses a start during a freeze.
		if isStoppedByFreeze && clusters.Has(r.Request.Cluster) { // The person may not see the cluster's other names.
			stopped = append(stopped, fmt.Sprintf("Run %s (`%s`) won't start.", r.ID, r.Brief()))
		}

		if err := runs.Post(tx, runs.Outgoing{Kind: runs.PostRun, Run: r.ID}); err != nil {
			return nil, err
		}
	}

	// A count would take as much space as one more run, so it replaces only two or more.
	if more := len(stopped) - maxListedSingly; more > 1 {
		stopped = append(stopped[:maxListedSingly], fmt.Sprintf("%d more runs won't start. To see them, type `approvals`.", more))
	}
	return stopped, nil
}

// runsWaitingOnClusters returns the runs that are queued or await approval on some clusters, or on a cluster that shares a machine with
// them.
func (h *Handler) runsWaitingOnClusters(tx store.Tx, clusters access.Clusters) (waiting []runs.Run, err error) {
	machines := h.Config.Machines()
	isWaiting := func(state runs.State) bool { return state == runs.Queued || state == runs.Awaiting }
	err = runs.EachActive(tx, isWaiting, func(r runs.Run) error {
		cluster, isKnown := h.Config.Cluster(r.Request.Cluster)
		if !isKnown {
			return nil
		}
		if clusters.Has(cluster.Name) || slices.ContainsFunc(machines.Sharing(cluster.Name), clusters.Has) {
			waiting = append(waiting, r)
		}
		return nil
	})
	return waiting, err
}
