package readings_test

import (
	"errors"
	"path/filepath"
	"testing"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/records/readings"
	"alsbot/store"
)

func TestWhatOutdatesAReading(t *testing.T) {
	t.Parallel()
	now := time.Now()
	prod := readings.Cluster{Name: "prod", Core: []string{"10.0.0.10:22"}}
	at := func(run string, minute int) readings.Event {
		return readings.Event{Run: run, At: now.Add(time.Duration(minute-10) * time.Minute)}
	}
	type event func(store.Tx) error
	reads := func(run string, minute int, includes string) event {
		seen := readings.Seen{Event: at(run, minute), Includes: includes, Data: model.Data{Roles: &model.RoleCount{}}}
		return func(tx store.Tx) error { return prod.See(tx, seen) }
	}
	changes := func(run string, minute int) event {
		return func(tx store.Tx) error { return prod.Outdate(tx, model.SubjectRoles, at(run, minute)) }
	}
	fails := func(command string, minute int) event {
		return func(tx store.Tx) error { return prod.Fail(tx, command, at("failure", minute)) }
	}
	type outcome struct{ run, outdatedBy, failed string }
	for name, c := range map[string]struct {
		events []event
		want   outcome
	}{
		"an earlier change":              {[]event{changes("c", 1), reads("r", 2, "")}, outcome{run: "r"}},
		"a later change":                 {[]event{reads("r", 1, ""), changes("c", 2)}, outcome{run: "r", outdatedBy: "c"}},
		"a change during a slow read":    {[]event{changes("c", 2), reads("r", 1, "")}, outcome{run: "r", outdatedBy: "c"}},
		"a change after its own plan":    {[]event{reads("c", 1, ""), changes("c", 1)}, outcome{run: "c", outdatedBy: "c"}},
		"a change with its verdict":      {[]event{changes("c", 1), reads("c", 1, "c")}, outcome{run: "c"}},
		"a change on a clock ahead":      {[]event{changes("c", 99), reads("r", 1, "c"), reads("s", 2, "backup")}, outcome{run: "s"}},
		"a slow read after a newer one":  {[]event{reads("r", 2, ""), reads("slow", 1, "")}, outcome{run: "r"}},
		"a later failure":                {[]event{reads("r", 1, ""), fails("status", 2)}, outcome{run: "r", failed: "failure"}},
		"an earlier failure":             {[]event{fails("status", 1), reads("r", 2, "")}, outcome{run: "r"}},
		"the failure of another command": {[]event{reads("r", 1, ""), fails("logs", 2)}, outcome{run: "r"}},
	} {
		t.Run(name, func(t *testing.T) {
			st, err := store.OpenBolt(filepath.Join(t.TempDir(), "alsbot.db"), store.Ballast(0))
			if err != nil {
				t.Fatal(err)
			}
			var own, others readings.Reading
			for _, happen := range c.events {
				err = errors.Join(err, st.Update(t.Context(), happen))
			}
			err = errors.Join(err, st.View(t.Context(), func(tx store.Tx) (err error) {
				if own, err = prod.Get(tx, model.SubjectRoles); err == nil {
					others, err = readings.Cluster{Name: "prod", Core: []string{"10.9.9.9:22"}}.Get(tx, model.SubjectRoles)
				}
				return err
			}), st.Close())
			if got := (outcome{own.Run, own.OutdatedBy(), own.Failed(now).Run}); err != nil || got != c.want || others.Run != "" {
				t.Errorf("got %+v, want %+v. Another core has the reading %q (%v)", got, c.want, others.Run, err)
			}
		})
	}
}
