package jobs_test

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"alsbot/internal/config"
	"alsbot/internal/model/backups"
	"alsbot/internal/runs"
	"alsbot/sim/enginetest"
	"alsbot/sim/node"
	"alsbot/sim/sweep"
)

// kept starts a vault with one archive that is fetched, and returns its record
// and bytes.
func kept(t *testing.T, size int64, more ...string) (*enginetest.Vault, runs.Backup, []byte) {
	t.Helper()
	v := enginetest.NewVault(t, config.Keep{})
	if size > 0 {
		if err := v.Cluster.Update(func(s *node.State) { s.ExportSize = size }); err != nil {
			t.Fatal(err)
		}
	}
	b := v.Export("export cluster")
	v.Fetching(append([]string{v.Dir}, more...)...)
	v.Until(v.Run("U0ANN", "backups fetch "+b.Run), runs.Succeeded)
	return v, v.Archive(b.Run), v.Read(b.Path)
}

// alone checks that a file is all that stands in its directory, with this
// content and mode 0600.
func alone(t *testing.T, file string, want []byte) {
	t.Helper()
	got, err := os.ReadFile(file)
	if err != nil || !bytes.Equal(got, want) {
		t.Fatalf("%s has %d bytes of %d: %v", file, len(got), len(want), err)
	}
	if info, err := os.Stat(file); err != nil || info.Mode() != 0o600 {
		t.Errorf("%v, %v", info, err)
	}
	if entries, err := os.ReadDir(filepath.Dir(file)); err != nil || len(entries) != 1 {
		t.Errorf("beside it: %v, %v", entries, err)
	}
}

// place makes a directory for an archive on a node.
func place(v *enginetest.Vault, ip string) string {
	v.T.Helper()
	dir := v.Cluster.Path(ip, "/mnt/put")
	if err := os.MkdirAll(dir, 0o755); err != nil {
		v.T.Fatal(err)
	}
	return dir
}

// put has a backup put to another node, which needs approval.
func put(v *enginetest.Vault, text string) string {
	v.T.Helper()
	id := v.Run("U0ANN", text)
	v.Until(id, runs.Awaiting)
	if ans := v.Press("U0BOB", id, true); ans.Bad {
		v.T.Fatalf("%+v", ans)
	}
	return id
}

// The archive has gone from its node, connections break, and the engine is
// restarted while it comes back.
func TestPutOverBreaks(t *testing.T) {
	sweep.Nightly(t)
	t.Parallel()
	v, b, whole := kept(t, 24<<20)
	if err := os.Remove(b.Path); err != nil {
		t.Fatal(err)
	}
	dir := place(v, "10.0.0.12")
	id := put(v, "backups put "+b.Run+" --node 10.0.0.12 --to "+dir+"/back.tgz")
	part := filepath.Join(dir, ".alsbot-"+id, "archive.tgz")
	for _, at := range []int64{1, 8 << 20} {
		grown(v, part, at)
		v.Cluster.Cut("10.0.0.12")
	}
	grown(v, part, 16<<20)
	v.Restart()
	v.Until(id, runs.Succeeded)
	alone(t, dir+"/back.tgz", whole)
	r := v.Until(v.Run("U0ANN", "backups put "+b.Run+" --node 10.0.0.12 --to "+dir+"/back.tgz"), runs.Succeeded)
	if r.Plan.Nothing == "" {
		t.Errorf("again: %+v", r.Plan)
	}
}

// A copy that has changed is on record as altered, and the next one is taken;
// without another, nothing is left on the node.
func TestPutOfChangedCopies(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	second := t.TempDir()
	v, b, whole := kept(t, 0, second)
	if err := os.Remove(b.Path); err != nil {
		t.Fatal(err)
	}
	dir := place(v, "10.0.0.12")
	command := "backups put " + b.Run + " --node 10.0.0.12 --to " + dir
	wrong := bytes.Clone(whole)
	wrong[7] ^= 1
	v.Write(filepath.Base(b.Copies[0].Place), wrong)
	v.Until(put(v, command+"/one.tgz"), runs.Succeeded)
	alone(t, dir+"/one.tgz", whole)
	now := v.Archive(b.Run)
	states := map[string]string{}
	for _, c := range now.Copies {
		states[c.Place] = c.Seen
	}
	if states[b.Copies[0].Place] != backups.Altered || states[b.Copies[1].Place] != "" {
		t.Errorf("on record: %+v", now.Copies)
	}
	if err := os.Truncate(b.Copies[1].Place, 100); err != nil {
		t.Fatal(err)
	}
	r := v.Until(put(v, command+"/two.tgz"), runs.Failed)
	if !strings.Contains(r.Verdict.Summary, b.Copies[1].Place+" is altered") {
		t.Errorf("it says: %s", r.Verdict.Summary)
	}
	alone(t, dir+"/one.tgz", whole)
	r = v.Until(v.Run("U0ANN", command+"/two.tgz"), runs.Failed)
	if !strings.Contains(r.Trouble, "no usable copy of backup "+b.Run+" is left") {
		t.Errorf("it says: %s", r.Trouble)
	}
}

// Without a copy, the archive comes from the node that made it.
func TestPutFromAnotherNode(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	v := enginetest.NewVault(t, config.Keep{})
	b := v.Export("export cluster")
	dir := place(v, "10.0.0.12")
	v.Until(put(v, "backups put "+b.Run+" --node 10.0.0.12 --to "+dir+"/back.tgz"), runs.Succeeded)
	alone(t, dir+"/back.tgz", v.Read(b.Path))
}
