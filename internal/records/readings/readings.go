// Package readings keeps what was last seen of each cluster, in one record for each subject. The transaction that reads or changes
// a subject updates its record, so a cluster's health needs no history of runs. Package machinestore does the same for machines.
package readings

import (
	"cmp"
	"strings"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/planning/probe"
	"alsbot/internal/records/clusterkeys"
	"alsbot/store"
)

// Bucket contains the readings of clusters. The key is cluster/subject.
var Bucket = store.Bucket[Reading]{Name: clusterkeys.Readings}

// These subjects come in addition to model.SubjectRoles and model.SubjectPatches.
const (
	Mode model.Subject = "maintenance"
	// The reading of OS contains no data, because the machines' states do. It only says whether the last attempt failed as a whole.
	OS model.Subject = "os"
)

// shownBy maps each command whose failure makes a reading unknown to the subject of that reading.
var shownBy = map[string]model.Subject{
	"status": model.SubjectRoles, "patch status": model.SubjectPatches, "maintenance status": Mode, "os status": OS,
}

// MaxAge is the age beyond which the reading of a cluster says nothing.
const MaxAge = 7 * 24 * time.Hour

// Event is something that a run did at a time. Run is "" for alsbot's periodic checks.
type Event struct {
	Run string    `json:"run,omitempty"`
	At  time.Time `json:"at,omitzero"`
}

// Seen is what one read found. Its At is the read's beginning, because the cluster may change while a slow node answers.
type Seen struct {
	Event
	Summary string     `json:"summary,omitempty"`
	Data    model.Data `json:"data,omitzero"`
	// Includes is the ID of a change that had ended before the read, whatever the clocks say.
	Includes string `json:"includes,omitempty"`
}

// Reading is what was last seen of one subject on a cluster, and what happened since.
type Reading struct {
	Seen
	Core    []string `json:"core,omitempty"`   // Core contains the marks of the machines that had the cluster's name.
	Failure Event    `json:"failure,omitzero"` // Failure is the last attempt to read that failed.
	Change  Event    `json:"change,omitzero"`  // Change is the last act of the last run that may have changed the subject.
}

// OutdatedBy returns the ID of a run that may have changed what this reading saw, such as a cluster's patches, after it was taken.
// It returns "" if the reading is still current.
func (r Reading) OutdatedBy() string {
	// Includes names the last change that is known to have ended before the reading.
	if r.Change.Run == r.Includes {
		return ""
	}

	// If one run made both the reading and the change, it took this reading for its plan, before the change.
	wasReadForPlan := r.Change.Run == r.Run
	if wasReadForPlan || r.Change.At.After(r.At) {
		return r.Change.Run
	}
	return ""
}

// Failed returns the failed attempt to check this subject, such as a cluster's patches, if it came after the last successful check.
// Otherwise it returns the zero Event.
func (r Reading) Failed(now time.Time) Event {
	if machine.IsNewer(r.Failure.At, r.At, now) {
		return r.Failure
	}
	return Event{}
}

// Cluster names a cluster, and the machines that it stands for. A reading of other machines under the same name doesn't count.
type Cluster struct {
	Name string
	Core []string // If Core is empty, any reading under the name counts.
}

// Get returns what was last seen of one subject on the cluster, such as its patches. The result is the zero value if there is no such
// reading, or if the cluster's name stood for other machines then.
func (c Cluster) Get(tx store.Tx, subject model.Subject) (Reading, error) {
	reading, _, err := Bucket.Get(tx, c.Name+"/"+string(subject))
	if err != nil {
		return Reading{}, err
	}
	// Marks are the addresses and host keys that identify machines.
	if !machine.ShareMark(reading.Core, c.Core) {
		return Reading{}, nil
	}
	return reading, nil
}

// put stores what was last seen of one subject on the cluster, such as its patches. It adds the addresses and host keys of the
// cluster's machines if they are known, so that the reading doesn't count if the name goes to other machines.
func (c Cluster) put(tx store.Tx, subject model.Subject, reading Reading) error {
	if len(c.Core) > 0 {
		reading.Core = c.Core
	}
	return Bucket.Put(tx, c.Name+"/"+string(subject), reading)
}

// See records what a check found on an ALS cluster: the state of its roles, its patches and its maintenance mode. It records each of
// these subjects only if seen.Data contains it. If the data of a subject has its own time, that time replaces seen.At.
func (c Cluster) See(tx store.Tx, seen Seen) error {
	seeSubject := func(subject model.Subject, at time.Time, summary string) error {
		ofSubject := seen
		ofSubject.At = cmp.Or(at, seen.At)
		ofSubject.Summary = cmp.Or(summary, seen.Summary)
		ofSubject.Data.OS = nil        // The states of the machines contain this.
		ofSubject.Data.OpenItems = nil // These are derived from other records.
		return c.SeeSubject(tx, subject, ofSubject)
	}

	if roles := seen.Data.Roles; roles != nil {
		if err := seeSubject(model.SubjectRoles, roles.At, roles.Text); err != nil {
			return err
		}
	}

	if patches := seen.Data.Patches; patches != nil {
		if err := seeSubject(model.SubjectPatches, patches.At, seen.Summary); err != nil {
			return err
		}
	}

	if seen.Data.Maintenance == "" {
		return nil
	}
	return seeSubject(Mode, seen.At, seen.Summary)
}

// SeeSubject records what a check found about one subject of the cluster, such as its patches. It does nothing if a newer check is on
// record, or if a wrong clock dated this check in the future.
func (c Cluster) SeeSubject(tx store.Tx, subject model.Subject, seen Seen) error {
	reading, err := c.Get(tx, subject)
	if err != nil {
		return err
	}

	now := time.Now()
	if machine.IsNewer(reading.At, seen.At, now) || !machine.IsPlausible(seen.At, now) {
		return nil
	}

	reading.Seen = seen
	// This check is known to have come after the last change of the subject.
	if reading.Change.Run == seen.Includes {
		reading.Change.At = time.Time{} // All later reads include the change too, even if a wrong clock dated it in the future.
	}
	return c.put(tx, subject, reading)
}

// SeeFallen records that a later check found roles down which a run had seen running. check names that run and the time of the check,
// and text describes the roles.
func (c Cluster) SeeFallen(tx store.Tx, check Event, text string) error {
	roles := &model.RoleCount{Down: 1, Text: text, At: check.At}
	return c.See(tx, Seen{Event: check, Includes: check.Run, Data: model.Data{Roles: roles}})
}

// Fail records that a command failed to read its subject, as when `patch status` couldn't list the cluster's patches.
// What was last seen of that subject then no longer counts as known. For most other commands, it does nothing.
func (c Cluster) Fail(tx store.Tx, command string, attempt Event) error {
	subject, showsSubject := shownBy[command]
	if !showsSubject {
		return nil
	}

	reading, err := c.Get(tx, subject)
	if err != nil {
		return err
	}
	if machine.IsNewer(reading.Failure.At, attempt.At, time.Now()) {
		return nil
	}

	reading.Failure = attempt
	return c.put(tx, subject, reading)
}

// Outdate records that a run may have changed a subject of the cluster, such as its patches, so that what was last seen is outdated.
// It does nothing if a newer change is on record.
func (c Cluster) Outdate(tx store.Tx, subject model.Subject, change Event) error {
	reading, err := c.Get(tx, subject)
	if err != nil {
		return err
	}
	if machine.IsNewer(reading.Change.At, change.At, time.Now()) {
		return nil
	}

	reading.Change = change
	return c.put(tx, subject, reading)
}

// ChangesMode reports whether a run with this effect may have switched maintenance mode by sending a step. kato itself turns the mode
// on while it replaces data.
func ChangesMode(effect model.Effect, sent model.Step) bool {
	_, switches := probe.SetsMaintenance(sent)
	return switches || effect == model.Destroy
}

// ChangesOS reports whether an operation installs updates of the operating system, or reboots for them.
func ChangesOS(effect model.Effect, operation string) bool {
	return effect != model.Read && strings.HasPrefix(operation, "os ")
}
