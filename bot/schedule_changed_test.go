package bot_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"alsbot/bot/bottest"
	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/sim/workspace"
)

// scheduled is a run of a schedule that has ended well.
func scheduled(id, schedule, operation, report string) runs.Run {
	now := time.Now()
	return runs.Run{
		ID: id, Text: operation + " @prod", Request: model.Request{Operation: operation, Cluster: "prod"}, Effect: model.Read, State: runs.Succeeded,
		By: runs.Principal{Source: runs.FromSchedule, ID: schedule}, Asked: now, Started: now, Ended: now,
		Verdict: &model.Verdict{Outcome: model.Succeeded, Summary: "2 patches are missing.", Report: report},
	}
}

// A scheduled list of patches is posted only if it has changed. Other scheduled reads are always posted, unless they are left to
// the daily report.
func TestSchedulesPostNews(t *testing.T) {
	t.Parallel()
	s := newStage(t, func(c *config.Config) {
		c.Schedules = []config.Schedule{{Name: "patches"}, {Name: "roles"}, {Name: "quiet", Report: config.ReportDaily}}
	})
	posted := func(r runs.Run) int {
		t.Helper()
		before := len(s.ws.Messages(prod))
		s.engine.set(t, r, runs.PostRun)
		s.waitAllSent()
		return len(s.ws.Messages(prod)) - before
	}
	back := scheduled("r7", "quiet", "status", "a")
	back.Series, back.Nth = "r6", 2
	worse := scheduled("r6", "quiet", "status", "a")
	worse.Verdict.Concern = true
	for i, tt := range []struct {
		run  runs.Run
		want int
	}{
		{scheduled("r0", "patches", "patch status", "a, b"), 1}, {scheduled("r1", "patches", "patch status", "a, b"), 0},
		{scheduled("r2", "patches", "patch status", "a, b, c"), 1}, {scheduled("r3", "roles", "status", "a"), 1}, {scheduled("r4", "roles", "status", "a"), 1},
		{scheduled("r5", "quiet", "status", "a"), 0}, {worse, 1}, {back, 1},
	} {
		if got := posted(tt.run); got != tt.want {
			t.Errorf("%d: %d messages, not %d\n%s", i, got, tt.want, fmt.Sprint(s.ws.Transcript(prod)))
		}
	}
}

// An answer that Slack has refused still counts as news next time.
func TestAListThatSlackRefusedIsStillNews(t *testing.T) {
	t.Parallel()
	s := newStage(t, func(c *config.Config) { c.Schedules = []config.Schedule{{Name: "patches"}} })
	s.ws.Fail("chat.postMessage", 1, workspace.Refused("not_in_channel"))
	for _, id := range []string{"r0", "r1"} {
		s.engine.set(t, scheduled(id, "patches", "patch status", "a, b"), runs.PostRun)
		s.waitAllSent()
	}
	if n := len(s.ws.Messages(prod)); n != 1 {
		t.Errorf("%d messages tell of the patches, not 1", n)
	}
}

// If a schedule reports to another channel now, its unchanged answer is news there.
func TestAListIsNewsInAnotherChannel(t *testing.T) {
	t.Parallel()
	s := newStage(t, func(c *config.Config) { c.Schedules = []config.Schedule{{Name: "patches"}} })
	for id, channel := range map[string]string{"r0": prod, "r1": approve} {
		r := scheduled(id, "patches", "patch status", "a, b")
		r.Origin.Channel = channel
		s.engine.set(t, r, runs.PostRun)
		s.waitAllSent()
		if n := len(s.ws.Messages(channel)); n != 1 {
			t.Errorf("%d messages tell %s of the patches, not 1", n, channel)
		}
	}
}

// People take a silent channel for good news, so monitoring reports a channel that refuses messages.
func TestAChannelThatGetsNoMessagesIsKnown(t *testing.T) {
	t.Parallel()
	s := newStage(t, func(c *config.Config) { c.Clusters = []config.Cluster{{Name: "prod", Channel: prod}} })
	for i, tt := range []struct {
		fails int
		says  string
	}{{0, ""}, {1, "@prod's channel C0PROD gets no messages: alsbot isn't in the channel. Invite it"}, {0, ""}} {
		s.ws.Fail("chat.postMessage", tt.fails, workspace.Refused("not_in_channel"))
		s.engine.set(t, bottest.NewRun(fmt.Sprint("r", i), runs.Failed, prod), runs.PostRun)
		s.waitAllSent()
		if got := fmt.Sprint(s.bot.Posts()); tt.says == "" && got != "<nil>" || !strings.Contains(got, tt.says) {
			t.Errorf("%d: %s", i, got)
		}
	}
}

// A schedule with `report: changes` posts an answer that differs from the last one in the channel, every failure, and the success after it.
func TestReportChanges(t *testing.T) {
	t.Parallel()
	s := newStage(t, func(c *config.Config) { c.Schedules = []config.Schedule{{Name: "roles", Report: config.ReportChanges}} })
	for i, tt := range []struct {
		name, answer, series string
		state                runs.State
		want                 int
	}{
		{"the first answer", "a", "", runs.Succeeded, 1},
		{"a run that has no answer yet", "", "", runs.Running, 0},
		{"the same answer", "a", "", runs.Succeeded, 0},
		{"another answer", "b", "", runs.Succeeded, 1},
		{"a failure", "b", "", runs.Failed, 1},
		{"the same answer after a failure", "b", "earlier", runs.Succeeded, 1},
		{"another answer after a failure", "c", "earlier", runs.Succeeded, 1},
		{"the answer from before that failure", "b", "", runs.Succeeded, 1},
		{"that answer again", "b", "", runs.Succeeded, 0},
	} {
		r := scheduled(fmt.Sprint("r", i), "roles", "status", tt.answer)
		r.State, r.Series, r.Verdict.Whole = tt.state, tt.series, true
		before := len(s.ws.Messages(prod))
		s.engine.set(t, r, runs.PostRun)
		s.waitAllSent()
		if got := len(s.ws.Messages(prod)) - before; got != tt.want {
			t.Errorf("%s: %d messages, not %d", tt.name, got, tt.want)
		}
	}
}
