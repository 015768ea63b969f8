package changes_test

import (
	"bytes"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/present/changes"
	"alsbot/internal/runs"
	"alsbot/store"
)

var ann = runs.Principal{Source: runs.FromSlack, ID: "U0ANN", Handle: "ann"}

// installation is a store in simulated time, which begins on 1 January 2000.
type installation struct {
	t *testing.T
	changes.Source
	ledger *runs.Ledger
}

func withInstallation(t *testing.T, test func(in installation)) {
	synctest.Test(t, func(t *testing.T) {
		cfg := &config.Config{Clusters: []config.Cluster{{Name: "prod"}, {Name: "staging"}}}
		cfg.Store.Path = filepath.Join(t.TempDir(), "alsbot.db")
		st, err := store.OpenBolt(cfg.Store.Path, store.Ballast(0))
		if err != nil {
			t.Fatal(err)
		}
		defer st.Close()
		test(installation{t, changes.Source{Config: cfg, Store: st, Clean: strings.TrimSpace}, runs.NewLedger(st)})
	})
}

func (in installation) must(err error) {
	in.t.Helper()
	if err != nil {
		in.t.Fatal(err)
	}
}

func (in installation) update(fn func(store.Tx) error) {
	in.t.Helper()
	in.must(in.Store.Update(in.t.Context(), fn))
}

// request records a run, and takes it through states.
func (in installation) request(id string, req model.Request, effect model.Effect, states ...runs.State) {
	in.t.Helper()
	in.must(in.ledger.Begin(in.t.Context(), runs.Run{ID: id, Text: req.Command(), Request: req, Effect: effect, By: ann,
		State: runs.Planned, Asked: time.Now()}))
	in.enter(id, states...)
}

func (in installation) restart(id, cluster string, states ...runs.State) {
	in.t.Helper()
	in.request(id, model.Request{Operation: "restart", Cluster: cluster}, model.Restart, states...)
}

func (in installation) enter(id string, states ...runs.State) {
	in.t.Helper()
	for _, state := range states {
		_, err := in.ledger.Transition(in.t.Context(), id, runs.System, func(_ store.Tx, r *runs.Run) error {
			r.State = state
			return nil
		})
		in.must(err)
	}
}

func (in installation) query(clusters []string, period ...string) (q changes.Query) {
	in.t.Helper()
	in.must(in.Store.View(in.t.Context(), func(tx store.Tx) (err error) {
		q, err = changes.NewQuery(tx, in.Config, model.Request{Args: period}, clusters)
		return err
	}))
	return q
}

func (in installation) find(q changes.Query) (changes.Report, []changes.Row) {
	in.t.Helper()
	report, err := in.Find(in.t.Context(), q)
	in.must(err)
	var rows []changes.Row
	in.must(report.Rows(func(r changes.Row) error { rows = append(rows, r); return nil }))
	return report, rows
}

// lists fails the test unless a query has exactly these rows, each as its run, its cluster and its result.
func (in installation) lists(q changes.Query, want ...string) changes.Header {
	in.t.Helper()
	report, rows := in.find(q)
	var got []string
	for _, r := range rows {
		got = append(got, fmt.Sprint(r.Run, " ", r.Cluster, " ", r.Result))
	}
	if !slices.Equal(got, want) || report.Header.Count != len(want) {
		in.t.Errorf("the report counts %d and lists %q, not %q", report.Header.Count, got, want)
	}
	return report.Header
}

func TestAChangeIsARunThatStartedAndIsNoRead(t *testing.T) {
	withInstallation(t, func(in installation) {
		in.restart("open", "prod", runs.Running)
		in.restart("rejected", "prod", runs.Awaiting, runs.Rejected)
		in.restart("withdrawn", "prod", runs.Queued, runs.Cancelled)
		in.restart("waits", "prod", runs.Queued)
		in.request("read", model.Request{Operation: "status", Cluster: "prod"}, model.Read, runs.Running, runs.Succeeded)
		in.request("frame", model.Request{Operation: "restart", Group: "all"}, model.Restart, runs.Running, runs.Succeeded)
		in.restart("halfway", "prod", runs.Running, runs.Cancelled)
		in.restart("lost", "staging", runs.Running, runs.Lost)
		in.update(func(tx store.Tx) error { return runs.Record(tx, ann, "acknowledged", "lost", "") })
		in.lists(in.query(nil), "open prod running", "halfway prod cancelled", "lost staging lost")
		if _, rows := in.find(in.query([]string{"staging"})); len(rows) != 1 || rows[0].Details != "Acknowledged by ann (U0ANN)." {
			t.Errorf("@staging has %+v", rows)
		}
	})
}

func TestAChangeIsInEveryPeriodInWhichItRan(t *testing.T) {
	withInstallation(t, func(in installation) {
		in.restart("first", "prod", runs.Running, runs.Succeeded)
		in.restart("across", "prod", runs.Running)
		in.restart("delayed", "prod", runs.Queued)
		time.Sleep(24 * time.Hour)
		in.enter("delayed", runs.Running, runs.Succeeded)
		in.enter("across", runs.Failed)
		time.Sleep(24 * time.Hour)
		h := in.lists(in.query(nil, "2000-01-01"), "first prod succeeded", "across prod failed")
		if got := h.Period(); got != "from 2000-01-01 through 2000-01-01 (UTC)" {
			t.Errorf("the period is %s", got)
		}
		in.lists(in.query(nil, "yesterday"), "across prod failed", "delayed prod succeeded")
		in.lists(in.query(nil, "today"))
	})
}

// A query that was made before the renaming must not get the changes of the cluster that has taken its name.
func TestChangesFollowClustersThatSwapTheirNames(t *testing.T) {
	withInstallation(t, func(in installation) {
		in.restart("a", "prod", runs.Running, runs.Succeeded)
		in.restart("b", "staging", runs.Running, runs.Succeeded)
		in.restart("c", "gone", runs.Running, runs.Succeeded)
		before := in.query([]string{"prod"})
		in.update(func(tx store.Tx) error {
			_, err := runs.RenameAll(tx, map[string]string{"prod": "staging", "staging": "prod"})
			return err
		})
		in.restart("d", "prod", runs.Running, runs.Succeeded)
		in.lists(in.query([]string{"prod"}), "b prod succeeded", "d prod succeeded")
		in.lists(before, "a staging succeeded")
		in.lists(in.query(nil), "a staging succeeded", "b prod succeeded", "c gone succeeded", "d prod succeeded")
	})
}

func TestATamperedLogIsNotVerified(t *testing.T) {
	key := func(seq int) string { return fmt.Sprintf("%016x", seq) }
	for says, tamper := range map[string]func(store.Tx) error{
		"entry 2 (running, 2000-01-01T00:00:00Z) was changed": func(tx store.Tx) error {
			raw, err := tx.Get("audit", key(2))
			raw = bytes.Replace(raw, []byte(`"command":"restart`), []byte(`"command":"start`), 1)
			return errors.Join(err, tx.Put("audit", key(2), raw))
		},
		"entry 1 is missing":    func(tx store.Tx) error { return tx.Delete("audit", key(1)) },
		"entry 3 can't be read": func(tx store.Tx) error { return tx.Put("audit", key(3), []byte("{")) },
		"entry 6 can't be read": func(tx store.Tx) error { return tx.Put("audit", key(6), []byte("{")) },
		"doesn't have entry 6":  func(tx store.Tx) error { return tx.Delete("audit", key(6)) },
	} {
		withInstallation(t, func(in installation) {
			in.restart("a", "prod", runs.Running, runs.Succeeded)
			in.restart("b", "prod", runs.Running, runs.Succeeded)
			in.must(changes.HeadFile(in.Config).Keep(in.t.Context(), in.Store))
			in.update(tamper)
			report, rows := in.find(in.query(nil))
			var csv, asJSON bytes.Buffer
			in.must(errors.Join(report.WriteCSV(&csv), report.WriteJSON(&asJSON)))
			for _, text := range []string{report.Header.Summary(), strings.TrimLeft(csv.String(), "\uFEFF\"")} {
				if !strings.HasPrefix(text, "⛔ AUDIT LOG NOT VERIFIED") || !strings.Contains(text, says) ||
					strings.Contains(text, "is verified") {
					t.Errorf("the header doesn't say %q:\n%s", says, text)
				}
			}
			if len(rows) != 2 || !strings.Contains(asJSON.String(), `"verified":false`) {
				t.Errorf("%s: %s", says, &asJSON)
			}
		})
	}
}

func TestTheGapOfARestoreIsSaidInItsPeriod(t *testing.T) {
	withInstallation(t, func(in installation) {
		in.restart("a", "prod", runs.Running, runs.Succeeded)
		time.Sleep(50 * time.Hour)
		in.must(changes.HeadFile(in.Config).Restored(in.t.Context(), in.Store, "older", func(store.Tx, time.Time) error { return nil }))
		time.Sleep(24 * time.Hour)
		const says = "Changes from 2000-01-01 00:00 to 2000-01-03 02:00 may be missing"
		if h := in.lists(in.query(nil, "2000-01-02")); !h.Verified || !strings.Contains(h.Summary(), says) {
			t.Error(h.Summary())
		}
		if h := in.lists(in.query(nil, "today")); len(h.Gaps) > 0 {
			t.Error(h.Summary())
		}
	})
}

func TestAReportThatBreaksOffIsAnError(t *testing.T) {
	withInstallation(t, func(in installation) {
		in.restart("a", "prod", runs.Running, runs.Succeeded)
		in.restart("b", "prod", runs.Running)
		report, _ := in.find(in.query(nil))
		var whole bytes.Buffer
		in.must(report.WriteJSON(&whole))
		text := strings.TrimSpace(whole.String())
		for n := range len(text) + 1 {
			read, err := changes.ReadJSON(strings.NewReader(text[:n]))
			if err == nil {
				err = read.Rows(func(changes.Row) error { return nil })
			}
			if (err == nil) != (n == len(text)) {
				t.Fatalf("reading %s: %v", text[:n], err)
			}
		}
	})
}

func TestOnlyAScheduledProcedureWhoseStepsAllProduceFilesIsRoutine(t *testing.T) {
	withInstallation(t, func(in installation) {
		dump := []model.Step{{Key: "dump"}, {Key: "read", Produces: "db.sql"}}
		scheduled := func(id string, steps []model.Step, effect model.Effect, end runs.State) {
			req := model.Request{Operation: "dump", Cluster: "prod", Definition: id}
			in.must(in.ledger.Begin(in.t.Context(), runs.Run{ID: id, Request: req, Effect: effect, Plan: &model.Plan{Effect: effect, Steps: steps},
				By: runs.Principal{Source: runs.FromSchedule, ID: "nightly"}, State: runs.Planned, Asked: time.Now()}))
			in.enter(id, runs.Running, end)
		}
		scheduled("good", dump, model.Change, runs.Succeeded)
		scheduled("bad", dump, model.Change, runs.Failed)
		scheduled("deletes", append(dump, model.Step{Key: "delete"}), model.Change, runs.Succeeded)
		scheduled("restarts", dump, model.Restart, runs.Succeeded)
		scheduled("other", dump[:1], model.Change, runs.Succeeded)
		in.request("typed", model.Request{Operation: "export cluster", Cluster: "prod"}, model.Change, runs.Running, runs.Succeeded)
		// What the config says today changes nothing about a past run.
		in.Config.Procedures = []config.Procedure{{Name: "dump", Steps: []config.Step{{Produces: "db.sql"}}}}
		h := in.lists(in.query(nil), "bad prod failed", "deletes prod succeeded", "restarts prod succeeded", "other prod succeeded",
			"typed prod succeeded")
		if h.Routine != 1 {
			in.t.Errorf("%d runs count as routine", h.Routine)
		}
	})
}

// The entries of 1.3.0 don't say whether a run only backs up.
func TestAnEarlierRunIsRoutineByItsRecord(t *testing.T) {
	withInstallation(t, func(in installation) {
		dump := []model.Step{{Key: "dump"}, {Key: "read", Produces: "db.sql"}}
		for id, steps := range map[string][]model.Step{"dumps": dump, "deletes": append(dump, model.Step{Key: "delete"})} {
			in.must(in.ledger.Begin(in.t.Context(), runs.Run{ID: id, Request: model.Request{Operation: "dump", Cluster: "prod", Definition: id},
				Effect: model.Change, By: runs.Principal{Source: runs.FromSchedule, ID: "nightly"}, State: runs.Planned, Asked: time.Now()}))
			in.enter(id, runs.Running) // Without a plan, this entry is like one of 1.3.0.
			_, err := in.ledger.Transition(in.t.Context(), id, runs.System, func(_ store.Tx, r *runs.Run) error {
				r.Plan = &model.Plan{Effect: model.Change, Steps: steps}
				r.State = runs.Succeeded
				return nil
			})
			in.must(err)
		}
		if h := in.lists(in.query(nil), "deletes prod succeeded"); h.Routine != 1 {
			in.t.Errorf("%d runs count as routine", h.Routine)
		}
	})
}
