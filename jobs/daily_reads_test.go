package jobs_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/sim/enginetest"
	"alsbot/sim/sweep"
	"alsbot/store"
)

// A small export that leaves out the databases is a backup, and no one may take it for all.
func TestWhatABackupLeavesOutIsSaid(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	v := enginetest.NewVault(t, config.Keep{})
	v.Export("export cluster --exclude-main-db --exclude-mysql")
	if says := v.Ask("U0DAN", "clusters").Pre; !strings.Contains(says, ", without main-db, mysql)") {
		t.Errorf("clusters:\n%s", says)
	}
	if says := details(v.Rig, v.Until(v.Run("U0DAN", "daily"), runs.Succeeded)); !strings.Contains(says, " old, without main-db, mysql, ") {
		t.Errorf("daily:\n%s", says)
	}
}

// Monitoring, or anybody, may read a cluster thousands of times a day. The daily report
// still tells of the run that failed before, and of the request that waits. What was mistyped, or
// only planned, is no failure.
func TestReadsHideNothingFromTheDailyReport(t *testing.T) {
	enginetest.Long(t)
	h := enginetest.New(t, nil)
	failed, mistyped, waits := h.Run("U0ANN", "maintenance on"), h.Run("U0ANN", "restart no-such-role"), h.Run("U0ANN", "restart router")
	h.Until(failed, runs.Succeeded)
	h.Until(mistyped, runs.Failed)
	h.Until(h.Run("U0ANN", "plan restart no-such-role"), runs.Failed)
	h.Until(waits, runs.Awaiting)
	h.Offline(func(tx store.Tx) (err error) {
		r, _, err := enginetest.Records.Get(tx, failed)
		r.State = runs.Failed
		err = errors.Join(err, enginetest.Records.Put(tx, failed, r))
		for i := range 5001 {
			at := time.Now().UTC()
			r := runs.Run{ID: fmt.Sprintf("read%06d", i), Text: "version @prod", Request: model.Request{Operation: "version", Cluster: "prod"}, Effect: model.Read, State: runs.Succeeded, Asked: at, Ended: at}
			key := runs.TimeKey(at) + "/" + r.ID
			err = errors.Join(err, enginetest.Records.Put(tx, r.ID, r), store.Bucket[string]{Name: "runs.time"}.Put(tx, key, r.ID),
				store.Bucket[string]{Name: "runs.cluster"}.Put(tx, "prod/"+key, r.ID))
		}
		return err
	})
	text := details(h, h.Until(h.Run("U0ANN", "daily"), runs.Succeeded))
	if !strings.Contains(text, failed+")") || strings.Contains(text, mistyped) || !strings.Contains(text, waits) {
		t.Error(text)
	}
}
