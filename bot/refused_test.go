package bot_test

import (
	"log/slog"
	"strings"
	"sync"
	"testing"

	"alsbot/bot/bottest"
	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/sim/workspace"
)

// syncBuffer is a log that several goroutines write and a test reads.
type syncBuffer struct {
	mu sync.Mutex
	b  strings.Builder
}

func (l *syncBuffer) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(p)
}

func (l *syncBuffer) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.String()
}

// A log line about a refusal of Slack says what to do.
func TestLogSaysHowToFixRefusal(t *testing.T) {
	t.Parallel()
	s := newStage(t, nil)
	s.stop()
	var log syncBuffer
	s.log = slog.NewTextHandler(&log, nil)
	s.cfg.Clusters[0].Channel, s.cfg.Clusters[0].Approvals = away, away
	s.start()
	s.engine.set(t, bottest.NewRun("r1", runs.Queued, away), runs.PostRun)
	s.engine.setApproval(t, bottest.NewRun("r2", runs.Awaiting, away), runs.Approval{Run: "r2", Cluster: "prod", State: runs.ApprovalWaiting, Quorum: 1, Expires: asked})
	s.engine.tell(t, runs.Outgoing{Kind: runs.PostChannel, Cluster: "prod", Text: "a backup is old"})
	s.engine.tell(t, runs.Outgoing{Kind: runs.PostChannel, Cluster: "gone", Text: "a backup is old"})
	s.waitAllSent()
	for _, of := range []string{"kind=run", "kind=approval", "kind=channel"} {
		s.checkLogLine(log.String(), of, "/invite @alsbot", "channel="+away)
	}
	s.checkLogLine(log.String(), "no channel is configured for a cluster's message", "clusters", "config")
}

// checkLogLine fails unless one line of the log has all these words.
func (s *stage) checkLogLine(log string, words ...string) {
	s.Helper()
lines:
	for line := range strings.Lines(log) {
		for _, w := range words {
			if !strings.Contains(line, w) {
				continue lines
			}
		}
		return
	}
	s.Errorf("no line of the log has all of %q:\n%s", words, log)
}

// Slack's API may be out of reach for hours while commands come in.
func TestAnOutageOfTheAPIIsNoStart(t *testing.T) {
	t.Parallel()
	s := newStage(t, httpMode)
	s.stop()
	s.ws.Fail("auth.test", 1000, workspace.Status(503))
	s.start()
	_, says := s.postAnswer("/slack/commands", form, "command=%2Fals&text=help&user_id=U0ANN&team_id=T0SIM&channel_id=C0PROD&trigger_id=1.2.3", nil)
	if strings.Contains(says, "just started") || !strings.Contains(says, "which workspace it belongs to") {
		t.Error(says)
	}
}

// An update that would replace rich text by other blocks is made as text, and
// if Slack doesn't take that either, the message is posted anew.
func TestUpdateWithOtherBlocks(t *testing.T) {
	t.Parallel()
	for refusals, messages := range map[int]int{1: 1, 2: 2} {
		s := newStage(t, nil)
		s.engine.set(t, bottest.NewRun("r1", runs.Running, prod), runs.PostRun)
		s.waitAllSent()
		s.ws.Fail("chat.update", refusals, workspace.Refused("block_mismatch"))
		s.engine.set(t, bottest.NewRun("r1", runs.Succeeded, prod), runs.PostRun)
		s.waitAllSent()
		all := s.ws.Messages(prod)
		if len(all) != messages || !strings.Contains(all[len(all)-1].Text(), "succeeded") {
			t.Errorf("after %d refusals the channel reads\n%s", refusals, s.ws.Transcript(prod))
		}
	}
}

// A channel that an organization's key management has closed doesn't delay other channels.
func TestOneClosedChannelDelaysNoOther(t *testing.T) {
	t.Parallel()
	s := newStage(t, nil)
	s.ws.Fail("chat.postMessage", 1, workspace.Refused("ekm_access_denied"))
	s.engine.tell(t, runs.Outgoing{Kind: runs.PostChannel, Cluster: "prod", Text: "a backup is old"})
	s.waitAllSent()
	if bad := s.bot.Posts(); s.bot.Ready() != nil || bad == nil || !strings.Contains(bad.Error(), "key management") {
		t.Errorf("ready: %v; the channel: %v", s.bot.Ready(), bad)
	}
}

// A thread can be locked, or its first message deleted, while the channel still accepts messages. The next failure of a schedule
// is then posted in the channel.
func TestAThreadThatTakesNothingHidesNoFailure(t *testing.T) {
	t.Parallel()
	s := newStage(t, func(c *config.Config) { c.Schedules = []config.Schedule{{Name: "nightly"}} })
	first := scheduled("r1", "nightly", "export cluster", "")
	first.Effect, first.State, first.Verdict = model.Change, runs.Failed, nil
	s.engine.set(t, first, runs.PostRun)
	s.waitAllSent()
	second := first
	second.ID, second.Series, second.Nth = "r2", "r1", 2
	s.ws.Fail("chat.postMessage", 1, workspace.Refused("restricted_action_thread_locked"))
	s.engine.set(t, second, runs.PostRun)
	s.waitAllSent()
	if all := s.ws.Messages(prod); len(all) != 2 || all[1].Thread != "" {
		t.Errorf("the second failure isn't in the channel:\n%s", s.ws.Transcript(prod))
	}
}
