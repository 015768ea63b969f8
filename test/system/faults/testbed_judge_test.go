//go:build full

package faults

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/workspace"
)

// run returns the run as the bot has it on record.
func (h *testbed) run(id string) (r runs.Run, err error) {
	b, err := h.get("/runs/" + id)
	if err != nil {
		return r, err
	}
	return r, json.Unmarshal(b, &r)
}

// until waits until ok accepts the run.
func (h *testbed) until(id, what string, ok func(runs.Run) bool) (runs.Run, error) {
	var r runs.Run
	var err error
	for until := time.Now().Add(patience); time.Now().Before(until); time.Sleep(30 * time.Millisecond) {
		if r, err = h.run(id); err == nil && ok(r) {
			return r, nil
		}
	}
	return r, fmt.Errorf("run %s never was %s: it is %s %s %v", id, what, r.State, r.Trouble, err)
}

// end waits until a run is final.
func (h *testbed) end(id string) (runs.Run, error) {
	return h.until(id, "final", func(r runs.Run) bool { return r.State.Final() })
}

// verify waits for a run's end and checks it against the oracle: it began once,
// its output and status are true, one message shows it, the audit log is whole.
func (h *testbed) verify(id string) error {
	r, err := h.checkRun(id)
	if err != nil {
		return err
	}
	return h.checkShownOnce(r)
}

// checkRun is verify without counting messages.
func (h *testbed) checkRun(id string) (runs.Run, error) {
	r, err := h.checkEnd(id)
	return r, errors.Join(err, h.checkAudit())
}

// checkEnd is checkRun without the audit log, which takes its time where the
// store has many runs.
func (h *testbed) checkEnd(id string) (r runs.Run, err error) {
	r, err = h.end(id)
	if err != nil {
		return r, err
	}
	if len(r.Steps) != 1 {
		return r, fmt.Errorf("run %s has %d steps: %s %s", id, len(r.Steps), r.State, r.Trouble)
	}
	out, err := h.get("/runs/" + id + "/output")
	if err != nil {
		return r, err
	}
	step := r.Steps[0]
	return r, errors.Join(h.oracle.checkRan(step.ID, 1), h.oracle.checkOutput(step.ID, out, step.Exit))
}

// checkAudit returns an error if the audit log is damaged, or a record is not
// what the log covers.
func (h *testbed) checkAudit() error {
	_, err := h.get("/audit")
	return err
}

// checkShownOnce waits until a run's message shows its end, and counts its messages.
func (h *testbed) checkShownOnce(r runs.Run) error {
	n, err := h.countMessages(r)
	if err == nil && n != 1 {
		err = fmt.Errorf("run %s has %d messages, not 1", r.ID, n)
	}
	return err
}

// stateShown has what messages call states that they don't name.
var stateShown = map[runs.State]string{runs.Lost: "outcome unknown", runs.Unconfirmed: "not confirmed", runs.Void: "no longer valid"}

// countMessages waits until a message shows the run's end, and returns how many messages
// of its own the run has.
func (h *testbed) countMessages(r runs.Run) (int, error) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	n := 0
	err := h.slack.Wait(ctx, func() bool {
		final := false
		n = 0
		for _, m := range h.slack.Messages(r.Origin.Channel) {
			if m.Thread != "" || m.User != workspace.BotUser {
				continue
			}
			if tells, of := showsRun(m.Text(), r.ID); tells {
				n++
				final = final || strings.Contains(strings.ToLower(of), cmp.Or(stateShown[r.State], string(r.State)))
			}
		}
		return final
	})
	if err != nil {
		transcript := h.slack.Transcript(r.Origin.Channel)
		return n, fmt.Errorf("no message shows that run %s is %s; the end of the channel:\n%s", r.ID, r.State, transcript[max(0, len(transcript)-4000):])
	}
	return n, nil
}

// showsRun reports whether a message is a run's own, or a digest, and which part
// of it is about this run. Other messages may mention the run too.
func showsRun(text, id string) (tells bool, part string) {
	together := strings.Contains(text, "ended while messages had to wait")
	for line := range strings.Lines(text) {
		switch line = strings.TrimSpace(line); {
		case together && (strings.HasSuffix(line, "run "+id) || strings.Contains(line, "run "+id+": ")):
			return true, line
		case strings.HasSuffix(line, "run "+id):
			return true, text
		}
	}
	return false, ""
}
