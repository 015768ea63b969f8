//go:build full

package systemd

import (
	"regexp"
	"strings"
	"testing"

	"alsbot/sim/sweep"
)

const dropIn = "/etc/systemd/system/alsbot.service.d/nas.conf"

// copyTo changes backup.fetch, and restarts alsbot.
func (s site) copyTo(dir string) {
	s.t.Helper()
	s.web1.Run(`sed -i "s,fetch: .*},fetch: $1}," /etc/alsbot/config.yaml
		systemctl daemon-reload; systemctl reset-failed alsbot; systemctl restart alsbot`, dir)
}

// copies takes a backup, and waits until alsbot has put another copy into a directory by itself.
func (s site) copies(dir string) {
	s.t.Helper()
	s.web1.Run(`before=$(ls "$1"); alsbot do backup
		for i in $(seq 600); do [ "$(ls "$1")" = "$before" ] || exit 0; sleep 0.1; done; alsbot do runs; exit 1`, dir)
}

// failsToCopy takes a backup, and returns why that gets no copy.
func (s site) failsToCopy() string {
	s.t.Helper()
	said := s.web1.Run("alsbot do backup >/dev/null 2>&1; ! alsbot do backups fetch latest 2>&1")
	s.t.Log(said)
	return said
}

// checked returns what `alsbot check` says about the service and its copies, followed by the exit status.
func (s site) checked() string {
	s.t.Helper()
	said := s.web1.Run(`{ runuser -u alsbot alsbot check && echo status 0 || echo status $?; } | grep -E 'service:|fetch:|^status'`)
	s.t.Log(said)
	return said
}

// advice returns the quoted command or line in a text that has a certain beginning.
func (s site) advice(text, beginning string) string {
	s.t.Helper()
	found := regexp.MustCompile("`" + beginning + "[^`]*").FindString(text)
	if found == "" {
		s.t.Fatalf("%q is missing in:\n%s", beginning, text)
	}
	return strings.TrimPrefix(found, "`")
}

func TestTheServiceStartsWithoutItsFileServerAndCopiesLater(t *testing.T) {
	t.Parallel()
	s, _ := underUnit(t)
	s.copies("/srv/copies")

	// The file server is away, and the host has the drop-in of 1.4.0's guide.
	s.web1.Run(`mkdir -p /mnt/nas /srv/server; mount -t tmpfs -o size=1g server /srv/server; install -d -o alsbot /srv/server/alsbot
		echo '/srv/server /mnt/nas none bind,noauto' >>/etc/fstab`)
	s.copyTo("/mnt/nas/alsbot")
	s.web1.Write(dropIn, "[Service]\nReadWritePaths=/mnt/nas/alsbot\n")
	s.web1.Run("systemctl daemon-reload; ! systemctl restart alsbot")
	s.web1.Run(s.advice(s.checked(), "sudo rm"))
	const readProcess = "systemctl show -p MainPID alsbot"
	process := s.web1.Run(readProcess)
	s.says(s.failsToCopy(), "nothing is mounted at /mnt/nas")

	// Somebody makes the missing directory on the host's own disk, before any copy has reached the file server.
	s.web1.Run("install -d -o alsbot /mnt/nas/alsbot")
	s.says(s.checked(), "warn .*nothing is mounted at /mnt/nas", "status 0")
	s.says(s.failsToCopy(), "nothing is mounted at /mnt/nas")
	s.web1.Run("mount /mnt/nas")
	s.says(s.checked(), "^status 0")
	s.copies("/srv/server/alsbot")

	// Now only the last copy shows that this is a mount point.
	s.web1.Run("alsbot do backups fetch latest; umount -l /mnt/nas; sed -i /nas/d /etc/fstab")
	s.says(s.failsToCopy(), "nothing is mounted at /mnt/nas")
	if files := s.web1.Run("ls -A /mnt/nas/alsbot"); files != "" {
		t.Errorf("the bare mount point has %s", files)
	}
	s.web1.Run("mount --bind /srv/server /mnt/nas")
	s.copies("/srv/server/alsbot")
	if s.web1.Run(readProcess) != process {
		t.Error("alsbot was restarted")
	}
}

func TestCheckKnowsWhereTheServiceCanWrite(t *testing.T) {
	sweep.Nightly(t)
	t.Parallel()
	s, _ := underUnit(t)
	s.web1.Run(`install -d -o alsbot /var/backups/a /data/a /home/a '/home/a b' /etc/a /usr/local/a /tmp/a /var/tmp/a
		ln -s '../home/a b' /srv/link; ln -s /data/a /home/link; ln -s /data/a /tmp/link`)
	for _, dir := range []string{"/var/backups/a", "/data/a", "/home/link"} {
		s.copyTo(dir)
		s.says(s.checked(), "^status 0")
		s.copies(dir)
	}
	for _, dir := range []string{"/tmp/a", "/var/tmp/a", "/tmp/link"} {
		s.copyTo(dir)
		s.says(s.checked(), "warn .*hides "+dir, "status 0")
		s.failsToCopy()
	}
	for _, dir := range []string{"/home/a", "/etc/a", "/usr/local/a", "/srv/link"} {
		s.copyTo(dir)
		s.says(s.failsToCopy(), "alsbot check")
		s.web1.Write(dropIn, "[Service]\n"+s.advice(s.checked(), "ReadWritePaths=")+"\n")
		s.copyTo(dir)
		s.says(s.checked(), "^status 0")
		s.copies(dir)
	}
}
