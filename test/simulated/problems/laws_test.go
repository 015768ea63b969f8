package problems

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
	"alsbot/sim/troubles"
	"alsbot/sim/workspace"
)

// Three laws hold, beside those of package smallteam:
//
//  4. No screen warns while the report says "all is well".
//  5. All screens give a problem the same level and step.
//  6. One cause makes at most two messages, unless it gets worse.

var ways = map[string]bool{"Slack": false, "mail": true}

// Each trouble meets a new installation.
func TestTheLawsHoldForEachTrouble(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	for way, mailOnly := range ways {
		for _, trouble := range troubles.All {
			if !sweep.Whole() && !slices.Contains([]string{"Slack/host", "mail/disk", "Slack/nginx", "mail/dropped"}, way+"/"+trouble.Name) ||
				mailOnly && trouble.Name == "stagingdown" {
				continue
			}
			t.Run(way+"/"+trouble.Name, func(t *testing.T) {
				trouble.Options.MailOnly = mailOnly
				play(t, trouble.Options, func(m team) { m.suffer(trouble) })
			})
		}
	}
}

// One installation meets all troubles that can end, in a random order, and gets a fix on most days.
func TestAQuarterOfTroubles(t *testing.T) {
	sweep.Nightly(t)
	t.Parallel()
	for way, mailOnly := range ways {
		t.Run(way, func(t *testing.T) {
			play(t, troubles.Options{MailOnly: mailOnly, Watch: "2h"}, func(m team) {
				dice := rand.New(rand.NewPCG(uint64(len(way)), 0))
				ending := slices.DeleteFunc(slices.Clone(troubles.All), func(one troubles.Trouble) bool {
					return one.End == nil || mailOnly && one.Name == "stagingdown"
				})
				order := dice.Perm(len(ending))
				for week := range 13 {
					monday, before := time.Now(), dice.IntN(3)
					m.Release("curl", "")
					for range before {
						m.calmDay()
					}
					if week < len(order) {
						t.Logf("week %d: %s", week+1, ending[order[week]].Name)
						m.suffer(ending[order[week]])
					}
					for time.Since(monday) < 7*troubles.Day-time.Hour {
						m.calmDay()
					}
				}
			})
		})
	}
}

// calmDay plays until 10:05 UTC on the next day.
func (m team) calmDay() {
	m.judge(m.Morning())
	m.approveAll()
	m.SleepUntil(time.Now().Truncate(troubles.Day).Add(10*time.Hour + 5*time.Minute))
}

// suffer plays a trouble until the morning after its end.
func (m team) suffer(trouble troubles.Trouble) {
	began := time.Now()
	trouble.Begin(m.Team)
	for range trouble.Mornings {
		m.judge(m.Morning())
		if trouble.Name != "unapproved" {
			m.approveAll()
		}
	}
	if trouble.End != nil {
		m.Sleep(2 * time.Hour)
		trouble.End(m.Team)
	}
	m.calmDay()
	messages, mails := m.heard(began)
	// A fix that misses its night is a cause of its own. Only Slack tells of it while the mail server refuses alsbot.
	most := 2
	if slices.ContainsFunc(mails, func(mail troubles.Mail) bool { return strings.Contains(mail.Body, "cluster:updates") }) ||
		slices.ContainsFunc(messages, func(one workspace.Message) bool { return strings.Contains(one.Text(), "has missed its day") }) {
		most++
	}
	if len(messages) > most || len(mails) > most {
		m.t.Errorf("law 6: for the trouble %q, people hear:\n%s", trouble.Name, m.transcript(messages, mails))
	}
	m.t.Logf("%s: %d messages and %d mails", trouble.Name, len(messages), len(mails))
}

var icons = map[string]string{"urgent": model.IconBad, "needs you": model.IconWarn}

// worstIcon returns the worst sign in a text, or "".
func worstIcon(text string) string {
	for _, icon := range []string{model.IconBad, model.IconWarn} {
		if strings.Contains(text, icon) {
			return icon
		}
	}
	return ""
}

// iconOf returns the sign that a screen puts before a cluster's name, if that is a warning.
func iconOf(cluster, text string) string {
	return worstIcon(strings.Join(regexp.MustCompile(`(?m)^\S+ +\*?@?`+cluster+`\b`).FindAllString(text, -1), ""))
}

// judge checks laws 4 and 5, five minutes after a report.
func (m team) judge(r runs.Run) {
	m.t.Helper()
	day, report, list := time.Now().Format("Mon 2 Jan"), m.reportOf(r), m.problems()
	overviews := map[string]string{"problems": textOf(m.screen("problems"))}
	steps := map[string]string{}
	if strings.Contains(report, "Audit log") {
		overviews["the mail"], steps["the mail"] = report, report
	}
	if !m.MailOnly {
		posted := m.See("Daily report, " + day + ":")
		overviews["the report"], steps["the report"] = posted.Text(), strings.ReplaceAll(string(posted.Blocks), `\"`, `"`)
		overviews["Home"] = m.Home(scene.Ann)
	}
	if screen := m.screen("clusters"); len(screen) > 0 { // Otherwise it is a table without signs.
		overviews["clusters"] = textOf(screen)
	}
	for name, text := range overviews {
		for _, cluster := range []string{"production", "staging"} {
			var worst listed
			if i := slices.IndexFunc(list, func(p listed) bool { return p.cluster == "@"+cluster }); i >= 0 {
				worst = list[i]
			}
			if got, want := iconOf(cluster, text), icons[worst.level]; got != want {
				m.t.Errorf("law 5, %s: %s has %q for @%s, and the list has %q:\n%s", day, name, got, cluster, list, text)
			}
			if shown, has := steps[name]; has && icons[worst.level] != "" && !strings.Contains(shown, worst.next) {
				m.t.Errorf("law 5, %s: %s lacks the step `%s`:\n%s", day, name, worst.next, text)
			}
		}
	}
	needy := slices.DeleteFunc(slices.Clone(list), func(p listed) bool { return icons[p.level] == "" || p.cluster != "@production" })
	isWell := strings.Contains(report, "all is well")
	for _, command := range []string{"status", "os status", "backups"} {
		if command == "backups" && m.NoBackups {
			continue
		}
		screen := m.screen(command + " @production")
		if text := textOf(screen); isWell && worstIcon(text) != "" {
			m.t.Errorf("law 4, %s: `%s` says:\n%s", day, command, text)
		}
		if command == "status" {
			m.judgeStatus(day, screen, needy)
		}
	}
	if isWell && slices.ContainsFunc(list, func(p listed) bool { return icons[p.level] != "" }) {
		m.t.Errorf("law 4, %s: the list has %q", day, list)
	}
}

// judgeStatus compares the rows of hosts with their problems of the kinds that `status` shows.
func (m team) judgeStatus(day string, screen []model.Line, needy []listed) {
	m.t.Helper()
	for _, row := range screen[1:] {
		isOfRow := regexp.MustCompile(fmt.Sprintf(`^%s($|:(role|service|missing|disk|drained|change)\b)`, regexp.QuoteMeta(row.Head)))
		if i := slices.IndexFunc(needy, func(p listed) bool { return isOfRow.MatchString(p.subject) }); i >= 0 &&
			row.Icon != icons[needy[i].level] {
			m.t.Errorf("law 5, %s: the list has %q, and `status` says:\n%s", day, needy[i], textOf(screen))
		}
	}
}
