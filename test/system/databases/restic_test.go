//go:build full

package databases

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"alsbot/runs"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
	"alsbot/test/system/hostbot"
)

func TestTheGuidesProcedureWithResticBringsAPhotoBack(t *testing.T) {
	sweep.Nightly(t)
	const page, password = "../../../docs/large-trees.md", "a'long'pass$word"
	keys := t.TempDir()
	if err := os.WriteFile(filepath.Join(keys, "restic_password"), []byte(password+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	s := siteWith(t, hostbot.Options{Hosts: 1, Systemd: *suite,
		Config: strings.ReplaceAll(configOn(t, page, "procedures"), "/etc/alsbot", keys)})
	n := s.web1
	typeIn := func(line string) string {
		return n.Run(`printf '%s\n' "$1" | `+strings.TrimPrefix(line, "$ "), password)
	}
	const restic = "restic -r /mnt/nas/photos "
	consoles := examples(t, page, "console")
	s.Publish(hostbed.Main, n.DebianUpdates(*suite, "restic")...)
	n.Run("apt-get update; mkdir -p /mnt/nas /srv/photos")
	for line := range strings.Lines(consoles[0]) {
		typeIn(line)
	}
	s.do("photos backup", runs.Failed, "(?i)mount or restore /srv/photos")

	n.Run("cd /srv/photos; for i in 1 2 3; do head -c 4M /dev/urandom >$i.jpg; done; chown www-data 3.jpg")
	const photo = "cd /srv/photos; md5sum 3.jpg; stat -c '%U %a %Y' 3.jpg"
	before := n.Run(photo)
	for _, hour := range []string{"01", "02", "03"} {
		typeIn(restic + "backup /srv/photos --time '2020-01-01 " + hour + ":00:00'")
	}
	s.quietly("photos backup")
	if left := typeIn(restic + "snapshots"); strings.Contains(left, "2020-01-01 02") || !strings.Contains(left, "2020-01-01 03") {
		t.Errorf("the wrong snapshots were removed:\n%s", left)
	}

	// A restic that is killed leaves its lock.
	n.Run(`rm /srv/photos/3.jpg; mkfifo /tmp/never; RESTIC_PASSWORD=$1 `+restic+`backup --stdin <>/tmp/never >/dev/null 2>&1 &
		until ls /mnt/nas/photos/locks | grep -qx '[0-9a-f]*'; do kill -0 $!; sleep 0.1; done; kill -9 $!; wait $! || true`, password)
	s.quietly("photos backup")
	s.equal("the MiB of all snapshots", n.Run("echo $(($(cat /mnt/nas/photos/data/*/* | wc -c) >> 20))"), "12")
	snapshot := ""
	for line := range strings.Lines(consoles[1]) {
		said := typeIn(strings.ReplaceAll(line, "SNAPSHOT", snapshot))
		if m := regexp.MustCompile(`in snapshot (\w+)`).FindStringSubmatch(said); m != nil {
			snapshot = m[1]
		}
	}
	s.equal("the photo", n.Run(photo), before)

	n.Run("rm $(ls -S /mnt/nas/photos/data/*/* | head -n 1)")
	s.do("photos backup", runs.Failed, "(?i)check the repository")
	n.Run("mv /mnt/nas/photos /mnt/away")
	s.do("photos backup", runs.Failed, "/mnt/nas/photos")
	if strings.Contains(s.Slack.Transcript(scene.Prod), password) {
		t.Error("Slack shows the password")
	}
}
