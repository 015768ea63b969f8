package notify_test

import (
	"bytes"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/store"
)

// refuse starts a server that answers a status to what has a word in it.
func refuse(t *testing.T, status int, word string) *receiver {
	rc := receive(t, nil)
	take := rc.Config.Handler
	rc.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if strings.Contains(string(body), word) {
			w.WriteHeader(status)
			return
		}
		r.Body = io.NopCloser(bytes.NewReader(body))
		take.ServeHTTP(w, r)
	})
	return rc
}

// A firewall's rule may hit a text, and a server may stumble over it.
func TestTheOthersGoOnWithoutARefusedMessage(t *testing.T) {
	t.Parallel()
	for _, status := range []int{http.StatusForbidden, http.StatusNotFound, http.StatusInternalServerError} {
		rc := refuse(t, status, "first")
		h := newRig(t, &config.Config{Clusters: []config.Cluster{{Name: "prod"}}, Notify: []config.Notify{hook("oncall", rc)}})
		h.WarnAtOnce()
		h.start()
		for _, text := range []string{"first", "second", "third"} {
			h.notify(text, "oncall")
		}
		h.until(func() bool { return len(rc.all()) == 2 && strings.Contains(h.outbox(), "The message was: first") })
		h.halt()
		if left := h.left(""); slices.Contains(left, "oncall first") == (status == http.StatusNotFound) {
			t.Errorf("%d: %q wait", status, left)
		}
	}
}

// The monitor hears of the next run, though it has refused what it was told of the last one.
func TestAPingThatIsRefusedHoldsUpNoOther(t *testing.T) {
	t.Parallel()
	rc := refuse(t, http.StatusForbidden, "first")
	h := newRig(t, &config.Config{Schedules: []config.Schedule{{Name: "nightly", Channel: "C0OPS", Ping: config.Secret(rc.URL), PingPrivate: true}}})
	h.start()
	for _, text := range []string{"first", "second"} {
		h.write(func(tx store.Tx) error {
			return runs.Notify(tx, runs.Notification{Signal: runs.SignalFail, Run: "abc", Text: text}, runs.PingOf("nightly"))
		})
	}
	h.sent("")
	h.halt()
	if got := rc.all(); !slices.Equal(got, []string{"/fail second"}) || !strings.Contains(h.outbox(), "The monitor of schedule nightly heard nothing of run abc: it answered 403 Forbidden.") {
		t.Errorf("got %q; the channel hears %q", got, h.outbox())
	}
}

// Whoever says when to come again is left alone until then.
func TestRetryAfter(t *testing.T) {
	t.Parallel()
	for _, status := range []int{http.StatusTooManyRequests, http.StatusServiceUnavailable} {
		rc := receive(t, func(_ int, w http.ResponseWriter, _ *http.Request) bool {
			w.Header().Set("Retry-After", "1800")
			w.WriteHeader(status)
			return false
		})
		h := newRig(t, &config.Config{Notify: []config.Notify{hook("oncall", rc)}})
		h.start()
		h.notify("one", "oncall")
		h.until(func() bool { rc.mu.Lock(); defer rc.mu.Unlock(); return rc.n > 0 })
		h.notify("two", "oncall")
		time.Sleep(50 * time.Millisecond) // fifty times the usual wait
		h.halt()
		if rc.n != 1 {
			t.Errorf("%d: it was called %d times", status, rc.n)
		}
	}
}

// The channel hears once that a target gets nothing, whatever restarts, how much it has missed
// after a day, and once that it is well again.
func TestAnOutageIsToldOnceADayAndItsEnd(t *testing.T) {
	t.Parallel()
	well := false
	rc := receive(t, func(_ int, w http.ResponseWriter, _ *http.Request) bool {
		if !well {
			w.WriteHeader(http.StatusGone)
		}
		return well
	})
	h := newRig(t, &config.Config{Clusters: []config.Cluster{{Name: "prod"}}, Notify: []config.Notify{hook("oncall", rc)}})
	send := func(texts ...string) {
		for _, text := range texts {
			h.start()
			h.notify(text, "oncall")
			h.sent("")
			h.halt()
		}
	}
	send("one", "two", "three")
	h.write(func(tx store.Tx) error { // a day passes
		type outage struct {
			Since, Told time.Time
			More        int
		}
		rows := store.Bucket[outage]{Name: "notify.outages"}
		was, _, err := rows.Get(tx, "oncall")
		if err != nil {
			return err
		}
		was.Since, was.Told = was.Since.AddDate(0, 0, -1), was.Told.AddDate(0, 0, -1)
		return rows.Put(tx, "oncall", was)
	})
	send("four")
	well = true
	send("five", "six")
	said := h.outbox()
	for _, want := range []string{"The message was: one", "it has missed 2 more. The message was: four", "✅ oncall gets messages again."} {
		if !strings.Contains(said, want) {
			t.Errorf("the channel doesn't hear %q", want)
		}
	}
	if strings.Count(said, "⚠️") != 2 || strings.Count(said, "✅") != 1 {
		t.Errorf("the channel hears %q", said)
	}
}
