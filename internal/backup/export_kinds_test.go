package backup_test

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/ops/opstest"
	"alsbot/sim/sweep"
)

// holding returns a .tgz with a file for each path.
func holding(t *testing.T, paths ...string) []byte {
	t.Helper()
	var b bytes.Buffer
	z := gzip.NewWriter(&b)
	w := tar.NewWriter(z)
	for _, p := range paths {
		data := make([]byte, 3000)
		_, err := rand.Read(data)
		opstest.Must(t, err)
		opstest.Must(t, w.WriteHeader(&tar.Header{Name: p, Typeflag: tar.TypeReg, Mode: 0o600, Size: int64(len(data))}))
		_, err = w.Write(data)
		opstest.Must(t, err)
	}
	opstest.Must(t, errors.Join(w.Close(), z.Close()))
	return b.Bytes()
}

func packed(t *testing.T, data []byte) []byte {
	t.Helper()
	var b bytes.Buffer
	z := gzip.NewWriter(&b)
	_, err := z.Write(data)
	opstest.Must(t, errors.Join(err, z.Close()))
	return b.Bytes()
}

func tarIn(t *testing.T, archive []byte) []byte {
	t.Helper()
	z, err := gzip.NewReader(bytes.NewReader(archive))
	opstest.Must(t, err)
	data, err := io.ReadAll(z)
	opstest.Must(t, err)
	return data
}

// What can be read, and yet is not whole or has more behind its end, is no
// archive: it fails, and each kind says why.
func TestExportEndsOfArchives(t *testing.T) {
	good := holding(t, "export/main-db.sql", "export/mysql/a", "export/redis/b")
	whole := tarIn(t, good)
	end := len(whole) - 1024 // Go's tar ends with the two blocks
	join := func(parts ...[]byte) []byte { return bytes.Join(parts, nil) }
	for name, shell := range opstest.Shells(t) {
		for _, tt := range []struct {
			name, want string
			left       []byte
		}{
			{"whole", "", packed(t, whole)},
			{"zeros after the end", "", packed(t, join(whole, make([]byte, 9000)))},
			{"no zero block", "two blocks of zeros", packed(t, whole[:end])},
			{"ends between two members", "two blocks of zeros", packed(t, whole[:3584])},
			{"one zero block", "two blocks of zeros", packed(t, whole[:end+512])},
			{"a byte after the tar", "there is extra data after the end of the tar", packed(t, join(whole, []byte{1}))},
			{"a line break after the tar", "there is extra data after the end of the tar", packed(t, join(whole, []byte("\n")))},
			{"a tar after the tar", "there is extra data after the end of the tar", packed(t, join(whole, whole))},
			{"one zero block, and more", "there is extra data after the end of the tar", packed(t, join(whole[:end+512], whole))},
			{"bytes after the gzip", "there is extra data after the end of the gzip", join(good, []byte("more"))},
			{"zeros after the gzip", "there is extra data after the end of the gzip", join(good, make([]byte, 512))},
			{"a gzip after the gzip", "there is extra data after the end of the gzip", join(good, good)},
			{"an empty gzip after the gzip", "there is extra data after the end of the gzip", join(good, packed(t, nil))},
			{"a tar in two gzips", "there is extra data after the end of the gzip", join(packed(t, whole[:3000]), packed(t, whole[3000:]))},
		} {
			t.Run(name+"/"+tt.name, func(t *testing.T) {
				t.Parallel()
				dir := t.TempDir()
				_, v := export(t, shell, opstest.Cluster(), "export cluster "+dir+"/b.tgz", func(temp string) { opstest.Must(t, os.WriteFile(temp, tt.left, 0o600)) })
				if (v.Outcome == model.Succeeded) != (tt.want == "") || !strings.Contains(v.Summary, tt.want) {
					t.Errorf("got %s: %s", v.Outcome, v.Summary)
				}
				if left, err := os.ReadDir(dir); err != nil || (len(left) == 1) != (tt.want == "") {
					t.Errorf("left: %v, %v", left, err)
				}
				importRefuses(t, shell, filepath.Join(t.TempDir(), "b.tgz"), tt.left, tt.want)
			})
		}
	}
}

// importRefuses checks that an import refuses the archive for the same reason.
func importRefuses(t *testing.T, shell []string, file string, data []byte, want string) {
	t.Helper()
	opstest.Must(t, os.WriteFile(file, data, 0o600))
	req, op := opstest.Parse(t, "import cluster "+file)
	checks, err := op.Checks(req, opstest.Cluster())
	opstest.Must(t, err)
	plan, err := op.Plan(req, opstest.Cluster(), model.Results{opstest.RunScript(t, shell, checks[0])})
	opstest.Must(t, err)
	said := ""
	for _, f := range plan.Findings {
		said += f.Text + "\n"
	}
	if want != "" && !strings.Contains(said, want) || want == "" && strings.Contains(said, "is damaged") {
		t.Errorf("the import says %q", said)
	}
}

// earlier returns the record of an archive that is like one that has just been
// made.
func earlier(run string, like backups.Archive) backups.Archive {
	like.Run, like.Operation, like.Cluster, like.SHA256 = run, "export cluster", "prod", hex.EncodeToString(bytes.Repeat([]byte(run[:1]), 32))
	return like
}

// What is whole and not what it should be is kept as suspect, and says why.
func TestExportSuspects(t *testing.T) {
	parts := []string{"export/main-db.sql", "export/mysql/d1", "export/mysql/d2", "export/redis/b", "export-20261122/8f14e45f-ceea-467d-9b3c-1a2b3c4d5e6f.tgz"}
	now := []string{"./export/main-db.sql", "export/mysql/d9", "export/redis/b", "export-20261123/11111111-ceea-467d-9b3c-1a2b3c4d5e6f.tgz"}
	old := holding(t, parts...)
	first := func(t *testing.T, shell []string) backups.Archive {
		_, v := export(t, shell, opstest.Cluster(), "export cluster "+t.TempDir()+"/b.tgz", func(temp string) { opstest.Must(t, os.WriteFile(temp, old, 0o600)) })
		if v.Outcome != model.Succeeded || len(v.Archives[0].Members) != 4 || v.Archives[0].Mount == nil || v.Archives[0].Version != "3.4.2" {
			t.Fatalf("%s: %+v", v.Summary, v.Archives)
		}
		return v.Archives[0]
	}
	for name, shell := range opstest.Shells(t) {
		made := first(t, shell)
		for i, tt := range []struct {
			name, want string
			paths      []string // of the new archive; nil: the bytes of the last one
			change     func(c *model.Cluster, last *backups.Archive)
		}{
			{"the same kind", "", now, nil},
			{"the same bytes", "copy of: the archive of run first", nil, nil},
			{"the same bytes as a suspect one that is gone", "copy of: the archive of run first", nil, func(_ *model.Cluster, a *backups.Archive) { a.Verdict, a.Gone = "suspect", "removed by retention" }},
			{"another cluster's bytes", "copy of: an archive of another cluster", nil, func(c *model.Cluster, a *backups.Archive) { c.History.Elsewhere, a.SHA256 = []string{a.SHA256}, "" }},
			{"a service less", "missing parts: export/mysql", []string{now[0], now[2], now[3]}, nil},
			{"all of it elsewhere", "missing parts", []string{"other/x"}, nil},
			{"a service whose role is gone", "", []string{now[0], now[2], now[3]}, func(c *model.Cluster, _ *backups.Archive) {
				c.Nodes[1].Roles = []string{"base", "filesystem", "redis"}
			}},
			{"a service less, and so had an earlier one", "", []string{now[0], now[2], now[3]}, func(c *model.Cluster, a *backups.Archive) {
				other := earlier("zero", *a)
				other.Members = []string{"export*/*.tgz", "export/main-db.sql", "export/redis"}
				c.History.Earlier = append(c.History.Earlier, other)
			}},
			{"another node's", "", []string{"other/x"}, func(_ *model.Cluster, a *backups.Archive) { a.Node = "10.0.0.12" }},
			{"a suspect one does not count", "", []string{"other/x"}, func(_ *model.Cluster, a *backups.Archive) { a.Verdict = "suspect" }},
		} {
			if i > 1 && name != "sh" {
				break // the first two are all that scripts do; alsbot itself tells the others apart
			}
			t.Run(name+"/"+tt.name, func(t *testing.T) {
				t.Parallel()
				c, made, data := opstest.Cluster(), made, old
				c.Run, made.Path = "k3v9t3", t.TempDir()+"/b.tgz"
				opstest.Must(t, os.WriteFile(made.Path, old, 0o600))
				last := earlier("first", made)
				sum := sha256.Sum256(data)
				last.SHA256 = hex.EncodeToString(sum[:])
				if tt.change != nil {
					tt.change(&c, &last)
				}
				if tt.paths != nil {
					data = holding(t, tt.paths...)
				}
				c.History.Earlier = append(c.History.Earlier, last)
				_, v := export(t, shell, c, "export cluster "+made.Path, func(temp string) { opstest.Must(t, os.WriteFile(temp, data, 0o600)) })
				if (v.Outcome == model.Succeeded) != (tt.want == "") || !strings.Contains(v.Summary, tt.want) {
					t.Fatalf("got %s: %s", v.Outcome, v.Summary)
				}
				if tt.want == "" {
					return
				}
				suspect := strings.TrimSuffix(made.Path, ".tgz") + ".suspect.tgz"
				if v.Archives[0].Verdict != "suspect" || v.Archives[0].Path != suspect {
					t.Errorf("%+v", v.Archives)
				}
				if kept, err := os.ReadFile(suspect); err != nil || !bytes.Equal(kept, data) {
					t.Errorf("kept are %d bytes, %v", len(kept), err)
				}
			})
		}
	}
}

// A dump that is empty or nearly so isn't one. A key may always have been empty.
func TestExportOfNothingInAFile(t *testing.T) {
	packs := func(sizes map[string]int) []byte {
		var b bytes.Buffer
		w := tar.NewWriter(&b)
		for _, p := range slices.Sorted(maps.Keys(sizes)) {
			opstest.Must(t, w.WriteHeader(&tar.Header{Name: p, Typeflag: tar.TypeReg, Mode: 0o600, Size: int64(sizes[p])}))
			_, err := w.Write(make([]byte, sizes[p]))
			opstest.Must(t, err)
		}
		opstest.Must(t, w.Close())
		return packed(t, b.Bytes())
	}
	const dump, db, key, user = "export/mysql/d1.sql", "export/main-db.sql", "export/db-encryption-key", "export/filesystem/x/mysql/a.sql"
	for name, shell := range opstest.Shells(t) {
		for _, tt := range []struct {
			name, want string
			last, now  map[string]int // the size of each file
		}{
			{"all have data", "", nil, map[string]int{dump: 900, db: 900, key: 17, user: 0}},
			{"a dump of a service", "empty database dump: " + dump, nil, map[string]int{dump: 10, db: 900}},
			{"a dump of the controller", "empty database dump: " + db, nil, map[string]int{dump: 900, db: 0}},
			{"a key", "missing parts: “data in " + key + "”", map[string]int{db: 900, key: 17}, map[string]int{db: 901, key: 0}},
			{"no key", "missing parts: " + key + ".", map[string]int{db: 900, key: 17}, map[string]int{db: 901}},
			{"a key that was always empty", "", map[string]int{db: 900, key: 0}, map[string]int{db: 901, key: 0}},
		} {
			t.Run(name+"/"+tt.name, func(t *testing.T) {
				t.Parallel()
				c := opstest.Cluster()
				taking := func(sizes map[string]int) model.Verdict {
					_, v := export(t, shell, c, "export cluster "+t.TempDir()+"/b.tgz", func(temp string) { opstest.Must(t, os.WriteFile(temp, packs(sizes), 0o600)) })
					return v
				}
				if tt.last != nil {
					c.History.Earlier = []backups.Archive{earlier("first", taking(tt.last).Archives[0])}
				}
				if v := taking(tt.now); (v.Outcome == model.Succeeded) != (tt.want == "") || !strings.Contains(v.Summary, tt.want) {
					t.Errorf("%s: %s", v.Outcome, v.Summary)
				}
			})
		}
	}
}

// The first export of a new version of kato is compared with the last one of the old version. It is
// incomplete for as long as it lacks a part.
func TestExportAfterAnUpgradeLacksParts(t *testing.T) {
	c, whole, less := opstest.Cluster(), []string{"export/main-db.sql", "export/redis/b"}, []string{"export/redis/b"}
	for i, tt := range []struct {
		version, want string
		paths, lacks  []string
	}{
		{"3.2.1", "", whole, nil},
		{"3.4.2", "export/main-db.sql", less, whole[:1]},
		{"3.4.2", "export/main-db.sql", less, whole[:1]},
		{"3.4.2", "", whole, nil},
	} {
		c.Version = tt.version
		_, v := export(t, []string{"sh"}, c, "export cluster "+t.TempDir()+"/b.tgz", func(temp string) { opstest.Must(t, os.WriteFile(temp, holding(t, tt.paths...), 0o600)) })
		hasRightOutcome := (v.Outcome == model.Unconfirmed) == (tt.want != "")
		if !hasRightOutcome || !strings.Contains(v.Summary, tt.want) || !slices.Equal(v.Archives[0].Lacks, tt.lacks) {
			t.Errorf("%d: %s: %s %q", i, v.Outcome, v.Summary, v.Archives[0].Lacks)
		}
		c.History.Earlier = append([]backups.Archive{earlier(strconv.Itoa(i), v.Archives[0])}, c.History.Earlier...)
	}
}

// What kato says of its parts counts, whatever its status.
func TestExportSuspectBySaying(t *testing.T) {
	sweep.Slow(t)
	good := holding(t, "export/main-db.sql")
	for _, tt := range []struct {
		name, said, verdict, want string
		exit                      int
		cut                       bool
	}{
		{"all is well", "10.0.0.11: exporting mysql...   ok\nExport complete: x", "verified", "", 0, false},
		{"a part failed, status 0", "10.0.0.11: exporting mysql...              failed\n10.0.0.11: exporting redis... ok\n", "suspect", "exporting mysql... failed", 0, false},
		{"a part failed, status 1", "10.0.0.11: exporting mysql... failed\n", "suspect", "“10.0.0.11: exporting mysql... failed” (status 1)", 1, false},
		{"an error, status 0", "undefined method `read' for nil:NilClass (NoMethodError)\n", "suspect", "NoMethodError", 0, false},
		{"a file changed, status 1", "tar: /var/helion/x.log: file changed as we read it\n", "suspect", "file changed as we read it", 1, false},
		{"a file changed, status 0", "tar: /var/helion/x.log: file changed as we read it\n", "verified", "", 0, false},
		{"status 1 without a word", "Export complete: x\n", "failed", "ended with status 1", 1, false},
		{"an error, status 1", "Errno::EIO: Input/output error (Errno::EIO)\n", "failed", "status 1", 1, false},
		{"more than can be read", strings.Repeat("x\n", 10), "suspect", "the 1 MiB that alsbot reads", 0, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			dir := t.TempDir()
			opstest.Must(t, os.WriteFile(dir+"/b.tgz", []byte("the last good one"), 0o600))
			req, op := opstest.Parse(t, "export cluster "+dir+"/b.tgz")
			c := opstest.Cluster()
			checks, err := op.Checks(req, c)
			opstest.Must(t, err)
			plan, err := op.Plan(req, c, model.Results{opstest.RunScript(t, []string{"sh"}, checks[0]),
				{Key: "ssh", Node: "10.0.0.11", Output: []byte("bad=\n")}})
			opstest.Must(t, err)
			var rs model.Results
			bad := false
			for _, s := range plan.Steps {
				if s.Argv[0] == "kato" {
					opstest.Must(t, os.WriteFile(s.Argv[len(s.Argv)-1], good, 0o644))
					rs = append(rs, model.Result{Key: s.Key, Step: s.Name, Node: s.Node, Output: []byte(tt.said), Exit: tt.exit, Cut: tt.cut})
				} else if !bad || s.Always {
					r := opstest.RunScript(t, []string{"sh"}, s.WithFigures(op, req, c, model.Plan{}, rs))
					rs, bad = append(rs, r), bad || !r.OK()
				}
			}
			v := op.Judge(req, c, plan, rs)
			if v.Archives[0].Verdict != tt.verdict || !strings.Contains(v.Summary, tt.want) {
				t.Errorf("got %q: %s", v.Archives[0].Verdict, v.Summary)
			}
			if old, err := os.ReadFile(dir + "/b.tgz"); err != nil || (string(old) == "the last good one") == (tt.verdict == "verified") {
				t.Errorf("the target has %d bytes, %v", len(old), err)
			}
			if left, err := os.ReadDir(dir); err != nil || len(left) != map[string]int{"verified": 2, "suspect": 2, "failed": 1}[tt.verdict] {
				t.Errorf("left: %v, %v", left, err)
			}
		})
	}
}

// An archive is its owner's only, while kato writes it and afterwards.
func TestExportIsPrivate(t *testing.T) {
	for name, shell := range opstest.Shells(t) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			_, v := export(t, shell, opstest.Cluster(), "export cluster "+dir+"/b.tgz", func(temp string) {
				opstest.Must(t, os.WriteFile(temp, holding(t, "export/x"), 0o600))
				opstest.Must(t, os.Chmod(temp, 0o644)) // kato leaves its archive readable by everybody.
				opstest.Must(t, os.WriteFile(temp+".part", nil, 0o600))
				if private, err := os.Stat(filepath.Dir(temp)); err != nil || private.Mode().Perm() != 0o700 {
					t.Errorf("kato writes into %v, %v", private, err)
				}
			})
			info, err := os.Stat(dir + "/b.tgz")
			if v.Outcome != model.Succeeded || err != nil || info.Mode().Perm() != 0o600 || strings.Contains(v.Summary, "Others") {
				t.Errorf("%s: %v, %v", v.Summary, info, err)
			}
			if left, err := os.ReadDir(dir); err != nil || len(left) != 1 {
				t.Errorf("left: %v, %v", left, err)
			}
		})
	}
}

// Where a filesystem keeps no modes, the report warns.
func TestExportWithoutModes(t *testing.T) {
	dir := t.TempDir()
	req, op := opstest.Parse(t, "export cluster "+dir+"/b.tgz")
	c := opstest.Cluster()
	checks, err := op.Checks(req, c)
	opstest.Must(t, err)
	plan, err := op.Plan(req, c, model.Results{opstest.RunScript(t, []string{"sh"}, checks[0])})
	opstest.Must(t, err)
	var rs model.Results
	for _, s := range plan.Steps {
		r := model.Result{Key: s.Key, Step: s.Name, Node: s.Node}
		switch s.Argv[0] {
		case "kato":
			opstest.Must(t, os.WriteFile(s.Argv[len(s.Argv)-1], holding(t, "export/x"), 0o600))
		default:
			r = opstest.RunScript(t, []string{"sh"}, s.WithFigures(op, req, c, model.Plan{}, rs))
			r.Output = []byte(strings.NewReplacer("mode=drwx------", "mode=drwxrwxrwx", "mode=-rw-------", "mode=-rwxrwxrwx").Replace(string(r.Output)))
		}
		rs = append(rs, r)
	}
	if v := op.Judge(req, c, plan, rs); v.Outcome != model.Succeeded || !strings.Contains(v.Summary, "its mode is drwxrwxrwx") || !strings.Contains(v.Next.Text, "file_mode=0600") {
		t.Errorf("%s: %s %s", v.Outcome, v.Summary, v.Next.Text)
	}
}

// An archive over backup.max_size isn't even read.
func TestExportTooLarge(t *testing.T) {
	for name, shell := range opstest.Shells(t) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			c := opstest.Cluster()
			c.MaxSize = 3 << 30
			_, v := export(t, shell, c, "export cluster "+dir+"/b.tgz", func(temp string) {
				opstest.Must(t, os.WriteFile(temp, holding(t, "export/x"), 0o600))
				opstest.Must(t, os.Truncate(temp, 3<<30+1))
			})
			if v.Outcome != model.Failed || !strings.Contains(v.Summary, "larger than backup.max_size") {
				t.Errorf("%s: %s", v.Outcome, v.Summary)
			}
			if left, err := os.ReadDir(dir); err != nil || len(left) != 0 {
				t.Errorf("left: %v, %v", left, err)
			}
		})
	}
}

// Another node with the same filesystem may write to the archive after it was read back.
func TestExportIsSwapped(t *testing.T) {
	good := opstest.Tarball(t, 1)
	for name, shell := range opstest.Shells(t) {
		for _, what := range []string{"touched", "overwritten"} {
			t.Run(name+"/"+what, func(t *testing.T) {
				t.Parallel()
				target, temp := filepath.Join(t.TempDir(), "b.tgz"), ""
				_, v := export(t, shell, opstest.Cluster(), "export cluster "+target, func(file string) {
					temp = file
					opstest.Must(t, os.WriteFile(temp, good, 0o600))
				}, func(s model.Step) {
					switch {
					case s.Key != "settle":
					case what == "touched":
						opstest.Must(t, os.Chtimes(temp, time.Now(), time.Now().Add(time.Hour)))
					default:
						opstest.Must(t, os.WriteFile(temp, bytes.Repeat([]byte("x"), len(good)), 0o600))
					}
				})
				if what == "touched" {
					if v.Outcome != model.Succeeded {
						t.Errorf("got %s: %s", v.Outcome, v.Summary)
					}
					return
				}
				if _, err := os.Stat(target); err == nil || v.Outcome != model.Failed || !strings.Contains(v.Summary, "“the archive changed after it was read back”") {
					t.Errorf("%v, %s: %s", err, v.Outcome, v.Summary)
				}
			})
		}
	}
}
