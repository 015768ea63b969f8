package als

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/als/kato"
	"alsbot/als/state"
	"alsbot/backups"
)

// Outcome is the result that a verdict states.
type Outcome string

// Outcomes.
const (
	Succeeded Outcome = "succeeded"
	Failed    Outcome = "failed"
	Waiting   Outcome = "waiting" // probe again: a role is still starting
	// Unconfirmed is the outcome of steps that ended, and whose effect could not
	// be seen. A read is never unconfirmed: it has failed.
	Unconfirmed Outcome = "unconfirmed"
)

// Verdict is the result of a run, judged by effect.
type Verdict struct {
	Outcome Outcome `json:"outcome"`
	Summary string  `json:"summary"` // one sentence; of a read it is what was found
	// Found is the verdict as data, of an operation that says what it wants.
	Found state.Verdict `json:"found,omitzero"`
	// Unseen is true while Waiting for a node that can't be asked: if that lasts, the effect
	// is Unconfirmed.
	Unseen bool `json:"unseen,omitempty"`
	// Concern is true if a read has succeeded and found that not all is well. A
	// success without it is good news.
	Concern bool `json:"concern,omitempty"`
	// Idle is true of a success that found nothing to change.
	Idle bool `json:"idle,omitempty"`
	// News is true if a reading of a backup found another state than is on
	// record. The cluster's channel is told then, and not again.
	News   bool   `json:"news,omitempty"`
	Report string `json:"report,omitempty"` // plain text, several lines, monospace; may be empty
	// Table has the rows of a table in Report, the first with the heads, for a place
	// that shows tables; nil if there is none.
	Table [][]string `json:"table,omitempty"`
	Next  Advice     `json:"next,omitzero"` // what to type or do next
	// Whole is true if Report has all that the output says. The output need not
	// be shown then.
	Whole bool `json:"whole,omitempty"`
	// Data is kept with the run, for monitoring.
	Data Data `json:"data,omitzero"`
	// Archives are news of archives, by Run; the archive that this run made has
	// no Run. The caller sets run, operation, cluster, contents and times of a
	// new archive, and the times of news.
	Archives []backups.Archive `json:"archives,omitempty"`
	// Unturned are the roles that kato patch has changed and not restarted.
	Unturned rolePairs `json:"unturned,omitempty"`
	// File is for the person who made the request. alsbot posts it in the run's
	// thread.
	File *File `json:"file,omitempty"`
	// Lines are a message of their own, what is wrong first; nil if Summary and Report are
	// the answer.
	Lines []Line `json:"lines,omitempty"`
	// Charts are shown below the report.
	Charts []Chart `json:"charts,omitempty"`
	// Untouched are the roles that a patch run was to restart, and that still run as they did before.
	Untouched rolePairs `json:"untouched,omitempty"`

	account account // of which Summary is written
}

// Line is a line of a message. A place that knows its reader's time zone shows At in it.
type Line struct {
	At    time.Time `json:"at,omitzero"`
	Text  string    `json:"text"`
	Wrong bool      `json:"wrong,omitempty"`
}

// Chart has a value for each label.
type Chart struct {
	Title  string    `json:"title"`
	Unit   string    `json:"unit"`
	Labels []string  `json:"labels"`
	Values []float64 `json:"values"`
}

// File is a file on a node.
type File struct {
	Name   string   `json:"name"`
	Place  string   `json:"place"` // where it is, for people
	Node   string   `json:"node"`
	Size   int64    `json:"size"` // bytes
	SHA256 string   `json:"sha256"`
	Send   []string `json:"send"`   // argv that prints its bytes and nothing else; its status is not 0 if the file has changed or is gone
	Remove []string `json:"remove"` // argv that removes it once it was posted, unless it has changed
}

// conclude calls Judge, and adds to its account what is the same for all operations, such as hooks. It also counts the patches and roles that the
// verification read, if that is whole, and notes maintenance mode: they are as good
// for monitoring as a `patch status` and a `status`.
func conclude(op Operation, r Request, c Cluster, p Plan, rs Results) Verdict {
	if p.Format < planFormat && p.Roles == nil {
		p.Roles = earlierRoles(p)
	}
	own, results := p.withoutHooks(), rs.withoutHooks()
	v := op.Judge(r, c, own, results).accounted()
	if op.Definition == "" {
		v.noteTurned(c, own, results)
	}
	if op.NotRestarted != nil {
		v.Unturned, v.Untouched = op.NotRestarted(r, c, own, results, v.Outcome)
	}
	if i := slices.IndexFunc(p.Findings, func(f Finding) bool { return f.Key == oldCodeKey }); i >= 0 && v.Outcome == Succeeded {
		v.remark(p.Findings[i].Text, p.Findings[i].Fix) // This run hasn't restarted those roles either.
	}
	v.noteHooks(p, rs)
	files, doubts := produced(p, c, rs)
	v.Archives = append(v.Archives, files...)
	for _, doubt := range doubts {
		v.remark(doubt, Advice{})
	}
	v = v.written()
	v.account = account{}
	if list, err := c.patches(rs, probePatchesAfter); err == nil {
		v.Data.Patches = countPatches(list)
	}
	if status, err := c.status(rs, probeRolesAfter); err == nil && wholeStatus(c.Nodes, status) {
		v.Data.Roles = countRoles(status)
	}
	v.Data.dated(rs)
	if on, err := readStep(rs, probeMaintenanceAfter, kato.ReadBool); err == nil {
		v.Data.Maintenance = onOff(on)
	}
	return v.bounded()
}

// counts counts the patches and roles that a plan's checks have read, if that is whole.
func counts(c Cluster, checks Results) (d Data) {
	if list, err := c.patches(checks, probePatches); err == nil {
		d.Patches = countPatches(list)
	}
	if status, err := c.status(checks, probeRoles); err == nil && wholeStatus(c.Nodes, status) {
		d.Roles = countRoles(status)
	}
	d.dated(checks)
	return d
}

// wholeStatus reports whether a status tells of every node and role that the
// survey found. Without a list of nodes nobody knows.
func wholeStatus(nodes []kato.Node, s kato.Status) bool {
	absent, missing := s.Lacks(nodes)
	return len(nodes) > 0 && nodes[0].IP != Core && len(absent)+len(missing) == 0
}

// What a node prints decides how long a verdict is, and it stays on record.
const (
	summaryMost  = 2000
	verdictLines = 200 << 10 // bytes of the report
	verdictRows  = 100       // of its table
)

// bounded returns the verdict in a size for people.
func (v Verdict) bounded() Verdict {
	if len(v.Summary) > summaryMost {
		v.Summary = kato.Printable(v.Summary, summaryMost)
	}
	if len(v.Table) > verdictRows || len(v.Report) > verdictLines {
		v.Table = nil
	}
	if len(v.Report) > verdictLines {
		keep := v.Report[:verdictLines]
		keep = keep[:strings.LastIndexByte(keep, '\n')+1]
		v.Whole = false
		v.Report = fmt.Sprintf("%s[cut: %s more]\n", strings.ToValidUTF8(keep, ""), size(int64(len(v.Report)-len(keep))))
	}
	return v
}
