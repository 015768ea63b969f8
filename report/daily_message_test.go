package report_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/backups"
	"alsbot/internal/model"
	"alsbot/report"
)

// goodDay returns a cluster whose backup of 03:04 has both its copies, and on which some optional patches wait.
func goodDay(name string, patches ...string) report.Day {
	at := eight.Add(-5*time.Hour + 4*time.Minute)
	b := &backups.Archive{Run: "b-" + name, Verdict: "verified", Path: "/a.tgz", Size: 1200 << 20, Begun: at, At: at.Add(time.Minute),
		Copies: []backups.Copy{{Place: "/nas/a.tgz"}, {Place: "s3://b/a.tgz"}}}
	return read(report.Day{Cluster: report.Cluster{Name: name, Limit: 26 * time.Hour, Places: 2, Backup: b, Newest: b},
		Patches: &model.PatchCount{Waiting: len(patches), Names: patches}}, eight)
}

func unreachable(name string) report.Day {
	c := goodDay(name)
	c.Contact = report.Contact{Cause: "10.0.0.10 refuses connections", At: eight, Since: eight.Add(-6*time.Hour - 7*time.Minute)}
	c.Roles, c.Patches, c.Unread = nil, nil, []string{"`status` couldn't be read: connection refused"}
	return c
}

func wantLines(t *testing.T, d report.Daily, want ...string) {
	t.Helper()
	var got []string
	for _, l := range d.Verdict().Lines {
		got = append(got, l.Text)
	}
	if !slices.Equal(got, want) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func TestAGoodDayNamesBackupsAndPatches(t *testing.T) {
	t.Parallel()
	d := report.Daily{To: eight, Zone: time.FixedZone("CET", 3600), Clusters: []report.Day{goodDay("prod", "a", "b", "c", "d"), goodDay("test")},
		Coming: []report.Event{{At: eight.Add(19 * time.Hour), What: "nightly: export cluster", Schedule: "nightly", Command: "export cluster"}}}
	wantLines(t, d, "2 of 2 clusters are fine.",
		"@prod: backup 04:04 CET, 1.2 GiB, verified, 2 copies · patches: a, b, c and 1 more",
		"@test: backup 04:04 CET, 1.2 GiB, verified, 2 copies · no patches waiting",
		"Next: nightly, export cluster")
	if text := d.Text(); !strings.Contains(text, "patches: a, b, c, d ·") {
		t.Errorf("the details lack a patch:\n%s", text)
	}
}

// The worst problem is first, whatever the order of the config. An unreachable cluster has that one problem.
func TestABadDayBeginsWithTheWorst(t *testing.T) {
	t.Parallel()
	test, prod, us := goodDay("test"), goodDay("prod", "fix"), unreachable("us")
	test.Backup, test.Newest = nil, nil
	prod.Patches.Urgent = 1
	us.Backup.Begun, us.Backup.At = eight.Add(-29*time.Hour), eight.Add(-29*time.Hour)
	us.Newest = &backups.Archive{Verdict: "failed", At: eight.Add(-5 * time.Hour)}
	d := report.Daily{From: eight.AddDate(0, 0, -1), To: eight, Clusters: []report.Day{prod, test, us},
		Runs: []report.Run{{Cluster: "us", State: "failed", Effect: model.Read}}}
	wantLines(t, d, "@us is unreachable since 01:53 UTC: 10.0.0.10 refuses connections", "@test: no backup", "@prod: 1 urgent patch missing",
		"@us: backup failed at 03:00 UTC; the last good one is 29 h old · patches unknown",
		"@test: no backup · no patches waiting",
		"@prod: backup 03:04 UTC, 1.2 GiB, verified, 2 copies · patches: fix",
		"Last 24 h: 1 run.")
	if lines := d.Verdict().Lines; !lines[0].Urgent || lines[1].Urgent || !strings.Contains(d.Text(), "❌ unreachable") {
		t.Errorf("only the unreachable cluster is urgent: %+v\n%s", lines, d.Text())
	}
	if offers := d.Verdict().Next.Offers; !slices.Equal(offers, []string{"status @us", "export cluster @test", "patch status @prod"}) {
		t.Errorf("it offers %q", offers)
	}
}

// Twelve clusters keep their lines, and the names of patches that all of them wait for stand once.
func TestTwelveClustersShareTheNamesOfPatches(t *testing.T) {
	t.Parallel()
	d := report.Daily{To: eight}
	const backup = ": backup 03:04 UTC, 1.2 GiB, verified, 2 copies · patches: "
	want := []string{"12 of 12 clusters are fine."}
	for i := range 12 {
		d.Clusters = append(d.Clusters, goodDay(fmt.Sprint("prod-", i), "dea-memory-usage-reporting", "vsphere-autoscaling-fix"))
		want = append(want, fmt.Sprint("@prod-", i, backup, "as on @prod-0"))
	}
	want[1] = "@prod-0" + backup + "dea-memory-usage-reporting, vsphere-autoscaling-fix"
	wantLines(t, d, want...)
}

func TestUnknownIsNotFine(t *testing.T) {
	t.Parallel()
	c := goodDay("prod")
	c.Cluster.Roles = &report.Reading{At: eight, Since: "abc"}
	v := report.Daily{To: eight, Clusters: []report.Day{c}}.Verdict()
	if !v.Concern || !strings.HasPrefix(v.Summary, "@prod: roles unknown: run abc") {
		t.Errorf("concern: %t, %s", v.Concern, v.Summary)
	}
}

// Of a large fleet, the message counts the healthy clusters and joins those with the same problem. The details have them all.
func TestAReportOfManyClusters(t *testing.T) {
	t.Parallel()
	d := report.Daily{To: eight}
	for i := range 200 {
		d.Clusters = append(d.Clusters, goodDay(fmt.Sprintf("c%03d", i), fmt.Sprint("fix-", i%2)))
	}
	const theirs = "Their backups are verified, and at most 4 h 56 min old · patches: fix-0, fix-1"
	wantLines(t, d, "200 of 200 clusters are fine.", theirs)

	want := []string{"@c180, @c181, @c182 and 17 more are unreachable"}
	for i := 180; i < 200; i++ {
		d.Clusters[i] = unreachable(d.Clusters[i].Name)
		if len(want) <= 12 {
			want = append(want, fmt.Sprintf("@c%d: backup 03:04 UTC, 1.2 GiB, verified, 2 copies · patches unknown", i))
		}
	}
	wantLines(t, d, append(want, "The details have 8 more clusters with problems.", "180 of 200 clusters are fine.", theirs)...)
	if text := d.Text(); strings.Count(text, ": backup 03:04") != 200 || strings.Count(text, "unreachable") != 20 {
		t.Error(text)
	}
}
