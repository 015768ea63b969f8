package runs_test

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/health/report"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/runs"
	"alsbot/sim/enginetest"
	"alsbot/store"
)

// What counts as the last backup of a cluster.
func TestLastBackup(t *testing.T) {
	h := enginetest.New(t, nil)
	now := time.Now().UTC()
	archives := store.Bucket[runs.Backup]{Name: "backups"}
	put := func(tx store.Tx, i int, cluster string, change func(*runs.Backup)) error {
		b := runs.Backup{Run: fmt.Sprint(cluster, i), Operation: "export cluster", Cluster: cluster, Path: fmt.Sprintf("/mnt/nas/%d.tgz", i), Node: "10.0.0.11",
			Verdict: "verified", At: now.Add(time.Duration(i-100) * time.Hour)}
		change(&b)
		return archives.Put(tx, cluster+"/"+b.At.Format("20060102T150405.000000000Z"), b)
	}
	asItIs := func(*runs.Backup) {}
	for i, c := range []struct {
		name   string
		newer  func(*runs.Backup) // the newer one of two
		counts bool
	}{
		{"another one", asItIs, true},
		{"read again and sound", func(b *runs.Backup) { b.Seen = backups.Sound }, true},
		{"something left out", func(b *runs.Backup) { b.Contents = "--exclude-redis --exclude-harbor-data" }, true},
		{"of one node", func(b *runs.Backup) { b.Operation = "export node" }, false},
		{"of chosen contents", func(b *runs.Backup) { b.Contents = "--redis --exclude-harbor-data" }, false},
		{"suspect", func(b *runs.Backup) { b.Verdict = "suspect" }, false},
		{"failed", func(b *runs.Backup) { b.Verdict, b.Path = "failed", "" }, false},
		{"found missing", func(b *runs.Backup) { b.Seen = backups.Missing }, false},
		{"found altered", func(b *runs.Backup) { b.Seen = backups.Altered }, false},
		{"found damaged", func(b *runs.Backup) { b.Seen = backups.Damaged }, false},
		{"replaced", func(b *runs.Backup) { b.Gone = "replaced" }, false},
		{"dated in the future", func(b *runs.Backup) { b.At = now.AddDate(10, 0, 0) }, false},
	} {
		cluster := fmt.Sprint("c", i, "x")
		if err := h.Store.Update(t.Context(), func(tx store.Tx) error {
			return errors.Join(put(tx, 1, cluster, asItIs), put(tx, 2, cluster, c.newer))
		}); err != nil {
			t.Fatal(err)
		}
		want := cluster + "1"
		if c.counts {
			want = cluster + "2"
		}
		if err := h.Store.View(t.Context(), func(tx store.Tx) error {
			last, ok, err := runs.LastBackup(tx, cluster)
			if !ok || last.Run != want {
				t.Errorf("%s: the last backup is %+v, %v", c.name, last, ok)
			}
			night, worse := report.Read(tx, h.Config, config.Cluster{Name: cluster}, now)
			if ahead := c.name == "dated in the future"; ahead && night.Newest.Run != want {
				t.Errorf("the newest is of a clock that was ahead: %+v", night.Newest)
			}
			return errors.Join(err, worse)
		}); err != nil {
			t.Fatal(err)
		}
	}
}

// What a new archive is compared with.
func TestEarlierArchives(t *testing.T) {
	h := enginetest.New(t, nil)
	now := time.Now().UTC()
	archives := store.Bucket[runs.Backup]{Name: "backups"}
	if err := h.Store.Update(t.Context(), func(tx store.Tx) (err error) {
		for i := range 20 {
			b := runs.Backup{Run: fmt.Sprint("r", i), Operation: "export cluster", Cluster: "prod", Path: "/mnt/nas/x.tgz", Node: fmt.Sprint("10.0.0.1", i%2), SHA256: fmt.Sprint(i),
				Verdict: "verified", Members: []string{"export/x"}, At: now.Add(time.Duration(i-100) * time.Hour)}
			switch i {
			case 19:
				b.Contents = "--redis"
			case 18:
				b.Verdict = "suspect"
			case 17:
				b.Gone, b.GoneAt = "replaced", now // long ago, it would be forgotten
			case 16:
				b.Verdict, b.Path = "failed", ""
			}
			err = errors.Join(err, archives.Put(tx, "prod/"+runs.TimeKey(b.At), b))
		}
		return errors.Join(err, archives.Put(tx, "staging/"+runs.TimeKey(now), runs.Backup{Run: "theirs", Cluster: "staging", Path: "/mnt/nas/x.tgz", SHA256: "abc"}))
	}); err != nil {
		t.Fatal(err)
	}
	req := model.Request{Operation: "export cluster", Cluster: "prod"}
	if got, err := h.Ledger.History(t.Context(), req, true, false); err != nil || len(got.Earlier) > 0 || len(got.Archives) == 0 || got.Archives[0].Members != nil {
		t.Errorf("without being asked for: %d, %+v, %v", len(got.Earlier), got.Archives, err)
	}
	got, err := h.Ledger.History(t.Context(), req, false, true)
	if err != nil || len(got.Earlier) != 19 || len(got.Archives) > 0 || got.Earlier[0].Run != "r19" || len(got.Sizes) != 7 || !slices.Equal(got.Elsewhere, []string{"abc"}) {
		t.Fatalf("%d, %d, %v", len(got.Earlier), len(got.Sizes), err)
	}
	with := map[string]int{}
	for _, b := range got.Earlier {
		if b.Members != nil {
			with[b.Node]++
		}
		if b.Members != nil && (b.Run == "r19" || b.Run == "r18") {
			t.Errorf("the members of %s count", b.Run)
		}
	}
	if with["10.0.0.10"] != 7 || with["10.0.0.11"] != 7 {
		t.Errorf("members of %v", with)
	}
	req.Args = []string{"/mnt/nas/x.tgz"}
	if got, err := h.Ledger.History(t.Context(), req, false, true); err != nil || len(got.Foreign) != 1 || got.Foreign[0].Run != "theirs" {
		t.Errorf("other clusters' at that path: %+v, %v", got.Foreign, err)
	}
}

// A clock that was set back during a run measures nothing.
func TestNoRunTakesLessThanNoTime(t *testing.T) {
	h := enginetest.New(t, nil)
	req := model.Request{Operation: "restart", Cluster: "prod"}
	r := runs.Run{ID: "r", Request: req, Effect: model.Restart, State: runs.Queued, Started: time.Now().Add(time.Hour), Steps: make([]runs.StepRecord, 1)}
	h.Offline(func(tx store.Tx) error { return runs.Create(tx, &r) })
	if _, err := h.Ledger.Transition(t.Context(), "r", runs.System, func(_ store.Tx, r *runs.Run) error { r.State = runs.Succeeded; return nil }); err != nil {
		t.Fatal(err)
	}
	if known, err := h.Ledger.History(t.Context(), req, false, false); err != nil || known.Last != 0 {
		t.Errorf("it took %s last time, %v", known.Last, err)
	}
}

// A backup whose run alsbot could end only days later is as old as it is, and took as long as
// it did.
func TestABackupThatEndedWhileAlsbotWasAway(t *testing.T) {
	t.Parallel()
	st, err := store.OpenBolt(filepath.Join(t.TempDir(), "a.db"))
	if err != nil {
		t.Fatal(err)
	}
	defer st.Close()
	l := runs.NewLedger(st)
	began, now := time.Now().UTC().Add(-60*time.Hour), time.Now().UTC()
	took := 40 * time.Minute
	r := runs.Run{
		ID: "r1", Request: model.Request{Operation: "export cluster", Cluster: "prod"}, Effect: model.Change, State: runs.Running, Asked: began, Started: began,
		Plan: &model.Plan{}, Steps: []runs.StepRecord{{Started: began, Ended: began.Add(took)}, {Started: now, Ended: now}},
	}
	if err := l.Begin(t.Context(), r); err != nil {
		t.Fatal(err)
	}
	if _, err := l.Transition(t.Context(), r.ID, runs.System, func(_ store.Tx, r *runs.Run) error {
		r.State, r.Verdict = runs.Succeeded, &model.Verdict{Archives: []backups.Archive{{Path: "/mnt/nas/a.tgz", Verdict: "verified"}}}
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	h, err := l.History(t.Context(), r.Request, true, false)
	if err != nil || h.Backup == nil {
		t.Fatalf("%+v, %v", h, err)
	}
	if !h.Backup.At.Equal(began.Add(took)) || h.Took[(model.Plan{}).Scope()] != took {
		t.Errorf("it is of %s and took %v, not %s and %s", h.Backup.At, h.Took, began.Add(took), took)
	}
}

// An import that breaks off leaves little. What is exported then takes nothing away that was
// made before.
func TestTheBackupFromBeforeAnImportStays(t *testing.T) {
	t.Parallel()
	st, l := opened(t)
	now := time.Now().UTC()
	r := runs.Run{ID: "r1", Request: model.Request{Operation: "import cluster", Cluster: "prod", Args: []string{"old"}}, Effect: model.Destroy, State: runs.Running,
		Asked: now.Add(-time.Hour), Started: now.Add(-time.Hour)}
	if err := l.Begin(t.Context(), r); err != nil {
		t.Fatal(err)
	}
	if _, err := l.Transition(t.Context(), r.ID, runs.System, func(_ store.Tx, r *runs.Run) error { r.State = runs.Failed; return nil }); err != nil {
		t.Fatal(err)
	}
	if err := st.Update(t.Context(), func(tx store.Tx) (err error) {
		for i, id := range []string{"old", "between", "good", "part", "empty"} {
			b := runs.Backup{Run: id, Operation: "export cluster", Cluster: "prod", Path: "/mnt/nas/" + id, Node: "10.0.0.11", Verdict: "verified", At: now.Add(time.Duration(i)*10*time.Minute - 95*time.Minute)}
			if id == "part" {
				b.Contents = "--redis"
			}
			err = errors.Join(err, store.Bucket[runs.Backup]{Name: "backups"}.Put(tx, "prod/"+runs.TimeKey(b.At), b))
		}
		return err
	}); err != nil {
		t.Fatal(err)
	}
	if err := st.View(t.Context(), func(tx store.Tx) error {
		list, err := runs.Backups(tx, "prod")
		for _, b := range list {
			if b.Held != (b.Run == "old" || b.Run == "good") {
				t.Errorf("%s is held: %t", b.Run, b.Held)
			}
		}
		return err
	}); err != nil {
		t.Fatal(err)
	}
}

// A later import of something else doesn't finish one that broke off: its source still has to be there.
func TestTheSourceOfAnUnfinishedImportStays(t *testing.T) {
	t.Parallel()
	st, l := opened(t)
	now := time.Now().UTC()
	if err := st.Update(t.Context(), func(tx store.Tx) (err error) {
		for i, id := range []string{"source", "undo", "half", "license", "latest", "part", "rest"} {
			b := runs.Backup{Run: id, Operation: "export cluster", Cluster: "prod", Path: "/mnt/nas/" + id, Node: "10.0.0.11", Verdict: "verified", At: now.Add(time.Duration(i)*time.Hour - 10*time.Hour)}
			b.Contents = map[string]string{"part": "--license", "rest": "--exclude-main-db"}[id]
			err = errors.Join(err, store.Bucket[runs.Backup]{Name: "backups"}.Put(tx, "prod/"+runs.TimeKey(b.At), b))
		}
		return err
	}); err != nil {
		t.Fatal(err)
	}
	imports := func(id, source string, after time.Duration, flags map[string][]string, end runs.State) {
		t.Helper()
		r := runs.Run{ID: id, Request: model.Request{Operation: "import cluster", Cluster: "prod", Args: []string{source}, Flags: flags}, Effect: model.Destroy, State: runs.Running,
			Asked: now.Add(after - 10*time.Hour), Started: now.Add(after - 10*time.Hour), Steps: []runs.StepRecord{{Step: model.Step{Key: "import"}, Begun: true}}}
		if err := l.Begin(t.Context(), r); err != nil {
			t.Fatal(err)
		}
		if _, err := l.Transition(t.Context(), id, runs.System, func(_ store.Tx, r *runs.Run) error { r.State = end; return nil }); err != nil {
			t.Fatal(err)
		}
	}
	check := func(want ...string) {
		t.Helper()
		if err := st.View(t.Context(), func(tx store.Tx) error {
			list, err := runs.Backups(tx, "prod")
			for _, b := range list {
				if b.Held != slices.Contains(want, b.Run) {
					t.Errorf("%s is held: %t", b.Run, b.Held)
				}
			}
			return err
		}); err != nil {
			t.Fatal(err)
		}
	}
	imports("broken", "source", 90*time.Minute, nil, runs.Failed)
	imports("other", "license", 210*time.Minute, map[string][]string{"license": {""}}, runs.Succeeded)
	check("source", "undo", "license")
	imports("third", "half", 220*time.Minute, nil, runs.Failed)
	check("source", "undo", "license", "half")
	imports("partial", "part", 230*time.Minute, nil, runs.Succeeded) // it wipes all, and brings back only a part
	check("source", "undo", "license", "half", "part")
	imports("less", "rest", 231*time.Minute, nil, runs.Succeeded)
	check("source", "undo", "license", "half", "rest")
	imports("unknown", "/mnt/nas/licence.tgz", 232*time.Minute, nil, runs.Succeeded) // nobody knows what it has
	check("source", "undo", "license", "half")
	imports("again", "source", 270*time.Minute, nil, runs.Succeeded)
	check("source", "latest")
}

// Who exports to one FILE again and again doesn't want to keep each archive. Another person's stays.
func TestRetentionAppliesToWhatItsRequesterReplaced(t *testing.T) {
	t.Parallel()
	_, l := opened(t)
	const file = "/mnt/nas/mine.tgz"
	export := model.Request{Operation: "export cluster", Cluster: "prod", Args: []string{file}}
	moved := ""
	for i, who := range []string{"ann", "ann", "bob", runs.UnknownAccount, runs.UnknownAccount, "ann"} {
		at := time.Now().UTC().Add(time.Duration(i-10) * time.Hour)
		r := runs.Run{ID: fmt.Sprintf("r%d", i), Request: export, Effect: model.Change, By: runs.Principal{Source: runs.FromSlack, ID: who}, State: runs.Running, Asked: at, Started: at,
			Verdict: &model.Verdict{Archives: []backups.Archive{{Path: file, Node: "10.0.0.11", Verdict: "verified"}}}}
		if moved != "" {
			r.Verdict.Archives = append(r.Verdict.Archives, backups.Archive{Run: moved, Path: "/mnt/nas/mine-before-" + r.ID + ".tgz"})
		}
		moved = r.ID
		if err := l.Begin(t.Context(), r); err != nil {
			t.Fatal(err)
		}
		if _, err := l.Transition(t.Context(), r.ID, runs.System, func(_ store.Tx, r *runs.Run) error { r.State = runs.Succeeded; return nil }); err != nil {
			t.Fatal(err)
		}
	}
	h, err := l.History(t.Context(), export, false, true)
	if err != nil || len(h.Earlier) != 6 {
		t.Fatalf("%+v, %v", h.Earlier, err)
	}
	for _, b := range h.Earlier {
		if b.NamedByPerson() == (b.Run == "r0") {
			t.Errorf("%s at %s is named by a person: %t", b.Run, b.Path, b.NamedByPerson())
		}
	}
}

// What an export moved aside is a backup still, with its new path. The file that then comes to
// the path isn't the one that an import has named there.
func TestABackupThatWasMovedStays(t *testing.T) {
	t.Parallel()
	_, l := opened(t)
	now := time.Now().UTC()
	const file, aside = "/mnt/nas/nightly.tgz", "/mnt/nas/nightly-before-second.tgz"
	export := model.Request{Operation: "export cluster", Cluster: "prod", Args: []string{file}}
	for i, r := range []runs.Run{
		{ID: "first", Request: export, Effect: model.Change, Verdict: &model.Verdict{Archives: []backups.Archive{{Path: file, Node: "10.0.0.11", SHA256: "aa", Verdict: "verified"}}}},
		{ID: "import", Request: model.Request{Operation: "import cluster", Cluster: "prod", Args: []string{file}}, Effect: model.Destroy, Plan: &model.Plan{Facts: []model.Fact{{Key: "sha256", Value: "aa"}}}},
		{ID: "second", Request: export, Effect: model.Change, Verdict: &model.Verdict{Archives: []backups.Archive{{Path: file, Node: "10.0.0.11", SHA256: "bb", Verdict: "verified"}, {Run: "first", Path: aside}}}},
	} {
		r.Asked = now.Add(time.Duration(i-10) * time.Hour)
		r.State, r.Started = runs.Running, r.Asked
		if err := l.Begin(t.Context(), r); err != nil {
			t.Fatal(err)
		}
		if _, err := l.Transition(t.Context(), r.ID, runs.System, func(_ store.Tx, r *runs.Run) error { r.State = runs.Succeeded; return nil }); err != nil {
			t.Fatal(err)
		}
	}
	h, err := l.History(t.Context(), export, false, true)
	if err != nil || len(h.Earlier) != 2 {
		t.Fatalf("%+v, %v", h.Earlier, err)
	}
	if b := h.Earlier[0]; b.Run != "second" || b.Path != file || b.Held || !b.Good() {
		t.Errorf("the new one: %+v", b)
	}
	if b := h.Earlier[1]; b.Run != "first" || b.Path != aside || !b.Held || !b.Good() {
		t.Errorf("the one that was moved: %+v", b)
	}
}

// opened returns a new store and its ledger.
func opened(t *testing.T) (store.Store, *runs.Ledger) {
	t.Helper()
	st, err := store.OpenBolt(filepath.Join(t.TempDir(), "a.db"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = st.Close() })
	return st, runs.NewLedger(st)
}

// An export to the name of another's backup that was lost doesn't hide the loss.
func TestALostBackupStaysOnRecord(t *testing.T) {
	t.Parallel()
	_, l := opened(t)
	const file = "/mnt/nas/before-migration.tgz"
	export := model.Request{Operation: "export cluster", Cluster: "prod", Args: []string{file}}
	for i, made := range []struct{ who, lost, seen string }{{"cat", "", ""}, {"ann", "r0", backups.Missing}, {"ann", "r1", backups.Missing}, {"bob", "r2", backups.Altered}} {
		at := time.Now().UTC().Add(time.Duration(i-10) * time.Hour)
		r := runs.Run{ID: fmt.Sprintf("r%d", i), Request: export, Effect: model.Change, By: runs.Principal{Source: runs.FromSlack, ID: made.who}, State: runs.Running, Asked: at, Started: at,
			Verdict: &model.Verdict{Archives: []backups.Archive{{Path: file, Node: "10.0.0.11", Verdict: "verified"}}}}
		if made.lost != "" {
			r.Verdict.Archives = append(r.Verdict.Archives, backups.Archive{Run: made.lost, Seen: made.seen})
		}
		if err := l.Begin(t.Context(), r); err != nil {
			t.Fatal(err)
		}
		if _, err := l.Transition(t.Context(), r.ID, runs.System, func(_ store.Tx, r *runs.Run) error { r.State = runs.Succeeded; return nil }); err != nil {
			t.Fatal(err)
		}
	}
	h, err := l.History(t.Context(), export, false, true)
	if err != nil || len(h.Earlier) != 4 {
		t.Fatalf("%+v, %v", h.Earlier, err)
	}
	for _, b := range h.Earlier {
		lost := map[string]string{"r0": backups.Missing, "r2": backups.Altered}[b.Run] // ann has replaced her own
		if wrong := b.ReadingTrouble(time.Time{}); (wrong != "") != (lost != "") || lost != "" && b.Path == file {
			t.Errorf("%s at %s: %q, gone: %q", b.Run, b.Path, wrong, b.Gone)
		}
	}
}
