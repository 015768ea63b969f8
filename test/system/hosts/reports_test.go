//go:build full

package hosts

import (
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
)

// Each test of this file repeats a mistake that users of another tool have reported.

// PatchMon/PatchMon#672: the list counted kernels that the installation then kept back.
func TestWhatIsListedIsInstalledAndTheRestIsNamed(t *testing.T) {
	s := newSite(t, 1)
	s.Install(hostbed.Package{Name: "stuck", Version: "1"})
	s.Publish(hostbed.Security, append(hostbed.Kernel(newKernel), hostbed.Package{Name: "stuck", Version: "2", Depends: "absent"})...)
	hosts, text := s.status()
	if hosts[0].Security == 0 || hosts[0].Held != 1 {
		t.Errorf("the reading is %+v", hosts[0])
	}
	s.says(text, "linux-image", "stuck")
	s.patch("os patch --no-reboot", "stuck")
	s.hasExactly(s.Nodes[0], map[string]string{
		"app": "1", "stuck": "1", "linux-image-generic": newKernel, "linux-image-" + newKernel + "-generic": newKernel,
	})
}

// mvo5/unattended-upgrades#122: a security fix was skipped because -updates had a newer version.
func TestANewerVersionHidesNoSecurityFix(t *testing.T) {
	s := newSite(t, 1)
	s.Publish(hostbed.Security, app("2"))
	s.Publish(hostbed.Updates, app("3"))
	if hosts, _ := s.status(); hosts[0].Security != 1 || hosts[0].Other != 0 {
		t.Errorf("the reading is %+v", hosts[0])
	}
	s.patch("os patch")
	s.have("app", "3")
}

// PatchMon/PatchMon#640: old lists showed no updates for days.
func TestAFailedRefreshIsUnknown(t *testing.T) {
	s := newSite(t, 1)
	s.Nodes[0].Run("apt-get update")
	s.Publish(hostbed.Security, app("2"))
	s.StopRepository()
	hosts, text := s.status()
	if hosts[0].Unknown == "" || strings.Contains(text, "up to date") {
		t.Errorf("the reading is %+v", hosts[0])
	}
	s.says(text, "unknown")
	s.refused("os patch", "web1", "refresh|fetch")
	s.StartRepository()
	if hosts, _ = s.status(); hosts[0].Unknown != "" || hosts[0].Security != 1 {
		t.Errorf("after the repository's return, the reading is %+v", hosts[0])
	}
}

// PatchMon/PatchMon#776: dpkg's question about a changed config file left a package half installed.
func TestAChangedConfigFileIsKeptAndReported(t *testing.T) {
	s := newSite(t, 1)
	s.Install(hostbed.Package{Name: "proxy", Version: "1", Config: "old\n"})
	s.Nodes[0].Write("/etc/proxy.conf", "ours\n")
	s.Publish(hostbed.Security, hostbed.Package{Name: "proxy", Version: "2", Config: "new\n"})
	s.patch("os patch", `/etc/proxy\.conf\.dpkg-dist`)
	s.have("proxy", "2")
	if got := s.Nodes[0].Run("cat /etc/proxy.conf"); got != "ours" {
		t.Errorf("the config file says %q", got)
	}
}

// voxpupuli/puppet-os_patching#39: nothing was installed, and the task reported success.
func TestSuccessIsJudgedByTheInstalledVersions(t *testing.T) {
	s := newSite(t, 2)
	s.Publish(hostbed.Security, append(hostbed.Kernel(newKernel), app("2"))...)
	s.Nodes[0].Write("/usr/local/bin/idle-dpkg", "#!/bin/sh\ncase $* in *--unpack*|*--configure*) exit 0 ;; esac\nexec dpkg \"$@\"\n")
	s.Nodes[0].Write("/etc/apt/apt.conf.d/50idle", `Dir::Bin::dpkg "/usr/local/bin/idle-dpkg";`)
	s.ends(s.Approve(s.Ask("os patch")), runs.Failed, "web1", "app")
	s.have("app", "1", "1")
	s.rebooted("")
}

// ansible/ansible#51663: upgrades failed on dpkg's lock, which a background job held for a while.
func TestALockThatIsReleasedInTimeDoesNoHarm(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 2)
	awaitDpkg, letEnd := s.publishSlowApp()
	id := s.Approve(s.Ask("os patch"))
	awaitDpkg()
	web2 := s.Nodes[1]
	release := web2.HoldLock(hostbed.DpkgLock)
	letEnd()
	s.Await("a wait for the lock", func() bool {
		_, err := web2.Try("pgrep -x sleep || pgrep -f '^apt-get.* install'")
		return err == nil
	})
	release()
	s.ends(id, runs.Succeeded)
	s.have("app", "2", "2")
}

// kubereboot/kured#976: a failed probe read as "reboot", again and again.
func TestAProbeThatCannotTellCausesNoReboot(t *testing.T) {
	s := newSite(t, 1)
	n := s.Nodes[0]
	n.Write("/etc/os-release", "ID=debian\nVERSION_ID=\"60\"\nPRETTY_NAME=\"Debian GNU/Linux 60\"\n")
	n.Write("/usr/sbin/needrestart", "#!/bin/sh\nexit 1\n")
	n.Run("rm /boot/vmlinuz-*")
	s.Publish(hostbed.Security, app("2"))
	if hosts, _ := s.status(); hosts[0].Reboot != model.RebootUnknown {
		t.Errorf("the reading is %+v", hosts[0])
	}
	s.patch("os patch")
	s.rebooted("")
}

// kubereboot/kured#976, its other half.
func TestAHostThatStillWantsARebootGetsOnlyOne(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 1)
	s.Nodes[0].Run("echo 'touch /run/reboot-required' >>/etc/rc.local; touch /run/reboot-required")
	s.says(s.result(s.End(s.Approve(s.Ask("os reboot")))), "web1", "still|again")
	s.rebooted("web1")
}

// ansible/ansible#83018: an error text during the shutdown was taken for a new boot ID.
func TestOnlyANewBootIDProvesAReboot(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 2)
	web1 := s.Nodes[0]
	web1.Run("mv /sbin/shutdown /sbin/shutdown.now")
	web1.Write("/sbin/shutdown", "#!/bin/sh\n# This slow shutdown of a test node only begins.\n"+
		"echo 'System is going down.' >/run/boot_id; : >/run/going-down\n")
	id := s.Approve(s.Ask("os reboot --all"))
	s.Await("the order to reboot", func() bool { return web1.Has("/run/going-down") })
	s.Restart() // A new alsbot looks at the host at once.
	s.status()
	s.happened("web1 drain")
	web1.Run("shutdown.now")
	s.ends(id, runs.Succeeded)
	s.happened(turn("web1", "boot"), turn("web2", "boot"))
}

// ansible/ansible#77353: the host key changed at boot, and the user saw only a timeout.
func TestANewHostKeyAtBootStopsTheRollAtOnce(t *testing.T) {
	s := newSite(t, 2)
	s.Nodes[0].ChangeKeyAtBoot()
	s.ends(s.Approve(s.Ask("os reboot --all")), runs.Failed, "web1", "host key", "alsbot trust")
	s.happened("web1 drain, web1 boot")
}

// mysticaltech/terraform-hcloud-kube-hetzner#1182: while one node was out, node after node went down.
func TestAHostThatDoesNotReturnHoldsTheRollAcrossRestarts(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 2)
	powerOn := s.Nodes[0].StayDown()
	id := s.Approve(s.Ask("os reboot --all"))
	s.Await("the shutdown", func() bool { return !s.Nodes[0].Up() })
	s.Restart()
	if hosts, _ := s.status(); hosts[0].Unknown == "" || hosts[1].Unknown != "" {
		t.Errorf("with the first host down, the reading is %+v", hosts)
	}
	s.Say("cancel " + id)
	s.ends(id, runs.Cancelled, "web1")
	s.refused("os reboot --all --node web2", "web1")
	s.rebooted("web1")
	powerOn()
	s.Await("the return", s.Nodes[0].Up)
	s.patch("os reboot --all --node web2")
	s.rebooted("web1 web2")
}
