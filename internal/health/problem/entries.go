package problem

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// Entry is a problem as `problems`, Nagios and the metrics get it. Its JSON is documented.
type Entry struct {
	// Cluster is "" for a problem of alsbot itself.
	Cluster string    `json:"cluster"`
	Kind    Kind      `json:"kind"`
	Level   string    `json:"level"`
	Subject string    `json:"subject"`
	Host    string    `json:"host,omitempty"`
	Since   time.Time `json:"since,omitzero"`
	// AgeSeconds is 0 if nothing tells when the problem began.
	AgeSeconds int64  `json:"age_seconds"`
	Text       string `json:"text"`
	Cause      string `json:"cause,omitempty"`
	Follows    string `json:"follows,omitempty"`
	Next       string `json:"next,omitempty"`
	ByHand     string `json:"by_hand,omitempty"`
	// MutedUntil is the latest end of a mute. IsMutedUntilSolved is true if the mute ends earlier, with its problem.
	MutedUntil         time.Time `json:"muted_until,omitzero"`
	IsMutedUntilSolved bool      `json:"muted_until_solved,omitempty"`
}

// Entries returns an entry for each subject of some lists, the most urgent first.
func Entries(lists ...List) []Entry {
	all := []Entry{}
	for _, l := range lists {
		all = append(all, l.entries()...)
	}

	slices.SortStableFunc(all, func(a, b Entry) int { return cmp.Compare(a.AsLevel(), b.AsLevel()) })
	return all
}

// entries joins the problems of one subject, such as two kinds of missing updates. Those at its worst level speak for it.
func (l List) entries() (all []Entry) {
	at := map[string]int{}
	for _, p := range l.All {
		e := Entry{Cluster: l.Facts.Cluster, Kind: p.Kind, Level: p.Level.String(), Subject: p.Subject, Host: p.Host,
			Since: p.Since.UTC(), Text: p.Text, Cause: p.Cause, Follows: p.Follows, Next: string(p.Next), ByHand: p.ByHand,
			MutedUntil: p.Mute.Until.UTC(), IsMutedUntilSolved: p.Mute.EndsWhenSolved}
		if !p.Since.IsZero() {
			e.AgeSeconds = max(int64(l.Facts.Now.Sub(p.Since).Seconds()), 0)
		}

		switch i, isListed := at[p.Subject]; {
		case !isListed:
			at[p.Subject] = len(all)
			all = append(all, e)
		case p.Level < all[i].AsLevel():
			all[i] = e
		case p.Level == all[i].AsLevel():
			all[i].Text += "; " + e.Text
		}
	}
	return all
}

// AsLevel returns the entry's level. One that a later version has added counts as unknown.
func (e Entry) AsLevel() Level {
	for l := Urgent; l <= Known; l++ {
		if l.String() == e.Level {
			return l
		}
	}
	return Unknown
}

// NeedsPerson reports whether somebody has to act.
func (e Entry) NeedsPerson() bool { return e.AsLevel().NeedsPerson() }

// Where names the entry's cluster.
func (e Entry) Where() string {
	if e.Cluster == "" {
		return itself
	}
	return "@" + e.Cluster
}

// Sentence returns the text, with the end of its mute.
func (e Entry) Sentence() string {
	switch {
	case e.AsLevel() != Known:
		return e.Text
	case e.IsMutedUntilSolved:
		return e.Text + " (muted until it is solved)"
	}
	return e.Text + " (muted until " + prose.Written(e.MutedUntil) + ")"
}

// Row returns the entry's row on a screen.
func (e Entry) Row() model.Line {
	const maxText = 300
	row := model.Line{Icon: e.AsLevel().Icon(), Head: e.Where(), Text: printed.Within(e.Sentence(), maxText), Wrong: e.NeedsPerson()}
	if e.Kind.CanBeMuted() && e.Kind != IdleMute && e.AsLevel() != OnPlan {
		row.Text += " · `" + e.Subject + "`"
	}
	return row
}

// Headline sums some entries up. They are in the order of Entries.
func Headline(all []Entry) model.Line {
	needy := len(slices.DeleteFunc(slices.Clone(all), func(e Entry) bool { return !e.NeedsPerson() }))
	isUnusual := func(e Entry) bool { return e.AsLevel() != OnPlan && e.AsLevel() != Noted }
	switch {
	case needy == 1:
		return model.Line{Icon: all[0].AsLevel().Icon(), Text: "1 problem needs you."}
	case needy > 1:
		return model.Line{Icon: all[0].AsLevel().Icon(), Text: fmt.Sprintf("%d problems need you.", needy)}
	case len(all) > 0 && all[0].AsLevel() == Unknown:
		return model.Line{Icon: Unknown.Icon(), Text: "No problem is known, but not everything could be checked."}
	case slices.ContainsFunc(all, isUnusual):
		return model.Line{Icon: Chosen.Icon(), Text: nothingNeedsYou}
	}

	return model.Line{Icon: model.IconGood, Text: "All is well."}
}
