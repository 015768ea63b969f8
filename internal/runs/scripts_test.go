package runs_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/store"
)

func scriptThatSays(word string) string { return strings.Repeat("echo "+word+"\n", 100) }

// createWithScript stores a run that has a script in each of its lists of steps. With more than ten hosts, it is stored in parts.
func createWithScript(t *testing.T, st store.Store, id, text string, hosts int) runs.Run {
	t.Helper()
	r := runs.Run{ID: id, State: runs.Running, Private: true, Cluster: model.Cluster{Kind: model.HostsCluster}}
	var steps []model.Step
	for i := range hosts {
		host := fmt.Sprint("web", i)
		steps = append(steps, model.Step{Node: host, Argv: []string{"sh", "-c", text, "greet", host}})
		r.Cluster.Nodes = append(r.Cluster.Nodes, kato.Node{IP: host})
		r.Steps = append(r.Steps, runs.StepRecord{ID: fmt.Sprint(id, "-", i), Step: steps[i]})
	}
	r.Plan = &model.Plan{Steps: steps, Verify: steps, Between: steps, Health: steps}
	commit(t, st, func(tx store.Tx) error { return runs.Create(tx, &r) })
	return r
}

// recordsWith counts the records of runs and of scripts that have a word.
func recordsWith(t *testing.T, st store.Store, word string) (count int) {
	t.Helper()
	for _, bucket := range []string{"runs", "runs.steps", "runs.scripts", "scripts", "scripts.runs"} {
		if err := st.View(t.Context(), func(tx store.Tx) error {
			return tx.Scan(bucket, "", "", false, func(_ string, value []byte) bool {
				if bytes.Contains(value, []byte(word)) {
					count++
				}
				return true
			})
		}); err != nil {
			t.Fatal(err)
		}
	}
	return count
}

func readsBack(t *testing.T, l *runs.Ledger, r runs.Run) {
	t.Helper()
	read, _, err := l.Load(t.Context(), r.ID)
	got, _ := json.Marshal(read)
	want, _ := json.Marshal(r)
	if err != nil || !bytes.Equal(got, want) {
		t.Errorf("run %s reads back as %.600s: %v", r.ID, got, err)
	}
}

func TestAScriptIsStoredOnceForAsLongAsARunHasIt(t *testing.T) {
	t.Parallel()
	st, l := opened(t)
	small := createWithScript(t, st, "small", scriptThatSays("hello"), 2)
	large := createWithScript(t, st, "large", scriptThatSays("hello"), 11)
	for _, r := range []runs.Run{small, large} {
		r.Steps[1].Sent = true
		if _, err := l.PutStep(t.Context(), r.ID, r.Steps[1]); err != nil {
			t.Fatal(err)
		}
		readsBack(t, l, r)
	}
	if n := recordsWith(t, st, "hello"); n != 1 {
		t.Errorf("%d records have the script", n)
	}

	commit(t, st, func(tx store.Tx) error { return runs.Forget(tx, []runs.Run{large}) })
	readsBack(t, l, small)

	small.Steps = nil
	small.Plan = &model.Plan{Steps: []model.Step{{Argv: []string{"bash", "-c", scriptThatSays("goodbye")}}}}
	if err := l.Amend(t.Context(), small.ID, func(r *runs.Run) { *r = small }); err != nil {
		t.Fatal(err)
	}
	readsBack(t, l, small)
	if n := recordsWith(t, st, "hello"); n != 0 {
		t.Errorf("after a new plan, %d records have the old script", n)
	}

	commit(t, st, func(tx store.Tx) error { return runs.Forget(tx, []runs.Run{small}) })
	if n := recordsWith(t, st, ""); n != 0 {
		t.Errorf("%d records have outlasted the last run", n)
	}
	if _, err := runs.VerifyAudit(t.Context(), st, auditlog.AuditHead{}); err != nil {
		t.Error(err)
	}
}

func TestTheAuditNamesADamagedScript(t *testing.T) {
	t.Parallel()
	text := scriptThatSays("hello")
	hash := fmt.Sprintf("%x", sha256.Sum256([]byte(text)))
	for name, damage := range map[string]func(store.Tx) error{
		"missing": func(tx store.Tx) error { return tx.Delete("scripts", hash) },
		"altered": func(tx store.Tx) error { return tx.Put("scripts", hash, []byte(text+"reboot")) },
	} {
		t.Run(name, func(t *testing.T) {
			st, l := opened(t)
			hit := createWithScript(t, st, "hit", text, 11)
			spared := createWithScript(t, st, "spared", scriptThatSays("goodbye"), 1)
			commit(t, st, damage)
			found, err := runs.VerifyAudit(t.Context(), st, auditlog.AuditHead{})
			if err == nil || !strings.Contains(err.Error(), "run hit: the script greet ("+hash[:12]) || found.Runs != 1 {
				t.Errorf("%d runs match: %v", found.Runs, err)
			}
			readsBack(t, l, spared)

			readsBack(t, l, createWithScript(t, st, "new", text, 1))
			readsBack(t, l, hit)
			var log strings.Builder
			if err := auditlog.ExportAudit(t.Context(), st, &log); err != nil || strings.Count(log.String(), hash+" was "+name) != 1 {
				t.Errorf("the repair isn't in the audit log once: %v\n%s", err, &log)
			}
		})
	}
}
