//go:build full

package guide

import (
	"strings"
	"testing"
	"time"

	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
)

// keepsNAS is a unit that carries the files of /mnt/nas over a reboot, as a real file server would.
const keepsNAS = `[Unit]
Before=alsbot.service
After=local-fs.target
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=cp -a /var/tmp/nas/. /mnt/nas
ExecStop=cp -a /mnt/nas/. /var/tmp/nas
[Install]
WantedBy=multi-user.target`

// setUpOneServer has alsbot patch and reboot the machine that it runs on. It returns that host's name in the config.
func (m *team) setUpOneServer() (host string) {
	m.t.Helper()
	m.script("alsbot setup localhost --no-slack --patch 'Thu 03:00' --mail ann@example.com --copies /mnt/nas/alsbot --encrypt --yes", 0)
	m.script("alsbot setup --keys-saved", 0)
	return m.machine.Run("hostname -s")
}

// patchesAndReboots runs `os patch`, and returns the run's description once the machine has rebooted and the run has ended.
// The command line goes down with the machine, so its own result says nothing.
func (m *team) patchesAndReboots() (run string) {
	m.t.Helper()
	const bootID = "cat /proc/sys/kernel/random/boot_id"
	before := m.machine.Run(bootID)
	earlier := m.machine.Run(`alsbot runs | awk '/os patch/ && !/plan/ && !seen++ { print $1 }'`)
	m.machine.Run(`touch -c -d yesterday /var/cache/alsbot/apt/refreshed; systemd-run --quiet alsbot do os patch`)
	for began := time.Now(); ; time.Sleep(time.Second) {
		now, down := m.machine.Try(bootID)
		run, _ = m.machine.Try(`alsbot runs | awk '/os patch/ && !/--no-reboot|plan/ && !seen++'`)
		if down == nil && wrapped(`succeeded|failed`).MatchString(run) && strings.Fields(run)[0] != earlier {
			run = m.machine.Run(`alsbot do run "$1"`, strings.Fields(run)[0])
			if now == before {
				m.t.Fatalf("the machine hasn't rebooted:\n%s", run)
			}
			return run
		}
		if time.Since(began) > longestStep/2 {
			m.t.Fatalf("the boot ID was %s, and is %s:\n%s\n%s", before, now, run, m.machine.Run("journalctl -u alsbot -n 30"))
		}
	}
}

func (m *team) shows(text string, patterns ...string) {
	m.t.Helper()
	for _, pattern := range patterns {
		if !wrapped(pattern).MatchString(text) {
			m.t.Errorf("%q is missing in:\n%s", pattern, text)
		}
	}
}

// The one server is a container without a way to the real machine's kernel. Its sshd starts later than alsbot.
// In the second week, an update breaks shop, which shows only at the boot.
func TestOneServerPatchesAndRebootsItself(t *testing.T) {
	sweep.Nightly(t)
	m := installed(t)
	// alsbot undoes by itself only between versions with the same scripts. These restart nothing, and ask for a reboot.
	working, bad := shop("1.4", serves), shop("1.5", `echo "ModuleNotFoundError: No module named 'cart'"; exit 1`)
	for _, p := range []*hostbed.Package{&working, &bad} {
		p.Postinst, p.Reboot = "systemctl daemon-reload; systemctl enable --now shop", true
	}
	m.Publish(hostbed.Main, working)
	m.machine.Install(working, rsync("3.2.7-1"))
	m.machine.Run(`echo 'nas:/backups /mnt/nas tmpfs mode=755' >>/etc/fstab; cd /etc/systemd/system; mkdir ssh.service.d /var/tmp/nas
		printf '[Service]\nExecStartPre=/bin/sleep 10\n' >ssh.service.d/late.conf
		echo "$1" >nas.service; systemctl daemon-reload; systemctl enable --now nas`, keepsNAS)
	host := m.setUpOneServer()
	mails := m.mail.received.Load()

	fix := fixedRsync()
	fix.Reboot = true
	m.Publish(hostbed.Security, fix)
	m.shows(m.script("sudo alsbot do plan os patch", 0), host+" is alsbot's own host")
	m.shows(m.patchesAndReboots(), "succeeded", "Installed rsync on "+host, "Rebooted "+host)
	m.shows(m.machine.Run("journalctl -u alsbot -o cat -b -1"), "alsbot reboots its own host "+host)
	if n := m.mail.received.Load() - mails; n > 0 {
		t.Errorf("a routine reboot has sent %d mails:\n%s", n, m.machine.Run("alsbot do problems || true"))
	}
	m.open("sudo alsbot daily").ends(0, "all is well", "alsbot patched and rebooted its own host "+host)

	m.Publish(hostbed.Security, bad)
	m.shows(m.patchesAndReboots(), "failed", "shop didn't come back on "+host)
	m.await("the undo", func() bool {
		_, err := m.machine.Try(`systemctl is-active shop; dpkg -s shop | grep -x 'Version: 1.4'`)
		return err == nil
	})
	if reboots := m.Reboots(); len(reboots) != 2 {
		t.Errorf("these have rebooted: %s", strings.Join(reboots, ", "))
	}
}
