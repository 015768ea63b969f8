//go:build full

package faults

import (
	"errors"
	"fmt"
	"math"
	"net/http"
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/workspace"
)

// waiting lets runs end during an outage, all of one channel, and measures how
// long it takes until the channel shows all of them. A trial is a run.
func waiting(t *testing.T, r *report) {
	outage := 3 * time.Second
	if r.n >= 100 {
		outage = 2 * time.Minute
	}
	if r.n > 100 {
		outage = 10 * time.Minute
	}
	// Each run has a queue of its own. No change starts unless Slack says who has access, so until the runs have
	// ended, only messages fail.
	h := newTestbed(t, options{clusters: min(r.n, 100), oracle: oracle{Min: 20 * time.Millisecond, Max: 100 * time.Millisecond, Bytes: 1 << 10}})
	h.start()
	must(t, h.verify(h.ask(0)))
	over := time.Now().Add(outage)
	var mends []func()
	for _, method := range []string{"chat.postMessage", "chat.update", "chat.postEphemeral", "response_url"} {
		mends = append(mends, h.slack.Fail(method, math.MaxInt, workspace.Status(http.StatusServiceUnavailable)))
	}
	var ids []string
	for i := range min(r.n, 100) {
		id, err := h.sayIn(0, fmt.Sprintf("/als patch update @c%d", i))
		if err != nil {
			r.trial(err)
			continue
		}
		ids = append(ids, id)
	}
	var runs []runs.Run
	for _, id := range ids {
		run, err := h.end(id)
		if err != nil {
			r.trial(err)
			continue
		}
		runs = append(runs, run)
	}
	h.slack.SetOutage(workspace.Outage503)
	for _, mend := range mends {
		mend()
	}
	time.Sleep(time.Until(over))
	h.slack.SetOutage(workspace.OutageOff)
	began := time.Now()
	for _, run := range runs {
		n, err := h.countMessages(run)
		if err == nil && n != 1 {
			err = fmt.Errorf("%d messages of run %s", n, run.ID)
		}
		if err = errors.Join(err, h.oracle.checkRan(run.ID+"-1", 1)); err != nil {
			err = fmt.Errorf("%s, %s: %w", run.State, run.Trouble, err)
		}
		r.trial(err)
	}
	r.atMost("told of all", time.Since(began), time.Minute)
	posts := 0
	for _, m := range h.slack.Messages(channelOf(0)) {
		if m.Thread == "" && m.User == workspace.BotUser && strings.Contains(m.Text(), "@c") {
			posts++
		}
	}
	r.figure("in %d messages", posts)
}
