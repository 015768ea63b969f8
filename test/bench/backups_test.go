package bench_test

import (
	"archive/tar"
	"compress/gzip"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"alsbot/als"
	"alsbot/runs"
	"alsbot/store"
)

// backups measures a backup on its way from a node, through a
// real sshd, beside scp and sftp.
func backups(b *testing.B, f *figures) {
	n := newRealNode(b)
	h := furnish(b, f.bin, "socket", nil)
	h.start()
	export, _ := h.run("export cluster")
	h.stop()
	n.adopt(b, h, export.ID)
	for range rounds() {
		dir := b.TempDir()
		run := func(to, key string) (rate, grew float64) {
			must(b, os.MkdirAll(filepath.Join(dir, to), 0o700))
			b.Setenv("ALSBOT_CLUSTERS__0__BACKUP__FETCH", filepath.Join(dir, to))
			b.Setenv("ALSBOT_CLUSTERS__0__BACKUP__AGE_RECIPIENTS", key)
			syscall.Sync() // nobody waits for what another has written
			h.start()
			defer h.stop()
			r, grew := h.run("backups fetch " + export.ID)
			return large / r.Ended.Sub(r.Started).Seconds(), grew
		}
		const someone = "age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p" // of age's documentation
		fetched, grew := run("plain", "")
		sealed, sealedGrew := run("sealed", someone)
		beside := f.add("256 MiB backup fetched, summed and on disk", speed, fetched)
		beside("`scp` alone", large/n.time(b, "scp", "-q", "-O", n.remote(), dir+"/scp.tgz"), goal{least: 1})
		beside("`sftp` alone", large/n.time(b, "sftp", "-q", n.remote(), dir+"/sftp.tgz"), goal{})
		f.add("… encrypted", speed, sealed)("not encrypted", fetched, goal{})
		f.add("… memory for either", size, max(grew, sealedGrew))("bound", 100*mib, goal{most: 1})
		must(b, os.RemoveAll(dir))
	}
}

// realNode is a node behind OpenSSH's sshd, with a large archive.
type realNode struct {
	dir, addr, identity, known, archive string
	size                                int64
	sum                                 string
}

func newRealNode(b *testing.B) *realNode {
	b.Helper()
	dir, err := os.MkdirTemp("/var/tmp", "alsbot-bench-")
	must(b, err)
	b.Cleanup(func() { _ = os.RemoveAll(dir) })
	n := &realNode{dir: dir, addr: freeAddr(b), identity: filepath.Join(dir, "id"), known: filepath.Join(dir, "known_hosts"), archive: filepath.Join(dir, "big.tgz")}
	for _, key := range []string{n.identity, filepath.Join(dir, "host")} {
		must(b, exec.Command("ssh-keygen", "-q", "-t", "ecdsa", "-N", "", "-f", key).Run())
	}
	host, port, _ := net.SplitHostPort(n.addr)
	hostKey, err := os.ReadFile(filepath.Join(dir, "host.pub"))
	must(b, err)
	must(b, os.WriteFile(n.known, []byte("["+host+"]:"+port+" "+string(hostKey)), 0o600))
	conf := filepath.Join(dir, "sshd_config")
	must(b, os.WriteFile(conf, []byte(fmt.Sprintf("ListenAddress %s\nPort %s\nPidFile none\nUsePAM no\nStrictModes no\nPermitRootLogin yes\nHostKey %s/host\nAuthorizedKeysFile %s/id.pub\nSubsystem sftp internal-sftp\n",
		host, port, dir, dir)), 0o600))
	must(b, os.MkdirAll("/run/sshd", 0o755))
	sshd := exec.Command("/usr/sbin/sshd", "-D", "-e", "-f", conf)
	must(b, sshd.Start())
	b.Cleanup(func() { _ = sshd.Process.Kill(); _ = sshd.Wait() })
	n.fill(b)
	return n
}

// fill writes the archive. It doesn't compress: the tools would be measured.
func (n *realNode) fill(b *testing.B) {
	b.Helper()
	out, err := os.Create(n.archive)
	must(b, err)
	sum := sha256.New()
	z, err := gzip.NewWriterLevel(io.MultiWriter(out, sum), gzip.NoCompression)
	must(b, err)
	t := tar.NewWriter(z)
	must(b, t.WriteHeader(&tar.Header{Name: "export/main.sql", Mode: 0o600, Size: large, Typeflag: tar.TypeReg}))
	_, err = io.CopyN(t, rand.Reader, large)
	must(b, err)
	must(b, t.Close())
	must(b, z.Close())
	must(b, out.Close())
	info, err := os.Stat(n.archive)
	must(b, err)
	n.size, n.sum = info.Size(), hex.EncodeToString(sum.Sum(nil))
}

// adopt makes the archive that of a run, and the node the cluster's core.
func (n *realNode) adopt(b *testing.B, h *house, run string) {
	b.Helper()
	st := h.store()
	must(b, st.Update(b.Context(), func(tx store.Tx) error {
		return runs.UpdateBackups(tx, "prod", func(a runs.Backup) (runs.Backup, bool) {
			a.Path, a.Node, a.Size, a.SHA256, a.Files = n.archive, als.Core, n.size, n.sum, "1"
			return a, a.Run == run
		})
	}))
	must(b, st.Close())
	kato := filepath.Join(n.dir, "kato")
	must(b, os.WriteFile(kato, []byte("#!/bin/sh\ncase $1 in version) echo 3.4.2 ;; node) echo '127.0.0.1 base primary controller' ;; *) exit 1 ;; esac\n"), 0o755))
	for key, value := range map[string]string{"CORE": n.addr, "USER": "root", "IDENTITY_FILE": n.identity, "KNOWN_HOSTS": n.known, "KATO": kato, "RUNS_DIR": n.dir + "/runs"} {
		b.Setenv("ALSBOT_CLUSTERS__0__"+key, value)
	}
}

func (n *realNode) remote() string { return "root@" + strings.Split(n.addr, ":")[0] + ":" + n.archive }

// time returns how long scp or sftp takes for the archive.
func (n *realNode) time(b *testing.B, tool string, args ...string) float64 {
	b.Helper()
	_, port, _ := net.SplitHostPort(n.addr)
	return timeOf(b, exec.Command(tool, append([]string{"-F", "none", "-i", n.identity, "-o", "UserKnownHostsFile=" + n.known, "-P", port}, args...)...))
}
