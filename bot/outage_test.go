package bot_test

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"alsbot/bot"
	"alsbot/bot/bottest"
	"alsbot/bot/slackapi"
	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/jobs/access"
	"alsbot/sim/workspace"
	"alsbot/store"
)

// Starting during an outage doesn't end the outage. In HTTP mode alsbot listens at once, and learns only later that Slack doesn't
// answer. Until then it refuses every command, and monitoring must see that.
func TestAStartDoesNotEndAnOutage(t *testing.T) {
	t.Parallel()
	s := newStage(t, func(c *config.Config) { c.Slack.Mode = "http" })
	s.stop()
	s.ws.Fail("auth.test", 1000, workspace.NoAnswer())
	log := slog.New(slog.DiscardHandler)
	client, err := slackapi.Dial(s.cfg.Slack, log)
	if err != nil {
		t.Fatal(err)
	}
	b := bot.New(s.cfg, client, s.engine, s.engine.st, log)
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() { defer close(done); _ = b.Run(ctx) }()
	defer func() { cancel(); <-done }()
	s.until("it listens", func() bool {
		c, err := (&net.Dialer{}).DialContext(t.Context(), "tcp", s.cfg.HTTP.Listen)
		if err == nil {
			_ = c.Close()
		}
		return err == nil
	})
	if !b.Away() {
		t.Error("Slack is there, although it hasn't answered since the start")
	}
	if b.Posts() == nil {
		t.Error("monitoring sees nothing, and alsbot refuses every command")
	}
}

// leased is a store that another replica can take over.
type leased struct {
	store.Store
	lost atomic.Bool
}

func (l *leased) View(ctx context.Context, fn func(store.Tx) error) error {
	if l.lost.Load() {
		return store.ErrLost
	}
	return l.Store.View(ctx, fn)
}

// A replica may lose its store while it waits for Slack's rate limit. Its message is then out of date, and the replica that has
// taken over would never correct it, so it must not be sent.
func TestAReplicaThatHasLostItsStoreSaysNothing(t *testing.T) {
	t.Parallel()
	s := newStage(t, nil)
	s.stop()
	st := &leased{Store: s.engine.st}
	s.engine.st = st
	s.start()
	s.ws.Fail("chat.postMessage", 1, workspace.RateLimited(3))
	s.engine.set(t, bottest.NewRun("r1", runs.Running, approve), runs.PostRun)
	s.until("Slack asks to wait", func() bool { return s.ws.Calls("chat.postMessage") == 1 })
	time.Sleep(500 * time.Millisecond) // The sender reads the rate limit from the answer.
	s.engine.set(t, bottest.NewRun("r2", runs.Running, prod), runs.PostRun)
	time.Sleep(500 * time.Millisecond) // The sender waits.
	st.lost.Store(true)
	time.Sleep(3000 * time.Millisecond)
	if n := s.ws.Calls("chat.postMessage"); n != 1 {
		t.Errorf("it has posted:\n%s", s.ws.Transcript(prod))
	}
	if s.bot.Away() { // those on call would hear that Slack can't be reached
		t.Error("a store that doesn't answer is taken for Slack")
	}
}

// After a snapshot was restored, Slack may show a waiting request as approved and its run as ended. The next start corrects both
// messages, so that somebody can approve.
func TestStartResyncsOpenMessages(t *testing.T) {
	t.Parallel()
	s := newStage(t, nil)
	waits := bottest.NewRun("r1", runs.Awaiting, prod)
	a := runs.Approval{Run: "r1", Cluster: "prod", Digest: waits.Digest, State: runs.ApprovalWaiting, Quorum: 1, Posted: asked, Expires: asked.Add(time.Hour)}
	given, over := a, waits
	given.State, over.State = runs.ApprovalGiven, runs.Succeeded
	s.engine.set(t, over, runs.PostRun)
	s.engine.setApproval(t, over, given)
	s.engine.set(t, bottest.NewRun("r2", runs.Succeeded, prod), runs.PostRun)
	s.waitAllSent()
	if b := s.ws.Messages(approve)[0].Buttons(); len(b) != 0 {
		t.Fatalf("an approved request has the buttons %v", b)
	}
	s.stop()
	if err := s.engine.st.Update(s.ctx, func(tx store.Tx) error {
		return errors.Join(runsOf.Put(tx, waits.ID, waits), approvalsOf.Put(tx, waits.ID, a))
	}); err != nil {
		t.Fatal(err)
	}
	s.start()
	s.until("the card has its buttons again", func() bool {
		return slices.Contains(s.ws.Messages(approve)[0].Buttons(), "Approve")
	})
	s.until("the run's message says that it waits", func() bool {
		return strings.Contains(s.ws.Messages(prod)[0].Text(), "Waiting for approval")
	})
	// Messages of ended runs stay unchanged, and nothing is posted twice.
	if all := s.ws.Messages(prod); len(all) != 2 || all[1].Edits != 0 || all[0].Edits != 1 || len(s.ws.Messages(approve)) != 1 {
		t.Errorf("the channel reads\n%s", s.ws.Transcript(prod))
	}
}

func TestALookupThatFindsTheTokenRefusedEndsReadiness(t *testing.T) {
	t.Parallel()
	s := newStage(t, nil)
	s.until("the bot is ready", func() bool { return s.bot.Ready() == nil && !s.bot.Away() })
	for _, c := range []struct {
		code    string
		isReady bool
	}{{"internal_error", true}, {"token_expired", false}, {"internal_error", false}, {"", true}} {
		if c.code != "" {
			s.ws.Fail("users.info", 1, workspace.Refused(c.code))
		}
		_, err := s.client.Person(s.ctx, "U0ANN", access.Fresh)
		if ready := s.bot.Ready(); (ready == nil) != c.isReady || s.bot.Away() == c.isReady {
			t.Errorf("after %v, the bot's readiness is %v", err, ready)
		}
	}
}
