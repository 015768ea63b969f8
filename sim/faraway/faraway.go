// Package faraway gives a test on the real clock times that don't come while it runs. A fixed time, such as 03:00 or 1 January,
// comes during some test sooner or later. A test that needs its time to come belongs in a bubble of testing/synctest.
package faraway

import (
	"fmt"
	"regexp"
	"time"
)

// began is read once, so that a config stays the same when a test writes it again.
var began = time.Now().UTC()

// Hour returns the hour in UTC that is half a day from the start of the program.
func Hour() int { return began.Add(12 * time.Hour).Hour() }

// Weekday returns the day that is three days from the start of the program, such as "Mon".
func Weekday() string { return began.AddDate(0, 0, 3).Format("Mon") }

// Cron returns a cron line for Hour on every day. In UTC and in the zones of Europe, a schedule with this line neither starts
// during a test nor has a time to catch up from the last six hours.
func Cron() string { return fmt.Sprintf("0 %d * * *", Hour()) }

// everyDay matches the key of a schedule whose cron line has five fields and applies on every day.
var everyDay = regexp.MustCompile(`cron: "\S+ \S+ \* \* \*"`)

// Schedules returns a config in which the schedules of every day have the line of Cron. It is for configs that were written for
// people, such as the demo's. Lines with a field for seconds stay as they are.
func Schedules(config string) string {
	return everyDay.ReplaceAllLiteralString(config, fmt.Sprintf("cron: %q", Cron()))
}
