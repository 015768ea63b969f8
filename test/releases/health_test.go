package releases

import (
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/health/report"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/runs"
	"alsbot/sim/sweep"
	"alsbot/store"
)

// beforeReadings are the releases whose stores have no typed readings.
var beforeReadings = append(slices.Clone(beforeMachines), "1.2.0")

// health.txt has the readings and open items of each fixture, from when alsbot still rebuilt them from the runs.
func TestHealthAndOpenItemsSurviveTheMigration(t *testing.T) {
	sweep.Slow(t)
	for _, release := range sweep.Sample(t, oneRelease, beforeReadings) {
		t.Run(release, func(t *testing.T) {
			s := play(t, release)
			s.hasRecordedHealth(release, s.path("alsbot.db"))
		})
	}
}

// hasRecordedHealth migrates a store, and compares the health that it gives with a release's health.txt.
func (s *stage) hasRecordedHealth(release, file string) {
	s.t.Helper()
	got := s.healthIn(file)
	if want := text(s.t, filepath.Join(release, "health.txt")); got != want {
		s.t.Errorf("the health is\n%s\nwant\n%s", got, want)
	}
}

func (s *stage) healthIn(file string) string {
	cfg, err := config.Load(s.Config, nil)
	s.check(err)
	st, err := store.OpenBolt(file, store.Ballast(0), store.Migrations(runs.Migrations()...))
	s.check(err)
	var clusters []report.Cluster
	s.check(errors.Join(st.Update(s.t.Context(), func(tx store.Tx) (err error) {
		unregistered := machinestore.Register(tx, cfg.Machines().IDs())
		clusters, err = report.ReadAll(tx, cfg, cfg.Clusters, time.Now())
		return errors.Join(err, unregistered)
	}), st.Close()))
	return healthOf(clusters)
}

// healthOf returns the readings and the open items, without any time. What alsbot concludes from them may change.
func healthOf(clusters []report.Cluster) string {
	var b strings.Builder
	for _, c := range clusters {
		for i, l := range []*report.LastRead{c.Roles, c.Patches, c.Mode, c.OS} {
			if l != nil {
				fmt.Fprintf(&b, "%s: reading %d by %q, outdated by %q, failed in %q\n", c.Name, i, l.Run, l.Since, l.Failed)
			}
		}
		u := c.Updates()
		fmt.Fprintf(&b, "%s: %d+%d updates on %q, reboots on %q, %d unknown\n", c.Name, u.Security, u.Other, u.Insecure, u.Reboot, len(u.Unknown))
		for _, item := range c.Items {
			if item.Run != "" || len(item.Subjects) > 0 { // The line above has what only a cluster's reading knew.
				fmt.Fprintf(&b, "%s: %s on %s %q, by %q: %s\n", c.Name, item.Kind, item.Node, item.Subjects, item.Run, item.Next)
			}
		}
		for _, r := range c.Unfinished {
			fmt.Fprintf(&b, "%s: run %s is unfinished\n", c.Name, r.ID)
		}
	}
	return b.String()
}

// Release 1.2.0 wrote these stores in simulated time, each with a file that has the time and what that release said of the health.
func TestTheHealthOfMachinesSurvivesTheMigration(t *testing.T) {
	web := func(hosts int) config.Cluster {
		c := config.Cluster{Name: "web", Kind: "hosts", OS: config.OS{MaxAge: 14 * 24 * time.Hour}}
		for i := range hosts {
			c.Hosts = append(c.Hosts, config.Host{Name: fmt.Sprint("web", i+1), Address: fmt.Sprintf("192.0.2.%d:22", i+1)})
		}
		return c
	}
	for name, clusters := range map[string][]config.Cluster{"bad-day": {{Name: "prod"}, web(3)}, "many-hosts": {web(12)}} {
		synctest.Test(t, func(t *testing.T) {
			s := stage{t: t}
			when, want, _ := strings.Cut(text(t, "1.2.0/"+name+".txt"), "\n")
			then, err := time.Parse(time.RFC3339Nano, when)
			s.check(err)
			time.Sleep(time.Until(then))
			zipped, err := gzip.NewReader(strings.NewReader(text(t, "1.2.0/"+name+".db.gz")))
			s.check(err)
			whole, err := io.ReadAll(zipped)
			file := filepath.Join(t.TempDir(), "alsbot.db")
			s.check(errors.Join(err, os.WriteFile(file, whole, 0o600)))
			st, err := store.OpenBolt(file, store.Ballast(0), store.Migrations(runs.Migrations()...))
			s.check(err)
			s.check(errors.Join(st.View(t.Context(), func(tx store.Tx) error {
				all, err := report.ReadAll(tx, &config.Config{Clusters: clusters}, clusters, time.Now())
				if got := healthOf(all); got != want {
					t.Errorf("the health of %s is\n%s\nwant\n%s", name, got, want)
				}
				return err
			}), st.Close()))
		})
	}
}
