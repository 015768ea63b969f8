// Package when reads times as people type them: "tomorrow 2am", "Sat 02:00", "14:30", "in 2h". A reading is a time that a text can
// mean. Unlike other libraries, the package never guesses between two readings.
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

func (e *AmbiguousError) Error() string {
	if len(e.Readings) == 1 {
		return "is " + Full(e.Readings[0]) + ", which is past"
	}
	return "can mean " + Full(e.Readings[0]) + " or " + Full(e.Readings[1])
}

// Start reads a time in the future, in the zone of now. It refuses a text that names only a day.
func Start(text string, now time.Time) (time.Time, error) {
	if p, err := parsePhrase(text, now); err == nil && p.isDayOnly() {
		return time.Time{}, errors.New("has no time of day")
	}
	return End(text, now)
}

// End reads a time in the future that a person typed, such as "tomorrow 2am" or "in 2h", in the zone of now. A day alone stands for its
// beginning. If the time is past, or the text can mean two times (readings), the error is an *AmbiguousError.
func End(text string, now time.Time) (time.Time, error) {
	p, err := parsePhrase(text, now)
	switch {
	case err != nil:
		return now, err
	case p.ago:
		return now, &AmbiguousError{[]time.Time{now.Add(-p.span)}}
	// The text is a distance from now, such as "in 2h".
	case p.span > 0:
		return now.Add(p.span).Truncate(time.Second), nil
	}

	// past is the last matching time up to now, or zero. coming contains the next matching times.
	past, coming := p.readingsAround(now)
	if len(coming) == 0 {
		if past.IsZero() {
			return now, errNoDay
		}
		return now, p.whyPast(past)
	}

	if len(coming) > 1 && p.mayMeanBoth(coming[0], coming[1]) {
		return now, &AmbiguousError{coming[:2]}
	}

	// A time of day that has just passed, or a date without a year that was recent, may be a mistake. Don't assume its next occurrence.
	timeJustPassed := p.hours != nil && now.Sub(past) < 12*time.Hour
	pastDateIsNearer := p.yearly && now.Sub(past) < coming[0].Sub(now)
	if timeJustPassed || pastDateIsNearer {
		return now, &AmbiguousError{[]time.Time{past, coming[0]}}
	}

	return coming[0], nil
}

// halfADay is how far apart a morning and an evening reading can be, on a day with a change of the clocks.
const halfADay = 13 * time.Hour

// mayMeanBoth reports whether a person may have meant either of two consecutive readings: the phrase can mean two days, or the readings
// are two times of one day, such as the morning and the evening. Otherwise the later reading is only a recurrence of the earlier one.
func (p phrase) mayMeanBoth(earlier, later time.Time) bool {
	return p.ambiguousDay || later.Sub(earlier) <= halfADay
}

// whyPast returns the error for a typed time that can only mean moments in the past, of which last is the latest. The error also names
// the moment before it if the person may have meant that one, such as the morning for "yesterday 9:00".
func (p phrase) whyPast(last time.Time) error {
	earlier, _ := p.readingsAround(last.Add(-time.Second))
	if !earlier.IsZero() && p.mayMeanBoth(earlier, last) {
		return fmt.Errorf("%w, and both are past", &AmbiguousError{[]time.Time{earlier, last}})
	}
	return &AmbiguousError{[]time.Time{last}}
}

// Since reads a time in the past: "2h", "yesterday", "Mon", or any time as alsbot prints it. "Last week" and "this month" stand
// for the beginning of the period that Period reads in them.
func Since(text string, now time.Time) (time.Time, error) {
	if from, _, ok := relativePeriod(plain(text), now); ok {
		return from, nil
	}

	rest, saysLast := strings.CutPrefix(text, "last ")
	// "Last hour" is read as the distance "1 hour".
	if length, _ := distance("1 " + rest); saysLast && length > 0 {
		rest = "1 " + rest
	}

	p, err := parsePhrase(rest, now)
	if err != nil {
		return now, err
	}
	// The text is a distance such as "2h", which counts back from now.
	if p.span > 0 {
		return now.Add(-p.span).Truncate(time.Second), nil
	}

	// A spreadsheet prints 09:05 as 9:05, so a date with hours and minutes is read on the 24-hour clock.
	if p.dated && p.hasMinutes {
		p.hours = p.hours[:1]
	}

	// On a Monday, "last Monday" is a week ago.
	if saysLast && p.weekday {
		isBeforeToday := noon(p.from, 0).After
		p.days = append(p.days, isBeforeToday)
	}

	past, _ := p.readingsAround(now)
	if past.IsZero() {
		return past, errors.New("hasn't come yet")
	}
	return past, nil
}

// phrase is a parsed text about a time: either a distance from now, or conditions on the day with an optional time of day.
type phrase struct {
	span           time.Duration // span is the distance from now.
	ago            bool
	days           []func(day time.Time) bool // days are the conditions on the day. Each gets the day's noon.
	from           time.Time                  // from is a day near the time, in the time's zone.
	offset         *time.Location             // offset, such as CEST, says which one is meant if an hour occurs twice.
	hours          []int                      // hours contains two values if the time may be morning or evening.
	minute, second int
	explicit       bool // explicit is true if the text says which half of the day it means.
	yearly         bool // yearly is true for a date without a year.
	ambiguousDay   bool // ambiguousDay is true if the text can mean two days.
	dated          bool // dated is true if the text names a day of a month.
	weekday        bool // weekday is true if the text names a day of the week.
	hasMinutes     bool // hasMinutes is true if the time of day contains a colon.
}

// isDayOnly reports whether the phrase names just a day: it has no time of day, and is not a distance such as "in 2h".
func (p phrase) isDayOnly() bool { return p.span == 0 && p.hours == nil }

var (
	errNoTime = errors.New("isn't a time")
	errNoDay  = errors.New("is on no calendar")

	// clockForm matches a time of day. Its groups are the hour, the minute, the second, and am or pm.
	clockForm = regexp.MustCompile(`^(\d\d?)(?::([0-5]\d)(?::([0-5]\d))?)?(am|pm)?$`)
	// spelled drops commas, and makes one word of a time such as "2 pm" or "noon".
	spelled = strings.NewReplacer(",", " ", " am", "am", " pm", "pm", " AM", "am", " PM", "pm", "noon", "12:00")
	// joined matches the T between a date and a time of day.
	joined = regexp.MustCompile(`(\d)T(\d)`)

	// basicStamp matches a time in the name of a file: 20261226T140533Z.
	basicStamp = regexp.MustCompile(`^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z$`)
	// stampEnd matches the end of a time of RFC 3339: the time of day, a fraction of a second, and the zone.
	stampEnd = regexp.MustCompile(`(\d[T ]\d\d:\d\d(?::\d\d)?)(?:\.\d+)?(Z|[+-]\d\d:?\d\d)$`)
	// offsetForm matches a zone that is written as its distance from UTC: +02:00, +0530, -03.
	offsetForm = regexp.MustCompile(`^([+-])([01]\d)(?::?([0-5]\d))?$`)
)

// plain returns a text in lower case, with one space between its words.
func plain(text string) string { return strings.ToLower(strings.Join(strings.Fields(text), " ")) }

// separateWords puts one space between the date, the time of day and the zone, also where a program printed them as one word.
func separateWords(text string) string {
	text = strings.Join(strings.Fields(text), " ")
	text = basicStamp.ReplaceAllString(text, "$1-$2-$3 $4:$5:$6 Z")
	text = stampEnd.ReplaceAllString(text, "$1 $2")
	text = spelled.Replace(text)
	return joined.ReplaceAllString(text, "$1 $2")
}

// parsePhrase parses a time that a person typed. The result is either a distance from now, as for "in 2h", or conditions on the day with
// a time of day, as for "Sat 02:00". A text may give only the day, or only the time of day.
func parsePhrase(text string, now time.Time) (p phrase, err error) {
	text = separateWords(text)
	p.from = now
	p.span, p.ago = distance(text)
	if p.span > 0 {
		return p, nil
	}

	words := p.takeZone(strings.Fields(text))
	for len(words) > 0 {
		taken, err := p.takeNext(words)
		if err != nil {
			return p, err
		}
		words = words[taken:]
	}

	// "Tonight at 9" has no am or pm, but means 21:00.
	halfOfDayIsOpen := p.hours != nil && !p.explicit
	if halfOfDayIsOpen && strings.Contains(strings.ToLower(text), "tonight") {
		p.hours = []int{hourAtNight(p.hours[0])}
	}

	if p.days == nil && p.hours == nil {
		return p, errNoTime
	}
	return p, nil
}

// takeNext reads the date, day or time of day that words begin with into the phrase, and returns how many words that took. It skips
// "at" and "on", and returns errNoTime for a word that it doesn't understand. words must not be empty.
func (p *phrase) takeNext(words []string) (taken int, err error) {
	taken, err = p.takeDate(words)
	if err != nil || taken > 0 {
		return taken, err
	}

	word := strings.ToLower(words[0])
	if len(words) > 1 && p.takeComingDay(word, strings.ToLower(words[1])) {
		return 2, nil
	}

	isFiller := word == "at" || word == "on"
	if isFiller || p.takeDay(word) || p.takeClock(word) {
		return 1, nil
	}
	return 0, errNoTime
}

// hourAtNight returns the hour on the 24-hour clock that an hour without am or pm means "tonight", which lasts from 18:00 to 05:59.
func hourAtNight(hour int) int {
	hour %= 12
	if hour >= 6 {
		return hour + 12
	}
	return hour
}

// takeZone reads the last word into the phrase if it names a zone, and returns the remaining words. The word may be an offset such as
// +02:00, an abbreviation that the present zone uses, such as CEST, or a name such as Europe/Berlin.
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

	// The present zone may use the abbreviation only in another season.
	for monthsAhead := range 12 {
		name, seconds := p.from.AddDate(0, monthsAhead, 0).Zone()
		if strings.EqualFold(name, last) {
			p.offset = time.FixedZone(name, seconds)
			return rest
		}
	}

	if last == "" || last == "Local" { // LoadLocation accepts both, but they name no zone.
		return words
	}

	zone, err := time.LoadLocation(strings.Replace(last, "utc", "UTC", 1))
	if err != nil {
		return words
	}
	p.from = p.from.In(zone)
	return rest
}

// offsetZone returns the zone of a word such as Z or +02:00, or nil for any other word.
func offsetZone(word string) *time.Location {
	if word == "Z" {
		return time.UTC
	}

	match := offsetForm.FindStringSubmatch(word)
	if match == nil {
		return nil
	}

	sign := match[1]
	hours, _ := strconv.Atoi(sign + match[2])
	minutes, _ := strconv.Atoi(sign + match[3]) // An offset without minutes leaves only the sign, which counts as 0.
	return time.FixedZone(word, hours*3600+minutes*60)
}

// dateForm matches the words that can be a date beside a time of day. It leaves out what can be an hour or a range of hours:
// the 11 of "20 Dec 11", 14.10 and 10-12.
var dateForm = regexp.MustCompile(`(?i)^(\S+ \S+ \d{4}|\d\S* [a-z]\S+|[a-z]\S+ \d\S*|\d+/\d+|\d+\.\d+\.|\d+[./-]\w+[./-]\d+)$`)

// takeDate reads a date such as "20 Dec" or "2027-12-20" from the start of words into the phrase. It returns how many words it took: 0 if
// there is no date. It prefers the longest date, of up to three words. A date with a year is an error if it can mean several days.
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
			// The later search for matching times starts from this date.
			p.from = date.In(p.from.Location())
		}

		p.dated = true
		p.days = append(p.days, func(day time.Time) bool { return isOneOf(day, dates) })

		return n, nil
	}

	return 0, nil
}

// isOneOf reports whether day falls on one of the dates. A date without a year matches in every year.
func isOneOf(day time.Time, dates []time.Time) bool {
	for _, date := range dates {
		sameDayOfYear := date.Month() == day.Month() && date.Day() == day.Day()
		fitsYear := calendar.Yearly(date) || date.Year() == day.Year()
		if sameDayOfYear && fitsYear {
			return true
		}
	}
	return false
}

// smallHours is the hour until which people who haven't slept may still call the day that has begun "tomorrow".
const smallHours = 4

// namesWeekday reports whether a word in lower case is the weekday of a day, in full or in short.
func namesWeekday(word string, day time.Time) bool {
	return len(word) >= 3 && strings.HasPrefix(strings.ToLower(day.Weekday().String()), word)
}

// takeComingDay reads two words such as "this tuesday" or "next tuesday" into the phrase. It returns false for any other words.
//
// If the present week still has a Tuesday, some people call that day "next Tuesday", and others the Tuesday after it, so both are
// readings. The week may begin on Sunday or on Monday.
func (p *phrase) takeComingDay(which, word string) bool {
	daysAhead := daysUntilWeekday(word, p.from)
	// word is no weekday.
	if daysAhead == 0 {
		return false
	}
	if which == "this" {
		return p.takeDay(word)
	}
	if which != "next" {
		return false
	}

	first := noon(p.from, daysAhead)
	days := []time.Time{first}

	daysSinceSunday := int(p.from.Weekday())
	isInPresentWeek := min(daysSinceSunday, daysSinceMonday(p.from))+daysAhead < 7
	if isInPresentWeek {
		days = append(days, noon(first, 7))
		p.ambiguousDay = true
	}

	p.days = append(p.days, func(day time.Time) bool { return slices.ContainsFunc(days, day.Equal) })
	return true
}

// daysUntilWeekday returns in how many days after from, 1 to 7, the weekday that word names comes. It returns 0 if word is no weekday.
func daysUntilWeekday(word string, from time.Time) int {
	for days := 1; days <= 7; days++ {
		if namesWeekday(word, noon(from, days)) {
			return days
		}
	}
	return 0
}

// takeDay reads a weekday or a word such as "tomorrow" into the phrase. It returns false for any other word.
func (p *phrase) takeDay(word string) bool {
	now := p.from
	offsets := dayOffsets(word)
	// Shortly after midnight, people may still call the day that has begun "tomorrow".
	if word == "tomorrow" && now.Hour() < smallHours {
		offsets = []int{0, 1}
		p.ambiguousDay = true
	}

	matches := func(day time.Time) bool {
		isAtOffset := func(offset int) bool { return noon(now, offset).Equal(day) }
		return namesWeekday(word, day) || slices.ContainsFunc(offsets, isAtOffset)
	}

	// The word names a day if it matches one of the seven days from yesterday on.
	for offset := -1; offset < 6; offset++ {
		if matches(noon(now, offset)) {
			p.days = append(p.days, matches)
			// A word without offsets from today is the name of a weekday.
			p.weekday = p.weekday || offsets == nil
			return true
		}
	}

	return false
}

// dayOffsets returns the days that a word such as "tomorrow" can mean, counted from today. It returns nil for any other word.
func dayOffsets(word string) []int {
	switch word {
	case "yesterday":
		return []int{-1}
	case "today":
		return []int{0}
	case "tonight": // The night continues after midnight.
		return []int{0, 1}
	case "tomorrow":
		return []int{1}
	}
	return nil
}

// noon returns 12:00 on the nth day after t. Days are compared by their noon, because a change of the clocks may skip a midnight.
func noon(t time.Time, n int) time.Time {
	return time.Date(t.Year(), t.Month(), t.Day()+n, 12, 0, 0, 0, t.Location())
}

// takeClock reads a time of day such as 14:30 or 2am into the phrase. If it may be morning or evening, p.hours gets both hours. takeClock
// returns false for any other word, and if the phrase has a time of day already.
func (p *phrase) takeClock(word string) bool {
	match := clockForm.FindStringSubmatch(word)
	if match == nil || p.hours != nil {
		return false
	}

	hourDigits, amOrPM := match[1], match[4]
	hour, _ := strconv.Atoi(hourDigits)
	p.minute, _ = strconv.Atoi(match[2]) // Missing minutes and seconds give 0.
	p.second, _ = strconv.Atoi(match[3])
	p.hasMinutes = match[2] != ""

	isOn24HourClock := hour > 12 || hourDigits[0] == '0'
	p.explicit = amOrPM != "" || isOn24HourClock

	fitsTwelveHours := hour >= 1 && hour <= 12
	if amOrPM != "" {
		p.hours = []int{hour % 12}
		if amOrPM == "pm" {
			p.hours[0] += 12
		}
		return fitsTwelveHours
	}

	// "2:30" and "11" may be morning or evening. "02:30" and "11:30" are on the 24-hour clock.
	isShortForm := len(hourDigits) == 1 || !p.hasMinutes
	if fitsTwelveHours && isShortForm {
		p.hours = []int{hour % 12, hour%12 + 12}
	} else {
		p.hours = []int{hour}
	}

	return hour < 24
}

// readingsAround finds the moments (readings) that a typed time such as "Sat 02:00" can mean. past is the last one up to now, or zero if
// there is none, and coming contains the first ones after now. It searches a year before and after p.from, and stops after the day on
// which it has found two coming moments.
func (p phrase) readingsAround(now time.Time) (past time.Time, coming []time.Time) {
	const searchDays = 366
	for n := -searchDays; n <= searchDays && len(coming) < 2; n++ {
		day := noon(p.from, n)
		if !p.allowsDay(day) {
			continue
		}

		for _, t := range p.readingsOnDay(day) {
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

// allowsDay reports whether a day, given by its noon, meets all of the phrase's conditions on the day.
func (p phrase) allowsDay(day time.Time) bool {
	for _, condition := range p.days {
		if !condition(day) {
			return false
		}
	}
	return true
}

// readingsOnDay returns the moments of a day that a typed time can mean, in order, such as 02:30 and 14:30 for "2:30". A phrase without a
// time of day means the day's first moment.
func (p phrase) readingsOnDay(day time.Time) (readings []time.Time) {
	if p.hours == nil {
		return []time.Time{calendar.Begins(day.Year(), day.Month(), day.Day(), day.Location())}
	}

	for _, hour := range p.hours {
		readings = append(readings, p.readingsAtHour(day, hour)...)
	}

	slices.SortFunc(readings, time.Time.Compare)
	return slices.CompactFunc(readings, time.Time.Equal)
}

// readingsAtHour returns the moments (readings) that an hour of a day, with the typed minute and second, can mean. They may include
// duplicates. A time that daylight saving time skips or repeats has two readings: with the UTC offset before the change, and after it.
func (p phrase) readingsAtHour(day time.Time, hour int) []time.Time {
	inZone := func(zone *time.Location) time.Time {
		return time.Date(day.Year(), day.Month(), day.Day(), hour, p.minute, p.second, 0, zone)
	}
	isOnLocalClock := func(t time.Time) bool { return t.In(day.Location()).Hour() == hour }

	offsetBefore := time.FixedZone(noon(day, -1).Zone())
	offsetAfter := time.FixedZone(noon(day, 1).Zone())
	candidates := []time.Time{inZone(offsetBefore), inZone(offsetAfter)}

	var readings []time.Time
	for _, t := range candidates {
		if isOnLocalClock(t) {
			readings = append(readings, t)
		}
	}

	if len(readings) == 0 { // The change of the clocks skips this time.
		return candidates
	}
	if p.offset == nil { // The text has no abbreviation such as CEST that would choose between the readings.
		return readings
	}

	atNamedOffset := inZone(p.offset)
	if !isOnLocalClock(atNamedOffset) { // People say CET in summer too, so both readings are possible.
		return append(readings, atNamedOffset)
	}
	return []time.Time{atNamedOffset}
}
