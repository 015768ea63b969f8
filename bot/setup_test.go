package bot_test

import (
	"strings"
	"testing"
)

func TestRunningBotTakesNoSetupCode(t *testing.T) {
	t.Parallel()
	s := newStage(t, nil)
	for _, line := range []string{"/als setup", "/als Setup bcdf-ghjk @ben @leads"} {
		if ack, err := s.ws.Say(s.ctx, ann, prod, line); err != nil || !strings.Contains(ack.Text, "set up already") {
			t.Errorf("%s: %q, %v", line, ack.Text, err)
		}
	}
	s.engine.mu.Lock()
	defer s.engine.mu.Unlock()
	if len(s.engine.asked) > 0 {
		t.Errorf("the engine got %+v", s.engine.asked)
	}
}
