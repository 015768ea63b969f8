package hostbot

import (
	"regexp"
	"slices"
	"strings"

	"alsbot/internal/runs"
	"alsbot/sim/scene"
	"alsbot/sim/workspace"
)

// Say types a command as the operator Ann, and returns the answer that she gets at once.
func (b *Bot) Say(command string) string {
	b.t.Helper()
	ack, err := b.Slack.Say(b.t.Context(), scene.Ann, scene.Prod, "/als "+command)
	b.must(err)
	return ack.Text
}

// Ask types a command that has to make a run, and returns the run's ID.
func (b *Bot) Ask(command string) string {
	b.t.Helper()
	before := b.Runs()
	answer := b.Say(command)
	for _, r := range b.Runs() {
		if r.By.ID == scene.Ann && !slices.ContainsFunc(before, func(old runs.Run) bool { return old.ID == r.ID }) {
			return r.ID
		}
	}
	b.t.Fatalf("%s has made no run: %s", command, answer)
	return ""
}

// Runs returns the latest runs, the newest first.
func (b *Bot) Runs() (latest []runs.Run) {
	b.t.Helper()
	b.must(b.get("/runs", &latest))
	return latest
}

// Until waits until a run meets a condition or has ended, and returns the run.
func (b *Bot) Until(id string, met func(runs.Run) bool) (r runs.Run) {
	b.t.Helper()
	b.Await("run "+id, func() bool {
		r = runs.Run{}
		b.must(b.get("/runs/"+id, &r))
		return r.State.Final() || met(r)
	})
	return r
}

// End waits until a run has ended, and returns the run.
func (b *Bot) End(id string) runs.Run {
	b.t.Helper()
	return b.Until(id, func(runs.Run) bool { return false })
}

// Request waits until Slack offers a run for approval, and returns that message.
func (b *Bot) Request(id string) workspace.Message {
	b.t.Helper()
	if r := b.Until(id, func(r runs.Run) bool { return r.State == runs.Awaiting }); r.State != runs.Awaiting {
		b.t.Fatalf("nobody is asked to approve %s, which is %s: %s", r.Text, r.State, r.Why())
	}
	return b.message(id, "a button to approve", func(m workspace.Message) bool { return slices.Contains(m.Buttons(), "Approve") })
}

// Approve has Bob approve a run in Slack, and returns the run's ID.
func (b *Bot) Approve(id string) string {
	b.t.Helper()
	m := b.Request(id)
	_, err := b.Slack.Press(b.t.Context(), scene.Bob, m.Channel, m.TS, "Approve")
	b.must(err)
	return id
}

// Confirm approves a request that destroys data, for which Bob has to type the cluster's name.
func (b *Bot) Confirm(id, cluster string) {
	b.t.Helper()
	b.Approve(id)
	b.Await("the form for the name", func() bool {
		_, isOpen := b.Slack.Modal(scene.Bob)
		return isOpen
	})
	_, err := b.Slack.Submit(b.t.Context(), scene.Bob, map[string][]string{"name": {cluster}})
	b.must(err)
}

// Shown waits until a message about a run matches a pattern, and returns the message's text.
func (b *Bot) Shown(id, pattern string) string {
	b.t.Helper()
	wanted := regexp.MustCompile(pattern)
	return b.message(id, pattern, func(m workspace.Message) bool { return wanted.MatchString(m.Text()) }).Text()
}

func (b *Bot) message(id, what string, fits func(workspace.Message) bool) (found workspace.Message) {
	b.t.Helper()
	b.Await("a message about run "+id+" with "+what, func() bool {
		for _, found = range b.Slack.Messages(scene.Prod) {
			if strings.Contains(string(found.Blocks), id) && fits(found) {
				return true
			}
		}
		return false
	})
	return found
}
