package app_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/scene"
	"alsbot/sim/workspace"
)

const day = 24 * time.Hour

// talk is a conversation with a whole alsbot in simulated time. Its patterns match in any case and across lines.
type talk struct {
	*bubble.Bubble
	t *testing.T
}

func converse(t *testing.T, c bubble.Config, test func(talk)) {
	t.Helper()
	t.Parallel()
	bubble.Test(t, bubble.Options{Config: c}, func(t *testing.T, b *bubble.Bubble) { test(talk{b, t}) })
}

func (c talk) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

// away stops alsbot for a while.
func (c talk) away(d time.Duration) {
	c.Stop()
	c.Sleep(d)
	c.Start()
}

// answers has a person type a command, and checks what that person is told.
func (c talk) answers(person, command string, patterns ...string) {
	c.t.Helper()
	said := c.Say(person, command).Text
	for _, pattern := range patterns {
		if !regexp.MustCompile("(?is)" + pattern).MatchString(said) {
			c.t.Fatalf("the answer to %q is not like %q:\n%s", command, pattern, said)
		}
	}
}

// shows has ann type a command, waits until a message that names its run matches, and returns the run's ID.
func (c talk) shows(command, pattern string) string {
	c.t.Helper()
	c.Sleep(time.Second) // People don't type two commands in one instant.
	answer := c.Say(scene.Ann, command)
	if answer.Run == "" {
		c.t.Fatalf("%q has made no run: %s", command, answer.Text)
	}
	c.about(answer.Run, pattern, scene.Prod, scene.Approve)
	return answer.Run
}

// about waits until a message in one of the channels contains a text and matches.
func (c talk) about(text, pattern string, channels ...string) {
	c.t.Helper()
	for end := time.Now().Add(5 * time.Minute); !c.said(text, pattern, channels...); c.Sleep(time.Second) {
		if time.Now().After(end) {
			c.t.Fatalf("no message with %q is like %q:\n%s", text, pattern, c.Slack.Transcript(channels[0]))
		}
	}
}

// said reports whether a message contains a text and matches. It is read twice over, so that a pattern needs no order.
func (c talk) said(text, pattern string, channels ...string) bool {
	re := regexp.MustCompile("(?is)" + pattern)
	return slices.ContainsFunc(channels, func(channel string) bool {
		return slices.ContainsFunc(c.Slack.Messages(channel), func(m workspace.Message) bool {
			return strings.Contains(m.Text(), text) && re.MatchString(m.Text()+"\n"+m.Text())
		})
	})
}

// see waits until a message in the cluster's channel matches.
func (c talk) see(pattern string) {
	c.t.Helper()
	c.about("", pattern, scene.Prod)
}

// seeNone lets alsbot send what it has to say, and fails the test if a message in the channel matches.
func (c talk) seeNone(pattern, channel string) {
	c.t.Helper()
	if c.Sleep(time.Minute); c.said("", pattern, channel) {
		c.t.Errorf("a message is like %q:\n%s", pattern, c.Slack.Transcript(channel))
	}
}

// approved has ann request a change and bob approve it, and returns its run.
func (c talk) approved(command string) string {
	c.t.Helper()
	id := c.shows(command, "Waiting for approval")
	c.Sleep(10 * time.Second)
	c.Press(scene.Bob, "Approve", id)
	if _, asked := c.Slack.Modal(scene.Bob); asked { // What destroys needs the cluster's name.
		_, err := c.Slack.Submit(c.t.Context(), scene.Bob, map[string][]string{"name": {"prod"}})
		c.must(err)
	}
	return id
}

// succeeds has ann type a command that must succeed, and returns its run.
func (c talk) succeeds(command string) string {
	c.t.Helper()
	return c.Ended(c.shows(command, "succeeded"), runs.Succeeded).ID
}

func (c talk) katoRan(times int, words ...string) {
	c.t.Helper()
	calls, err := c.Nodes.Called(words...)
	if c.must(err); len(calls) != times {
		c.t.Errorf("kato %s ran %d times, not %d", strings.Join(words, " "), len(calls), times)
	}
}
