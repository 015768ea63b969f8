package backup_test

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/ops"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/ops/opstest"
)

// export runs a whole export as the engine would. kato writes the temporary
// archive. then is called after each other step.
func export(t *testing.T, shell []string, c model.Cluster, text string, kato func(temp string), then ...func(model.Step)) (model.Plan, model.Verdict) {
	t.Helper()
	req, err := grammar.Parse(text, ops.Operations)
	opstest.Must(t, err)
	op, _ := ops.Operations.Find(req.Operation)
	checks, err := op.Checks(req, c)
	opstest.Must(t, err)
	var rs model.Results
	for _, s := range checks {
		if s.Key == "ssh" { // there is nobody to reach
			rs = append(rs, model.Result{Key: s.Key, Step: s.Name, Node: s.Node, Output: []byte("bad=\n")})
			continue
		}
		rs = append(rs, opstest.RunScript(t, shell, s))
	}
	plan, err := op.Plan(req, c, rs)
	opstest.Must(t, err)
	if _, stopped := plan.Stopped(); stopped {
		return plan, model.Verdict{}
	}
	again, err := op.Plan(req, c, rs)
	opstest.Must(t, err)
	if plan.Digest() != again.Digest() {
		t.Error("the digest changes when nothing has changed")
	}
	failed := false
	for _, s := range plan.Steps {
		switch {
		case failed && !s.Always:
		case s.Argv[0] == "kato":
			kato(s.Argv[len(s.Argv)-1])
			rs = append(rs, model.Result{Key: s.Key, Step: s.Name, Node: s.Node})
		default:
			r := opstest.RunScript(t, shell, s.WithFigures(op, req, c, model.Plan{}, rs))
			rs = append(rs, r)
			failed = failed || !r.OK() && !s.Tolerate
			for _, do := range then {
				do(s)
			}
		}
	}
	for _, s := range plan.Verify {
		rs = append(rs, opstest.RunScript(t, shell, s))
	}
	return plan, op.Judge(req, c, plan, rs)
}

func TestExportReadBack(t *testing.T) {
	cases := exportCases(t)
	for name, shell := range opstest.Shells(t) {
		for _, tt := range cases {
			t.Run(name+"/"+tt.name, func(t *testing.T) {
				t.Parallel()
				tt.run(t, shell)
			})
		}
	}
}

// exportCase is an archive that kato may leave, and the verdict on it.
type exportCase struct {
	name    string
	left    []byte // what kato leaves; nil: nothing
	sizes   []int64
	verdict string
	why     string
}

func exportCases(t *testing.T) []exportCase {
	good := opstest.Tarball(t, 3)
	garbled := bytes.Clone(good)
	garbled[len(garbled)/2] ^= 0x10
	notTar := func() []byte {
		var b bytes.Buffer
		z := gzip.NewWriter(&b)
		_, _ = z.Write(bytes.Repeat([]byte("no tar\n"), 1000))
		_ = z.Close()
		return b.Bytes()
	}()
	bomb := func() []byte {
		var b bytes.Buffer
		z := gzip.NewWriter(&b)
		w := tar.NewWriter(z)
		zeros := make([]byte, 160<<20)
		opstest.Must(t, w.WriteHeader(&tar.Header{Name: "zeros", Typeflag: tar.TypeReg, Mode: 0o600, Size: int64(len(zeros))}))
		_, err := w.Write(zeros)
		opstest.Must(t, errors.Join(err, w.Close(), z.Close()))
		return b.Bytes()
	}()
	return []exportCase{
		{name: "verified", left: good, verdict: "verified"},
		{name: "verified beside earlier ones", left: good, sizes: []int64{int64(len(good)), 1, 1 << 40}, verdict: "verified"},
		{name: "no archive", verdict: "failed", why: "the export left no archive"},
		{name: "empty", left: []byte{}, verdict: "failed", why: "the archive is empty"},
		{name: "cut by a byte", left: good[:len(good)-1], verdict: "failed", why: "gzip failed to read"},
		{name: "cut in half", left: good[:len(good)/2], verdict: "failed", why: "gzip failed to read"},
		{name: "a bit flipped", left: garbled, verdict: "failed", why: "gzip failed to read"},
		{name: "no tar", left: notTar, verdict: "failed", why: "tar failed to read"},
		{name: "no file in it", left: opstest.Tarball(t, 0), verdict: "suspect", why: "number of files is 0"},
		{name: "a bomb", left: bomb, verdict: "suspect", why: "more than 200 times its size"},
		{name: "small", left: good, sizes: []int64{3 * int64(len(good)), 3 * int64(len(good)), 1}, verdict: "suspect", why: "size is "},
	}
}

func (tt exportCase) run(t *testing.T, shell []string) {
	dir := t.TempDir()
	target := filepath.Join(dir, "helion-backup.tgz")
	opstest.Must(t, os.WriteFile(target, []byte("the last good one"), 0o600))
	c := opstest.Cluster()
	c.History.Sizes = tt.sizes
	if len(tt.sizes) > 1 && tt.sizes[0] > 1<<39 {
		t.Fatal("the space check would stop it")
	}
	_, v := export(t, shell, c, "export cluster "+target, func(temp string) {
		if filepath.Dir(filepath.Dir(temp)) != dir || temp == target {
			t.Errorf("kato writes to %s", temp)
		}
		if tt.left != nil {
			opstest.Must(t, os.WriteFile(temp, tt.left, 0o600))
		}
	})
	if v.Archives[0].Verdict != tt.verdict || !strings.Contains(v.Summary, tt.why) || (v.Outcome == model.Succeeded) != (tt.verdict == "verified") {
		t.Fatalf("got %s %q: %s", v.Outcome, v.Archives[0].Verdict, v.Summary)
	}
	want, names := []byte("the last good one"), []string{"helion-backup.tgz"}
	switch tt.verdict {
	case "verified":
		want, names = tt.left, append(names, "helion-backup-before-"+c.Run+".tgz")
		if old, err := os.ReadFile(filepath.Join(dir, names[1])); err != nil || string(old) != "the last good one" || !strings.Contains(v.Summary, names[1]) {
			t.Errorf("a file without a record was lost: %q, %v, %s", old, err, v.Summary)
		}
		sum := sha256.Sum256(tt.left)
		if hexed := hex.EncodeToString(sum[:]); v.Archives[0].SHA256 != hexed || !strings.Contains(v.Report, hexed) || v.Archives[0].Path != target || v.Archives[0].Size != int64(len(tt.left)) || v.Data.Files != "3" {
			t.Errorf("archive %+v, %s files, report:\n%s", v.Archives[0], v.Data.Files, v.Report)
		}
	case "suspect":
		names = append(names, "helion-backup.suspect.tgz")
	}
	if got, err := os.ReadFile(target); err != nil || !bytes.Equal(got, want) {
		t.Errorf("the target has %d bytes, %v", len(got), err)
	}
	entries, err := os.ReadDir(dir)
	opstest.Must(t, err)
	if len(entries) != len(names) {
		t.Errorf("left behind: %v", entries)
	}
}

// Something else may replace the target while kato works.
func TestExportTargetChanges(t *testing.T) {
	good := opstest.Tarball(t, 1)
	for name, shell := range opstest.Shells(t) {
		for _, what := range []string{"directory", "symlink", "fifo"} {
			t.Run(name+"/"+what, func(t *testing.T) {
				t.Parallel()
				dir := t.TempDir()
				target := filepath.Join(dir, "b.tgz")
				_, v := export(t, shell, opstest.Cluster(), "export cluster "+target, func(temp string) {
					opstest.Must(t, os.WriteFile(temp, good, 0o600))
					plant(t, what, target)
				})
				if v.Outcome != model.Failed || !strings.Contains(v.Summary, "isn't a regular file") {
					t.Errorf("got %s: %s", v.Outcome, v.Summary)
				}
				if fi, err := os.Lstat(target); err != nil || fi.Mode().IsRegular() {
					t.Errorf("the target was replaced: %v, %v", fi, err)
				}
			})
		}
	}
}

// Whoever can write to the directory can plant a link where kato writes.
func TestExportThroughALink(t *testing.T) {
	for name, shell := range opstest.Shells(t) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			own := filepath.Join(t.TempDir(), "keys")
			_, v := export(t, shell, opstest.Cluster(), "export cluster "+filepath.Join(t.TempDir(), "b.tgz"), func(temp string) {
				opstest.Must(t, errors.Join(os.Symlink(own, temp), os.WriteFile(temp, opstest.Tarball(t, 1), 0o600)))
			})
			if v.Outcome != model.Failed || !strings.Contains(v.Summary, "kato may have overwritten "+own) {
				t.Errorf("got %s: %s", v.Outcome, v.Summary)
			}
		})
	}
}

// What comes to the target while kato works, such as the archive of another
// cluster, is not lost to an export that was to write where nothing stood.
func TestExportTargetIsTaken(t *testing.T) {
	good := opstest.Tarball(t, 1)
	for name, shell := range opstest.Shells(t) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			target := filepath.Join(t.TempDir(), "b.tgz")
			_, v := export(t, shell, opstest.Cluster(), "export cluster "+target, func(temp string) {
				opstest.Must(t, os.WriteFile(temp, good, 0o600))
				plant(t, "file", target)
			})
			if other, err := os.ReadFile(target); err != nil || string(other) != "x" {
				t.Errorf("the other file has %d bytes, %v", len(other), err)
			}
			kept := strings.TrimSuffix(target, ".tgz") + ".suspect.tgz"
			if got, err := os.ReadFile(kept); err != nil || !bytes.Equal(got, good) {
				t.Errorf("the archive has %d bytes, %v", len(got), err)
			}
			if v.Outcome != model.Failed || !strings.Contains(v.Summary, "FILE: another file has come there") || len(v.Archives) != 1 || v.Archives[0].Path != kept || v.Archives[0].Verdict != "suspect" {
				t.Errorf("got %s: %s %+v", v.Outcome, v.Summary, v.Archives)
			}
		})
	}
}

// A schedule's archive is replaced by the schedule's next one, and nothing else: not one that
// a person requested or that an import needs, not a file that came there while kato worked, nor
// one of another size. Each stays a backup under its new name.
func TestExportReplacesOnlyTheSchedulesOwn(t *testing.T) {
	good := opstest.Tarball(t, 1)
	nightly := backups.Archive{Run: "old", Operation: "export cluster", Node: "10.0.0.11", Size: 7, Verdict: "verified", Scheduled: true}
	requested, held, changed := nightly, nightly, nightly
	requested.Scheduled, held.Held, changed.Size = false, true, 8
	for name, shell := range opstest.Shells(t) {
		for _, tt := range []struct {
			name, then string // then is what stands there while kato works
			was        backups.Archive
			scheduled  bool
			files      int
			moved      string
		}{
			{"a schedule's by a schedule", "earlier", nightly, true, 1, ""},
			{"a schedule's by a person", "earlier", nightly, false, 2, "old"},
			{"a person's by a schedule", "earlier", requested, true, 2, "old"},
			{"a person's by a person", "earlier", requested, false, 2, "old"},
			{"needed by an import", "earlier", held, true, 2, "old"},
			{"changed during the export", "another one", nightly, true, 2, ""},
			{"not on record", "earlier", changed, true, 2, "old altered"},
			{"gone", "", requested, false, 1, "old missing"},
		} {
			t.Run(name+"/"+tt.name, func(t *testing.T) {
				t.Parallel()
				dir := t.TempDir()
				target := filepath.Join(dir, "b.tgz")
				stand := func(text string) (err error) {
					if text != "" {
						err = os.WriteFile(target, []byte(text), 0o600)
					}
					return err
				}
				opstest.Must(t, stand(tt.then[:min(len(tt.then), 7)]))
				c := opstest.Cluster()
				tt.was.Path, c.Scheduled = target, tt.scheduled
				c.History.Earlier = []backups.Archive{tt.was}
				_, v := export(t, shell, c, "export cluster "+target, func(temp string) {
					opstest.Must(t, errors.Join(os.WriteFile(temp, good, 0o600), stand(tt.then)))
				})
				left, err := filepath.Glob(dir + "/*")
				opstest.Must(t, err)
				if len(left) != tt.files || (v.Outcome == model.Succeeded) != (tt.then != "another one") {
					t.Errorf("got %s: %s; left %q", v.Outcome, v.Summary, left)
				}
				moved := ""
				for _, a := range v.Archives[1:] {
					if moved = a.Run; a.Seen != "" { // it is no longer what is on record
						moved += " " + a.Seen
						continue
					}
					if old, err := os.ReadFile(a.Path); err != nil || string(old) != "earlier" || !strings.Contains(v.Summary, a.Path) {
						t.Errorf("%s has %q, %v: %s", a.Path, old, err, v.Summary)
					}
				}
				if moved != tt.moved {
					t.Errorf("the archive of run %q has another path, not %q", moved, tt.moved)
				}
			})
		}
	}
}
