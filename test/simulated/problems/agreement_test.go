package problems

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/health/daily"
	"alsbot/internal/health/nagios"
	"alsbot/internal/health/problem"
	"alsbot/internal/ops/monitor"
	"alsbot/internal/present/runjson"
	"alsbot/internal/runs"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
	"alsbot/sim/troubles"
)

// Law 7: people and programs get the same answer to whether somebody has to act, to how many problems there are, and to what comes next.

func TestProgramsSeeWhatPeopleSee(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	for _, trouble := range troubles.All {
		if !sweep.Whole() && !slices.Contains([]string{"host", "disk", "postgres", "onplan", "exclude"}, trouble.Name) {
			continue
		}

		t.Run(trouble.Name, func(t *testing.T) {
			var scrapes []scrape
			play(t, trouble.Options, func(m team) { scrapes = m.compareAnswers(trouble) })
			for _, one := range scrapes { // No program can be waited for in simulated time.
				one.meetsTheRules(t)
			}
		})
	}
}

// truth is the list of problems at one moment.
type truth struct {
	all, needy []problem.Entry
	isInDoubt  bool
}

func (m team) truthOf(cluster string) (tr truth) {
	m.Must(json.Unmarshal(m.Get("/problems?cluster="+cluster), &tr.all))
	tr.needy = slices.DeleteFunc(slices.Clone(tr.all), func(e problem.Entry) bool { return !e.NeedsPerson() })
	tr.isInDoubt = slices.ContainsFunc(tr.all, func(e problem.Entry) bool { return e.AsLevel() == problem.Unknown })
	return tr
}

func (tr truth) acts() bool { return len(tr.needy) > 0 }

func (tr truth) next() string {
	if !tr.acts() {
		return ""
	}
	return tr.needy[0].Next
}

// compareAnswers lets a trouble last, and compares all answers on its last morning. It then mutes it, and does the same a day later.
func (m team) compareAnswers(trouble troubles.Trouble) (scrapes []scrape) {
	began, hooks := time.Now(), len(m.Post.Hooks())
	trouble.Begin(m.Team)
	var daily runs.Run
	for range trouble.Mornings {
		if trouble.Name != "unapproved" {
			m.approveAll()
		}
		daily = m.Morning()
	}

	before := m.truthOf("")
	scrapes = append(scrapes, m.compareOnMorning(daily, before))
	if trouble.Name == "bad" { // The run that has failed and was undone is an event, which everybody hears of once.
		m.hearsOnlyOfTheRun(began, hooks)
	} else {
		m.compareNotices(before, began, hooks, trouble.Name == "mail")
	}
	if !before.acts() {
		return scrapes
	}

	m.muteAll(before.needy)
	began, hooks = time.Now(), len(m.Post.Hooks())
	daily = m.Morning()
	after := m.truthOf("")
	for _, e := range after.needy { // A day later, the trouble may have a further consequence.
		if slices.ContainsFunc(before.needy, func(muted problem.Entry) bool { return muted.Subject == e.Subject }) {
			m.t.Errorf("the muted %s is back", e.Subject)
		}
	}
	scrapes = append(scrapes, m.compareOnMorning(daily, after))
	m.compareNotices(after, began, hooks, trouble.Name == "mail")
	return scrapes
}

func (m team) muteAll(all []problem.Entry) {
	for _, e := range all {
		command := "mute " + e.Subject + " --for 14d"
		if e.Cluster != "" {
			command += " @" + e.Cluster
		}
		m.contains(command, m.Do(command).Text, "is muted until")
	}
}

func (m team) compareOnMorning(daily runs.Run, tr truth) scrape {
	m.t.Logf("%s: the list has %+v", time.Now().Format("Mon"), tr.all)
	metrics := m.compareMetrics(tr)
	m.compareReport(daily, tr)
	m.compareNagios("", tr)
	m.compareScreens("problems", tr)

	for _, cluster := range []string{"production", "staging"} {
		own := m.truthOf(cluster)
		m.compareNagios(cluster, own)
		m.compareScreens("problems @"+cluster, own)
	}

	m.judge(daily) // This compares the signs and the steps of Home, the report and its mail.
	m.compareReads()
	return metrics
}

var countOfProblems = regexp.MustCompile(`(\d+) problems? needs? you`)

// compareScreens compares an answer in Slack, on a terminal and in a pipe.
func (m team) compareScreens(command string, tr truth) {
	answer := m.Do(command)
	if command == "problems" { // In Slack, a channel stands for its clusters.
		m.compareCount("Slack", m.Say(scene.Ann, command).Text, tr)
	}
	m.compareCount("a terminal", textOf(answer.Screen), tr)
	m.compareCount("a pipe", answer.Text, tr)

	if next := tr.next(); next != "" && (answer.Table[1][5] != next || answer.Forms[0].Command != next) {
		m.t.Errorf("`%s` has the row %q and the buttons %v, want %q", command, answer.Table[1], answer.Forms, next)
	}
}

func (m team) compareCount(where, text string, tr truth) {
	m.t.Helper()
	got := "0"
	if match := countOfProblems.FindStringSubmatch(text); match != nil {
		got = match[1]
	}
	if got != fmt.Sprint(len(tr.needy)) {
		m.t.Errorf("%s counts %s problems, want %d:\n%s", where, got, len(tr.needy), text)
	}
}

func (m team) compareReport(morning runs.Run, tr truth) {
	title, _, _ := strings.Cut(morning.Verdict.Summary, ". ")
	acts := regexp.MustCompile(`(cluster|clusters|itself) needs? you`).MatchString(title)
	if acts != tr.acts() {
		m.t.Errorf("the report says %q, and the list has %+v", title, tr.needy)
	}

	var figures daily.Figures
	m.Must(json.Unmarshal(morning.Verdict.Data.Night, &figures))
	needy := slices.DeleteFunc(figures.Problems, func(e problem.Entry) bool { return !e.NeedsPerson() })
	if len(needy) != len(tr.needy) || (truth{needy: needy}).next() != tr.next() {
		m.t.Errorf("the report's JSON has %+v, and the list %+v", needy, tr.needy)
	}
}

func (m team) finding(check, cluster string) (f nagios.Finding) {
	m.Must(json.Unmarshal(m.Get("/nagios?check="+check+"&cluster="+cluster), &f))
	return f
}

func isAlarm(f nagios.Finding) bool { return f.State == nagios.Warning || f.State == nagios.Critical }

func (m team) compareNagios(cluster string, tr truth) {
	health := m.finding(monitor.CheckHealth, cluster)
	m.compareCount("Nagios", health.Text, tr)
	if isAlarm(health) != tr.acts() || !strings.Contains(health.Text, tr.next()) {
		m.t.Errorf("Nagios says %+v, and the list has %+v", health, tr.needy)
	}
	if cluster == "" {
		return
	}

	var parts []nagios.Finding
	for _, check := range []string{monitor.CheckBackup, monitor.CheckPatches, monitor.CheckRoles} {
		parts = append(parts, m.finding(check, cluster))
	}
	if slices.ContainsFunc(parts, isAlarm) != tr.acts() {
		m.t.Errorf("Nagios says %+v of @%s, and the list has %+v", parts, cluster, tr.needy)
	}
}

// compareNotices compares what the mail and the webhook have got since a time. hooks is how many notices the webhook had by then.
func (m team) compareNotices(tr truth, from time.Time, hooks int, isMailRefused bool) {
	_, mails := m.heard(from)
	notices := m.Post.Hooks()[hooks:]
	if !isMailRefused && len(notices) != len(mails) {
		m.t.Errorf("the webhook has got %q, and by mail:\n%s", notices, m.transcript(nil, mails))
	}

	isCalm := !tr.acts() && !tr.isInDoubt
	if tr.acts() && len(notices) == 0 {
		m.t.Errorf("the webhook has heard nothing of %+v", tr.needy)
	} else if isCalm && len(notices) > 0 {
		m.t.Errorf("nothing needs anybody, and the webhook has got %q", notices)
	}
}

func (m team) hearsOnlyOfTheRun(from time.Time, hooks int) {
	_, mails := m.heard(from)
	notices := m.Post.Hooks()[hooks:]
	if len(mails) != 1 || len(notices) != 1 || !strings.HasPrefix(notices[0], "Failed: os patch") {
		m.t.Errorf("the webhook has got %q, and by mail:\n%s", notices, m.transcript(nil, mails))
	}
}

// compareReads compares the JSON of each read on one cluster with its row in a read on both, and with the read's part of the list.
func (m team) compareReads() {
	for command, parts := range map[string][]problem.Part{
		"status": {problem.OfContact, problem.OfRoles}, "os status": {problem.OfPatches}, "backups": {problem.OfBackup},
	} {
		both := m.jsonOf(command + " @all")
		for _, member := range both.Members {
			if command == "backups" && (m.NoBackups || member.Cluster == "staging") {
				continue
			}

			alone, tr := m.jsonOf(command+" @"+member.Cluster), m.truthOf(member.Cluster)
			if alone.State != string(runs.Succeeded) { // A failed read is no answer. Its row has to fail too.
				m.contains("the row of "+command, member.Verdict.Outcome, "failed")
				continue
			}

			isOfPart := func(e problem.Entry) bool { // Images belong to the patches, but `os status` doesn't read them.
				return slices.Contains(parts, e.Kind.Part()) && !problem.Problem{Kind: e.Kind}.IsAboutImages()
			}
			v, mustWarn := alone.Verdict, slices.ContainsFunc(tr.needy, isOfPart)
			mayWarn := tr.acts() || tr.isInDoubt
			if v.Concern != member.Verdict.Concern || (mustWarn && !v.Concern) || (v.Concern && !mayWarn) {
				m.t.Errorf("`%s @%s` says %t, %q\nIts row says %t, %q\nThe list has %+v", command, member.Cluster, v.Concern, v.Summary,
					member.Verdict.Concern, member.Verdict.Summary, tr.all)
			}
		}
	}
}

func (m team) jsonOf(command string) runjson.Run {
	id := m.Do(command).Run
	m.Sleep(time.Minute)
	return runjson.Of(m.Run(id))
}
