// Package readings keeps what was last seen of each cluster, in one record for each subject. The transaction that reads or changes
// a subject updates its record, so a cluster's health needs no history of runs. Package machinestore does the same for machines.
package readings

import (
	"cmp"
	"errors"
	"strings"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/planning/probe"
	"alsbot/internal/records/clusterkeys"
	"alsbot/store"
)

// Bucket has the readings of clusters. The key is cluster/subject.
var Bucket = store.Bucket[Reading]{Name: clusterkeys.Readings}

// These subjects come in addition to model.SubjectRoles and model.SubjectPatches.
const (
	Mode model.Subject = "maintenance"
	// OS has no data, because the machines have those. It only says whether the last attempt has failed as a whole.
	OS model.Subject = "os"
)

// shownBy has the subject of each command whose failure makes a reading unknown.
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

// Seen is what one read has found. Its At is the read's beginning, because the cluster may change while a slow node answers.
type Seen struct {
	Event
	Summary string     `json:"summary,omitempty"`
	Data    model.Data `json:"data,omitzero"`
	// Includes is a change that had ended before the read, whatever the clocks say.
	Includes string `json:"includes,omitempty"`
}

// Reading is what was last seen of one subject on a cluster, and what has happened since.
type Reading struct {
	Seen
	Core    []string `json:"core,omitempty"`   // Core has the marks of the machines that had the cluster's name.
	Failure Event    `json:"failure,omitzero"` // Failure is the last attempt that has failed.
	Change  Event    `json:"change,omitzero"`  // Change is the last act of the last run that may have changed the subject.
}

// OutdatedBy returns a run that may have changed the subject after the reading, or "".
func (r Reading) OutdatedBy() string {
	readForItsPlan := r.Change.Run == r.Run
	if r.Change.Run != r.Includes && (readForItsPlan || r.Change.At.After(r.At)) {
		return r.Change.Run
	}
	return ""
}

// Failed returns the attempt that has failed after the reading, or the zero Event.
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

// Get returns the reading of a subject. It is the zero value if there is none.
func (c Cluster) Get(tx store.Tx, of model.Subject) (Reading, error) {
	r, _, err := Bucket.Get(tx, c.Name+"/"+string(of))
	if !machine.ShareMark(r.Core, c.Core) {
		return Reading{}, err
	}
	return r, err
}

func (c Cluster) put(tx store.Tx, of model.Subject, r Reading) error {
	if len(c.Core) > 0 {
		r.Core = c.Core
	}
	return Bucket.Put(tx, c.Name+"/"+string(of), r)
}

// See records the roles, the patches and the maintenance mode that a read has found. A count's own time goes before seen.At.
func (c Cluster) See(tx store.Tx, seen Seen) (err error) {
	see := func(of model.Subject, at time.Time, summary string) {
		one := seen
		one.At = cmp.Or(at, seen.At)
		one.Summary = cmp.Or(summary, seen.Summary)
		one.Data.OS = nil // The machines have this, and the open items are derived.
		one.Data.OpenItems = nil
		err = errors.Join(err, c.SeeSubject(tx, of, one))
	}

	if roles := seen.Data.Roles; roles != nil {
		see(model.SubjectRoles, roles.At, roles.Text)
	}
	if patches := seen.Data.Patches; patches != nil {
		see(model.SubjectPatches, patches.At, seen.Summary)
	}
	if seen.Data.Maintenance != "" {
		see(Mode, seen.At, seen.Summary)
	}

	return err
}

// SeeSubject records a read of one subject, unless a newer one is on record.
func (c Cluster) SeeSubject(tx store.Tx, of model.Subject, seen Seen) error {
	r, err := c.Get(tx, of)
	if now := time.Now(); err != nil || machine.IsNewer(r.At, seen.At, now) || !machine.IsPlausible(seen.At, now) {
		return err
	}
	r.Seen = seen
	if r.Change.Run == seen.Includes {
		r.Change.At = time.Time{} // All later reads include the change too, even if a wrong clock has dated it.
	}
	return c.put(tx, of, r)
}

// SeeFallen records that roles have failed which a run had seen running.
func (c Cluster) SeeFallen(tx store.Tx, check Event, text string) error {
	return c.See(tx, Seen{Event: check, Includes: check.Run, Data: model.Data{Roles: &model.RoleCount{Down: 1, Text: text, At: check.At}}})
}

// Fail records a failed attempt to read what a command shows. Most commands show no subject, and change nothing here.
func (c Cluster) Fail(tx store.Tx, command string, attempt Event) error {
	of, shows := shownBy[command]
	if !shows {
		return nil
	}
	r, err := c.Get(tx, of)
	if err != nil || machine.IsNewer(r.Failure.At, attempt.At, time.Now()) {
		return err
	}
	r.Failure = attempt
	return c.put(tx, of, r)
}

// Outdate records that a run may have changed a subject.
func (c Cluster) Outdate(tx store.Tx, of model.Subject, change Event) error {
	r, err := c.Get(tx, of)
	if err != nil || machine.IsNewer(r.Change.At, change.At, time.Now()) {
		return err
	}
	r.Change = change
	return c.put(tx, of, r)
}

// ChangesMode reports whether a run that has sent a step may have switched maintenance mode. kato itself turns the mode on
// while it replaces data.
func ChangesMode(effect model.Effect, sent model.Step) bool {
	_, switches := probe.SetsMaintenance(sent)
	return switches || effect == model.Destroy
}

// ChangesOS reports whether an operation installs updates of the operating system, or reboots for them.
func ChangesOS(effect model.Effect, operation string) bool {
	return effect != model.Read && strings.HasPrefix(operation, "os ")
}
