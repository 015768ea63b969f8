package main

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"strings"
	"syscall"

	"github.com/rogpeppe/go-internal/testscript"

	"alsbot/sim/loopback"
)

// This file has the words that start real OpenSSH.

// ownUsers runs sshd in a mount namespace with a user of its own, so that it doesn't touch the machine's files.
const ownUsers = `set -e
mount --make-rprivate /
mount --bind "$1/passwd" /etc/passwd
mount -t tmpfs tmpfs /run
mkdir /run/sshd
dir=$1
shift
exec /usr/sbin/sshd -D -E "$dir/log" -f /dev/null "$@"`

func cmdSSHD(ts *testscript.TestScript, _ bool, args []string) {
	st := stageOf(ts)
	if len(args) == 0 {
		ts.Fatalf("usage: sshd NAME|IP [signed-by=KEY] [OPTION=VALUE…]")
	}
	if _, err := os.Stat("/usr/sbin/sshd"); err != nil || os.Getuid() != 0 {
		st.t.Fatal("a real sshd with a user of its own needs root, and what scripts/setup installs")
	}
	c, name, addr := st.cluster(), args[0], loopback.Free(ts)
	dir := ts.MkAbs("sshd-" + name)
	ts.Check(os.Mkdir(dir, 0o755))
	ts.Check(ts.Exec("ssh-keygen", "-q", "-t", "ecdsa", "-N", "", "-f", dir+"/key"))
	options := []string{"ListenAddress=" + addr, "HostKey=" + dir + "/key"}
	for _, arg := range args[1:] {
		if authority, ok := strings.CutPrefix(arg, "signed-by="); ok {
			host, _, _ := net.SplitHostPort(addr)
			ts.Check(ts.Exec("ssh-keygen", "-q", "-s", authority, "-h", "-I", name, "-n", host, dir+"/key.pub"))
			arg = "HostCertificate=" + dir + "/key-cert.pub"
		}
		options = append(options, arg)
	}
	home, shell := dir, "/usr/sbin/nologin"
	if simulated, isNode := c.Addresses()[name]; isNode {
		home, shell = c.Home(name), c.Path(name, "/bin/sh")
		options = append(options, "SetEnv=PATH="+c.Path(name, "/usr/bin")+":/usr/bin:/bin")
		config := strings.ReplaceAll(ts.ReadFile(st.scene.Config), " "+simulated+"\n", " "+addr+"\n")
		ts.Check(os.WriteFile(st.scene.Config, []byte(config), 0o600))
	} else {
		ts.Setenv(name, addr)
	}
	// The user has the test's own rights, so that it can reach the node's files.
	passwd := fmt.Sprintf("%s%s:*:0:0::%s:%s\n", ts.ReadFile("/etc/passwd"), c.User, home, shell)
	ts.Check(os.WriteFile(dir+"/passwd", []byte(passwd), 0o644))
	argv := []string{"-m", "/bin/sh", "-c", ownUsers, "sh", dir}
	for _, o := range append(options, "PidFile=none", "UsePAM=no", "StrictModes=no", "PermitRootLogin=yes", "AuthorizedKeysFile=none") {
		argv = append(argv, "-o", o) // the first value of an option counts
	}
	startServer(ts, exec.Command("unshare", argv...), "tcp", addr)
}

func cmdSSHAgent(ts *testscript.TestScript, _ bool, _ []string) {
	st := stageOf(ts)
	if _, err := exec.LookPath("ssh-agent"); err != nil {
		st.t.Fatal("ssh-agent is not installed: run scripts/setup")
	}
	socket := ts.MkAbs("agent.sock")
	startServer(ts, exec.Command("ssh-agent", "-D", "-a", socket), "unix", socket)
	ts.Setenv("SSH_AUTH_SOCK", socket)
	st.botEnv = append(st.botEnv, "SSH_AUTH_SOCK="+socket)
}

// startServer starts a program that lives until the script ends, and waits until it listens.
func startServer(ts *testscript.TestScript, cmd *exec.Cmd, network, addr string) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	ts.Check(cmd.Start())
	ts.Defer(func() { _, _ = cmd.Process.Kill(), cmd.Wait() })
	st := stageOf(ts)
	st.await(ts, cmd.String()+" to listen", func() bool { return st.listening(network, addr) })
}
