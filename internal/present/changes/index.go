package changes

import (
	"cmp"
	"regexp"
	"slices"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/internal/text/statewords"
)

// The actions of audit entries that a report reads, besides the states of runs. They are stored, and never change.
const (
	actionAsked     = "asked"
	actionApproved  = "approved"
	actionGlass     = "broke_glass"
	actionCancel    = "cancel"
	actionRenamed   = "renamed"
	actionRestored  = "restored"
	actionInstalled = "installed"
)

// wordsAfterEnd contains the actions that can follow a run's end, each with the words that introduce it in a report.
var wordsAfterEnd = map[string]string{
	"acknowledged": "Acknowledged by ", "reviewed": "Broken glass reviewed by ",
	"found": "Found later by ", "looked again": "Checked again by ",
}

// index says where the changes of a period are in the audit log. It contains only the numbers of entries, because a period may have a
// million entries.
type index struct {
	cfg     *config.Config
	query   Query
	open    map[string]*openRun // open contains the runs that were requested and haven't ended, by ID.
	links   []link
	later   map[string][]uint32 // later contains the few entries that follow the end of a run, by the run's ID.
	renames []renaming
	gaps    []Gap

	begins, last time.Time // These are the times of the first entry, and of the entry before the present one.
}

// link ties an entry to its change, which is identified by the entry of its start. Both are sequence numbers.
type link struct{ start, entry uint32 }

// openRun collects the entries of a run until it ends. start is 0 until the run starts.
type openRun struct {
	entries []uint32
	start   uint32
	ignored bool // The run is no change, or it started after the period.
}

// renaming contains the clusters that got new names at one moment. One of them may have taken the name that another gave up.
type renaming struct {
	last uint64            // last is the number of its last entry.
	to   map[string]string // to maps each old name to the new name.
}

func newIndex(cfg *config.Config, q Query) *index {
	return &index{cfg: cfg, query: q, open: map[string]*openRun{}, later: map[string][]uint32{}}
}

// add processes the next entry of the audit log. It notes what a report of changes needs: the entries of runs, renamed clusters, and
// the periods whose entries may be lost.
func (idx *index) add(entry auditlog.Entry) {
	switch {
	case entry.Action == actionRestored:
		// Entries may be missing between the previous entry and the restore of the store.
		overlapsPeriod := !entry.At.Before(idx.query.Since) && idx.last.Before(idx.query.Until)
		if overlapsPeriod {
			idx.gaps = append(idx.gaps, Gap{From: idx.last, To: entry.At})
		}
	case entry.Run != "":
		idx.addOfRun(entry)
	case entry.Action == actionRenamed:
		idx.addRenaming(entry)
	}

	idx.last = entry.At
	if idx.begins.IsZero() {
		idx.begins = entry.At
	}
}

// actionsOfOpenRuns lists the actions that a report reads while a run is open, besides the run's start and end.
var actionsOfOpenRuns = []string{actionAsked, actionApproved, actionGlass, actionCancel, actionInstalled}

// addOfRun notes the number of an audit entry that belongs to a run, so that the run's row can be built later. The numbers are
// collected until the run ends. The action of a run's start or end is the name of its new state.
func (idx *index) addOfRun(entry auditlog.Entry) {
	state := runs.State(entry.Action)
	switch {
	case wordsAfterEnd[entry.Action] != "": // Something happened after the run's end, such as an acknowledgement.
		idx.later[entry.Run] = append(idx.later[entry.Run], uint32(entry.Seq))
	case slices.Contains(actionsOfOpenRuns, entry.Action):
		run := idx.run(entry.Run)
		run.entries = append(run.entries, uint32(entry.Seq))
	case state == runs.Running:
		idx.addStart(entry)
	case statewords.Of(state).Ended != "": // Only a final state has words for how the run ended.
		idx.addEnd(entry)
	}
}

// addStart notes the audit entry of a run's start. Only a run's first start counts. It marks the run as ignored if it started after the
// report's period, or is known to be no change, such as a read.
func (idx *index) addStart(entry auditlog.Entry) {
	run := idx.run(entry.Run)
	if run.start != 0 {
		return
	}

	run.start = uint32(entry.Seq)
	run.entries = append(run.entries, run.start)

	isAfterPeriod := !entry.At.Before(idx.query.Until)
	isKnownAsNoChange := entry.Change != nil && !isChange(*entry.Change) // The entries of earlier versions have no Change.
	run.ignored = isAfterPeriod || isKnownAsNoChange
}

// addEnd notes the audit entry of a run's end. Unless the run ended before the report's period, its collected entries are kept for
// the report.
func (idx *index) addEnd(entry auditlog.Entry) {
	run := idx.open[entry.Run]
	delete(idx.open, entry.Run)

	isBeforePeriod := entry.At.Before(idx.query.Since)
	hasOnlyRead := entry.Change != nil && !isChange(*entry.Change) // An example is a restore that found no file with the typed name.
	if run == nil || isBeforePeriod || hasOnlyRead {
		return
	}
	run.entries = append(run.entries, uint32(entry.Seq))
	idx.keep(run)
}

// isChange reports whether a run that started belongs in a report. A read doesn't. A run on a group doesn't either, because each of its
// clusters has a run of its own.
func isChange(c auditlog.Change) bool { return c.Effect != string(model.Read) && c.Group == "" }

// run returns the open run with this ID, and creates it if it is new.
func (idx *index) run(id string) *openRun {
	if idx.open[id] == nil {
		idx.open[id] = &openRun{}
	}
	return idx.open[id]
}

// keep stores the numbers of a run's audit entries for the report, each linked to the entry of the run's start. It skips a run that never
// started, and one that is ignored because it is no change or started after the period.
func (idx *index) keep(run *openRun) {
	if run.start == 0 || run.ignored {
		return
	}
	for _, entry := range run.entries {
		idx.links = append(idx.links, link{start: run.start, entry: entry})
	}
}

// finish completes the index after the last entry. It adds the changes that are still running, and sorts all changes by their starts.
func (idx *index) finish() {
	for _, run := range idx.open {
		idx.keep(run)
	}
	slices.SortFunc(idx.links, func(a, b link) int { return cmp.Or(cmp.Compare(a.start, b.start), cmp.Compare(a.entry, b.entry)) })
}

// cutChange splits sorted links to audit entries into those of the first run, and the rest. The links of one run have the same start.
// links must not be empty.
func cutChange(links []link) (first, rest []link) {
	n := 1
	for n < len(links) && links[n].start == links[0].start {
		n++
	}
	return links[:n], links[n:]
}

// renamedForm matches the detail of an audit entry about a renamed cluster, and captures the old and the new name.
var renamedForm = regexp.MustCompile(`^@(\S+) is now @(\S+)$`)

// addRenaming notes a cluster's new name from an audit entry. Entries that follow each other directly count as renamed at one moment,
// because one cluster may have taken the name that another gave up.
func (idx *index) addRenaming(entry auditlog.Entry) {
	match := renamedForm.FindStringSubmatch(entry.Detail)
	if match == nil {
		return
	}
	oldName, newName := match[1], match[2]

	continuesLast := len(idx.renames) > 0 && idx.renames[len(idx.renames)-1].last == entry.Seq-1
	if !continuesLast {
		idx.renames = append(idx.renames, renaming{to: map[string]string{}})
	}

	current := &idx.renames[len(idx.renames)-1]
	current.last = entry.Seq
	current.to[oldName] = newName
}

// presentName returns today's name of the cluster that had this name at the time of the entry with the number seq.
func (idx *index) presentName(name string, seq uint64) string {
	for _, rename := range idx.renames {
		if rename.last > seq {
			name = cmp.Or(rename.to[name], name)
		}
	}
	if c, ok := idx.cfg.Cluster(name); ok { // The config may know of a renaming that the log doesn't contain.
		return c.Name
	}
	return name
}
