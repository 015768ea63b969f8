//go:build full

package apt_test

import (
	"slices"
	"strings"
	"testing"

	"alsbot/internal/patch/apt"
	"alsbot/test/system/hostbed"
)

func TestTheLoginsProxyAndUmaskAreNoBlocker(t *testing.T) {
	hostbed.OnEachSystem(t, func(t *testing.T, b *hostbed.Bed, n *hostbed.Node) {
		b.Install(inVersion("1", "app")...)
		b.Publish(hostbed.Security, inVersion("2", "app")...)
		// Only the proxy knows this server. The wrapper notes what sudo would write into its log.
		n.Run(`sed -i 's|http://[^/]*|http://archive.invalid|' /etc/apt/sources.list`)
		n.Write("/usr/local/bin/sudo", "#!/bin/sh\necho \"$*\" >>/tmp/sudo.log\nexec /usr/bin/sudo \"$@\"\n")
		login := []string{"env", "http_proxy=http://ann:secret@" + b.Proxy(), "sh", "-c", `umask 027; exec "$@"`, "sh"}
		r := run(t, n, slices.Concat(login, apt.ReadCommand(apt.PlanSecurity, nil)))
		wantProblem(t, r, "")
		wantProblem(t, run(t, n, slices.Concat(login, apt.InstallCommand(apt.Install, r.Plan))), "")
		if got := n.Versions()["app"]; got != "2" || strings.Contains(n.Run("cat /tmp/sudo.log"), "secret") {
			t.Errorf("the node has app %s, or sudo has seen the proxy's password", got)
		}

		// An earlier alsbot has left these directories closed.
		n.Run("chmod 750 /var/cache/alsbot /var/cache/alsbot/apt")
		wantProblem(t, run(t, n, slices.Concat(login, apt.ReadCommand(apt.PlanSecurity, nil))), "")
	})
}

func TestAWarningIsNeverGivenAsTheCause(t *testing.T) {
	hostbed.OnEachSystem(t, func(t *testing.T, b *hostbed.Bed, n *hostbed.Node) {
		b.Install(inVersion("1", "app")...)
		b.Publish(hostbed.Security, inVersion("2", "app")...)
		// sudo warns of a host without an address, and sudo-rs of a setting that it doesn't know. apt warns of a repeated source.
		n.Run(`echo 127.0.0.1 localhost >/etc/hosts; sed -i 's/ !fqdn,//' /etc/sudoers; echo 'Defaults fqdn, !syslog' >>/etc/sudoers
			head -n 1 /etc/apt/sources.list >/etc/apt/sources.list.d/again.list; cp /etc/sudoers /etc/sudoers.good`)
		if warning, err := n.Command("sudo", "-n", "true").CombinedOutput(); err != nil || len(warning) == 0 {
			t.Fatalf("sudo should warn and succeed: %v: %s", err, warning)
		}
		read := func() apt.Output { return run(t, n, apt.ReadCommand(apt.PlanSecurity, nil)) }
		n.Run("mkdir /var/cache/alsbot; mount -t tmpfs -o ro full /var/cache/alsbot")
		wantProblem(t, read(), "“install: ")
		n.Run("umount /var/cache/alsbot")
		planAll(t, n, map[string]string{"app": "2"})
		b.StopRepository()
		wantProblem(t, read(), "“E: Failed to fetch")
		b.StartRepository()

		n.Run("sed -i s/NOPASSWD:// /etc/sudoers; sed -i /^auth/s/permit/unix/ /etc/pam.d/sudo")
		wantProblem(t, read(), "sudo asks for a password")
		n.Run(`cp /etc/sudoers.good /etc/sudoers; sed -i s/unix/permit/ /etc/pam.d/sudo; chmod u-s "$(readlink -f /usr/bin/sudo)"`)
		r := read()
		wantProblem(t, r, "must be owned by uid 0")
		if _, err := follow(t, n, adviceOf(r)); err == nil {
			t.Error("the advised command doesn't show the fault")
		}
		n.Run(`chmod u+s "$(readlink -f /usr/bin/sudo)"`)
		mustFollow(t, n, adviceOf(r))
		wantProblem(t, read(), "")
	})
}

func TestTheAdviceRepairsAnInterruptedDpkg(t *testing.T) {
	const killOnce = `[ ! -e /var/kill ] || { rm /var/kill; kill -9 $PPID; }`
	hostbed.OnEachSystem(t, func(t *testing.T, b *hostbed.Bed, n *hostbed.Node) {
		b.Install(append(inVersion("1", "lib", "tool"), hostbed.Package{Name: "app", Version: "1", Depends: "lib"},
			hostbed.Package{Name: "old", Version: "1", Postrm: killOnce})...)
		repaired := func(r apt.Output, problem, name, version string) {
			t.Helper()
			wantProblem(t, r, problem)
			mustFollow(t, n, adviceOf(r))
			wantProblem(t, run(t, n, apt.ReadCommand(apt.State, nil)), "")
			if got, audit := n.Versions()[name], n.Run("dpkg --audit"); !strings.HasSuffix(got, version) || audit != "" {
				t.Fatalf("after the advice, the node has %s %s. %s", name, got, audit)
			}
		}
		interrupted := func(packages ...hostbed.Package) apt.Output {
			t.Helper()
			b.Publish(hostbed.Security, packages...)
			plan := run(t, n, apt.ReadCommand(apt.PlanSecurity, nil)).Plan
			n.Write("/var/kill", "")
			return run(t, n, apt.InstallCommand(apt.Install, plan))
		}
		r := interrupted(hostbed.Package{Name: "app", Version: "2", Depends: "lib (>= 2)"},
			hostbed.Package{Name: "lib", Version: "2", Preinst: killOnce})
		repaired(r, "left lib half installed", "lib", "2")
		r = interrupted(hostbed.Package{Name: "tool", Version: "2", Postinst: killOnce})
		repaired(r, "tool half installed", "tool", "2")
		n.Run("touch /var/kill; ! dpkg --remove old")
		repaired(run(t, n, apt.ReadCommand(apt.State, nil)), "left old half removed", "old", "config-files")
	})
}

func TestAFullDiskIsNotBlamedOnASource(t *testing.T) {
	hostbed.OnEachSystem(t, func(t *testing.T, b *hostbed.Bed, n *hostbed.Node) {
		b.Install(inVersion("1", "app")...)
		b.Publish(hostbed.Security, inVersion("2", "app")...)
		n.Run("mkdir /var/cache/alsbot; mount -t tmpfs -o size=16m,mode=755 small /var/cache/alsbot")
		for range 2 { // The second time, the node has lists already.
			n.Run("! cat /dev/zero >/var/cache/alsbot/filler")
			r := run(t, n, apt.ReadCommand(apt.PlanSecurity, nil))
			wantProblem(t, r, "No space left")
			if _, fix := r.Problems[0].Explain("web1"); !strings.Contains(fix.Text, "Free some space") {
				t.Errorf("the advice is %q", fix.Text)
			}
			n.Run("rm /var/cache/alsbot/filler")
			planAll(t, n, map[string]string{"app": "2"})
		}
	})
}
