package upkeep

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"alsbot/config"
	"alsbot/internal/gate/followup"
	"alsbot/internal/model"
	"alsbot/internal/ops/katopatch"
	"alsbot/internal/ops/ospatch"
	"alsbot/internal/planning/omit"
	"alsbot/report"
	"alsbot/runs"
	"alsbot/store"
)

// This file decides whether the successful run of a schedule has anything new that needs a person.

// announced has the warnings of each schedule's last successful run. The key is that of the schedule.
var announced = store.Bucket[[]string]{Name: "schedules.announced"}

// judgeNews is the EndHook that says how much a result needs people: that of a schedule, or of a tested patch that was requested in Slack.
// It needs the records that the run's end has written.
func judgeNews(cfg *config.Config) runs.EndHook {
	return func(tx store.Tx, ended *runs.Run) (err error) {
		r := *ended
		in, isConfigured := cfg.Cluster(r.Request.Cluster)
		isScheduled := r.By.Source == runs.FromSchedule
		if followup.IsPrune(r) && r.State == runs.Succeeded && r.Verdict != nil {
			return judgePrune(tx, r)
		}
		isJudged := isScheduled || r.By.Source == runs.FromSlack && r.Cluster.Tested != nil && !r.Started.IsZero()
		if !isJudged || r.State != runs.Succeeded || r.Verdict == nil || r.Verdict.Lines != nil || !isConfigured {
			return nil
		}
		warnings := warningsOf(r)
		if isAboutWaitingUpdates(r, in) {
			// If the health can't be read, the run keeps its own warning.
			if known, unread := report.ReadWhole(tx, cfg, in, time.Now()); unread == nil {
				warnings = followHealth(&r, known)
			}
		}
		if isScheduled {
			var isNews bool
			isNews, err = noteWarnings(tx, cfg.ScheduleKey(r.By.ID, in.Name), warnings)
			r.Attention.Announced = r.Verdict.Concern && !isNews && !r.Verdict.News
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
func warningsOf(r runs.Run) (all []string) {
	texts := r.Verdict.Warnings
	switch {
	case !r.Verdict.Concern:
		return nil
	case r.Request.Operation == ospatch.Status.Name && len(r.Request.Args) == 0 && len(texts) == 0:
		return []string{r.Request.Operation} // Its summary names each day's updates.
	case len(texts) == 0 || !ospatch.IsPatch(r.Request): // Other operations also warn in their own words, so each sentence counts.
		texts = strings.SplitAfter(r.Verdict.Summary+" ", ". ")
	}
	for _, text := range texts {
		all = append(all, figure.ReplaceAllString(strings.ReplaceAll(text, r.ID, ""), ""))
	}
	return all
}

// isAboutWaitingUpdates reports whether a run warns of nothing but the updates or patches that its cluster's health judges.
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

// followHealth gives such a run the decision of the health, and returns what needs a person and has had no message of its own.
func followHealth(r *runs.Run, c report.Cluster) (warnings []string) {
	problems := slices.DeleteFunc(c.Concerns(time.Now()), func(about report.Concern) bool {
		return !slices.Contains([]string{report.Patches, "old-code", report.Change}, about.Kind)
	})
	for _, about := range problems {
		if command, _, _ := strings.Cut(string(about.Do), " --"); !about.Reported && about.Kind != report.Change {
			warnings = append(warnings, fmt.Sprint(about.Kind, about.Critical, about.Late, command))
		}
	}
	switch {
	case len(c.Updates().Unknown) > 0 && c.IsHosts():
		return append(warnings, c.Updates().Unknown...)
	case c.Outlook == nil:
	case len(problems) == 0 && c.Outlook.Plan(0) != "":
		r.Attention = runs.Attention{OnPlan: true, Text: "All is on plan: " + c.Outlook.Plan(0) + "."}
		if len(r.Next.Offers) > 0 { // Work on plan gets no button. The command for a fix that can't wait may stay.
			r.Next = model.Advice{}
		}
	case len(problems) > 0 && problems[0].Kind == report.Patches:
		if need, found := c.Outlook.Need(); found {
			r.Attention.Text = "This needs you: " + need.Why + "."
			r.Next = model.Advice{Text: need.ByHand}
			if need.Do != "" && len(c.Freezes) == 0 {
				r.Next = model.Offer("Type %s.", need.Do).And(r.Next)
			}
		}
	}
	return warnings
}
