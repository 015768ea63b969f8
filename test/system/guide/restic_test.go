//go:build full

package guide

import (
	"regexp"
	"testing"

	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
)

func TestSetupSendsATreeThatWontFitToRestic(t *testing.T) {
	sweep.Nightly(t)
	t.Parallel()
	m := newTeamOf(t, []string{"web1"})
	m.script("sudo apt install ./alsbot_*.deb", 0)
	web := m.server("web1")
	m.Publish(hostbed.Main, web.DebianUpdates("bookworm", "restic")...)
	// A node has no block device. So the list of its disks has to show the small disk as ext4, and leave out the root.
	web.Write("/usr/local/bin/df", "#!/bin/sh\n/usr/bin/df \"$@\" | sed '/^ *[0-9].* \\/$/d; s| tmpfs  */var/backups$| ext4 /var/backups|'\n")
	web.Run(`chmod 755 /usr/local/bin/df; mount -t tmpfs -o size=50m,mode=755 small /var/backups; mount -t tmpfs -o mode=755 data /srv
		mkdir -p /srv/photos /mnt/nas; head -c 30M /dev/urandom >/srv/photos/film; echo old >/srv/photos/old`)
	m.script("alsbot setup web1 --no-slack --copies /mnt/nas/alsbot --yes", 0, `/srv on web1 \(30 MiB\) is too large`, "--restic ADDRESS")
	m.script("sudo alsbot do backup", 1, "too little room", "alsbot setup --restic ADDRESS")
	web.Run("rm /srv/photos/old")

	const call = "alsbot setup --restic '/mnt/nas/restic/{HOST}'"
	m.script(call+" --yes", 2, "--yes doesn't confirm that")
	term := m.open("alsbot setup web1")
	term.answer("Which repository", "nas:restic")
	term.await("isn't the address of a repository")
	term.answer("Which repository", "/mnt/nas/restic/{HOST}")
	term.await(`incremental: true(?s).*install restic on web1`)
	term.answer("Go ahead", "yes")
	term.answer("Have you saved it", "yes")
	term.ends(1, "would be on the system's own disk", regexp.QuoteMeta(call))
	web.Run("test ! -e /mnt/nas/restic; mount -t tmpfs nas /mnt/nas")
	m.script(call+" --yes", 0, "Protected")
	m.script("sudo alsbot backups", 0, "restic")
	m.script("sudo alsbot restore latest --file /srv/photos/old", 0, "Unpacked /srv/photos/old")

	// The password in the saved file opens the repository, and is nowhere else.
	password := m.machine.Run("tar -xOf $(ls /home/*/alsbot-keys-*.tgz | tail -n 1) etc/alsbot/restic_password")
	web.Run(`RESTIC_PASSWORD=$1 restic --no-cache -r /mnt/nas/restic/web1 dump latest /srv/photos/film | cmp - /srv/photos/film`, password)
	for _, n := range []*hostbed.Node{m.machine, web} {
		if n.Run(`{ journalctl -a; cat /var/lib/alsbot/alsbot.db /etc/alsbot/config.yaml; } 2>&1 | grep -acF "$1" || true`, password) != "0" {
			t.Errorf("a journal, the store or the config on %s has the password", n.Name)
		}
	}

	// A rebuilt host gets restic again, and a lost repository isn't created in silence.
	web.Run("apt-get remove -y restic; mv /mnt/nas/restic /mnt/nas/away")
	m.script("alsbot setup web1 --yes", 0, "Schedule backup will fail.*there is no repository")
	web.Run("command -v restic; test ! -e /mnt/nas/restic")
}

func TestSetupGivesResticTheLargestTreeAndAPassphrase(t *testing.T) {
	sweep.Nightly(t)
	m := newStackTeam(t)
	web := m.server("web1")
	m.Publish(hostbed.Main, web.DebianUpdates("bookworm", "restic")...)

	// /srv has 19 MiB, half of them on another disk. /var/www has 11 MiB, and the stacks have less, apart from their databases.
	web.Run(`mkdir -p /srv/uploads/2026 /srv/uploads/2027 /mnt/nas; mount -t tmpfs nas /mnt/nas; mount -t tmpfs data /srv/uploads/2027
		head -c 9M /dev/urandom >/srv/uploads/2026/film; head -c 10M /dev/urandom >/srv/uploads/2027/film
		head -c 11M /dev/urandom >/var/www/site.tgz`)
	m.script("alsbot setup web1 --no-slack --copies /mnt/nas/alsbot --yes", 0, "Protected")

	const call = " alsbot setup --restic '/mnt/nas/restic/{HOST}' --yes"
	m.script("RESTIC_PASSWORD='#1 fan'"+call, 2, "Choose another one")
	m.machine.Run("test ! -e /etc/alsbot/restic_password")

	const passphrase = "correct horse  battery %20"
	m.script("RESTIC_PASSWORD='"+passphrase+"'"+call, 0, "restic takes the backups of /srv on web1")
	m.script("sudo alsbot do backup", 0, "/srv .* in restic")
	web.Run(`RESTIC_PASSWORD=$1 restic --no-cache -r /mnt/nas/restic/web1 dump latest /srv/uploads/2027/film | cmp - /srv/uploads/2027/film`,
		passphrase)
}
