// Package runjson converts a run to what `--json` prints. docs/reference/json.md lists the fields, which later releases keep.
// The types are this package's own, so that no change of the stored record reaches a script.
package runjson

import (
	"cmp"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/present/runview"
	"alsbot/internal/runs"
)

// Run is the JSON form of a run.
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

// Request names the cluster or the group on which a run was requested.
type Request struct {
	Cluster string `json:"cluster,omitempty"`
	Group   string `json:"group,omitempty"`
}

// Person is who requested or approved a run.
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

// Of converts a run to its JSON form, with the same summary and next step that people get. Ages are counted up to the run's end, or up
// to its request if it hasn't ended.
func Of(r runs.Run) Run {
	view := runview.Of(r)
	ageLimit := cmp.Or(r.Ended, r.Asked)
	out := Run{
		ID:      r.ID,
		Text:    r.Text,
		Effect:  string(r.Effect),
		Request: Request{Cluster: r.Request.Cluster, Group: r.Request.Group},
		By:      personOf(r.By),
		State:   string(r.State),
		Asked:   r.Asked,
		At:      r.At,
		Queued:  r.Queued,
		Started: r.Started,
		Ended:   r.Ended,
		Verdict: verdictOf(r.Verdict, ageLimit),
		Trouble: r.Trouble,
		Next:    adviceOf(view.Next),
	}

	for _, approver := range r.Approvers {
		out.Approvers = append(out.Approvers, personOf(approver))
	}

	// The view is what people are shown. It includes what happened after the verdict was stored, such as an automatic undo.
	if out.Verdict != nil {
		out.Verdict.Summary = cmp.Or(view.Outcome, view.Summary.Recorded)
		out.Verdict.Concern = runview.HasConcern(r)
		out.Verdict.Next = out.Next
		out.Verdict.Backups = backupsOf(r, ageLimit)
		if images := out.Verdict.Data.Images; images != nil && r.Plan != nil {
			images.Changes = imageChangesOf(r)
		}
	}

	for _, member := range r.Members {
		out.Members = append(out.Members, Member{
			Cluster:   member.Cluster,
			Verdict:   verdictOf(member.Verdict, ageLimit),
			Installed: member.Installed,
			Run:       member.Run,
			State:     string(member.State),
			Note:      member.Note,
		})
	}
	return out
}

func personOf(p runs.Principal) Person {
	return Person{Source: string(p.Source), ID: p.ID, Handle: p.Handle}
}

func adviceOf(a model.Advice) Advice { return Advice{Text: a.Text, Commands: a.Commands} }

// verdictOf converts a verdict to its JSON form, with ages counted up to now. It returns nil for nil.
func verdictOf(v *model.Verdict, now time.Time) *Verdict {
	if v == nil {
		return nil
	}
	return &Verdict{
		Outcome: string(v.Outcome),
		Summary: v.Summary,
		Concern: v.Concern,
		Report:  cmp.Or(v.Sheet, v.Report), // On a large cluster, only Sheet has a row for each host.
		Table:   v.Table,
		Next:    adviceOf(v.Next),
		Data:    dataOf(v.Data, now),
	}
}

// Seconds returns how many whole seconds passed from since to now. It returns 0 if since is the zero time, or is in the future.
func Seconds(now, since time.Time) int64 {
	if since.IsZero() {
		return 0
	}
	return max(int64(now.Sub(since).Seconds()), 0)
}
