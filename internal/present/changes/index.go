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

// afterwards has the actions that can follow a run's end, with the words that a report has for them.
var afterwards = map[string]string{
	"acknowledged": "Acknowledged by ", "reviewed": "Broken glass reviewed by ",
	"found": "Found later by ", "looked again": "Checked again by ",
}

// index says where the changes of a period are in the audit log. It has only the numbers of entries, because a period may have a
// million of them.
type index struct {
	cfg     *config.Config
	query   Query
	open    map[string]*openRun // open has the runs that were requested and haven't ended, by ID.
	links   []link
	later   map[string][]uint32 // later has the few entries that follow the end of a run, by its ID.
	renames []renaming
	gaps    []Gap

	begins, last time.Time // These are the times of the first entry, and of the one before the present entry.
}

// link ties an entry to its change, which is identified by the entry of its start. Both are sequence numbers.
type link struct{ start, entry uint32 }

// openRun collects the entries of a run until it ends. start is 0 until the run starts.
type openRun struct {
	entries []uint32
	start   uint32
	ignored bool // The run is no change, or it started after the period.
}

// renaming has the clusters that got new names at one moment. One of them may have taken the name that another gave up.
type renaming struct {
	last uint64 // last is the number of its last entry.
	to   map[string]string
}

func newIndex(cfg *config.Config, q Query) *index {
	return &index{cfg: cfg, query: q, open: map[string]*openRun{}, later: map[string][]uint32{}}
}

// add indexes the next entry of the audit log.
func (x *index) add(en auditlog.Entry) {
	switch {
	case en.Action == actionRestored:
		if !en.At.Before(x.query.Since) && x.last.Before(x.query.Until) {
			x.gaps = append(x.gaps, Gap{From: x.last, To: en.At})
		}
	case en.Run != "":
		x.addOfRun(en)
	case en.Action == actionRenamed:
		x.addRenaming(en)
	}

	x.last = en.At
	if x.begins.IsZero() {
		x.begins = en.At
	}
}

// addOfRun takes an entry that belongs to a run. When the run ends within or after the period, its entries go into the index.
func (x *index) addOfRun(en auditlog.Entry) {
	seq := uint32(en.Seq)
	switch state := runs.State(en.Action); {
	case afterwards[en.Action] != "":
		x.later[en.Run] = append(x.later[en.Run], seq)
	case en.Action == actionAsked, en.Action == actionApproved, en.Action == actionGlass, en.Action == actionCancel,
		en.Action == actionInstalled:
		r := x.run(en.Run)
		r.entries = append(r.entries, seq)
	case state == runs.Running:
		if r := x.run(en.Run); r.start == 0 {
			r.entries = append(r.entries, seq)
			r.start = seq
			r.ignored = !en.At.Before(x.query.Until) || en.Change != nil && !isChange(*en.Change)
		}
	case statewords.Of(state).Ended != "":
		if r := x.open[en.Run]; r != nil && !en.At.Before(x.query.Since) {
			r.entries = append(r.entries, seq)
			x.keep(r)
		}
		delete(x.open, en.Run)
	}
}

// isChange reports whether a run that has started belongs in a report. A run on a group doesn't, because each of its clusters has a
// run of its own.
func isChange(c auditlog.Change) bool { return c.Effect != string(model.Read) && c.Group == "" }

// run returns the open run with this ID, and creates it if it is new.
func (x *index) run(id string) *openRun {
	if x.open[id] == nil {
		x.open[id] = &openRun{}
	}
	return x.open[id]
}

// keep adds the entries of a run to the index, if the run has started and belongs in the report.
func (x *index) keep(r *openRun) {
	if r.start == 0 || r.ignored {
		return
	}
	for _, entry := range r.entries {
		x.links = append(x.links, link{r.start, entry})
	}
}

// finish adds the changes that are still running, and sorts all by their starts.
func (x *index) finish() {
	for _, r := range x.open {
		x.keep(r)
	}
	slices.SortFunc(x.links, func(a, b link) int { return cmp.Or(cmp.Compare(a.start, b.start), cmp.Compare(a.entry, b.entry)) })
}

// cutChange returns the links of the first change, and those behind them.
func cutChange(links []link) (own, rest []link) {
	n := 1
	for n < len(links) && links[n].start == links[0].start {
		n++
	}
	return links[:n], links[n:]
}

var renamedForm = regexp.MustCompile(`^@(\S+) is now @(\S+)$`)

// addRenaming notes a cluster's new name. The entries of one renaming follow each other directly.
func (x *index) addRenaming(en auditlog.Entry) {
	m := renamedForm.FindStringSubmatch(en.Detail)
	if m == nil {
		return
	}
	if n := len(x.renames); n == 0 || x.renames[n-1].last != en.Seq-1 {
		x.renames = append(x.renames, renaming{to: map[string]string{}})
	}
	current := &x.renames[len(x.renames)-1]
	current.last = en.Seq
	current.to[m[1]] = m[2]
}

// presentName returns today's name of the cluster that had a name at the time of an entry.
func (x *index) presentName(name string, seq uint64) string {
	for _, r := range x.renames {
		if r.last > seq {
			name = cmp.Or(r.to[name], name)
		}
	}
	if c, ok := x.cfg.Cluster(name); ok { // The config may know of a renaming that the log doesn't have.
		return c.Name
	}
	return name
}
