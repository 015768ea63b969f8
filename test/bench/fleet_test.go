//go:build full

package bench_test

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"alsbot/sim/node"
	"alsbot/sim/scene"
)

const (
	fleetSize = 50
	fleetUser = "helion"
)

// fleet is many real sshd, each on a loopback address of its own, with a warm connection for OpenSSH.
type fleet struct {
	realSSH
	hosts  []string
	port   string
	config string // of ssh
}

// oneCommandOnEach measures `uptime` on 50 nodes, from the command to the answer in Slack, beside the tools that people use for that.
func oneCommandOnEach(b *testing.B, f *figures) {
	all := newFleet(b)
	// alsbot takes a loopback address in kato's list for the core, so the nodes have other names, which the config maps.
	nodes, addresses := "", "    addresses:\n"
	for i, host := range all.hosts {
		roles := "dea"
		if i == 0 {
			roles = "primary controller"
		}
		nodes += fmt.Sprintf("10.0.50.%d base %s\n", i+1, roles)
		addresses += fmt.Sprintf("      10.0.50.%d: %s\n", i+1, net.JoinHostPort(host, all.port))
	}
	h := furnish(b, f.bin, "socket", func(yaml string, _ *node.Cluster) string {
		return strings.Replace(yaml, "    addresses:\n", addresses, 1)
	})
	all.becomeCore(b, net.JoinHostPort(all.hosts[0], all.port), fleetUser, nodes)
	h.start()
	uptime := func() { h.ask("uptime", scene.Prod, "uptime @prod  succeeded") }
	uptime() // This dials every node.
	h.shows(scene.Prod, fmt.Sprintf("All %d nodes answered", fleetSize), 1)
	hosts, atOnce := strings.Join(all.hosts, ","), fmt.Sprint(fleetSize)
	for range rounds() {
		beside := f.answers.add("`uptime` on each of 50 real sshd, warm", seconds, timed(3, uptime))
		xargs := all.time(b, "xargs", "-P", atOnce, "-I", "HOST", "ssh", "-F", all.config, "HOST", "uptime")
		beside("`ssh` with ControlMaster", xargs, goal{most: 1})
		beside("pdsh", all.time(b, "pdsh", "-R", "ssh", "-f", atOnce, "-w", hosts, "uptime"), goal{most: 1})
		beside("Ansible, module `raw`", all.time(b, "ansible", "all", "-i", hosts, "-f", atOnce, "-m", "raw", "-a", "uptime"), goal{most: 1})
	}
}

func newFleet(b *testing.B) *fleet {
	b.Helper()
	all := &fleet{realSSH: newRealSSH(b)}
	_, all.port, _ = net.SplitHostPort(freeAddr(b))
	all.config = filepath.Join(all.dir, "ssh_config")
	// With this ProxyCommand, an ssh that misses the warm connection fails, and doesn't make a cold one.
	must(b, os.WriteFile(all.config, fmt.Appendf(nil, "User %s\nPort %s\nIdentityFile %s\nIdentitiesOnly yes\nUserKnownHostsFile %s\n"+
		"BatchMode yes\nControlPath %s/%%h.sock\nProxyCommand false\n", fleetUser, all.port, all.identity, all.known, all.dir), 0o600))
	env := all.plainUser(b)
	for i := range fleetSize {
		host := fmt.Sprint("127.0.50.", i+1)
		addr := net.JoinHostPort(host, all.port)
		all.serve(b, addr, env...)
		keepRunning(b, exec.Command("ssh", "-F", all.config, "-o", "ProxyCommand none", "-M", "-N", host), filepath.Join(all.dir, host+".sock"))
		all.hosts = append(all.hosts, host)
	}
	return all
}

// plainUser returns the environment in which sshd knows a user with an empty home and the shell sh. The machine gets no new user.
func (all *fleet) plainUser(b *testing.B) []string {
	b.Helper()
	passwd := filepath.Join(all.dir, "passwd")
	must(b, os.WriteFile(passwd, fmt.Appendf(nil, "%s:*:%d:%d::%s:/bin/sh\nsshd:*:65534:65534::/run/sshd:/bin/false\n",
		fleetUser, os.Getuid(), os.Getgid(), b.TempDir()), 0o644))
	return []string{"LD_PRELOAD=libnss_wrapper.so", "NSS_WRAPPER_PASSWD=" + passwd, "NSS_WRAPPER_GROUP=/etc/group"}
}

// time returns how long a peer takes until every node has answered.
func (all *fleet) time(b *testing.B, argv ...string) float64 {
	b.Helper()
	var out strings.Builder
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Stdin, cmd.Stdout = strings.NewReader(strings.Join(all.hosts, "\n")), &out
	cmd.Env = append(os.Environ(), "LC_ALL=C.UTF-8", "PDSH_SSH_ARGS_APPEND=-F "+all.config,
		"ANSIBLE_HOME="+all.dir, "ANSIBLE_SSH_ARGS=-F "+all.config, "ANSIBLE_SSH_USETTY=false")
	took := timeOf(b, cmd)
	if n := strings.Count(out.String(), "load average"); n != fleetSize {
		b.Fatalf("%s has the answers of %d nodes:\n%s", argv[0], n, &out)
	}
	return took
}
