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
	return s.Ask(ctx, q, func(answer string) error {
		cron, err := cronOf(answer)
		if err != nil || cron == "" {
			return err
		}

		if hasTwoKindsOfDay(cron) {
			isMeant, err := s.Confirm(ctx, dialog.Question{About: datesOf(change.Patch{Cron: cron, Zone: s.preview.Config.Zone}),
				Prompt: "Is that what you mean?", Default: "no"})
			if !isMeant {
				return cmp.Or(err, errors.New("name either a weekday or days of the month"))
			}
		}

		if err := s.try(ctx, func(w *change.Options) { w.Patch = &cron }); err != nil {
			return err
		}
		if i := slices.IndexFunc(s.preview.Config.Patches, func(p change.Patch) bool { return !p.IsStaging }); i >= 0 && !hasTwoKindsOfDay(cron) {
			s.Show(datesOf(s.preview.Config.Patches[i]))
		}

		return nil
	})
}

const (
	day           = 24 * time.Hour
	week          = 7 * day
	timeOnStaging = 2 * day
)

func inDays(d time.Duration) string { return prose.Count(int(d.Round(day)/day), "day") }

// datesOf names the next three times of a schedule, and says how long a fix may wait for it.
func datesOf(p change.Patch) string {
	times, err := timetable.Parse(p.Cron, p.Zone)
	if err != nil {
		return ""
	}

	var dates []string
	var wait time.Duration
	first := times.Next(time.Now())
	for at := first; !at.IsZero() && (len(dates) < 3 || at.Sub(first) < 366*day); at = times.Next(at) {
		if len(dates) < 3 {
			dates = append(dates, at.In(times.Zone).Format("Mon 2 Jan 15:04"))
		}
		if wait = max(wait, times.Next(at).Sub(at)); wait < day {
			break
		}
	}

	if p.IsTested {
		wait += timeOnStaging
	}

	text := "The next times are " + prose.Series(dates) + ". A new security fix waits up to " + inDays(max(wait, day)) + "."
	if hasTwoKindsOfDay(p.Cron) {
		text = "This cron line means each of its days of the month, and also each of its weekdays. " + text
	}
	return text
}

// hasTwoKindsOfDay reports whether a cron line has both days of the month and weekdays, which people often take for "the first Sunday".
func hasTwoKindsOfDay(cron string) bool {
	fields := strings.Fields(cron)
	isAny := func(fromEnd int) bool {
		return fields[len(fields)-fromEnd] == "*" || fields[len(fields)-fromEnd] == "?"
	}
	return len(fields) >= 5 && !isAny(3) && !isAny(1)
}

var (
	// dayAndTime has the weekday, if any, and the time as its groups.
	dayAndTime = regexp.MustCompile(`(?i)^(?:(?:every|each|on) +)?` +
		`(?:(mon|tue|wed|thu|fri|sat|sun)(?:s|nes|r|rs|ur)?(?:days?)?|day|daily|night)` +
		`[.,]? +(?:at +)?(.+)$`)
	descriptors = map[string]string{"@daily": "0 0 * * *", "@midnight": "0 0 * * *", "@weekly": "0 0 * * Sun", "@monthly": "0 0 1 * *",
		"@yearly": "0 0 1 1 *", "@annually": "0 0 1 1 *"}
)

// cronOf returns the cron line for an answer, or "" for no time.
func cronOf(answer string) (string, error) {
	if isNone(answer) {
		return "", nil
	}

	line := strings.Trim(answer, `"'“”‘’`)
	line = cmp.Or(descriptors[strings.ToLower(line)], line)
	if parts := dayAndTime.FindStringSubmatch(line); parts != nil {
		for _, layout := range []string{"15:04", "3pm", "3:04pm"} {
			if at, err := time.Parse(layout, strings.ToLower(strings.ReplaceAll(parts[2], " ", ""))); err == nil {
				line = fmt.Sprintf("%d %d * * %s", at.Minute(), at.Hour(), cmp.Or(parts[1], "*"))
			}
		}
	}

	times, err := timetable.Parse(line, "UTC")
	if err != nil || times.Next(time.Now()).IsZero() {
		return "", fmt.Errorf(`alsbot can't read %q as a time. Write one such as "Thu 03:00" or "0 3 * * Thu", or never`, answer)
	}
	if first := times.Next(time.Now()); times.Next(first).Sub(first) < day || times.Next(first.Add(-day)).Before(first) {
		return "", fmt.Errorf(`%q comes more than once a day. Give it one minute and one hour, as in "0 3 * * Thu"`, answer)
	}
	return line, nil
}

// unpatchedVendors says which hosts of this call have a vendor's archive whose updates no schedule installs. It returns "" if none has.
func (s *Setup) unpatchedVendors() string {
	var hosts, vendors []string
	for _, server := range s.options.Servers {
		h, _ := s.preview.Config.Host(server.Server)
		if len(server.Vendors) > 0 && slices.ContainsFunc(s.preview.Config.Patches, func(p change.Patch) bool {
			return p.Cluster == h.Cluster && !p.InstallsAll
		}) {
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

func (s *Setup) offerAll(ctx context.Context) error {
	about := s.unpatchedVendors()
	if !s.isFirst() || s.All != nil || about == "" {
		return nil
	}
	isYes, err := s.Confirm(ctx, dialog.Question{About: about + " With --all, it installs every update, also those that bring new features.",
		Prompt: "Install all updates?", Default: "no"})
	if !isYes {
		return err
	}
	return s.try(ctx, func(w *change.Options) { w.All = &isYes })
}
