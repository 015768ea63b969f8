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
	Rows   [][]string // Rows has the name and the result of each test.
}

var (
	testLine  = regexp.MustCompile(`(?i)^(\S+)[ .]+(ok|passed|failed|failure|error)$`)
	testCount = regexp.MustCompile(`^(\d+) tests? run, (\d+) failed$`)
)

// ReadTests reads the output of `kato inspect`: a line for each test, below a
// failed one what is wrong, and at the end how many there are.
func ReadTests(out []byte) (Tests, error) {
	var tests Tests
	failed := false
	counted := false
	err := readLines(out, "the list of tests", func(line string) bool {
		if m := testCount.FindStringSubmatch(line); m != nil {
			counted = m[1] == strconv.Itoa(tests.Passed+len(tests.Failed)) && m[2] == strconv.Itoa(len(tests.Failed))
			return counted
		}

		m := testLine.FindStringSubmatch(line)
		if m == nil {
			// Indented lines below a failed test explain the failure.
			return failed && strings.HasPrefix(line, " ")
		}

		name := printed.QuotedName(m[1], 60)
		tests.Rows = append(tests.Rows, []string{name, m[2]})
		failed = !strings.EqualFold(m[2], "ok") && !strings.EqualFold(m[2], "passed")
		if failed {
			tests.Failed = append(tests.Failed, name)
		} else {
			tests.Passed++
		}

		return true
	})
	if err == nil && !counted {
		err = errors.New("the list of tests is incomplete: kato's count of them is missing")
	}

	return tests, err
}
