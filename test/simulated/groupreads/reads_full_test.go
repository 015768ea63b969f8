//go:build full

package groupreads_test

import (
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/scene"
)

// This file needs the program uptime, which a base system lacks.

func TestOtherReads(t *testing.T) {
	onThree(t, func(t *testing.T, b *bubble.Bubble) {
		matches(t, b.Say(scene.Ann, "report @both").Text, `sends you a file, so it takes no group.*report @prod`)
		matches(t, b.Say(scene.Ann, "backups verify latest @both").Text, `takes no group.*backups verify latest @prod`)
		if all := b.Runs(); len(all) > 0 {
			t.Errorf("a refused read has become run %s", all[0].ID)
		}
		_, text := result(t, b, "backups @all", runs.Succeeded)
		matches(t, text, `⚠️ @prod .*no archives yet`)
		result(t, b, "uptime @all", runs.Succeeded)
		matches(t, b.Transcript(), `@fresh \| 10.0.1.12`)
		before, err := b.Engine().Watched(t.Context(), "web")
		must(t, err)
		run, text := result(t, b, "os status @all", runs.Succeeded)
		matches(t, text, `@web .*security update`)
		if after, _ := b.Engine().Watched(t.Context(), "web"); before.OS != nil || after.OS == nil || after.OS.Run != run {
			t.Errorf("the updates of @web were %+v, and are %+v", before.OS, after.OS)
		}
	})
}
