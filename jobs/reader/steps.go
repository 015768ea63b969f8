package reader

import (
	"context"
	"slices"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/ops/verdicts"
	"alsbot/internal/patch/roll"
	"alsbot/internal/runs"
)

// This file runs the steps of a read in the same order as package worker would. Their output stays in memory.

// askAgainAfter is the pause before a command is repeated whose result isn't yet as expected.
const askAgainAfter = 3 * time.Second

// runSteps runs steps in order, and at the same time those neighbors that may run together. After a failure only clean-up steps run.
// It returns the results of all steps that ran, and the error of the first step that had to answer and didn't.
func (rd *Reader) runSteps(ctx context.Context, c model.Cluster, steps []model.Step) (results model.Results, firstErr error) {
	hasFailed := false
	for len(steps) > 0 {
		n := 1
		for n < len(steps) && steps[n].RunsWith(steps[0]) {
			n++
		}

		round := steps[:n]
		steps = steps[n:]
		// Always marks a clean-up step.
		if hasFailed && !round[0].Always {
			continue
		}

		roundResults, err := rd.runRound(ctx, c, round)
		if firstErr == nil {
			firstErr = err
		}
		if err != nil || anyFailed(round, roundResults) {
			hasFailed = true
		}
		results = append(results, roundResults...)
	}

	return results, firstErr
}

// anyFailed reports whether a step that doesn't tolerate failure had trouble, or ended with another exit status than expected. results
// begins with a result for each step.
func anyFailed(steps []model.Step, results model.Results) bool {
	for i, step := range steps {
		if step.Tolerate {
			continue
		}
		if results[i].Trouble != "" || results[i].Exit != roll.GoodExit(step) {
			return true
		}
	}
	return false
}

// runRound runs some steps together on a cluster's nodes. It repeats all of them while any step doesn't give its expected result, such as a
// certain output. Each step's Patience limits how long it causes repeats.
func (rd *Reader) runRound(ctx context.Context, c model.Cluster, round []model.Step) (model.Results, error) {
	began := time.Now()
	for {
		results, err := rd.Prober.Probe(ctx, c, round)
		shouldRepeat := false
		for i, step := range round {
			hasAnswered := err == nil && results[i].Trouble == ""
			if hasAnswered {
				// This is "" if the result is as expected, and otherwise says what is wrong.
				unmet := roll.Unmet(step, results[i])
				if unmet == "" {
					continue
				}
				if step.Enforced { // Such a step fails if its result isn't as expected.
					results[i].Trouble = unmet
				}
			}
			if time.Since(began) < step.Patience {
				shouldRepeat = true
			}
		}

		if !shouldRepeat || !pause(ctx) {
			return results, err
		}
	}
}

// judge returns the verdict on a read-only command, from the results of its steps and of the plan's verifying commands. It repeats those
// commands while the verdict is still open, for at most plan.Patience.
func (rd *Reader) judge(ctx context.Context, op model.Operation, r runs.Run, plan model.Plan,
	stepResults model.Results) (model.Verdict, error) {
	probes := slices.Clone(plan.Verify)
	for i := range probes {
		probes[i].Tolerate = true
	}

	began := time.Now()
	for {
		probeResults, _ := rd.Prober.Probe(ctx, r.Cluster, probes) // These probes report a failure in their results.
		results := slices.Concat(stepResults, probeResults)
		// For a command such as `os status`, add the fixes that the changelogs of the waiting updates list.
		if err := rd.Planner.Changelogs.Consult(ctx, ctx, op, r.Request, &r.Cluster, results); err != nil {
			return model.Verdict{}, err
		}

		verdict := verdicts.Conclude(op, r.Request, r.Cluster, plan, results)
		shouldRepeat := verdict.Outcome == model.Waiting && time.Since(began) <= plan.Patience
		if !shouldRepeat || !pause(ctx) {
			return verdict, nil
		}
	}
}

// pause waits before a command is repeated. It returns false if ctx ended first.
func pause(ctx context.Context) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(askAgainAfter):
		return true
	}
}
