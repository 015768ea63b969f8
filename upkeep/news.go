package upkeep

import (
	"errors"
	"regexp"
	"slices"
	"strings"

	"alsbot/config"
	"alsbot/internal/gate/followup"
	"alsbot/internal/model"
	"alsbot/internal/ops/katopatch"
	"alsbot/internal/ops/ospatch"
	"alsbot/internal/planning/omit"
	"alsbot/internal/present/alert"
	"alsbot/internal/present/problem"
	"alsbot/runs"
	"alsbot/store"
)

// This file decides whether the successful run of a schedule has anything new that needs a person.

// announced has the warnings of each schedule's last successful run. The key is that of the schedule.
var announced = store.Bucket[[]string]{Name: "schedules.announced"}

// judgeNews is the EndHook that says how much a result needs people: that of a schedule, of a read of the updates,
// or of a tested patch that was requested in Slack.
// It needs the records that the run's end has written.
func judgeNews(cfg *config.Config) runs.EndHook {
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
		warnings, isNews := warningsOf(r), r.Verdict.News
		if isAboutWaitingUpdates(r, in) && (isScheduled || isTested || r.Effect == model.Read) {
			// If the list can't be read, the run keeps its own warning.
			if _, list, unread := listOf(tx, cfg, in); unread == nil {
				showUpdates(&r, list, isScheduled || isTested)
				var carries bool
				carries, err = alert.Carry(tx, cfg, list.On(problem.OnUpdates), isScheduled)
				warnings, isNews = nil, isNews || carries
				if list.Facts.DoubtsUpdates {
					warnings = withoutFigures(list.Facts.Doubts, r.ID)
				}
			}
		}
		if isScheduled && isAboutGoneDatabases(tx, cfg, in, r) {
			warnings = nil
		}
		if isScheduled {
			warnsAnew, unwritten := noteWarnings(tx, cfg.ScheduleKey(r.By.ID, in.Name), warnings)
			err = errors.Join(err, unwritten)
			r.Attention.Announced = r.Verdict.Concern && !isNews && !warnsAnew
		}
		if r.Attention == (runs.Attention{}) {
			return err
		}
		return errors.Join(err, runs.SetAttention(tx, r.ID, r.Attention, r.Next))
	}
}

// judgePrune lets the automatic prunes of a cluster announce a lasting warning only once.
func judgePrune(tx store.Tx, r runs.Run) error {
	isNews, err := noteWarnings(tx, r.Request.Operation+" @"+r.Request.Cluster, warningsOf(r))
	if isNews || err != nil || r.Verdict.Lasting == "" {
		return err
	}
	return runs.SetAttention(tx, r.ID, runs.Attention{Announced: true}, r.Next)
}

// noteWarnings stores the warnings of a schedule's run, and reports whether the run before it lacked one of them.
func noteWarnings(tx store.Tx, schedule string, warnings []string) (isNews bool, err error) {
	before, _, err := announced.Get(tx, schedule)
	if slices.Equal(before, warnings) {
		return false, err
	}
	isNews = slices.ContainsFunc(warnings, func(one string) bool { return !slices.Contains(before, one) })
	return isNews, errors.Join(err, announced.Put(tx, schedule, warnings))
}

// figure matches a size, a count or an age with its unit, and the time in a file's name. Those differ from night to night.
var figure = regexp.MustCompile(`(^|[ (])\d+(\.\d+)? \pL+|\d{4}-?\d\d-?\d\d[\dTZ: -]*`)

// warningsOf returns what tells the warnings of a run from those of another.
func warningsOf(r runs.Run) []string {
	texts := r.Verdict.Warnings
	switch {
	case !r.Verdict.Concern:
		return nil
	case r.Request.Operation == ospatch.Status.Name && len(r.Request.Args) == 0 && len(texts) == 0:
		return []string{r.Request.Operation} // Its summary names each day's updates.
	case len(texts) == 0 || !ospatch.IsPatch(r.Request): // Other operations also warn in their own words, so each sentence counts.
		texts = strings.SplitAfter(r.Verdict.Summary+" ", ". ")
	}
	return withoutFigures(texts, r.ID)
}

func withoutFigures(texts []string, run string) (all []string) {
	for _, text := range texts {
		all = append(all, figure.ReplaceAllString(strings.ReplaceAll(text, run, ""), ""))
	}
	return all
}

// isAboutWaitingUpdates reports whether a run warns of nothing but the updates or patches that the list of problems has.
func isAboutWaitingUpdates(r runs.Run, in config.Cluster) bool {
	if !r.Verdict.Concern || len(r.Verdict.Warnings) > 0 || r.Request.Definition != "" || r.Plan == nil {
		return false
	}
	switch r.Request.Operation {
	case katopatch.Status.Name:
		return true
	case ospatch.Status.Name:
		return in.IsHosts() && len(r.Request.Args) == 0
	case ospatch.Patch.Name:
		return in.IsHosts() && omit.Waits(*r.Plan)
	}
	return omit.Waits(*r.Plan) && r.Started.IsZero()
}

// showUpdates gives such a run what the list says of the updates. If replacesNext, the list's step takes the place of the run's own.
func showUpdates(r *runs.Run, list problem.List, replacesNext bool) {
	list = list.Where(func(p problem.Problem) bool {
		return p.Kind.Screen() == problem.OnUpdates || p.Kind == problem.Unfinished
	})
	needy, plan := list.Needy().Lines(), list.Facts.Outlook.Plan(0)
	next := r.Next
	switch {
	case list.Facts.DoubtsUpdates:
	case len(needy) == 0 && len(list.At(problem.Known).All) > 0:
		known := list.At(problem.Known)
		r.Attention = runs.Attention{OnPlan: true, Text: known.Lines()[0].Plainly(known) + "."}
	case len(needy) == 0 && plan != "":
		r.Attention = runs.Attention{OnPlan: true, Text: "All is on plan: " + plan + "."}
		if len(next.Offers) > 0 { // Work on plan gets no button. The command for a fix that can't wait may stay.
			next = model.Advice{}
		}
	case len(needy) == 0 && len(list.Facts.Unrated) > 0:
		r.Attention = runs.Attention{OnPlan: true, Text: "Nothing needs you yet."}
		if len(list.At(problem.Noted).All) == 0 {
			r.Attention.Text = "All is on plan."
		}
		next = model.Advice{}
	case len(needy) > 0 && needy[0].Why != "":
		r.Attention.Text = "This needs you: " + needy[0].Why + "."
		next = model.Advice{Text: needy[0].ByHand}
		if needy[0].Next != "" && list.Facts.Freeze == "" {
			next = model.Offer("Type %s.", needy[0].Next).And(next)
		}
	}
	if replacesNext {
		r.Next = next
	}
}

// isAboutGoneDatabases reports whether a backup warns of nothing but databases that have vanished. Those get an alert with buttons.
func isAboutGoneDatabases(tx store.Tx, cfg *config.Config, in config.Cluster, r runs.Run) bool {
	if v := r.Verdict; !alert.IsBackup(r.Request) || !v.Concern || len(v.Warnings) > 0 || v.Lasting != "" {
		return false
	}
	_, list, err := listOf(tx, cfg, in)
	return err == nil && slices.ContainsFunc(list.All, func(p problem.Problem) bool { return p.Kind == problem.DataGone })
}
