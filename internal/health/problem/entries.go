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
	// AgeSeconds is 0 if it is unknown when the problem began.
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
	entries := []Entry{}
	for _, l := range lists {
		entries = append(entries, l.entries()...)
	}

	slices.SortStableFunc(entries, func(a, b Entry) int { return cmp.Compare(a.AsLevel(), b.AsLevel()) })
	return entries
}

// entries returns one entry for each subject of the list. A subject is the ID of a problem, such as "db1:disk:/data".
// If several problems have the same, such as two kinds of missing updates, their entry joins the texts of those at the worst level.
func (l List) entries() (entries []Entry) {
	indexOfSubject := map[string]int{}
	for _, p := range l.All {
		entry := l.entryOf(p)
		// A lower level is more urgent.
		i, isListed := indexOfSubject[p.Subject]
		switch {
		case !isListed:
			indexOfSubject[p.Subject] = len(entries)
			entries = append(entries, entry)
		case p.Level < entries[i].AsLevel():
			entries[i] = entry
		case p.Level == entries[i].AsLevel():
			entries[i].Text += "; " + entry.Text
		}
	}
	return entries
}

// entryOf converts one problem of the list to an entry, whose times are in UTC.
func (l List) entryOf(p Problem) Entry {
	entry := Entry{
		Cluster:            l.Facts.Cluster,
		Kind:               p.Kind,
		Level:              p.Level.String(),
		Subject:            p.Subject,
		Host:               p.Host,
		Since:              p.Since.UTC(),
		Text:               p.Text,
		Cause:              p.Cause,
		Follows:            p.Follows,
		Next:               string(p.Next),
		ByHand:             p.ByHand,
		MutedUntil:         p.Mute.Until.UTC(),
		IsMutedUntilSolved: p.Mute.EndsWhenSolved,
	}
	if !p.Since.IsZero() {
		entry.AgeSeconds = max(int64(l.Facts.Now.Sub(p.Since).Seconds()), 0)
	}
	return entry
}

// AsLevel parses the entry's level. A level that a later version of alsbot added counts as Unknown.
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

// Where names the entry's cluster, or alsbot itself if the entry has no cluster.
func (e Entry) Where() string {
	if e.Cluster == "" {
		return itself
	}
	return "@" + e.Cluster
}

// Sentence returns the entry's text. For a muted problem, it adds when the mute ends.
func (e Entry) Sentence() string {
	switch {
	// Known is the level of a muted problem.
	case e.AsLevel() != Known:
		return e.Text
	case e.IsMutedUntilSolved:
		return e.Text + " (muted until it is solved)"
	}
	return e.Text + " (muted until " + prose.Written(e.MutedUntil) + ")"
}

// Row returns the problem's row on a screen. If people can mute the problem, the row ends with the ID that they have to type,
// such as `db1:disk:/data`.
func (e Entry) Row() model.Line {
	const maxText = 300
	row := model.Line{Icon: e.AsLevel().Icon(), Head: e.Where(), Text: printed.Within(e.Sentence(), maxText), Wrong: e.NeedsPerson()}

	// An IdleMute is only a reminder of a mute, and a problem that is OnPlan will be solved by a schedule.
	offersMute := e.Kind.CanBeMuted() && e.Kind != IdleMute && e.AsLevel() != OnPlan
	if offersMute {
		row.Text += " · `" + e.Subject + "`"
	}
	return row
}

// Headline sums some entries up in one line. They have to be sorted as Entries sorts them, the most urgent first.
func Headline(entries []Entry) model.Line {
	needy := 0
	for _, entry := range entries {
		if entry.NeedsPerson() {
			needy++
		}
	}

	// Work that a schedule will do in time, and mere notes, still allow "All is well". A freeze or a muted problem doesn't.
	isUnusual := func(e Entry) bool { return e.AsLevel() != OnPlan && e.AsLevel() != Noted }
	switch {
	case needy == 1:
		return model.Line{Icon: entries[0].AsLevel().Icon(), Text: "1 problem needs you."}
	case needy > 1:
		return model.Line{Icon: entries[0].AsLevel().Icon(), Text: fmt.Sprintf("%d problems need you.", needy)}
	case len(entries) > 0 && entries[0].AsLevel() == Unknown:
		return model.Line{Icon: Unknown.Icon(), Text: "No problem is known, but not everything could be checked."}
	case slices.ContainsFunc(entries, isUnusual):
		return model.Line{Icon: Chosen.Icon(), Text: nothingNeedsYou}
	}

	return model.Line{Icon: model.IconGood, Text: "All is well."}
}
