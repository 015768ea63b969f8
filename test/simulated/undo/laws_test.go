package undo

import (
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
	"alsbot/sim/workspace"
)

// This file holds three laws of a bad night. The package nginx owns the service nginx, which loads openssl, and has no tie to curl.

// leads is the group of the approvers.
const leads = "S0LEADS"

// onlyBad makes version 2 of some packages break the service nginx, and that of no other.
func (m team) onlyBad(names ...string) {
	m.edit("nginx", func(p *node.Package) { p.Bad = "" })
	for _, name := range names {
		m.edit(name, func(p *node.Package) { p.Bad, p.Harm = "2", "breaks=nginx" })
	}
}

// firstSteps returns what each screen about @web offers first.
func (m team) firstSteps(results ...runs.Run) map[string]string {
	firstOf := func(r runs.Run) string { return append(r.Offers(), "nothing")[0] }
	steps := map[string]string{}
	for _, r := range results {
		steps["the result of "+r.Text] = firstOf(m.Run(r.ID))
	}
	for _, command := range []string{"status", "os status", "daily", "undrain web1"} {
		steps[command] = firstOf(m.finish(m.request(command + " @web")))
	}
	known, err := m.Engine().Watched(m.t.Context(), "web")
	m.must(err)
	steps["the Home tab"] = string(known.Health(time.Now()).Problems[0].Next)
	return steps
}

func TestAllScreensOfferTheSameFirstStep(t *testing.T) {
	sweep.Slow(t)
	for name, night := range map[string]struct {
		bad   []string
		fault string // fault is what apt does after the patch.
		steps []string
	}{
		"its own package": {bad: []string{"nginx"}, steps: []string{`undo \w+ nginx --node`}},
		"another package": {bad: []string{"curl"}, steps: []string{`undo \w+ nginx --node`, `undo \w+ openssl --node`, `undo \w+ --node`}},
		"the undo fails":  {bad: []string{"nginx"}, fault: "fails", steps: []string{`undo \w+ nginx --node`, "^output "}},
	} {
		t.Run(name, func(t *testing.T) {
			play(t, pool, func(m team) {
				m.onlyBad(night.bad...)
				m.publish("2", "curl", "nginx", "openssl")
				results := []runs.Run{m.do("os patch", runs.Failed)}
				m.must(m.Web.Fault("apt@web1", night.fault))
				for _, step := range night.steps {
					want := m.first(results[len(results)-1])
					for screen, got := range m.firstSteps(results...) {
						if got != want {
							m.t.Errorf("%s offers %q, and the last result %q", screen, got, want)
						}
					}
					if m.says(want, step); strings.HasPrefix(want, "os undo") {
						results = append(results, m.finish(m.request(want)))
					}
				}
			})
		})
	}
}

func TestOnlyTheCulpritStaysHeld(t *testing.T) {
	sweep.Slow(t)
	for culprit, want := range map[string]string{"nginx": "2 1 2", "openssl": "2 2 1", "curl": "1 2 2"} {
		t.Run(culprit, func(t *testing.T) {
			play(t, pool, func(m team) {
				m.onlyBad(culprit)
				m.publish("2", "curl", "nginx", "openssl")
				m.undoAll("os patch")
				m.do("os patch", runs.Succeeded)
				m.has("web1", want)
				m.has("web2", want)
				m.says(m.concerns("web"), "^the update "+culprit+" 2 is held back[^;]*; "+culprit+" is held back until")
			})
		})
	}
}

// posted returns the new messages that the channel shows after something has happened. Replies that stay in a thread don't count.
func (m team) posted(happen func()) []workspace.Message {
	before := len(m.Slack.Messages(scene.Prod))
	happen()
	return slices.DeleteFunc(m.Slack.Messages(scene.Prod)[before:], func(one workspace.Message) bool { return one.Thread != "" && !one.Broadcast })
}

// mentioning returns those of some messages that have mentioned a person or a group when they were posted.
func mentioning(all []workspace.Message, id string) []workspace.Message {
	return slices.DeleteFunc(slices.Clone(all), func(one workspace.Message) bool {
		return one.Edits > 0 || !strings.Contains(string(one.Blocks), `_id":"`+id+`"`)
	})
}

func TestAChangeThatBeginsToFailUnattendedMentionsSomebody(t *testing.T) {
	sweep.Slow(t)
	schedule := func(keys string) string {
		return "\nschedules: [{name: night, cluster: web, cron: \"0 3 * * *\", command: os patch" + keys + "}]"
	}
	for name, night := range map[string]struct {
		config    string
		prepare   func(team)
		mentioned []string
	}{
		"a schedule":       {schedule(""), func(team) {}, []string{leads}},
		"a quiet schedule": {schedule(", report: daily"), func(team) {}, []string{leads}},
		"a host is down":   {schedule(""), func(m team) { m.must(m.Web.Fault("down@web1", "yes")) }, []string{leads}},
		"a schedule that asks": {schedule(", ask: 12h"), func(m team) {
			m.Sleep(7 * time.Hour)
			m.Press(scene.Bob, "Approve", m.last("night").ID)
		}, []string{scene.Bob}},
		"a request for later": {"", func(m team) { m.finish(m.request(`os patch --at "Sun 03:00"`)) }, []string{scene.Ann, scene.Bob}},
	} {
		t.Run(name, func(t *testing.T) {
			play(t, pool+night.config, func(m team) {
				m.publish("2", "nginx")
				night.prepare(m)
				m.SleepUntil(time.Date(2027, 1, 10, 2, 0, 0, 0, time.UTC))
				first := m.posted(func() { m.Sleep(5 * time.Hour) })
				second := m.posted(func() { m.Sleep(day) })
				for _, id := range night.mentioned {
					if once, again := len(mentioning(first, id)), len(mentioning(second, id)); once != 1 || again != 0 {
						m.t.Errorf("%s is mentioned %d times in the first night, and %d times in the second", id, once, again)
					}
				}
			})
		})
	}
}

func TestAScheduleOnALSMentionsPeopleOnceForEachReason(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	config := bubble.Config{More: "watch: {every: 0}\nschedules: [{name: night, cluster: prod, cron: \"0 3 * * *\", command: restart dea}]"}
	bubble.Test(t, bubble.Options{Config: config}, func(t *testing.T, b *bubble.Bubble) {
		m := team{b, t}
		for i, night := range []struct {
			down     string
			mentions int
		}{{"", 0}, {"10.0.0.12", 1}, {"10.0.0.12", 0}, {"10.0.0.10", 1}, {"", 0}, {"10.0.0.10", 1}} {
			for _, ip := range []string{"10.0.0.10", "10.0.0.12"} {
				b.Nodes.SetDown(ip, ip == night.down)
			}
			if got := len(mentioning(m.posted(func() { m.Sleep(day) }), leads)); got != night.mentions {
				t.Fatalf("night %d has %d mentions, want %d:\n%s", i+1, got, night.mentions, b.Transcript())
			}
		}
	})
}
