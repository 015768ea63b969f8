package smallteam

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
	"alsbot/sim/workspace"
)

var (
	channels = flag.String("channels", "", "write the channel of each quarter into this directory")
	quarters = flag.Int("quarters", 2, "how many quarters the nightly level plays; the first one has an ALS cluster too")
)

// People only approve requests and press first buttons. Three laws hold:
//
//  1. A report is green exactly if nobody has to act.
//  2. The first button of any other report makes progress, or the report says what to do outside alsbot.
//  3. Each fix runs on each host within 14 days, or a report has needed somebody by then, and has said why.
//
// The nightly level plays whole quarters, and -v prints their figures.
func TestAQuarter(t *testing.T) {
	if !sweep.Whole() {
		play(t, func(m team) {
			playWeeks(m, 1, [][]event{{badUpdate, databaseFix}, {deadHost}, {retiredHost, droppedDatabase}})
		})
		return
	}
	for seed := range *quarters {
		t.Run(fmt.Sprint("seed", seed), func(t *testing.T) {
			playWith(t, bubble.Options{Web: seed == 0}, func(m team) { playWeeks(m, uint64(seed), nil) })
		})
	}
}

// quarter is a life with its figures.
type quarter struct {
	*life
	green, presses int
	evening        map[string][]string
}

// playWeeks plays some weeks with their events. Without any, it plays two weeks of fixes,
// and then eleven with all events in a random order.
func playWeeks(m team, seed uint64, weeks [][]event) {
	q := quarter{life: newLife(m, seed, append([]string{"libc6", "openssl", "nginx", kernel, database}, ordinary...)...)}
	defer m.writeChannel()
	if weeks == nil {
		weeks = make([][]event, 2+len(events))
		for i, week := range q.dice.Perm(len(events)) {
			weeks[2+week] = events[i : i+1]
		}
	}
	for week, special := range weeks {
		q.planFixes(week)
		for _, plan := range special {
			plan(q.life, week)
		}
		greenBefore := q.green
		began, cpu := time.Now(), m.processorTime()
		for day := 7 * week; day < 7*(week+1); day++ {
			q.playDay(day)
		}
		posted := len(m.postedSince(began))
		if isCalm := special == nil && q.green == greenBefore+7; isCalm && !q.hasALS() && posted > 9 {
			m.t.Errorf("the calm week %d has %d messages", week+1, posted)
		}
		m.t.Logf("week %d: %d messages, %.2f s a day, a store of %d KiB", week+1, posted, (m.processorTime()-cpu).Seconds()/7,
			m.snapshotSizeOn(7*(week+1))>>10)
	}
	m.t.Logf("%d of %d reports were green, and Ann pressed %d buttons", q.green, 7*len(weeks), q.presses)
	q.logWaits()
}

// playDay plays from the afternoon of a day to the next morning. People work from Monday to Friday.
func (q *quarter) playDay(day int) {
	q.liveUntil(at(day, 15))
	for _, happen := range q.afternoons[day] {
		happen()
	}
	q.evening = q.backups()
	for _, hour := range []int{1, 3, 7} {
		q.liveUntil(next(time.Now(), hour).Add(30 * time.Minute))
		q.look()
	}
	report, todo := q.report(), q.todo(q.evening)
	if isGreen(report) != (len(todo) == 0) || isGreen(report) && (len(report.Buttons()) > 0 || strings.Contains(report.Text(), "⚠️")) {
		q.t.Errorf("law 1, %s: there is %q to do, and the report says:\n%s", today(), todo, report.Text())
	}
	if isGreen(report) {
		q.green++
	} else {
		q.t.Logf("%s: %q", today(), todo)
	}
	q.judgeWaits(report)
	q.notePromises(namesADay.MatchString(report.Text()))
	if (day+1)%7 < monday || q.bobIsAway {
		return
	}
	q.liveUntil(next(time.Now(), 9))
	q.approveAll()
	if !isGreen(report) {
		q.follow(report, todo)
	}
}

var namesADay = regexp.MustCompile(`(Updates|Patches): \d+ fix(es)? go(es)? out`)

// follow has Ann press the first button of a report that needs her.
func (q *quarter) follow(report workspace.Message, todo []string) {
	var made runs.Run
	if len(report.Buttons()) > 0 {
		q.presses++
		made = q.pressFirst(report)
		q.look()
	}
	if !made.At.IsZero() && made.State == runs.Queued {
		for _, f := range q.fixes {
			if q.readyAt(f).Before(made.At) {
				f.requestedFor = made.At
			}
		}
	}
	if len(q.todo(q.evening)) >= len(todo) && !strings.Contains(report.Text(), "To do: ") {
		q.t.Errorf("law 2, %s: `%s` (%s) hasn't helped with %q. The report says:\n%s", today(), made.Text, made.Why(), todo, report.Text())
	}
}

// judgeWaits notes the fixes that a report has called for, and fails for one that has become late without such a call.
func (q *quarter) judgeWaits(report workspace.Message) {
	for _, f := range q.fixes {
		for _, host := range q.needing(f) {
			namesIt := strings.Contains(report.Text(), f.name) || strings.Contains(report.Text(), host)
			f.wasNamed = f.wasNamed || q.isBehind(f, host) && !isGreen(report) && namesIt
			if f.runs[host].IsZero() && time.Since(f.published) > maxWait && !f.wasNamed {
				q.t.Errorf("law 3, %s: %s has lacked %s %d for 14 days, and no report has said so", today(), host, f.name, f.version)
			}
		}
	}
}

// logWaits prints how long the fixes have taken to reach their last host.
func (q *quarter) logWaits() {
	var arrived, waiting []float64
	for _, f := range q.fixes {
		var longest time.Duration
		for _, host := range q.needing(f) {
			longest = max(longest, f.runs[host].Sub(f.published))
		}
		if slices.ContainsFunc(q.needing(f), func(host string) bool { return f.runs[host].IsZero() }) {
			waiting = append(waiting, time.Since(f.published).Hours()/24)
		} else {
			arrived = append(arrived, longest.Hours()/24)
		}
	}
	slices.Sort(arrived)
	if len(arrived) == 0 {
		q.t.Fatal("no fix has arrived")
	}
	q.t.Logf("%d fixes have arrived after a median of %.1f days, and at most %.1f. The others have waited %.1f days",
		len(arrived), arrived[len(arrived)/2], arrived[len(arrived)-1], waiting)
}

func isGreen(report workspace.Message) bool { return strings.Contains(report.Text(), "all is well") }

// report returns this morning's report.
func (m team) report() workspace.Message {
	m.t.Helper()
	for _, one := range slices.Backward(m.postedSince(time.Now().Add(-oneDay))) {
		if strings.Contains(one.Text(), "Daily report, "+today()) {
			return one
		}
	}
	m.t.Fatalf("%s has no report", today())
	return workspace.Message{}
}

// pressFirst has Ann press the first button of a message, and Bob approve. A button that restarts something has to say when.
func (m team) pressFirst(message workspace.Message) (made runs.Run) {
	m.t.Helper()
	m.Sleep(time.Second)
	began, label := time.Now(), message.Buttons()[0]
	m.PressOn(scene.Ann, label, message)
	m.Sleep(2 * time.Minute)
	m.approveAll()
	m.Sleep(20 * time.Minute)
	if all := m.RunsSince(began); len(all) > 0 {
		made = all[len(all)-1]
	}
	saysWhen := strings.Contains(label, cmp.Or(made.Request.Flag(model.FlagAt), " now"))
	if made.Effect == model.Restart && !saysWhen || strings.Contains(label, "--") {
		m.t.Errorf("%s: the button %q has started `%s`", today(), label, made.Text)
	}
	return made
}

func (m team) approveAll() {
	for _, r := range m.RunsSince(time.Now().Add(-oneDay)) {
		if r.State == runs.Awaiting {
			m.approve(r.ID)
		}
	}
}

// postedSince returns the messages that the channel shows from a time on.
func (m team) postedSince(from time.Time) []workspace.Message {
	return slices.DeleteFunc(m.Slack.Messages(scene.Prod), func(one workspace.Message) bool {
		return postedAt(one).Before(from) || one.Thread != "" && !one.Broadcast
	})
}

func postedAt(m workspace.Message) time.Time {
	var seconds int64
	_, _ = fmt.Sscanf(m.TS, "%d", &seconds)
	return time.Unix(seconds, 0)
}

func (m team) writeChannel() {
	if *channels == "" {
		return
	}
	var text strings.Builder
	for _, one := range m.postedSince(time.Time{}) {
		fmt.Fprintf(&text, "=== %s\n%s\n\n", postedAt(one).In(berlin).Format("Mon 2 Jan 15:04"), one.Text())
	}
	m.must(os.WriteFile(filepath.Join(*channels, filepath.Base(m.t.Name())+".txt"), []byte(text.String()), 0o644))
}
