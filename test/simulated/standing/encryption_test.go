package standing

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/scene"
)

const (
	withKey   = `age_recipients: [age1…], age_identity: "file:/etc/alsbot/backup.key"`
	bothLines = "(?s).*age_recipients: .age1….*encrypt: false"
)

// copying returns a config whose copies and snapshots go to a directory. choice has its keys about encryption.
func copying(dir, choice, more string) bubble.Config {
	choice = scene.WithAgeKey(choice)
	c := site(1, fmt.Sprintf("%s, %s fetch: %q, %s", shop, more, dir, choice), nightly+reported)
	c.Store = fmt.Sprintf("snapshots: {to: [%q], %s}", dir, choice)
	return c
}

func (m team) problems() string { return m.Say(scene.Ann, "problems").Text }

func TestNoPlainFileBeginsWithoutAChoice(t *testing.T) {
	dir := t.TempDir()
	play(t, copying(dir, "", ""), func(m team) {
		m.Sleep(day)
		m.files(0, dir+"/*")
		m.onWeb1(1)
		m.See("no copies and snapshots go to " + bothLines)

		m.Reload(copying(dir, withKey, ""))
		m.Sleep(2 * time.Hour)
		m.files(1, dir+"/alsbot-backup-*.age")
		m.files(1, dir+"/alsbot-snapshot-*.age")
		m.files(2, dir+"/alsbot-*")
		m.matches(m.concerns(), "^$")
		if left := m.problems(); strings.Contains(left, "encrypt") {
			m.t.Errorf("the choice hasn't ended the problem:\n%s", left)
		}
	})
}

func TestPlainFilesGoOnUntilSomebodyChooses(t *testing.T) {
	dir := t.TempDir()
	play(t, copying(dir, "encrypt: false", ""), func(m team) {
		m.Sleep(day)
		m.Reload(copying(dir, "", ""))
		m.Sleep(2 * day)
		m.files(3, dir+"/alsbot-backup-*[tz]")
		m.files(4, dir+"/alsbot-snapshot-*.db")
		m.matches(m.problems(), "copies and snapshots in .* aren't encrypted")
		m.told(1, "aren't encrypted")
	})
}

func TestAnUnsavedKeyKeepsTheFilesOnTheHost(t *testing.T) {
	saved := copying(t.TempDir(), withKey, "keep_on_host: 1,")
	unsaved := saved
	unsaved.More = "admin: {keys_unsaved: true}"
	play(t, unsaved, func(m team) {
		m.Sleep(3 * day)
		m.do("backups prune", runs.Succeeded)
		m.onWeb1(3)
		m.matches(m.Say(scene.Ann, "mute alsbot:keys --for 14d").Text, "can't be muted")
		m.See("setup --keys-saved")

		m.Reload(saved)
		m.Sleep(2 * time.Hour)
		m.onWeb1(1)
		m.See("keys are saved elsewhere")
	})
}
