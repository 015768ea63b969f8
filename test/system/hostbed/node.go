package hostbed

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"time"

	"golang.org/x/crypto/ssh"

	"alsbot/sim/loopback"
)

// downtime is how long a reboot takes. It is long enough for a second reboot to overlap, if somebody orders one too early.
const downtime = 300 * time.Millisecond

// Node is one machine of a Bed.
type Node struct {
	Name string
	// Address is where its sshd listens, as host:port.
	Address string

	bed  *Bed
	disk *namespaces
	// systemd is true for a node of NewSystemd.
	systemd bool

	mu       sync.Mutex
	running  *namespaces // It is nil while the node is down.
	hostKey  ssh.PublicKey
	wantsKey bool
	mayBoot  chan struct{} // A node that is down waits until this is closed.
}

func newNode(b *Bed, name string, login ssh.PublicKey) *Node {
	b.t.Helper()
	n := &Node{Name: name, Address: loopback.Free(b.t), bed: b, wantsKey: true, mayBoot: make(chan struct{})}
	close(n.mayBoot)
	var err error
	n.disk, err = hold(exec.CommandContext(context.Background(), "unshare", "-m", "sh", "-c", diskScript, "disk", b.root))
	must(b.t, err)
	b.t.Cleanup(n.disk.end)
	must(b.t, n.boot(User, strings.TrimSpace(string(ssh.MarshalAuthorizedKey(login))), b.url(), n.Address))
	n.switchOn()
	return n
}

// switchOn keeps a node that has booted running until the end of the test.
func (n *Node) switchOn() {
	ctx, stop := context.WithCancel(context.Background())
	var power sync.WaitGroup
	power.Go(func() { n.keepRunning(ctx) })
	n.bed.t.Cleanup(func() {
		stop()
		power.Wait()
	})
}

// boot starts the node with a new boot ID. At the first boot it gets the arguments of furnish.sh.
func (n *Node) boot(furniture ...string) error {
	if n.systemd {
		return n.bootSystemd()
	}
	var r [16]byte
	_, _ = rand.Read(r[:]) // It never fails.
	id := fmt.Sprintf("%x-%x-%x-%x-%x", r[:4], r[4:6], r[6:8], r[8:10], r[10:])
	cmd := exec.CommandContext(context.Background(), "nsenter", "--mount=/proc/self/fd/3",
		"unshare", "-muipf", "--kill-child", "sh", "-c", bootScript, "init", n.Name, id)
	cmd.ExtraFiles = []*os.File{n.disk.handles["mnt"]}
	ns, err := hold(cmd)
	if err != nil {
		return err
	}
	err = ns.checkApart()
	if err == nil && furniture != nil {
		_, err = ns.run(nil, furnishScript, furniture...)
	}
	if err == nil {
		err = ns.checkOwn(id)
	}
	if err == nil {
		err = n.startServices(ns)
	}
	if err != nil {
		ns.end()
		return fmt.Errorf("%s didn't boot: %w", n.Name, err)
	}
	return nil
}

const noteKernel = `ls /boot | sed -n 's/^vmlinuz-//p' | sort -V | tail -n 1 >/run/kernel`

func (n *Node) startServices(ns *namespaces) (err error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	var key []byte
	if n.wantsKey {
		if key, n.hostKey, err = newKey(); err != nil {
			return err
		}
		n.wantsKey = false
	}
	_, err = ns.run(key, noteKernel+`
		key=$(cat)
		[ -z "$key" ] || (umask 077; echo "$key" >/etc/ssh/host_key)
		[ ! -e /etc/rc.local ] || sh /etc/rc.local
		mkdir /run/sshd
		/usr/sbin/sshd -E /var/log/sshd
		for try in $(seq 3000); do [ -s /run/sshd.pid ] && exit; sleep 0.01; done
		cat /var/log/sshd; exit 1`)
	if err == nil {
		n.running = ns
	}
	return err
}

// keepRunning boots the node whenever it has gone down, and ends it when the context ends.
func (n *Node) keepRunning(ctx context.Context) {
	for {
		ns := n.current()
		select {
		case <-ctx.Done():
			ns.end()
			return
		case <-ns.ended:
		}
		n.mu.Lock()
		n.running = nil
		mayBoot := n.mayBoot
		n.mu.Unlock()
		n.bed.wentDown(n.Name)
		ns.end()
		time.Sleep(downtime)
		select {
		case <-ctx.Done():
			return
		case <-mayBoot:
		}
		if err := n.boot(); err != nil {
			n.bed.t.Error(err)
			return
		}
		n.bed.cameUp()
	}
}

func (n *Node) current() *namespaces {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.running
}

// Up reports whether the node is running.
func (n *Node) Up() bool { return n.current() != nil }

// HostKey returns the key that the node's sshd has now.
func (n *Node) HostKey() ssh.PublicKey {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.hostKey
}

// Try runs a script as root inside the node, with sh -e. It returns both outputs, without the space around them.
func (n *Node) Try(script string, args ...string) (string, error) {
	return n.feed(nil, script, args...)
}

// Run is Try for a script that has to succeed.
func (n *Node) Run(script string, args ...string) string {
	n.bed.t.Helper()
	output, err := n.Try(script, args...)
	must(n.bed.t, err)
	return output
}

func (n *Node) feed(input []byte, script string, args ...string) (string, error) {
	ns := n.current()
	if ns == nil {
		return "", fmt.Errorf("%s is down", n.Name)
	}
	return ns.run(input, script, args...)
}

// Command returns a command that runs inside the node as User, in that user's home and with the PATH of a login over SSH.
func (n *Node) Command(argv ...string) *exec.Cmd {
	n.bed.t.Helper()
	ns := n.current()
	if ns == nil {
		n.bed.t.Fatalf("%s is down", n.Name)
	}
	login := []string{"setpriv", "--reuid", User, "--regid", User, "--clear-groups", "--reset-env", "env", "-C", "/home/" + User}
	return ns.command(n.bed.t.Context(), append(login, argv...)...)
}

// Write makes a file of root's inside the node. It is executable if it begins with "#!". The file /etc/rc.local runs at each boot.
func (n *Node) Write(path, text string) {
	n.bed.t.Helper()
	mode := "644"
	if strings.HasPrefix(text, "#!") {
		mode = "755"
	}
	_, err := n.feed([]byte(text), `mkdir -p "$(dirname "$1")"; rm -f "$1"; cat >"$1"; chmod "$2" "$1"`, path, mode)
	must(n.bed.t, err)
}

// Has reports whether the node is up and has a file.
func (n *Node) Has(path string) bool {
	_, err := n.Try(`test -e "$1"`, path)
	return err == nil
}

// Install installs packages with dpkg, whether or not they are published. A kernel among them counts as running.
func (n *Node) Install(packages ...Package) {
	n.bed.t.Helper()
	n.upload(packages...)
	n.Run(`dpkg -i /tmp/debs/*; rm -rf /tmp/debs /run/reboot-required*; ` + noteKernel)
}

func (n *Node) upload(packages ...Package) {
	n.bed.t.Helper()
	for _, p := range packages {
		_, err := n.feed(n.bed.archive(p), `mkdir -p /tmp/debs; cat >"/tmp/debs/$1.deb"`, p.Name)
		must(n.bed.t, err)
	}
}

// Versions returns the version of each package that dpkg knows. Where a package isn't fully installed, its state follows.
func (n *Node) Versions() map[string]string {
	n.bed.t.Helper()
	versions := map[string]string{}
	for line := range strings.Lines(n.Run(`dpkg-query -W -f '${Package} ${Version} ${db:Status-Status}\n'`)) {
		name, version, _ := strings.Cut(strings.TrimSpace(line), " ")
		versions[name] = strings.TrimSuffix(version, " installed")
	}
	return versions
}
