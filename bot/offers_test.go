package bot_test

import (
	"encoding/json"
	"strings"
	"testing"

	"alsbot/bot/bottest"
	"alsbot/internal/model"
	"alsbot/internal/runs"
)

const (
	restartDea   = "restart dea --node 10.0.0.12 @prod"
	restartLabel = "Restart dea on 10.0.0.12"
)

func TestOfferIsRequestedByPresser(t *testing.T) {
	t.Parallel()
	bothModes(t, func(t *testing.T, s *stage) {
		s.until("both sockets are open", func() bool { return s.cfg.Slack.Mode == "http" || s.ws.Sockets() == 2 })
		s.engine.set(t, bottest.RunWithOffers("status @prod", restartDea), runs.PostRun)
		s.waitAllSent()
		on := s.ws.Messages(prod)[0]
		if got := on.Buttons(); strings.Join(got, "; ") != "Check @prod; "+restartLabel ||
			strings.Contains(string(on.Blocks), `"value":"restart`) {
			t.Fatalf("buttons %q in %s", got, on.Blocks)
		}
		s.ws.DuplicateDeliveries(1)
		if _, err := s.ws.Press(s.ctx, ben, prod, on.TS, restartLabel); err != nil {
			t.Fatal(err)
		}
		if _, err := s.ws.Press(s.ctx, ann, prod, on.TS, restartLabel); err != nil {
			t.Fatal(err)
		}
		s.until("both are answered", func() bool {
			return len(s.ws.Ephemerals(ben, prod)) == 1 && len(s.ws.Ephemerals(ann, prod)) == 1
		})
		s.stop()
		asks := s.engine.asks()
		if len(asks) != 2 {
			t.Fatalf("the engine heard %+v", asks)
		}
		who := map[string]bool{}
		for _, a := range asks {
			who[a.By.ID] = true
			if a.Text != restartDea || a.Origin.Channel != prod || a.Origin.Thread != "" || a.Origin.ResponseURL == "" {
				t.Errorf("the engine heard %+v", a)
			}
		}
		if !who[ann] || !who[ben] || asks[0].Key == asks[1].Key {
			t.Errorf("the engine heard %+v", asks)
		}
	})
}

// A press that Slack repeats to the next process has the same key, by which the
// engine recognizes it.
func TestOfferHasSameKeyAfterRestart(t *testing.T) {
	t.Parallel()
	s := newStage(t, httpMode)
	s.engine.set(t, bottest.RunWithOffers(restartDea))
	body := `payload={"type":"block_actions","trigger_id":"1.2.3","team":{"id":"T0SIM"},"user":{"id":"U0ANN"},"channel":{"id":"C0PROD"},` +
		`"actions":[{"action_id":"offer-0","value":"r1 0","type":"button"}]}`
	for n := range 2 {
		if code := s.post("/slack/interactions", form, body, nil); code != 200 {
			t.Errorf("answered %d", code)
		}
		s.until("it is answered", func() bool { return len(s.ws.Ephemerals(ann, prod)) == n+1 })
		s.stop()
		s.start()
	}
	if asks := s.engine.asks(); len(asks) != 1 || asks[0].Text != restartDea {
		t.Errorf("the engine heard %+v", asks)
	}
}

func TestUnknownOfferIsRefused(t *testing.T) {
	t.Parallel()
	s := newStage(t, nil)
	s.engine.set(t, bottest.RunWithOffers(restartDea), runs.PostRun)
	s.engine.set(t, bottest.NewRun("r2", runs.Succeeded, prod)) // Older versions stored a run without offers.
	running := bottest.RunWithOffers(restartDea)
	running.ID, running.State = "r3", runs.Running
	s.engine.set(t, running)
	other := bottest.RunWithOffers(restartDea)
	other.ID, other.Next = "r4", model.Advise("check the cluster first")
	s.engine.set(t, other)
	s.waitAllSent()
	for n, value := range []string{"r1 1", "r1 -1", "r1 x", "r1", "r2 0", "r3 0", "r4 0", "gone 0", "r1 " + restartDea} {
		old := s.ws.Messages(prod)[0]
		old.Blocks = json.RawMessage(strings.Replace(string(old.Blocks), `"value":"r1 0"`, `"value":"`+value+`"`, 1))
		if _, err := s.ws.PressOld(s.ctx, ann, old, restartLabel); err != nil {
			t.Fatal(err)
		}
		s.until("it is answered", func() bool { return len(s.ws.Ephemerals(ann, prod)) == n+1 })
		if got := s.ws.Ephemerals(ann, prod)[n].Text(); !strings.Contains(got, "doesn't know this button") {
			t.Errorf("%q is answered with %q", value, got)
		}
	}
	if asks := s.engine.asks(); len(asks) != 0 {
		t.Errorf("the engine heard %+v", asks)
	}
}

// The Share button of a run that is gone says so, and isn't reported as an unknown button.
func TestARunThatIsGoneCannotBeShared(t *testing.T) {
	t.Parallel()
	s := newStage(t, httpMode)
	body := `payload={"type":"block_actions","trigger_id":"1.2.3","team":{"id":"T0SIM"},"user":{"id":"U0ANN"},"channel":{"id":"C0PROD"},` +
		`"actions":[{"action_id":"share","value":"gone ","type":"button"}]}`
	s.post("/slack/interactions", form, body, nil)
	s.until("it is answered", func() bool { return len(s.ws.Ephemerals(ann, prod)) == 1 })
	if got := s.ws.Ephemerals(ann, prod)[0].Text(); !strings.Contains(got, "no run “gone”") && !strings.Contains(got, `no run "gone"`) {
		t.Errorf("it is answered with %q", got)
	}
}
