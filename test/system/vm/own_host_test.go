//go:build vm

package vm

import (
	"regexp"
	"strings"
	"testing"
)

// setUpOneServer has alsbot patch and reboot the guest that it runs on, without Slack. It returns that host's name in the config.
func setUpOneServer(t *testing.T, g *guest, deb []byte) (host string) {
	t.Helper()
	g.feed(t, "cat >/tmp/alsbot.deb; dpkg --install /tmp/alsbot.deb", deb)
	t.Log(g.run(t, "alsbot setup localhost --no-slack --encrypt --patch 'Thu 03:00' --yes"))
	return g.name
}

func TestOneServerPatchesAndRebootsItself(t *testing.T) {
	g := newLab(t).start(t, "solo")
	g.awaitBoot(t)
	host := setUpOneServer(t, g, debianPackage(t))
	oldKernel, boots := g.run(t, "uname -r"), g.boots(t)
	has := func(text string, patterns ...string) {
		t.Helper()
		t.Log(text)
		for _, pattern := range patterns {
			if !regexp.MustCompile(pattern).MatchString(text) {
				t.Errorf("that lacks %q", pattern)
			}
		}
	}

	// The command line goes down with the guest, so its own result says nothing.
	g.run(t, "systemd-run --quiet alsbot do os patch")
	var run string
	hasEnded := func() bool {
		run, _ = g.try(t, `alsbot runs | grep 'os patch'`, nil)
		return regexp.MustCompile(`succeeded|failed`).MatchString(run)
	}
	await(t, "the reboot", func() bool { return g.boots(t) > boots || hasEnded() })
	await(t, "the end of the patch", hasEnded)
	has(g.run(t, "alsbot do run "+strings.Fields(run)[0]), "succeeded", "Rebooted "+host)
	g.awaitBoot(t)
	if now := g.run(t, "uname -r"); now == oldKernel || g.boots(t) != boots+1 {
		t.Errorf("after %d reboots, the guest runs the kernel %s, and it ran %s before", g.boots(t)-boots, now, oldKernel)
	}
	g.prints(t, "systemctl is-active alsbot nginx", "active\nactive")
	// Only a terminal gets the report as people read it.
	has(g.run(t, "script -qc 'alsbot daily' /dev/null || true"), "alsbot patched and rebooted its own host "+host)
}
