//go:build full

package deploy_test

import (
	"bufio"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"alsbot/sim/sweep"
)

// A system is a copy of this machine's, in a mount namespace of its own. What
// changes there is in memory, and gone with the test.
type system struct {
	t         *testing.T
	pid, root string
}

// boot makes the system, prints its process ID and waits for the end of its input.
const boot = `set -e
mount -t tmpfs changes "$1"
mkdir "$1/upper" "$1/work" "$1/root"
mount -t overlay system -o "lowerdir=/,upperdir=$1/upper,workdir=$1/work" "$1/root"
mount --bind /dev "$1/root/dev"
mount --bind /proc "$1/root/proc"
mkdir "$1/root/packages"
mount --bind "$2" "$1/root/packages"
echo $$
exec cat`

// start starts a system that has the directory packages as /packages.
func start(t *testing.T, packages string) system {
	t.Helper()
	if os.Getuid() != 0 {
		t.Fatal("only root can install a package")
	}
	need(t, "dpkg", "unshare", "nsenter")
	dir := t.TempDir()
	cmd := exec.Command("unshare", "--mount", "/bin/sh", "-c", boot, "sh", dir, packages)
	cmd.Stderr = t.Output()
	in, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		in.Close()
		if err := cmd.Wait(); err != nil {
			t.Errorf("the system ended: %v", err)
		}
	})
	pid, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		t.Fatalf("the system did not start: %v", err)
	}
	return system{t: t, pid: strings.TrimSpace(pid), root: filepath.Join(dir, "root")}
}

// run runs a script in the system as root and returns what it printed.
func (s system) run(script string) string {
	s.t.Helper()
	out, err := exec.Command("nsenter", "--mount", "--target", s.pid, "chroot", s.root, "/bin/sh", "-ec", script).CombinedOutput()
	if err != nil {
		s.t.Fatalf("%s\n%v: %s", script, err, out)
	}
	return string(out)
}

// sees compares what a script prints with what it should, line by line.
func (s system) sees(when, script, want string) {
	s.t.Helper()
	if got := s.run(script); strings.TrimSpace(got) != strings.TrimSpace(want) {
		s.t.Errorf("%s:\n%s\nshould be\n%s", when, got, want)
	}
}

// newer is a package like the one built, with a higher version.
const newer = `cd /tmp
dpkg-deb --raw-extract /packages/*.deb newer
sed -i 's/^Version: .*/Version: 9/' newer/DEBIAN/control
dpkg-deb -Znone --build newer newer.deb`

// mine makes what people and alsbot add to an installation.
const mine = `echo '# mine' >>/etc/alsbot/config.yaml
cd /etc/alsbot
ssh-keygen -q -t ecdsa -N '' -f id_ecdsa
chown alsbot id_ecdsa
echo ALSBOT_SLACK__BOT_TOKEN=xoxb-1 >environment
echo AGE-SECRET-KEY-1 >age.txt
cd /var/lib/alsbot
mkdir -p alsbot.db.output copies /var/backups/als
touch alsbot.db alsbot.db.lock alsbot.db.output/run copies/one.tgz /var/backups/als/two.tgz
chown -R alsbot: . /var/backups/als`

const (
	listFiles = `cd /; stat -c '%a %U:%G %n' usr/bin/alsbot usr/lib/systemd/system/alsbot.service usr/share/man/man1/alsbot-do.1.gz \
	usr/share/bash-completion/completions/alsbot etc/alsbot etc/alsbot/config.yaml var/lib/alsbot`
	listMine = `find /etc/alsbot /var/lib/alsbot /var/backups/als -type f | sort; tail -n 1 /etc/alsbot/config.yaml`
	allFiles = `
755 root:root usr/bin/alsbot
644 root:root usr/lib/systemd/system/alsbot.service
644 root:root usr/share/man/man1/alsbot-do.1.gz
644 root:root usr/share/bash-completion/completions/alsbot
750 root:alsbot etc/alsbot
640 root:alsbot etc/alsbot/config.yaml
700 alsbot:alsbot var/lib/alsbot`
	allMine = `
/etc/alsbot/age.txt
/etc/alsbot/config.yaml
/etc/alsbot/environment
/etc/alsbot/id_ecdsa
/etc/alsbot/id_ecdsa.pub
/var/backups/als/two.tgz
/var/lib/alsbot/alsbot.db
/var/lib/alsbot/alsbot.db.lock
/var/lib/alsbot/alsbot.db.output/run
/var/lib/alsbot/copies/one.tgz
# mine`
)

func TestThePackageFromInstallToPurge(t *testing.T) {
	sweep.Nightly(t)
	s := start(t, filepath.Dir(built(t, "*.deb")))
	s.run("dpkg --no-triggers --install /packages/*.deb")
	s.sees("installed", listFiles, allFiles)
	s.run(mine)
	// alsbot accepts the config as it comes, as its own user. Its store isn't one yet.
	s.run("cd /; mv /var/lib/alsbot/alsbot.db /tmp; runuser -u alsbot env ALSBOT_SLACK__APP_TOKEN=xapp-1 ALSBOT_SLACK__BOT_TOKEN=xoxb-1 alsbot check; mv /tmp/alsbot.db /var/lib/alsbot")
	s.run("dpkg --no-triggers --install /packages/*.deb")
	s.sees("installed again", listMine, allMine)
	s.run(newer)
	s.run("dpkg --no-triggers --install /tmp/newer.deb")
	s.sees("upgraded", listMine+"; dpkg-query -W -f '${Version}' alsbot", allMine+"\n9")
	s.run("dpkg --no-triggers --remove alsbot")
	s.sees("removed", listMine+"; find /usr/bin /usr/lib/systemd /usr/share -name 'alsbot*'", allMine)
	s.run("dpkg --no-triggers --purge alsbot")
	s.sees("purged", `find /etc/alsbot /var/lib/alsbot /var/backups/als -type f | sort; stat -c %U /var/backups/als/two.tgz`, `
/etc/alsbot/age.txt
/var/backups/als/two.tgz
/var/lib/alsbot/copies/one.tgz
alsbot`)
}

// follow does as root what check tells the service's user about the key, and checks again.
const follow = `check="runuser -u alsbot env ALSBOT_SLACK__APP_TOKEN=xapp-1 ALSBOT_SLACK__BOT_TOKEN=xoxb-1 alsbot check"
$check | sed -n 's/^bad .*identity_file.*\x60\(.*\)\x60 as root.*/\1/p' | sh -e
$check`

// demo starts the demo as nobody, and ends it once it has greeted.
const demo = `setpriv --reuid nobody alsbot demo --listen 127.0.0.2:0 >/tmp/demo.log 2>&1 &
for i in $(seq 1200); do grep -qs Ctrl-C /tmp/demo.log && break; kill -0 $! || break; sleep 0.1; done
cat /tmp/demo.log; kill $!; wait $!`

func TestTheFirstStepsWithThePackage(t *testing.T) {
	sweep.Nightly(t)
	s := start(t, filepath.Dir(built(t, "*.deb")))
	s.run("dpkg --no-triggers --install /packages/*.deb")
	s.run(`dpkg --compare-versions "$(dpkg-query -W -f '${Version}' alsbot)" gt 0.20261224.235959`)
	if said := s.run(demo); !strings.HasPrefix(said, "\nalsbot's demo is at http://127.0.0.2:") {
		t.Errorf("alsbot demo:\n%s", said)
	}
	s.run(follow)
	s.run("chown root /etc/alsbot/id_ecdsa\n" + follow)
}
