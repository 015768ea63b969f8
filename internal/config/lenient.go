package config

import (
	"strings"

	"alsbot/internal/text/span"
)

// This file reads durations and directories as people write them.

var (
	// longKey matches the keys whose values are usually days.
	longKey      = form(`(^store\.keep_runs|\.os\.undo_within|\.(os|backup)\.max_age)$`)
	directoryKey = form(`^(store\.(snapshots\.to|output\.url)|(defaults|clusters\[\d+])\.(backup\.(fetch|directory)|runs_dir))(\[\d+])?$`)
	// endingSlash doesn't match the slashes of /, ~/ and s3://.
	endingSlash = form(`([^/:~])/+$`)
)

// warnOfMinutes warns of a value such as 6m where the writer may have meant months, as in keep.within.
func (r *report) warnOfMinutes(path, text string) {
	const (
		mostMonths   = 60
		daysPerMonth = 30
	)

	n := span.MinutesOrMonths(text)
	couldBeMonths := n > 0 && n <= mostMonths
	if couldBeMonths && longKey().MatchString(path) {
		r.warn(path, "is %s, and m means minutes here. If you mean months, write %dd. If you mean minutes, write %dmin",
			text, daysPerMonth*n, n)
	}
}

// withoutEndingSlash removes the slash that a shell's completion adds to a directory. The values of other keys stay as they are.
func withoutEndingSlash(path, text string) string {
	if !strings.HasSuffix(text, "/") || !directoryKey().MatchString(path) {
		return text
	}
	return endingSlash().ReplaceAllString(text, "$1")
}
