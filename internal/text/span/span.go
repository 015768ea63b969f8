// Package span contains the one grammar for lengths of time, in the config and in commands.
//
// A length is 0, or one or more terms. A term is a number and a unit, such as 90s, 1.5h, 2w or "7 days". Case and blanks don't matter.
// The unit m is minutes in a duration, and months in a span of the calendar.
package span

import (
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// These are the fields of a span of the calendar.
const (
	years = iota
	months
	days
	hours
)

// unit is a unit of time that people can write. It is a multiple of a unit of package time, except for years and months, whose length
// varies.
type unit struct {
	names  string // names are the spellings, separated by spaces.
	base   string // base is the unit for time.ParseDuration, or "" for years and months.
	factor int64  // factor is how many times base fits into the unit.
	field  int    // field is the part of a span to which the unit adds.
}

var month = unit{names: "mo month months", field: months}

var units = []unit{
	{names: "y yr yrs year years", field: years},
	month,
	{"w week weeks", "h", 7 * 24, days},
	{"d day days", "h", 24, days},
	{"h hr hrs hour hours", "h", 1, hours},
	{"m min mins minute minutes", "m", 1, hours},
	{"s sec secs second seconds", "s", 1, hours},
	{"ms", "ms", 1, hours},
	{"us µs μs", "us", 1, hours},
	{"ns", "ns", 1, hours},
}

// term is a number with its unit, such as "1.5h".
type term struct {
	unit
	number, name string // These are the number and the unit's name, as they were written.
}

var termForm = regexp.MustCompile(`^(\d+\.?\d*|\.\d+) ?(\pL+) ?`)

// parseTerms splits a length of time such as "1h 30m" into its numbers with their units. ok is false for an empty or invalid text.
func parseTerms(text string) (terms []term, ok bool) {
	rest := strings.ToLower(strings.Join(strings.Fields(text), " "))
	if rest == "0" { // Zero needs no unit.
		rest += "h"
	}

	for rest != "" {
		match := termForm.FindStringSubmatch(rest)
		if match == nil {
			return nil, false
		}

		number, name := match[1], match[2]
		u, isKnown := unitNamed(name)
		if !isKnown {
			return nil, false
		}

		terms = append(terms, term{unit: u, number: number, name: name})
		rest = rest[len(match[0]):]
	}

	return terms, len(terms) > 0
}

// unitNamed returns the unit of which name is a spelling, and whether there is such a unit.
func unitNamed(name string) (unit, bool) {
	for _, u := range units {
		if slices.Contains(strings.Fields(u.names), name) {
			return u, true
		}
	}
	return unit{}, false
}

// Each error is a clause that follows the value in a message.
var (
	errDuration = errors.New("isn't a duration: write a number and a unit, such as 90s, 15m, 26h, 30d or 2w")
	errVaries   = errors.New("isn't a duration, because months and years vary in length: write days or weeks, such as 180d or 26w")
	errSpan     = errors.New("isn't a time span: write whole years, months, weeks, days or hours, such as 1y6m, 2w, 30d or 72h")
)

// addTo returns total plus the length of the term, which is a number with a unit, such as "1.5h". It fails for years and months, whose
// length varies, and if the sum would overflow.
func (t term) addTo(total time.Duration) (time.Duration, error) {
	// Only years and months have no base unit of a fixed length.
	if t.base == "" {
		return 0, errVaries
	}

	d, err := time.ParseDuration(t.number + t.base)
	overflows := d > (math.MaxInt64-total)/time.Duration(t.factor)
	if err != nil || overflows {
		return 0, errDuration
	}
	return total + d*time.Duration(t.factor), nil
}

// ParseDuration reads a fixed length of time, such as "90s" or "2w". A day has 24 hours, and m is minutes. The result is never negative.
func ParseDuration(text string) (total time.Duration, err error) {
	terms, ok := parseTerms(text)
	if !ok {
		return 0, errDuration
	}

	for _, t := range terms {
		if total, err = t.addTo(total); err != nil {
			return 0, err
		}
	}
	return total, nil
}

// Parse reads a span of the calendar as years, months, days and hours. An empty text is an empty span.
// As in restic's 1y5m7d2h, m is months. After any unit but years, as in 1h30m, a person may mean minutes, so Parse refuses m there.
func Parse(text string) (span [4]int, err error) {
	terms, ok := parseTerms(text)
	if !ok && text != "" {
		return span, errSpan
	}

	for i, t := range terms {
		if t.name == "m" {
			mayMeanMinutes := i > 0 && terms[i-1].field != years
			if mayMeanMinutes {
				return [4]int{}, errSpan
			}
			t.unit = month
		}

		count, isWhole := t.count()
		if !isWhole {
			return [4]int{}, errSpan
		}
		span[t.field] += count
	}

	if slices.Max(span[:]) > maxCount {
		return [4]int{}, errSpan
	}
	return span, nil
}

// maxCount limits each field of a span, so that no calculation with dates overflows.
const maxCount = 99999

// count converts a term such as "2w" to the years, months, days or hours in which a calendar span counts it: here 14 days. isWhole is
// false if the result isn't a whole number, as for "90min", or if the number is too large.
func (t term) count() (count int, isWhole bool) {
	// The unit is years or months, which need no conversion.
	if t.base == "" {
		n, err := strconv.Atoi(t.number)
		return n, err == nil && n <= maxCount
	}

	fieldUnit := time.Hour
	if t.field == days {
		fieldUnit *= 24
	}

	d, err := t.addTo(0)
	return int(d / fieldUnit), err == nil && d%fieldUnit == 0
}

// MinutesOrMonths returns the number in a text such as "6m", which means minutes as a duration, but months as a span of the calendar.
// For any other text, it returns 0.
func MinutesOrMonths(text string) int {
	terms, _ := parseTerms(text)
	if len(terms) != 1 || terms[0].name != "m" {
		return 0
	}

	n, _ := strconv.Atoi(terms[0].number) // A fraction can't be months, and gives 0.
	return n
}

// Text writes a span as Parse reads it, such as "1y6m". An empty span gives "".
func Text(span [4]int) string {
	var b strings.Builder
	for i, letter := range "ymdh" {
		if span[i] > 0 {
			fmt.Fprintf(&b, "%d%c", span[i], letter)
		}
	}
	return b.String()
}
