//go:build full

package deploy_test

import (
	"path/filepath"
	"testing"

	"alsbot/sim/sweep"
)

// The rpm brings what the deb does, keeps people's config at an upgrade, and leaves their
// data when it goes.
func TestTheRpmFromInstallToRemoval(t *testing.T) {
	sweep.Nightly(t)
	need(t, "rpm")
	s := start(t, filepath.Dir(built(t, "*.rpm")))
	const install = "rpm --nodeps --noplugins --upgrade --force /packages/*.rpm" // Debian's packages have no rpm to depend on
	s.run(install)
	s.sees("installed", listFiles, allFiles)
	s.run(mine)
	s.run(install)
	s.sees("installed again", listMine, allMine)
	s.run("rpm --nodeps --noplugins --erase alsbot")
	s.sees("removed", `find /usr/bin /usr/lib/systemd -name 'alsbot*'; find /var/lib/alsbot /var/backups/als -type f | sort`, `
/var/backups/als/two.tgz
/var/lib/alsbot/alsbot.db
/var/lib/alsbot/alsbot.db.lock
/var/lib/alsbot/alsbot.db.output/run
/var/lib/alsbot/copies/one.tgz`)
}
