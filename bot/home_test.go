package bot_test

import (
	"encoding/json"
	"fmt"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"alsbot/als"
	"alsbot/bot"
	"alsbot/config"
	"alsbot/jobs"
	"alsbot/report"
	"alsbot/runs"
)

func homeWithSchedule(command string) jobs.Home {
	return jobs.Home{Coming: []report.Event{{At: time.Now(), Schedule: "nightly"}}, Schedules: []jobs.NextRun{{Name: "nightly", Command: command}}}
}

// A Home tab can stay open for days. Run now means the command that stands beside it, not
// what the config has under the schedule's name by now.
func TestRunNowRunsWhatHomeShows(t *testing.T) {
	t.Parallel()
	s := newStage(t, func(c *config.Config) {
		httpMode(c)
		c.Schedules = []config.Schedule{{Name: "nightly", Cluster: "prod", Command: "maintenance on"}}
	})
	for i, command := range []string{"export cluster @prod", "maintenance on @prod"} {
		raw, err := json.Marshal(bot.HomeView(homeWithSchedule(command)))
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

// Slack shows the page of this morning for as long as nobody opens another one: an age on it
// would be false by then.
func TestHomeHasNoAges(t *testing.T) {
	t.Parallel()
	look := report.Reading{At: time.Now(), Summary: "all roles run", Data: als.Data{Patches: &als.PatchCount{}}}
	raw, err := json.Marshal(bot.HomeView(jobs.Home{
		Running:  []runs.Run{{ID: "r1", State: runs.Running, Started: time.Now().Add(-time.Minute)}},
		Clusters: []report.Cluster{{Name: "prod", Backup: &runs.Backup{At: time.Now().Add(-time.Hour)}, Roles: &look, Patches: &look}},
	}))
	if err != nil {
		t.Fatal(err)
	}
	if ages := regexp.MustCompile(`[^"]* ago\b[^"]*|for \d[^"]*`).FindAllString(string(raw), -1); ages != nil || strings.Count(string(raw), `"type":"date"`) != 4 {
		t.Errorf("ages %q in %s", ages, raw)
	}
}

// alsbot keeps a page up to date for a while. One that stays open for longer says of when it is.
func TestHomeSaysOfWhenItIs(t *testing.T) {
	t.Parallel()
	s := newStage(t, nil)
	if err := s.ws.OpenHome(s.ctx, ann); err != nil {
		t.Fatal(err)
	}
	s.until("the page is there", func() bool { _, ok := s.ws.Home(ann); return ok })
	if v, _ := s.ws.Home(ann); !strings.Contains(v.Text(), "As of "+time.Now().UTC().Format("2006-01-02")) {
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

// On a bad day the clusters have much to say. What follows them still stands beside its buttons.
func TestHomeHasNoButtonsWithoutWords(t *testing.T) {
	t.Parallel()
	h := homeWithSchedule("restart router @prod")
	for i := range 12 {
		w := report.Cluster{Name: fmt.Sprintf("cluster-%02d", i)}
		for range 7 {
			w.Watches = append(w.Watches, report.Concern{Text: strings.Repeat("something is wrong ", 10)})
		}
		h.Clusters = append(h.Clusters, w)
	}
	raw, err := json.Marshal(bot.HomeView(h))
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{`"text":"restart router @prod"`, `"text":"@cluster-11"`} {
		if !strings.Contains(string(raw), want) {
			t.Errorf("it lacks %s:\n…%s", want, raw[len(raw)-700:])
		}
	}
}

// What is down is said once, with when it was seen.
func TestHomeNamesRolesThatAreDownOnce(t *testing.T) {
	t.Parallel()
	down := report.Reading{At: time.Now(), Summary: "mysql is FATAL.", Data: als.Data{Roles: &als.RoleCount{Down: 1, Text: "mysql is FATAL."}}}
	raw, err := json.Marshal(bot.HomeView(jobs.Home{Clusters: []report.Cluster{{Name: "prod", Roles: &down}}}))
	if err != nil || strings.Count(string(raw), "mysql is FATAL") != 1 || strings.Count(string(raw), `"type":"date"`) != 1 {
		t.Errorf("%s, %v", raw, err)
	}
}

// The worst cluster stands first, also if the config names it after all those that fit on the page.
func TestHomeHasTheWorstClusterFirst(t *testing.T) {
	t.Parallel()
	var h jobs.Home
	for i := range 20 {
		h.Clusters = append(h.Clusters, report.Cluster{Name: fmt.Sprintf("test-%02d", i)})
	}
	h.Clusters = append(h.Clusters, report.Cluster{Name: "prod", Contact: report.Contact{Cause: "10.0.0.10 doesn't answer", Since: time.Now()}})
	raw, err := json.Marshal(bot.HomeView(h))
	if first := regexp.MustCompile(`"@[a-z0-9-]+"`).Find(raw); err != nil || string(first) != `"@prod"` {
		t.Errorf("the first cluster is %s (%v)", first, err)
	}
}
