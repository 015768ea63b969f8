package bot_test

import (
	"strings"
	"testing"

	"alsbot/als"
	"alsbot/bot/internal/bottest"
	"alsbot/runs"
)

// A channel shows the run's message and not its thread: a restart after which a role has fallen
// is no plain success there.
func TestARoleThatHasFallenStandsOnTheRunsMessage(t *testing.T) {
	t.Parallel()
	s := newStage(t, nil)
	r := bottest.NewRun("r1", runs.Succeeded, prod)
	r.Verdict = &als.Verdict{Outcome: als.Succeeded, Summary: "All roles run."}
	s.engine.set(t, r, runs.TellRun)
	s.waitAllSent()
	r.LookedAgain = &runs.Later{Text: "35s after run r1 ended, router on 10.0.0.10 is FATAL."}
	s.engine.set(t, r, runs.TellRun)
	s.waitAllSent()
	if m := s.ws.Messages(prod)[0]; strings.Contains(m.Text(), "✅") || !strings.Contains(m.Text(), "router on 10.0.0.10 is FATAL") || !strings.Contains(m.Fallback, "FATAL") {
		t.Errorf("it reads %s\n%s", m.Fallback, m.Text())
	}
}
