// Package when reads times as people type them: "tomorrow 2am", "Sat 02:00", "14:30", "in 2h". It never guesses
// between two readings, which is what libraries for this do.
package when

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"alsbot/internal/text/calendar"
)

// Full writes a time with its day and its zone. Start, End and Since read it back in that zone.
func Full(t time.Time) string {
	if t.Second() != 0 {
		return t.Format("Mon 2006-01-02 15:04:05 MST")
	}
	return t.Format("Mon 2006-01-02 15:04 MST")
}

// AmbiguousError reports a time that is past, or that can be read in two ways. Like all errors of this package, its text continues a
// sentence that begins with what the person typed.
type AmbiguousError struct{ Readings []time.Time }

func (d *AmbiguousError) Error() string {
	if len(d.Readings) == 1 {
		return "is " + Full(d.Readings[0]) + ", which is past"
	}
	return "can mean " + Full(d.Readings[0]) + " or " + Full(d.Readings[1])
}

// Start reads a time to come, in the zone of now. It needs a time of day.
func Start(text string, now time.Time) (time.Time, error) {
	// The text names only a day: it has no hour, and is not a distance such as "in 2h".
	if p, err := read(text, now); err == nil && p.span == 0 && p.hours == nil {
		return time.Time{}, errors.New("has no time of day")
	}
	return End(text, now)
}

// End is Start, but a day alone stands for its beginning.
func End(text string, now time.Time) (time.Time, error) {
	p, err := read(text, now)
	if err != nil || p.span > 0 && !p.ago {
		return now.Add(p.span).Truncate(time.Second), err
	}

	past, coming := p.around(now)
	switch {
	case p.ago:
		return now, &AmbiguousError{[]time.Time{now.Add(-p.span)}}
	case len(coming) == 0 && past.IsZero():
		return now, errNoDay
	case len(coming) == 0:
		return now, p.whyPast(past)
	// The text can mean two days, or two times of one day, such as the morning and the evening.
	case len(coming) > 1 && (p.ambiguousDay || coming[1].Sub(coming[0]) <= halfADay):
		return now, &AmbiguousError{coming[:2]}
	// A time that has only just passed may be a mistake, so don't assume its next occurrence.
	case p.hours != nil && now.Sub(past) < 12*time.Hour, p.yearly && now.Sub(past) < coming[0].Sub(now):
		return now, &AmbiguousError{[]time.Time{past, coming[0]}}
	}

	return coming[0], nil
}

// halfADay is how far apart a morning and an evening reading can be, on a day with a change of the clocks.
const halfADay = 13 * time.Hour

// whyPast refuses a phrase whose last reading has passed. It names an earlier reading too, if the phrase has one.
func (p phrase) whyPast(last time.Time) error {
	if before, _ := p.around(last.Add(-time.Second)); !before.IsZero() && (p.ambiguousDay || last.Sub(before) <= halfADay) {
		return fmt.Errorf("%w, and both are past", &AmbiguousError{[]time.Time{before, last}})
	}
	return &AmbiguousError{[]time.Time{last}}
}

// Since reads a time that has passed: "2h", "yesterday", "Mon", or any time as alsbot prints it. "Last week" and "this month" stand
// for the beginning of the period that Period reads in them.
func Since(text string, now time.Time) (time.Time, error) {
	if m := relativeForm.FindStringSubmatch(plain(text)); m != nil {
		from, _ := relative(m[2], m[1] == "last", now)
		return from, nil
	}

	rest, last := strings.CutPrefix(text, "last ")
	// "Last hour" is read as the distance "1 hour".
	if one, _ := distance("1 " + rest); last && one > 0 {
		rest = "1 " + rest
	}

	p, err := read(rest, now)
	if err != nil || p.span > 0 {
		return now.Add(-p.span).Truncate(time.Second), err
	}

	// A spreadsheet prints 09:05 as 9:05, so a date with hours and minutes is read on the 24-hour clock.
	if p.dated && p.hasMinutes {
		p.hours = p.hours[:1]
	}

	// On a Monday, "last Monday" is a week ago.
	if last && p.weekday {
		p.days = append(p.days, noon(p.from, 0).After)
	}

	past, _ := p.around(now)
	if past.IsZero() {
		return past, errors.New("hasn't come yet")
	}
	return past, nil
}

// phrase is what a text says of a time.
type phrase struct {
	span           time.Duration // span is the distance from now.
	ago            bool
	days           []func(day time.Time) bool // days are conditions that the day must all meet.
	from           time.Time                  // from is a day near the time, in the time's zone.
	offset         *time.Location             // offset, such as CEST, tells apart an hour that occurs twice.
	hours          []int                      // hours has two values if the time may be morning or evening.
	minute, second int
	explicit       bool // explicit is true if the text says which half of the day it means.
	yearly         bool // yearly is true for a date without a year.
	ambiguousDay   bool // ambiguousDay is true if the text can mean two days.
	dated          bool // dated is true if the text has a day of a month.
	weekday        bool // weekday is true if the text names a day of the week.
	hasMinutes     bool // hasMinutes is true if the time of day has a colon.
}

var (
	errNoTime = errors.New("isn't a time")
	errNoDay  = errors.New("is on no calendar")

	clockForm = regexp.MustCompile(`^(\d\d?)(?::([0-5]\d)(?::([0-5]\d))?)?(am|pm)?$`)
	spelled   = strings.NewReplacer(",", " ", " am", "am", " pm", "pm", " AM", "am", " PM", "pm", "noon", "12:00")
	joined    = regexp.MustCompile(`(\d)T(\d)`)

	// basicStamp matches a time in the name of a file: 20261226T140533Z.
	basicStamp = regexp.MustCompile(`^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z$`)
	// stampEnd matches the end of a time of RFC 3339: the time of day, a fraction of a second, and the zone.
	stampEnd = regexp.MustCompile(`(\d[T ]\d\d:\d\d(?::\d\d)?)(?:\.\d+)?(Z|[+-]\d\d:?\d\d)$`)
	// offsetForm matches a zone that is written as its distance from UTC: +02:00, +0530, -03.
	offsetForm = regexp.MustCompile(`^([+-])([01]\d)(?::?([0-5]\d))?$`)
)

// plain returns a text in lower case, with one blank between its words.
func plain(text string) string { return strings.ToLower(strings.Join(strings.Fields(text), " ")) }

// inWords puts one blank between the date, the time of day and the zone, also where a program has printed them as one word.
func inWords(text string) string {
	text = strings.Join(strings.Fields(text), " ")
	text = basicStamp.ReplaceAllString(text, "$1-$2-$3 $4:$5:$6 Z")
	text = stampEnd.ReplaceAllString(text, "$1 $2")
	return joined.ReplaceAllString(spelled.Replace(text), "$1 $2")
}

// read parses a text into a phrase: either a distance from now, or conditions on the day together with a time of day.
func read(text string, now time.Time) (p phrase, err error) {
	text = inWords(text)
	p.from = now
	p.span, p.ago = distance(text)
	if p.span > 0 {
		return p, nil
	}

	words := p.takeZone(strings.Fields(text))
	for len(words) > 0 {
		taken, err := p.takeDate(words)
		if err != nil {
			return p, err
		}

		if taken == 0 && len(words) > 1 && p.takeComingDay(strings.ToLower(words[0]), strings.ToLower(words[1])) {
			taken = 2
		}

		if taken == 0 {
			word := strings.ToLower(words[0])
			understood := word == "at" || word == "on" || p.takeDay(word) || p.takeClock(word)
			if !understood {
				return p, errNoTime
			}
		}

		words = words[max(taken, 1):]
	}

	if strings.Contains(strings.ToLower(text), "tonight") && p.hours != nil && !p.explicit {
		p.hours = []int{((p.hours[0]+6)%12 + 18) % 24} // "Tonight" lasts from 18:00 to 05:59.
	}
	if p.days == nil && p.hours == nil {
		return p, errNoTime
	}
	return p, nil
}

// takeZone returns the words without a last one that names a zone, or an offset of the present zone.
func (p *phrase) takeZone(words []string) []string {
	if len(words) == 0 {
		return nil
	}

	last := strings.Trim(words[len(words)-1], "()")
	rest := words[:len(words)-1]
	if zone := offsetZone(last); zone != nil {
		p.from = p.from.In(zone)
		return rest
	}

	for month := range 12 {
		if name, seconds := p.from.AddDate(0, month, 0).Zone(); strings.EqualFold(name, last) {
			p.offset = time.FixedZone(name, seconds)
			return rest
		}
	}

	if zone, err := time.LoadLocation(strings.Replace(last, "utc", "UTC", 1)); err == nil && last != "Local" && last != "" {
		p.from = p.from.In(zone)
		return rest
	}

	return words
}

// offsetZone returns the zone of a word such as Z or +02:00, or nil for any other word.
func offsetZone(word string) *time.Location {
	if word == "Z" {
		return time.UTC
	}
	m := offsetForm.FindStringSubmatch(word)
	if m == nil {
		return nil
	}
	hours, _ := strconv.Atoi(m[1] + m[2])
	minutes, _ := strconv.Atoi(m[1] + m[3]) // An offset without minutes leaves only the sign, which counts as 0.
	return time.FixedZone(word, hours*3600+minutes*60)
}

// dateForm matches the words that can be a date beside a time of day. It leaves out what can be an hour or a range of hours:
// the 11 of "20 Dec 11", 14.10 and 10-12.
var dateForm = regexp.MustCompile(`(?i)^(\S+ \S+ \d{4}|\d\S* [a-z]\S+|[a-z]\S+ \d\S*|\d+/\d+|\d+\.\d+\.|\d+[./-]\w+[./-]\d+)$`)

// takeDate reads the date that the words begin with, and returns how many words it has: 0 if there is no date.
func (p *phrase) takeDate(words []string) (taken int, err error) {
	for n := min(len(words), 3); n > 0; n-- {
		text := strings.Join(words[:n], " ")
		dates := calendar.Readings(text)
		if dates == nil || !dateForm.MatchString(text) {
			continue
		}

		p.ambiguousDay = len(dates) > 1
		p.yearly = calendar.Yearly(dates[0])
		if !p.yearly {
			date, err := calendar.Read(text)
			if err != nil {
				return 0, err
			}
			p.from = date.In(p.from.Location())
		}

		p.dated = true
		p.days = append(p.days, func(t time.Time) bool {
			return slices.ContainsFunc(dates, func(d time.Time) bool {
				return d.Month() == t.Month() && d.Day() == t.Day() && (calendar.Yearly(d) || d.Year() == t.Year())
			})
		})

		return n, nil
	}

	return 0, nil
}

// smallHours is until when people who haven't slept may call the day that has begun "tomorrow".
const smallHours = 4

// namesWeekday reports whether a word in lower case is the weekday of a day, in full or in short.
func namesWeekday(word string, day time.Time) bool {
	return len(word) >= 3 && strings.HasPrefix(strings.ToLower(day.Weekday().String()), word)
}

// takeComingDay reads "this Tuesday" or "next Tuesday". If the present week still has a Tuesday, some people call that day "next
// Tuesday" and others the one after it, so both are readings. The week may begin on Sunday or on Monday.
func (p *phrase) takeComingDay(which, word string) bool {
	for ahead := 1; ahead <= 7; ahead++ {
		first := noon(p.from, ahead)
		switch {
		case !namesWeekday(word, first):
		case which == "this":
			return p.takeDay(word)
		case which == "next":
			sinceSunday := int(p.from.Weekday())
			sinceMonday := (sinceSunday + 6) % 7
			days := []time.Time{first}
			if min(sinceSunday, sinceMonday)+ahead < 7 {
				days = append(days, noon(first, 7))
				p.ambiguousDay = true
			}
			p.days = append(p.days, func(day time.Time) bool { return slices.ContainsFunc(days, day.Equal) })
			return true
		}
	}

	return false
}

// takeDay reads a weekday or a word such as "tomorrow" into the phrase. It returns false for any other word.
func (p *phrase) takeDay(word string) bool {
	ahead := map[string][]int{"yesterday": {-1}, "today": {0}, "tonight": {0, 1}, "tomorrow": {1}}[word]
	now := p.from
	if word == "tomorrow" && now.Hour() < smallHours {
		ahead = []int{0, 1}
		p.ambiguousDay = true
	}

	matches := func(day time.Time) bool {
		return namesWeekday(word, day) || slices.ContainsFunc(ahead, func(n int) bool { return noon(now, n).Equal(day) })
	}
	for n := range 7 {
		if matches(noon(now, n-1)) {
			p.days = append(p.days, matches)
			p.weekday = p.weekday || ahead == nil
			return true
		}
	}

	return false
}

// noon returns the middle of the nth day after a time: a midnight may not exist.
func noon(t time.Time, n int) time.Time {
	return time.Date(t.Year(), t.Month(), t.Day()+n, 12, 0, 0, 0, t.Location())
}

// takeClock reads a time of day such as 14:30 or 2am into the phrase. It returns false for any other word, and for a second time.
func (p *phrase) takeClock(word string) bool {
	m := clockForm.FindStringSubmatch(word)
	if m == nil || p.hours != nil {
		return false
	}

	hour, _ := strconv.Atoi(m[1])
	p.minute, _ = strconv.Atoi(m[2])
	p.second, _ = strconv.Atoi(m[3])
	p.hasMinutes = m[2] != ""
	p.explicit = m[4] != "" || hour > 12 || word[0] == '0'

	switch fitsTwelveHours := hour >= 1 && hour <= 12; {
	// The word ends in am or pm.
	case m[4] != "":
		p.hours = []int{hour % 12}
		if m[4] == "pm" {
			p.hours[0] += 12
		}
		return fitsTwelveHours
	// "2:30" and "11" may be morning or evening. "02:30" and "11:30" are on the 24-hour clock.
	case fitsTwelveHours && (len(m[1]) == 1 || m[2] == ""):
		p.hours = []int{hour % 12, hour%12 + 12}
	default:
		p.hours = []int{hour}
	}

	return hour < 24
}

// around returns the last reading before now, and those after it, within a year.
func (p phrase) around(now time.Time) (past time.Time, coming []time.Time) {
	for n := -366; n <= 366 && len(coming) < 2; n++ {
		day := noon(p.from, n)
		if slices.ContainsFunc(p.days, func(is func(time.Time) bool) bool { return !is(day) }) {
			continue
		}

		for _, t := range p.on(day) {
			t = t.In(now.Location())
			if t.After(now) {
				coming = append(coming, t)
			} else {
				past = t
			}
		}
	}

	return past, coming
}

// on returns the readings on a day, in order. A time that a change of the clocks skips or repeats has two.
func (p phrase) on(day time.Time) (readings []time.Time) {
	if p.hours == nil {
		return []time.Time{calendar.Begins(day.Year(), day.Month(), day.Day(), day.Location())}
	}

	for _, hour := range p.hours {
		in := func(zone *time.Location) time.Time {
			return time.Date(day.Year(), day.Month(), day.Day(), hour, p.minute, p.second, 0, zone)
		}
		hidden := func(t time.Time) bool { return t.In(day.Location()).Hour() != hour }
		both := []time.Time{in(time.FixedZone(noon(day, -1).Zone())), in(time.FixedZone(noon(day, 1).Zone()))}
		shown := slices.DeleteFunc(slices.Clone(both), hidden)

		switch {
		case len(shown) == 0:
			shown = both
		// The text has no abbreviation such as CEST that would choose between the readings.
		case p.offset == nil:
		// People say CET in summer too, so both readings are possible.
		case hidden(in(p.offset)):
			shown = append(shown, in(p.offset))
		default:
			shown = []time.Time{in(p.offset)}
		}

		readings = append(readings, shown...)
	}

	slices.SortFunc(readings, time.Time.Compare)
	return slices.CompactFunc(readings, time.Time.Equal)
}
