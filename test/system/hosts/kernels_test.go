//go:build full

package hosts

import (
	"strings"
	"testing"

	"alsbot/internal/patch/suspect"
	"alsbot/internal/runs"
	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
	"alsbot/test/system/hostbot"
)

const obsoleteImage = "linux-image-6.7.0-1-generic"

// newSiteWithObsoleteKernel has one host that lacks a kernel and a version of app. Its /boot has room for the new kernel only without
// the obsolete one. onRemoval is shell code that runs when dpkg removes that kernel.
func newSiteWithObsoleteKernel(t *testing.T, onRemoval string) (site, *hostbed.Node) {
	t.Helper()
	s := newSiteWith(t, hostbot.Options{Hosts: 1, Cluster: hostbot.Roll + "os: {remove_old_kernels: true}\n"})
	obsolete := hostbed.Kernel("6.7.0-1")[0]
	obsolete.Postrm = "[ $1 = remove ] || exit 0\n" + onRemoval + "\nrm /boot/initrd.img-6.7.0-1-generic; note purge"
	s.Install(obsolete)
	web1 := s.Nodes[0]
	web1.Run(`apt-mark auto "$1"; mount -o remount,size=14m /boot
		head -c 4M /dev/zero | tee /boot/initrd.img-6.7.0-1-generic >/boot/initrd.img-6.8.0-1-generic`, obsoleteImage)
	s.Publish(hostbed.Security, append(hostbed.Kernel(newKernel), app("2"))...)
	return s, web1
}

func (s site) hasAuditedPurges(want int) {
	s.t.Helper()
	log, err := s.Command("audit", "export").Output()
	if got := strings.Count(string(log), `"on web1: `+obsoleteImage+" 6.7.0-1"); err != nil || got != want {
		s.t.Errorf("the audit log has %d purges, and should have %d: %v\n%s", got, want, err, log)
	}
}

func TestAPurgeMakesRoomInBootAlthoughAlsbotIsKilled(t *testing.T) {
	sweep.Nightly(t)
	s, web1 := newSiteWithObsoleteKernel(t, hostbed.SlowPostinst)
	id := s.Ask("os patch --no-reboot")
	s.says(s.Request(id).Text(), "removes the old kernel 6.7.0-1-generic from web1")

	// A download that has waited for the lock checks its plan again, while /boot is still full.
	release := web1.HoldLock(hostbed.DpkgLock)
	s.Approve(id)
	s.Await("the download", func() bool {
		_, err := web1.Try(`grep -rqs --include=out "^Waiting for dpkg" /home /var/tmp`)
		return err == nil
	})
	release()

	s.Await("dpkg", func() bool { return web1.Has(hostbed.PostinstBegan) })
	s.Kill()
	s.Restart()
	web1.Write(hostbed.PostinstMayEnd, "")
	s.ends(id, runs.Succeeded, "Removed the old kernel 6.7.0-1-generic from web1")
	s.happened(turn("web1", "purge", "install"))
	s.have(obsoleteImage, "")
	s.have("linux-image-6.8.0-1-generic", oldKernel)
	s.have("linux-image-generic", newKernel)
	s.hasAuditedPurges(1)
}

func TestAFailedPurgeBlamesNoUpdateAndIsRetried(t *testing.T) {
	sweep.Nightly(t)
	s, web1 := newSiteWithObsoleteKernel(t, "test -e /var/repaired")
	failed := s.ends(s.Approve(s.Ask("os patch --no-reboot")), runs.Failed, "half removed on web1", "dpkg --remove "+obsoleteImage)
	s.happened("web1 drain")
	s.hasAuditedPurges(0)

	web1.Run(`touch /var/repaired; dpkg --remove "$1"`, obsoleteImage)
	retry := s.Ask("retry " + failed.ID)
	s.Request(retry)
	for _, f := range s.Until(retry, func(r runs.Run) bool { return r.Plan != nil }).Plan.Findings {
		if f.Key == suspect.FindingKey {
			t.Errorf("an update that was never installed is blamed: %s", f.Text)
		}
	}
	s.ends(s.Approve(retry), runs.Succeeded)
	s.have("app", "2")
}
