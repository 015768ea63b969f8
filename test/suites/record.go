package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/google/renameio/v2"
)

// recordFile has a line for each result of the release check. It is in the repository, so that the check can go on in another checkout.
const recordFile = "test/suites/results.txt"

// result is how one run of a job has ended.
type result struct {
	job       string
	digest    string
	hasPassed bool
	took      time.Duration
}

func (r result) outcome() string {
	if r.hasPassed {
		return "passed"
	}
	return "FAILED"
}

func (r result) line() string { return fmt.Sprintln(r.digest, r.outcome(), r.job, r.took) }

// record keeps the results of the release check.
type record struct{ packages packages }

// digest identifies the code that a job would test now.
func (rec *record) digest(ctx context.Context, j job) (string, error) {
	files, err := readTree(ctx)
	return files.digest(j, rec.packages), err
}

// valid returns the results of some suites for the code as it is now. A line that can't be read counts for nothing.
func (rec *record) valid(ctx context.Context, suites []suite) (results []result, err error) {
	files, err := readTree(ctx)
	if err != nil {
		return nil, err
	}
	digests := map[string]string{}
	for _, s := range suites {
		for _, j := range s.jobs {
			digests[j.name] = files.digest(j, rec.packages)
		}
	}
	text, err := os.ReadFile(recordFile)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for line := range strings.Lines(string(text)) {
		words := strings.Fields(line)
		if len(words) != 4 || digests[words[2]] != words[0] {
			continue
		}
		if took, err := time.ParseDuration(words[3]); err == nil {
			results = append(results, result{digest: words[0], hasPassed: words[1] == "passed", job: words[2], took: took})
		}
	}
	return results, nil
}

// add appends a result in one write, so that a check that is killed loses only the jobs at work.
func (*record) add(r result) error {
	f, err := os.OpenFile(recordFile, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644) //nolint:gosec // It is a file of the repository.
	if err != nil {
		return err
	}
	_, err = f.WriteString(r.line())
	return errors.Join(err, f.Close())
}

// keepOnly drops all other results.
func (*record) keepOnly(results []result) error {
	var text []byte
	for _, r := range slices.SortedStableFunc(slices.Values(results), func(a, b result) int { return strings.Compare(a.job, b.job) }) {
		text = append(text, r.line()...)
	}
	return renameio.WriteFile(recordFile, text, 0o644)
}
