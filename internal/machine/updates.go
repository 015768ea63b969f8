package machine

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"alsbot/internal/machine/changelog"
)

// UpdateReading is what apt has said last about a machine's updates.
type UpdateReading struct {
	// Run and At belong to the last attempt. At is zero if there was none at the machine's present address.
	Run string    `json:"run,omitempty"`
	At  time.Time `json:"at,omitzero"`
	// Unknown says, as a clause, why the last attempt has failed. UpdateList is that of an earlier one then.
	Unknown string `json:"unknown,omitempty"`
	// OutdatedBy is a run that has installed updates or has rebooted the machine, and hasn't read it afterwards.
	OutdatedBy string `json:"outdated_by,omitempty"`
	// Since is since when each reading has found security updates.
	Since time.Time `json:"since,omitzero"`
	// Offers has all waiting versions. An attempt that fails leaves them as they are.
	Offers Offers `json:"offers,omitempty"`

	Release     string        `json:"release,omitempty"`
	Unsupported bool          `json:"unsupported,omitempty"`
	SupportEnd  time.Time     `json:"support_end,omitzero"`
	ListsAge    time.Duration `json:"lists_age,omitempty"`
	UpdateList
}

// UpdateList has the updates that wait on a machine. model.OSNode explains the fields without a comment.
type UpdateList struct {
	Security        int      `json:"security,omitempty"`
	SuspectSecurity int      `json:"suspect_security,omitempty"`
	Other           int      `json:"other,omitempty"`
	Held            int      `json:"held,omitempty"`
	HeldSecurity    int      `json:"held_security,omitempty"`
	Unread          int      `json:"unread,omitempty"`
	Names           []string `json:"names,omitempty"`
	Unsorted        []string `json:"unsorted,omitempty"`
	Unrefreshed     []string `json:"unrefreshed,omitempty"`
	// Packages has all security updates, also those that are held back.
	Packages []string `json:"packages,omitempty"`
	// Suspects has the suspect versions that the machine has or is offered.
	Suspects []string `json:"suspects,omitempty"`
	// Pending has the updates about which a changelog may still say more. The other fields count them as apt has sorted them.
	Pending []Pending `json:"pending,omitempty"`
	Unrated []Unrated `json:"unrated,omitempty"`
}

// Pending has updates that share a changelog, and that apt has sorted alike.
type Pending struct {
	Span     changelog.Span `json:"span"`
	Packages []string       `json:"packages"`
	Security bool           `json:"security,omitempty"`
	Held     bool           `json:"held,omitempty"`
	// Suspect is true if they are held back for a suspect version.
	Suspect bool `json:"suspect,omitempty"`
	// Unsorted is their archive, if that has no security suite.
	Unsorted string `json:"unsorted,omitempty"`
}

func (l UpdateList) lacksFixes() bool { return l.Security+l.HeldSecurity+len(l.Packages) > 0 }

// SeeUpdates records an attempt to read the machine's updates. If it has failed, the updates that were waiting still count.
func (s *State) SeeUpdates(seen UpdateReading, fixes FixReading) {
	was := s.Updates
	s.Updates = seen
	if seen.Unknown != "" {
		s.Updates.UpdateList = was.UpdateList
		s.Updates.Offers = was.Offers
	} else {
		s.Updates.Offers = was.Offers.After(fixes.Offered, seen.At)
		s.Updates.Unrated = withClocks(fixes.Unrated, was.Unrated, s.Updates.Offers, seen.At)
		s.Left.Close(Updates)
		s.Left.Fixes = Clocks(s.Left.Fixes, fixes, seen.At)
	}

	if s.Updates.lacksFixes() {
		s.Updates.Since = cmp.Or(was.Since, seen.At)
	}
}

// WithChangelogs returns the state as its last reading would have left it with the changelogs that are known now.
func (s State) WithChangelogs(known map[changelog.Span]changelog.Fixes) State {
	list := &s.Updates.UpdateList
	pending := list.Pending
	if len(pending) == 0 {
		return s
	}

	list.Pending = nil
	list.Unread = 0
	list.Unsorted = nil
	list.Packages = slices.Clone(list.Packages)
	list.Names = slices.Clone(list.Names)
	s.Left.Fixes = slices.Clone(s.Left.Fixes)

	for _, p := range pending {
		fixes := known[p.Span]
		list.sort(p, fixes)
		if p.Security || len(fixes.CVEs) > 0 {
			list.Unrated = slices.DeleteFunc(slices.Clone(list.Unrated), func(u Unrated) bool { return slices.Contains(p.Packages, u.Package) })
			s.Left.Fixes = withFix(s.Left.Fixes, Fix{Source: changelog.NameOf(p.Span.Source), From: p.Span.From, Held: p.Held,
				Since: cmp.Or(fixes.Since, s.Updates.At, s.Updates.Since, fixes.Read), Dated: !fixes.Since.IsZero(), Rules: fixes.Rules,
				Packages: strings.Join(p.Packages, " ")})
		}
	}

	slices.SortFunc(s.Left.Fixes, oldestFirst)
	return s
}

// sort counts some updates by what their changelog names.
func (l *UpdateList) sort(p Pending, fixes changelog.Fixes) {
	count := len(p.Packages)
	switch namesCVE := len(fixes.CVEs) > 0; {
	case p.Security:
	case namesCVE && p.Suspect:
		l.Security += count
		l.SuspectSecurity += count
		l.Held -= count
		l.Packages = append(l.Packages, p.Packages...)
		l.Names = append(l.Names, p.Packages...)
	case namesCVE && p.Held:
		l.HeldSecurity += count
		l.Packages = append(l.Packages, p.Packages...)
	case namesCVE:
		l.Security += count
		l.Other -= count
		l.Packages = append(l.Packages, p.Packages...)
		installable := min(len(l.Names), l.Security-count-l.SuspectSecurity)
		l.Names = slices.Insert(l.Names, installable, p.Packages...)
	case p.Held, fixes.IsConclusive():
	case p.Unsorted == "" && !fixes.IsKnown():
		l.Unread += count
	case p.Unsorted != "" && !slices.Contains(l.Unsorted, p.Unsorted):
		l.Unsorted = append(l.Unsorted, p.Unsorted)
	}
}
