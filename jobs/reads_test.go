package jobs_test

import (
	"slices"
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/enginetest"
	"alsbot/store"
)

// One person's reads that hang leave room for those of others, and one that has
// no place yet can be cancelled.
func TestOnePersonsReadsLeaveRoom(t *testing.T) {
	enginetest.Long(t)
	const ofOne = 20
	h := enginetest.New(t, nil)
	if err := h.Cluster.Fault("hang", "session"); err != nil {
		t.Fatal(err)
	}
	states := map[string]runs.State{}
	look := func() error {
		list, err := h.Ledger.Recent(t.Context(), "prod", 2*ofOne)
		for _, r := range list {
			states[r.ID] = r.State
		}
		return err
	}
	var asked []string
	for range ofOne + 2 {
		asked = append(asked, h.Run("U0DAN", "version"))
	}
	waiting := func() (ids []string) {
		return slices.DeleteFunc(slices.Clone(asked), func(id string) bool { return states[id] != runs.Planned })
	}
	h.Eventually("runs", "one person's reads run", func(store.Tx) (bool, error) { err := look(); return len(waiting()) == 2, err })
	h.Until(h.Run("U0EVE", "version"), runs.Running)
	h.Ask("U0DAN", "cancel "+waiting()[0])
	h.Until(waiting()[0], runs.Cancelled)
}

// A viewer's reads that hang take no changing command's way to the node: it is
// planned, approved, run and cancelled beside them.
func TestReadsThatHangHoldUpNoChange(t *testing.T) {
	enginetest.Long(t)
	h := enginetest.New(t, nil)
	h.Fault("silent", "yes:inspect")
	for range 12 {
		h.Until(h.Run("U0DAN", "inspect"), runs.Running)
	}
	h.Eventually("runs", "reads are at work on the node", func(store.Tx) (bool, error) {
		calls, err := h.Cluster.Called("inspect")
		return len(calls) >= 4, err
	})
	id := h.Run("U0ANN", "restart router")
	h.Until(id, runs.Awaiting)
	h.Press("U0BOB", id, true)
	h.Until(id, runs.Succeeded)
	h.Called(1, "restart")
}
