package machine

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Fix is a clock that says since when the security update of a source package has been waiting on a machine. It stops when the fix runs.
type Fix struct {
	Source string    `json:"source"`
	Since  time.Time `json:"since"`
	// Dated is true if Since comes from the changelog. Otherwise it is when alsbot first saw the update.
	Dated bool `json:"dated,omitempty"`
	// Rules is changelog.Fixes.Rules of the changelog that set the clock.
	Rules int `json:"rules,omitempty"`
	// From is the version that the machine had when the update was last seen waiting.
	From string `json:"from,omitempty"`
	// Packages contains the binary packages that wait, separated by spaces. It is empty in a record of an earlier release.
	Packages string `json:"packages,omitempty"`
	// Held is true if the update is held back, and Installed if it only waits for a restart or a reboot.
	Held      bool `json:"held,omitempty"`
	Installed bool `json:"installed,omitempty"`
}

// FixReading is what a reading found of a machine's fixes.
type FixReading struct {
	// Waiting contains the security updates. A source may occur several times. Since is zero unless the changelog has a date.
	Waiting []Fix
	// Stale contains the sources whose installed code doesn't run everywhere yet.
	Stale []string
	// Pending contains the updates about which a changelog may still say more.
	Pending []Pending
	// Offered contains all updates, each as "NAME VERSION".
	Offered []string
	Unrated []Unrated
}

// Clocks says since when each security fix has been waiting on a machine, the oldest first. before is the previous list, and seen is
// what a check of the updates found that began at the time at. A fix waits until its code runs, also if a newer version appears.
func Clocks(before []Fix, seen FixReading, at time.Time) (after []Fix) {
	for _, fix := range seen.Waiting {
		// Without a date from the changelog, the wait begins now.
		fix.Dated = !fix.Since.IsZero()
		fix.Since = cmp.Or(fix.Since, at)
		after = withFix(after, fix)
	}

	for _, old := range before {
		runsOldCode := slices.Contains(seen.Stale, old.Source)
		i := slices.IndexFunc(after, func(fix Fix) bool { return fix.Source == old.Source })
		if i < 0 {
			// No update is waiting any more, but the installed fix may still need a restart or a reboot.
			if runsOldCode {
				after = append(after, Fix{Source: old.Source, Since: old.Since, Dated: old.Dated, Rules: old.Rules, Installed: true})
			}
			continue
		}

		current := &after[i]
		isDateCorrected := old.Dated && old.Rules < current.Rules // The changelog was read again, with better rules.
		// From is the installed version. If it is the same, the earlier fix wasn't installed in between.
		oldFixStillWaits := runsOldCode || current.From == old.From
		if !isDateCorrected && oldFixStillWaits && old.Since.Before(current.Since) {
			current.Since = old.Since
			current.Dated = old.Dated
			current.Rules = old.Rules
		}
	}

	slices.SortFunc(after, oldestFirst)
	return after
}

// oldestFirst orders fixes by the start of their clocks, and then by source.
func oldestFirst(a, b Fix) int {
	return cmp.Or(a.Since.Compare(b.Since), cmp.Compare(a.Source, b.Source))
}

// withFix adds a waiting fix to a list that contains each source once. If the list already contains the source, that entry is changed in
// place: it keeps the older date, and is held only if both fixes are held.
func withFix(list []Fix, fix Fix) []Fix {
	i := slices.IndexFunc(list, func(other Fix) bool { return other.Source == fix.Source })
	if i < 0 {
		return append(list, fix)
	}

	entry := &list[i]
	if fix.Since.Before(entry.Since) {
		entry.Since = fix.Since
		entry.Dated = fix.Dated
		entry.Rules = fix.Rules
	}

	if entry.Held == fix.Held {
		packages := strings.Fields(entry.Packages + " " + fix.Packages)
		slices.Sort(packages)
		entry.Packages = strings.Join(slices.Compact(packages), " ")
	} else if entry.Held || entry.Installed { // The packages that can be installed don't wait for the held ones.
		entry.Packages = fix.Packages
	}

	entry.Held = entry.Held && fix.Held
	entry.Installed = false
	return list
}

// OldestFix returns the security fix that has waited longest for what an item asks for, or nil. If the item asks for a restart or a
// reboot, that is an installed fix. If it asks for updates, that is a fix which isn't installed yet. r.Fixes has the oldest first.
func (r Record) OldestFix(item Item) *Fix {
	needsRestart := item.Kind == NeedsReboot || item.IsOldService()
	needsInstallation := item.Kind == Updates
	for _, fix := range r.Fixes {
		if fix.Installed && needsRestart {
			return &fix
		}
		if !fix.Installed && needsInstallation {
			return &fix
		}
	}
	return nil
}

// Days returns how many whole days the fix has waited until now.
func (f Fix) Days(now time.Time) int { return max(int(now.Sub(f.Since).Hours())/24, 0) }

// Waited says for how long the fix has been known: "waited 16 days", or without a changelog's date "first seen 16 days ago".
func (f Fix) Waited(now time.Time) string {
	days := f.Days(now)
	switch {
	case days == 0 && f.Dated:
		return "waited under a day"
	case days == 0:
		return "first seen under a day ago"
	case f.Dated:
		return "waited " + DaysInWords(days)
	default:
		return "first seen " + DaysInWords(days) + " ago"
	}
}

// DaysInWords writes a number of days, such as "1 day" or "16 days".
func DaysInWords(days int) string {
	if days == 1 {
		return "1 day"
	}
	return strconv.Itoa(days) + " days"
}
