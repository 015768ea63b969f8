//go:build full

package systemd

import (
	"net"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/test/system/hostbed"
)

func TestAHostBootsDebianApartFromTheMachineAndReboots(t *testing.T) {
	t.Parallel()
	bed := hostbed.NewSystemd(t, suite, "web1")
	host := bed.Nodes[0]
	host.Run(`systemctl is-active ssh; systemctl is-active nginx; systemctl is-active dbus; systemctl is-active systemd-logind`)
	if state, _ := host.Try(`systemctl is-system-running || systemctl --failed`); state != "running" {
		t.Errorf("systemd says: %s", state)
	}

	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	if _, err := host.Try(`bash -c ': <"/dev/tcp/$0"' "$1"`, strings.Replace(listener.Addr().String(), ":", "/", 1)); err == nil {
		t.Error("the host reaches a port of the test that nobody has carried to it")
	}
	bed.Publish(hostbed.Main, hostbed.Package{Name: "app", Version: "1", File: "/etc/only-on-a-test-host"})
	host.Run(`apt-get update; NEEDRESTART_SUSPEND=1 apt-get install app`)
	if _, err := os.Stat("/etc/only-on-a-test-host"); err == nil {
		t.Error("the machine has a file that the host has installed")
	}

	const readBootID = "cat /proc/sys/kernel/random/boot_id"
	first := host.Run(readBootID)
	host.Try("systemctl reboot") // The reboot may end this command.
	for deadline := time.Now().Add(5 * time.Minute); len(bed.Reboots()) == 0 || !host.Up(); time.Sleep(50 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("the host hasn't come back")
		}
	}
	if host.Run(readBootID) == first || !slices.Equal(bed.Reboots(), []string{"web1"}) {
		t.Errorf("the host should have a new boot ID after one reboot, and the reboots were %q", bed.Reboots())
	}
	if !host.Has("/etc/only-on-a-test-host") {
		t.Error("the reboot has lost a file")
	}
}
