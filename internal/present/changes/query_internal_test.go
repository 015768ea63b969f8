package changes

import (
	"strings"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/model"
)

func TestATimeOfAnyClustersZoneIsUnderstood(t *testing.T) {
	now := time.Date(2026, 12, 26, 12, 0, 0, 0, time.UTC)
	cfg := &config.Config{Clusters: []config.Cluster{{Zone: "Europe/Berlin"}, {Zone: "America/Chicago"}, {Zone: "Asia/Shanghai"}}}
	for text, want := range map[string]string{
		"2026-07-01 14:05 CEST":       "from 2026-07-01 12:05 through",
		"Wed 2026-07-01 14:05:33 CDT": "from 2026-07-01 19:05:33 through",
		"2026-12-01 14:05 CST":        "can mean Tue 2026-12-01 20:05 UTC or Tue 2026-12-01 06:05 UTC",
		"2026-07-01 14:05 JST":        "isn't a time",
		"last week":                   "from 2026-12-14 through 2026-12-20 (UTC)",
	} {
		req := model.Request{Flags: map[string][]string{FlagSince: {text}, FlagUntil: {"last week"}}}
		since, until, err := period(cfg, req, now)
		got := Header{Since: since, Until: until, Zone: "UTC"}.Period()
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: %s, not %s", text, got, want)
		}
	}
}
