// Package problems plays the troubles of a small team in simulated time, and judges what people see and hear of them.
package problems

import (
	"os"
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
	"alsbot/sim/troubles"
	"alsbot/sim/workspace"
)

func TestMain(m *testing.M) {
	bubble.Main()
	os.Exit(m.Run())
}

type team struct {
	*troubles.Team
	t *testing.T
}

// play runs a slow test. It begins at 10:05 UTC on a Monday, after a report that says that all is well.
func play(t *testing.T, o troubles.Options, test func(m team)) {
	t.Helper()
	sweep.Slow(t)
	t.Parallel()
	troubles.Play(t, o, func(t *testing.T, all *troubles.Team) {
		m := team{all, t}
		m.morningSays("all is well")
		m.Sleep(4 * time.Hour)
		test(m)
	})
}

// playQuickly is play for hosts without backups. It begins at once, after the first check.
func playQuickly(t *testing.T, o troubles.Options, test func(m team)) {
	t.Helper()
	sweep.Slow(t)
	t.Parallel()
	o.NoBackups, o.Watch, o.Now = true, "5m", time.Date(2027, time.January, 11, 10, 0, 0, 0, time.UTC)
	troubles.Play(t, o, func(t *testing.T, all *troubles.Team) {
		all.Do("os status @all")
		all.Sleep(6 * time.Minute)
		test(team{all, t})
	})
}

// reportOf returns the text of a daily report, as its mail has it.
func (m team) reportOf(r runs.Run) string {
	text := r.Verdict.Summary + "\n" + r.Verdict.Report
	for _, mail := range m.Post.MailsSince(r.Started) {
		if strings.Contains(mail.Subject, "Daily report") {
			text = mail.Body
		}
	}
	return text
}

// morningSays waits for the next report, which has to contain some texts.
func (m team) morningSays(want ...string) string {
	m.t.Helper()
	report := m.reportOf(m.Morning())
	m.contains("the report", report, want...)
	return report
}

func (m team) contains(what, text string, want ...string) {
	m.t.Helper()
	for _, one := range want {
		if !strings.Contains(text, one) {
			m.t.Errorf("%s lacks %q:\n%s", what, one, text)
		}
	}
}

// hears fails unless the channel has shown one message for each text since a time, and a mail has come for each. Without Slack, only
// the mails count. It returns the messages.
func (m team) hears(from time.Time, want ...string) []workspace.Message {
	m.t.Helper()
	messages, mails := m.heard(from)
	if len(mails) != len(want) || !m.MailOnly && len(messages) != len(want) {
		m.t.Fatalf("people should hear %q, and hear:\n%s", want, m.transcript(messages, mails))
	}
	for i, text := range want {
		m.contains("a mail", mails[i].Subject+"\n"+mails[i].Body, text)
		if !m.MailOnly {
			m.contains("a message", messages[i].Text(), text)
		}
	}
	return messages
}

func (team) transcript(messages []workspace.Message, mails []troubles.Mail) string {
	var all []string
	for _, one := range messages {
		all = append(all, "MESSAGE "+one.Text())
	}
	for _, one := range mails {
		all = append(all, "MAIL "+one.At.Format("Mon 15:04 ")+one.Subject)
	}
	return strings.Join(all, "\n")
}

// thread returns the replies to a message.
func (m team) thread(parent workspace.Message) (text string) {
	for _, one := range m.Slack.Messages(scene.Prod) {
		if one.Thread == parent.TS {
			text += one.Text() + "\n"
		}
	}
	return text
}

func mentionsApprovers(message workspace.Message) bool {
	return strings.Contains(string(message.Blocks), `"usergroup_id":"S0LEADS"`)
}

// listed is a row of `problems`.
type listed struct{ cluster, level, subject, text, next string }

func (m team) problems() (all []listed) {
	table := m.Do("problems").Table
	for _, row := range table[min(1, len(table)):] {
		all = append(all, listed{row[0], row[1], row[2], row[4], row[5]})
	}
	return all
}

// lists fails unless `problems` has exactly these subjects, each followed by its level.
func (m team) lists(want ...string) {
	m.t.Helper()
	var got []string
	for _, p := range m.problems() {
		got = append(got, p.subject, p.level)
	}
	if !slices.Equal(got, want) {
		m.t.Errorf("`problems` lists %q, want %q", m.problems(), want)
	}
}

// screen returns the answer to a read, as a terminal and Slack show it.
func (m team) screen(command string) []model.Line {
	answer := m.Do(command)
	if answer.Run == "" {
		return answer.Screen
	}
	m.Sleep(time.Minute)
	r := m.Run(answer.Run)
	if r.Verdict == nil || len(r.Verdict.Screen) == 0 {
		icon := model.IconGood
		if r.State != runs.Succeeded {
			icon = model.IconBad
		}
		return []model.Line{{Icon: icon, Text: r.Why()}}
	}
	return r.Verdict.Screen
}

func textOf(screen []model.Line) (text string) {
	for _, line := range screen {
		text += line.Icon + " " + line.Head + " " + line.Text + "\n"
	}
	return text
}

// last returns the newest run of a schedule on a cluster.
func (m team) last(schedule string) runs.Run {
	m.t.Helper()
	for _, r := range m.RunsSince(time.Now().AddDate(0, 0, -7)) {
		if r.By.Source == runs.FromSchedule && r.By.ID == schedule && r.Request.Cluster == "production" {
			return r
		}
	}
	m.t.Fatalf("the schedule %s has no run", schedule)
	return runs.Run{}
}

// approveAll has Bob approve what waits.
func (m team) approveAll() {
	for _, r := range m.RunsSince(time.Now().Add(-troubles.Day)) {
		if r.State == runs.Awaiting && !m.MailOnly {
			m.Press(scene.Bob, "Approve", r.ID)
		}
	}
}

// routine matches the requests and results of the weekly patch, and the notes about what a person has just done.
var routine = regexp.MustCompile(`schedule weekly asked|requested by schedule weekly|^Schedule \w+ (paused|resumed) by`)

// heard is Heard without the messages that come whatever else happens.
func (m team) heard(from time.Time) ([]workspace.Message, []troubles.Mail) {
	messages, mails := m.Heard(from)
	return slices.DeleteFunc(messages, func(one workspace.Message) bool { return routine.MatchString(one.Text()) }), mails
}
