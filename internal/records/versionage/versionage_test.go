package versionage_test

import (
	"errors"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/records/versionage"
	"alsbot/store"
)

var (
	web1    = machine.Name{Cluster: "staging", Node: "web1"}
	openssl = model.Software{Name: "openssl", Version: "2"}
)

// reading is what alsbot knows of web1 and openssl at one time. The zero value is a host on which that version works.
type reading struct {
	oldCode bool         // The version is installed, and waits for a restart or a reboot.
	left    machine.Kind // A run has left this item open.
	suspect bool
	gone    bool // The version isn't installed.
	newer   bool // A newer version has its place.
	unread  bool
}

func (r reading) record(tx store.Tx) error {
	err := machinestore.Update(tx, web1, func(s *machine.State) {
		s.Left = machine.Record{}
		if r.left != "" {
			s.Left.Open(machine.Item{Kind: r.left})
		}
	})
	if r.suspect {
		item := machine.ClusterItem{Kind: machine.Suspect, Subjects: []string{openssl.String()}, FailedHost: "web2"}
		err = errors.Join(err, machinestore.UpdateCluster(tx, web1.Cluster, func(machine.ClusterItem) bool { return false }, item))
	}
	unreleased := machinestore.ReviseSuspects(tx, func(_ string, item *machine.ClusterItem) {
		item.Release(func(string) bool { return !r.suspect })
	})
	w := model.Witness{Node: web1.Node, Runs: map[model.Software]bool{openssl: !r.oldCode}}
	if r.gone {
		clear(w.Runs)
	}
	if r.newer {
		w.Runs = map[model.Software]bool{{Name: openssl.Name, Version: "3"}: true}
	}
	if r.unread {
		w.Runs = nil
	}
	return errors.Join(err, unreleased, versionage.See(tx, web1.Cluster, versionage.Packages, []model.Witness{w}, versionage.Installation{}))
}

func TestAVersionsTimeBeginsWhenItWorks(t *testing.T) {
	const never = -1
	works := reading{}
	for name, row := range map[string]struct {
		hourly []reading
		since  int // since is the index of the reading with which the time begins.
	}{
		"it works at once":             {[]reading{works, works}, 0},
		"it waits for a restart":       {[]reading{{oldCode: true}, {oldCode: true}}, never},
		"it has had its restart":       {[]reading{{oldCode: true}, works, works}, 1},
		"the host was drained":         {[]reading{{left: machine.Drained}, works}, 1},
		"the turn was unfinished":      {[]reading{{left: machine.Unfinished}, works}, 1},
		"it was suspect":               {[]reading{{suspect: true}, works}, 1},
		"it was removed and came back": {[]reading{works, {gone: true}, works}, 2},
		"its successor was undone":     {[]reading{works, {newer: true}, works}, 0},
		"one reading has failed":       {[]reading{works, {unread: true}, works}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				st, err := store.OpenBolt(filepath.Join(t.TempDir(), "alsbot.db"))
				must(t, err)
				defer st.Close()
				var want time.Time
				for i, r := range row.hourly {
					if i == row.since {
						want = time.Now()
					}
					must(t, st.Update(t.Context(), r.record))
					time.Sleep(time.Hour)
				}
				must(t, st.View(t.Context(), func(tx store.Tx) error {
					nodes, err := versionage.Get(tx, web1.Cluster, versionage.Packages)
					if len(nodes) != 1 || !nodes[0].Stays[openssl].Since.Equal(want) {
						t.Errorf("the record is %v, and the time should begin at %s", nodes, want)
					}
					return err
				}))
			})
		})
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
