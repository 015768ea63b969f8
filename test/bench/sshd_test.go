//go:build full

package bench_test

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"
)

// realSSH has the keys for any number of OpenSSH's sshd.
type realSSH struct{ dir, identity, known string }

func newRealSSH(b *testing.B) realSSH {
	b.Helper()
	dir, err := os.MkdirTemp("/var/tmp", "alsbot-bench-")
	must(b, err)
	b.Cleanup(func() { _ = os.RemoveAll(dir) })
	r := realSSH{dir: dir, identity: filepath.Join(dir, "id"), known: filepath.Join(dir, "known_hosts")}
	for _, key := range []string{r.identity, filepath.Join(dir, "host")} {
		must(b, exec.Command("ssh-keygen", "-q", "-t", "ecdsa", "-N", "", "-f", key).Run())
	}
	return r
}

// serve starts an sshd with more variables in its environment, and waits until it listens.
func (r realSSH) serve(b *testing.B, addr string, env ...string) {
	b.Helper()
	host, port, _ := net.SplitHostPort(addr)
	hostKey, err := os.ReadFile(filepath.Join(r.dir, "host.pub"))
	must(b, err)
	known, _ := os.ReadFile(r.known) // The first sshd finds none.
	must(b, os.WriteFile(r.known, fmt.Appendf(known, "[%s]:%s %s", host, port, hostKey), 0o600))
	must(b, os.MkdirAll("/run/sshd", 0o755))
	pid := filepath.Join(r.dir, host+".pid")
	sshd := exec.Command("/usr/sbin/sshd", "-D", "-e", "-f", os.DevNull, "-h", filepath.Join(r.dir, "host"))
	for _, option := range []string{"ListenAddress " + addr, "PidFile " + pid, "UsePAM no", "StrictModes no", "PermitRootLogin yes",
		"AuthenticationMethods publickey", "AuthorizedKeysFile " + r.identity + ".pub", "Subsystem sftp internal-sftp"} {
		sshd.Args = append(sshd.Args, "-o", option)
	}
	sshd.Env = append(os.Environ(), env...)
	keepRunning(b, sshd, pid)
}

// keepRunning starts a program that runs until the benchmark's end, and waits for the file that it makes when it is ready.
func keepRunning(b *testing.B, cmd *exec.Cmd, ready string) {
	b.Helper()
	var said []byte
	gone := make(chan struct{})
	log, err := os.Create(ready + ".log")
	must(b, err)
	cmd.Stderr = log
	must(b, cmd.Start())
	must(b, log.Close())
	go func() {
		defer close(gone)
		_ = cmd.Wait() // cmd.ProcessState says how it ended
		said, _ = os.ReadFile(log.Name())
	}()
	b.Cleanup(func() { end(cmd, gone) })
	for limit := time.After(patience); ; {
		if _, err := os.Stat(ready); err == nil {
			return
		}
		select {
		case <-gone:
			b.Fatalf("%s ended at once: %v\n%s", cmd, cmd.ProcessState, said)
		case <-limit:
			b.Fatalf("%s is not ready after %v", cmd, patience)
		case <-time.After(2 * time.Millisecond):
		}
	}
}

// becomeCore makes an sshd the core of the next alsbot that starts. Its kato knows only its version and this list of nodes.
func (r realSSH) becomeCore(b *testing.B, addr, user, nodes string) {
	b.Helper()
	kato := filepath.Join(r.dir, "kato")
	script := "#!/bin/sh\ncase $1 in version) echo 3.4.2 ;; node) echo '" + nodes + "' ;; *) exit 1 ;; esac\n"
	must(b, os.WriteFile(kato, []byte(script), 0o755))
	for key, value := range map[string]string{"CORE": addr, "USER": user, "IDENTITY_FILE": r.identity, "KNOWN_HOSTS": r.known, "KATO": kato,
		"RUNS_DIR": r.dir + "/runs"} {
		b.Setenv("ALSBOT_CLUSTERS__0__"+key, value)
	}
}

// dial returns an x/crypto/ssh connection, made as alsbot makes it.
func dial(b *testing.B, addr, user, identity string) *ssh.Client {
	b.Helper()
	pem, err := os.ReadFile(identity)
	must(b, err)
	signer, err := ssh.ParsePrivateKey(pem)
	must(b, err)
	client, err := ssh.Dial("tcp", addr, &ssh.ClientConfig{
		User: user, Auth: []ssh.AuthMethod{ssh.PublicKeys(signer)}, HostKeyCallback: ssh.InsecureIgnoreHostKey(),
	})
	must(b, err)
	b.Cleanup(func() { _ = client.Close() })
	return client
}

// onEach runs a command on all connections at once.
func onEach(b *testing.B, clients []*ssh.Client, command string) {
	var wg sync.WaitGroup
	for _, client := range clients {
		wg.Go(func() {
			session, err := client.NewSession()
			if err == nil {
				_, err = session.Output(command)
			}
			if err != nil {
				b.Errorf("%s: %v", command, err)
			}
		})
	}
	wg.Wait()
}
