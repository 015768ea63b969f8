// Package runjson has a run as `--json` prints it. docs/reference/json.md lists the fields, which later releases keep.
// The types are this package's own, so that no change of the stored record reaches a script.
package runjson

import (
	"cmp"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/present/runview"
	"alsbot/internal/runs"
)

// Run is a run.
type Run struct {
	ID        string   `json:"id"`
	Text      string   `json:"text"`
	Effect    string   `json:"effect"`
	Request   Request  `json:"request"`
	By        Person   `json:"by"`
	Approvers []Person `json:"approvers,omitempty"`
	State     string   `json:"state"`

	Asked   time.Time `json:"asked"`
	At      time.Time `json:"at,omitzero"`
	Queued  time.Time `json:"queued,omitzero"`
	Started time.Time `json:"started,omitzero"`
	Ended   time.Time `json:"ended,omitzero"`

	Verdict *Verdict `json:"verdict,omitempty"`
	Trouble string   `json:"trouble,omitempty"`
	Next    Advice   `json:"next,omitzero"`
	Members []Member `json:"members,omitempty"`
}

// Request says where a run was requested.
type Request struct {
	Cluster string `json:"cluster,omitempty"`
	Group   string `json:"group,omitempty"`
}

// Person is who has requested or approved a run.
type Person struct {
	Source string `json:"source"`
	ID     string `json:"id"`
	Handle string `json:"handle,omitempty"`
}

// Advice is what to do next.
type Advice struct {
	Text     string   `json:"text,omitempty"`
	Commands []string `json:"commands,omitempty"`
}

// Verdict is the result of a run, or of one cluster in a read on a group.
type Verdict struct {
	Outcome string     `json:"outcome"`
	Summary string     `json:"summary"`
	Concern bool       `json:"concern,omitempty"`
	Report  string     `json:"report,omitempty"`
	Table   [][]string `json:"table,omitempty"`
	Next    Advice     `json:"next,omitzero"`
	Data    Data       `json:"data,omitzero"`
	Backups []Backup   `json:"backups,omitempty"`
}

// Member is one cluster of a run on a group.
type Member struct {
	Cluster   string   `json:"cluster"`
	Verdict   *Verdict `json:"verdict,omitempty"`
	Installed []string `json:"installed,omitzero"`
	Run       string   `json:"run,omitempty"`
	State     string   `json:"state,omitempty"`
	Note      string   `json:"note,omitempty"`
}

// Of returns a run with the words and the next step that people get. Its ages are those at its end.
func Of(r runs.Run) Run {
	view := runview.Of(r)
	out := Run{ID: r.ID, Text: r.Text, Effect: string(r.Effect), Request: Request{r.Request.Cluster, r.Request.Group}, By: personOf(r.By),
		State: string(r.State), Asked: r.Asked, At: r.At, Queued: r.Queued, Started: r.Started, Ended: r.Ended, Trouble: r.Trouble,
		Next: adviceOf(view.Next)}

	for _, approver := range r.Approvers {
		out.Approvers = append(out.Approvers, personOf(approver))
	}

	seen := cmp.Or(r.Ended, r.Asked)
	if out.Verdict = verdictOf(r.Verdict, seen); out.Verdict != nil {
		out.Verdict.Summary = cmp.Or(view.Outcome, view.Summary.Recorded)
		out.Verdict.Concern, out.Verdict.Next = runview.HasConcern(r), out.Next
		out.Verdict.Backups = backupsOf(r, seen)
	}

	for _, m := range r.Members {
		out.Members = append(out.Members, Member{Cluster: m.Cluster, Verdict: verdictOf(m.Verdict, seen), Installed: m.Installed, Run: m.Run,
			State: string(m.State), Note: m.Note})
	}
	return out
}

func personOf(p runs.Principal) Person {
	return Person{Source: string(p.Source), ID: p.ID, Handle: p.Handle}
}

func adviceOf(a model.Advice) Advice { return Advice{Text: a.Text, Commands: a.Commands} }

func verdictOf(v *model.Verdict, now time.Time) *Verdict {
	if v == nil {
		return nil
	}
	return &Verdict{Outcome: string(v.Outcome), Summary: v.Summary, Concern: v.Concern, Report: cmp.Or(v.Sheet, v.Report), Table: v.Table,
		Next: adviceOf(v.Next), Data: dataOf(v.Data, now)}
}

// Seconds returns the age of something. It is 0 for the zero time, and for one in the future.
func Seconds(now, since time.Time) int64 {
	if since.IsZero() {
		return 0
	}
	return max(int64(now.Sub(since).Seconds()), 0)
}
