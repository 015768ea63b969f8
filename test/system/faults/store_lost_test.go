//go:build full

package faults

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
)

// harms are what happens to a store's file under the running bot. older is a
// copy from before the last run.
var harms = []struct {
	name string
	do   func(store, older string) error
}{
	{"removed", func(store, _ string) error { return os.Remove(store) }},
	{"moved away", func(store, _ string) error { return os.Rename(store, store+".moved") }},
	{"replaced by an older one", func(store, older string) error {
		return errors.Join(exec.Command("cp", older, store+".copy").Run(), os.Rename(store+".copy", store))
	}},
}

// lostWords are in the log once for each lost store.
const lostWords = "the store is not the one that was opened"

// lostStore takes the store's file away from the running bot. A trial is one
// such harm: the next command is refused in words, the bot is not ready and
// stays up, and a later start with an older store says so.
func lostStore(t *testing.T, r *report) {
	h := newTestbed(t, options{})
	for i := range r.n {
		harm := harms[i%len(harms)]
		h.start()
		must(t, h.keep("older"))
		must(t, h.verify(h.ask(0)))
		must(t, h.keep("present"))
		must(t, h.headIsKept())
		err := h.harmed(harm.do)
		_, _ = h.stop() // its status says that something is wrong
		err = errors.Join(err, h.olderIsNoticed())
		if err != nil {
			err = fmt.Errorf("%s: %w", harm.name, err)
		}
		r.trial(err)
		must(t, exec.Command("cp", h.dir+"/present", h.store()).Run())
	}
	h.start() // what was right is taken at once
	r.trial(h.verify(h.ask(0)))
	if log := h.lastLog(64 << 20); strings.Contains(log, "goroutine ") || strings.Contains(log, "panic") {
		t.Error("there is a stack trace in the log")
	}
}

// keep takes a snapshot into a file beside the store.
func (h *testbed) keep(name string) error {
	b, err := h.get("/snapshot")
	if err != nil {
		return err
	}
	return os.WriteFile(h.dir+"/"+name, b, 0o600)
}

// headIsKept waits until the file beside the store names the newest entry of the
// audit log: it may lag by a second.
func (h *testbed) headIsKept() error {
	for began := time.Now(); ; time.Sleep(20 * time.Millisecond) {
		b, err := h.get("/audit")
		if err != nil {
			return err
		}
		var found runs.Verified
		if err := json.Unmarshal(b, &found); err != nil {
			return err
		}
		kept, err := os.ReadFile(h.store() + ".head")
		if strings.TrimSpace(string(kept)) == found.Head.String() {
			return err
		}
		if time.Since(began) > allowed(5*time.Second) {
			return fmt.Errorf("the head beside the store is %s, the log's is %s", kept, found.Head)
		}
	}
}

// harmed does a harm. The next command must be refused, the log say why, and nothing begin.
func (h *testbed) harmed(do func(store, older string) error) error {
	begun, err := h.oracle.begun()
	if err != nil {
		return err
	}
	said := strings.Count(h.lastLog(64<<20), lostWords)
	if err := errors.Join(do(h.store(), h.dir+"/older"), h.isRefused()); err != nil {
		return err
	}
	for began := time.Now(); strings.Count(h.lastLog(64<<20), lostWords) == said; time.Sleep(10 * time.Millisecond) {
		if time.Since(began) > allowed(20*time.Second) {
			return errors.New("the log doesn't say what became of the store")
		}
	}
	if !h.running() {
		return errors.New("the bot has ended")
	}
	if now, err := h.oracle.begun(); err != nil || now != begun {
		return fmt.Errorf("%d commands began, %w", now-begun, err)
	}
	return nil
}

// isRefused types a command, which must be refused because of the store.
func (h *testbed) isRefused() error {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	ack, err := h.slack.Say(ctx, ann, channelOf(0), "/als patch update @c0")
	if err != nil {
		return err
	}
	if id, no := runIn(ack.Text, ack.Sent); no == nil {
		return fmt.Errorf("run %s was accepted", id)
	}
	if !strings.Contains(ack.Text, "store") {
		return fmt.Errorf("the command is answered %q", ack.Text)
	}
	return nil
}

// olderIsNoticed starts alsbot on the older copy, which lacks what it has told.
func (h *testbed) olderIsNoticed() error {
	if err := exec.Command("cp", h.dir+"/older", h.store()).Run(); err != nil {
		return err
	}
	const words = "store was restored, as of"
	said := strings.Count(h.lastLog(64<<20), words)
	if _, err := h.tryStart(); err != nil {
		return err
	}
	_, err := h.stop()
	if strings.Count(h.lastLog(64<<20), words) == said {
		err = errors.Join(err, errors.New("the log doesn't say that the store is older"))
	}
	return err
}
