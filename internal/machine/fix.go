package machine

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Fix is the clock of a source package's security update on a machine. It stops when the fix runs.
type Fix struct {
	Source string    `json:"source"`
	Since  time.Time `json:"since"`
	// Dated is true if Since comes from the changelog. Otherwise it is when alsbot first saw the update.
	Dated bool `json:"dated,omitempty"`
	// Rules is changelog.Fixes.Rules of the changelog that has set the clock.
	Rules int `json:"rules,omitempty"`
	// From is the version that the machine had when the update was last seen waiting.
	From string `json:"from,omitempty"`
	// Packages has the binary packages that wait, separated by blanks. It is empty in a record of an earlier release.
	Packages string `json:"packages,omitempty"`
	// Held is true if the update is held back, and Installed if it only waits for a restart or a reboot.
	Held      bool `json:"held,omitempty"`
	Installed bool `json:"installed,omitempty"`
}

// FixReading is what a reading has seen of a machine's fixes.
type FixReading struct {
	// Waiting has the security updates. A source may occur several times. Since is zero unless the changelog has a date.
	Waiting []Fix
	// Stale has the sources whose installed code doesn't run everywhere yet.
	Stale []string
	// Pending has the updates about which a changelog may still say more.
	Pending []Pending
	// Offered has all updates, each as "NAME VERSION".
	Offered []string
	Unrated []Unrated
}

// Clocks returns a machine's clocks after a reading that began at a time, the oldest first. A newer version restarts no clock.
func Clocks(before []Fix, seen FixReading, at time.Time) (after []Fix) {
	for _, fix := range seen.Waiting {
		fix.Dated = !fix.Since.IsZero()
		fix.Since = cmp.Or(fix.Since, at)
		after = withFix(after, fix)
	}

	for _, old := range before {
		i := slices.IndexFunc(after, func(fix Fix) bool { return fix.Source == old.Source })
		stale := slices.Contains(seen.Stale, old.Source)
		switch {
		case i < 0 && stale:
			after = append(after, Fix{Source: old.Source, Since: old.Since, Dated: old.Dated, Rules: old.Rules, Installed: true})
		case i >= 0 && old.Dated && old.Rules < after[i].Rules: // Better rules have read the changelog again.
		case i >= 0 && (stale || after[i].From == old.From) && old.Since.Before(after[i].Since):
			after[i].Since = old.Since
			after[i].Dated = old.Dated
			after[i].Rules = old.Rules
		}
	}

	slices.SortFunc(after, oldestFirst)
	return after
}

func oldestFirst(a, b Fix) int {
	return cmp.Or(a.Since.Compare(b.Since), cmp.Compare(a.Source, b.Source))
}

// withFix adds a fix to a list that has each source once, with its oldest date.
func withFix(list []Fix, fix Fix) []Fix {
	i := slices.IndexFunc(list, func(other Fix) bool { return other.Source == fix.Source })
	if i < 0 {
		return append(list, fix)
	}

	if fix.Since.Before(list[i].Since) {
		list[i].Since = fix.Since
		list[i].Dated = fix.Dated
		list[i].Rules = fix.Rules
	}

	if list[i].Held == fix.Held {
		list[i].Packages = strings.Join(slices.Compact(slices.Sorted(strings.FieldsSeq(list[i].Packages+" "+fix.Packages))), " ")
	} else if list[i].Held || list[i].Installed { // What can be installed doesn't wait for the rest.
		list[i].Packages = fix.Packages
	}

	list[i].Held = list[i].Held && fix.Held
	list[i].Installed = false
	return list
}

// OldestFix returns the fix that has waited longest for what ends an item, or nil.
func (r Record) OldestFix(item Item) *Fix {
	awaitsRestart := item.Kind == NeedsReboot || item.IsOldService()
	for _, fix := range r.Fixes {
		if fix.Installed && awaitsRestart || !fix.Installed && item.Kind == Updates {
			return &fix
		}
	}
	return nil
}

// Days returns how many whole days the fix has waited at a time.
func (f Fix) Days(now time.Time) int { return max(int(now.Sub(f.Since).Hours())/24, 0) }

// Waited says for how long the fix has been known: "waited 16 days", or without a changelog's date "first seen 16 days ago".
func (f Fix) Waited(now time.Time) string {
	switch days := f.Days(now); {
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

// DaysInWords writes a number of days.
func DaysInWords(days int) string {
	if days == 1 {
		return "1 day"
	}
	return strconv.Itoa(days) + " days"
}
