//go:build full

package guide

import (
	"testing"

	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
)

// A host that can't get zstd is still backed up, and a later setup installs it.
func TestSetupInstallsZstd(t *testing.T) {
	sweep.Nightly(t)
	t.Parallel()
	m := newTeamOf(t, []string{"web1"})
	m.script("sudo apt install ./alsbot_*.deb", 0)
	web := m.server("web1")
	web.Run("dpkg --purge zstd")

	m.script("alsbot setup web1 --no-slack --copies /mnt/nas/alsbot --yes", 0,
		"install zstd on web1", "apt couldn't install zstd", "verified")
	web.Run("ls /var/backups/alsbot/*.tgz")

	m.Publish(hostbed.Main, web.DebianUpdates("bookworm", "zstd")...)
	m.script("alsbot setup web1 --yes", 0, "Installing zstd on web1")
	m.script("sudo alsbot backup", 0, "verified")
	web.Run("ls /var/backups/alsbot/*.tar.zst")
	m.machine.Run("for copy in /mnt/nas/alsbot/*.tar.zst.age; do alsbot backup decrypt $copy | zstd -dcf | tar -t; done")
}
