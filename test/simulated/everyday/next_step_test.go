package everyday

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/node"
	"alsbot/sim/postgres"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
	"alsbot/sim/troubles"
)

// playWithDatabase runs a test with @staging, which needs no approval, and with @production, whose db1 has the database shop.
func playWithDatabase(t *testing.T, test func(m team, world *troubles.Team)) {
	t.Helper()
	sweep.Slow(t)
	t.Parallel()
	options := troubles.Options{Now: bubble.Monday, Edits: []string{", on_failure: undo", ""}}
	troubles.Play(t, options, func(t *testing.T, world *troubles.Team) { test(team{world.Bubble, t}, world) })
}

// approved has Ann type a command, and Bob approve it if it needs that. The run has to succeed.
func (m team) approved(command string) string {
	m.t.Helper()
	id := m.ask(scene.Ann, command)
	m.Sleep(10 * time.Second)
	if m.Run(id).State == runs.Awaiting {
		m.Press(scene.Bob, "Approve", id)
	}
	if _, asksForName := m.Slack.Modal(scene.Bob); asksForName {
		_, err := m.Slack.Submit(m.t.Context(), scene.Bob, map[string][]string{"name": {m.Run(id).Cluster.Name}})
		m.must(err)
	}
	return m.Ended(id, runs.Succeeded).ID
}

// advised returns the first command that a text tells people to type.
func (m team) advised(text string) string {
	m.t.Helper()
	match := regexp.MustCompile(`type /als (.*? @\w+)`).FindStringSubmatch(text)
	if match == nil {
		m.t.Fatalf("this names no command for a cluster:\n%s", text)
	}
	return match[1]
}

func (m team) hasTables(count int) {
	m.t.Helper()
	databases, err := m.Web.Databases("db1")
	m.must(err)
	if got := databases["shop"].Tables; len(got) != count {
		m.t.Fatalf("shop has the tables %v", got)
	}
}

func TestUndoOffersTheLastChangeOfEachCluster(t *testing.T) {
	playWithDatabase(t, func(m team, world *troubles.Team) {
		m.matches(m.refused(scene.Ann, "undo"), "No recent change")

		// The shop loses its tables, and the advice for the suspect backup brings them back.
		m.approved("backup @production")
		m.must(m.Web.SetDatabase("db1", "shop", postgres.Tables{}))
		m.Ended(m.ask(scene.Ann, "backup @production"), runs.Failed)
		problems := m.refused(scene.Ann, "problems")
		m.matches(problems, `is suspect.*backups accept \w+ @production`)
		restore := m.approved(m.advised(problems))
		m.hasTables(1)

		world.Release("curl", "")
		update := m.approved("os patch @staging")
		m.approved("restart nginx @staging")
		m.matches(m.refused(scene.Ann, "undo"), "curl.*restart nginx.*os undo "+update+" @staging.*--undo "+restore+" @production")
		m.lacks(m.refused(scene.Ann, "undo @production"), update)
		m.lacks(m.refused(scene.Ann, "undo "+update), restore)
		m.lacks(m.refused(scene.Dan, "undo"), `\[`) // A viewer gets no button.

		m.Press(scene.Ann, "Undo on all hosts @staging", update)
		m.Ended(m.Runs()[0].ID, runs.Succeeded)
		m.approved(m.advised(m.refused(scene.Ann, "roll back")))
		m.hasTables(0)
		m.matches(m.refused(scene.Ann, "undo"), "No recent change.*restart nginx")
		m.matches(m.refused(scene.Ann, "undo "+update), "already undone")
	})
}

func TestTheRepairIsTheFirstAdvice(t *testing.T) {
	playWithDatabase(t, func(m team, world *troubles.Team) {
		world.Release("nginx", "breaks=nginx")
		failed := m.Ended(m.ask(scene.Ann, "os patch @staging"), runs.Failed)
		m.lacks(failed.Verdict.Report+failed.Next.Text, `roll\.ignore`)
		m.matches(m.Do("run "+failed.ID).Pre, `os undo .*roll\.ignore`)
		if offered := m.advised(m.refused(scene.Ann, "undo")); offered != failed.Offers()[0] {
			t.Errorf("`undo` offers `%s`, and the failed run `%s`", offered, failed.Offers()[0])
		}

		m.Web.SetDown("db1", true)
		for _, command := range []string{"backup @production", "os patch @production"} {
			next := m.Ended(m.ask(scene.Ann, command), runs.Failed).Next.Text
			m.matches(next, "^Start or repair db1")
			m.lacks(next, "config")
		}
	})
}

func TestUndoOnALS(t *testing.T) {
	sweep.Nightly(t)
	t.Parallel()
	playWith(t, bubble.Options{}, func(m team) {
		backup := m.approved("export cluster")
		m.must(m.Nodes.Publish(node.Patch{Name: "one", Severity: "optional", Roles: []string{"dea"}}))
		m.approved("patch install one")
		m.matches(m.advised(m.refused(scene.Ann, "undo")), "patch revert one")
		m.approved(m.advised(m.refused(scene.Ann, "undo")))
		m.matches(m.refused(scene.Ann, "undo"), "No recent change")

		restore := m.approved("import cluster " + backup)
		m.matches(m.advised(m.refused(scene.Ann, "undo")), "import cluster "+restore)
	})
}

func TestUndoNamesNoHiddenCluster(t *testing.T) {
	play(t, ", access: {viewer: [U0CAT], operator: [U0CAT], approver: [U0BOB]}", func(m team) {
		m.lacks(m.refused(scene.Ann, "undo"), "production")
	})
}

func TestRunsLeadsWithChanges(t *testing.T) {
	play(t, "", func(m team) {
		change := m.approved("restart nginx @staging")
		var read string
		for range 21 {
			read = m.Ended(m.Do("uptime @staging").Run, runs.Succeeded).ID
			m.Sleep(time.Second)
		}
		m.matches(m.refused(scene.Ann, "runs"), change+".*"+read)
		m.lacks(m.refused(scene.Ann, "runs succeeded"), change)
	})
}

// submit has Ann submit her form with some texts, by the IDs of their blocks. It returns Slack's answer, and the form that is open then.
func (m team) submit(texts map[string]string) (ack, form string) {
	m.t.Helper()
	values := map[string][]string{}
	for block, text := range texts {
		values[block+"/value"] = []string{text}
	}

	answer, err := m.Slack.Submit(m.t.Context(), scene.Ann, values)
	m.must(err)
	m.Sleep(10 * time.Second)
	modal, _ := m.Slack.Modal(scene.Ann)
	return string(answer.Payload), modal.Text()
}

func TestAFormWithAMistakeStaysOpen(t *testing.T) {
	play(t, "", func(m team) {
		const until, file = "flag until freeze", "flag file backups restore"
		m.Say(scene.Ann, "freeze @production")
		ack, form := m.submit(map[string]string{until: "Mondayy", "reason": "audit"})
		m.matches(ack, `"errors":\{"`+until+`":"[^"]*Mondayy`)
		m.matches(form, "Until")
		_, form = m.submit(map[string]string{until: "Monday", "reason": "audit"})
		m.matches(form, "^$")
		m.See("@production is frozen")

		m.approved("backup @staging")
		m.Say(scene.Ann, "restore --file /srv/shop @staging")
		for _, typed := range []string{"srv/shop", "/opt/shop"} {
			_, form = m.submit(map[string]string{file: typed, "reason": "lost invoice"})
			m.matches(form, `⚠️.*\[`+typed+`\]\s+⚠️[^\n]*`+typed+`.*\[lost invoice\]`)
		}
		_, form = m.submit(map[string]string{file: "/srv/shop"})
		m.matches(form, `--file /srv/shop.*lost invoice`)
	})
}

func TestASecondPressMakesNoSecondRequest(t *testing.T) {
	play(t, "", func(m team) {
		const button = "Patch @production"
		m.offer("web1 web2", fix("curl"))
		m.refused(scene.Ann, "os patch")
		m.Press(scene.Ann, button, "")
		first := m.Runs()[0].ID
		m.Sleep(time.Minute)
		m.matches(m.Press(scene.Ann, button, "").Text, "already.*"+first)

		m.Press(scene.Bob, "Reject", first)
		m.Sleep(time.Minute)
		m.Press(scene.Ann, button, "")
		if got := len(m.Runs()); got != 2 {
			t.Errorf("three presses and one rejection have made %d runs", got)
		}
	})
}

func TestNewsIsPrivateOnlyIfTheChannelDoesNotGetIt(t *testing.T) {
	play(t, ", channel: "+scene.Approve, func(m team) {
		for _, command := range []string{"mute HOST --for 2h", "unmute HOST", "freeze --until 2h --reason audit", "unfreeze"} {
			before := len(m.Slack.Messages(scene.Prod))
			m.matches(m.refused(scene.Ann, strings.Replace(command, "HOST", "web3", 1)+" @staging"), "^$")
			m.Sleep(10 * time.Second)
			if got := len(m.Slack.Messages(scene.Prod)) - before; got != 1 {
				t.Errorf("`%s` has posted %d messages", command, got)
			}
		}
		m.matches(m.refused(scene.Ann, "mute web1 --for 2h @production"), "muted")
		m.matches(m.refused(scene.Ann, "freeze --until 2h --reason audit @production"), "frozen")
	})
}
