//go:build full

package systemd

import (
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
	"alsbot/test/system/hostbot"
)

func TestAUnitThatDoesNotComeBackStopsTheRoll(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 2, "")
	s.serve("shop", "ExecStartPre=/bin/test ! -e /etc/shop.broken")
	s.web1.Write("/etc/shop.broken", "")
	s.Publish(hostbed.Security, s.library("2"))

	id := s.Approve(s.Ask("os patch"))
	s.warns(s.ends(id, runs.Failed), "shop.*web1", "Undo on web1", `\[Retry\]`)

	s.happened("web1 drain, web1 shop")
	if version := s.Nodes[1].Versions()["libshop"]; version != "1" {
		t.Errorf("the roll has gone on to web2, which has version %s", version)
	}
	s.warns(s.ask("os status"), "shop.*web1")
	s.warns(s.ends(s.Ask("retry "+id), runs.Failed), "shop.*web1")
	s.happened("web1 drain, web1 shop")

	s.web1.Run("rm /etc/shop.broken; systemctl start shop")
	s.green(s.patch("retry " + id))

	s.says(s.Journal(), "web1 undrain, web2 drain, web2 shop, web2 undrain$")
	for _, host := range s.Nodes {
		s.runsOldCode(host)
	}
}

// A unit of the type simple counts as started before its program has done anything.
func TestAUnitThatEndsRightAfterItsRestartStopsTheRoll(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 1, "")
	s.serve("shop", "Type=simple", "ExecStart=", "ExecStart=/bin/sh -c 'test ! -e /etc/shop.broken && exec sleep infinity'")
	s.web1.Write("/etc/shop.broken", "")
	s.Publish(hostbed.Security, s.library("2"))

	s.warns(s.ends(s.Approve(s.Ask("os patch")), runs.Failed), "web1", "shop")

	s.happened("web1 drain, web1 shop")
}

func TestAProcessThatNobodyOwnsIsNamedAndNotKilled(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 1, "")
	pid := s.spawn("sleep infinity")
	s.Publish(hostbed.Security, s.library("2"))

	s.warns(s.patch("os patch"), "sleep")

	s.rebooted()
	s.web1.Run(`kill -0 "$1"`, pid)
	s.runsOldCode(s.web1, "nobody")
	s.warns(s.ask("os status"), "sleep")
}

func TestAContainerNeedsNoRebootForAKernel(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 1, "")
	running := s.web1.Run("uname -r")
	s.web1.Write("/boot/vmlinuz-"+running, "")
	s.Install(hostbed.Package{Name: "linux-image-amd64", Version: "1"})
	s.Publish(hostbed.Security, hostbed.Package{Name: "linux-image-amd64", Version: "2", File: "/boot/vmlinuz-9" + running})

	s.green(s.patch("os patch"))

	s.rebooted()
	s.green(s.ask("os status"))
}

func TestAContainerOnTheHostIsNoReasonForAnything(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 1, "")
	s.web1.Run(`systemd-run --unit guest unshare --pid --mount-proc --fork env "LD_PRELOAD=$1" sleep infinity`, libraryFile)
	s.Await("the container", func() bool {
		_, err := s.web1.Try(`grep -qsF "$1" /proc/[0-9]*/maps`, libraryFile)
		return err == nil
	})
	guest := starts(s.web1, "guest")
	s.Publish(hostbed.Security, s.library("2"))

	s.green(s.patch("os patch"))

	s.rebooted()
	if starts(s.web1, "guest") != guest {
		t.Error("the container was restarted")
	}
	s.green(s.ask("os status"), "container")
}

func TestWithoutSystemdOldCodeIsOnlyReported(t *testing.T) {
	s := newSiteWith(t, hostbot.Options{Hosts: 1, Cluster: hostbot.Roll})
	pid := s.spawn("sleep infinity")
	s.Publish(hostbed.Security, s.library("2"))

	s.warns(s.patch("os patch"), "sleep", "systemd")

	s.rebooted()
	s.web1.Run(`grep -F "$2 (deleted)" "/proc/$1/maps"`, pid, libraryFile)
	s.warns(s.ask("os status"), "sleep")
}

func TestHidepidHidesNoOldCode(t *testing.T) {
	sweep.Nightly(t)
	s := newSite(t, 1, "")
	s.serve("shop")
	s.web1.Run("mount -o remount,hidepid=2 /proc")
	if s.web1.Command("test", "-e", "/proc/1").Run() == nil {
		t.Fatal("the login user still sees the processes of others")
	}
	s.web1.Install(s.library("2"))

	s.warns(s.ask("os status"), "shop")
	s.green(s.patch("os patch"), "restarted.*shop")

	s.runsOldCode(s.web1)
}

// In a container with few capabilities, not even root may look into the processes of others.
func TestProcessesThatRootCannotSeeAreUnknown(t *testing.T) {
	s := newSite(t, 1, "")
	s.serve("shop")
	const sight = "CAP_SYS_PTRACE CAP_SYS_ADMIN CAP_PERFMON"
	s.web1.Write("/etc/systemd/system/ssh.service.d/blind.conf", "[Service]\nCapabilityBoundingSet=~"+sight+"\n")
	s.web1.Run("systemctl daemon-reload; systemctl restart ssh")
	s.Restart()
	s.web1.Install(s.library("2"))

	s.warns(s.ask("os status"), "web1", "can't|couldn't|unknown")

	s.web1.Run("mount -o remount,hidepid=2 /proc")
	s.warns(s.ask("os status"), "web1", "can't|couldn't|unknown")
}
