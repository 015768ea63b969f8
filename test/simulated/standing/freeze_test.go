package standing

import (
	"fmt"
	"testing"
	"time"

	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

func TestBackupsGoOnInAFreezeUnlessItStopsThem(t *testing.T) {
	sweep.Slow(t)
	dir := t.TempDir()
	keys := fmt.Sprintf("%s, encrypt: false, fetch: %q, keep: {last: 2, daily: 0, weekly: 0, monthly: 0}", shop, dir)
	play(t, site(1, keys, nightly+reported), func(m team) {
		m.Say(scene.Ann, `freeze --until "in 14d" --reason sale`)
		m.See("backups go on")
		m.Sleep(4 * day)
		m.onWeb1(2)
		m.files(2, dir+"/alsbot-*")
		m.files(1, dir+"/alsbot-*"+time.Now().UTC().Format("20060102")+"T*")

		m.Say(scene.Ann, `freeze --until "in 14d" --stop-backups --reason sale`)
		m.See("nor does a backup")
		m.Sleep(3 * day)
		m.matches(m.concerns(), "old")
		m.matches(m.newestReport(), "needs? you")
		m.matches(m.Say(scene.Ann, "problems").Text, "1 problem needs you")
	})
}
