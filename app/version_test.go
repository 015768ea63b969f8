package app_test

import (
	"testing"

	"alsbot"
	"alsbot/app"
)

func TestBuildsOfOtherSourceHaveOtherVersions(t *testing.T) {
	const one, other = "/proc/self/exe", "/bin/sh"
	if got := app.VersionOf("fcf7288", one); got != alsbot.Release()+"+fcf7288" {
		t.Errorf("a commit is %s", got)
	}
	for _, commit := range []string{"", "fcf7288-dirty"} {
		if got := app.VersionOf(commit, one); got == app.VersionOf(commit, other) {
			t.Errorf("two programs are %s", got)
		}
	}
}
