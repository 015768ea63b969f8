//go:build full

package executor_test

import (
	"bytes"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/executor"
	"alsbot/sim/loopback"
)

// tool runs one of OpenSSH's programs.
func tool(t testing.TB, name string, args ...string) {
	t.Helper()
	need(t, name)
	if out, err := exec.Command(name, args...).CombinedOutput(); err != nil {
		t.Fatalf("%s %q: %v: %s", name, args, err, out)
	}
}

// keygen makes a key without a passphrase, and returns its file.
func keygen(t testing.TB, kind string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "id")
	args := []string{"-q", "-t", kind, "-N", "", "-f", file}
	if kind == "rsa" {
		args = append(args, "-b", "2048")
	}
	tool(t, "ssh-keygen", args...)
	return file
}

// lock gives a key a passphrase.
func lock(t testing.TB, key string, args ...string) {
	t.Helper()
	tool(t, "ssh-keygen", append([]string{"-q", "-p", "-a", "1", "-P", "", "-N", "open sesame", "-f", key}, args...)...)
}

// sign writes KEY-cert.pub.
func sign(t testing.TB, authority, key string, args ...string) {
	t.Helper()
	tool(t, "ssh-keygen", slices.Concat([]string{"-q", "-s", authority, "-I", "for a test"}, args, []string{key + ".pub"})...)
}

// longAgo is a time of validity for ssh-keygen that is over.
const longAgo = "20200101000000Z:20200102030400Z"

// startAgent starts an ssh-agent with some keys, and names it in SSH_AUTH_SOCK.
func startAgent(t *testing.T, keys ...string) {
	t.Helper()
	need(t, "ssh-agent")
	dir, err := os.MkdirTemp("", "agent") // the test's own directory may be too long for a socket
	must(t, err)
	socket := filepath.Join(dir, "socket")
	agent := exec.Command("ssh-agent", "-D", "-a", socket)
	agent.Env = []string{"SSH_ASKPASS=/bin/false"} // no one confirms
	must(t, agent.Start())
	t.Cleanup(func() { _, _, _ = agent.Process.Kill(), agent.Wait(), os.RemoveAll(dir) })
	t.Setenv("SSH_AUTH_SOCK", socket)
	for until := time.Now().Add(patience); ; time.Sleep(10 * time.Millisecond) {
		if c, err := net.Dial("unix", socket); err == nil {
			must(t, c.Close())
			break
		} else if time.Now().After(until) {
			t.Fatal(err)
		}
	}
	for _, key := range keys {
		tool(t, "ssh-add", key)
	}
}

// authorize lets a server accept only these keys.
func (s *sshd) authorize(t testing.TB, keys ...string) {
	t.Helper()
	var all string
	for _, key := range keys {
		all += read(t, key+".pub")
	}
	write(t, filepath.Join(s.dir, "authorized"), all, 0o644)
}

// logIn runs a command over a new connection.
func logIn(t *testing.T, node executor.Target) error {
	t.Helper()
	var out bytes.Buffer
	_, err := newExecutor(t).Exec(testContext(t), node, sh("echo in"), &out)
	if err == nil && out.String() != "in\n" {
		t.Errorf("the output is %q", &out)
	}
	return err
}

// likeSSH checks that alsbot gets in, or is refused with these words, and that ssh fares the same.
func likeSSH(t *testing.T, node executor.Target, want executor.Kind, words ...string) {
	t.Helper()
	if err := logIn(t, node); want == "" {
		must(t, err)
	} else {
		checkRefused(t, err, want, words...)
	}
	need(t, "ssh")
	host, port, _ := net.SplitHostPort(node.Addr)
	args := []string{"-F", "none", "-o", "BatchMode=yes", "-o", "StrictHostKeyChecking=yes", "-o", "GlobalKnownHostsFile=none",
		"-o", "UserKnownHostsFile=" + node.KnownHosts, "-o", "UpdateHostKeys=no", "-p", port, "-o", "IdentityFile=none"}
	if node.IdentityFile != "" {
		args = append(args[:len(args)-2], "-o", "IdentitiesOnly=yes", "-i", node.IdentityFile)
	}
	out, err := exec.Command("ssh", append(args, node.User+"@"+host, "true")...).CombinedOutput()
	if (err == nil) != (want == "") {
		t.Errorf("ssh differs: %v: %s", err, out)
	}
}

func TestOpenSSHAgent(t *testing.T) {
	s := startSSHD(t, "MaxAuthTries 3\n", "ecdsa", "ecdsa")
	key, rsa, locked, old := keygen(t, "ed25519"), keygen(t, "rsa"), keygen(t, "ecdsa"), keygen(t, "ecdsa")
	s.authorize(t, key, rsa, locked, old)
	with := func(file string) executor.Target {
		node := s.target()
		node.IdentityFile = file
		return node
	}
	t.Setenv("SSH_AUTH_SOCK", "")
	likeSSH(t, with(""), executor.Setup, "no identity_file is set, and there is no SSH agent", "set SSH_AUTH_SOCK")
	t.Setenv("SSH_AUTH_SOCK", filepath.Join(s.dir, "gone"))
	likeSSH(t, with(""), executor.Setup, "gone doesn't answer: no such file", "start the agent")
	likeSSH(t, with(key), "") // it needs no agent
	startAgent(t)
	likeSSH(t, with(""), executor.Setup, "has no keys", "`ssh-add KEY`")
	tool(t, "ssh-add", keygen(t, "ecdsa"))
	likeSSH(t, with(""), executor.Denied, "doesn't accept the keys of the SSH agent at", "authorized_keys")
	tool(t, "ssh-add", rsa)
	likeSSH(t, with(""), "")

	// A file chooses one of more keys than the server lets anyone try.
	startAgent(t, keygen(t, "ecdsa"), keygen(t, "ecdsa"), keygen(t, "ecdsa"), key, locked, old)
	likeSSH(t, with(""), executor.Denied, "before alsbot had tried all", "set identity_file")
	lock(t, locked)
	must(t, os.Remove(locked+".pub"))
	lock(t, old, "-m", "PEM")
	for _, file := range []string{key + ".pub", locked, old} {
		likeSSH(t, with(file), "")
	}
	must(t, os.Remove(old+".pub"))
	likeSSH(t, with(old), executor.Setup, "needs its public half", "ssh-keygen -y")

	startAgent(t, rsa)
	likeSSH(t, with(locked), executor.Setup, "it has a passphrase", "doesn't have this key", "`ssh-add "+locked+"`")
	tool(t, "ssh-add", "-c", key)
	likeSSH(t, with(key+".pub"), executor.Setup, "didn't sign", "ssh-add -c")
	t.Setenv("SSH_AUTH_SOCK", "")
	likeSSH(t, with(locked), executor.Setup, "it has a passphrase, and there is no SSH agent")
}

func TestOpenSSHUserCertificate(t *testing.T) {
	t.Setenv("SSH_AUTH_SOCK", "")
	authority := keygen(t, "ed25519")
	s := startSSHD(t, "TrustedUserCAKeys "+authority+".pub\n", "ecdsa", "ecdsa")
	node := s.target()
	for _, kind := range []string{"rsa", "ecdsa"} {
		node.IdentityFile = keygen(t, kind)
		sign(t, authority, node.IdentityFile, "-n", node.User)
		likeSSH(t, node, "")
	}
	key := node.IdentityFile
	sign(t, authority, key, "-n", "other")
	likeSSH(t, node, executor.Denied, `which is for "other"`, "check that the certificate is for "+node.User)
	sign(t, keygen(t, "ed25519"), key, "-n", node.User)
	likeSSH(t, node, executor.Denied, "TrustedUserCAKeys", "SHA256:")
	sign(t, authority, key, "-n", node.User, "-V", "+52w:+53w")
	likeSSH(t, node, executor.Denied, "isn't valid before")

	// One executor sees a certificate expire and takes the next one.
	x := newExecutor(t)
	sign(t, authority, key, "-n", node.User, "-V", longAgo)
	_, err := x.Exec(testContext(t), node, sh("true"), &bytes.Buffer{})
	checkRefused(t, err, executor.Denied, "expired at 2020-01-02 03:04 UTC", "put a new certificate in "+key+"-cert.pub")
	sign(t, authority, key, "-n", node.User, "-V", "-1h:+8h")
	_, err = x.Exec(testContext(t), node, sh("true"), &bytes.Buffer{})
	must(t, err)

	// The agent has the certificate, or it has the key and a newer certificate lies beside the locked file.
	startAgent(t, key)
	node.IdentityFile = ""
	likeSSH(t, node, "")
	sign(t, authority, key, "-n", node.User, "-V", longAgo)
	startAgent(t, key)
	likeSSH(t, node, executor.Denied, "expired at", "add it to the SSH agent")
	lock(t, key)
	sign(t, authority, key, "-n", node.User)
	node.IdentityFile = key
	likeSSH(t, node, "")
}

// A key that the node accepts works whatever lies beside it, and Login warns of that.
func TestOpenSSHKeyBesideUselessCertificate(t *testing.T) {
	t.Parallel()
	s := startSSHD(t, "MaxAuthTries 1\n", "ecdsa", "ecdsa")
	node, authority, other := s.target(), keygen(t, "ed25519"), keygen(t, "ecdsa")
	node.IdentityFile = keygen(t, "ecdsa")
	s.authorize(t, node.IdentityFile)
	sign(t, authority, other)
	sign(t, authority, node.IdentityFile, "-V", longAgo)
	file := node.IdentityFile + "-cert.pub"
	for want, text := range map[string]string{
		"expired at": read(t, file), "of another key": read(t, other+"-cert.pub"),
		"isn't a certificate": read(t, other+".pub"), "can't be read": "",
	} {
		write(t, file, text, 0o644)
		must(t, logIn(t, node))
		if l, err := node.Login(t.Context()); err != nil || !strings.Contains(fmt.Sprint(l.Warnings), want) {
			t.Errorf("%s: %+v, %v", want, l, err)
		}
	}
}

// Each bastion takes only its own key, and an error names the bastion at which it arose.
func TestOpenSSHTwoBastions(t *testing.T) {
	outer, inner, s := startSSHD(t, "", "ecdsa", "ed25519"), startSSHD(t, "", "rsa", "ecdsa"), startSSHD(t, "", "ecdsa", "ecdsa")
	startAgent(t, outer.identity)
	node := s.target()
	first, second := node.User+"@"+outer.addr, node.User+"@"+inner.addr
	node.Via = first + "," + second
	own := read(t, s.known)
	write(t, s.known, own+read(t, outer.known)+read(t, inner.known), 0o644)
	must(t, logIn(t, node.Through("", inner.identity)))
	if keys := executor.KnownKeys(node); len(keys) != 3 {
		t.Errorf("an approval binds %q", keys)
	}
	at := func(bastion string) string { return "node 1: via the bastion " + bastion + ": " }
	checkRefused(t, logIn(t, node), executor.Denied, at(first)+"connecting to "+outer.addr, s.identity)
	node = node.Through(outer.identity, inner.identity)
	checkRefused(t, logIn(t, node.Through(outer.identity)), executor.Denied, at(second)+"connecting to "+inner.addr, s.identity)
	checkRefused(t, logIn(t, node.Through(outer.identity, s.identity+"-none")), executor.Setup, at(second)+"reading identity_file")
	write(t, s.known, own+read(t, outer.known), 0o644)
	checkRefused(t, logIn(t, node), executor.HostKey, at(second), "its host key isn't in")
	node.Via = first + ",u@" + loopback.Free(t)
	checkRefused(t, logIn(t, node), executor.Unreachable, "via the bastion u@", "the bastion "+first+" can't connect to it")
}
