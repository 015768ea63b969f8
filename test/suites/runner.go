package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
)

// runner decides which jobs run, and when. It tries each job once.
type runner struct {
	test    func(context.Context, job, lane) error
	install func(context.Context, lane) error // install provides what the suites of a lane need.
	record  *record                           // Only the release check has a record.
	out     io.Writer

	mu      sync.Mutex
	results []result
}

// finish runs the chosen suites, and reports on all. Once all have passed, the record drops the results of other code.
func (r *runner) finish(ctx context.Context, chosen, all []suite) error {
	if err := errors.Join(r.run(ctx, chosen), r.report(ctx, all)); err != nil || r.record == nil {
		return err
	}
	return r.record.keepOnly(r.results)
}

// run runs the jobs that lack a pass. A job that fails is a result, and no error.
func (r *runner) run(ctx context.Context, suites []suite) error {
	if err := r.recall(ctx, suites); err != nil {
		return err
	}
	lanes := map[lane][]suite{}
	for _, s := range suites {
		if s.jobs = r.lacking(s); len(s.jobs) > 0 {
			lanes[s.lane] = append(lanes[s.lane], s)
		}
	}
	if err := r.runLane(ctx, lanes[first]); err != nil || !r.havePassed(lanes[first]) {
		return err
	}
	var both errgroup.Group
	both.Go(func() error { return r.runLane(ctx, lanes[background]) })
	both.Go(func() error { return r.runLane(ctx, lanes[foreground]) })
	if err := both.Wait(); err != nil {
		return err
	}
	return r.runLane(ctx, lanes[last])
}

// recall takes the results from the record, if there is one.
func (r *runner) recall(ctx context.Context, suites []suite) (err error) {
	if r.record != nil {
		r.results, err = r.record.valid(ctx, suites)
	}
	return err
}

func (r *runner) runLane(ctx context.Context, suites []suite) error {
	if len(suites) == 0 {
		return nil
	}
	if err := r.install(ctx, suites[0].lane); err != nil {
		return err
	}
	for _, s := range suites {
		var jobs errgroup.Group
		jobs.SetLimit(max(s.atOnce, 1))
		for _, j := range s.jobs {
			jobs.Go(func() error { return r.runJob(ctx, s, j) })
		}
		if err := jobs.Wait(); err != nil {
			return err
		}
	}
	return nil
}

func (r *runner) runJob(ctx context.Context, s suite, j job) (err error) {
	ended := result{job: j.name}
	if r.record != nil {
		if ended.digest, err = r.record.digest(ctx, j); err != nil {
			return err
		}
	}
	began := time.Now()
	failure := r.test(ctx, j, s.lane)
	ended.hasPassed, ended.took = failure == nil, time.Since(began).Round(time.Second)

	r.mu.Lock()
	defer r.mu.Unlock()
	if failure != nil {
		r.printf("%s: %v\n", j.name, failure)
	}
	r.printf("=== %s: %s %s after %v\n", s.name, j.name, ended.outcome(), ended.took)
	if r.record != nil {
		if now, err := r.record.digest(ctx, j); err != nil || now != ended.digest {
			r.printf("That result doesn't count, because the code has changed meanwhile.\n")
			return err
		}
		err = r.record.add(ended)
	}
	r.results = append(r.results, ended)
	return err
}

// find returns a pass of a job, or a failure.
func (r *runner) find(j job, hasPassed bool) (result, bool) {
	for _, found := range r.results {
		if found.job == j.name && found.hasPassed == hasPassed {
			return found, true
		}
	}
	return result{}, false
}

// lacking returns the jobs of a suite that have no pass.
func (r *runner) lacking(s suite) []job {
	return slices.DeleteFunc(slices.Clone(s.jobs), func(j job) bool {
		_, hasPassed := r.find(j, true)
		return hasPassed
	})
}

func (r *runner) havePassed(suites []suite) bool {
	return !slices.ContainsFunc(suites, func(s suite) bool { return len(r.lacking(s)) > 0 })
}

func (r *runner) printf(format string, args ...any) { _, _ = fmt.Fprintf(r.out, format, args...) }
