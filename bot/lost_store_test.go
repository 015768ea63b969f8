package bot_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"alsbot/bot/internal/bottest"
	"alsbot/runs"
	"alsbot/sim/workspace"
	"alsbot/store"
)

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

// A replica that stood still while it waited for Slack's rate limit has a state to tell that is
// over: the replica that serves now has told of it, and would never correct this message.
func TestAReplicaThatHasLostItsStoreSaysNothing(t *testing.T) {
	t.Parallel()
	s := newStage(t, nil)
	s.stop()
	st := &leased{Store: s.engine.st}
	s.engine.st = st
	s.start()
	s.ws.Fail("chat.postMessage", 1, workspace.RateLimited(3))
	s.engine.set(t, bottest.NewRun("r1", runs.Running, approve), runs.TellRun)
	s.until("Slack asks to wait", func() bool { return s.ws.Calls("chat.postMessage") == 1 })
	time.Sleep(500 * time.Millisecond) // alsbot has read that
	s.engine.set(t, bottest.NewRun("r2", runs.Running, prod), runs.TellRun)
	time.Sleep(500 * time.Millisecond) // it waits
	st.lost.Store(true)
	time.Sleep(3000 * time.Millisecond)
	if n := s.ws.Calls("chat.postMessage"); n != 1 {
		t.Errorf("it has posted:\n%s", s.ws.Transcript(prod))
	}
	if s.bot.Away() { // those on call would hear that Slack can't be reached
		t.Error("a store that doesn't answer is taken for Slack")
	}
}
