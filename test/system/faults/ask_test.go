//go:build full

package faults

import (
	"context"
	"crypto/sha256"
	"fmt"
	"strings"
	"time"

	"alsbot/internal/runs"
)

// ask types `patch update` into the channel of cluster i, as an operator, and
// returns the ID of the accepted run.
func (h *testbed) ask(i int) string {
	h.t.Helper()
	id, err := h.tryAsk(i)
	must(h.t, err)
	return id
}

// tryAsk requests a run on cluster i. Like a person, it asks again if alsbot
// says so: on a busy machine, looking up rights can take too long.
func (h *testbed) tryAsk(i int) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	for {
		ack, err := h.slack.Say(ctx, ann, channelOf(i), fmt.Sprintf("/als patch update @c%d", i))
		if err != nil {
			return "", err
		}
		if !strings.Contains(ack.Text, "Try again in a minute") {
			return runIn(ack.Text, ack.Sent)
		}
		time.Sleep(time.Second)
	}
}

// runIn returns the ID of the run that a slash command has become. An accepted command usually has no answer, and these tests may
// keep its message from Slack. The ID then follows from the fields that were sent, as in Delivery.Key of the bot.
func runIn(text string, sent map[string]any) (string, error) {
	if text == "" {
		var key []byte
		for _, field := range []string{"trigger_id", "team_id", "user_id", "channel_id", "command", "text"} {
			key = fmt.Appendf(key, "%s\x00", sent[field])
		}
		return runs.NewID(fmt.Sprintf("%x", sha256.Sum256(append(key, 0, 0)))), nil
	}
	_, rest, ok := strings.Cut(text, "Run ")
	id, _, _ := strings.Cut(strings.TrimLeft(rest, "`"), ":")
	id = strings.Trim(id, "` ")
	if !ok || len(id) != 10 {
		return "", fmt.Errorf("no run was accepted: %q", text)
	}
	return id, nil
}
