//go:build full

package systemd

import (
	"regexp"
	"strings"
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

func TestTheOffersForAnOddUnitWork(t *testing.T) {
	sweep.Nightly(t)
	s := newPlainSite(t, 1, brief)
	unit := `site@my\x2dshop` + strings.Repeat("p", 52)
	s.web1.Write("/etc/systemd/system/site@.service",
		"[Service]\nExecStart=/bin/sh -c 'echo open for business; exec sleep infinity'\n[Install]\nWantedBy=multi-user.target\n")
	s.web1.Run(`systemctl daemon-reload; systemctl start "$1"`, unit)
	offered := func(text, pattern string) string {
		t.Helper()
		command := regexp.MustCompile(pattern).FindString(text)
		if command == "" {
			t.Fatalf("%s is missing in:\n%s", pattern, text)
		}
		return command
	}

	s.patch("restart " + unit)
	s.publishRebooting("2")
	s.web1.Run(offered(s.patch("os patch"), "systemctl enable [^\\s`]+"))
	s.web1.Run(`systemctl is-enabled "$1"; systemctl kill -s KILL "$1"; until systemctl is-failed "$1"; do sleep 0.1; done`, unit)

	status := s.Ask("status")
	s.ends(status, runs.Succeeded)
	shown := s.Slack.Messages(scene.Prod)
	screen := shown[len(shown)-1]
	if _, err := s.Slack.PressOld(t.Context(), scene.Ann, screen, offered(strings.Join(screen.Buttons(), "\n"), "Log of .*")); err != nil {
		t.Fatal(err)
	}
	s.Await("the button's run", func() bool { return s.Runs()[0].ID != status })
	s.says(s.ends(s.Runs()[0].ID, runs.Succeeded), "open for business")
	s.patch("restart " + unit)
	s.web1.Run(`systemctl is-active "$1"`, unit)
}
