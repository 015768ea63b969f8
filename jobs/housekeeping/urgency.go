package housekeeping

import (
	"slices"
	"strconv"

	"alsbot/internal/config"
	"alsbot/internal/health/problem"
	"alsbot/internal/health/report"
	"alsbot/internal/model"
	"alsbot/internal/model/source"
	"alsbot/internal/notify/alert"
	"alsbot/internal/ops"
	"alsbot/internal/ops/stacks"
	"alsbot/internal/patch/alspatch"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/patch/skipped"
	"alsbot/internal/runs"
	"alsbot/internal/runs/followup"
	"alsbot/store"
)

// This file decides whether the successful run of a schedule found anything new that needs a person.

// announced contains the warnings of each schedule's last successful run. The key is that of the schedule.
var announced = store.Bucket[[]string]{Name: "schedules.announced"}

// judgeUrgency returns the hook for a run's end that decides whether the warnings of a successful run need a person now. They don't if
// people already know them, or if a schedule will install the pending updates. It judges the runs of schedules, commands that list updates,
// and patches with --tested-on that were requested in Slack. It needs the records that the run's end wrote.
func judgeUrgency(cfg *config.Config) runs.EndHook {
	return func(tx store.Tx, r *runs.Run) error {
		if r.State != runs.Succeeded || r.Verdict == nil {
			return nil
		}
		if followup.IsPrune(*r) {
			return judgePrune(tx, *r)
		}

		c, isConfigured := cfg.Cluster(r.Request.Cluster)
		isDailyReport := r.Verdict.Lines != nil
		if !isConfigured || isDailyReport || r.Request.Dry {
			return nil
		}
		return setAttention(tx, cfg, c, *r)
	}
}

// setAttention stores with a successful run whether its warnings can be shown quietly. They can if they are only about pending updates
// that a schedule will install, or if the previous run of the same schedule already warned of the same things.
func setAttention(tx store.Tx, cfg *config.Config, c config.Cluster, r runs.Run) error {
	isScheduled := r.By.Source == runs.FromSchedule
	// Tested is set for a patch with --tested-on, which installs only what a staging cluster has run.
	isTestedPatch := r.By.Source == runs.FromSlack && r.Cluster.Tested != nil && !r.Started.IsZero()
	warnings := warningsOf(r)
	shouldNotify := r.Verdict.ShouldNotify

	isJudged := isScheduled || isTestedPatch || r.Effect == model.Read
	if isAboutWaitingUpdates(r, c) && isJudged {
		// The cluster's list of problems knows what will become of the updates. If it can't be read, the run keeps its own warning.
		if health, err := healthOf(tx, cfg, c); err == nil {
			replacesNext := isScheduled || isTestedPatch
			showUpdates(&r, health.List, replacesNext)

			// The run's message shows these problems, so they need no alert of their own.
			hasNewProblem, err := alert.Carry(tx, cfg, health.List.In(problem.OfPatches).WithoutImages(), isScheduled)
			if err != nil {
				return err
			}
			shouldNotify = shouldNotify || hasNewProblem
			if !health.List.Facts.UpdatesUnknown { // The list of problems takes care of these warnings.
				warnings = nil
			}
		}
	}

	if isScheduled {
		// `stacks status` warns only of unknown images. The daily report shows those, and they get an alert if they last.
		if stacks.IsStatus(r.Request) || isAboutGoneDatabases(tx, cfg, c, r) {
			warnings = nil
		}

		hasNewWarning, err := noteWarnings(tx, cfg.ScheduleKey(r.By.ID, c.Name), warnings)
		if err != nil {
			return err
		}
		// Concern is true if the run warns of anything.
		r.Attention.Announced = r.Verdict.Concern && !shouldNotify && !hasNewWarning
	}

	if r.Attention == (runs.Attention{}) {
		return nil
	}
	return runs.SetAttention(tx, r.ID, r.Attention, r.Next)
}

// judgePrune handles a successful automatic run that removed old backups. If it has a warning that stays true until a person acts, only the
// first such run of the cluster announces it. Later runs are marked as already announced.
func judgePrune(tx store.Tx, r runs.Run) error {
	hasNewWarning, err := noteWarnings(tx, r.Request.Operation+" @"+r.Request.Cluster, warningsOf(r))
	if err != nil {
		return err
	}
	if hasNewWarning || r.Verdict.Lasting == "" {
		return nil
	}
	return runs.SetAttention(tx, r.ID, runs.Attention{Announced: true}, r.Next)
}

// noteWarnings stores the keys of the warnings of a schedule's latest successful run. It reports whether any of them is new, which means
// that the run before lacked it.
func noteWarnings(tx store.Tx, schedule string, warnings []string) (hasNewWarning bool, err error) {
	before, _, err := announced.Get(tx, schedule)
	if err != nil || slices.Equal(before, warnings) {
		return false, err
	}

	// alsbot 1.6.0 stored sentences, which can't be compared. Its lists lack anyWarning.
	areComparable := len(before) == 0 || slices.Contains(before, anyWarning)
	isNew := func(warning string) bool { return !slices.Contains(before, warning) }
	hasNewWarning = areComparable && slices.ContainsFunc(warnings, isNew)
	return hasNewWarning, announced.Put(tx, schedule, warnings)
}

// anyWarning is the first key of each run that warns.
const anyWarning = "warns"

// warningsOf returns keys by which the warnings of a run can be compared with those of another run. The texts of the warnings can't be
// compared, because their figures change.
func warningsOf(r runs.Run) []string {
	verdict := r.Verdict
	// The run warns of nothing.
	if !verdict.Concern {
		return nil
	}

	keys := []string{anyWarning}
	// Further warnings have only a text, so only their number is compared.
	for i := range verdict.Warnings {
		keys = append(keys, "remark "+strconv.Itoa(i))
	}
	// Lasting is a warning that stays true until a person acts.
	if verdict.Lasting != "" {
		keys = append(keys, "lasting")
	}

	// Screen contains the rows of the result as people see them. A row's icon shows whether it is a warning.
	for _, row := range verdict.Screen {
		isWarning := row.Icon != "" && row.Icon != model.IconGood
		if row.Head != "" && isWarning {
			keys = append(keys, "row "+row.Head+" "+row.Icon)
		}
	}
	for _, archive := range verdict.Archives {
		for _, note := range archive.Notes.AtLeast(source.Concern) {
			keys = append(keys, "note "+archive.Series()+" "+string(note.Kind))
		}
	}
	if r.Plan != nil {
		for _, finding := range r.Plan.Warnings() {
			keys = append(keys, "finding "+finding.Key)
		}
	}
	return keys
}

// isAboutWaitingUpdates reports whether a run's only warning is that updates or ALS patches aren't installed yet. The cluster's list of
// problems tracks those too. Such a run either listed the pending updates, or was a patch that skipped some.
func isAboutWaitingUpdates(r runs.Run, c config.Cluster) bool {
	// Concern says that the run warns at all. Warnings lists its warnings, except those about pending updates.
	hasOnlyMainWarning := r.Verdict.Concern && len(r.Verdict.Warnings) == 0
	isProcedure := r.Request.Definition != ""
	if !hasOnlyMainWarning || isProcedure || r.Plan == nil {
		return false
	}

	switch r.Request.Operation {
	case alspatch.Status.Name, osupdates.Status.Name:
		return report.ReadsWaitingUpdates(r.Request, c, *r.Verdict)
	case osupdates.Patch.Name:
		return c.IsHosts() && skipped.Waits(*r.Plan)
	}
	// Any other command counts only if it skipped updates and so had nothing to start.
	return skipped.Waits(*r.Plan) && r.Started.IsZero()
}

// showUpdates sets a run's Attention to what the list of problems says of the waiting updates. If replacesNext is true, the list's next
// step takes the place of the run's own.
func showUpdates(r *runs.Run, list problem.List, replacesNext bool) {
	updates := list.OnUpdates(r.Next)
	r.Attention = runs.Attention{OnPlan: updates.NeedsNobody, Text: updates.Text}
	if replacesNext {
		r.Next = updates.Next
	}
}

// isAboutGoneDatabases reports whether a backup warns of nothing but databases that vanished. These get an alert with buttons.
func isAboutGoneDatabases(tx store.Tx, cfg *config.Config, c config.Cluster, r runs.Run) bool {
	verdict := r.Verdict
	// Concern says that the run warns at all. Warnings and Lasting would contain warnings about other things.
	hasOnlyMainWarning := verdict.Concern && len(verdict.Warnings) == 0 && verdict.Lasting == ""
	if !ops.TakesBackup(r.Request) || !hasOnlyMainWarning {
		return false
	}

	health, err := healthOf(tx, cfg, c)
	if err != nil {
		return false
	}
	return slices.ContainsFunc(health.List.All, func(p problem.Problem) bool { return p.Kind == problem.DataGone })
}
