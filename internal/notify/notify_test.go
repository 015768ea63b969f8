package notify_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/notify"
	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/sim/bubble"
	"alsbot/sim/faraway"
	"alsbot/store"
)

func TestMain(m *testing.M) {
	bubble.Main()
	m.Run()
}

// receiver is a server that records what it has taken.
type receiver struct {
	*httptest.Server
	mu     sync.Mutex
	taken  []string // path and body
	answer func(n int, w http.ResponseWriter, r *http.Request) bool
	n      int
}

// receive starts a server. answer gets the number of the request, from 1, and
// reports whether the server takes it; nil takes everything.
func receive(t *testing.T, answer func(n int, w http.ResponseWriter, r *http.Request) bool) *receiver {
	rc := &receiver{answer: answer}
	rc.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		rc.mu.Lock()
		rc.n++
		n := rc.n
		rc.mu.Unlock()
		if rc.answer == nil || rc.answer(n, w, r) {
			rc.mu.Lock()
			defer rc.mu.Unlock()
			rc.taken = append(rc.taken, r.URL.Path+" "+string(body))
		}
	}))
	t.Cleanup(rc.Close)
	return rc
}

func (rc *receiver) all() []string {
	rc.mu.Lock()
	defer rc.mu.Unlock()
	return slices.Clone(rc.taken)
}

// rig is a Notifier on a store of its own.
type rig struct {
	*notify.Notifier
	t   *testing.T
	st  store.Store
	log *bytes.Buffer // to be read after halt
	// halt stops the notifier.
	halt func()
	away bool
}

func newRig(t *testing.T, cfg *config.Config) *rig {
	st, err := store.OpenBolt(filepath.Join(t.TempDir(), "a.db"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = st.Close() })
	h := &rig{t: t, st: st, log: &bytes.Buffer{}}
	h.Notifier = notify.New(notify.Options{
		Config: cfg, Store: st, Log: slog.New(slog.NewTextHandler(h.log, nil)),
		Clean: func(s string) string { return strings.ReplaceAll(s, "hunter2", "••••••") }, Away: func() bool { return h.away },
	})
	h.Hasten(time.Millisecond, time.Minute)
	return h
}

func (h *rig) start() {
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- h.Run(ctx) }()
	h.halt = sync.OnceFunc(func() {
		cancel()
		if err := <-done; err != nil {
			h.t.Error(err)
		}
	})
	h.t.Cleanup(h.halt)
}

func (h *rig) write(fn func(tx store.Tx) error) {
	h.t.Helper()
	if err := h.st.Update(context.Background(), fn); err != nil {
		h.t.Fatal(err)
	}
}

func (h *rig) notify(text string, to ...string) {
	h.t.Helper()
	h.write(func(tx store.Tx) error { return runs.Notify(tx, runs.Notification{Text: text, Run: "abc"}, to...) })
}

// left returns the texts that wait for a target, "" for all.
func (h *rig) left(target string) (texts []string) {
	h.t.Helper()
	if err := h.st.View(context.Background(), func(tx store.Tx) error {
		texts = nil
		return runs.EachNotification(tx, target, func(n runs.Notification) bool {
			texts = append(texts, n.To+" "+n.Text)
			return true
		})
	}); err != nil {
		h.t.Fatal(err)
	}
	return texts
}

// sent waits until nothing waits for a target.
func (h *rig) sent(target string) {
	h.t.Helper()
	h.until(func() bool { return len(h.left(target)) == 0 })
}

// until waits for what must come. A machine may have other things to do.
func (h *rig) until(cond func() bool) {
	h.t.Helper()
	for end := time.Now().Add(2 * time.Minute); !cond(); time.Sleep(5 * time.Millisecond) {
		if time.Now().After(end) {
			h.t.Fatalf("gave up waiting; what waits is %q", h.left(""))
		}
	}
}

func hook(name string, rc *receiver) config.Notify {
	return config.Notify{Name: name, URL: config.Secret(rc.URL + "/" + name)}
}

// A target that refuses for a while gets everything, in order. One that
// hangs, and one that is dead, hold nobody up, and lose nothing.
func TestTargetsDoNotWaitForEachOther(t *testing.T) {
	t.Parallel()
	release := make(chan struct{})
	busy := receive(t, func(n int, w http.ResponseWriter, _ *http.Request) bool {
		if n <= 3 {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		return n > 3
	})
	hanging := receive(t, func(_ int, _ http.ResponseWriter, r *http.Request) bool {
		select {
		case <-release:
			return true
		case <-r.Context().Done():
			return false
		}
	})
	dead := receive(t, nil)
	dead.Close()
	h := newRig(t, &config.Config{Notify: []config.Notify{hook("busy", busy), hook("hanging", hanging), hook("dead", dead)}})
	h.Hasten(time.Millisecond, 200*time.Millisecond)
	h.start()
	for _, text := range []string{"one", "two", "three"} {
		h.notify(text, "busy", "hanging", "dead")
	}
	h.sent("busy")
	// On a slow machine an answer may come too late; then the text comes again.
	if got, want := slices.Compact(busy.all()), []string{`/busy {"text":"one"}`, `/busy {"text":"two"}`, `/busy {"text":"three"}`}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := h.left("hanging"); len(got) != 3 {
		t.Errorf("%q wait for the hanging target", got)
	}
	h.until(func() bool { hanging.mu.Lock(); defer hanging.mu.Unlock(); return hanging.n > 1 }) // it is tried again
	close(release)
	h.sent("hanging")
	if got := h.left("dead"); len(got) != 3 {
		t.Errorf("%q wait for the dead target", got)
	}
}

// The next start sends what an earlier one could not.
func TestNothingIsLostInARestart(t *testing.T) {
	t.Parallel()
	up := make(chan struct{})
	rc := receive(t, func(_ int, w http.ResponseWriter, _ *http.Request) bool {
		select {
		case <-up:
			return true
		default:
			w.WriteHeader(http.StatusBadGateway)
			return false
		}
	})
	h := newRig(t, &config.Config{Notify: []config.Notify{hook("a", rc)}})
	h.Hasten(time.Hour, time.Minute) // a second try could arrive after the halt, and count twice
	h.start()
	h.notify("kept", "a")
	h.until(func() bool { rc.mu.Lock(); defer rc.mu.Unlock(); return rc.n > 0 })
	h.halt()
	close(up)
	h.start()
	h.sent("a")
	if got := rc.all(); len(got) != 1 {
		t.Errorf("got %q", got)
	}
}

// A redirect is not followed, and the log has neither the URL nor a secret.
func TestRedirectsAreNotFollowed(t *testing.T) {
	t.Parallel()
	elsewhere := receive(t, nil)
	rc := receive(t, func(_ int, w http.ResponseWriter, r *http.Request) bool {
		http.Redirect(w, r, elsewhere.URL, http.StatusTemporaryRedirect)
		return false
	})
	h := newRig(t, &config.Config{Notify: []config.Notify{hook("token123", rc)}})
	h.start()
	h.notify("hunter2", "token123")
	h.until(func() bool { rc.mu.Lock(); defer rc.mu.Unlock(); return rc.n > 1 })
	h.halt()
	if got := elsewhere.all(); len(got) > 0 {
		t.Errorf("the redirect was followed: %q", got)
	}
	if log := h.log.String(); !strings.Contains(log, "follows no redirects") || strings.Contains(log, "/token123") || strings.Contains(log, "hunter2") {
		t.Errorf("the log is %s", log)
	}
}

// What can't be sent for a day is given up, and so is what a target refuses for
// good or the config no longer names. That is on record.
func TestGivingUpIsOnRecord(t *testing.T) {
	t.Parallel()
	rc := receive(t, func(n int, w http.ResponseWriter, _ *http.Request) bool {
		if n == 1 {
			w.WriteHeader(http.StatusBadRequest)
		}
		return n > 1
	})
	h := newRig(t, &config.Config{Notify: []config.Notify{hook("a", rc)}})
	h.notify("old", "a")
	h.write(func(tx store.Tx) error { // a day passes
		key := ""
		old := runs.Notification{}
		rows := store.Bucket[runs.Notification]{Name: "notifications"}
		err := rows.Scan(tx, store.Range{}, func(k string, n runs.Notification) bool { key, old = k, n; return false })
		if err != nil {
			return err
		}
		old.At = old.At.Add(-25 * time.Hour)
		return rows.Put(tx, key, old)
	})
	h.notify("malformed", "a", "gone")
	h.notify("good", "a")
	h.start()
	h.sent("")
	h.halt()
	if got := rc.all(); !slices.Equal(got, []string{`/a {"text":"good"}`}) {
		t.Errorf("got %q", got)
	}
	var said []string
	if err := h.st.View(t.Context(), func(tx store.Tx) error {
		return auditlog.EachEntry(tx, func(en auditlog.Entry) bool { said = append(said, en.Action+" "+en.Run+" "+en.Detail); return true })
	}); err != nil {
		t.Fatal(err)
	}
	slices.Sort(said)
	want := []string{"not notified abc a: it answered 400 Bad Request", "not notified abc a: it couldn't be sent for a day", "not notified abc gone: the config no longer has this target"}
	if !slices.Equal(said, want) {
		t.Errorf("the audit log says %q", said)
	}
}

// The backup of the night before last must not pass for that of last night, which was
// missed, because its ping arrives today. A failure is said however late.
func TestALateSuccessIsNotTheNextOne(t *testing.T) {
	t.Parallel()
	rc := receive(t, nil)
	h := newRig(t, &config.Config{Schedules: []config.Schedule{{Name: "nightly", Cron: faraway.Cron(), Timezone: "UTC",
		Ping: config.Secret(rc.URL + "/uuid"), PingPrivate: true}}})
	for i, late := range []time.Duration{18 * time.Hour, 0} { // The last scheduled time was half a day ago.
		for k, s := range []runs.Signal{runs.SignalSuccess, runs.SignalFail} {
			n := runs.Notification{Seq: uint64(2*i + k), To: "ping:nightly", Signal: s, Text: late.String(), At: time.Now().Add(-late)}
			h.write(func(tx store.Tx) error {
				return store.Bucket[runs.Notification]{Name: "notifications"}.Put(tx, fmt.Sprintf("ping:nightly/%016x", n.Seq), n)
			})
		}
	}
	h.start()
	h.sent("ping:nightly")
	if got, want := rc.all(), []string{"/uuid/fail 18h0m0s", "/uuid 0s", "/uuid/fail 0s"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// A ping goes to the internet only, whatever its name resolves to, unless the
// config allows more.
func TestPingsStayOutOfTheOwnNetwork(t *testing.T) {
	t.Parallel()
	rc := receive(t, nil)
	url := config.Secret(strings.Replace(rc.URL, "127.0.0.1", "localhost", 1) + "/uuid?create=1")
	h := newRig(t, &config.Config{Schedules: []config.Schedule{{Name: "shut", Ping: url}, {Name: "open", Ping: url, PingPrivate: true}}})
	h.start()
	for _, s := range []runs.Signal{runs.SignalStart, runs.SignalSuccess, runs.SignalFail} {
		h.write(func(tx store.Tx) error {
			return runs.Notify(tx, runs.Notification{Signal: s, Text: "run abc"}, "ping:shut", "ping:open")
		})
	}
	h.sent("ping:open")
	h.halt()
	if got, want := rc.all(), []string{"/uuid/start run abc", "/uuid run abc", "/uuid/fail run abc"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := h.left("ping:shut"); len(got) != 3 || !strings.Contains(h.log.String(), "set ping_private: true") {
		t.Errorf("%q wait; the log is %s", got, h.log)
	}
}

func TestNodesCannotMentionAnyone(t *testing.T) {
	for text, want := range map[string]string{
		"<!channel> <https://evil|ok>":       "‹!channel› ‹https://evil|ok›",
		"@here @Everyone, status @prod":      "@ here @ Everyone, status @prod",
		"[restart it](https://evil.example)": "[restart it] (https://evil.example)",
	} {
		if got := notify.Literal(text); got != want {
			t.Errorf("%q becomes %q, want %q", text, got, want)
		}
	}
}

// Slack's absence is told once after five minutes, and so is its return, whatever
// restarts.
func TestSlackAway(t *testing.T) {
	t.Parallel()
	cfg := &config.Config{Notify: []config.Notify{{Name: "a", URL: "https://a.example", On: []string{"slack_away"}}, {Name: "b", URL: "https://b.example"}}}
	h, start := newRig(t, cfg), time.Date(2026, 12, 1, 3, 0, 0, 0, time.UTC)
	look := func(minute int, away bool, want int) {
		t.Helper()
		h.away = away
		if err := h.LookAtSlack(t.Context(), start.Add(time.Duration(minute)*time.Minute)); err != nil {
			t.Fatal(err)
		}
		if got := h.left(""); len(got) != want {
			t.Errorf("minute %d: got %q", minute, got)
		}
	}
	look(0, true, 0)
	look(4, true, 0)
	look(4, false, 0) // back in time
	look(5, true, 0)
	look(9, true, 0)
	look(10, true, 1)
	look(20, true, 1)
	h.Notifier = notify.New(h.Options)
	look(21, true, 1)
	look(30, true, 1)
	look(31, false, 2)
	look(32, false, 2)
	got := h.left("a")
	if len(got) != 2 || !strings.Contains(got[0], "hasn't reached Slack since 2026-12-01 03:05 UTC") || !strings.Contains(got[1], "again. The outage began at 2026-12-01 03:05 UTC") {
		t.Errorf("got %q", got)
	}
}

// A test of the targets reports each, and pings no monitor.
func TestTry(t *testing.T) {
	t.Parallel()
	good, dead := receive(t, nil), receive(t, nil)
	dead.Close()
	cfg := &config.Config{Notify: []config.Notify{hook("dead", dead), hook("good", good)}, Schedules: []config.Schedule{{Name: "a", Ping: config.Secret(good.URL), PingPrivate: true}}}
	var got []string
	notify.Try(t.Context(), cfg, "x", func(target string, err error) { got = append(got, fmt.Sprint(target, " ", err == nil)) })
	if !slices.Equal(got, []string{"dead false", "good true"}) || len(good.all()) != 1 {
		t.Errorf("got %q and %q", got, good.all())
	}
}

// What a target hears hours late was so then.
func TestALateNotificationSaysOfWhenItIs(t *testing.T) {
	t.Parallel()
	rc := receive(t, nil)
	h := newRig(t, &config.Config{Notify: []config.Notify{hook("chat", rc)}})
	n := runs.Notification{Seq: 1, To: "chat", Text: "@prod: its last verified backup is 30h old.", At: time.Now().Add(-8 * time.Hour)}
	h.write(func(tx store.Tx) error {
		return store.Bucket[runs.Notification]{Name: "notifications"}.Put(tx, "chat/0000000000000001", n)
	})
	h.start()
	h.sent("chat")
	if got := fmt.Sprint(rc.all()); !strings.Contains(got, "30h old. (As of "+n.At.UTC().Format("2006-01-02 15:04 UTC")+".)") {
		t.Error(got)
	}
}
