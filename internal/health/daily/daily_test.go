package daily_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/health/daily"
	"alsbot/internal/health/report"
	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
)

var eight = time.Date(2026, 11, 15, 8, 0, 0, 0, time.UTC)

// read returns a cluster whose roles, patches and maintenance mode the report has read at a time. What isn't set is good.
func read(c daily.Day, at time.Time) daily.Day {
	c.Roles, c.Patches = cmp.Or(c.Roles, &model.RoleCount{}), cmp.Or(c.Patches, &model.PatchCount{})
	all := &report.LastRead{At: at, Data: model.Data{Roles: c.Roles, Patches: c.Patches, Maintenance: cmp.Or(c.Maintenance, "off")}}
	c.Contact.At, c.Cluster.Roles, c.Cluster.Patches, c.Mode = at, all, all, all
	return c
}

// fortnight returns the daily reports of two weeks: a nightly backup that grows a
// little, and what tell changes on a day.
func fortnight(tell map[int]func(n *daily.Report, c *daily.Day)) []daily.Report {
	var nights []daily.Report
	var kept []backups.Archive
	for day := 1; day <= 14; day++ {
		to := eight.AddDate(0, 0, day)
		c := daily.Day{Name: "prod", Met: eight, Limit: 26 * time.Hour, Roles: &model.RoleCount{}, Patches: &model.PatchCount{},
			Maintenance: "off"}
		n := daily.Report{From: to.AddDate(0, 0, -1), To: to, Slots: daily.Slots{Came: 1, Ran: 1}, Audit: "7:abc"}
		made := backups.Archive{Run: fmt.Sprintf("run%d", day), Operation: "export cluster", Verdict: "verified", Path: "/a.tgz",
			Size: int64(1000+day) << 20, Begun: to.Add(-5 * time.Hour), At: to.Add(-5*time.Hour + 10*time.Minute)}
		c.Newest = &made
		if change := tell[day]; change != nil {
			change(&n, &c)
		}
		if c.Newest != nil && c.Newest.Verdict == "verified" {
			kept = append(kept, *c.Newest)
		}
		if c.Exports = append([]backups.Archive{}, kept...); len(kept) > 0 {
			c.Backup = &kept[len(kept)-1]
		}
		n.Clusters = []daily.Day{read(c, to)}
		nights = append(nights, n)
	}
	return nights
}

// The title says whether something has happened, and the report says what.
func TestAFortnightOfReports(t *testing.T) {
	t.Parallel()
	const needed, unplanned = "1 cluster needs you\n⚠️ @prod: ", "not everything ran as planned"
	said := map[int][]string{
		3:  {needed + "backup failed at 03:10 [run run3]\nBackup: last good one 29 h old\n"},
		5:  {unplanned, "⚠️ 1 scheduled run didn't start"},
		9:  {needed + "its last backup has 100 MiB, and 1005 MiB are usual [backups @prod]\nBackup: verified at 03:00\n"},
		12: {"nothing needs you\n• @prod: maintenance mode is on"},
		13: {unplanned, "⚠️ 1 run failed. 2 runs not confirmed"},
		14: {unplanned, "⚠️ 1 scheduled run didn't start [schedule run nightly]\nThis report is 3 h late"},
	}
	nights := fortnight(map[int]func(*daily.Report, *daily.Day){
		3:  func(_ *daily.Report, c *daily.Day) { c.Newest.Verdict = "failed" },
		5:  func(n *daily.Report, _ *daily.Day) { n.Slots = daily.Slots{Came: 1, Missed: 1} },
		9:  func(_ *daily.Report, c *daily.Day) { c.Newest.Size = 100 << 20 },
		12: func(_ *daily.Report, c *daily.Day) { c.Maintenance = "on" },
		13: func(n *daily.Report, _ *daily.Day) {
			n.Runs = []report.Run{{State: "lost"}, {State: "failed"}, {State: "unconfirmed"}}
		},
		14: func(n *daily.Report, _ *daily.Day) {
			n.Late = 3 * time.Hour
			n.Slots = daily.Slots{Came: 1, Missed: 1, Misses: []string{"nightly"}}
		},
	})
	for i, n := range nights {
		parts, wrong := said[i+1]
		if !wrong {
			parts = []string{"all is well\n✅ @prod\n"}
		}
		v, text := n.Verdict(), message(n)
		lacks := slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(text, part) })
		needsSomebody := wrong && !strings.Contains(parts[0], "nothing needs you")
		if lacks || v.Concern != needsSomebody || (len(v.Charts) > 0) != (i+1 == 9) {
			t.Errorf("day %d: %q, concern %t, %d charts, not %q", i+1, text, v.Concern, len(v.Charts), parts)
		}
	}
}

// A cluster without a backup isn't fine, not even on its first day.
func TestNoBackupYet(t *testing.T) {
	t.Parallel()
	n := daily.Report{To: eight, Clusters: []daily.Day{{Name: "new", Met: eight}}}
	if v := n.Verdict(); v.Lines[1].Text != "@new: no backup" || !v.Concern || v.Next.Offers[0] != "export cluster @new" {
		t.Errorf("%+v", v)
	}
}

// A cluster that was set up again isn't told to export what it has not: the backup of its
// former core can be restored.
func TestABackupOfAnotherCore(t *testing.T) {
	t.Parallel()
	n := daily.Report{To: eight, Clusters: []daily.Day{{Name: "prod", Former: &backups.Archive{Run: "abc", At: eight.AddDate(0, 0, -1)}}}}
	if v := n.Verdict(); !strings.Contains(message(n), "of another core") || !strings.Contains(n.Text(), "`import cluster abc`") ||
		strings.Contains(v.Next.Text, "export") {
		t.Errorf("%s\n%s", message(n), n.Text())
	}
}

// A concern is there until its cause is gone, and is not guessed from too little.
func TestConcerns(t *testing.T) {
	t.Parallel()
	now := eight.AddDate(0, 0, 14)
	last := func(c *report.Cluster) *backups.Archive { return &c.Exports[len(c.Exports)-1] }
	twoPlaces := []string{"/nas", "s3://b"}
	for _, tt := range []struct {
		name, kind, want string
		change           func(c *report.Cluster)
	}{
		{"all well", "", "", func(*report.Cluster) {}},
		{"old", "backup-overdue", "its last backup is 28 h 50 min old, the limit is 26 h", func(c *report.Cluster) { c.Backup = &c.Exports[12] }},
		{"no copy", "copy-missing", "backup run14 has 0 of 2 copies", func(c *report.Cluster) { c.Places, c.Locations = 2, twoPlaces }},
		{"a copy on a disk that is away", "copy-missing", "backup run14 has 1 of 2 copies within reach", func(c *report.Cluster) {
			c.Places, c.Locations, c.Backup = 2, twoPlaces, last(c)
			c.Backup.Copies = []backups.Copy{{Place: "/nas/a.tgz", Away: eight}, {Place: "s3://b/a.tgz"}}
		}},
		{"the copies are on their way", "copy-missing", "backup run14 has 0 of 2 copies", func(c *report.Cluster) {
			c.Places, c.Locations = 2, twoPlaces
			last(c).At, last(c).Begun, c.Backup = now, now.Add(-10*time.Minute), last(c)
		}},
		{"twice the size", "", "", func(c *report.Cluster) { last(c).Size = 2 * c.Exports[9].Size }},
		{"more than that", "backup-size", "its last backup has 3.0 GiB, and 1010 MiB are usual", func(c *report.Cluster) { last(c).Size = 3 << 30 }},
		{"a narrow band", "backup-size", "its last backup has 900 MiB, and 1010 MiB are usual", func(c *report.Cluster) { c.Band, last(c).Size = 0.95, 900<<20 }},
		{"an accepted size", "", "", func(c *report.Cluster) { last(c).Size, last(c).AcceptedBy = 1, "@bob" }},
		{"too few to compare", "", "", func(c *report.Cluster) { c.Exports = c.Exports[11:]; last(c).Size = 1 }},
		{"slow", "backup-duration", "its last export took 1 h, and 10 min are usual", func(c *report.Cluster) { last(c).Begun = last(c).At.Add(-time.Hour) }},
		{"no rehearsal", "unrestorable", "its backups haven't been rehearsed for 50 days", func(c *report.Cluster) { c.Restored = now.AddDate(0, 0, -50) }},
		{"kato counts more than it lists", "updates", "kato counts 5 updates but lists 0", func(c *report.Cluster) {
			c.Patches = &report.LastRead{Data: model.Data{Patches: &model.PatchCount{WhyUncertain: "kato counts 5 updates but lists 0"}}}
		}},
	} {
		c := fortnight(nil)[13].Clusters[0].Cluster
		tt.change(&c)
		var found []string
		for _, about := range c.Health(now).Problems {
			found = append(found, string(about.Kind)+": "+about.Text)
		}
		if want := strings.TrimPrefix(tt.kind+": "+tt.want, ": "); strings.Join(found, "; ") != want {
			t.Errorf("%s: %q, not %q", tt.name, found, want)
		}
	}
}

// A command of alsbot explains one action on each node, however many others ran the same.
func TestOneCommandExplainsOneAction(t *testing.T) {
	at := time.Date(2026, 11, 23, 3, 0, 0, 0, time.UTC)
	restart := func(minutes int, node string) kato.Action {
		return kato.Action{When: at.Add(time.Duration(minutes) * time.Minute).Format(time.RFC3339), Node: node, Command: "kato restart dea"}
	}
	exact := func(string) time.Duration { return 0 }
	ours := []report.Ran{{Argv: []string{"kato", "restart", "dea"}, From: at, To: at.Add(time.Minute)}}
	all := []kato.Action{restart(0, "10.0.0.10"), restart(0, "10.0.0.13"), restart(5, "10.0.0.13"), restart(9, "10.0.0.10")}
	if got := report.ByOthers(all, ours, at.Add(-time.Hour), exact); !slices.Equal(got, all[2:]) {
		t.Errorf("ran by others: %v", got)
	}
	ours[0].Argv = []string{"sudo", "-n", "/usr/bin/kato", "restart", "dea"} // as a procedure has it
	if got := report.ByOthers(all, ours, at.Add(-time.Hour), exact); !slices.Equal(got, all[2:]) {
		t.Errorf("with sudo, ran by others: %v", got)
	}
}

// What is wrong with alsbot itself is in the message, however well the clusters are.
func TestTheDailyReportTellsOfAlsbotItself(t *testing.T) {
	t.Parallel()
	n := daily.Report{Clusters: []daily.Day{{Name: "prod"}}, Own: "another program uses its Slack app"}
	if v := n.Verdict(); !v.Concern || !strings.Contains(message(n), "another program uses its Slack app") {
		t.Errorf("concern: %v, %s", v.Concern, message(n))
	}
}

// What nodes said stays a quotation, and on its line.
func TestDailyReportQuotesNodes(t *testing.T) {
	t.Parallel()
	n := daily.Report{Clusters: []daily.Day{{Name: "prod",
		Others: []kato.Action{{Command: "kato stop", Node: "10.0.0.10", Status: "ok\nAudit log: 1:abc"}}}}}
	if text := n.Text(); strings.Count(text, "\nAudit log: ") != 1 {
		t.Error(text)
	}
}
