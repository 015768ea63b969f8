package bot_test

import (
	"encoding/json"
	"fmt"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"alsbot/bot/bottest"
	"alsbot/bot/view"
	"alsbot/internal/config"
)

// A Home tab can stay open for days. "Run now" means the command that is shown beside it, and not a command that the config has
// since put under the schedule's name.
func TestRunNowRunsWhatHomeShows(t *testing.T) {
	t.Parallel()
	s := newStage(t, func(c *config.Config) {
		httpMode(c)
		c.Schedules = []config.Schedule{{Name: "nightly", Cluster: "prod", Command: "maintenance on"}}
	})
	for i, command := range []string{"export cluster @prod", "maintenance on @prod"} {
		raw, err := json.Marshal(view.Renderer{}.Home(bottest.HomeWithSchedule(command), time.Now()))
		if err != nil {
			t.Fatal(err)
		}
		value := regexp.MustCompile(`"action_id":"run-now","value":"([^"]+)"`).FindStringSubmatch(string(raw))[1]
		payload := fmt.Sprintf(`{"type":"block_actions","trigger_id":"%d.2.3","team":{"id":"T0SIM"},"user":{"id":"U0ANN"},"channel":{"id":"C0PROD"},"view":{"type":"home"},"actions":[{"action_id":"run-now","value":%q,"type":"button"}]}`, i, value)
		if code := s.post("/slack/interactions", form, "payload="+url.QueryEscape(payload), nil); code != 200 {
			t.Fatal(code)
		}
		s.until("it is answered", func() bool { return len(s.ws.Ephemerals(ann, prod)) == i+1 })
		if asks := s.engine.asks(); len(asks) != i {
			t.Errorf("Home shows %q, and the engine heard %+v", command, asks)
		}
	}
}

func TestRunNowWithoutItsCommandStartsNothing(t *testing.T) {
	t.Parallel()
	s := newStage(t, func(c *config.Config) {
		httpMode(c)
		c.Schedules = []config.Schedule{{Name: "nightly", Cluster: "prod", Command: "maintenance on"}}
	})

	const payload = `{"type":"block_actions","trigger_id":"1.2.3","team":{"id":"T0SIM"},"user":{"id":"U0ANN"},"channel":{"id":"C0PROD"},` +
		`"view":{"type":"home"},"actions":[{"action_id":"run-now","value":"- nightly","type":"button"}]}`
	if code := s.post("/slack/interactions", form, "payload="+url.QueryEscape(payload), nil); code != 200 {
		t.Fatal(code)
	}

	s.until("it is answered", func() bool { return len(s.ws.Ephemerals(ann, prod)) == 1 })
	if said := s.ws.Ephemerals(ann, prod)[0].Text(); len(s.engine.asks()) > 0 || !strings.Contains(said, "know this button") {
		t.Errorf("the answer is %q, and the engine heard %+v", said, s.engine.asks())
	}
}

// alsbot keeps a Home tab up to date only for a while, so the tab says when it was made.
func TestHomeSaysOfWhenItIs(t *testing.T) {
	t.Parallel()
	asOfNow := func() string { return "As of " + time.Now().UTC().Format(time.DateOnly) }
	asOfStart := asOfNow() // Midnight may pass during the test.
	s := newStage(t, nil)
	if err := s.ws.OpenHome(s.ctx, ann); err != nil {
		t.Fatal(err)
	}
	s.until("the page is there", func() bool { _, ok := s.ws.Home(ann); return ok })
	if v, _ := s.ws.Home(ann); !strings.Contains(v.Text(), asOfStart) && !strings.Contains(v.Text(), asOfNow()) {
		t.Error(v.Text())
	}
}

// A request may be gone, or closed to a person, by the time they press its button on Home.
func TestARequestThatIsGoneIsNoUnknownButton(t *testing.T) {
	t.Parallel()
	s := newStage(t, httpMode)
	payload := `{"type":"block_actions","trigger_id":"1.2.3","team":{"id":"T0SIM"},"user":{"id":"U0ANN"},"channel":{"id":"C0PROD"},"view":{"type":"home"},"actions":[{"action_id":"review","value":"gone abc","type":"button"}]}`
	if code := s.post("/slack/interactions", form, "payload="+url.QueryEscape(payload), nil); code != 200 {
		t.Fatal(code)
	}
	s.until("it is answered", func() bool { return len(s.ws.Ephemerals(ann, prod)) == 1 })
	if says := s.ws.Ephemerals(ann, prod)[0].Text(); !strings.Contains(says, "There is no run") {
		t.Error(says)
	}
}
