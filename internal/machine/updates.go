package machine

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"alsbot/internal/machine/changelog"
)

// UpdateReading is what apt last reported about a machine's updates.
type UpdateReading struct {
	// Run and At belong to the last attempt. At is zero if there was none at the machine's present address.
	Run string    `json:"run,omitempty"`
	At  time.Time `json:"at,omitzero"`
	// Unknown says, as a clause, why the last attempt failed. UpdateList then comes from an earlier attempt.
	Unknown string `json:"unknown,omitempty"`
	// OutdatedBy is a run that installed updates or rebooted the machine, and didn't read the machine afterwards.
	OutdatedBy string `json:"outdated_by,omitempty"`
	// Since is the time since which each reading found security updates.
	Since time.Time `json:"since,omitzero"`
	// Offers contains all waiting versions. An attempt that fails leaves them as they are.
	Offers Offers `json:"offers,omitempty"`

	Release     string        `json:"release,omitempty"`
	Unsupported bool          `json:"unsupported,omitempty"`
	SupportEnd  time.Time     `json:"support_end,omitzero"`
	ListsAge    time.Duration `json:"lists_age,omitempty"`
	UpdateList
}

// UpdateList contains the updates that wait on a machine. model.OSNode explains the fields without a comment.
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
	// Packages contains all security updates, also those that are held back.
	Packages []string `json:"packages,omitempty"`
	// Suspects contains the suspect versions that the machine has or is offered.
	Suspects []string `json:"suspects,omitempty"`
	// Pending contains the updates about which a changelog may still say more. The other fields count them as apt classified them.
	Pending []Pending `json:"pending,omitempty"`
	Unrated []Unrated `json:"unrated,omitempty"`
}

// Pending contains updates that share a changelog, and that apt classified alike.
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

// lacksFixes reports whether any security update waits, even one that is held back.
func (l UpdateList) lacksFixes() bool { return l.Security+l.HeldSecurity+len(l.Packages) > 0 }

// SeeUpdates records an attempt to read the machine's updates. If the attempt failed, the updates that were waiting still count.
func (s *State) SeeUpdates(seen UpdateReading, fixes FixReading) {
	before := s.Updates
	s.Updates = seen
	// Unknown is the reason why the attempt failed.
	if seen.Unknown != "" {
		s.Updates.UpdateList = before.UpdateList
		s.Updates.Offers = before.Offers
	} else {
		s.Updates.Offers = before.Offers.After(fixes.Offered, seen.At)
		s.Updates.Unrated = withWaitingSince(fixes.Unrated, before.Unrated, s.Updates.Offers, seen.At)
		s.Left.Close(Updates)
		s.Left.Fixes = Clocks(s.Left.Fixes, fixes, seen.At)
	}

	if s.Updates.lacksFixes() {
		s.Updates.Since = cmp.Or(before.Since, seen.At)
	}
}

// WithChangelogs returns the state corrected by the changelogs that arrived after the machine's updates were read. An update that
// awaited its changelog (Pending) becomes a security update if that names a CVE, and its waiting time is then tracked in Fixes.
// The receiver's slices aren't changed.
func (s State) WithChangelogs(known map[changelog.Span]changelog.Fixes) State {
	list := &s.Updates.UpdateList
	pending := list.Pending
	if len(pending) == 0 {
		return s
	}

	// The loop below counts Unread and Unsorted anew.
	list.Pending = nil
	list.Unread = 0
	list.Unsorted = nil
	list.Packages = slices.Clone(list.Packages)
	list.Names = slices.Clone(list.Names)
	s.Left.Fixes = slices.Clone(s.Left.Fixes)

	for _, p := range pending {
		fixes := known[p.Span]
		list.reclassify(p, fixes)
		if isSecurity := p.Security || len(fixes.CVEs) > 0; !isSecurity {
			continue
		}

		isNowRated := func(u Unrated) bool { return slices.Contains(p.Packages, u.Package) }
		list.Unrated = slices.DeleteFunc(slices.Clone(list.Unrated), isNowRated)
		s.Left.Fixes = withFix(s.Left.Fixes, Fix{
			Source:   changelog.NameOf(p.Span.Source),
			From:     p.Span.From,
			Held:     p.Held,
			Since:    cmp.Or(fixes.Since, s.Updates.At, s.Updates.Since, fixes.Read),
			Dated:    !fixes.Since.IsZero(),
			Rules:    fixes.Rules,
			Packages: strings.Join(p.Packages, " "),
		})
	}

	slices.SortFunc(s.Left.Fixes, oldestFirst)
	return s
}

// reclassify corrects the list's counts for some updates that awaited their changelog (p). If it names a CVE, they become security
// updates. If it is still unknown or incomplete, they may be security updates, and the list notes that.
func (l *UpdateList) reclassify(p Pending, fixes changelog.Fixes) {
	if p.Security {
		return // The list already counts them as security updates.
	}
	if len(fixes.CVEs) > 0 {
		l.countAsSecurity(p)
		return
	}
	if p.Held || fixes.IsConclusive() {
		return
	}

	switch {
	// Unsorted names the updates' archive if that doesn't mark security updates.
	case p.Unsorted == "" && !fixes.IsKnown():
		l.Unread += len(p.Packages)
	case p.Unsorted != "" && !slices.Contains(l.Unsorted, p.Unsorted):
		l.Unsorted = append(l.Unsorted, p.Unsorted)
	}
}

// countAsSecurity moves some updates to the list's security updates, because their changelog names a CVE although apt didn't mark them.
func (l *UpdateList) countAsSecurity(p Pending) {
	count := len(p.Packages)
	l.Packages = append(l.Packages, p.Packages...)

	switch {
	// A host failed with this version or one that it needs. Such a security update counts as waiting, and not as held.
	case p.Suspect:
		l.Security += count
		l.SuspectSecurity += count
		l.Held -= count
		l.Names = append(l.Names, p.Packages...)
	case p.Held:
		l.HeldSecurity += count
	default:
		// Names lists the installable updates before the suspect ones.
		endOfInstallable := min(len(l.Names), l.Security-l.SuspectSecurity)
		l.Names = slices.Insert(l.Names, endOfInstallable, p.Packages...)
		l.Security += count
		l.Other -= count
	}
}
