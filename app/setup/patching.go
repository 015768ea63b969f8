package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"alsbot/app/setup/change"
	"alsbot/app/setup/dialog"
	"alsbot/internal/config/timetable"
	"alsbot/internal/text/prose"
)

// This file asks when alsbot patches, and what it installs.

// askPatch asks when alsbot patches. Only the first call of setup asks, and only without --patch.
func (s *Setup) askPatch(ctx context.Context) error {
	if !s.isFirst() || s.Patch != "" {
		return nil
	}

	wait := week
	if slices.ContainsFunc(s.preview.Config.Hosts, func(h change.Host) bool { return h.IsStaging }) {
		wait += timeOnStaging
	}

	q := dialog.Question{Prompt: "When should alsbot patch?", Default: "never",
		About: "alsbot can install security updates each week. That restarts services, and reboots hosts that need it. " +
			"A new security fix then waits up to " + inDays(wait) + ". Name a cron line, or a time such as Thu 03:00, " +
			"which waits for that night's backup. The time zone is " + s.preview.Config.Zone + "."}
	return s.Ask(ctx, q, func(answer string) error { return s.tryPatchAnswer(ctx, answer) })
}

// tryPatchAnswer puts a typed time to patch into the options, and shows its next dates. The answer "never" changes nothing.
func (s *Setup) tryPatchAnswer(ctx context.Context, answer string) error {
	cron, err := parseCron(answer)
	if err != nil || cron == "" {
		return err
	}

	if err := s.confirmDays(ctx, cron, describeNextTimes); err != nil {
		return err
	}

	if err := s.tryOptions(ctx, func(o *change.Options) { o.Patch = &cron }); err != nil {
		return err
	}
	if hasTwoKindsOfDay(cron) { // The question has shown the dates already.
		return nil
	}

	for _, patch := range s.preview.Config.Patches {
		if !patch.IsStaging {
			s.Show(describeNextTimes(patch))
			break
		}
	}
	return nil
}

// confirmDays returns an error if a cron line has both a day of the month and a weekday, and the person didn't mean that.
// Such a line runs on either. describe says when a schedule runs.
func (s *Setup) confirmDays(ctx context.Context, cron string, describe func(change.Patch) string) error {
	if !hasTwoKindsOfDay(cron) {
		return nil
	}

	about := describe(change.Patch{Cron: cron, Zone: s.preview.Config.Zone})
	isMeant, err := s.Confirm(ctx, dialog.Question{About: about, Prompt: "Is that what you mean?", Default: "no"})
	if err != nil {
		return err
	}
	if !isMeant {
		return errors.New("name either a weekday or days of the month")
	}
	return nil
}

const (
	day           = 24 * time.Hour
	week          = 7 * day
	timeOnStaging = 2 * day
)

// inDays returns a duration rounded to whole days, such as "9 days".
func inDays(d time.Duration) string { return prose.Count(int(d.Round(day)/day), "day") }

// describeNextTimes names the next three times of a patch schedule, and says how long a security fix may wait for the schedule.
// It returns "" for a cron line that can't be parsed.
func describeNextTimes(patch change.Patch) string {
	text, wait := nextTimes(patch)
	if text == "" {
		return ""
	}

	// Such a schedule only installs updates that have been on staging for a while.
	if patch.IsTested {
		wait += timeOnStaging
	}
	return text + " A new security fix waits up to " + inDays(max(wait, day)) + "."
}

// nextTimes names the next three times of a schedule, and returns the longest wait for it. text is "" for a cron line that can't be parsed.
func nextTimes(patch change.Patch) (text string, wait time.Duration) {
	times, err := timetable.Parse(patch.Cron, patch.Zone)
	if err != nil {
		return "", 0
	}

	// The longest wait is the largest gap between two runs within a year.
	const datesShown = 3
	var dates []string
	first := times.Next(time.Now())
	for at := first; !at.IsZero(); at = times.Next(at) {
		if len(dates) < datesShown {
			dates = append(dates, at.In(times.Zone).Format("Mon 2 Jan 15:04"))
		} else if at.Sub(first) >= 366*day {
			break
		}

		wait = max(wait, times.Next(at).Sub(at))
		if wait < day { // Such a schedule may have very many runs in a year.
			break
		}
	}

	text = "The next times are " + prose.Series(dates) + "."
	if hasTwoKindsOfDay(patch.Cron) {
		text = "This cron line means each of its days of the month, and also each of its weekdays. " + text
	}
	return text, wait
}

// hasTwoKindsOfDay reports whether a cron line has both days of the month and weekdays, which people often take for "the first Sunday".
func hasTwoKindsOfDay(cron string) bool {
	fields := strings.Fields(cron)
	if len(fields) < 5 {
		return false
	}

	isAny := func(field string) bool { return field == "*" || field == "?" }
	daysOfMonth, weekdays := fields[len(fields)-3], fields[len(fields)-1]
	return !isAny(daysOfMonth) && !isAny(weekdays)
}

var (
	// dayAndTime matches an answer such as "every Thursday at 3am". Its groups are the weekday, if any, and the time.
	dayAndTime = regexp.MustCompile(`(?i)^(?:(?:every|each|on) +)?` +
		`(?:(mon|tue|wed|thu|fri|sat|sun)(?:s|nes|r|rs|ur)?(?:days?)?|day|daily|night)` +
		`[.,]? +(?:at +)?(.+)$`)
	descriptors = map[string]string{"@daily": "0 0 * * *", "@midnight": "0 0 * * *", "@weekly": "0 0 * * Sun", "@monthly": "0 0 1 * *",
		"@yearly": "0 0 1 1 *", "@annually": "0 0 1 1 *"}
)

// parseCron returns the cron line for an answer such as "Thu 03:00", "@weekly" or "0 3 * * Thu". For "never", it returns "".
// It refuses a time that comes more than once a day.
func parseCron(answer string) (string, error) {
	if isNone(answer) {
		return "", nil
	}

	line := strings.Trim(answer, `"'“”‘’`)
	line = cmp.Or(descriptors[strings.ToLower(line)], line)
	if parts := dayAndTime.FindStringSubmatch(line); parts != nil {
		weekday := cmp.Or(parts[1], "*")
		timeOfDay := strings.ToLower(strings.ReplaceAll(parts[2], " ", ""))
		for _, layout := range []string{"15:04", "3pm", "3:04pm"} {
			if at, err := time.Parse(layout, timeOfDay); err == nil {
				line = fmt.Sprintf("%d %d * * %s", at.Minute(), at.Hour(), weekday)
			}
		}
	}

	times, err := timetable.Parse(line, "UTC")
	if err != nil || times.Next(time.Now()).IsZero() {
		return "", fmt.Errorf(`alsbot can't read %q as a time. Write one such as "Thu 03:00" or "0 3 * * Thu", or never`, answer)
	}

	next := times.Next(time.Now())
	comesAgainWithinDay := times.Next(next).Sub(next) < day
	cameWithinDayBefore := times.Next(next.Add(-day)).Before(next)
	if comesAgainWithinDay || cameWithinDayBefore {
		return "", fmt.Errorf(`%q comes more than once a day. Give it one minute and one hour, as in "0 3 * * Thu"`, answer)
	}
	return line, nil
}

// describeUnpatchedVendors returns a warning about the inspected hosts that use a third party's apt archive, such as Docker's, but are only
// scheduled for security updates. Such archives seldom mark their security fixes. It returns "" if there is no such host.
func (s *Setup) describeUnpatchedVendors() string {
	var hosts, vendors []string
	for _, server := range s.options.Servers {
		h, _ := s.preview.Config.Host(server.Server)
		getsOnlySecurityUpdates := slices.ContainsFunc(s.preview.Config.Patches, func(p change.Patch) bool {
			return p.Cluster == h.Cluster && !p.InstallsAll
		})
		if len(server.Vendors) > 0 && getsOnlySecurityUpdates {
			hosts = append(hosts, h.Name)
			vendors = prose.Unique(append(vendors, server.Vendors...))
		}
	}

	if len(hosts) == 0 {
		return ""
	}
	return "Updates from " + prose.UpToThree(vendors) + " on " + prose.NameOrCount(hosts, "host") + " seldom say whether they fix security " +
		"holes, so alsbot leaves most of them out."
}

// offerAll asks whether the schedules should install all updates, if a vendor's updates would otherwise be left out. Only the first call
// of setup asks, and only without --all.
func (s *Setup) offerAll(ctx context.Context) error {
	if !s.isFirst() || s.All != nil {
		return nil
	}
	warning := s.describeUnpatchedVendors()
	if warning == "" {
		return nil
	}

	isYes, err := s.Confirm(ctx, dialog.Question{Prompt: "Install all updates?", Default: "no",
		About: warning + " With --all, it installs every update, also those that bring new features."})
	if err != nil || !isYes {
		return err
	}
	return s.tryOptions(ctx, func(o *change.Options) { o.All = &isYes })
}
