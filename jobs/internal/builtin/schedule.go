package builtin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/als"
	"alsbot/als/when"
	"alsbot/config"
	"alsbot/jobs/internal/policy"
	"alsbot/jobs/internal/schedule"
	"alsbot/jobs/reply"
	"alsbot/report"
	"alsbot/runs"
	"alsbot/store"
)

var scheduleListCommand = definition{reply: call.listSchedules, effect: als.Read, op: als.Operation{
	Name:    "schedule list",
	Also:    "schedules cron crontab",
	Summary: "list the schedules: last run, next run, paused or not",
	Listing: als.Listing{Topic: als.TopicSchedules, Rank: 10, Text: "last and next runs"},
	Example: "schedule list",
}}

var scheduleParam = []als.Param{{Name: "NAME", Kind: als.KindName, Names: als.NamesSchedule,
	Help: "the name of a schedule, as `schedule list` shows it"}}

var scheduleRunCommand = definition{instead: call.runSchedule, effect: als.Change, op: als.Operation{
	Name:    "schedule run",
	Summary: "run a schedule's command now",
	Listing: als.Listing{Topic: als.TopicSchedules, Rank: 20, Text: "run a schedule now"},
	Example: "schedule run nightly-backup",
	Params:  scheduleParam,
}}

var schedulePauseCommand = definition{reply: call.pauseSchedule, effect: als.Change, op: als.Operation{
	Name:    "schedule pause",
	Summary: "pause a schedule",
	Listing: als.Listing{Topic: als.TopicSchedules, Rank: 30, Text: "pause a schedule"},
	Example: "schedule pause nightly-backup",
	Params:  scheduleParam,
}}

var scheduleResumeCommand = definition{reply: call.resumeSchedule, effect: als.Change, op: als.Operation{
	Name:    "schedule resume",
	Summary: "resume a paused schedule",
	Listing: als.Listing{Topic: als.TopicSchedules, Rank: 40, Text: "resume a schedule"},
	Example: "schedule resume nightly-backup",
	Params:  scheduleParam,
}}

func (c call) listSchedules(ctx context.Context) (reply.Answer, error) {
	seen, err := c.Rights.Visible(ctx, c.By, c.req.Cluster)
	if err != nil {
		return reply.Answer{}, err
	}
	t := newTable("SCHEDULE", "CRON", "NEXT", "LAST", "COMMAND")
	var coming []report.Event
	var todo []string // advice about schedules that didn't run the last time
	err = c.Store.View(ctx, func(tx store.Tx) error {
		if coming, err = c.Queues.Coming(tx, c.Rights.Showing(seen)); err != nil {
			return err
		}
		coming = slices.DeleteFunc(coming, func(e report.Event) bool { return e.Schedule == "" })
		todo, err = c.scheduleRows(tx, t, coming)
		return err
	})
	for _, s := range c.Config.Broken {
		if c.Rights.Shows(seen, s.Cluster) {
			todo = append(todo, s.Says())
		}
	}
	if len(coming)+len(todo) == 0 {
		return reply.Answer{Text: "No schedules are configured for " + c.scope(seen) +
			". To add one, edit `schedules:` in alsbot's config."}, err
	}
	return t.answer(strings.Join(slices.Concat(nextSchedule(coming), todo, skippedSchedules(coming)), "\n")), err
}

// scheduleRows adds a row for each coming schedule to a table. It returns what to do about those that didn't run the last time.
func (h *Handler) scheduleRows(tx store.Tx, t *table, coming []report.Event) (todo []string, err error) {
	byName := map[string]config.Schedule{}
	for _, s := range h.Config.Schedules {
		byName[s.Name] = s
	}
	for _, e := range coming {
		s := byName[e.Schedule]
		last, complaint, err := h.lastTime(tx, s, e.At.Location())
		if err != nil {
			return nil, err
		}
		if complaint != "" && !e.Paused {
			todo = append(todo, complaint)
		}
		t.row(s.Name, s.Cron+" "+s.Timezone, nextCell(e), last, schedule.CommandOf(s))
	}
	return todo, nil
}

// nextCell says when a schedule really runs next, in its own zone.
func nextCell(e report.Event) string {
	switch {
	case e.Paused:
		return e.Skipped
	case e.Skipped == "":
		return e.At.Format("Mon " + reply.TimeLayout)
	case e.Resumes.IsZero():
		return "skipped"
	}
	return e.Resumes.Format("Mon " + reply.TimeLayout)
}

// nextSchedule returns a line about the first schedule that will run, if there is one. Slack shows a time in UTC in the reader's zone.
func nextSchedule(coming []report.Event) []string {
	starting := report.Starting(coming)
	if len(starting) == 0 {
		return nil
	}
	return []string{"Next: " + starting[0].Schedule + ", " + when.Full(starting[0].At.UTC()) + "."}
}

// skippedSchedules returns a line for each schedule whose next time will be skipped. The table already shows which are paused.
func skippedSchedules(coming []report.Event) (lines []string) {
	reasons := report.Reasons{}
	for _, e := range coming {
		if e.Skipped != "" && !e.Paused {
			lines = append(lines, fmt.Sprintf("Won't start: %s, %s: %s", e.Schedule, when.Full(e.At.UTC()), reasons.Of(e)))
		}
	}
	return lines
}

// lastTime says in words what became of a schedule's last slot, or of a later run by hand. Unless that ran, complaint says what to do.
func (h *Handler) lastTime(tx store.Tx, s config.Schedule, zone *time.Location) (last, complaint string, err error) {
	row, ok, err := runs.LastSlot(tx, s.Name)
	if err != nil {
		return "", "", err
	}
	if r, found, err := h.lastByHand(tx, s, row.At); found || err != nil {
		return fmt.Sprintf("%s %s %s, by %s", r.Asked.In(zone).Format(reply.TimeLayout), strings.ReplaceAll(string(r.State), "_", " "),
			r.ID,
			r.By.Name()), "", err
	}
	if !ok {
		return "never", "", nil
	}
	became := string(row.Outcome)
	if row.Run != "" {
		var r runs.Run
		if r, ok, err = runs.Get(tx, row.Run); ok {
			became = strings.ReplaceAll(string(r.State), "_", " ")
		}
	}
	if row.Outcome != runs.SlotRan {
		complaint = schedule.MissedText(row, s.Name, zone, 0)
	}
	return fmt.Sprintf("%s %s %s", row.At.In(zone).Format(reply.TimeLayout), became, row.Run), complaint, err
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
		if r.Typed != "" {
			r.Request, _ = als.ParseForAnyKind(r.Typed, h.Commands) // A command that no longer parses isn't the schedule's.
		}
		r.Request.Reason = ""
		found = r.By.Source != runs.FromSchedule && als.Command(r.Request) == als.Command(own.Request)
		return !found
	})
	return last, found, err
}

// runSchedule returns a schedule's command, to be requested by the person who typed `schedule run`.
func (c call) runSchedule(ctx context.Context) (command string, err error) {
	s, err := c.visibleSchedule(ctx)
	if err != nil {
		return "", err
	}
	if r, err := policy.ScheduledRun(c.Config, c.Commands, s); err == nil {
		return c.insteadOf(r.Request), nil
	}
	return schedule.CommandOf(s), nil
}

func (c call) pauseSchedule(ctx context.Context) (reply.Answer, error) {
	return c.setPaused(ctx, true)
}

func (c call) resumeSchedule(ctx context.Context) (reply.Answer, error) {
	return c.setPaused(ctx, false)
}

// visibleSchedule returns the schedule that a command names, if the person may see its cluster. Others are told that there is no
// such schedule.
func (c call) visibleSchedule(ctx context.Context) (config.Schedule, error) {
	name := c.req.Arg(0)
	seen, err := c.Rights.Visible(ctx, c.By, c.req.Cluster)
	if err != nil {
		return config.Schedule{}, err
	}
	var names []string
	for _, s := range c.Config.Schedules {
		if !c.Rights.Shows(seen, s.Cluster) {
			continue
		}
		if s.Name == name {
			return s, nil
		}
		names = append(names, s.Name)
	}
	where := ""
	if c.req.Cluster != "" {
		where = " of @" + c.req.Cluster
	}
	next := als.Advice{Text: als.DidYouMean(name, names)}.Or(als.Advise("To see them, type %s", als.Typed("schedule list")))
	return config.Schedule{}, &als.Refusal{Text: fmt.Sprintf("There is no schedule %s%s", als.Code(name), where), Next: next}
}

// setPaused pauses a schedule or resumes it. The store keeps that, so it
// survives a restart.
func (c call) setPaused(ctx context.Context, stop bool) (reply.Answer, error) {
	s, err := c.visibleSchedule(ctx)
	if err == nil {
		err = c.Rights.RequireRole(ctx, c.By, reply.Operator, s.Cluster)
	}
	if err != nil {
		return reply.Answer{}, err
	}
	var ans reply.Answer
	err = c.Store.Update(ctx, func(tx store.Tx) error {
		st, ok, err := runs.Schedules.Get(tx, s.Name)
		if err != nil {
			return err
		}
		if !ok {
			return &als.Refusal{Text: fmt.Sprintf("Schedule %s hasn't started yet", s.Name), Next: als.Advise("Try again in a moment")}
		}
		if (st.Paused != nil) == stop {
			ans = reply.Answer{Text: unchangedText(st, stop)}
			return nil
		}
		action := "resumed"
		st.Paused = nil
		ans = reply.Answer{Text: fmt.Sprintf("Schedule %s resumed by %s. To see its next run, type `schedule list`.", s.Name, c.By.Name()),
			Public: true}
		if stop {
			action = "paused"
			st.Paused = &runs.Decision{By: c.By, At: time.Now().UTC().Round(0)}
			ans.Text = fmt.Sprintf("Schedule %s paused by %s. It won't run until someone types `schedule resume %s`.", s.Name,
				c.By.Name(), s.Name)
			if st.Run != "" {
				state, goesOn, bad := runs.ActiveState(tx, st.Run)
				if goesOn {
					ans.Text += fmt.Sprintf(" Run %s, which it has already requested, isn't paused (%s). To stop it, type `cancel %s`.",
						st.Run,
						strings.ReplaceAll(string(state), "_", " "), st.Run)
				}
				err = errors.Join(err, bad)
			}
		}
		cluster, _ := c.Config.Cluster(s.Cluster)
		if reports := cmp.Or(s.Channel, cluster.Channel); reports != "" { // Tell the channel whose reports stop or resume.
			ans.Public = false
			err = errors.Join(err, runs.Tell(tx,
				runs.Outgoing{Kind: runs.TellChannel, Cluster: s.Cluster, Origin: runs.Origin{Channel: reports}, Text: ans.Text}))
		}
		return errors.Join(err, runs.Schedules.Put(tx, s.Name, st),
			runs.Note(tx, runs.Entry{By: c.By, Action: action, Cluster: s.Cluster, Detail: "schedule " + s.Name}))
	})
	return ans, err
}

// unchangedText answers a pause or a resume that changes nothing.
func unchangedText(s runs.Schedule, paused bool) string {
	if paused {
		return fmt.Sprintf("Schedule %s was already paused by %s. To resume it, type `schedule resume %s`.", s.Name, s.Paused.By.Name(),
			s.Name)
	}
	return fmt.Sprintf("Schedule %s isn't paused. To see its next run, type `schedule list`.", s.Name)
}
