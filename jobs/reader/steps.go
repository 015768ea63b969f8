package reader

import (
	"cmp"
	"context"
	"slices"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/ops/verdicts"
	"alsbot/internal/patch/roll"
	"alsbot/internal/runs"
)

// This file runs the steps of a read in the order that the worker keeps. Their output stays in memory.

// askAgainAfter is the pause before a command is repeated whose result isn't yet as expected.
const askAgainAfter = 3 * time.Second

// runSteps runs together the steps that may, and the others in order. After a failure only clean-up steps run. The error is that of
// the first step that had to answer and didn't.
func (rd *Reader) runSteps(ctx context.Context, c model.Cluster, steps []model.Step) (all model.Results, failure error) {
	broken := false
	for len(steps) > 0 {
		n := 1
		for n < len(steps) && steps[n].RunsWith(steps[0]) {
			n++
		}

		round := steps[:n]
		steps = steps[n:]
		if broken && !round[0].Always {
			continue
		}

		seen, err := rd.runRound(ctx, c, round)
		failure = cmp.Or(failure, err)
		broken = broken || err != nil
		for i, s := range round {
			broken = broken || !s.Tolerate && (seen[i].Trouble != "" || seen[i].Exit != roll.GoodExit(s))
		}

		all = append(all, seen...)
	}

	return all, failure
}

// runRound runs steps together. It repeats them while one that has patience left doesn't answer as expected.
func (rd *Reader) runRound(ctx context.Context, c model.Cluster, round []model.Step) (model.Results, error) {
	for began := time.Now(); ; {
		seen, err := rd.Prober.Probe(ctx, c, round)
		waits := false
		for i, s := range round {
			if err != nil || seen[i].Trouble != "" {
				waits = waits || time.Since(began) < s.Patience
			} else if why := roll.Unmet(s, seen[i]); why != "" {
				waits = waits || time.Since(began) < s.Patience
				if s.Enforced { // Such a step fails if its result isn't as expected.
					seen[i].Trouble = why
				}
			}
		}

		if !waits || !pause(ctx) {
			return seen, err
		}
	}
}

// judge verifies a read until its verdict is clear, or the plan's patience is over.
func (rd *Reader) judge(ctx context.Context, op model.Operation, one runs.Run, plan model.Plan,
	results model.Results) (model.Verdict, error) {
	probes := slices.Clone(plan.Verify)
	for i := range probes {
		probes[i].Tolerate = true
	}

	for began := time.Now(); ; {
		seen, _ := rd.Prober.Probe(ctx, one.Cluster, probes) // These probes report a failure in their results.
		seen = slices.Concat(results, seen)
		if err := rd.Planner.Changelogs.Consult(ctx, ctx, op, one.Request, &one.Cluster, seen); err != nil {
			return model.Verdict{}, err
		}
		v := verdicts.Conclude(op, one.Request, one.Cluster, plan, seen)
		if v.Outcome != model.Waiting || time.Since(began) > plan.Patience || !pause(ctx) {
			return v, nil
		}
	}
}

// pause waits before a command is repeated. It returns false if ctx has ended.
func pause(ctx context.Context) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(askAgainAfter):
		return true
	}
}
