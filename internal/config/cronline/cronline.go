// Package cronline reads cron lines, and says what is wrong with one.
package cronline

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/robfig/cron/v3"

	"alsbot/internal/config/secret"
)

var cronParser = cron.NewParser(cron.SecondOptional | cron.Minute | cron.Hour | cron.Dom | cron.Month | cron.Dow | cron.Descriptor)

// starBit is how a cron.SpecSchedule marks a day field that restricts no day by itself.
const starBit = 1 << 63

// Parse reads a cron line as crontab(5) defines it, with optional seconds in front, or a descriptor such as @daily. It corrects
// two deviations of the library, which refuses 7 for Sunday, and treats a day field with a step as having no star.
// Check is stricter: it refuses descriptors, so a config can't have them.
func Parse(line string) (cron.Schedule, error) {
	fields := strings.Fields(line)
	if len(fields) < 5 {
		return cronParser.Parse(line)
	}

	last := len(fields) - 1
	dayOfMonth, dayOfWeek := fields[last-2], fields[last]
	fields[last] = sundayAsZero(dayOfWeek)

	parsed, err := cronParser.Parse(strings.Join(fields, " "))
	if err != nil {
		if fields[last] != dayOfWeek { // The error should quote what was typed, not the rewritten field.
			if _, originalErr := cronParser.Parse(line); originalErr != nil {
				return nil, originalErr
			}
		}
		return nil, err
	}

	if spec, ok := parsed.(*cron.SpecSchedule); ok {
		spec.Dom = withStarBit(spec.Dom, dayOfMonth)
		spec.Dow = withStarBit(spec.Dow, dayOfWeek)
	}
	return parsed, nil
}

// withStarBit sets starBit in the bits of a day field if the field's text begins with * or ?, and clears it otherwise. The cron daemon
// also checks only the first character.
func withStarBit(bits uint64, field string) uint64 {
	if field[0] == '*' || field[0] == '?' {
		return bits | starBit
	}
	return bits &^ starBit
}

// sundayAsZero rewrites a field of weekdays so that it contains no 7, which the library refuses. 7 becomes 0, and a range that ends
// with 7 becomes a list of its days: 5-7 becomes 5,6,0. Invalid parts stay as they are, so that the library reports them.
func sundayAsZero(field string) string {
	parts := strings.Split(field, ",")
	for i, part := range parts {
		days, step, hasStep := strings.Cut(part, "/")
		first, last, isRange := strings.Cut(days, "-")
		if !isRange {
			last = first
		}

		every, err := strconv.Atoi(step)
		isBadStep := hasStep && (err != nil || every < 1)
		from, knownFrom := weekday(first)
		to, knownTo := weekday(last)
		isValid := knownFrom && knownTo && from <= to && !isBadStep
		if !isValid || to != 7 {
			continue
		}

		var list []string
		for day := from; day <= 7; day += max(1, every) {
			list = append(list, strconv.Itoa(day%7))
		}

		parts[i] = strings.Join(list, ",")
	}

	return strings.Join(parts, ",")
}

// weekday reads a day from 0 to 7, or its name. A name is never 7.
func weekday(word string) (int, bool) {
	for i, name := range []string{"sun", "mon", "tue", "wed", "thu", "fri", "sat"} {
		if strings.EqualFold(word, name) {
			return i, true
		}
	}
	n, err := strconv.Atoi(word)
	return n, err == nil && n >= 0 && n <= 7
}

// cronFields describes the values that each field of a cron line may have. The first field, for seconds, may be missing.
var cronFields = []string{"a second (0-59)", "a minute (0-59)", "an hour (0-23)", "a day (1-31)", "a month (1-12 or jan-dec)",
	"a weekday (0-7 or sun-sat)"}

// anyDay is where the search for a cron line's next time starts. A leap year follows within the searched span.
var anyDay = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

// Check returns what is wrong with a cron line, or else a warning of what is probably a mistake in it. Both are empty for a good line.
func Check(line string) (mistake, warning string) {
	const howToWrite = `: write minute, hour, day, month and weekday, such as "0 3 * * *" for 03:00`
	shown := secret.Shown(line)
	if strings.Contains(line, "=") { // The library panics on a zone without fields after it.
		return shown + " should have no time zone: set it with timezone", ""
	}

	fields := strings.Fields(line)
	fieldCount := len(fields)

	// AWS writes six fields with the year last, and ? for the day or the weekday.
	likeAWS := fieldCount == 6 && (fields[2] == "?" || fields[4] == "?" || strings.HasPrefix(fields[5], "20"))
	schedule, err := Parse(line)
	failsLikeAWS := likeAWS && err != nil

	switch {
	case fieldCount == 7 || failsLikeAWS:
		mistake = shown + " has a field for the year, which alsbot doesn't know" + howToWrite
	case fieldCount != 5 && fieldCount != 6:
		mistake = shown + " should have five fields, or six with seconds in front" + howToWrite
	case err != nil:
		mistake = shown + " isn't a cron line" + wrongField(fields)
	case schedule.Next(anyDay).IsZero():
		mistake = shown + " never matches"
	case likeAWS:
		warning = fmt.Sprintf("alsbot reads %s as second %s, minute %s, hour %s. If the last field is a year, as in AWS, remove it",
			shown, fields[0], fields[1], fields[2])
	}

	return mistake, warning
}

// wrongField returns a clause about the first field of a cron line that can't be read, or "".
func wrongField(fields []string) string {
	firstField := len(cronFields) - len(fields) // This is 1 if the line has no seconds.
	for i, field := range fields {
		// Parse a line that has only this field, and stars in all other fields.
		alone := slices.Repeat([]string{"*"}, len(fields))
		alone[i] = field
		if _, err := Parse(strings.Join(alone, " ")); err != nil {
			return ": " + secret.Shown(field) + " isn't " + cronFields[firstField+i]
		}
	}
	return ""
}
