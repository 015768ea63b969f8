package hostbed

import (
	"bytes"
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"alsbot/sim/sweep"
)

// System says whose apt, dpkg, sudo and coreutils a node has. Its release and its packages are the same on all systems.
type System string

const (
	// Machine has the programs of the machine that runs the tests.
	Machine System = "machine"
	// Debian13 has the programs of Debian 13.
	Debian13 System = "debian13"
	// Rust is Debian13 with what Ubuntu has chosen since 25.10: sudo-rs, the Rust coreutils and apt's solver 3.
	Rust System = "rust"
)

// OnEachSystem runs a test once for each system, on a bed with the one node web1. Only a whole sweep has Debian13,
// because Rust has the same apt and dpkg.
func OnEachSystem(t *testing.T, test func(t *testing.T, b *Bed, n *Node)) {
	t.Helper()
	systems := []System{Machine, Rust}
	if sweep.Whole() {
		systems = append(systems, Debian13)
	}
	for _, system := range systems {
		t.Run(string(system), func(t *testing.T) {
			t.Parallel()
			b := NewOn(t, system, "web1")
			test(t, b, b.Nodes[0])
		})
	}
}

// debian13Root builds the root of Debian 13 if the cache has none.
var debian13Root = sync.OnceValues(func() (string, error) {
	module, err := exec.CommandContext(context.Background(), "go", "env", "GOMOD").Output()
	if err != nil {
		return "", fmt.Errorf("finding the module: %w", err)
	}
	script := filepath.Join(filepath.Dir(strings.TrimSpace(string(module))), "test", "system", "hostbed", "debian13")
	var complaint bytes.Buffer
	cmd := exec.CommandContext(context.Background(), script)
	cmd.Stderr = &complaint
	path, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("there is no root of Debian 13: %w: %s", err, &complaint)
	}
	return strings.TrimSpace(string(path)), nil
})

// root returns the directory that has the system's programs. It fails the test if there is none.
func (s System) root(t testing.TB) string {
	t.Helper()
	if s == Machine {
		return "/"
	}
	root, err := debian13Root()
	must(t, err)
	return root
}

// equip puts the system's programs in the place of the usual ones, and makes sure that they are the ones that run.
func (s System) equip(n *Node) {
	n.bed.t.Helper()
	if s != Rust {
		return
	}
	n.Run(`cp -sf /usr/lib/cargo/bin/coreutils/* /usr/local/bin/
		rm /usr/local/bin/uname
		ln -sf /usr/lib/cargo/bin/sudo /usr/bin/sudo
		sed -i 's/ !pam_session, !syslog, !fqdn,//' /etc/sudoers
		echo 'APT::Solver "3.0";' >/etc/apt/apt.conf.d/20solver
		sudo --version 2>&1 | grep sudo-rs
		test "$(readlink -f "$(sudo sh -c 'command -v install')")" != /usr/bin/install`)
}
