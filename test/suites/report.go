package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"
)

var errNotPassed = errors.New("not every suite has passed; " + logs + " has the output of the jobs that ran here")

// report prints a row for each suite, and returns errNotPassed unless all have passed.
func (r *runner) report(ctx context.Context, suites []suite) error {
	if err := r.recall(ctx, suites); err != nil {
		return err
	}
	const row = "%-14s %11s %9v  %s\n"
	r.printf("\n"+row, "suite", "jobs passed", "took", "result")
	for _, s := range suites {
		took, outcome := r.summary(s)
		r.printf(row, s.name, fmt.Sprintf("%d of %d", len(s.jobs)-len(r.lacking(s)), len(s.jobs)), took, outcome)
	}
	if !r.havePassed(suites) {
		return errNotPassed
	}
	return nil
}

// summary adds up the times of a suite's passes, and says how the suite stands. A later pass doesn't hide a failure of the same code.
func (r *runner) summary(s suite) (took time.Duration, outcome string) {
	var failed, flaky []string
	for _, j := range s.jobs {
		pass, hasPassed := r.find(j, true)
		took += pass.took
		if _, hasFailed := r.find(j, false); hasFailed && hasPassed {
			flaky = append(flaky, j.name)
		} else if hasFailed {
			failed = append(failed, j.name)
		}
	}
	switch {
	case len(failed) > 0:
		outcome = "FAILED: " + strings.Join(failed, ", ")
	case len(r.lacking(s)) > 0:
		outcome = "still to run"
	default:
		outcome = "passed"
	}
	if len(flaky) > 0 {
		outcome += "; failed before with the same code: " + strings.Join(flaky, ", ")
	}
	return took, outcome
}
