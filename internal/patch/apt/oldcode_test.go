//go:build full

package apt_test

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
	"alsbot/test/system/hostbed"
)

func classesOf(r apt.Output) map[string]apt.Class {
	found := map[string]apt.Class{}
	for _, s := range r.OldCode.Stale {
		found[s.Name] = s.Class
	}
	return found
}

func TestRealProcessesOnReplacedFilesAreOnlyReportedWithoutSystemd(t *testing.T) {
	b := hostbed.New(t, "web1")
	b.Install(hostbed.Kernel("6.8.0-1")...)
	n := b.Nodes[0]
	// Each shell says when it has loaded its files, and then waits on a pipe that nobody opens.
	n.Run(`mkdir -p /usr/local/lib /var/app; mkfifo /run/ready /run/never
		cp "$(ldd /bin/sh | awk '$1 == "libc.so.6" { print $3 }')" /usr/local/lib/
		start() { cp /bin/sh "$1"; setsid env $2 "$1" -c 'echo >/run/ready; read x </run/never' >/dev/null 2>&1 & cat /run/ready; }
		start /usr/local/bin/program; start /usr/local/bin/linked LD_LIBRARY_PATH=/usr/local/lib; start /var/app/deployed
		rm /usr/local/bin/program /usr/local/lib/libc.so.6 /var/app/deployed
		mount -o remount,hidepid=2 /proc`)
	want := map[string]apt.Class{"program": apt.Unmanaged, "linked": apt.Unmanaged}
	for _, argv := range [][]string{apt.ReadCommand(apt.State, nil), apt.RestartCommand(apt.Limits{})} {
		r := run(t, n, argv)
		wantProblem(t, r, "")
		if !maps.Equal(classesOf(r), want) || r.OldCode.Unknown != "" || !r.OldCode.Inspected {
			t.Errorf("%s: %+v", argv[3], r)
		}
	}
	// Without its capabilities, as in some containers, root can't read other processes.
	n.Run("rm -f /run/reboot-required*")
	n.Write("/usr/local/bin/sudo", "#!/bin/sh\nshift\nexec /usr/bin/sudo -n setpriv --bounding-set=-all --inh-caps=-all \"$@\"\n")
	if r := run(t, n, apt.ReadCommand(apt.State, nil)); !r.Described || r.OldCode.Unknown == "" || r.Reboot != model.RebootUnknown {
		t.Errorf("without the right to read processes: %+v", r)
	}
}

func TestEachKindOfUnitGetsItsClass(t *testing.T) {
	n := hostbed.New(t, "web1").Nodes[0]
	processes := []struct{ command, cgroup, properties string }{
		{"systemd", "/init.scope", ""},
		{"nginx", "/system.slice/nginx.service/workers", ""},
		{"dbus-daemon", "/system.slice/dbus.service", ""},
		{"auditd", "/system.slice/auditd.service", "RefuseManualStop=yes"},
		{"postgres", "/system.slice/system-postgresql.slice/postgresql@15-main.service", ""},
		{"mariadbd", "/system.slice/mariadb.service", "Names=mariadb.service mysql.service"},
		{"pooler", "/system.slice/pooler.service", "RequiredBy=postgresql@15-main.service"},
		{"alsbot", "/system.slice/bot.service", ""},
		{"tar", "/system.slice/backup.service", "Type=oneshot"},
		{"bash", "/system.slice/ssh.service", "MainPID=999"},
		{"vim", "/user.slice/user-1000.slice/session-3.scope", ""},
		{"emacs", "/user.slice/user-1000.slice/user@1000.service/app.slice/emacs.service", ""},
		{"redis", "/lxc.payload.cache/system.slice/redis.service", ""},
		{"stray", "/", ""},
	}
	var setup strings.Builder
	setup.WriteString("mkdir /var/units\n")
	for i, p := range processes {
		fmt.Fprintf(&setup, "mkdir -p /var/proc/%d; cd /var/proc/%[1]d; echo %s >comm; echo 0::%s >cgroup\n", i+1, p.command, p.cgroup)
		setup.WriteString("echo '7f00-7f10 r-xp 00000000 08:01 42    /usr/lib/libssl.so.3 (deleted)' >maps\n")
		if p.properties != "" {
			fmt.Fprintf(&setup, "echo '%s' >/var/units/%s\n", p.properties, p.cgroup[strings.LastIndex(p.cgroup, "/")+1:])
		}
	}
	n.Run(setup.String())
	n.Write("/usr/local/bin/systemctl", "#!/bin/sh\nfor unit; do :; done\necho ActiveState=active\ncat /var/units/$unit\nexit 0\n")
	argv := apt.WithNeverRestart(apt.ReadCommand(apt.State, nil), []string{"PostgreSQL", "mysql.service"})
	argv[2] = strings.Replace(argv[2], "cd /proc/ ", "cd /var/proc/ ", 1)
	r := run(t, n, argv)
	want := map[string]apt.Class{
		"systemd": apt.Restartable, "nginx": apt.Restartable, "dbus": apt.NeedsReboot, "auditd": apt.NeedsReboot,
		"postgresql@15-main": apt.NeverRestart, "mariadb": apt.NeverRestart, "pooler": apt.NeverRestart,
		"bot": apt.Own, "backup": apt.Job, "stray": apt.Unowned,
	}
	if !maps.Equal(classesOf(r), want) || r.OldCode.Sessions != 3 || r.OldCode.Containers != 1 || r.OldCode.Unknown != "" {
		t.Errorf("got %+v", r.OldCode)
	}
	if r.Reboot != model.RebootNeeded || r.RebootFor != "old code in auditd, dbus" {
		t.Errorf("the reboot is %q for %q", r.Reboot, r.RebootFor)
	}
	// The kernel may show both versions of cgroups, whichever of them systemd uses.
	for _, change := range []string{`$a 1:name=systemd:/`, `/name=systemd/d; s,^0::\(.*\),1:name=systemd:\1\n0::/,`} {
		n.Run(`sed -i "$1" /var/proc/*/cgroup`, change)
		if r := run(t, n, argv); !maps.Equal(classesOf(r), want) {
			t.Errorf("with the cgroups %q: %+v", n.Run("cat /var/proc/1/cgroup"), r.OldCode)
		}
	}
	n.Write("/usr/local/bin/systemctl", "#!/bin/sh\nexit 1\n")
	if r := run(t, n, argv); r.OldCode.Unknown == "" {
		t.Errorf("without an answer of systemd: %+v", r.OldCode)
	}
}

func TestTheRunningKernelIsComparedWithTheInstalledOnes(t *testing.T) {
	b := hostbed.New(t, "web1")
	n := b.Nodes[0]
	b.Install(hostbed.Package{Name: "linux-image-6.1.0-18-amd64", Version: "6.1.76-2"})
	n.Write("/usr/local/bin/uname", "#!/bin/sh\ncat /run/uname$1\n")
	need := func(running, build, installed string) string {
		t.Helper()
		n.Run(fmt.Sprintf("echo %s >/run/uname-r; echo '#1 SMP Debian %s (2024-02-01)' >/run/uname-v; chmod 700 /boot; cd /boot; "+
			"rm -f vmlinuz-*; for name in %[1]s %[3]s; do touch vmlinuz-$name; done", running, build, installed))
		r := run(t, n, apt.ReadCommand(apt.State, nil))
		return strings.TrimSpace(string(r.Reboot) + " " + r.RebootFor)
	}
	for _, c := range []struct{ running, build, installed, want string }{
		{"6.1.0-0.deb11.21-amd64", "1", "6.1.0-0.deb11.22-amd64", "yes kernel 6.1.0-0.deb11.22-amd64"},
		{"6.1.0-rpi7-rpi-v8", "1", "6.1.0-rpi8-rpi-v8 6.1.0-rpi9-rpi-2712", "yes kernel 6.1.0-rpi8-rpi-v8"},
		{"6.12.43+deb13-cloud-amd64", "1", "6.12.43+deb13+1-cloud-amd64", "yes kernel 6.12.43+deb13+1-cloud-amd64"},
		{"6.12.43+deb13+1-cloud-amd64", "1", "6.12.43+deb13-cloud-amd64 6.12.48+deb13-amd64", "no"},
		{"6.8.0-8-generic", "1", "6.8.0-9-generic 6.8.0-10-generic", "yes kernel 6.8.0-10-generic"},
		{"6.1.0-18-amd64", "6.1.76-1", "", "yes kernel 6.1.0-18-amd64 6.1.76-2"},
		{"6.1.0-18-amd64", "6.1.76-2", "", "no"},
	} {
		if got := need(c.running, c.build, c.installed); got != c.want {
			t.Errorf("%s (%s) beside %s: %q, want %q", c.running, c.build, c.installed, got, c.want)
		}
	}
	n.Write("/usr/local/bin/ls", "#!/bin/sh\n[ \"$1\" != /boot/ ] && exec /bin/ls \"$@\"\n")
	n.Run("mkdir -p /etc/kernel/postinst.d; touch /etc/kernel/postinst.d/update-notifier")
	if got := need("6.8.0-8-generic", "1", "6.8.0-9-generic"); got != "unknown" {
		t.Errorf("with a /boot that can't be read: %q", got)
	}
	n.Run("rm /usr/local/bin/ls; mkdir -p /run/systemd; echo lxc >/run/systemd/container")
	if got := need("6.8.0-8-generic", "1", "6.8.0-9-generic"); got != "no" {
		t.Errorf("in a container: %q", got)
	}

	n.Run("head -c 8M /dev/zero >/boot/initrd.img-6.8.0-9-generic; mount -o remount,size=12m /boot")
	b.Publish(hostbed.Security, hostbed.Package{Name: "linux-image-6.1.0-18-amd64", Version: "6.1.76-3"})
	wantProblem(t, run(t, n, apt.ReadCommand(apt.PlanSecurity, nil)), "/boot is too full")
}
