package model

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/internal/model/backups"
	"alsbot/internal/model/state"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// Outcome is the result that a verdict states.
type Outcome string

// Outcomes.
const (
	Succeeded Outcome = "succeeded"
	Failed    Outcome = "failed"
	Waiting   Outcome = "waiting" // probe again: a role is still starting
	// Unconfirmed is the outcome of steps that ended, and whose effect could not be seen.
	// A read is never unconfirmed: it counts as failed.
	Unconfirmed Outcome = "unconfirmed"
)

// Verdict is the result of a run, judged by effect.
type Verdict struct {
	Outcome Outcome `json:"outcome"`
	Summary string  `json:"summary"` // one sentence; for a read it says what was found
	// Said contains the texts of the plan's findings that the summary includes, so that a message needn't repeat them.
	Said []string `json:"said,omitempty"`
	// Found is the verdict as data, for an operation that declares a desired state.
	Found state.Verdict `json:"found,omitzero"`
	// Unseen is true while the run is Waiting for a node that can't be asked. If that lasts, the outcome is Unconfirmed.
	Unseen bool `json:"unseen,omitempty"`
	// Concern is true if the run succeeded but found something that needs attention.
	Concern bool `json:"concern,omitempty"`
	// Warnings contains the remarks that made the verdict a Concern, except remarks about updates that only wait. It isn't stored.
	Warnings []string `json:"-"`
	// Lasting is a sentence of the summary that stays true until a person acts. The daily report repeats it.
	Lasting string `json:"lasting,omitempty"`
	// Idle is true for a successful run that found nothing to change.
	Idle bool `json:"idle,omitempty"`
	// Mistyped is true for a failed run that only searched, and found that the request names nothing that exists. See Run.Mistyped.
	Mistyped bool `json:"mistyped,omitempty"`
	// ShouldNotify is true if a reading of a backup found another state than is on record. The cluster's channel is then notified,
	// and only once.
	ShouldNotify bool   `json:"news,omitempty"`
	Report       string `json:"report,omitempty"` // plain text, several lines, monospace; may be empty
	// Table contains the rows of a table in Report, the headings first, for a place that shows tables; nil if there is no table.
	Table [][]string `json:"table,omitempty"`
	Next  Advice     `json:"next,omitzero"` // what to type or do next
	// LastResort says how to change the config if what failed is no fault. It is shown after Next or in the details, never above a repair.
	LastResort string `json:"last_resort,omitempty"`
	// Sheet is a table with a row for each host of a large cluster, as plain text. Report then counts the hosts that are alike.
	// Slack gets it as a file.
	Sheet string `json:"sheet,omitempty"`
	// Abridged takes the place of Report in a message and on a terminal, if Report has too many rows.
	Abridged *string `json:"abridged,omitempty"`
	// Whole is true if Report contains everything that the output says. The output need not be shown then.
	Whole bool `json:"whole,omitempty"`
	// Data is kept with the run, for monitoring.
	Data Data `json:"data,omitzero"`
	// Archives contains updates to the records of archives, identified by Run. An archive that this run made has no Run. The caller
	// sets run, operation, cluster, contents and times of a new archive, and the times of an update.
	Archives []backups.Archive `json:"archives,omitempty"`
	// Unturned are the roles that kato patch changed and didn't restart.
	Unturned RolePairs `json:"unturned,omitempty"`
	// File is for the person who made the request. alsbot posts it in the run's
	// thread.
	File *File `json:"file,omitempty"`
	// Lines are a message of their own, which begins with its title; nil if Summary and Report are the answer.
	Lines []Line `json:"lines,omitempty"`
	// Screen lays the answer out for a message or a terminal: a headline, a row for each thing with its name as Head, and notes.
	// Set it with Show, so that Summary and Concern say the same. It is nil if Summary and Report need no other layout.
	Screen []Line `json:"screen,omitempty"`
	// Charts are shown below the report.
	Charts []Chart `json:"charts,omitempty"`
	// Untouched are the roles that a patch run was to restart, and that still run as they did before.
	Untouched RolePairs `json:"untouched,omitempty"`

	// Account is the data from which Summary is written. It is never stored.
	Account VerdictContent `json:"-"`
}

// The icons of the rows of a Screen.
const (
	IconGood = "✅"
	IconWarn = "⚠️"
	IconBad  = "❌"
	IconBusy = "⏳"
	// IconKnown stands before a problem that somebody muted.
	IconKnown = "🔇"
)

// Show sets the lines in which an answer is laid out, and derives the verdict's Summary and Concern from them. The first line is the
// headline. Each other line is a row about one thing, such as a host, or a note. The summary has the headline and the first few notes
// and rows with an icon other than IconGood. A warning or an error sets Concern, which means that the result needs attention.
func (v *Verdict) Show(screen []Line) {
	const maxSentences = 5
	asSentence := func(text string) string { return Advice{Text: text}.Ended().Text }

	var sentences []string
	for _, line := range screen[1:] {
		// Only a row has a Head, which names its thing. Small marks the small print.
		isNote := line.Head == "" && !line.Small
		needsAttention := line.Icon != "" && line.Icon != IconGood
		switch {
		case isNote:
			sentences = append(sentences, asSentence(line.Text))
		case needsAttention:
			sentences = append(sentences, asSentence(line.Head+": "+line.Text))
		}
	}
	if more := len(sentences) - maxSentences; more > 0 {
		sentences = append(sentences[:maxSentences], fmt.Sprintf("There %s %d more.", prose.IsOrAre(more), more))
	}

	headline := screen[0].Text
	v.Screen = screen
	v.Summary = strings.Join(append([]string{headline}, sentences...), " ")
	v.Concern = slices.ContainsFunc(screen, func(line Line) bool { return line.Icon == IconBad || line.Icon == IconWarn })
}

// ReportForPeople returns a verdict's report as messages and terminals show it.
func (v Verdict) ReportForPeople() string {
	if v.Abridged != nil {
		return *v.Abridged
	}
	return v.Report
}

// Line is a line of a message. At is the time of a coming event that the text names.
type Line struct {
	At    time.Time `json:"at,omitzero"`
	Text  string    `json:"text"`
	Wrong bool      `json:"wrong,omitempty"`
	// Urgent is true if what is wrong needs somebody now, such as a role that is down.
	Urgent bool `json:"urgent,omitempty"`
	// Opens is true for the first line of a paragraph. Do is the command that the paragraph or the row of a Screen offers, if any.
	Opens bool  `json:"opens,omitempty"`
	Do    Typed `json:"do,omitempty"`
	// Icon stands before the text, and Head is the beginning of the text that is shown in bold.
	Icon string `json:"icon,omitempty"`
	Head string `json:"head,omitempty"`
	// Small is true for a line of the small print.
	Small bool `json:"small,omitempty"`
}

// Chart contains a value for each label.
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

// A verdict is stored, and its size depends on what a node prints, so it needs limits.
const (
	maxSummaryBytes = 2000
	maxReportBytes  = 200 << 10
	maxTableRows    = 100
)

// Truncated returns the verdict cut to the sizes that may be stored. It shortens the summary and the report, and drops a large table.
func (v Verdict) Truncated() Verdict {
	if len(v.Summary) > maxSummaryBytes {
		v.Summary = printed.Printable(v.Summary, maxSummaryBytes)
	}
	if len(v.Table) > maxTableRows || len(v.Report) > maxReportBytes {
		v.Table = nil
	}

	// Whole means that the report says everything that the raw output does. A report that is cut no longer does.
	v.Whole = v.Whole && len(v.ReportForPeople()) <= maxReportBytes
	v.Report = cutReport(v.Report)
	if v.Abridged != nil {
		v.Abridged = new(cutReport(*v.Abridged))
	}

	return v
}

// cutReport cuts a report that is too long at the end of a line, and says how much is missing.
func cutReport(report string) string {
	if len(report) <= maxReportBytes {
		return report
	}

	kept := report[:maxReportBytes]
	kept = kept[:strings.LastIndexByte(kept, '\n')+1]
	missingBytes := int64(len(report) - len(kept))
	return fmt.Sprintf("%s[cut: %s more]\n", strings.ToValidUTF8(kept, ""), prose.Size(missingBytes))
}
