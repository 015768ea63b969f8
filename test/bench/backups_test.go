//go:build full

package bench_test

import (
	"archive/tar"
	"compress/gzip"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/store"
)

// large is the size of the backup that is copied.
const large = 256 * mib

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
			b.Setenv("ALSBOT_CLUSTERS__0__BACKUP__ENCRYPT", strconv.FormatBool(key != ""))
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
		beside := f.backups.add("a copy of 256 MiB, with its checksum and on disk", speed, fetched)
		beside("`scp` alone", large/n.time(b, "scp", "-q", "-O", n.remote(), dir+"/scp.tgz"), goal{})
		beside("`sftp` alone", large/n.time(b, "sftp", "-q", n.remote(), dir+"/sftp.tgz"), goal{})
		f.backups.add("… encrypted", speed, sealed)("not encrypted", fetched, goal{})
		f.sizes.add("more memory for a copy of 256 MiB", size, max(grew, sealedGrew))("the limit", 100*mib, goal{most: 1})
		must(b, os.RemoveAll(dir))
	}
}

// realNode is a node behind OpenSSH's sshd, with a large archive.
type realNode struct {
	realSSH
	addr, archive string
	size          int64
	sum           string
}

func newRealNode(b *testing.B) *realNode {
	b.Helper()
	n := &realNode{realSSH: newRealSSH(b), addr: freeAddr(b)}
	n.archive = filepath.Join(n.dir, "big.tgz")
	n.serve(b, n.addr)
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
			a.Path, a.Node, a.Size, a.SHA256, a.Files = n.archive, model.Core, n.size, n.sum, "1"
			return a, a.Run == run
		})
	}))
	must(b, st.Close())
	n.becomeCore(b, n.addr, "root", "127.0.0.1 base primary controller")
}

func (n *realNode) remote() string { return "root@" + strings.Split(n.addr, ":")[0] + ":" + n.archive }

// time returns how long scp or sftp takes for the archive.
func (n *realNode) time(b *testing.B, tool string, args ...string) float64 {
	b.Helper()
	_, port, _ := net.SplitHostPort(n.addr)
	return timeOf(b, exec.Command(tool, append([]string{"-F", "none", "-i", n.identity, "-o", "UserKnownHostsFile=" + n.known, "-P", port}, args...)...))
}
