package backups

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"alsbot/internal/kato"
)

// Keep says what retention keeps of each series: the newest Last archives, the
// newest one of each of the last hours, days, weeks, months and years that have
// one, and all Within a time before the newest one. If all are zero, retention
// removes nothing.
type Keep struct {
	Last    int    `json:"last,omitzero"`
	Hourly  int    `json:"hourly,omitzero"`
	Daily   int    `json:"daily"`
	Weekly  int    `json:"weekly"`
	Monthly int    `json:"monthly"`
	Yearly  int    `json:"yearly,omitzero"`
	Within  [4]int `json:"within,omitzero"` // Within has years, months, days and hours.
}

// Off reports whether retention removes nothing.
func (k Keep) Off() bool { return k.String() == "" }

// String lists what isn't zero, such as "7 daily, 4 weekly, all within 1y6m".
func (k Keep) String() string {
	var words []string
	for _, c := range k.classes() {
		if c.left > 0 {
			words = append(words, fmt.Sprintf("%d %s", c.left, c.name))
		}
	}
	if within := k.within(); within != "" {
		words = append(words, "all "+within)
	}
	return strings.Join(words, ", ")
}

// within returns the name of what Within keeps, "" if that is nothing.
func (k Keep) within() string {
	var span string
	for i, n := range k.Within {
		if n > 0 {
			span += strconv.Itoa(n) + "ymdh"[i:i+1]
		}
	}
	if span == "" {
		return ""
	}
	return "within " + span
}

// since returns the time after which Within keeps everything. It counts from
// the newest archive, as restic does: when exports stop, none becomes too old.
func (k Keep) since(newest time.Time) time.Time {
	years := k.Within[0]
	months := k.Within[1]
	days := k.Within[2]
	hours := k.Within[3]
	return newest.UTC().AddDate(-years, -months, -days).Add(-time.Duration(hours) * time.Hour)
}

// class keeps the newest archive of each of the last periods that have one.
type class struct {
	name   string
	left   int // left counts the periods that may still keep an archive.
	period func(Archive) string
	last   string // last is the latest period that kept an archive.
}

func (k Keep) classes() []class {
	at := func(layout string) func(Archive) string {
		return func(a Archive) string { return a.Taken().UTC().Format(layout) }
	}
	week := func(a Archive) string {
		year, week := a.Taken().UTC().ISOWeek()
		return fmt.Sprintf("%d-%d", year, week)
	}

	return []class{
		{name: "last", left: k.Last, period: func(a Archive) string { return a.Run }},
		{name: "hourly", left: k.Hourly, period: at("2006-01-02 15")},
		{name: "daily", left: k.Daily, period: at(time.DateOnly)},
		{name: "weekly", left: k.Weekly, period: week},
		{name: "monthly", left: k.Monthly, period: at("2006-01")},
		{name: "yearly", left: k.Yearly, period: at("2006")},
	}
}

// keeps reports whether the class keeps an archive. Calls go from the newest
// archive to the oldest.
func (c *class) keeps(a Archive) bool {
	period := c.period(a)
	if c.left <= 0 || period == c.last {
		return false
	}
	c.left--
	c.last = period
	return true
}

// requestedStay is how long an archive stays that a person requested.
const requestedStay = 24 * time.Hour

const justRequested = "requested within a day"

func (a Archive) isJustRequested(now time.Time) bool {
	return !a.Scheduled && now.Sub(a.Taken()) < requestedStay
}

// keepRollbackExportFor is how long each export from before a restore stays. If people repeat a restore, the first export is the one that matters.
const keepRollbackExportFor = 7 * 24 * time.Hour

// suspectStay is how long a suspect archive is kept for people to look at.
const suspectStay = 7 * 24 * time.Hour

// Decision is what retention decides about an archive, and why.
type Decision struct {
	Go  bool
	Why string // Why names the rule that keeps the archive, if it stays.
}

// Retain decides which archives stay. The caller passes only archives that are
// on their nodes as they were recorded. Keep applies to each series. Days begin
// at midnight UTC, and an archive belongs to the day when its export began.
// Whatever keep says, these stay too:
//
//   - the last verified archive of each series, also on each node that has one,
//     the last one that lacks nothing that an earlier version of kato exported,
//     and the last one that a rehearsal has restored,
//   - an archive that an open run names, such as an import that waits for approval, or that the
//     last import into a cluster named, or one that broke off, and the last verified one from before that import,
//   - an archive that a person requested, for a day: others may follow it while people look for
//     what has gone wrong. Nor does it take the place of a schedule's or of another person's, which
//     may be the last one from before that,
//   - the export from before a restore, for a week. Such exports are a series of their own, so they replace no backup,
//   - an archive that a person named; a name in a schedule's command doesn't count,
//   - an archive dated after now, since a clock was wrong: it counts for no day,
//   - the last archive with a folder that the newest one of its series has lost,
//   - the roles or users that were saved together with a database that stays,
//   - a suspect archive, for a week and until a later one is verified,
//   - an adopted archive until alsbot has read it in full, and the newest adopted one of each series for 30 days,
//   - an adopted archive whose series is unknown.
//
// An adopted archive never takes the place of one that alsbot has made.
// The result is by run ID.
func Retain(keep Keep, archives []Archive, now time.Time) map[string]Decision {
	decisions := map[string]Decision{}
	series := map[string][]Archive{}
	for _, a := range archives {
		switch {
		case keep.Off():
			decisions[a.Run] = Decision{Why: "retention is off"}
		case a.NamedByPerson():
			decisions[a.Run] = Decision{Why: "someone named it"}
		case a.Taken().After(now):
			decisions[a.Run] = Decision{Why: "dated in the future"}
		case a.Spoiled():
			decisions[a.Run] = Decision{Why: "found " + a.Seen}
		case a.Unsorted:
			decisions[a.Run] = Decision{Why: "adopted, and of an unknown series"}
		case a.isUnread():
			decisions[a.Run] = Decision{Why: "adopted, and not verified since"}
		default:
			series[a.Series()] = append(series[a.Series()], a)
		}
	}

	for _, some := range series {
		slices.SortFunc(some, func(a, b Archive) int { return Older(b, a) })
		judgeSeries(keep, some, now, decisions)
		if slices.ContainsFunc(some, Archive.isAdopted) {
			judgeSeries(keep, slices.DeleteFunc(some, Archive.isAdopted), now, decisions)
		}
	}

	keepLastAdopted(archives, now, decisions)
	keepLastWithLost(archives, decisions)
	for _, a := range archives {
		if a.Held && decisions[a.Run].Go { // A held archive stays, and has still counted for the other rules.
			decisions[a.Run] = Decision{Why: "needed by an open run, or to repeat or undo the last import"}
		}
	}

	keepAccounts(archives, decisions)
	return decisions
}

func (a Archive) isAdopted() bool { return a.AdoptedFrom != "" }

// isUnread reports whether an archive was adopted, and alsbot hasn't read it in full since.
func (a Archive) isUnread() bool { return a.isAdopted() && a.Seen != Sound }

// adoptedStay is how long the last backup from before a recovery stays. The next ones may be of a host that is still empty.
const adoptedStay = 30 * 24 * time.Hour

func keepLastAdopted(archives []Archive, now time.Time, decisions map[string]Decision) {
	last := map[string]Archive{}
	for _, a := range archives {
		if a.isAdopted() && a.Verdict == Verified && !a.Spoiled() && Older(last[a.Series()], a) < 0 {
			last[a.Series()] = a
		}
	}

	for _, a := range last {
		if decisions[a.Run].Go && now.Sub(a.AdoptedAt) < adoptedStay {
			decisions[a.Run] = Decision{Why: "the last from before the recovery"}
		}
	}
}

func keepLastWithLost(archives []Archive, decisions map[string]Decision) {
	newest := map[string]Archive{}
	for _, a := range archives {
		if a.Source != nil && len(a.Source.Layout.Places) > 0 && a.Verdict == Verified && Older(newest[a.Series()], a) < 0 {
			newest[a.Series()] = a
		}
	}

	for _, a := range newest {
		for _, p := range a.Source.Layout.Lost() {
			if decisions[p.Lost.Backup].Go {
				decisions[p.Lost.Backup] = Decision{Why: "the last with " + p.Name()}
			}
		}
	}
}

// keepAccounts keeps the roles or users of each run from which a database stays. Later ones may lack that database's owner.
func keepAccounts(archives []Archive, decisions map[string]Decision) {
	serverOf := func(a Archive) [4]string { return [4]string{a.Of, a.Node, string(a.Source.Kind), a.Source.Server} }
	needed := map[[4]string]bool{}
	for _, a := range archives {
		if a.Source != nil && a.Source.Database != "" && !decisions[a.Run].Go {
			needed[serverOf(a)] = true
		}
	}

	for _, a := range archives {
		if a.Source != nil && a.Source.Accounts && decisions[a.Run].Go && needed[serverOf(a)] {
			decisions[a.Run] = Decision{Why: "needed to restore a database of its run"}
		}
	}
}

// Successor returns the newest verified archive that stays of an archive's series.
func Successor(gone Archive, archives []Archive, decisions map[string]Decision) (next Archive, ok bool) {
	for _, a := range archives {
		usable := a.Verdict == Verified && !decisions[a.Run].Go && !a.Spoiled() && !a.isUnread() && !a.Unsorted
		newest := !ok || Older(next, a) < 0
		if a.Series() == gone.Series() && usable && newest {
			next, ok = a, true
		}
	}
	return next, ok
}

// NamedByPerson reports whether a person chose the archive's name, and so wants
// to keep the archive.
func (a Archive) NamedByPerson() bool {
	// Named marks the copy of such an archive. Any other name is a person's choice unless a hook or a procedure made the file (File), a
	// schedule made it, or alsbot renamed it to make way for a later export (Replaced).
	return a.Named || a.File == "" && !a.Scheduled && !a.Replaced && !a.namedByAlsbot()
}

// judgeSeries stores in fates whether each archive of one series stays. An archive is compared only with those that have all its
// paths, so that a lost path keeps its generations.
func judgeSeries(keep Keep, series []Archive, now time.Time, decisions map[string]Decision) {
	judged := map[string]bool{}
	for _, a := range series {
		if judged[a.Run] {
			continue
		}

		absent := a.Notes.AbsentPaths()
		rivals := slices.DeleteFunc(slices.Clone(series), func(other Archive) bool {
			return slices.ContainsFunc(other.Notes.AbsentPaths(), func(path string) bool { return !slices.Contains(absent, path) })
		})
		amongRivals := map[string]Decision{}
		generations(keep, rivals, now, amongRivals)
		for _, rival := range rivals {
			if len(rival.Notes.AbsentPaths()) == len(absent) {
				decisions[rival.Run] = amongRivals[rival.Run]
				judged[rival.Run] = true
			}
		}
	}
}

// generations stores in fates whether each archive of one series stays, and why. The series must be sorted, the newest first.
func generations(keep Keep, series []Archive, now time.Time, decisions map[string]Decision) {
	classes := map[string][]class{}
	within := keep.within()
	var since time.Time      // since is zero until the newest verified archive is found.
	met := map[string]bool{} // met marks the rules that have kept an archive.

	for _, a := range series {
		if a.Verdict != Verified {
			decisions[a.Run] = decideSuspect(a, now, since, within)
			continue
		}

		var reasons []string
		keepIfNewest := func(key, rule string, holds bool) {
			if holds && !met[key] {
				met[key] = true
				reasons = append(reasons, rule)
			}
		}

		if a.IsIncomplete() {
			keepIfNewest("verified", "the last usable", true)
		} else {
			keepIfNewest("verified", "the last verified", true)
		}

		if since.IsZero() {
			since = keep.since(a.Taken())
		}

		keepIfNewest("on "+a.Node, "the last verified on "+kato.NodeName(a.Node), true)
		keepIfNewest("whole", "the last that lacks nothing", len(a.Lacks) == 0 && len(a.Notes.Gaps()) == 0)
		keepIfNewest("loadable", "the last that hasn't failed a rehearsal", !a.FailedRehearsal())
		keepIfNewest("restored", "the last restored", !a.Restored.IsZero())
		reasons = reasons[:min(len(reasons), 1)] // One reason is enough for the message.
		requester := "person " + a.By
		if a.Scheduled {
			requester = "schedule"
		}
		if classes[requester] == nil {
			classes[requester] = keep.classes()
		}

		for i := range classes[requester] {
			if c := &classes[requester][i]; c.keeps(a) {
				reasons = append(reasons, c.name)
			}
		}

		if a.Taken().After(since) {
			reasons = append(reasons, within)
		}
		if len(reasons) == 0 && a.IsBeforeRestore() && now.Sub(a.Taken()) < keepRollbackExportFor {
			reasons = append(reasons, "the way back from a restore, kept for a week")
		}
		if len(reasons) == 0 && a.isJustRequested(now) {
			reasons = append(reasons, justRequested)
		}

		decisions[a.Run] = Decision{Go: len(reasons) == 0, Why: strings.Join(reasons, ", ")}
	}
}

// decideSuspect decides about a suspect archive. since is zero if no later one is
// verified.
func decideSuspect(a Archive, now, since time.Time, within string) Decision {
	switch {
	case since.IsZero():
		return Decision{Why: "suspect, no later one is verified"}
	case now.Sub(a.Taken()) < suspectStay:
		return Decision{Why: "suspect, kept for a week"}
	case a.Taken().After(since):
		return Decision{Why: "suspect, " + within}
	}
	return Decision{Go: true}
}

// Prunable reports whether retention would remove an archive according to the
// records. On the nodes it may find fewer.
func Prunable(keep Keep, archives []Archive, now time.Time) bool {
	for _, decision := range Retain(keep, OnNodes(archives), now) {
		if decision.Go {
			return true
		}
	}
	return false
}

// OnNodes returns the archives that are on a node according to the records.
func OnNodes(archives []Archive) []Archive {
	var out []Archive
	for _, a := range archives {
		// An export that left no archive has no Path, and early versions recorded no Node. Gone says why an archive was removed.
		if a.Path != "" && a.Node != "" && a.Gone == "" {
			out = append(out, a)
		}
	}
	return out
}
