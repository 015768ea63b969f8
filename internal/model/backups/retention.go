package backups

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"alsbot/internal/kato"
)

// Keep says what retention keeps of each series. It keeps the newest Last archives, and all archives Within a time before the newest
// one. Hourly to Yearly each keep the newest archive of that many periods, counting only periods that have an archive.
// If all fields are zero, retention removes nothing.
type Keep struct {
	Last    int    `json:"last,omitzero"`
	Hourly  int    `json:"hourly,omitzero"`
	Daily   int    `json:"daily"`
	Weekly  int    `json:"weekly"`
	Monthly int    `json:"monthly"`
	Yearly  int    `json:"yearly,omitzero"`
	Within  [4]int `json:"within,omitzero"` // Within contains years, months, days and hours.
}

// Off reports whether retention removes nothing.
func (k Keep) Off() bool { return k.String() == "" }

// String lists what isn't zero, such as "7 daily, 4 weekly, all within 1y6m".
func (k Keep) String() string {
	var words []string
	for _, rule := range k.periodRules() {
		if rule.left > 0 {
			words = append(words, fmt.Sprintf("%d %s", rule.left, rule.name))
		}
	}
	if within := k.within(); within != "" {
		words = append(words, "all "+within)
	}
	return strings.Join(words, ", ")
}

// within describes the span of Within, such as "within 1y6m". It returns "" if Within keeps nothing.
func (k Keep) within() string {
	units := [...]string{"y", "m", "d", "h"}
	var span string
	for i, count := range k.Within {
		if count > 0 {
			span += strconv.Itoa(count) + units[i]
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

// periodRule keeps the newest archive of each of the last periods that have one. It counts down while it is applied to a series.
type periodRule struct {
	name   string
	left   int                  // left counts the periods that may still keep an archive.
	period func(Archive) string // period names the period that an archive belongs to.
	last   string               // last is the period of the archive that the rule kept last.
}

// periodRules returns fresh rules for the counts from Last to Yearly. For Last, each archive is a period of its own.
func (k Keep) periodRules() []periodRule {
	byTime := func(layout string) func(Archive) string {
		return func(a Archive) string { return a.Taken().UTC().Format(layout) }
	}
	byWeek := func(a Archive) string {
		year, week := a.Taken().UTC().ISOWeek()
		return fmt.Sprintf("%d-%d", year, week)
	}

	return []periodRule{
		{name: "last", left: k.Last, period: func(a Archive) string { return a.Run }},
		{name: "hourly", left: k.Hourly, period: byTime("2006-01-02 15")},
		{name: "daily", left: k.Daily, period: byTime(time.DateOnly)},
		{name: "weekly", left: k.Weekly, period: byWeek},
		{name: "monthly", left: k.Monthly, period: byTime("2006-01")},
		{name: "yearly", left: k.Yearly, period: byTime("2006")},
	}
}

// keeps reports whether a retention rule, such as "7 daily", keeps an archive, and counts it if so. The rule keeps one archive for each
// period until its count is used up. Calls must go from the newest archive to the oldest.
func (r *periodRule) keeps(a Archive) bool {
	period := r.period(a)
	if r.left <= 0 || period == r.last {
		return false
	}
	r.left--
	r.last = period
	return true
}

// requestedStay is how long an archive stays that a person requested.
const requestedStay = 24 * time.Hour

const justRequested = "requested within a day"

// isJustRequested reports whether a person requested the archive less than a day ago.
func (a Archive) isJustRequested(now time.Time) bool {
	return !a.Scheduled && now.Sub(a.Taken()) < requestedStay
}

// keepRollbackExportFor is how long each export from before a restore stays. If people repeat a restore, the first export is the one
// that matters.
const keepRollbackExportFor = 7 * 24 * time.Hour

// suspectStay is how long a suspect archive is kept, so that people can inspect it.
const suspectStay = 7 * 24 * time.Hour

// Decision is what retention decides about an archive, and why.
type Decision struct {
	Remove bool   // Remove is true if the archive is to be removed.
	Why    string // Why names the rule that keeps the archive, if it stays.
}

// Retain decides which archives stay. The caller passes only archives that are on their nodes as they were recorded. Keep applies to each
// series, such as the dumps of one database on one host. Days begin at midnight UTC, and an archive belongs to the day when its export
// began. An adopted archive is one that `alsbot recover` found, and a rehearsal is a test restore. Whatever keep says, these stay too:
//
//   - the last verified archive of each series, also on each node that has one,
//     the last one that lacks nothing that an earlier version of kato exported,
//     and the last one that a rehearsal restored,
//   - a held archive: one that an open run names, such as an import that waits for approval, the source of the last import into a
//     cluster or of an import that broke off, and the last verified archive from before that import,
//   - an archive that a person requested, for a day, because further backups may follow while people search for what went wrong.
//     Such an archive doesn't take the place of a schedule's or another person's archive, which may be the last from before the problem,
//   - the export from before a restore, for a week. Such exports are a series of their own, so they replace no backup,
//   - an archive that a person named; a name in a schedule's command doesn't count,
//   - an archive dated after now, since a clock was wrong: it counts for no day,
//   - the last archive with a folder that the newest one of its series lost,
//   - the dumps that were saved together with the files of a stack that stay,
//   - the roles or users that were saved together with a database that stays,
//   - a suspect archive, for a week and until a later one is verified,
//   - an adopted archive until alsbot has read it in full, and the newest adopted one of each series for 30 days,
//   - an adopted archive whose series is unknown.
//
// An adopted archive never takes the place of one that alsbot made.
// The result is by run ID.
func Retain(keep Keep, archives []Archive, now time.Time) map[string]Decision {
	decisions := map[string]Decision{}
	bySeries := map[string][]Archive{}
	for _, archive := range archives {
		switch {
		case keep.Off():
			decisions[archive.Run] = Decision{Why: "retention is off"}
		case archive.NamedByPerson():
			decisions[archive.Run] = Decision{Why: "someone named it"}
		case archive.Taken().After(now):
			decisions[archive.Run] = Decision{Why: "dated in the future"}
		case archive.Spoiled():
			decisions[archive.Run] = Decision{Why: "found " + archive.Seen}
		case archive.Unsorted:
			decisions[archive.Run] = Decision{Why: "adopted, and of an unknown series"}
		case archive.isUnread():
			decisions[archive.Run] = Decision{Why: "adopted, and not verified since"}
		default:
			bySeries[archive.Series()] = append(bySeries[archive.Series()], archive)
		}
	}

	for _, series := range bySeries {
		slices.SortFunc(series, func(a, b Archive) int { return Older(b, a) })
		decideSeries(keep, series, now, decisions)

		// Decide again about alsbot's own archives alone, so that no adopted archive takes their place.
		if slices.ContainsFunc(series, Archive.isAdopted) {
			madeByAlsbot := slices.DeleteFunc(series, Archive.isAdopted)
			decideSeries(keep, madeByAlsbot, now, decisions)
		}
	}

	keepLastAdopted(archives, now, decisions)
	keepLastWithLostFolder(archives, decisions)
	for _, archive := range archives {
		if archive.Held && decisions[archive.Run].Remove { // A held archive stays. It still counted for the other rules.
			decisions[archive.Run] = Decision{Why: "needed by an open run, or to repeat or undo the last import"}
		}
	}

	keepDatabasesOfStacks(archives, decisions)
	keepAccounts(archives, decisions)
	return decisions
}

// isAdopted reports whether `alsbot recover` found the archive, so that nobody knows who wrote it.
func (a Archive) isAdopted() bool { return a.AdoptedFrom != "" }

// isUnread reports whether an archive was adopted, and alsbot hasn't read it in full since.
func (a Archive) isUnread() bool { return a.isAdopted() && a.Seen != Sound }

// adoptedStay is how long the last backup from before a recovery stays. The next backups may be of a host that is still empty.
const adoptedStay = 30 * 24 * time.Hour

// keepLastAdopted changes the decisions so that the newest good backup that `alsbot recover` found (adopted) stays for adoptedStay.
// It does so for each series, such as one database, because the backups after a recovery may be of a host that is still empty.
func keepLastAdopted(archives []Archive, now time.Time, decisions map[string]Decision) {
	newest := map[string]Archive{} // by series
	for _, archive := range archives {
		isGoodAdopted := archive.isAdopted() && archive.Verdict == Verified && !archive.Spoiled()
		if isGoodAdopted && Older(newest[archive.Series()], archive) < 0 {
			newest[archive.Series()] = archive
		}
	}

	for _, archive := range newest {
		if decisions[archive.Run].Remove && now.Sub(archive.AdoptedAt) < adoptedStay {
			decisions[archive.Run] = Decision{Why: "the last from before the recovery"}
		}
	}
}

// keepLastWithLostFolder changes the decisions so that a folder that vanished from a host can still be restored. The newest verified backup
// of some paths lists the folders that it no longer contains, each with the last backup that did. Those backups stay.
func keepLastWithLostFolder(archives []Archive, decisions map[string]Decision) {
	newest := map[string]Archive{} // by series
	for _, archive := range archives {
		// The layout lists the folders that a backup covers.
		hasLayout := archive.Source != nil && len(archive.Source.Layout.Places) > 0
		if hasLayout && archive.Verdict == Verified && Older(newest[archive.Series()], archive) < 0 {
			newest[archive.Series()] = archive
		}
	}

	for _, archive := range newest {
		for _, folder := range archive.Source.Layout.Lost() {
			if decisions[folder.Lost.Backup].Remove {
				decisions[folder.Lost.Backup] = Decision{Why: "the last with " + folder.Name()}
			}
		}
	}
}

// keepDatabasesOfStacks changes the decisions so that the dumps of a stack stay if the stack's files from the same run stay.
// `restore --replace` needs both, and backups of one database alone would otherwise push those dumps out.
func keepDatabasesOfStacks(archives []Archive, decisions map[string]Decision) {
	type containerInRun struct{ run, node, container string }
	isNeeded := map[containerInRun]bool{}
	for _, archive := range archives {
		if archive.Source == nil || decisions[archive.Run].Remove {
			continue
		}
		for _, server := range archive.Source.Layout.Project.Servers {
			isNeeded[containerInRun{archive.Of, archive.Node, server.Container}] = true
		}
	}

	for _, archive := range archives {
		isRemovedDump := archive.Source != nil && archive.Source.Database != "" && decisions[archive.Run].Remove
		if isRemovedDump && isNeeded[containerInRun{archive.Of, archive.Node, archive.Source.Container()}] {
			decisions[archive.Run] = Decision{Why: "needed to restore the stack of its run"}
		}
	}
}

// keepAccounts changes the decisions so that a server's roles or users stay if the dump of one of its databases from the same run
// stays. Later dumps of the accounts may lack that database's owner.
func keepAccounts(archives []Archive, decisions map[string]Decision) {
	type serverInRun struct{ run, node, kind, server string }
	keyOf := func(a Archive) serverInRun {
		return serverInRun{run: a.Of, node: a.Node, kind: string(a.Source.Kind), server: a.Source.Server}
	}

	isNeeded := map[serverInRun]bool{}
	for _, archive := range archives {
		isDatabase := archive.Source != nil && archive.Source.Database != ""
		if isDatabase && !decisions[archive.Run].Remove {
			isNeeded[keyOf(archive)] = true
		}
	}

	for _, archive := range archives {
		isAccounts := archive.Source != nil && archive.Source.Accounts
		if isAccounts && decisions[archive.Run].Remove && isNeeded[keyOf(archive)] {
			decisions[archive.Run] = Decision{Why: "needed to restore a database of its run"}
		}
	}
}

// Successor returns the archive that takes the place of one that retention removes: the newest backup of the same data that stays
// and can be relied on.
func Successor(removed Archive, archives []Archive, decisions map[string]Decision) (successor Archive, found bool) {
	for _, archive := range archives {
		if archive.Series() != removed.Series() || decisions[archive.Run].Remove {
			continue
		}

		isIntact := archive.Verdict == Verified && !archive.Spoiled()
		// `alsbot recover` found such a file, and alsbot hasn't read it yet, or doesn't know what it is a backup of.
		isUnprovenAdoption := archive.isUnread() || archive.Unsorted
		if !isIntact || isUnprovenAdoption {
			continue
		}
		if !found || Older(successor, archive) < 0 {
			successor, found = archive, true
		}
	}
	return successor, found
}

// NamedByPerson reports whether a person chose the archive's name. Retention takes that as the wish to keep the archive.
func (a Archive) NamedByPerson() bool {
	// Named marks the copy of such an archive.
	if a.Named {
		return true
	}

	// A name isn't a person's choice if a hook or a procedure made the file (File), if a schedule made it, or if alsbot renamed it
	// because a later export took its path (Replaced).
	if a.File != "" || a.Scheduled || a.Replaced {
		return false
	}
	return !a.namedByAlsbot()
}

// decideSeries stores in decisions whether each backup of one series, such as one set of folders on a host, stays. The series must be
// sorted, the newest first. A backup competes only with those that contain all its paths, its rivals.
// So if /srv/www vanishes from a host, the new backups without it don't push out the old ones with it.
func decideSeries(keep Keep, series []Archive, now time.Time, decisions map[string]Decision) {
	isDecided := map[string]bool{}
	for _, archive := range series {
		if isDecided[archive.Run] {
			continue
		}

		absent := archive.Notes.AbsentPaths()
		var rivals []Archive
		for _, other := range series {
			if other.lacksOnly(absent) {
				rivals = append(rivals, other)
			}
		}

		// The result holds for the rivals that lack the same paths. Those that lack fewer are decided in a round of their own.
		amongRivals := decideGenerations(keep, rivals, now)
		for _, rival := range rivals {
			if len(rival.Notes.AbsentPaths()) == len(absent) {
				decisions[rival.Run] = amongRivals[rival.Run]
				isDecided[rival.Run] = true
			}
		}
	}
}

// lacksOnly reports whether every path that the archive lacks is among these paths.
func (a Archive) lacksOnly(paths []string) bool {
	for _, absent := range a.Notes.AbsentPaths() {
		if !slices.Contains(paths, absent) {
			return false
		}
	}
	return true
}

// decideGenerations applies the retention rules, such as "7 daily", to one series of backups, such as the dumps of one database.
// It returns by ID whether each backup stays, and why. The series must be sorted, the newest first.
func decideGenerations(keep Keep, series []Archive, now time.Time) map[string]Decision {
	decisions := map[string]Decision{}
	usedLastRules := map[string]bool{}
	rulesByRequester := map[string][]periodRule{}
	// This describes the rule that keeps all backups within a time before the newest one.
	withinReason := keep.within()
	var withinStart time.Time // It is zero until the newest verified archive is found.

	for _, archive := range series {
		if archive.Verdict != Verified {
			decisions[archive.Run] = decideSuspect(archive, now, withinStart, withinReason)
			continue
		}
		if withinStart.IsZero() {
			withinStart = keep.since(archive.Taken())
		}

		var reasons []string
		if reason := claimLastOfKind(archive, usedLastRules); reason != "" {
			reasons = append(reasons, reason)
		}

		// Each requester has their own counts, so that one person's backups don't push out those of others or of the schedules.
		requester := archive.requester()
		if rulesByRequester[requester] == nil {
			rulesByRequester[requester] = keep.periodRules()
		}
		rules := rulesByRequester[requester]
		for i := range rules {
			if rules[i].keeps(archive) {
				reasons = append(reasons, rules[i].name)
			}
		}

		if archive.Taken().After(withinStart) {
			reasons = append(reasons, withinReason)
		}

		if len(reasons) == 0 {
			decisions[archive.Run] = decideUnclaimed(archive, now)
			continue
		}
		decisions[archive.Run] = Decision{Why: strings.Join(reasons, ", ")}
	}

	return decisions
}

// requester returns a key for whoever requested the archive. All schedules have the same key. Backups with --of have a key of their own,
// so that those of a deploy don't push out the full backups of the same requester.
func (a Archive) requester() string {
	key := "person " + a.By
	if a.Scheduled {
		key = "schedule"
	}
	if a.Selective {
		key = "selective " + key
	}
	return key
}

// claimLastOfKind applies the retention rules that each keep only one backup, such as the newest that passed a test restore. It marks
// in used the rules that keep this archive, so that they keep no older one. It returns the reason of the first such rule, which is
// enough for a message, or "". Calls must go from the newest verified backup of the same data to the oldest.
func claimLastOfKind(archive Archive, used map[string]bool) (reason string) {
	lastVerified := "the last verified"
	if archive.IsIncomplete() {
		lastVerified = "the last usable"
	}

	rules := []struct {
		key, reason string
		applies     bool
	}{
		{key: "verified", reason: lastVerified, applies: true},
		{key: "on " + archive.Node, reason: "the last verified on " + kato.NodeName(archive.Node), applies: true},
		{key: "whole", reason: "the last that lacks nothing", applies: len(archive.Lacks) == 0 && len(archive.Notes.Gaps()) == 0},
		{key: "loadable", reason: "the last that hasn't failed a rehearsal", applies: !archive.FailedRehearsal()},
		{key: "restored", reason: "the last restored", applies: !archive.Restored.IsZero()},
	}
	for _, rule := range rules {
		if rule.applies && !used[rule.key] {
			used[rule.key] = true
			reason = cmp.Or(reason, rule.reason)
		}
	}
	return reason
}

// decideUnclaimed decides about a verified archive that no other rule keeps. It stays only if it is recent, and either the export before
// a restore or requested by a person.
func decideUnclaimed(archive Archive, now time.Time) Decision {
	switch {
	case archive.IsBeforeRestore() && now.Sub(archive.Taken()) < keepRollbackExportFor:
		return Decision{Why: "the way back from a restore, kept for a week"}
	case archive.isJustRequested(now):
		return Decision{Why: justRequested}
	}
	return Decision{Remove: true}
}

// decideSuspect decides whether retention removes a suspect archive, which is readable but may lack data. withinStart is the time after
// which Keep.Within keeps everything, and withinReason describes that rule. withinStart is zero if no later archive is verified.
func decideSuspect(archive Archive, now, withinStart time.Time, withinReason string) Decision {
	switch {
	case withinStart.IsZero():
		return Decision{Why: "suspect, no later one is verified"}
	case now.Sub(archive.Taken()) < suspectStay:
		return Decision{Why: "suspect, kept for a week"}
	case archive.Taken().After(withinStart):
		return Decision{Why: "suspect, " + withinReason}
	}
	return Decision{Remove: true}
}

// Prunable reports whether retention would remove any archive, according to the records. A prune, which checks the nodes, may find
// fewer archives.
func Prunable(keep Keep, archives []Archive, now time.Time) bool {
	for _, decision := range Retain(keep, OnNodes(archives), now) {
		if decision.Remove {
			return true
		}
	}
	return false
}

// OnNodes returns the archives that are on a node according to the records.
func OnNodes(archives []Archive) []Archive {
	var onNodes []Archive
	for _, archive := range archives {
		// An export that left no archive has no Path, and early versions recorded no Node. Gone says why an archive was removed.
		if archive.Path != "" && archive.Node != "" && archive.Gone == "" {
			onNodes = append(onNodes, archive)
		}
	}
	return onNodes
}
