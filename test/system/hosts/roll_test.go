//go:build full

package hosts

import (
	"os"
	"strings"
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
	"alsbot/test/system/hostbot"
)

func TestARollStopsAtAnUnhealthyHostAndGoesOnAfterItsRepair(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 3)
	s.Publish(hostbed.Security, append(hostbed.Kernel(newKernel), app("2"))...)
	web2 := s.Nodes[1]
	web2.Run("echo 'touch " + hostbot.Broken + "' >>/etc/rc.local")

	id := s.Ask("patch install @web")
	s.says(s.Request(id).Text(), `app\b.*2`, newKernel, "web1.*web2.*web3", "reboot")
	s.happened()
	s.ends(s.Approve(id), runs.Failed, "web1", "web2", "it answers", "web3")
	untilTheFailure := turn("web1", "install", "boot") + ", web2 drain, web2 install, web2 boot"
	s.happened(untilTheFailure)
	s.have("app", "2", "2", "1")

	s.refused("retry "+id, "web2")

	web2.Run("rm " + hostbot.Broken)
	s.patch("retry "+id, "web2 is back in service", "Rebooted web3")
	s.says(s.Journal(), "^"+untilTheFailure+", (web2 drain, )?web2 undrain, "+turn("web3", "install", "boot")+"$")
	s.rebooted("web1 web2 web3")
	s.have("app", "2", "2", "2")
	hosts, _ := s.status()
	for i, n := range s.Nodes {
		if kernel := n.Run("uname -r"); kernel != newKernel+"-generic" || hosts[i].Security != 0 || hosts[i].Unknown != "" {
			t.Errorf("%s runs %s, and its status is %+v", n.Name, kernel, hosts[i])
		}
	}
}

func TestARebootCanBeLeftForLater(t *testing.T) {
	sweep.Nightly(t)
	s := newSiteWith(t, hostbot.Options{Hosts: 3, Cluster: hostbot.Roll + "os: {never_reboot: [web2]}"})
	s.Publish(hostbed.Security, hostbed.Kernel(newKernel)...)
	s.patch("os patch --no-reboot", "reboot")
	s.have("linux-image-generic", newKernel, newKernel, newKernel)
	s.rebooted("")
	s.patch("os reboot", "web2")
	s.rebooted("web1 web3")
}

func TestACancelWaitsForDpkg(t *testing.T) {
	s := newSite(t, 2)
	awaitDpkg, letEnd := s.publishSlowApp()
	id := s.Approve(s.Ask("os patch"))
	awaitDpkg()
	s.Say("cancel " + id)
	s.Until(id, func(r runs.Run) bool { return r.Cancel != nil })
	s.Restart() // A new alsbot finds the cancellation in its store, and has to wait too.
	s.status()
	letEnd()
	s.ends(id, runs.Cancelled, "web1", "web2")
	s.have("app", "2", "1")
	if journal := s.Journal(); strings.Contains(journal, "web2") {
		t.Errorf("the second host was touched: %s", journal)
	}
}

const bounce = `procedures:
  - name: bounce
    summary: reboot the web servers
    effect: restart
    roll: true
    steps: [{name: reboot, on: "role:web", run: [sudo, -n, shutdown, -r, now], reboots: true, patience: 5m}]
    verify: [{name: it has booted, on: "role:web", run: [grep, boot, /var/log/notes]}]
`

func TestAProcedureRebootsOneHostAfterTheOther(t *testing.T) {
	s := newSiteWith(t, hostbot.Options{Hosts: 2, Cluster: hostbot.Roll, Config: bounce})
	s.patch("bounce")
	s.happened(turn("web1", "boot"), turn("web2", "boot"))
	s.rebooted("web1 web2")
}

func TestTheHostThatAlsbotRunsOnIsPatchedAndNotRebooted(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 2)
	own, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		t.Fatal(err)
	}
	s.Nodes[0].Run(`printf %s "$1" >/run/boot_id`, string(own))
	s.Publish(hostbed.Security, hostbed.Kernel(newKernel)...)
	s.patch("os patch", "web1 needs a reboot", "alsbot runs on it")
	s.have("linux-image-generic", newKernel, newKernel)
	s.rebooted("web2")
}

func TestAHostThatDoesNotReturnInTimeEndsTheRoll(t *testing.T) {
	s := newSiteWith(t, hostbot.Options{Hosts: 2, Cluster: hostbot.Roll, Config: strings.Replace(bounce, "5m", "1s", 1)})
	s.Nodes[0].StayDown()
	// The host may need more than the patience to go down, so the cause is either its silence or its old boot ID.
	s.ends(s.Approve(s.Ask("bounce")), runs.Failed, "web1 was told to reboot, hasn't been seen back", "web2 is untouched")
	s.happened()
	s.rebooted("web1")
}
