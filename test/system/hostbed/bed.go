// Package hostbed runs small Ubuntu-like nodes with a real sshd, sudo, apt and dpkg, for tests that patch and reboot.
//
// Each node has mount and PID namespaces of its own, and a root whose changes stay in memory. Every boot is checked for that
// before anything else runs in it, so that no test can patch or reboot the machine. The nodes end with the test's process.
package hostbed

import (
	"crypto/ed25519"
	"encoding/pem"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/knownhosts"
)

// User is the login user of every node. It may use sudo without a password.
const User = "deploy"

// Bed is a group of nodes with the repository that they share.
type Bed struct {
	*Repository
	Nodes []*Node
	// IdentityFile has the private key of User, and KnownHosts the keys that the nodes had at their first boot.
	IdentityFile, KnownHosts string

	t        testing.TB
	root     string // The nodes' disks are overlays on this directory.
	mu       sync.Mutex
	down     int
	mostDown int
	reboots  []string
}

// New starts one node for each name, without any package. It fails the test where nodes can't run.
func New(t testing.TB, names ...string) *Bed {
	t.Helper()
	return NewOn(t, Machine, names...)
}

// NewOn is New for nodes that have the programs of a system.
func NewOn(t testing.TB, system System, names ...string) *Bed {
	t.Helper()
	if reason := blocker(); reason != "" {
		t.Fatal(reason)
	}
	dir := t.TempDir()
	b := &Bed{t: t, Repository: newRepository(t), IdentityFile: filepath.Join(dir, "id"), KnownHosts: filepath.Join(dir, "known_hosts")}
	b.root = system.root(t)
	b.start(names, func(name string, login ssh.PublicKey) *Node { return newNode(b, name, login) })
	for _, n := range b.Nodes {
		system.equip(n)
	}
	return b
}

// start makes the key of User, and a node for each name.
func (b *Bed) start(names []string, node func(name string, login ssh.PublicKey) *Node) {
	t := b.t
	t.Helper()
	private, public, err := newKey()
	must(t, err)
	must(t, os.WriteFile(b.IdentityFile, private, 0o600))
	var known strings.Builder
	for _, name := range names {
		n := node(name, public)
		b.Nodes = append(b.Nodes, n)
		known.WriteString(knownhosts.Line([]string{n.Address}, n.HostKey()) + "\n")
	}
	must(t, os.WriteFile(b.KnownHosts, []byte(known.String()), 0o600))
}

// blocker says why this machine can't run nodes, or nothing if it can.
func blocker() string {
	if os.Getuid() != 0 {
		return "Nodes with a real apt need root, because they get namespaces and an overlay of their own."
	}
	for _, program := range []string{"/usr/sbin/sshd", "sudo", "apt-get", "dpkg-deb", "unshare", "nsenter", "setpriv", "perl", "gpg"} {
		if _, err := exec.LookPath(program); err != nil {
			return program + " is not installed: run scripts/setup, which installs what the tests need."
		}
	}
	if exec.Command("unshare", "-mpf", "true").Run() != nil { //nolint:noctx // It ends at once.
		return "Nodes with a real apt need namespaces, and this machine refuses to make them. A container has to be privileged."
	}
	return ""
}

// Install publishes packages in Main and installs them on every node. A kernel among them counts as running.
func (b *Bed) Install(packages ...Package) {
	b.t.Helper()
	b.Publish(Main, packages...)
	for _, n := range b.Nodes {
		n.Install(packages...)
	}
}

// Reboots returns the name of each node that has gone down, in that order, and once for each time.
func (b *Bed) Reboots() []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Clone(b.reboots)
}

// MostDown returns the largest number of nodes that have been down at once.
func (b *Bed) MostDown() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.mostDown
}

func (b *Bed) wentDown(name string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.reboots = append(b.reboots, name)
	b.down++
	b.mostDown = max(b.mostDown, b.down)
}

func (b *Bed) cameUp() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.down--
}

func newKey() (private []byte, public ssh.PublicKey, err error) {
	pub, key, err := ed25519.GenerateKey(nil)
	if err != nil {
		return nil, nil, err
	}
	block, err := ssh.MarshalPrivateKey(key, "")
	if err != nil {
		return nil, nil, err
	}
	public, err = ssh.NewPublicKey(pub)
	return pem.EncodeToMemory(block), public, err
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
