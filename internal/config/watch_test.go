package config_test

import (
	"slices"
	"strings"
	"testing"

	"alsbot/internal/config"
)

const pager = `notify:
  - {name: all, url: "https://a.example/all"}
  - {name: pager, url: "https://a.example/pager", on: [unreachable, roles_down]}
`

func TestATargetWithoutOnGetsEveryEventButTheReport(t *testing.T) {
	c := load(t, minimal+pager)
	for event, want := range map[string][]string{
		config.OnUnreachable: {"all", "pager"}, config.OnRolesDown: {"all", "pager"}, "problem": {"all"}, "failed": {"all"}, config.OnDaily: nil,
	} {
		if got := c.Notified(event, "prod"); !slices.Equal(got, want) {
			t.Errorf("%s goes to %q", event, got)
		}
	}
}

func TestWatchEvery(t *testing.T) {
	for every, want := range map[string]string{
		"10m": "", "0": "pager never gets the event unreachable", "0s": "pager never gets the event roles_down", "10s": "is only 10s",
		"5ms": "write 5m for five minutes", "5": "write a number and a unit", "-1m": "isn't a duration",
	} {
		var said string
		if c, err := config.Load(write(t, minimal+pager+"watch: {every: "+every+"}\n"), nil); err != nil {
			said = err.Error()
		} else {
			said = strings.Join(c.Warnings, "\n")
		}
		if strings.Contains(said, "watch.every") != (want != "") || !strings.Contains(said, want) {
			t.Errorf("%s: %q, want %q", every, said, want)
		}
	}
}

func TestTheDigestTellsIntervalsApart(t *testing.T) {
	c, seen := load(t, minimal), map[string]bool{}
	for _, every := range []string{"5m", "0", "1m"} {
		c.Watch = load(t, minimal, "ALSBOT_WATCH__EVERY="+every).Watch
		digest, err := c.Digest()
		if err != nil || seen[digest] {
			t.Errorf("%s has the digest of another interval: %v", every, err)
		}
		seen[digest] = true
	}
}
