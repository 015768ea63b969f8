package main

import (
	"encoding/json"
	"slices"

	"github.com/rogpeppe/go-internal/testscript"

	"alsbot/internal/runs"
)

// record returns the record of the run requested last.
func (st *stage) record(ts *testscript.TestScript) (r runs.Run) {
	ts.Check(json.Unmarshal(st.get(ts, "/runs/"+st.run), &r))
	return r
}

func cmdEnded(ts *testscript.TestScript, _ bool, args []string) {
	st := stageOf(ts)
	var r runs.Run
	st.await(ts, "the run to end", func() bool { r = st.record(ts); return r.State.Final() || r.State == runs.Lost })
	var about []string
	if r.Verdict != nil {
		for _, m := range r.Verdict.Found.Misses {
			about = append(about, m.Desired.Subject.ID())
		}
		for _, c := range r.Verdict.Found.Besides {
			about = append(about, c.Subject.ID())
		}
	}
	missing := slices.DeleteFunc(slices.Clone(args[1:]), func(s string) bool { return slices.Contains(about, s) })
	if string(r.State) != args[0] || len(missing) > 0 {
		ts.Fatalf("run %s (%s) is %s, about %q: %+v", r.ID, r.Text, r.State, about, r.Verdict)
	}
}

func cmdOffers(ts *testscript.TestScript, _ bool, args []string) {
	if r := stageOf(ts).record(ts); !slices.Contains(r.Next.Offers, args[0]) {
		ts.Fatalf("run %s (%s) offers %q", r.ID, r.Text, r.Next.Offers)
	}
}
