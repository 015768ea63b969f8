package kato

import (
	"errors"
	"regexp"
	"strconv"
	"strings"

	"alsbot/internal/text/printed"
)

// Tests is what `kato inspect` prints.
type Tests struct {
	Passed int
	Failed []string
	Rows   [][]string // Rows contains the name and the result of each test.
}

var (
	testLine  = regexp.MustCompile(`(?i)^(\S+)[ .]+(ok|passed|failed|failure|error)$`)
	testCount = regexp.MustCompile(`^(\d+) tests? run, (\d+) failed$`)
)

// ReadTests reads the output of `kato inspect`: a line for each test, an explanation below each failed test, and at the end the number
// of tests. That number must agree with the lines.
func ReadTests(out []byte) (Tests, error) {
	var tests Tests
	lastFailed := false
	countAgrees := false
	// The callback parses one line, and reports whether it understood that line.
	err := readLines(out, "the list of tests", func(line string) bool {
		if m := testCount.FindStringSubmatch(line); m != nil {
			total := tests.Passed + len(tests.Failed)
			countAgrees = m[1] == strconv.Itoa(total) && m[2] == strconv.Itoa(len(tests.Failed))
			return countAgrees
		}

		m := testLine.FindStringSubmatch(line)
		if m == nil {
			// Indented lines below a failed test explain the failure.
			return lastFailed && strings.HasPrefix(line, " ")
		}

		name, result := printed.QuotedName(m[1], 60), m[2]
		tests.Rows = append(tests.Rows, []string{name, result})
		lastFailed = !strings.EqualFold(result, "ok") && !strings.EqualFold(result, "passed")
		if lastFailed {
			tests.Failed = append(tests.Failed, name)
		} else {
			tests.Passed++
		}

		return true
	})
	if err != nil {
		return tests, err
	}
	if !countAgrees {
		return tests, errors.New("the list of tests is incomplete: kato's count of them is missing")
	}

	return tests, nil
}
