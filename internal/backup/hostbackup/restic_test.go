package hostbackup

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
)

// These tests play the weeks that test/system/databases can't wait for. It runs the same steps with the real restic.

// weeks is a cluster with one incremental source, and the snapshots in its repository.
type weeks struct {
	model.Cluster
	t         *testing.T
	snapshots []string
	bytes     int64
	pruned    []int
	nights    int
}

func newWeeks(t *testing.T, bytes int64) *weeks {
	t.Helper()
	return &weeks{t: t, bytes: bytes, Name: "web", Kind: model.HostsCluster, Nodes: []kato.Node{{IP: "web1"}},
		BackupDir: "/backups", Scheduled: true, Keep: backups.Keep{Daily: 7, Weekly: 4}, Asked: time.Date(2027, 1, 4, 3, 0, 0, 0, time.UTC),
		Sources: []source.Source{{Kind: source.Paths, Names: []string{"/srv"}, Incremental: true, Repository: "/nas/{HOST}"}}}
}

// answer returns what the host prints for some steps.
func (w *weeks) answer(steps []model.Step) (rs model.Results) {
	repository := "repository=" + strings.Repeat("a", 64) + "\n"
	for _, s := range steps {
		res := s.Result()
		printed := "real=/backups\ncomplete=yes\n"
		switch args := s.Argv[len(hostRun{}.argv(resticTendScript, source.Part{})):]; {
		case s.Key == stepCheckRepository.Key:
			printed = repository + "checked=yes\nsnapshots="
			for _, id := range w.snapshots {
				printed += id[:listedLength] + " "
			}
			for _, id := range args[4:] {
				printed += "\nforgotten=" + id
				w.snapshots = slices.DeleteFunc(w.snapshots, func(other string) bool { return other == id })
			}
			if args[3] == "1" {
				printed += "\npruned=yes"
				w.pruned = append(w.pruned, w.nights)
			}
		case s.Secret != "":
			id := model.DigestOf(w.Run)
			w.snapshots = append(w.snapshots, id)
			printed = fmt.Sprintf("%ssnapshot=%s\ncount=9\nbytes=%d\nsize=200\nsha256=%[2]s\n", repository, id, w.bytes)
		}
		res.Output = []byte(printed)
		rs = append(rs, res)
	}
	return rs
}

// judge plays an operation, and returns its verdict.
func (w *weeks) judge(op model.Operation, args ...string) model.Verdict {
	w.t.Helper()
	r := model.Request{Operation: op.Name, Cluster: w.Name, Args: args}
	checks, err := op.Checks(r, w.Cluster)
	p, unplanned := op.Plan(r, w.Cluster, w.answer(checks))
	if err := cmp.Or(err, unplanned); err != nil {
		w.t.Fatal(err)
	}
	stored := w.Cluster
	stored.History.Archives = archives.NeededForVerdict(r, w.Cluster, p, false)
	return op.Judge(r, stored, p, w.answer(p.Steps))
}

// run plays an operation that has to succeed, and records its verdict.
func (w *weeks) run(op model.Operation, args ...string) model.Verdict {
	w.t.Helper()
	v := w.judge(op, args...)
	if v.Outcome != model.Succeeded || v.Concern {
		w.t.Fatalf("night %d: %s", w.nights, v.Summary)
	}
	for _, news := range v.Archives {
		if i := slices.IndexFunc(w.History.Archives, func(a backups.Archive) bool { return a.Run == news.Run }); i >= 0 {
			w.History.Archives[i] = w.History.Archives[i].With(news)
			continue
		}
		news.Run, news.Of, news.Cluster = w.Run, w.Run, w.Name
		news.At, news.Scheduled = w.Asked, true
		w.History.Archives = slices.Insert(w.History.Archives, 0, news)
	}
	return v
}

// night takes a backup, and then removes the receipts that a function chooses.
func (w *weeks) night(removes func(a backups.Archive, isDropped bool) bool) {
	w.t.Helper()
	w.nights++
	w.Run, w.Asked = fmt.Sprint("run", w.nights), w.Asked.AddDate(0, 0, 1)
	w.run(Take)
	decisions := backups.Retain(w.Keep, backups.OnNodes(w.History.Archives), w.Asked)
	for i, a := range w.History.Archives {
		if removes(a, decisions[a.Run].Remove) {
			w.History.Archives[i].Gone = "removed"
		}
	}
}

func byRetention(_ backups.Archive, isDropped bool) bool { return isDropped }

func TestTenWeeksOfSnapshotsFollowRetention(t *testing.T) {
	w := newWeeks(t, 1<<30)
	for range 70 {
		w.night(byRetention)
		for _, a := range backups.OnNodes(w.History.Archives) {
			if !slices.Contains(w.snapshots, archives.SnapshotOf(a).ID) || !a.Good() {
				t.Fatalf("night %d has lost %s, which retention keeps", w.nights, a.Run)
			}
		}
		if kept := len(backups.OnNodes(w.History.Archives)); len(w.snapshots) > kept+2 { // A night may end a day and a week.
			t.Fatalf("night %d has %d snapshots for %d backups", w.nights, len(w.snapshots), kept)
		}
	}
	if len(w.pruned) < 7 {
		t.Fatalf("restic has pruned in the nights %v", w.pruned)
	}
	for i, night := range w.pruned[1:] {
		if days := night - w.pruned[i]; days != 7 && days != 8 {
			t.Errorf("restic has pruned in the nights %v", w.pruned)
		}
	}
}

func TestReceiptsAloneForgetNoSnapshot(t *testing.T) {
	lost, stuck := newWeeks(t, 1<<30), newWeeks(t, 1<<30)
	for range 20 {
		lost.night(func(backups.Archive, bool) bool { return true })
		stuck.night(func(backups.Archive, bool) bool { return false })
	}
	for _, a := range lost.History.Archives[:7] {
		if !slices.Contains(lost.snapshots, archives.SnapshotOf(a).ID) || !a.Good() {
			t.Errorf("the loss of its receipt has cost the snapshot of %s", a.Run)
		}
	}
	if len(stuck.snapshots) != 20 {
		t.Errorf("%d of 20 snapshots are left, although each has a receipt", len(stuck.snapshots))
	}
}

func TestNewerArchivesOfTheSeriesTakeThePlaceOfSnapshots(t *testing.T) {
	w := newWeeks(t, 1<<30)
	w.night(func(backups.Archive, bool) bool { return true })
	for range 60 {
		if len(archives.Dropped(w.Cluster, "web1")) > 0 {
			break
		}
		w.Asked = w.Asked.AddDate(0, 0, 1)
		a, part := w.History.Archives[0], *w.History.Archives[0].Source
		a.Run, a.Gone = fmt.Sprint("archive", len(w.History.Archives)), ""
		a.At, a.Source = w.Asked, &part
		part.Snapshot = nil
		w.History.Archives = slices.Insert(w.History.Archives, 0, a)
	}
	if newer := len(w.History.Archives) - 1; newer < 7 || newer == 60 {
		t.Errorf("the snapshot has stayed for %d newer archives", newer)
	}
}

func TestARehearsalReadsALargeRepositoryInQuarters(t *testing.T) {
	for bytes, want := range map[int64]string{10 << 30: "all all all all all", 11 << 30: "1 2 3 4 1"} {
		w := newWeeks(t, bytes)
		var read []string
		for range 5 {
			for range 30 {
				w.night(byRetention)
			}
			_, words, _ := strings.Cut(w.run(Rehearsal(), model.Latest).Report, "restic has read ")
			read = append(read, strings.Fields(strings.TrimPrefix(words, "quarter"))[0])
			if shown := archives.WhatWasRead(w.History.Archives[0]); strings.Contains(shown, "quarter") != (bytes > maxWholeRead) {
				t.Errorf("the screens say %q", shown)
			}
		}
		if got := strings.Join(read, " "); got != want {
			t.Errorf("of %d bytes, the rehearsals have read %s", bytes, got)
		}
	}
}

func TestARepositoryThatStallsIsNotDamaged(t *testing.T) {
	for cause, want := range map[string]bool{"i/o timeout": false, "no such file or directory": true,
		"timeout.js not found in index": true} {
		res := stepCheckRepository.Step("web1", nil).Result()
		res.Exit, res.Output = 1, []byte("restic=Load(<data/3a>) returned error: "+cause+
			"\nrestic=Fatal: repository contains errors\nproblem=restic-check\n")
		if k := (repository{}).readCheck(model.Plan{}, "web1", model.Results{res}); k.isDamaged != want || !k.why.isSet() {
			t.Errorf("%s: %+v", cause, k)
		}
	}
}

func TestWhichSuspectSnapshotsACheckClears(t *testing.T) {
	for _, tt := range []struct {
		name      string
		change    func(w *weeks, a *backups.Archive)
		isCleared bool
	}{
		{"it was called lost", func(_ *weeks, a *backups.Archive) { a.Source.Snapshot.State = source.Vanished }, true},
		{"an earlier check has found it", func(*weeks, *backups.Archive) {}, true},
		{"its repository was damaged", func(_ *weeks, a *backups.Archive) { a.Source.Snapshot.State = source.Flawed }, true},
		{"it is lost", func(w *weeks, a *backups.Archive) {
			a.Source.Snapshot.State = source.Vanished
			w.snapshots = w.snapshots[:1]
		}, false},
		{"it waits for an approver", func(_ *weeks, a *backups.Archive) { a.OnlySmall = true }, false},
		{"it is far too small", func(_ *weeks, a *backups.Archive) { a.Source.Snapshot.Bytes = 1 << 20 }, false},
		{"it has no files", func(_ *weeks, a *backups.Archive) { a.Files = "0" }, false},
	} {
		w := newWeeks(t, 1<<30)
		w.night(byRetention)
		w.night(byRetention)
		w.History.Archives[0].Verdict = backups.Suspect
		tt.change(w, &w.History.Archives[0])

		w.night(byRetention)
		if a := w.History.Archives[1]; a.Good() != tt.isCleared {
			t.Errorf("%s: the backup is %s, and its snapshot %q", tt.name, a.Verdict, a.Source.Snapshot.State)
		}
	}
}

func TestALossAmongTheSuspectNightsIsFoundWhenTheyAreCleared(t *testing.T) {
	w := newWeeks(t, 1<<30)
	for range 3 {
		w.night(byRetention)
	}
	for i := range w.History.Archives {
		w.History.Archives[i].Verdict = backups.Suspect
	}

	// The tree has lost most of its files before the third night.
	w.bytes = 1 << 20
	w.History.Archives[0].Source.Snapshot.Bytes = w.bytes
	w.Run, w.Asked = "tonight", w.Asked.AddDate(0, 0, 1)
	v := w.judge(Take)

	var judged []string
	for _, a := range v.Archives {
		if a.Verdict != "" {
			judged = append(judged, cmp.Or(a.Run, "tonight")+" "+a.Verdict)
		}
	}
	if got := strings.Join(judged, ", "); got != "run1 verified, run2 verified, tonight suspect" || v.Outcome == model.Succeeded {
		t.Errorf("the run has %s, with %s", v.Outcome, got)
	}
}

func TestOnlyAPersonAcceptsAnotherRepositoryAndOnlyAfterItWasReported(t *testing.T) {
	for _, tt := range []struct {
		missing                 int
		isScheduled, acceptsAny bool
	}{
		{missing: 0},
		{missing: 1},
		{missing: 2, acceptsAny: true},
		{missing: 2, isScheduled: true},
	} {
		w := newWeeks(t, 1<<30)
		w.night(byRetention)
		w.night(byRetention)
		for _, a := range w.History.Archives[:tt.missing] {
			a.Source.Snapshot.State = source.Vanished
		}
		w.Scheduled = tt.isScheduled

		r, _ := repositoryOn(w.Cluster, "web1")
		if id := r.expectedID(w.Cluster); (id == "") != tt.acceptsAny {
			t.Errorf("%+v: the repository must have the ID %q", tt, id)
		}
	}
}

func TestAPlaceOfAForgottenSnapshotComesFromTheNextOlderOne(t *testing.T) {
	night := func(day int, id string, paths ...string) backups.Archive {
		part := source.Part{Kind: source.Paths, Snapshot: &source.Snapshot{RepositoryID: "ours", ID: id}}
		for _, name := range paths {
			part.Layout.Places = append(part.Layout.Places, source.Subtree{Path: name, HasFiles: true})
		}
		return backups.Archive{Run: id, At: time.Date(2027, 1, day, 3, 0, 0, 0, time.UTC), Source: &part}
	}
	series := []backups.Archive{
		night(3, "third", "/srv/new", "/srv/photos"),
		night(2, "second", "/srv/photos"),
		night(1, "first", "/srv/old", "/srv/photos"),
	}

	for _, tt := range []struct {
		repository snapshotList
		want       string
	}{
		{snapshotList{}, "/srv/new third, /srv/photos third"},
		{snapshotList{"ours", map[string]bool{"first": true, "second": true, "third": true}}, "/srv/new third, /srv/photos third"},
		{snapshotList{"ours", map[string]bool{"first": true, "second": true}}, "/srv/new third, /srv/photos second"},
		{snapshotList{"ours", map[string]bool{"first": true}}, "/srv/new third, /srv/photos first"},
		{snapshotList{"ours", map[string]bool{}}, "/srv/new third, /srv/photos third"},
		{snapshotList{"another", map[string]bool{"first": true}}, "/srv/new third, /srv/photos third"},
	} {
		var w expectedData
		w.add(series, tt.repository)

		var chosen []string
		for _, p := range w.places {
			chosen = append(chosen, p.Path+" "+p.backup.Run)
		}
		slices.Sort(chosen)
		if got := strings.Join(chosen, ", "); got != tt.want {
			t.Errorf("with %v, the places are %s, want %s", tt.repository, got, tt.want)
		}
	}
}
