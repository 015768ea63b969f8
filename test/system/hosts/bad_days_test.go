//go:build full

package hosts

import (
	"strings"
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
)

// newSiteWithUpdates has two hosts that lack a kernel and a version of app. A test spoils the second host, so the first one
// stays untouched only if alsbot looks before it begins.
func newSiteWithUpdates(t *testing.T) (site, *hostbed.Node) {
	t.Helper()
	s := newSite(t, 2)
	s.Publish(hostbed.Security, append(hostbed.Kernel(newKernel), app("2"))...)
	return s, s.Nodes[1]
}

func TestAHeldLockIsFoundBeforeAnybodyIsAsked(t *testing.T) {
	s, web2 := newSiteWithUpdates(t)
	web2.HoldLock(hostbed.DpkgLock)
	id := s.Ask("os patch")
	s.says(s.Request(id).Text(), "web2", "unattended-upgr")
	s.happened()
}

func TestALockThatStaysStopsTheRollAndNamesItsHolder(t *testing.T) {
	s, web2 := newSiteWithUpdates(t)
	web2.Write("/etc/apt/apt.conf.d/50impatient", `DPkg::Lock::Timeout "1";`)
	web2.HoldLock(hostbed.DpkgLock)
	s.ends(s.Approve(s.Ask("os patch --node web2")), runs.Failed, "web2", "unattended-upgr", "lock")
	s.happened()
	web2.Run("pgrep -x unattended-upgr")
}

func TestAnInterruptedDpkgIsFoundBeforeAnybodyIsAsked(t *testing.T) {
	s, web2 := newSiteWithUpdates(t)
	web2.InterruptDpkg()
	s.refused("os patch", "web2", "dpkg .*--configure -a")
	web2.Run("dpkg --configure -a")
	s.patch("os patch --no-reboot")
}

func TestAFullBootIsFoundBeforeAnybodyIsAsked(t *testing.T) {
	sweep.Nightly(t)
	s, web2 := newSiteWithUpdates(t)
	free := web2.FillBoot()
	s.refused("os patch", "web2", "/boot", "os.remove_old_kernels")
	free()
	s.patch("os patch --no-reboot")
}

func TestASystemWithoutAptIsFoundBeforeAnybodyIsAsked(t *testing.T) {
	s, web2 := newSiteWithUpdates(t)
	web2.RemoveApt()
	s.refused("os patch", "web2", "apt")
	if hosts, _ := s.status(); hosts[0].Security == 0 || !strings.Contains(hosts[1].Unknown, "apt") {
		t.Errorf("the reading is %+v", hosts)
	}
}

func TestAUserWithoutSudoIsFoundBeforeAnybodyIsAsked(t *testing.T) {
	s, web2 := newSiteWithUpdates(t)
	web2.Run("sed -i s/NOPASSWD:// /etc/sudoers")
	s.refused("os patch", "web2", "sudo")
}

func TestAChangedHostKeyIsFoundBeforeAnybodyIsAsked(t *testing.T) {
	s, web2 := newSiteWithUpdates(t)
	web2.ChangeKeyAtBoot()
	web2.Run("reboot")
	s.Await("the reboot", func() bool { return len(s.Reboots()) == 1 && web2.Up() })
	s.refused("os patch", "web2", "host key", "alsbot trust")
}

func TestADeadHostIsFoundBeforeAnybodyIsAsked(t *testing.T) {
	s, web2 := newSiteWithUpdates(t)
	web2.StayDown()
	web2.Run("reboot")
	s.Await("the shutdown", func() bool { return !web2.Up() })
	s.refused("os patch", "web2", "unreachable|refuse")
}

func TestAnEndedReleaseIsNeverUpToDate(t *testing.T) {
	s := newSite(t, 1)
	s.Nodes[0].EndRelease()
	hosts, text := s.status()
	if !hosts[0].Unsupported || strings.Contains(text, "up to date") {
		t.Errorf("the reading is %+v", hosts[0])
	}
	s.says(text, "no longer supported")
}

func TestAVersionThatHasLeftTheArchiveIsNotReplaced(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 2)
	s.Install(hostbed.Package{Name: "lib", Version: "1"})
	s.Publish(hostbed.Security, app("2"), hostbed.Package{Name: "lib", Version: "2"})
	id := s.Ask("os patch")
	s.Request(id)
	s.Withdraw("app", "2")
	s.Publish(hostbed.Security, app("3"))
	r := s.End(s.Approve(id))
	if r.State == runs.Succeeded {
		t.Error("the run has succeeded")
	}
	s.says(s.result(r), `\bapp\b`)
	s.have("app", "1", "1")
	s.have("lib", "1", "1")
	s.happened()
	s.patch("os patch")
	s.have("app", "3", "3")
}

func TestAHostIsNotRebootedAfterAFailedInstallation(t *testing.T) {
	s := newSite(t, 2)
	broken := hostbed.Package{Name: "app", Version: "2", Postinst: "echo 'the service does not start' >&2; exit 1"}
	s.Publish(hostbed.Security, append(hostbed.Kernel(newKernel), broken)...)
	s.ends(s.Approve(s.Ask("os patch")), runs.Failed, "web1", "app")
	s.happened("web1 drain")
	s.have("app", "2 half-configured", "1")
	s.refused("os patch", "web1", "dpkg")
	s.refused("os reboot", "web1", "dpkg")
}
