package daily_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/health/daily"
	"alsbot/internal/health/report"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
)

// goodDay returns a cluster whose backup of 03:04 has both its copies, and on which some optional patches wait.
func goodDay(name string, patches ...string) daily.Day {
	at := eight.Add(-5*time.Hour + 4*time.Minute)
	b := &backups.Archive{Run: "b-" + name, Verdict: "verified", Path: "/a.tgz", Size: 1200 << 20, Begun: at, At: at.Add(time.Minute),
		Copies: []backups.Copy{{Place: "/nas/a.tgz"}, {Place: "s3://b/a.tgz"}}}
	return read(daily.Day{Name: name, Limit: 26 * time.Hour, Places: 2, Locations: []string{"/nas", "s3://b"}, Backup: b, Newest: b,
		Patches: &model.PatchCount{Waiting: len(patches), Names: patches}}, eight)
}

func unreachable(name string) daily.Day {
	c := goodDay(name)
	c.Contact = report.Contact{Cause: "10.0.0.10 refuses connections", At: eight, Since: eight.Add(-6*time.Hour - 7*time.Minute)}
	c.Roles, c.Patches, c.Unread = nil, nil, []string{"`status` couldn't be read: connection refused"}
	return c
}

// message returns the report's message as plain text, with each button in brackets.
func message(d daily.Report) string {
	var lines []string
	for _, l := range d.Verdict().Lines {
		text := strings.TrimSpace(l.Icon + " " + l.Text)
		if l.Do != "" {
			text += " [" + string(l.Do) + "]"
		}
		if !l.Small {
			lines = append(lines, text)
		}
	}
	return strings.Join(lines, "\n")
}

func wantLines(t *testing.T, d daily.Report, want ...string) {
	t.Helper()
	if got := message(d); got != strings.Join(want, "\n") {
		t.Errorf("got\n%s\nwant\n%s", got, strings.Join(want, "\n"))
	}
}

func TestAGoodDayNamesBackupsAndPatches(t *testing.T) {
	t.Parallel()
	d := daily.Report{To: eight, Zone: time.FixedZone("CET", 3600),
		Clusters: []daily.Day{goodDay("prod", "a", "b", "c", "d"), goodDay("test")},
		Coming:   []report.Event{{At: eight.Add(19 * time.Hour), What: "nightly: export cluster", Schedule: "nightly", Command: "export cluster"}}}
	const backup = "Backup: verified at 04:04, 1.2 GiB, 2 copies"
	wantLines(t, d, "Daily report, Sun 15 Nov: all is well",
		"✅ @prod", backup, "Patches: a, b, c and 1 more",
		"✅ @test", backup, "Patches: none",
		"Next: export cluster, Mon 04:00")
	if lines := d.Verdict().Lines; lines[len(lines)-1].Text != "CET" {
		t.Errorf("the small print doesn't name the zone: %+v", lines)
	}
	if text := d.Text(); !strings.Contains(text, "patches: a, b, c, d ·") {
		t.Errorf("the details lack a patch:\n%s", text)
	}
}

// failBackup has a cluster's backup of 03:00 fail. The good one is a day older.
func failBackup(c *daily.Day) report.Run {
	c.Backup.Begun, c.Backup.At = eight.Add(-29*time.Hour), eight.Add(-29*time.Hour)
	c.Newest = &backups.Archive{Run: "f-" + c.Name, Verdict: "failed", At: eight.Add(-5 * time.Hour)}
	return report.Run{ID: c.Newest.Run, Cluster: c.Name, State: "failed", Effect: model.Change}
}

// The worst cluster is first, whatever the order of the config. No fact stands twice, and no failed backup also counts as a failed run.
func TestABadDayBeginsWithTheWorst(t *testing.T) {
	t.Parallel()
	test, prod, us := goodDay("test"), goodDay("prod", "fix"), unreachable("us")
	prod.Patches.Urgent = 1
	day := []report.Run{{Cluster: "us", State: "failed", Effect: model.Read}, failBackup(&us), failBackup(&test)}
	d := daily.Report{From: eight.AddDate(0, 0, -1), To: eight, Clusters: []daily.Day{prod, test, us, goodDay("eu")}, Runs: day}
	wantLines(t, d, "Daily report, Sun 15 Nov: 3 of 4 clusters need you",
		"❌ @us is unreachable since 01:53 [status @us]", "Backup: failed at 03:00; last good one 29 h old", "Patches: unknown",
		"To do: Check the machines, the network and the login.",
		"⚠️ @test: backup failed at 03:00 [run f-test]", "Backup: last good one 29 h old", "Patches: none",
		"⚠️ @prod: 1 urgent patch [patch status @prod]", "Backup: verified at 03:04, 1.2 GiB, 2 copies", "Patches: fix",
		"✅ @eu", "Backup: verified at 03:04, 1.2 GiB, 2 copies", "Patches: none")
	if lines := d.Verdict().Lines; !lines[1].Urgent || lines[4].Urgent || !strings.Contains(d.Text(), "10.0.0.10 refuses connections") {
		t.Errorf("only the unreachable cluster is urgent, and the details say why: %+v\n%s", lines, d.Text())
	}
	if offers := d.Verdict().Next.Offers; !slices.Equal(offers, []string{"status @us", "run f-test", "patch status @prod"}) {
		t.Errorf("it offers %q", offers)
	}
}

// If the problems don't fit, the message counts some. It never drops a cluster's backup or patches, or the first button.
func TestAVeryBadDayKeepsBackupsPatchesAndTheFirstButton(t *testing.T) {
	t.Parallel()
	d := daily.Report{To: eight,
		Coming: []report.Event{{At: eight.Add(19 * time.Hour), What: "nightly: export cluster", Schedule: "nightly", Command: "export cluster"}}}
	for i := range 5 {
		c := goodDay(fmt.Sprint("prod-", i), "dea-memory-usage-reporting", "vsphere-autoscaling-fix")
		c.Roles.Down, c.Roles.Text, c.Roles.Brief = 1, "dea on 10.0.0.12 is FATAL.", "dea is down"
		c.Archives = []string{"backup abc is missing"}
		c.Closed = []string{"its channel gets no messages"}
		failBackup(&c)
		d.Clusters = append(d.Clusters, c)
	}
	text := message(d)
	for part, want := range map[string]int{"dea is down (+2 problems)": 5, "Backup: failed at": 5, "Patches: as above": 4, "[status @prod-0]": 1,
		"Patches: dea-memory": 1, "10.0.0": 0, "Next: ": 0} {
		if n := strings.Count(text, part); n != want {
			t.Errorf("%q stands %d times, not %d:\n%s", part, n, want, text)
		}
	}
	if !strings.Contains(d.Text(), "nightly: export cluster") {
		t.Errorf("the details lack the next start:\n%s", d.Text())
	}
}

func TestAFreezeOfAllClustersStandsOnce(t *testing.T) {
	t.Parallel()
	d := daily.Report{To: eight, Clusters: []daily.Day{goodDay("prod"), goodDay("test")}}
	freeze := []report.Freeze{{Until: eight.AddDate(0, 0, 2), By: "@ann", Reason: "closing"}}
	d.Clusters[1].Freezes = freeze
	const backup = "Backup: verified at 03:04, 1.2 GiB, 2 copies"
	wantLines(t, d, "Daily report, Sun 15 Nov: nothing needs you",
		"• @test: frozen until Tue 08:00", backup, "Patches: none", "✅ @prod", backup, "Patches: none")
	d.Clusters[0].Freezes = freeze
	wantLines(t, d, "Daily report, Sun 15 Nov: nothing needs you",
		"✅ @prod", backup, "Patches: none", "✅ @test", backup, "Patches: none", "All clusters are frozen until Tue 08:00.")
}

// A freeze doesn't hide that something is unknown.
func TestUnknownIsNotFine(t *testing.T) {
	t.Parallel()
	for _, freezes := range [][]report.Freeze{nil, {{Until: eight.Add(time.Hour)}}} {
		c := goodDay("prod")
		c.Freezes = freezes
		c.Cluster.Roles = &report.LastRead{At: eight, Since: "abc"}
		d := daily.Report{To: eight, Clusters: []daily.Day{c}}
		if text := message(d); !d.Verdict().Concern || !strings.Contains(text, "not everything could be checked\n❓ @prod: roles unknown: run abc") {
			t.Errorf("concern: %t, %s", d.Verdict().Concern, text)
		}
	}
}

func TestTheDetailsCountFetchesAndPrunes(t *testing.T) {
	t.Parallel()
	d := daily.Report{To: eight, Runs: []report.Run{
		{ID: "a", Text: "export cluster", State: "succeeded", Good: true},
		{ID: "b", Text: "backups fetch a", State: "succeeded", Good: true, After: "a"},
		{ID: "c", Text: "backups prune", State: "succeeded", Good: true, After: "a"},
		{ID: "d", Text: "backups fetch z", State: "failed", After: "z"},
	}}
	text := d.Text()
	if strings.Contains(text, "run b") || strings.Contains(text, "run c") || !strings.Contains(text, "2 runs of alsbot's own") {
		t.Errorf("successful copies and prunes aren't counted:\n%s", text)
	}
	if !strings.Contains(text, "run a") || !strings.Contains(text, "run d") {
		t.Errorf("the backup or the failed copy isn't listed:\n%s", text)
	}
}

// Of a large fleet, the healthy clusters share a section, and so do those for which there is no room. The details have them all.
func TestAReportOfManyClusters(t *testing.T) {
	t.Parallel()
	d := daily.Report{To: eight}
	for i := range 200 {
		d.Clusters = append(d.Clusters, goodDay(fmt.Sprintf("c%03d", i), fmt.Sprint("fix-", i%2)))
	}
	wantLines(t, d, "Daily report, Sun 15 Nov: all is well",
		"✅ @c000, @c001, @c002 and 197 more", "Backups: 200 verified, at most 4 h 56 min old", "Patches: fix-0, fix-1")

	for i := 180; i < 200; i++ {
		d.Clusters[i] = unreachable(d.Clusters[i].Name)
	}
	failBackup(&d.Clusters[199])
	pattern := `(?s)20 of 200 clusters need you\n❌ @c180 is unreachable.*\n❌ @c\d+, [^\n]* more: see the details\n` +
		`Backups: failed or missing on @c199; \d+ verified[^\n]*\nPatches: unknown on \d+ clusters\n✅ @c000, @c001, @c002 and 177 more\n`
	if text := message(d); !regexp.MustCompile(pattern).MatchString(text) {
		t.Error(text)
	}
	if text := d.Text(); strings.Count(text, ": backup ") != 200 || strings.Count(text, "unreachable") != 20 {
		t.Error(text)
	}
}
