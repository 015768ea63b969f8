//go:build vm

package vm

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	"alsbot/sim/loopback"
)

// patience is how long the test waits for anything. It is a safety limit, not a measurement.
const patience = 40 * time.Minute

// lab has what all guests share: the image that the script `image` builds, its archive, and the way to run a processor.
type lab struct {
	image       string
	key         ssh.Signer
	archive     string // This is the address of the archive's server.
	accelerator string
}

func newLab(t *testing.T) *lab {
	cache, err := os.UserCacheDir()
	must(t, err)
	l := &lab{image: filepath.Join(cache, "alsbot-tests", "vm")}
	local(t, exec.Command("./image", l.image))
	l.key, err = ssh.ParsePrivateKey(read(t, filepath.Join(l.image, "key")))
	must(t, err)
	server := httptest.NewServer(http.FileServer(http.Dir(filepath.Join(l.image, "archive"))))
	t.Cleanup(server.Close)
	l.archive = server.Listener.Addr().String()
	l.accelerator = "tcg"
	if l.kvmWorks(t) {
		l.accelerator = "kvm"
	}
	t.Logf("qemu's accelerator is %s", l.accelerator)
	return l
}

// kvmWorks boots the image once. Inside another virtual machine, KVM may accept a guest and then hardly run it.
func (l *lab) kvmWorks(t *testing.T) bool {
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	console := filepath.Join(t.TempDir(), "console")
	qemu := l.qemu(ctx, "probe", "kvm", console)
	must(t, qemu.Start())
	go func() {
		for ctx.Err() == nil {
			if printed, _ := os.ReadFile(console); bytes.Contains(printed, []byte("Welcome to")) {
				cancel()
			}
			time.Sleep(200 * time.Millisecond)
		}
	}()
	qemu.Wait()
	printed, _ := os.ReadFile(console)
	return bytes.Contains(printed, []byte("Welcome to"))
}

// qemu returns the command that runs a guest. The guest's changes to its disk last until the command ends.
func (l *lab) qemu(ctx context.Context, name, accelerator, console string, more ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "qemu-system-x86_64", "-accel", accelerator, "-m", "1024", "-nodefaults", "-display", "none",
		"-smbios", "type=1,serial="+name, "-serial", "file:"+console, "-device", "virtio-rng-pci",
		"-drive", "if=virtio,format=raw,snapshot=on,file="+filepath.Join(l.image, "disk.img"))
	cmd.Args = append(cmd.Args, more...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	return cmd
}

// guest is a virtual machine. It reaches the archive and the sshd of its peers, and nothing else.
type guest struct {
	name    string
	address string // This is where its sshd listens on this machine's loopback.
	console string
	lab     *lab
	ended   chan struct{}
}

// peerAddress returns the address at which a guest reaches one of its peers.
func peerAddress(index int) string { return fmt.Sprintf("10.0.2.%d:22", 101+index) }

// start switches a guest on, and doesn't wait for its boot.
func (l *lab) start(t *testing.T, name string, peers ...*guest) *guest {
	free, err := loopback.Listen("127.0.0.1:0")
	must(t, err)
	free.Close()
	g := &guest{name: name, address: free.Addr().String(), console: filepath.Join(t.TempDir(), name), lab: l, ended: make(chan struct{})}

	// A forwarding without a command would carry only one connection.
	const forward = ",guestfwd=tcp:%s-cmd:socat -lf/dev/null - TCP:%s"
	network := "user,id=net,restrict=on,ipv6=off,hostfwd=tcp:" + g.address + "-10.0.2.15:22"
	network += fmt.Sprintf(forward, "10.0.2.100:80", l.archive)
	for i, peer := range peers {
		network += fmt.Sprintf(forward, peerAddress(i), peer.address)
	}
	qemu := l.qemu(t.Context(), name, l.accelerator, g.console, "-netdev", network, "-device", "virtio-net-pci,netdev=net,romfile=")
	qemu.Stderr = os.Stderr
	must(t, qemu.Start())
	go func() {
		qemu.Wait()
		close(g.ended)
	}()
	t.Cleanup(func() {
		<-g.ended
		if printed, _ := os.ReadFile(g.console); t.Failed() {
			t.Logf("the console of %s ends with:\n%s", name, printed[max(0, len(printed)-1500):])
		}
	})
	return g
}

// login waits until root can log in. An open port proves nothing, because qemu accepts connections also while the guest is down.
func (g *guest) login(t *testing.T) (client *ssh.Client) {
	t.Helper()
	config := &ssh.ClientConfig{User: "root", Auth: []ssh.AuthMethod{ssh.PublicKeys(g.lab.key)}, HostKeyCallback: ssh.InsecureIgnoreHostKey()}
	await(t, "a login on "+g.name, func() bool {
		select {
		case <-g.ended:
			t.Fatalf("the qemu of %s has ended", g.name)
		default:
		}
		connection, err := net.Dial("tcp", g.address)
		if err != nil {
			return false
		}
		connection.SetDeadline(time.Now().Add(30 * time.Second))
		secured, channels, requests, err := ssh.NewClientConn(connection, g.address, config)
		if err != nil {
			return false
		}
		connection.SetDeadline(time.Time{})
		client = ssh.NewClient(secured, channels, requests)
		return true
	})
	return client
}

// try runs a script as root, in a login of its own.
func (g *guest) try(t *testing.T, script string, input []byte) (string, error) {
	t.Helper()
	client := g.login(t)
	defer client.Close()
	defer time.AfterFunc(patience, func() { client.Close() }).Stop()
	session, err := client.NewSession()
	if err != nil {
		return "", err
	}
	session.Stdin = bytes.NewReader(input)
	output, err := session.CombinedOutput("set -e\n" + script)
	return strings.TrimSpace(string(output)), err
}

// feed runs a script that has to succeed, with an input, and returns what it has printed.
func (g *guest) feed(t *testing.T, script string, input []byte) string {
	t.Helper()
	output, err := g.try(t, script, input)
	if err != nil {
		t.Fatalf("%s: %s: %v\n%s", g.name, script, err, output)
	}
	return output
}

func (g *guest) run(t *testing.T, script string) string {
	t.Helper()
	return g.feed(t, script, nil)
}

// prints checks the output of a script.
func (g *guest) prints(t *testing.T, script, want string) {
	t.Helper()
	if got := g.run(t, script); got != want {
		t.Errorf("on %s, `%s` prints %q, and should print %q", g.name, script, got, want)
	}
}

// awaitBoot waits until all units have started, and checks that the guest is shut in.
func (g *guest) awaitBoot(t *testing.T) {
	t.Helper()
	await(t, "the boot of "+g.name, func() bool {
		state, _ := g.try(t, "systemctl is-system-running --wait", nil)
		return state == "running" || state == "degraded"
	})
	g.prints(t, "systemctl --failed --no-legend", "")
	g.prints(t, "ip route show default", "")
	// An open network of qemu would show this machine's loopback at 10.0.2.2.
	_, port, _ := net.SplitHostPort(g.lab.archive)
	if _, err := g.try(t, "curl -s --max-time 3 http://10.0.2.2:"+port, nil); err == nil {
		t.Fatalf("%s reaches this machine's loopback", g.name)
	}
}

// boots counts how often the guest has booted, by what its console shows.
func (g *guest) boots(t *testing.T) int {
	t.Helper()
	return bytes.Count(read(t, g.console), []byte("Welcome to \x1b[1mDebian"))
}

// lend makes an address of this machine's loopback available at the same address in the guest, until the guest reboots.
func (g *guest) lend(t *testing.T, address string) {
	client := g.login(t)
	t.Cleanup(func() { client.Close() })
	listener, err := client.Listen("tcp", address)
	must(t, err)
	go func() {
		for {
			inside, err := listener.Accept()
			if err != nil {
				return
			}
			go relay(inside, address)
		}
	}()
}

func relay(inside net.Conn, address string) {
	defer inside.Close()
	outside, err := net.Dial("tcp", address)
	if err != nil {
		return
	}
	go func() {
		io.Copy(outside, inside)
		outside.Close()
	}()
	io.Copy(inside, outside)
}

func await(t *testing.T, what string, holds func() bool) {
	t.Helper()
	for began := time.Now(); !holds(); time.Sleep(time.Second) {
		if time.Since(began) > patience {
			t.Fatalf("waited in vain for %s", what)
		}
	}
}

// local runs a command on this machine.
func local(t *testing.T, cmd *exec.Cmd) {
	t.Helper()
	if output, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, output)
	}
}

func read(t *testing.T, path string) []byte {
	t.Helper()
	content, err := os.ReadFile(path)
	must(t, err)
	return content
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
