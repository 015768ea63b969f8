//go:build full

package systemd

import (
	"strings"
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
)

// This file holds a law on a server in use: if a run succeeds, each client that worked before works afterwards. The clients ask from
// another host, and read the data. Each fault comes among Debian's real updates.

// served is a server in use with its clients.
type served struct {
	site
	clients *hostbed.Clients
}

// keepsNothing saves the minutes that it takes to keep the old packages.
const keepsNothing = "os: {undo_within: 0}\n"

func newServed(t *testing.T, keys string) served {
	t.Helper()
	s := newInUse(t, brief+keys)
	return served{s, s.web1.AddClients()}
}

// fault returns a package whose installation runs a script, and may ask for a reboot. The host has its version before.
func (s served) fault(script string, reboots bool) hostbed.Package {
	s.Install(tool("tuning", "1"))
	return hostbed.Package{Name: "tuning", Version: "2", Postinst: script, Reboot: reboots}
}

// publishAmongDebians publishes some packages with Debian's updates, once all clients work.
func (s served) publishAmongDebians(faults ...hostbed.Package) {
	s.t.Helper()
	updates := s.web1.DebianUpdates(suite)
	if s.t.Logf("Debian has %d updates today", len(updates)); len(updates) == 0 {
		s.t.Fatal("the test needs a root that lacks some")
	}

	s.Await("all clients", func() bool { return len(s.clients.Failing()) == 0 })
	s.Publish(hostbed.Security, append(updates, faults...)...)
}

// obeysTheLaw waits for a run, which has to end in a state, and returns what Slack says about it.
func (s served) obeysTheLaw(id string, state runs.State) string {
	s.t.Helper()
	hasSucceeded := s.End(id).State == runs.Succeeded
	failing := s.clients.Failing()
	if hasSucceeded != (len(failing) == 0) {
		s.t.Errorf("it is %t that the run has succeeded, and these clients fail: %q", hasSucceeded, failing)
	}

	return s.ends(id, state)
}

// byHand runs the first command that a run advises for the host.
func (s served) byHand(id string) {
	s.t.Helper()
	commands := s.End(id).Next.Commands
	if len(commands) == 0 {
		s.t.Fatalf("run %s advises no command", id)
	}

	s.web1.Run(commands[0])
}

// In the first night, the VPN and the share come 15 s after the services that need them. In the second, an update switches forwarding off.
func TestIfARunSucceedsEachClientStillWorks(t *testing.T) {
	s := newServed(t, keepsNothing)
	s.web1.Write("/etc/late", "vpn share")
	s.publishAmongDebians(s.fault("", true))

	id := s.request("os patch", "If a service or a container loses an address or a mount, alsbot restarts it once")
	s.says(s.obeysTheLaw(id, runs.Succeeded), "Restarted postgresql@15-main on web1, which had started before its address",
		"Started redis-server", "intranet on web1, which Docker had failed to start", "files on web1, which had a stale mount")
	s.rebooted("web1")
	s.nothingIsUndoneOrHeld()

	s.Publish(hostbed.Security, hostbed.Package{Name: "tuning", Version: "3", Postinst: "sysctl -w net.ipv4.ip_forward=0"})
	id = s.request("os patch")
	s.warns(s.obeysTheLaw(id, runs.Failed), "Forwarding is off on web1, and was on before")
	s.byHand(id)
	s.obeysTheLaw(s.request("retry "+id), runs.Succeeded)
}

func TestADiskThatWasMountedByHandGetsNoReboot(t *testing.T) {
	sweep.Nightly(t)
	s := newServed(t, keepsNothing)
	const mount = "mount /srv/data; echo booked >/srv/data/index.html; systemctl restart ledger"
	s.web1.Run("rm /srv/data/index.html; echo 'data /srv/data tmpfs noauto 0 0' >>/etc/fstab; " + mount)
	s.publishAmongDebians(s.fault("", true))

	finding := []string{"/srv/data is mounted by hand on web1", "Add /srv/data to /etc/fstab without noauto"}
	s.warns(s.obeysTheLaw(s.request("os patch", finding...), runs.Succeeded), finding...)
	s.rebooted()
	s.warns(s.ask("status"), "needs a reboot, but /srv/data wouldn't come back")

	id := s.request("os reboot", "It is gone after the reboot, and the roll then stops")
	s.warns(s.obeysTheLaw(id, runs.Failed), "/srv/data isn't mounted on web1")
	s.warns(s.ask("status"), "needs you", "os reboot failed here")
	s.refuses("retry "+id, "/srv/data isn't mounted")

	s.web1.Run(mount)
	s.obeysTheLaw(s.request("retry "+id), runs.Succeeded)
	s.rebooted("web1")
}

func TestAContainerGetsDockersNewSocket(t *testing.T) {
	sweep.Nightly(t)
	s := newServed(t, "os: {undo_within: 0, never_restart: [agent]}\n")
	const renewsSocket = "systemctl stop docker.socket docker; systemctl start docker.socket docker"
	s.publishAmongDebians(s.fault(renewsSocket, false))

	id := s.request("os patch --no-reboot")
	s.warns(s.obeysTheLaw(id, runs.Failed), "The container agent no longer sees the host's /run/docker.sock on web1")
	s.nothingIsUndoneOrHeld()
	s.byHand(id)

	s.ignore("")
	s.Publish(hostbed.Security, hostbed.Package{Name: "tuning", Version: "3", Postinst: renewsSocket})
	s.says(s.obeysTheLaw(s.request("os patch --no-reboot"), runs.Succeeded), "Restarted the container agent on web1, which had a stale mount")
	s.nothingIsUndoneOrHeld()
}

func TestASiteThatFailsBehindItsFrontPageIsLost(t *testing.T) {
	sweep.Nightly(t)
	const counts = `$n = (int) @file_get_contents("/tmp/count"); file_put_contents("/tmp/count", $n + 1); `
	for name, row := range map[string]struct{ code, says string }{
		"every second request": {counts + `if ($n % 2) { throw new Error("no cart"); } echo "ok";`, "shop.example.com fails some of its requests"},
		"a redirect": {`if (isset($_GET["to"])) { throw new Error("no cart"); } header("Location: /index.php?to=login");`,
			"shop.example.com answers 500 at /index.php on web1, and answered 200 before"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newServed(t, keepsNothing)
			pages := func(version, code string) hostbed.Package {
				return hostbed.Package{Name: "shop-pages", Version: version, Contents: map[string]string{"/srv/www/index.php": "<?php " + code}}
			}
			s.Install(pages("1", `echo "ok";`))
			s.publishAmongDebians(pages("2", row.code))

			s.warns(s.obeysTheLaw(s.request("os patch"), runs.Failed), row.says)
		})
	}
}

func TestAFixOfAModuleRestartsItsService(t *testing.T) {
	sweep.Nightly(t)
	s := newServed(t, keepsNothing)
	s.publishAmongDebians(hostbed.Prices("2"))
	s.obeysTheLaw(s.request("os patch --no-reboot"), runs.Succeeded)

	// Debian's updates may have replaced a library of Python too.
	s.Publish(hostbed.Security, hostbed.Prices("3"))
	s.obeysTheLaw(s.request("os patch python3-prices --no-reboot", "Expect a restart of app and prices"), runs.Succeeded)
	if headers, _ := s.clients.Try("curl -si http://192.0.2.1:8086/"); !strings.Contains(headers, "Version: 3") {
		t.Errorf("the service runs the old module:\n%s", headers)
	}
}

func TestAHostWhoseSourcesNameTheNextReleaseIsRefused(t *testing.T) {
	sweep.Nightly(t)
	s := newServed(t, keepsNothing)
	s.Install(tool("editor", "1"), tool("driver", "1"))
	s.publishAmongDebians()
	s.Publish(hostbed.NextSecurity, hostbed.Prices("9"), tool("editor", "9"))
	s.Publish(hostbed.Backports, tool("driver", "2"))
	s.web1.Run(`for suite; do sed -n "1s/ bed / $suite /p" /etc/apt/sources.list; done >/etc/apt/sources.list.d/more.list`,
		string(hostbed.NextSecurity), string(hostbed.Backports))
	before := s.web1.Versions()

	const why = "web1 runs bed, and apt would take its updates from the later release couch"
	s.refuses("os patch", why, "Upgrade it by hand")
	s.refuses("os patch --all", why)
	s.warns(s.ends(s.Ask("os status"), runs.Failed), why)
	s.have("python3-prices", before["python3-prices"])

	s.web1.Write("/etc/apt/preferences.d/couch", "Package: *\nPin: release n=couch\nPin-Priority: 50\n\n"+
		"Package: editor\nPin: release n=couch\nPin-Priority: 900\n\nPackage: driver\nPin: release a=bed-backports\nPin-Priority: 900\n")
	s.obeysTheLaw(s.request("os patch --all"), runs.Succeeded)
	s.have("editor", "9")
	s.have("driver", "2")
	s.have("python3-prices", "1")
}

// vpnSSH returns an SSH server that opens no session of logind, and whose unit ends all its logins when it stops.
func vpnSSH(version, postinst string) hostbed.Package {
	return hostbed.Package{Name: "vpn-ssh", Version: version, Postinst: "systemctl daemon-reload; " + postinst, Contents: map[string]string{
		"/usr/lib/systemd/system/vpn-ssh.service": "[Unit]\nAfter=ssh.service\n[Service]\nExecStart=/usr/sbin/sshd -D -o UsePAM=no" + enabled,
	}}
}

func TestAnInstallationOutlivesTheServiceOfItsLogin(t *testing.T) {
	sweep.Nightly(t)
	s := newServed(t, keepsNothing)
	s.web1.Write(sshdUnit, "[Service]\nType=exec\nRuntimeDirectoryPreserve=yes\nExecStart=\nExecStart=sleep infinity\n")
	s.Install(vpnSSH("1", "systemctl restart ssh; systemctl enable --now vpn-ssh"))
	s.Restart()

	s.publishAmongDebians(vpnSSH("2", "systemctl restart vpn-ssh"))
	s.obeysTheLaw(s.request("os patch"), runs.Succeeded)
	s.Publish(hostbed.Security, vpnSSH("3", "systemctl stop vpn-ssh"))
	s.obeysTheLaw(s.request("os patch"), runs.Succeeded)
	s.have("vpn-ssh", "3")
}

func TestABadRuntimeDoesNotHoldItsServicesUpdate(t *testing.T) {
	sweep.Nightly(t)
	s := newServed(t, undoing)
	s.Install(append(s.runtime("6.0.1"), shop("1", ". /usr/lib/runtime/start"))...)
	s.publishAmongDebians(append(s.runtime("6.0.2"), shop("2", ". /usr/lib/runtime/start"))...)

	s.outcome(s.request("os patch --no-reboot"), "runtime broke shop on web1, and was undone")
	s.obeysTheLaw(s.request("os patch --no-reboot"), runs.Succeeded)
	s.have("shop", "2")
	s.have("runtime", "6.0.1")
}
