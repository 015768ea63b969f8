package backup_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"alsbot/internal/backup"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/ops"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/ops/opstest"
)

func garble(t *testing.T, file string) {
	t.Helper()
	data, err := os.ReadFile(file)
	opstest.Must(t, err)
	data[len(data)/2] ^= 0x10
	opstest.Must(t, os.WriteFile(file, data, 0o600))
}

func TestBackupsVerify(t *testing.T) {
	for name, shell := range opstest.Shells(t) {
		for _, tt := range []struct {
			name, seen, want string
			change           func(t *testing.T, file string)
		}{
			{"sound", backups.Sound, "Intact: ", func(*testing.T, string) {}},
			{"gone", backups.Missing, "Gone: ", func(t *testing.T, file string) { opstest.Must(t, os.Remove(file)) }},
			{"a bit flipped", backups.Damaged, "Damaged: ", garble},
			{"cut", backups.Damaged, "Damaged: ", func(t *testing.T, file string) { opstest.Must(t, os.Truncate(file, 100)) }},
			{"another archive", backups.Altered, "Altered: ", func(t *testing.T, file string) { opstest.Must(t, os.WriteFile(file, opstest.Tarball(t, 2), 0o600)) }},
			{"a directory", backups.Altered, "isn't a regular file", func(t *testing.T, file string) { opstest.Must(t, os.Remove(file)); plant(t, "directory", file) }},
			{"a fifo", backups.Altered, "isn't a regular file", func(t *testing.T, file string) { opstest.Must(t, os.Remove(file)); plant(t, "fifo", file) }},
		} {
			t.Run(name+"/"+tt.name, func(t *testing.T) {
				t.Parallel()
				a := opstest.WriteArchive(t, t.TempDir(), "abc", opstest.Today)
				tt.change(t, a.Path)
				_, v := perform(t, shell, opstest.ClusterWithBackups(filepath.Dir(a.Path), a), "backups verify abc")
				if len(v.Archives) != 1 || v.Archives[0].Run != "abc" || v.Archives[0].Seen != tt.seen || !strings.Contains(v.Summary, tt.want) || (v.Outcome == model.Succeeded) != (tt.seen == backups.Sound) {
					t.Errorf("got %s %+v: %s", v.Outcome, v.Archives, v.Summary)
				}
			})
		}
	}
}

// perform runs a command whose steps are all scripts, from its words to its
// verdict.
func perform(t *testing.T, shell []string, c model.Cluster, text string) (model.Plan, model.Verdict) {
	t.Helper()
	return between(t, shell, c, text, func() {})
}

func TestBackupsPrune(t *testing.T) {
	for name, shell := range opstest.Shells(t) {
		for _, tt := range []struct {
			name   string
			goes   bool
			want   string
			change func(t *testing.T, c *model.Cluster, old, last string) // between the plan and the removal
		}{
			{"what is as it was", true, "Removed 1 archive", nil},
			{"gone meanwhile", true, "Removed 0 archives, 0 B. Already gone: 1 archive.", func(t *testing.T, _ *model.Cluster, old, _ string) { opstest.Must(t, os.Remove(old)) }},
			{"a bit flipped", false, "it has changed since it was made", func(t *testing.T, _ *model.Cluster, old, _ string) { garble(t, old) }},
			{"a symbolic link", false, "it has changed since it was made", func(t *testing.T, _ *model.Cluster, old, _ string) {
				opstest.Must(t, os.Rename(old, old+".away"))
				opstest.Must(t, os.Symlink(old+".away", old))
			}},
			{"the last one has gone", false, "which has to stay, is not as it was", func(t *testing.T, _ *model.Cluster, _, last string) { opstest.Must(t, os.Remove(last)) }},
			{"a bit of the last one flipped", false, "which has to stay, is not as it was", func(t *testing.T, _ *model.Cluster, _, last string) { garble(t, last) }},
			{"the last one was cut", false, "which has to stay, is not as it was", func(t *testing.T, _ *model.Cluster, _, last string) { opstest.Must(t, os.Truncate(last, 3)) }},
		} {
			t.Run(name+"/"+tt.name, func(t *testing.T) {
				t.Parallel()
				dir := t.TempDir()
				c := opstest.ClusterWithBackups(dir, opstest.WriteArchive(t, dir, "old", opstest.Yesterday),
					opstest.WriteArchive(t, dir, "last", opstest.Today))
				old, last := c.History.Archives[0].Path, c.History.Archives[1].Path
				plan, v := between(t, shell, c, "backups prune", func() {
					if tt.change != nil {
						tt.change(t, &c, old, last)
					}
				})
				if len(plan.Steps) != 1 || strings.Contains(fmt.Sprint(plan.Facts), "last.tgz") {
					t.Fatalf("the plan: %+v", plan)
				}
				_, err := os.Lstat(old)
				if os.IsNotExist(err) != tt.goes || !strings.Contains(v.Summary+v.Report, tt.want) || (v.Outcome == model.Succeeded) != tt.goes {
					t.Errorf("the old one: %v; %s: %s\n%s", err, v.Outcome, v.Summary, v.Report)
				}
				if gone := len(v.Archives) == 1 && v.Archives[0].Run == "old" && v.Archives[0].Gone != ""; gone != (tt.goes && tt.name != "gone meanwhile") {
					t.Errorf("news: %+v", v.Archives)
				}
				if _, err := os.Lstat(last); err != nil && !strings.HasPrefix(tt.name, "the last") {
					t.Errorf("the last verified one: %v", err)
				}
			})
		}
	}
}

// Who overwrites each new archive after its night keeps the newest one as it was.
func TestBackupsPruneReadsTheOneBeforeToo(t *testing.T) {
	dir := t.TempDir()
	c := opstest.ClusterWithBackups(dir, opstest.WriteArchive(t, dir, "old", opstest.Today.AddDate(0, 0, -2)),
		opstest.WriteArchive(t, dir, "before", opstest.Yesterday), opstest.WriteArchive(t, dir, "last", opstest.Today))
	c.Keep = backups.Keep{Last: 2}
	garble(t, c.History.Archives[1].Path)
	_, v := perform(t, []string{"/bin/sh"}, c, "backups prune")
	if _, err := os.Stat(c.History.Archives[0].Path); err != nil || v.Outcome != model.Failed || len(v.Archives) != 1 || v.Archives[0].Run != "before" || v.Archives[0].Seen != backups.Altered {
		t.Errorf("%v, %s: %s %+v", err, v.Outcome, v.Summary, v.Archives)
	}
}

// A file that a schedule named goes like any other, and nothing older goes if
// it has to stay and has changed.
func TestBackupsPruneScheduled(t *testing.T) {
	fixed := func(t *testing.T, a backups.Archive, scheduled bool) backups.Archive {
		t.Helper()
		to := filepath.Join(filepath.Dir(a.Path), "helion-backup.tgz")
		opstest.Must(t, os.Rename(a.Path, to))
		a.Path, a.Scheduled = to, scheduled
		return a
	}
	for name, shell := range opstest.Shells(t) {
		for _, tt := range []struct {
			name                   string
			last, scheduled, spoil bool // whether the last one has the fixed name, a schedule gave it, and the last one changes after the plan
			goes                   bool
		}{
			{"the old one has the name", false, true, false, true},
			{"a person gave it", false, false, false, false},
			{"the last one has the name", true, true, false, true},
			{"and was replaced since", true, true, true, false},
		} {
			t.Run(name+"/"+tt.name, func(t *testing.T) {
				t.Parallel()
				dir := t.TempDir()
				old, last := opstest.WriteArchive(t, dir, "old", opstest.Yesterday), opstest.WriteArchive(t, dir, "last", opstest.Today)
				old.Scheduled, last.Scheduled = true, true
				if tt.last {
					last = fixed(t, last, tt.scheduled)
				} else {
					old = fixed(t, old, tt.scheduled)
				}
				between(t, shell, opstest.ClusterWithBackups(dir, old, last), "backups prune", func() {
					if tt.spoil {
						opstest.Must(t, os.WriteFile(last.Path, []byte("another"), 0o600))
					}
				})
				if _, err := os.Lstat(old.Path); os.IsNotExist(err) != tt.goes {
					t.Errorf("the old one: %v", err)
				}
				if _, err := os.Lstat(last.Path); err != nil {
					t.Error(err)
				}
			})
		}
	}
}

// A server's directory that is not mounted any more has lost no archive.
func TestBackupsPruneUnmounted(t *testing.T) {
	for name, shell := range opstest.Shells(t) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := filepath.Join(t.TempDir(), "nas")
			opstest.Must(t, os.Mkdir(dir, 0o700))
			c := opstest.ClusterWithBackups(dir, opstest.WriteArchive(t, dir, "old", opstest.Yesterday),
				opstest.WriteArchive(t, dir, "last", opstest.Today))
			_, v := between(t, shell, c, "backups prune", func() {
				opstest.Must(t, os.Rename(dir, dir+".away"))
				opstest.Must(t, os.Mkdir(dir, 0o700))
			})
			if v.Outcome != model.Failed || len(v.Archives) > 0 || !strings.Contains(v.Report, "is not as it was") {
				t.Errorf("%s: %s %+v\n%s", v.Outcome, v.Summary, v.Archives, v.Report)
			}
		})
	}
}

// between is like perform, and calls meanwhile after the plan was made.
func between(t *testing.T, shell []string, c model.Cluster, text string, meanwhile func()) (model.Plan, model.Verdict) {
	t.Helper()
	req, err := grammar.Parse(text, ops.Operations)
	opstest.Must(t, err)
	op, _ := ops.Operations.Find(req.Operation)
	var checks []model.Step
	if op.Checks != nil {
		checks, err = op.Checks(req, c)
		opstest.Must(t, err)
	}
	var rs model.Results
	for _, s := range checks {
		rs = append(rs, opstest.RunScript(t, shell, s))
	}
	plan, err := op.Plan(req, c, rs)
	opstest.Must(t, err)
	if plan.Nothing != "" {
		return plan, model.Verdict{}
	}
	meanwhile()
	for _, s := range append(append([]model.Step{}, plan.Steps...), plan.Verify...) {
		rs = append(rs, opstest.RunScript(t, shell, s))
	}
	return plan, op.Judge(req, c, plan, rs)
}

// An archive outside the backup directory stays, even if the directory changed
// after the plan was made.
func TestBackupsPruneElsewhere(t *testing.T) {
	for name, shell := range opstest.Shells(t) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir, other, link := t.TempDir(), t.TempDir(), filepath.Join(t.TempDir(), "link")
			c := opstest.ClusterWithBackups(dir, opstest.WriteArchive(t, other, "old", opstest.Yesterday),
				opstest.WriteArchive(t, dir, "last", opstest.Today))
			if plan, _ := perform(t, shell, c, "backups prune"); plan.Nothing == "" || len(plan.Steps) > 0 {
				t.Errorf("it removes: %+v", plan.Steps)
			}
			c.History.Archives[1] = opstest.WriteArchive(t, other, "last", opstest.Today)
			opstest.Must(t, os.Symlink(other, link))
			c.BackupDir = link
			_, v := between(t, shell, c, "backups prune", func() {
				opstest.Must(t, os.Remove(link))
				opstest.Must(t, os.Symlink(dir, link))
			})
			if _, err := os.Stat(c.History.Archives[0].Path); err != nil || v.Outcome != model.Failed || !strings.Contains(v.Report, "isn't in the backup directory") {
				t.Errorf("%v; %s: %s\n%s", err, v.Outcome, v.Summary, v.Report)
			}
			opstest.Must(t, os.Remove(link))
			opstest.Must(t, os.Symlink(other, link))
			if _, v = perform(t, shell, c, "backups prune"); v.Outcome != model.Succeeded {
				t.Errorf("%s: %s\n%s", v.Outcome, v.Summary, v.Report)
			}
		})
	}
}

// Nothing is removed from a node that does not answer, and its archives do not
// replace those of other nodes.
func TestBackupsPruneUnknown(t *testing.T) {
	dir := t.TempDir()
	c := opstest.ClusterWithBackups(dir, opstest.WriteArchive(t, dir, "old", opstest.Yesterday),
		opstest.WriteArchive(t, dir, "last", opstest.Today))
	c.History.Archives[1].Node = "10.0.0.12"
	op, _ := ops.Operations.Find("backups prune")
	steps, err := op.Checks(model.Request{Operation: "backups prune"}, c)
	opstest.Must(t, err)
	var rs model.Results
	for _, s := range steps {
		if s.Node == "10.0.0.12" {
			rs = append(rs, model.Result{Key: s.Key, Step: s.Name, Node: s.Node, Trouble: "unreachable"})
			continue
		}
		rs = append(rs, opstest.RunScript(t, []string{"/bin/sh"}, s))
	}
	plan, err := op.Plan(model.Request{Operation: "backups prune"}, c, rs)
	opstest.Must(t, err)
	if plan.Nothing == "" || len(plan.Steps) > 0 {
		t.Errorf("it removes: %+v", plan.Steps)
	}
}

func TestBackupsSend(t *testing.T) {
	for name, shell := range opstest.Shells(t) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a := opstest.WriteArchive(t, t.TempDir(), "abc", opstest.Today)
			data, err := os.ReadFile(a.Path)
			opstest.Must(t, err)
			c := opstest.ClusterWithBackups(filepath.Dir(a.Path), a)
			c.CopyTo = []model.CopyLocation{{Dir: "/var/backups", Free: 1 << 40}}
			op, _ := ops.Operations.Find("backups fetch")
			req := model.Request{Operation: "backups fetch", Args: []string{"abc"}}
			checks, err := op.Checks(req, c)
			opstest.Must(t, err)
			plan, err := op.Plan(req, c, model.Results{opstest.RunScript(t, shell, checks[0])})
			opstest.Must(t, err)
			step := plan.Steps[0]
			send := func(from int) model.Result {
				s := step
				s.Argv = append(append([]string{}, s.Argv...), fmt.Sprint(from))
				return opstest.RunScript(t, shell, s)
			}
			for _, from := range []int{1, 2, len(data) / 2, len(data), len(data) + 1} {
				if r := send(from); !r.OK() || string(r.Output) != string(data[from-1:]) {
					t.Errorf("from byte %d: status %d, %d bytes of %d", from, r.Exit, len(r.Output), len(data)-from+1)
				}
			}
			opstest.Must(t, os.Truncate(a.Path, 10))
			if r := send(1); r.Exit != 45 || len(r.Output) > 0 {
				t.Errorf("a cut archive: %+v", r)
			}
			opstest.Must(t, os.Remove(a.Path))
			if r := send(1); r.Exit != 44 || len(r.Output) > 0 {
				t.Errorf("no archive: %+v", r)
			}
			opstest.Must(t, os.Symlink("/etc/passwd", a.Path))
			if r := send(1); r.Exit != 45 || len(r.Output) > 0 {
				t.Errorf("a link: %+v", r)
			}
		})
	}
}

// These findings stop a fetch before it begins.
func TestBackupsFetchStops(t *testing.T) {
	a := opstest.WriteArchive(t, t.TempDir(), "abc", opstest.Today)
	for _, tt := range []struct {
		name, want string
		change     func(c *model.Cluster)
	}{
		{"not configured", "the config sets no place for copies", func(c *model.Cluster) { c.CopyTo = nil }},
		{"no room", "is free in /var/backups on the alsbot host", func(c *model.Cluster) { c.CopyTo[0].Free = backup.ReservedSpace }},
		{"another size", "isn't the archive that run abc made", func(c *model.Cluster) { c.History.Archives[0].Size++ }},
		{"no such archive", "@prod has no archive with the ID abc", func(c *model.Cluster) { c.History.Archives = nil }},
		{"the disk is away", "nothing is mounted at /var/backups on the alsbot host now", func(c *model.Cluster) {
			c.History.Archives[0].Copies = []backups.Copy{{Place: "/var/backups/a.tgz", Mounted: true}}
		}},
		{"the disk hangs", "the disk of /var/backups on the alsbot host doesn't answer", func(c *model.Cluster) { c.CopyTo[0].Silent = true }},
		{"removed", "removed by retention", func(c *model.Cluster) { c.History.Archives[0].Gone = "removed by retention" }},
		{"an early version's", "an early version of alsbot", func(c *model.Cluster) { c.History.Archives[0].Node = "" }},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := opstest.ClusterWithBackups(filepath.Dir(a.Path), a)
			c.CopyTo = []model.CopyLocation{{Dir: "/var/backups", Free: 1 << 40}}
			tt.change(&c)
			op, _ := ops.Operations.Find("backups fetch")
			req := model.Request{Operation: "backups fetch", Args: []string{"abc"}}
			var said string
			checks, err := op.Checks(req, c)
			if err == nil {
				var plan model.Plan
				plan, err = op.Plan(req, c, model.Results{opstest.RunScript(t, []string{"/bin/sh"}, checks[0])})
				if f, stopped := plan.Stopped(); stopped && len(plan.Steps) == 0 {
					said = f.Text
				}
			}
			if err != nil {
				said = err.Error()
			}
			if !strings.Contains(said, tt.want) {
				t.Errorf("it says %q", said)
			}
		})
	}
	c := opstest.ClusterWithBackups(filepath.Dir(a.Path), a)
	c.CopyTo = []model.CopyLocation{{Dir: "/var/backups", Free: backup.ReservedSpace,
		Parts: map[string]int64{filepath.Base(a.Path): a.Size}}}
	plan, _ := fetchPlan(t, c)
	if len(plan.Findings) > 0 {
		t.Errorf("what has come already needs no room: %+v", plan.Findings)
	}
	op, _ := ops.Operations.Find("backups fetch")
	v := op.Judge(model.Request{Operation: op.Name, Args: []string{"abc"}}, c, plan, model.Results{{Key: plan.Steps[0].Key, Node: a.Node, Output: []byte("sha256=" + a.SHA256 + "\npoint=/var\nstate=saved\n")}})
	if len(v.Archives) != 1 || v.Archives[0].Copies[0].Point != "/var" {
		t.Errorf("it doesn't know that the copy is on a mount: %+v", v)
	}

	// A run that was cancelled has no result for its later steps.
	v = op.Judge(model.Request{Operation: op.Name, Args: []string{"abc"}}, c, plan, nil)
	if v.Outcome != model.Failed || !strings.Contains(v.Summary, "before this copy began") {
		t.Errorf("a copy that hasn't begun has the verdict %+v", v)
	}
}

func fetchPlan(t *testing.T, c model.Cluster) (model.Plan, error) {
	t.Helper()
	op, _ := ops.Operations.Find("backups fetch")
	req := model.Request{Operation: "backups fetch", Args: []string{"abc"}}
	checks, err := op.Checks(req, c)
	opstest.Must(t, err)
	return op.Plan(req, c, model.Results{opstest.RunScript(t, []string{"/bin/sh"}, checks[0])})
}
