package report

import (
	"time"

	"alsbot/internal/model"
	"alsbot/internal/records/clusterkeys"
	"alsbot/internal/runs"
	"alsbot/internal/text/when"
	"alsbot/store"
)

// Contact says whether alsbot reaches the core of a cluster. The zero value means that alsbot has never tried.
type Contact struct {
	// Cause says why there is no contact, as in "10.0.0.10 refuses connections". It is "" while there is contact.
	Cause string `json:"cause,omitempty"`
	// Fix says what a person can do about the cause.
	Fix model.Advice `json:"fix,omitzero"`
	// Login is true if the cause is a key or a setting, such as a refused login or a changed host key. Waiting won't help then.
	Login bool `json:"login,omitempty"`

	At time.Time `json:"at,omitzero"` // At is the time of the last recorded attempt.
	// Since is when the last outage began. It is kept after the outage, because the readings from before the outage are outdated.
	Since time.Time `json:"since,omitzero"`
	// Reached is when the core last answered; zero if it never has.
	Reached time.Time `json:"reached,omitzero"`
	Core    []string  `json:"core,omitempty"` // Core contains the address and host keys of the machine: see runs.Core.
}

// contacts holds the contact with each cluster, by its name.
var contacts = store.Bucket[Contact]{Name: clusterkeys.Contacts}

// contactRefresh is how often an unchanged contact is written again, to keep its time recent.
const contactRefresh = 15 * time.Minute

// Lost reports whether the last attempt to reach the core failed.
func (c Contact) Lost() bool { return c.Cause != "" }

// ReadContact returns the record of whether alsbot reaches a cluster. It returns the zero value if that record belongs to another machine,
// which had the cluster's name before. The field Core identifies the machine by its address and host keys.
func ReadContact(tx store.Tx, cluster string) (Contact, error) {
	contact, _, err := contacts.Get(tx, cluster)
	if err != nil {
		return Contact{}, err
	}

	core, err := runs.Core(tx, cluster)
	if err != nil {
		return Contact{}, err
	}

	if !runs.SameCore(contact.Core, core) {
		return Contact{}, nil
	}
	return contact, nil
}

// Covers reports whether the record is recent and already says what an attempt found, so that the attempt needs no write.
func (c Contact) Covers(attempt Contact) bool {
	return c.Cause == attempt.Cause && attempt.At.Sub(c.At).Abs() < contactRefresh
}

// RecordContact records an attempt to reach a cluster, and keeps track of when an outage began (Since) and of the last answer (Reached).
// The attempt needs At and, if it failed, Cause, Fix and Login. Its Reached may name an earlier answer that was never stored.
func RecordContact(tx store.Tx, cluster string, attempt Contact) error {
	previous, err := ReadContact(tx, cluster)
	if err != nil {
		return err
	}
	if attempt.Core, err = runs.Core(tx, cluster); err != nil {
		return err
	}

	// A stored time after the attempt comes from a clock that was ahead, and isn't kept.
	attempt.Since = previous.Since
	beginsOutage := attempt.Lost() && !previous.Lost()
	if beginsOutage || previous.Since.After(attempt.At) {
		attempt.Since = attempt.At
	}

	hasNewerAnswer := previous.Reached.After(attempt.Reached) && !previous.Reached.After(attempt.At)
	switch {
	case !attempt.Lost():
		attempt.Reached = attempt.At
	case hasNewerAnswer:
		attempt.Reached = previous.Reached
	}

	return contacts.Put(tx, cluster, attempt)
}

// Sentence says that a cluster is unreachable and why, without a full stop: "@prod is unreachable: 10.0.0.10 refuses connections".
func (c Contact) Sentence(cluster string) string {
	return "@" + cluster + " is unreachable: " + c.Cause
}

// Detail is the line below the headline: "10.0.0.10 refuses connections. Last reached at 01:50 UTC."
func (c Contact) Detail(now time.Time) string {
	if c.Reached.IsZero() {
		return c.Cause + "."
	}
	return c.Cause + ". Last reached at " + formatTime(c.Reached, now) + "."
}

// CheckAgain returns the only command that is offered for an unreachable cluster.
func CheckAgain(cluster string) model.Typed { return model.Typed("status @" + cluster) }

// formatTime formats a time in the zone of now, with its day unless that is today.
func formatTime(t, now time.Time) string {
	t = t.In(now.Location())
	if t.Format(time.DateOnly) == now.Format(time.DateOnly) {
		return t.Format("15:04 MST")
	}
	return when.Full(t.Truncate(time.Minute))
}
