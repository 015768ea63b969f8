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

// judgeUrgency is the EndHook that sets how urgently people need to see a successful result: that of a schedule, of a read of the
// updates, or of a tested patch that was requested in Slack. It needs the records that the run's end wrote.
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

// setAttention stores with a successful run whether its warnings are on plan, or were announced before.
func setAttention(tx store.Tx, cfg *config.Config, c config.Cluster, r runs.Run) error {
	isScheduled := r.By.Source == runs.FromSchedule
	isTestedPatch := r.By.Source == runs.FromSlack && r.Cluster.Tested != nil && !r.Started.IsZero()
	warnings := warningsOf(r)
	shouldNotify := r.Verdict.ShouldNotify

	isJudged := isScheduled || isTestedPatch || r.Effect == model.Read
	if isAboutWaitingUpdates(r, c) && isJudged {
		// If the list can't be read, the run keeps its own warning.
		if health, err := healthOf(tx, cfg, c); err == nil {
			replacesNext := isScheduled || isTestedPatch
			showUpdates(&r, health.List, replacesNext)

			hasNewProblem, err := alert.Carry(tx, cfg, health.List.In(problem.OfPatches), isScheduled)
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
		if isAboutGoneDatabases(tx, cfg, c, r) {
			warnings = nil
		}

		hasNewWarning, err := noteWarnings(tx, cfg.ScheduleKey(r.By.ID, c.Name), warnings)
		if err != nil {
			return err
		}
		r.Attention.Announced = r.Verdict.Concern && !shouldNotify && !hasNewWarning
	}

	if r.Attention == (runs.Attention{}) {
		return nil
	}
	return runs.SetAttention(tx, r.ID, r.Attention, r.Next)
}

// judgePrune lets the automatic prunes of a cluster announce a lasting warning only once.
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

// noteWarnings stores the warnings of a schedule's run, which come from warningsOf. It reports whether the run before lacked one of them.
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
	if !verdict.Concern {
		return nil
	}

	keys := []string{anyWarning}
	for i := range verdict.Warnings {
		keys = append(keys, "remark "+strconv.Itoa(i))
	}
	if verdict.Lasting != "" {
		keys = append(keys, "lasting")
	}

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

// isAboutWaitingUpdates reports whether a run warns of nothing but the updates or patches that the list of problems contains.
func isAboutWaitingUpdates(r runs.Run, c config.Cluster) bool {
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
