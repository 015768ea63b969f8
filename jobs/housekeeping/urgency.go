package housekeeping

import (
	"errors"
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

// This file decides whether the successful run of a schedule has anything new that needs a person.

// announced has the warnings of each schedule's last successful run. The key is that of the schedule.
var announced = store.Bucket[[]string]{Name: "schedules.announced"}

// judgeUrgency is the EndHook that says how much a result needs people: that of a schedule, of a read of the updates,
// or of a tested patch that was requested in Slack.
// It needs the records that the run's end has written.
func judgeUrgency(cfg *config.Config) runs.EndHook {
	return func(tx store.Tx, ended *runs.Run) (err error) {
		r := *ended
		in, isConfigured := cfg.Cluster(r.Request.Cluster)
		isScheduled := r.By.Source == runs.FromSchedule
		if followup.IsPrune(r) && r.State == runs.Succeeded && r.Verdict != nil {
			return judgePrune(tx, r)
		}
		if r.State != runs.Succeeded || r.Verdict == nil || r.Verdict.Lines != nil || !isConfigured || r.Request.Dry {
			return nil
		}

		isTested := r.By.Source == runs.FromSlack && r.Cluster.Tested != nil && !r.Started.IsZero()
		warnings, shouldNotify := warningsOf(r), r.Verdict.ShouldNotify
		if isAboutWaitingUpdates(r, in) && (isScheduled || isTested || r.Effect == model.Read) {
			// If the list can't be read, the run keeps its own warning.
			if h, unread := healthOf(tx, cfg, in); unread == nil {
				showUpdates(&r, h.List, isScheduled || isTested)
				var carries bool
				carries, err = alert.Carry(tx, cfg, h.List.In(problem.OfPatches), isScheduled)
				shouldNotify = shouldNotify || carries
				if !h.List.Facts.UpdatesUnknown {
					warnings = nil
				}
			}
		}

		if isScheduled && isAboutGoneDatabases(tx, cfg, in, r) {
			warnings = nil
		}
		if isScheduled {
			warnsAnew, unwritten := noteWarnings(tx, cfg.ScheduleKey(r.By.ID, in.Name), warnings)
			err = errors.Join(err, unwritten)
			r.Attention.Announced = r.Verdict.Concern && !shouldNotify && !warnsAnew
		}

		if r.Attention == (runs.Attention{}) {
			return err
		}
		return errors.Join(err, runs.SetAttention(tx, r.ID, r.Attention, r.Next))
	}
}

// judgePrune lets the automatic prunes of a cluster announce a lasting warning only once.
func judgePrune(tx store.Tx, r runs.Run) error {
	shouldNotify, err := noteWarnings(tx, r.Request.Operation+" @"+r.Request.Cluster, warningsOf(r))
	if shouldNotify || err != nil || r.Verdict.Lasting == "" {
		return err
	}
	return runs.SetAttention(tx, r.ID, runs.Attention{Announced: true}, r.Next)
}

// noteWarnings stores the warnings of a schedule's run, and reports whether the run before it lacked one of them.
func noteWarnings(tx store.Tx, schedule string, warnings []string) (shouldNotify bool, err error) {
	before, _, err := announced.Get(tx, schedule)
	if err != nil || slices.Equal(before, warnings) {
		return false, err
	}

	// 1.6.0 has stored sentences, which can't be compared.
	areComparable := len(before) == 0 || slices.Contains(before, anyWarning)
	shouldNotify = areComparable && slices.ContainsFunc(warnings, func(one string) bool { return !slices.Contains(before, one) })
	return shouldNotify, announced.Put(tx, schedule, warnings)
}

const anyWarning = "warns"

// warningsOf returns keys that tell the warnings of a run from those of another night. Their words can't, because figures change.
func warningsOf(r runs.Run) []string {
	v := r.Verdict
	if !v.Concern {
		return nil
	}

	keys := []string{anyWarning}
	for i := range v.Warnings {
		keys = append(keys, "remark "+strconv.Itoa(i))
	}
	if v.Lasting != "" {
		keys = append(keys, "lasting")
	}

	for _, row := range v.Screen {
		if row.Head != "" && row.Icon != "" && row.Icon != model.IconGood {
			keys = append(keys, "row "+row.Head+" "+row.Icon)
		}
	}
	for _, a := range v.Archives {
		for _, n := range a.Notes.AtLeast(source.Concern) {
			keys = append(keys, "note "+a.Series()+" "+string(n.Kind))
		}
	}
	if r.Plan != nil {
		for _, f := range r.Plan.Warnings() {
			keys = append(keys, "finding "+f.Key)
		}
	}
	return keys
}

// isAboutWaitingUpdates reports whether a run warns of nothing but the updates or patches that the list of problems has.
func isAboutWaitingUpdates(r runs.Run, in config.Cluster) bool {
	if !r.Verdict.Concern || len(r.Verdict.Warnings) > 0 || r.Request.Definition != "" || r.Plan == nil {
		return false
	}
	switch r.Request.Operation {
	case alspatch.Status.Name, osupdates.Status.Name:
		return report.ReadsWaitingUpdates(r.Request, in, *r.Verdict)
	case osupdates.Patch.Name:
		return in.IsHosts() && skipped.Waits(*r.Plan)
	}
	return skipped.Waits(*r.Plan) && r.Started.IsZero()
}

// showUpdates gives such a run what the list says of the updates. If replacesNext, the list's step takes the place of the run's own.
func showUpdates(r *runs.Run, list problem.List, replacesNext bool) {
	said := list.OnUpdates(r.Next)
	r.Attention = runs.Attention{OnPlan: said.NeedsNobody, Text: said.Text}
	if replacesNext {
		r.Next = said.Next
	}
}

// isAboutGoneDatabases reports whether a backup warns of nothing but databases that have vanished. Those get an alert with buttons.
func isAboutGoneDatabases(tx store.Tx, cfg *config.Config, in config.Cluster, r runs.Run) bool {
	if v := r.Verdict; !ops.TakesBackup(r.Request) || !v.Concern || len(v.Warnings) > 0 || v.Lasting != "" {
		return false
	}
	h, err := healthOf(tx, cfg, in)
	return err == nil && slices.ContainsFunc(h.List.All, func(p problem.Problem) bool { return p.Kind == problem.DataGone })
}
