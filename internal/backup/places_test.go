package backup_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"alsbot/internal/backup"
	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/ops"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/ops/opstest"
)

func listing(t *testing.T, c model.Cluster, output string) model.Verdict {
	t.Helper()
	op, _ := ops.Operations.Find("backups")
	req := model.Request{Operation: "backups"}
	plan, err := op.Plan(req, c, nil)
	opstest.Must(t, err)
	var rs model.Results
	for _, s := range plan.Steps {
		rs = append(rs, model.Result{Key: s.Key, Node: s.Node, Output: []byte(output)})
	}
	return op.Judge(req, c, plan, rs)
}

// A backup is listed while it is somewhere, in lines that Slack does not break.
func TestBackupsLists(t *testing.T) {
	t.Parallel()
	now := opstest.ArchiveWithCopies("k3v9t2aaaa", opstest.Today, opstest.CopyDir, "s3://bucket/als")
	replaced := opstest.ArchiveWithCopies("k3v9t2bbbb", opstest.Yesterday, opstest.CopyDir, "s3://bucket/als")
	replaced.Gone = "replaced by that of run k3v9t2aaaa"
	replaced.Copies[0].Seen, replaced.Copies[0].SeenAt = backups.Sound, opstest.Today
	replaced.Copies[1].Away = opstest.Today
	damaged := opstest.ArchiveWithCopies("k3v9t2cccc", opstest.Yesterday.Add(-24*time.Hour), opstest.CopyDir)
	damaged.Copies[0].Seen, damaged.Copies[0].SeenAt = backups.Damaged, opstest.Today
	only := opstest.ArchiveWithCopies("k3v9t2dddd", opstest.Yesterday.Add(-48*time.Hour), "s3://bucket/als")
	only.Gone = "removed by retention"
	gone := opstest.ArchiveWithCopies("k3v9t2eeee", opstest.Yesterday)
	gone.Gone = "removed by retention"
	c := opstest.ClusterWithBackups("/mnt/nas", now, replaced, damaged, only, gone)
	c.History.Backup = &now
	v := listing(t, c, fmt.Sprintf("dir=/mnt/nas\nf0=%d\nf1=missing\n", now.Size))
	lines := strings.Split(v.Report, "\n")
	for i, want := range []string{
		"ID AGE SIZE VERDICT PROOF PLACES FILE",
		"k3v9t2aaaa 9 h 1.0 GiB verified read 2026-11-23 node, host, s3 helion-export-prod-20261123T030000Z.tgz",
		"k3v9t2bbbb 33 h 1.0 GiB verified read 2026-11-23 host, s3? helion-export-prod-20261122T030000Z.tgz",
		"k3v9t2cccc 2 days 1.0 GiB missing listed NONE helion-export-prod-20261121T030000Z.tgz",
		"k3v9t2dddd 3 days 1.0 GiB verified listed s3 helion-export-prod-20261120T030000Z.tgz",
	} {
		got := strings.Join(strings.Fields(lines[i]), " ")
		if got != want || len(lines[i]) > 120 {
			t.Errorf("line %d, %d characters: %s\nwant %s", i, len(lines[i]), got, want)
		}
	}
	for _, want := range []string{
		"host: " + opstest.CopyDir + "\n", "s3: s3://bucket/als\n", "node: /mnt/nas on 10.0.0.11\n", "k3v9t2cccc: missing at node, found at",
		"k3v9t2cccc: damaged at host, found at", "k3v9t2bbbb: s3 has been unreachable since", "k3v9t2aaaa  the last verified, daily\n",
	} {
		if !strings.Contains(v.Report, want) {
			t.Errorf("%q is not in\n%s", want, v.Report)
		}
	}
	if strings.Contains(v.Report, "k3v9t2eeee") || !v.Concern || !strings.HasPrefix(v.Summary, "The last good backup") {
		t.Errorf("concern %t: %s\n%s", v.Concern, v.Summary, v.Report)
	}
}

// Each request reads the copy that is meant, or says why there is none.
func TestBackupsVerifyChooses(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name, text, want string
		change           func(a *backups.Archive)
	}{
		{"on its node", "abc", "10.0.0.11", nil},
		{"the latest", "latest", "10.0.0.11", nil},
		{"at node", "latest --copy node", "10.0.0.11", nil},
		{"at host", "abc --copy host", "/one/abc.tgz", nil},
		{"at the second host", "abc --copy host-2", "/two/abc.tgz", nil},
		{"at s3", "abc --copy s3", "s3://bucket/abc.tgz", nil},
		{"replaced", "latest", "/one/abc.tgz", func(a *backups.Archive) { a.Gone = "replaced" }},
		{"damaged on its node", "latest", "/one/abc.tgz", func(a *backups.Archive) { a.Seen = backups.Damaged }},
		{"a damaged copy", "latest", "/two/abc.tgz", func(a *backups.Archive) { a.Gone, a.Copies[0].Seen = "replaced", backups.Damaged }},
		{"a place that is away", "latest", "/two/abc.tgz", func(a *backups.Archive) { a.Gone, a.Copies[0].Away = "replaced", opstest.Today }},
		{"no copy", "abc", "no longer on its node", func(a *backups.Archive) { a.Gone, a.Copies = "replaced", nil }},
		{"gone from its node", "abc --copy node", "no longer on its node", func(a *backups.Archive) { a.Gone = "replaced" }},
		{"not there", "abc --copy s3", "backup abc has no copy at `s3`. It is at: node, host.", func(a *backups.Archive) { a.Copies = a.Copies[:1] }},
		{"an unknown place", "abc --copy moon", "backup abc has no copy at `moon`. It is at: node, host, host-2, s3.", nil},
		{"no such ID", "xyz", "@prod has no archive with the ID xyz", nil},
		{"none verified", "latest", "@prod has no verified backup of the whole cluster yet", func(a *backups.Archive) { a.Verdict = "suspect" }},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			a := opstest.ArchiveWithCopies("abc", opstest.Today, "/one", "/two", "s3://bucket")
			if tt.change != nil {
				tt.change(&a)
			}
			c := opstest.ClusterWithBackups("/mnt/nas", a)
			c.CopyTo = []model.CopyLocation{{Dir: "/one"}, {Dir: "/two/"}, {Dir: "s3://bucket"}}
			if a.Good() {
				c.History.Backup = &a
			}
			req, err := grammar.Parse("backups verify "+tt.text, ops.Operations)
			opstest.Must(t, err)
			op, _ := ops.Operations.Find(req.Operation)
			plan, err := op.Plan(req, c, nil)
			got := fmt.Sprint(err)
			if err == nil {
				if got = plan.Steps[0].Node; got == model.Here {
					got = plan.Steps[0].Copy.Place
				}
			}
			if !strings.Contains(got, tt.want) {
				t.Errorf("got %s, not %s", got, tt.want)
			}
		})
	}
}

// What a reading of a copy finds is on record, and is news once.
func TestBackupsVerifyNews(t *testing.T) {
	t.Parallel()
	sum := strings.Repeat("ab", 32)
	a := opstest.ArchiveWithCopies("abc", opstest.Today, opstest.CopyDir)
	for _, tt := range []struct {
		output, summary, seen string
		away, news            bool
	}{
		{"tar=0\nsha256=" + sum + "\nstate=read", "Intact: ", backups.Sound, false, false},
		{"why=no route\nstate=unreachable", "Unreachable: ", backups.Sound, true, true},
		{"why=no route\nstate=unreachable", "Unreachable: ", backups.Sound, true, false},
		{"tar=0\nsha256=" + sum + "\nstate=read", "Intact again: ", backups.Sound, false, true},
		{"why=cut\nstate=damaged", "Damaged: ", backups.Damaged, false, true},
		{"why=cut\nstate=damaged", "Damaged: ", backups.Damaged, false, false},
		{"why=\nstate=missing", "Gone: ", backups.Missing, false, true},
		{"tar=0\nsha256=00\nstate=read", "Altered: ", backups.Altered, false, true},
		{"tar=0\nsha256=" + sum + "\nstate=read", "Intact again: ", backups.Sound, false, true},
		{"tar=0\nsha256=" + sum + "\nstate=read", "Intact: ", backups.Sound, false, false},
	} {
		c := opstest.ClusterWithBackups("/mnt/nas", a)
		req, err := grammar.Parse("backups verify abc --copy host", ops.Operations)
		opstest.Must(t, err)
		op, _ := ops.Operations.Find(req.Operation)
		plan, err := op.Plan(req, c, nil)
		opstest.Must(t, err)
		res := plan.Steps[0].Result()
		res.Output = []byte(tt.output + "\n")
		v := op.Judge(req, c, plan, model.Results{res})
		if !strings.HasPrefix(v.Summary, tt.summary) || v.ShouldNotify != tt.news || (v.Outcome == model.Succeeded) != strings.HasPrefix(tt.summary, "Intact") {
			t.Errorf("%s: %s, news %t: %s", tt.output, v.Outcome, v.ShouldNotify, v.Summary)
		}
		a = a.With(v.Archives[0])
		if one := a.Copies[0]; len(a.Copies) != 1 || a.Seen != "" || one.Seen != tt.seen || one.Away.IsZero() == tt.away || one.SHA256 != sum {
			t.Errorf("%s: on record %+v", tt.output, a)
		}
	}
	if a = a.With(backups.Archive{Copies: []backups.Copy{{Place: "/removed/abc.tgz", Seen: backups.Sound}}}); len(a.Copies) != 1 {
		t.Errorf("a copy that was removed while it was read has returned: %+v", a.Copies)
	}
}

// Whether the last verified backup is there is said only if the look could tell.
func TestABackupThatCannotBeSeen(t *testing.T) {
	t.Parallel()
	last := opstest.ArchiveWithCopies("k3v9t2aaaa", opstest.Today)
	last.Mount = &backups.Mount{Point: "/mnt/nas", Source: "nas:/backup", Type: "nfs"}
	both := opstest.ArchiveWithCopies("k3v9t2aaaa", opstest.Today, opstest.CopyDir)
	for _, tt := range []struct {
		name, output, want string
		last               backups.Archive
	}{
		{"not mounted", "dir=/mnt/nas\np0=/\nf0=missing\n", "but alsbot can't see it now: /mnt/nas/helion-export-prod-20261123T030000Z.tgz on 10.0.0.11 can't be reached.", last},
		{"no answer", "", "but alsbot can't see it now: /mnt/nas/helion-export-prod-20261123T030000Z.tgz on 10.0.0.11 can't be reached.", last},
		{"a copy is elsewhere", "", "is 9 h old (run k3v9t2aaaa).", both},
		{"it is there", fmt.Sprintf("dir=/mnt/nas\nf0=%d\n", last.Size), "is 9 h old (run k3v9t2aaaa).", last},
	} {
		c := opstest.ClusterWithBackups("/mnt/nas", tt.last)
		c.History.Backup = &tt.last
		v := listing(t, c, tt.output)
		if !strings.Contains(v.Summary, tt.want) || (v.Data.Unseen == "") == strings.HasPrefix(tt.want, "but") {
			t.Errorf("%s: %s; %q", tt.name, v.Summary, v.Data.Unseen)
		}
	}
}

// What replaces a damaged backup has the same data: another node's has not.
func TestWhatReplacesADamagedBackup(t *testing.T) {
	t.Parallel()
	for want, change := range map[string]func(a *backups.Archive){
		"type `export cluster @prod`": func(*backups.Archive) {},
		"type `retry abc`":            func(a *backups.Archive) { a.Operation, a.Node = "export node", "10.0.0.13" },
		"type `retry run1`":           func(a *backups.Archive) { a.Operation, a.File, a.Of = "db dump", "dump", "run1" },
	} {
		a := opstest.ArchiveWithCopies("abc", opstest.Today)
		change(&a)
		_, v := opstest.RunWithOutputs(t, opstest.ClusterWithBackups("/mnt/nas", a), "backups verify abc",
			opstest.Outputs{"archive-again": opstest.Success("state=missing")})
		if !strings.Contains(v.Next.Text, want) {
			t.Errorf("want %q: %s %q", want, v.Summary, v.Next.Text)
		}
	}
}

// A backup that only one place has is seen once that place has answered, although the request's own
// checks hadn't asked it.
func TestABackupThatWasFoundIsSeen(t *testing.T) {
	t.Parallel()
	last := opstest.ArchiveWithCopies("new", time.Date(2026, 11, 23, 3, 0, 0, 0, time.UTC))
	c := opstest.ClusterWithBackups("/mnt/nas", last)
	c.History.Backup = &last
	c, _ = backup.WithReadings(model.Request{}, c, nil)
	var rs model.Results
	for _, s := range archives.BackupProbes(c) {
		rs = append(rs, model.Result{Key: s.Key, Node: s.Node, Output: []byte("dir=/mnt/nas\nf0=1073741824\n")})
	}
	c, _ = archives.FindBackup(c, rs, nil)
	if b := c.History.Backup; b == nil || b.Unseen() != "" {
		t.Errorf("it is %+v", b)
	}
}
