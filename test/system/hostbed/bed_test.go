//go:build full

package hostbed

import (
	"bufio"
	"fmt"
	"net"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/knownhosts"
)

func overSSH(t *testing.T, b *Bed, n *Node, command string) (string, error) {
	t.Helper()
	key, err := os.ReadFile(b.IdentityFile)
	must(t, err)
	signer, err := ssh.ParsePrivateKey(key)
	must(t, err)
	known, err := knownhosts.New(b.KnownHosts)
	must(t, err)
	login := &ssh.ClientConfig{User: User, Auth: []ssh.AuthMethod{ssh.PublicKeys(signer)}, HostKeyCallback: known}
	client, err := ssh.Dial("tcp", n.Address, login)
	if err != nil {
		return "", err
	}
	defer client.Close()
	session, err := client.NewSession()
	must(t, err)
	output, err := session.CombinedOutput(command)
	return string(output), err
}

func await(t *testing.T, what string, done func() bool) {
	t.Helper()
	for until := time.Now().Add(2 * time.Minute); !done(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(until) {
			t.Fatal("waited in vain for " + what)
		}
	}
}

func TestANodeIsPatchedAndRebootedAlone(t *testing.T) {
	b := New(t, "one", "two")
	one, two := b.Nodes[0], b.Nodes[1]
	b.Install(Kernel("6.8.0-1")...)
	b.Publish(Security, Kernel("6.8.0-2")...)
	const state = "uname -r; cat /proc/sys/kernel/random/boot_id"
	before := strings.Fields(one.Run(state))
	output, err := overSSH(t, b, one,
		"sudo apt-get update && sudo apt-get -y dist-upgrade && ls /run/reboot-required && sudo shutdown -r now")
	if !strings.Contains(output, "/run/reboot-required\n") || strings.Contains(output, "W: ") {
		t.Fatal(output, err)
	}
	await(t, "the reboot", func() bool { return len(b.Reboots()) > 0 && one.Up() })
	after := strings.Fields(one.Run(state))
	if before[0] != "6.8.0-1-generic" || after[0] != "6.8.0-2-generic" || before[1] == after[1] || one.Has("/run/reboot-required") {
		t.Errorf("the node was %v, and is %v", before, after)
	}
	if got := two.Versions()["linux-image-generic"]; got != "6.8.0-1" || !slices.Equal(b.Reboots(), []string{"one"}) || b.MostDown() != 1 {
		t.Errorf("the other node has %s, and the reboots are %v", got, b.Reboots())
	}

	one.ChangeKeyAtBoot()
	powerOn := one.StayDown()
	one.Run("reboot")
	two.Run("reboot")
	await(t, "two nodes that are down at once", func() bool { return b.MostDown() == 2 })
	powerOn()
	await(t, "the return", one.Up)
	if _, err := overSSH(t, b, one, "true"); err == nil || !strings.Contains(err.Error(), "key mismatch") {
		t.Errorf("a login after the change of the key: %v", err)
	}
}

func TestAptMeetsEachTrouble(t *testing.T) {
	b := New(t, "one")
	n := b.Nodes[0]
	b.Publish(Security, Kernel("6.8.0-2")...)
	fails := func(command, want string) {
		t.Helper()
		if output, err := n.Command("sh", "-c", command).CombinedOutput(); err == nil || !strings.Contains(string(output), want) {
			t.Errorf("%s should fail with %q: %v: %s", command, want, err, output)
		}
	}
	const install = "sudo apt-get -y install linux-image-generic"
	fails("apt-get update", "Permission denied")
	b.StopRepository()
	fails("sudo apt-get update --error-on=any", "Failed to fetch")
	b.StartRepository()
	n.Run("apt-get update --error-on=any")
	release := n.HoldLock(DpkgLock)
	fails(install, "unattended-upgr")
	release()
	n.InterruptDpkg()
	fails(install, "dpkg was interrupted")
	n.Run("dpkg --configure -a")
	b.Withdraw("linux-image-generic", "6.8.0-2")
	fails(install, "404")
	n.FillBoot()
	fails("sudo apt-get -y install linux-image-6.8.0-2-generic", "No space left")
	n.RemoveApt()
	fails(install, "not found")
}

// The disk's process has a mount namespace, but shares everything else with the machine.
func TestWhatIsNotIsolatedIsRefused(t *testing.T) {
	n := New(t, "one").Nodes[0]
	if err := n.disk.checkApart(); err == nil {
		t.Error("the machine's PID namespace passes for a node's")
	}
	id := n.Run("cat /run/boot_id")
	for _, c := range []struct{ damage, id, want string }{
		{"true", "another", "boot ID"},
		{"rm /sbin/reboot", id, "machine's reboot"},
		{"echo 'Package: dpkg' >/var/lib/dpkg/status", id, "dpkg database"},
	} {
		n.Run(c.damage)
		if err := n.current().checkOwn(c.id); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("after %q, the check says: %v", c.damage, err)
		}
	}
}

func TestNoNodeOutlivesAKilledTest(t *testing.T) {
	if os.Getenv("HOSTBED_VICTIM") != "" {
		fmt.Println(New(t, "one").Nodes[0].Address)
		time.Sleep(2 * time.Minute)
	}
	New(t)
	failedHost := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	failedHost.Env = append(os.Environ(), "HOSTBED_VICTIM=1", "TMPDIR="+t.TempDir())
	output, err := failedHost.StdoutPipe()
	must(t, err)
	must(t, failedHost.Start())
	address, _ := bufio.NewReader(output).ReadString('\n')
	gone := func() bool {
		connection, err := net.Dial("tcp", strings.TrimSpace(address))
		if err == nil {
			connection.Close()
		}
		return err != nil
	}
	if gone() {
		t.Errorf("no node listens at %q", address)
	}
	must(t, failedHost.Process.Kill())
	failedHost.Wait()
	await(t, "the end of the node", gone)
}
