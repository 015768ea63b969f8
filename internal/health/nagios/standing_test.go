package nagios

import (
	"strings"
	"testing"
	"time"

	"alsbot/internal/health/daily"
	"alsbot/internal/health/report"
	"alsbot/internal/health/series"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
)

// backupCase is one constructed state of a series.
type backupCase struct {
	age     time.Duration // age is that of the last good backup, and 0 if there is none.
	last    string
	copies  int
	blemish string
}

func (b backupCase) isHealthy() bool {
	return b.age == 5*time.Hour && b.last == backups.Verified && b.copies == 2 && b.blemish == ""
}

var copyPlaces = []string{"/near", "s3://far"}

func (b backupCase) good(now time.Time) *backups.Archive {
	if b.age == 0 {
		return nil
	}
	a := &backups.Archive{Run: "good", Operation: "export cluster", Path: "/b.tgz", Verdict: backups.Verified, At: now.Add(-b.age)}
	for _, place := range copyPlaces[:b.copies] {
		a.Copies = append(a.Copies, backups.Copy{Place: place + "/b.tgz"})
	}
	return a
}

// cluster returns a cluster of one of three layouts in that state. The second series of "several" is always healthy.
func (b backupCase) cluster(layout string, now time.Time) report.Cluster {
	c := report.Cluster{Name: "c", Limit: 26 * time.Hour, Places: 2, Locations: copyPlaces, Backup: b.good(now)}
	c.Newest = c.Backup
	if b.last != backups.Verified {
		c.Newest = &backups.Archive{Run: "bad", Verdict: b.last, At: now.Add(-time.Hour)}
	}
	if b.blemish == "unrehearsed" {
		c.Restored = now.AddDate(0, -2, 0)
	}
	if layout == "als" {
		return c
	}
	seriesOf := func(b backupCase, host string) series.State {
		s := series.State{Host: host, Name: "/etc", Good: b.good(now), Last: b.last, Run: "run", LastAt: now, Due: now.Add(-time.Minute)}
		if s.Good != nil {
			s.Good.Source = &source.Part{Kind: source.Paths}
			s.Due = s.Good.At.Add(c.Limit)
			s.Locations = series.Locate([]backups.Archive{*s.Good}, copyPlaces)
		}
		switch {
		case b.blemish == "unrehearsed":
			s.Rehearsed = c.Restored
		case b.blemish == "unloadable":
			s.Unrestorable = "bad"
		case b.blemish == "incomplete" && s.Good != nil:
			s.Good.Notes.Add(source.NoPath, "/etc/x")
		}
		return s
	}
	c.Hosts, c.Sources = []string{"web1", "web2"}, true
	c.Series = []series.State{seriesOf(b, "web1")}
	if layout == "several" {
		c.Series = append(c.Series, seriesOf(backupCase{age: 5 * time.Hour, last: backups.Verified, copies: 2}, "web2"))
		c.Backup = c.Series[1].Good
	}
	c.Restored = time.Time{}
	return c
}

func backupCases(blemishes ...string) (all []backupCase) {
	for _, age := range []time.Duration{0, 5 * time.Hour, 30 * time.Hour, 60 * time.Hour} {
		for _, last := range []string{backups.Verified, backups.Failed, backups.Suspect} {
			for copies := range 3 {
				for _, blemish := range blemishes {
					all = append(all, backupCase{age, last, copies, blemish})
				}
			}
		}
	}
	return all
}

func TestAllScreensAgreeOnBackups(t *testing.T) {
	now := time.Date(2027, 1, 9, 9, 0, 0, 0, time.UTC)
	ofHosts := backupCases("", "unrehearsed", "unloadable", "incomplete")
	for layout, cases := range map[string][]backupCase{"als": backupCases("", "unrehearsed"), "one": ofHosts, "several": ofHosts} {
		for _, one := range cases {
			c := one.cluster(layout, now)
			fault, _ := c.BackupOverview(now).Worst()
			daily := daily.Report{From: now.Add(-24 * time.Hour), To: now, Clusters: []daily.Day{{Cluster: c}}}
			row := daily.Verdict().Table[1]
			for screen, isHealthy := range map[string]bool{
				"the standing":       fault == series.Fine,
				"health":             c.Health(now).Backup.State == report.Good,
				"nagios":             judged("backup", c, now).State == OK,
				"the report's table": row[1] == "5 h, read" && row[4] == "2 of 2",
				"its backup's cell":  row[1] == "5 h, read",
				"the report's text":  !strings.Contains(strings.ReplaceAll(daily.Text(), "⚠️ contact", ""), "⚠️"),
			} {
				if isHealthy != one.isHealthy() {
					t.Errorf("%s, %+v: %s says healthy=%t\n%q", layout, one, screen, isHealthy, row)
				}
			}
		}
	}
}
