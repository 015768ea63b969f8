package builtin

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/health/report"
	"alsbot/internal/model"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/internal/text/when"
	"alsbot/jobs/policy"
	"alsbot/jobs/reply"
	"alsbot/jobs/schedule"
	"alsbot/store"
)

var scheduleListCommand = definition{reply: call.listSchedules, effect: model.Read, op: model.Operation{
	Name:    "schedule list",
	Also:    "schedules cron crontab",
	Summary: "list the schedules: last run, next run, paused or not",
	Listing: model.HelpListing{Topic: model.TopicSchedules, Rank: 10, Text: "last and next runs"},
	Example: "schedule list",
}}

var scheduleParam = []model.Param{{Name: "NAME", Kind: model.KindName, Names: model.NamesSchedule,
	Help: "the name of a schedule, as `schedule list` shows it"}}

var scheduleRunCommand = definition{instead: call.runSchedule, effect: model.Change, op: model.Operation{
	Name:    "schedule run",
	Summary: "run a schedule's command now",
	Detail:  "If the schedule is for a group, this requests the command on that group. To run it on only one cluster, add @cluster.",
	Listing: model.HelpListing{Topic: model.TopicSchedules, Rank: 20, Text: "run a schedule now"},
	Example: "schedule run nightly-backup",
	Params:  scheduleParam,
}}

var schedulePauseCommand = definition{reply: call.pauseSchedule, effect: model.Change, op: model.Operation{
	Name:    "schedule pause",
	Summary: "pause a schedule",
	Detail: "If the schedule is for a group, this pauses it on all clusters of the group. " +
		"To pause it on only one cluster, add @cluster.",
	Listing: model.HelpListing{Topic: model.TopicSchedules, Rank: 30, Text: "pause a schedule"},
	Example: "schedule pause nightly-backup",
	Params:  scheduleParam,
}}

var scheduleResumeCommand = definition{reply: call.resumeSchedule, effect: model.Change, op: model.Operation{
	Name:    "schedule resume",
	Summary: "resume a paused schedule",
	Listing: model.HelpListing{Topic: model.TopicSchedules, Rank: 40, Text: "resume a schedule"},
	Example: "schedule resume nightly-backup",
	Params:  scheduleParam,
}}

func (c call) listSchedules(ctx context.Context) (reply.Answer, error) {
	seen, err := c.clusters(ctx)
	if err != nil {
		return reply.Answer{}, err
	}

	t := newTable("SCHEDULE", "CRON", "NEXT", "LAST", "COMMAND")
	var coming []report.Event
	var rows []model.Line
	var todo []string // advice about schedules that didn't run the last time
	err = c.Store.View(ctx, func(tx store.Tx) error {
		if coming, err = c.Queues.Coming(tx, c.Rights.Showing(seen)); err != nil {
			return err
		}
		coming = slices.DeleteFunc(coming, func(e report.Event) bool { return e.Schedule == "" })
		rows, todo, err = c.scheduleRows(tx, t, coming)
		return err
	})

	for _, s := range c.Config.Broken { // These schedules have a mistake in the config, so the table lacks them.
		if c.Config.ScheduleWithin(s.Schedule, c.Rights.Showing(seen)) {
			todo = append(todo, s.Says())
		}
	}

	if len(coming)+len(todo) == 0 {
		return reply.Answer{Text: "No schedules are configured for " + c.scope(seen) +
			". To add one, edit `schedules:` in alsbot's config."}, err
	}

	todo = append(todo, skippedSchedules(coming)...)
	ans := t.answer(strings.Join(append(nextSchedule(coming), todo...), "\n"))
	headline := "There is one schedule."
	if len(rows) > 1 {
		headline = prose.Count(len(rows), "schedule") + ", the next first."
	}

	headline = strings.Join(append([]string{headline}, todo...), "\n")
	ans.Screen = append([]model.Line{{Text: headline}}, rows[:min(len(rows), maxScheduleRows)]...)
	if more := len(rows) - maxScheduleRows; more > 0 {
		ans.Screen = append(ans.Screen, model.Line{Text: fmt.Sprintf("… and %d more. To see fewer, add a cluster.", more)})
	}

	return ans, err
}

// maxScheduleRows is how many schedules people get. A pipe gets all.
const maxScheduleRows = 60

// scheduleRows adds a row for each coming schedule to a table. The clusters of a schedule on a group share a row if their next time
// is the same. It returns the rows for people, and what to do about the schedules that didn't run the last time.
func (h *Handler) scheduleRows(tx store.Tx, t *table, coming []report.Event) (rows []model.Line, todo []string, err error) {
	for _, line := range report.Fold(coming) {
		s := h.Config.Schedules[h.Config.ScheduleOn(line.Schedule, line.Cluster)]
		var last lastResult
		command := schedule.CommandOf(s)
		if len(line.Clusters) > 1 {
			last, err = h.lastTimes(tx, line)
			command = s.Command + " " + report.NamePart(h.Config, s.Group, line.Clusters)
		} else {
			last, err = h.lastTime(tx, s, line.At.Location())
		}

		if err == nil && last.result == resultGood && last.run != "" && len(rows) < maxScheduleRows {
			last, err = last.withConcern(tx)
		}
		if err != nil {
			return nil, nil, err
		}

		if last.complaint != "" && !line.Paused {
			todo = append(todo, last.complaint)
		}

		t.row(s.Name, s.Cron+" "+s.Timezone, nextCell(line.Event), last.cell, command)
		rows = append(rows, scheduleRow(s.Name, command, line.Event, last))
	}

	return rows, todo, nil
}

// scheduleRow says what a schedule does, when it runs next, and how it has last ended.
func scheduleRow(name, command string, next report.Event, last lastResult) model.Line {
	row := model.Line{Head: name, Icon: model.IconGood}
	switch {
	case next.Paused:
		row.Icon = "🚫"
	case last.result == resultNever && next.Skipped == "":
		row.Icon = model.IconBusy
	case last.result == string(runs.Failed):
		row.Icon = model.IconBad
	case last.result != resultGood || last.hasConcern || next.Skipped != "":
		row.Icon = model.IconWarn
	}

	next.At, next.Resumes = next.At.UTC(), next.Resumes.UTC()
	coming := nextCell(next)
	if !next.Paused {
		coming = "next " + coming
	}

	row.Text = command + ": " + coming
	if last.result != resultNever {
		row.Text += "; " + last.words
	}
	return row
}

// nextCell says when a schedule really runs next, in its own zone.
func nextCell(e report.Event) string {
	switch {
	case e.Paused:
		return e.Skipped
	case e.Skipped == "" && e.Asks:
		return e.At.Format("Mon "+reply.TimeLayout) + ", if approved"
	case e.Skipped == "":
		return e.At.Format("Mon " + reply.TimeLayout)
	case e.Resumes.IsZero():
		return "skipped"
	}

	return e.Resumes.Format("Mon " + reply.TimeLayout)
}

// nextSchedule returns a line about the first schedule that will run, if there is one. Slack shows a time in UTC in the reader's zone.
func nextSchedule(coming []report.Event) []string {
	starting := report.Fold(report.Starting(coming))
	if len(starting) == 0 {
		return nil
	}
	return []string{"Next: " + starting[0].Schedule + starting[0].Where() + ", " + when.Full(starting[0].At.UTC()) + "."}
}

// skippedSchedules returns a line for each schedule whose next time will be skipped. The table already shows which are paused.
func skippedSchedules(coming []report.Event) (lines []string) {
	reasons := report.Reasons{}
	for _, e := range report.Fold(coming) {
		if e.Skipped != "" && !e.Paused {
			lines = append(lines, fmt.Sprintf("Won't start: %s, %s: %s", e.Schedule+e.Where(), when.Full(e.At.UTC()), reasons.Of(e.Event)))
		}
	}
	return lines
}

// lastResult is what became of a schedule's last slot, or of a later run by hand.
type lastResult struct {
	result     string // the state of the run, or the outcome of a slot without one
	cell       string // the result with its time and its run
	words      string // the same for people
	complaint  string // what to do, if the slot didn't run
	run        string // the run's ID, or ""
	hasConcern bool   // The run has succeeded, but its result has a warning.
}

// withConcern adds whether the run has found something wrong. It reads the whole run.
func (last lastResult) withConcern(tx store.Tx) (lastResult, error) {
	r, _, err := runs.Get(tx, last.run)
	if last.hasConcern = r.Verdict != nil && r.Verdict.Concern && !r.Attention.OnPlan; last.hasConcern {
		last.words += ", with a warning"
	}
	return last, err
}

const (
	resultNever = "never"
	resultGood  = string(runs.Succeeded)
)

// lastTime returns the last result of a schedule, with times in a zone.
func (h *Handler) lastTime(tx store.Tx, s config.Schedule, zone *time.Location) (last lastResult, err error) {
	row, ok, err := runs.LastSlot(tx, s.Key())
	if err != nil {
		return last, err
	}

	if r, found, err := h.lastByHand(tx, s, row.At); found || err != nil {
		last.result = strings.ReplaceAll(string(r.State), "_", " ")
		last.cell = fmt.Sprintf("%s %s %s, by %s", r.Asked.In(zone).Format(reply.TimeLayout), last.result, r.ID, r.By.Name())
		last.words = fmt.Sprintf("%s at %s, by %s (run %s)", last.result, prose.Written(r.Asked), r.By.Name(), r.ID)
		last.run = r.ID
		return last, err
	}

	if !ok {
		return lastResult{result: resultNever, cell: resultNever}, nil
	}

	last.result = string(row.Outcome)
	last.run = row.Run
	if row.Run != "" {
		var r runs.Run
		r, ok, err = runs.Head(tx, row.Run)
		if ok {
			last.result = strings.ReplaceAll(string(r.State), "_", " ")
		}
	}

	if row.Outcome != runs.SlotRan {
		last.complaint = schedule.MissedText(row, s.Key(), zone, 0)
	}

	last.cell = fmt.Sprintf("%s %s %s", row.At.In(zone).Format(reply.TimeLayout), last.result, row.Run)
	last.words = last.result + " at " + prose.Written(row.At)
	if row.Run != "" {
		last.words += " (run " + row.Run + ")"
	}

	return last, err
}

// maxRunsSearchedByHand is how many runs lastByHand reads at most, because Slack waits only three seconds for the list.
const maxRunsSearchedByHand = 300

// lastByHand returns the last run of a schedule's command that somebody has requested since a time.
func (h *Handler) lastByHand(tx store.Tx, s config.Schedule, since time.Time) (last runs.Run, found bool, err error) {
	own, err := policy.ScheduledRun(h.Config, h.Commands, s)
	if err != nil {
		return last, false, nil // The list still shows a schedule whose command is invalid.
	}

	own.Request.Reason = ""
	read := 0
	err = runs.Latest(tx, s.Cluster, func(r runs.Run) bool {
		read++
		if !r.Asked.After(since) || read > maxRunsSearchedByHand {
			return false
		}

		last = r
		if r.Typed != "" { // The request has the ID of a backup where the person typed `latest`.
			r.Request, _ = grammar.ParseForAnyKind(r.Typed, h.Commands) // A command that no longer parses isn't the schedule's.
		}

		r.Request.Reason = ""
		// Only the schedule's own report goes to its targets, so a typed `daily` doesn't take its place.
		standsForIt := !s.Daily() || r.ForSchedule == s.Name
		found = r.By.Source != runs.FromSchedule && standsForIt && r.Request.Command() == own.Request.Command()
		return !found
	})

	return last, found, err
}

// runSchedule returns a schedule's command, to be requested by the person who typed `schedule run`. For several members of a
// schedule, that is the command on their group.
func (c call) runSchedule(ctx context.Context) (command string, err error) {
	meant, err := c.visibleSchedules(ctx)
	if err != nil {
		return "", err
	}

	s := meant[0]
	if len(meant) > 1 {
		if s.Cluster, err = c.groupToRun(meant); err != nil {
			return "", err
		}
	}

	if r, err := policy.ScheduledRun(c.Config, c.Commands, s); err == nil {
		return c.insteadOf(r.Request), nil
	}
	return schedule.CommandOf(s), nil
}

// visibleSchedules returns the schedule that a command names, if the person may see its cluster. Others are told that there is no
// such schedule. Of a schedule on a group, it returns the members that the person may see and that the call means.
func (c call) visibleSchedules(ctx context.Context) (meant []config.Schedule, err error) {
	name := c.req.Arg(0)
	seen, err := c.clusters(ctx)
	if err != nil {
		return nil, err
	}

	var names []string
	for _, s := range c.Config.Schedules {
		switch {
		case !c.Config.ScheduleWithin(s, c.Rights.Showing(seen)):
		case s.Name == name:
			meant = append(meant, s)
		case !slices.Contains(names, s.Name):
			names = append(names, s.Name)
		}
	}

	if len(meant) > 0 {
		return meant, nil
	}

	where := ""
	if c.named() != "" {
		where = " of @" + c.named()
	}

	next := model.Advice{Text: prose.DidYouMean(name, names)}.Or(model.Advise("To see them, type %s", model.Typed("schedule list")))
	return nil, &model.Refusal{Text: fmt.Sprintf("There is no schedule %s%s", model.Code(name), where), Next: next}
}
