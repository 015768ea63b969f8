package notify_test

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/sim/faraway"
	"alsbot/store"
)

// A webhook that was deleted doesn't wake the one on call, who has to know that before the night.
func TestATargetThatIsGoneIsTold(t *testing.T) {
	t.Parallel()
	rc := receive(t, func(_ int, w http.ResponseWriter, _ *http.Request) bool {
		w.WriteHeader(http.StatusBadRequest)
		return false
	})
	h := newRig(t, &config.Config{Notify: []config.Notify{hook("oncall", rc)}})
	h.write(func(tx store.Tx) error {
		return runs.Notify(tx, runs.Notification{Run: "abc", Cluster: "prod", Text: "Failed: export cluster @prod, run abc"}, "oncall", "removed")
	})
	h.start()
	h.sent("")
	h.halt()
	if said := h.outbox(); !strings.Contains(said, "oncall") || !strings.Contains(said, "run abc") || strings.Contains(said, "removed") {
		t.Errorf("the channel hears %q", said)
	}
}

// outbox returns what the channels hear.
func (h *rig) outbox() (said string) {
	h.t.Helper()
	if err := h.st.View(h.t.Context(), func(tx store.Tx) error {
		return store.Bucket[runs.Outgoing]{Name: "outbox"}.Scan(tx, store.Range{}, func(_ string, row runs.Outgoing) bool { said += row.Text; return true })
	}); err != nil {
		h.t.Fatal(err)
	}
	return said
}

// healthchecks.io answers 200 also where there is no such check, or no longer: nobody would
// notice a missed backup then.
func TestAMonitorThatIsGoneIsTold(t *testing.T) {
	t.Parallel()
	rc := receive(t, func(_ int, w http.ResponseWriter, _ *http.Request) bool {
		_, _ = io.WriteString(w, "OK (not found)")
		return false
	})
	h := newRig(t, &config.Config{Schedules: []config.Schedule{{Name: "nightly", Cluster: "prod", Cron: faraway.Cron(), Timezone: "UTC",
		Ping: config.Secret(rc.URL + "/uuid"), PingPrivate: true}}})
	h.write(func(tx store.Tx) error {
		return runs.Notify(tx, runs.Notification{Signal: runs.SignalStart, Run: "abc", Cluster: "prod", Text: "Started: export cluster @prod"}, runs.PingOf("nightly"))
	})
	h.start()
	h.sent("ping:nightly")
	h.halt()
	said := h.outbox()
	if !strings.Contains(said, "schedule nightly") || !strings.Contains(said, "no such check") || strings.Contains(said, "uuid") {
		t.Errorf("the channel hears %q; the log says %s", said, h.log)
	}
}
