package jobs_test

import (
	"strings"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/sim/enginetest"
)

// A freeze of clusters in several zones is refused for all if its end has two readings on one. Each offered reading then works.
func TestAFreezeWhoseEndHasTwoReadingsInOneZone(t *testing.T) {
	zones := func(c *config.Config) {
		berlin := c.Clusters[0]
		berlin.Name, berlin.Zone, berlin.Channel = "berlin", "Europe/Berlin", ""
		c.Clusters[0].Zone = "UTC"
		c.Clusters = append(c.Clusters, berlin)
	}
	enginetest.BubbleAt(t, time.Date(2027, 10, 29, 12, 0, 0, 0, time.UTC), t.TempDir(), zones, func(t *testing.T, h *enginetest.Rig) {
		no := h.Ask("U0ANN", `freeze --until "Sun 02:30" --reason closing`)
		if !no.Bad || len(no.Forms) != 2 || !strings.Contains(no.Text, "can mean Sun 2027-10-31 02:30 CEST or Sun 2027-10-31 02:30 CET") {
			t.Fatalf("the refusal is %+v", no)
		}
		if ans := h.Ask("U0ANN", "unfreeze @prod"); !strings.Contains(ans.Text, "Nothing is frozen") {
			t.Errorf("a refused freeze holds: %s", ans.Text)
		}
		for i, want := range []string{"00:30 UTC", "01:30 UTC"} {
			if ans := h.Ask("U0ANN", no.Forms[i].Command); !strings.Contains(ans.Text, "@prod is frozen until Sun 2027-10-31 "+want) {
				t.Errorf("`%s`: %s", no.Forms[i].Command, ans.Text)
			}
		}
	})
}

// Two freezes of the config can have the same days. The button of one leaves the other.
func TestTheConfigsFreezesEndOneByOne(t *testing.T) {
	two := func(c *config.Config) {
		c.Freezes = []config.Freeze{{From: "01-01", To: "01-10", Reason: "audit"}, {From: "01-01", To: "01-10", Reason: "holidays"}}
	}
	enginetest.Bubble(t, two, func(t *testing.T, h *enginetest.Rig) {
		list := h.Ask("U0ANN", "unfreeze")
		if len(list.Buttons) != 2 {
			t.Fatalf("the list is %+v", list)
		}
		audit := list.Buttons[0].Command
		if ans := h.Ask("U0DAN", audit); !ans.Bad {
			t.Errorf("a viewer has ended a freeze: %s", ans.Text)
		}
		if ans := h.Ask("U0ANN", audit); !strings.Contains(ans.Text, "still frozen until Tue 2000-01-11 00:00 UTC by the config: `holidays`") {
			t.Errorf("after the first button: %s", ans.Text)
		}
		h.Away(366 * 24 * time.Hour)
		if ans := h.Ask("U0ANN", audit); !ans.Bad {
			t.Errorf("last year's button works: %s", ans.Text)
		}
		if ans := h.Ask("U0ANN", "unfreeze"); len(ans.Buttons) != 2 {
			t.Errorf("a year later: %s", ans.Text)
		}
	})
}
