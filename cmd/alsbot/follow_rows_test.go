package main

import (
	"strings"
	"testing"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/present/groupresult"
	"alsbot/internal/runs"
)

func TestEarlyRowsArePrintedOnceAfterAMoment(t *testing.T) {
	fine := &model.Verdict{Outcome: model.Succeeded, Summary: "Fine."}
	r := runs.Run{Request: model.Request{Group: "all"}, Effect: model.Read, State: runs.Planned, Steps: make([]runs.StepRecord, 3),
		Members: []runs.Member{{Cluster: "a", Verdict: fine}, {Cluster: "b"}, {Cluster: "c"}}}
	var rows earlyRows
	now := time.Unix(1, 0)
	after := func(d time.Duration, want string) {
		t.Helper()
		var out strings.Builder
		now = now.Add(d)
		if rows.show(&out, r, now); strings.Join(strings.Fields(out.String()), " ") != want {
			t.Errorf("printed %q, want %q", &out, want)
		}
	}
	after(0, "")
	after(groupresult.ShowAfter, "CLUSTER STATE ANSWER @b unknown No answer yet. @c unknown No answer yet. @a ok Fine.")
	after(time.Second, "")
	r.Members[2].Verdict = fine
	after(time.Second, "@c ok Fine.")
}
