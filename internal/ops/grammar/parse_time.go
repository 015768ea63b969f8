package grammar

import (
	"regexp"
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/text/span"
)

// This file finds the words of a time that has no quotation marks.

const (
	monthNames = `jan(uary)?|feb(ruary)?|mar(ch)?|apr(il)?|may|june?|july?|aug(ust)?|sep(t|tember)?|oct(ober)?|nov(ember)?|dec(ember)?`
	dayNames   = `mon(day)?|tue(s|sday)?|wed(nesday)?|thu(rs?|rsday)?|fri(day)?|sat(urday)?|sun(day)?|yesterday|today|tonight|tomorrow`
)

var (
	// alwaysTime matches a word that belongs to the time before it, in every command.
	alwaysTime = regexp.MustCompile(`^(\d[\d:]*[a-z]{0,3},?|(?i:at|ago|am|pm|noon|(min|minute|hour|day|week|month|quarter|year)s?)|` +
		`UTC|[A-Z]{2,3}T|[+-]\d\d(:?\d\d)?|\([\w/+-]+\))$`)
	// maybeTime matches a word of a time that could also be the name of a role, a package or a file.
	maybeTime = regexp.MustCompile(`^((?i:` + monthNames + `|` + dayNames + `|utc),?|\d+[./-][\d./-]+|[A-Z]\w+/[A-Z][\w/-]+)$`)
	monthName = regexp.MustCompile(`^(?i:` + monthNames + `),?$`)
	// completeStart matches a value of --at that may be a time as it is.
	completeStart = regexp.MustCompile(`\d|noon`)
	// endsInDayNumber matches a value whose last word may be the day of a month.
	endsInDayNumber = regexp.MustCompile(`(^| )\d\d?(st|nd|rd|th)?$`)
)

// continuesTime reports whether the word next belongs to the value of a time flag that was read so far. A time without quotation marks
// can have several words, as in `--at tomorrow 02:00`.
func continuesTime(flag model.Flag, value, next string) bool {
	_, err := span.ParseDuration(strings.TrimPrefix(strings.ToLower(value+" "+next), "in "))
	isDuration := err == nil
	if alwaysTime.MatchString(next) || isDuration {
		return true
	}

	// Arguments may follow --at, so the `mon` of `service restart --at 02:00 mon` stays a service. A value with a digit or "noon" may be
	// complete. It continues only with a month after a day, as in "3 March".
	if flag.Name == model.FlagAt && completeStart.MatchString(value) {
		return monthName.MatchString(next) && endsInDayNumber.MatchString(value)
	}

	return maybeTime.MatchString(next)
}

// isBareTimeFlag reports whether a word is a time flag without its dashes, as in `freeze until Monday`. In a command that takes
// arguments, `at` is an argument, because a package has that name.
func isBareTimeFlag(op model.Operation, word string) bool {
	name := strings.ToLower(word)
	if name == model.FlagAt && len(op.Params) > 0 {
		return false
	}
	return slices.ContainsFunc(op.Flags, func(f model.Flag) bool { return f.Kind == model.KindTime && f.Name == name })
}
