package hostbed

import (
	"bytes"
	"context"
	"crypto/rand"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"golang.org/x/crypto/ssh"
)

var (
	//go:embed systemd.packages
	systemdPackages string
	//go:embed servers.packages
	serverPackages string
	//go:embed containers.packages
	containerPackages string
	//go:embed databases.packages
	databasePackages string
	//go:embed systemd_disk.sh
	systemdDiskScript string
	//go:embed systemd_boot.sh
	systemdBootScript string
	//go:embed systemd_furnish.sh
	systemdFurnishScript string
)

// NewSystemd starts one node for each name, which boots a suite of Debian, such as "bookworm", under systemd-nspawn.
// Such a node has the real systemd, dbus, logind, sshd with PAM, nginx and needrestart, and it reboots as systemd does it.
// It has no kernel of its own, and knows that it is a container. Its network has only loopback: the test carries
// the connections to its sshd and to the repository. Like New, it fails the test where nodes can't run.
func NewSystemd(t testing.TB, suite string, names ...string) *Bed {
	t.Helper()
	return newSystemd(t, "systemd", suite, systemdPackages, names)
}

// NewServers is NewSystemd for nodes that also have PostgreSQL, cron and services that sockets start. Apache and HAProxy are
// installed, and disabled.
func NewServers(t testing.TB, suite string, names ...string) *Bed {
	t.Helper()
	return newSystemd(t, "servers", suite, systemdPackages+serverPackages, names)
}

// NewContainers is NewServers for nodes that also run Docker, and have busybox for an image. nftables, fail2ban, PHP-FPM,
// keepalived and ModemManager are installed, and disabled.
func NewContainers(t testing.TB, suite string, names ...string) *Bed {
	t.Helper()
	return NewContainersWith(t, suite, "", names...)
}

// NewContainersWith is NewContainers for nodes with some further packages.
func NewContainersWith(t testing.TB, suite, further string, names ...string) *Bed {
	t.Helper()
	packages := systemdPackages + serverPackages + containerPackages + further
	if suite != "bookworm" { // Later releases have the client in a package of its own.
		packages += " docker-cli"
	}
	return newSystemd(t, "containers", suite, packages, names)
}

// NewDatabases is NewSystemd for nodes that also run PostgreSQL and MariaDB, and have some further packages.
func NewDatabases(t testing.TB, suite, further string, names ...string) *Bed {
	t.Helper()
	return newSystemd(t, "databases", suite, systemdPackages+databasePackages+further, names)
}

func newSystemd(t testing.TB, rootName, suite, packages string, names []string) *Bed {
	t.Helper()
	b := New(t)
	if reason := systemdBlocker(); reason != "" {
		t.Fatal(reason)
	}
	root := debianRoot(t, rootName, suite, strings.Fields(packages))
	b.start(names, func(name string, login ssh.PublicKey) *Node { return newSystemdNode(b, name, login, root) })
	return b
}

func systemdBlocker() string {
	for _, program := range []string{"systemd-nspawn", "mmdebstrap", "findmnt"} {
		if _, err := exec.LookPath(program); err != nil {
			return program + " is not installed: run scripts/setup, which installs what the tests need."
		}
	}
	mounts, err := os.ReadFile("/proc/self/mounts")
	if err != nil || !bytes.Contains(mounts, []byte(" cgroup2 rw")) {
		return "Nodes with systemd need cgroups of version 2, and this machine has none that it may write to."
	}
	return ""
}

// debianRoot returns the path of a root that scripts/root has built, or builds now.
func debianRoot(t testing.TB, name, suite string, packages []string) string {
	t.Helper()
	return cached(t, "root", name, append([]string{suite}, packages...))
}

func newSystemdNode(b *Bed, name string, login ssh.PublicKey, root string) *Node {
	b.t.Helper()
	n := &Node{Name: name, bed: b, systemd: true, wantsKey: true, mayBoot: make(chan struct{})}
	close(n.mayBoot)
	var err error
	disk := exec.CommandContext(context.Background(), "unshare", "-mn", "sh", "-c", systemdDiskScript, "disk", root, "hostbed-"+rand.Text())
	n.disk, err = hold(disk, "net")
	must(b.t, err)
	b.t.Cleanup(n.disk.end)
	n.connect()
	key := strings.TrimSpace(string(ssh.MarshalAuthorizedKey(login)))
	_, err = n.disk.run(nil, `chroot /mnt/root sh -c "$@"`, systemdFurnishScript, "furnish", User, key, b.url(), n.Address, name)
	must(b.t, err)
	must(b.t, n.bootSystemd())
	n.switchOn()
	return n
}

const awaitSystemd = `
	until [ -S /run/systemd/private ]; do sleep 0.05; done
	until systemctl is-system-running --wait | grep -qx 'running\|degraded'; do sleep 0.05; done
	systemctl status ssh.service`

// bootSystemd boots the node, and returns when its systemd has started every unit.
func (n *Node) bootSystemd() error {
	if err := n.writeHostKey(); err != nil {
		return err
	}
	ns, err := hold(n.disk.command(context.Background(), "sh", "-c", closeHandles+systemdBootScript, "boot", n.Name), "net", "ipc", "cgroup")
	if err != nil {
		return fmt.Errorf("%s didn't boot: %w", n.Name, err)
	}
	err = ns.checkApart()
	if err == nil {
		err = ns.checkOwnSystemd()
	}
	if err == nil {
		_, err = ns.run(nil, awaitSystemd)
	}
	if err != nil {
		ns.end()
		return fmt.Errorf("%s didn't boot: %w", n.Name, err)
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.running = ns
	return nil
}

func (n *Node) writeHostKey() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if !n.wantsKey {
		return nil
	}
	private, public, err := newKey()
	if err != nil {
		return err
	}
	n.hostKey = public
	n.wantsKey = false
	_, err = n.disk.run(private, `umask 077; cat >/mnt/root/etc/ssh/host_key`)
	return err
}

// checkOwnSystemd fails unless the node has a boot ID and a tree of cgroups of its own, no way out, and no say in the kernel.
func (ns *namespaces) checkOwnSystemd() error {
	bootID, readErr := os.ReadFile("/proc/sys/kernel/random/boot_id")
	_, err := ns.run(nil, `
		refuse() { echo "$1"; exit 1; }
		[ "$(cat /proc/sys/kernel/random/boot_id)" != "$1" ] || refuse "the node has the machine's boot ID"
		# The bridges of the node's own Docker lead only to its containers, and the links of AddClients only to its clients.
		[ "$(ip -brief link show up | cut -d ' ' -f 1 | grep -vE '^(docker0|br-|veth|lan0@|vpn0@)')" = lo ] ||
			refuse "the node has another network than loopback"
		! ip route | grep -vqE ' dev (docker0|br-|lan0 proto kernel|vpn0 proto kernel)' || refuse "the node has a route"
		grep -qx 1 /sys/fs/cgroup/init.scope/cgroup.procs || refuse "the node's systemd isn't at the top of its cgroups"
		# A process that the node can't see has the ID 0.
		! grep -rqsx 0 --include=cgroup.procs /sys/fs/cgroup || refuse "the node's cgroups hold a process of the machine"
		[ ! -w /proc/sys/kernel/panic ] && [ ! -w /proc/sysrq-trigger ] || refuse "the node may change the machine's kernel"`,
		strings.TrimSpace(string(bootID)))
	return errors.Join(readErr, err)
}
