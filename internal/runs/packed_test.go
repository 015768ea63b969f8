package runs_test

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/store"
)

func TestARunWithTheSameWordsOnManyNodesFitsARecord(t *testing.T) {
	st, err := store.OpenBolt(filepath.Join(t.TempDir(), "a.db"), store.Ballast(0))
	if err != nil {
		t.Fatal(err)
	}
	defer st.Close()
	r := runs.Run{ID: "many", Private: true, Plan: &model.Plan{Verify: []model.Step{{Name: "without a command"}}}}
	for i := range 100 {
		step := model.Step{Argv: []string{"install", strings.Repeat("curl=1 ", 2000), "", "0 1", fmt.Sprint(i)}}
		r.Plan.Steps, r.Plan.Verify = append(r.Plan.Steps, step), append(r.Plan.Verify, step)
		r.Steps = append(r.Steps, runs.StepRecord{Step: step})
	}
	want, _ := json.Marshal(r)
	var read runs.Run
	if err := st.Update(t.Context(), func(tx store.Tx) (err error) {
		if err = runs.Create(tx, &r); err == nil {
			read, _, err = runs.Get(tx, r.ID)
		}
		return err
	}); err != nil {
		t.Fatal(err)
	}
	for what, run := range map[string]runs.Run{"was stored": r, "was read": read} {
		if got, _ := json.Marshal(run); string(got) != string(want) {
			t.Errorf("the run that %s has changed", what)
		}
	}
	if json.Unmarshal([]byte(`{"argv_words":["a"],"steps":[{"step":{"argv":["0 1"]}}]}`), new(runs.Run)) == nil {
		t.Error("a record that lacks a word can be read")
	}
}
