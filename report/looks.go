package report

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"alsbot/als"
	"alsbot/runs"
	"alsbot/store"
)

// Reading is what a read of the cluster has seen.
type Reading struct {
	Run     string    `json:"run"`
	At      time.Time `json:"at"` // no change that ended before is missing from it
	Summary string    `json:"summary"`
	Data    als.Data  `json:"data"`
	// Since names a run that has changed what was looked at, if one has.
	Since string `json:"since,omitempty"`
	// Failed names a later run that was to look again and failed, if there is one.
	Failed string `json:"failed,omitempty"`
	// FailedAt is when that attempt began. It is also set for a check of alsbot's own, which is no run.
	FailedAt time.Time `json:"failed_at,omitzero"`
	knows    string    // the last change before it, whatever the clock says
}

// subjectMode is maintenance mode as the subject of a reading.
const subjectMode als.Subject = "maintenance"

func (l *Reading) at() time.Time {
	if l == nil {
		return time.Time{}
	}
	return l.At
}

func (l *Reading) roles() *als.RoleCount {
	if l == nil {
		return nil
	}
	return l.Data.Roles
}

func (l *Reading) patches() *als.PatchCount {
	if l == nil {
		return nil
	}
	return l.Data.Patches
}

// looked holds the last look at roles, and at patches, that was only a part of its run: as
// a run of its own with nothing but that.
var looked = store.Bucket[runs.Run]{Name: ReadingsBucket} // cluster/subject

// RecordLook records what a part of a run has seen of a cluster.
func RecordLook(tx store.Tx, run string, c als.Cluster, d als.Data) (err error) {
	record := func(of als.Subject, at time.Time, d als.Data) {
		last, _, bad := looked.Get(tx, c.Name+"/"+string(of))
		if err = errors.Join(err, bad); last.Started.After(at) && !last.Started.After(time.Now().Add(time.Minute)) {
			return // else the clock was ahead
		}
		err = errors.Join(err, looked.Put(tx, c.Name+"/"+string(of), runs.Run{ID: run, Effect: als.Read, Asked: at, Started: at,
			Cluster: als.Cluster{Changed: c.Changed, Core: c.Core}, Verdict: &als.Verdict{Data: d}}))
	}
	if d.Roles != nil {
		record(als.SubjectRoles, d.Roles.At, als.Data{Roles: d.Roles})
	}
	if d.Patches != nil {
		record(als.SubjectPatches, d.Patches.At, als.Data{Patches: d.Patches})
	}
	return err
}

// RecordMode records whether maintenance mode was "on" or "off" in a reading that began at a time.
func RecordMode(tx store.Tx, run, cluster, mode string, began time.Time) error {
	core, err := runs.Core(tx, cluster)
	return errors.Join(err, looked.Put(tx, cluster+"/"+string(subjectMode), runs.Run{ID: run, Effect: als.Read, Asked: began, Started: began,
		Cluster: als.Cluster{Core: core}, Verdict: &als.Verdict{Data: als.Data{Maintenance: mode}}}))
}

// RecordFailure records that a part of a run was to look at a cluster, as a command does, and failed. run is "" for a
// check of alsbot's own.
func RecordFailure(tx store.Tx, run, cluster, command string, began time.Time) error {
	core, err := runs.Core(tx, cluster)
	return errors.Join(err, looked.Put(tx, cluster+"/failed "+command, runs.Run{ID: run, State: runs.Failed, Effect: als.Read,
		Request: als.Request{Operation: command}, Asked: began, Started: began, Cluster: als.Cluster{Core: core}}))
}

const (
	// looksBack is how old a look may be to be found at all.
	looksBack = 7 * 24 * time.Hour
	// longestWait is how long before a look a run may have been requested that ended after
	// it. Changes that have waited longer are found by their end.
	longestWait = 24 * time.Hour
)

// ReadLooks finds the newest looks at roles, patches and maintenance mode, and whether a run has outdated them. What a run
// verified at its end is a look too, also if the run failed: a verdict has these numbers only where they
// could be read.
func (c *Cluster) ReadLooks(tx store.Tx) error {
	now := time.Now().Add(time.Minute)
	limit := now.Add(-looksBack)
	changes, failed := map[als.Subject][]runs.Run{}, map[string]runs.Run{}
	core, unknown := runs.Core(tx, c.Name)
	take := func(r runs.Run) (more bool) {
		if !runs.SameCore(r.Cluster.Core, core) {
			return r.Asked.After(limit)
		}
		if op := r.Request.Operation; r.State == runs.Failed && began(r).After(began(failed[op])) && began(r).Before(now) {
			failed[op] = r
		}
		c.see(r, now)
		for _, of := range changedBy(r) {
			changes[of] = append(changes[of], runs.Run{ID: r.ID, Ended: lastAct(r)})
		}
		known := c.Roles != nil && c.Patches != nil && r.Asked.Before(c.Roles.At.Add(-longestWait)) &&
			r.Asked.Before(c.Patches.At.Add(-longestWait))
		return !known && r.Asked.After(limit)
	}
	last, err := runs.ChangedBy(tx, c.Name)
	for _, r := range last {
		if r.Ended.IsZero() || r.Ended.After(limit) {
			take(r)
		}
	}
	err = errors.Join(err, unknown, runs.Latest(tx, c.Name, take),
		looked.Scan(tx, store.Range{Prefix: c.Name + "/"}, func(_ string, r runs.Run) bool {
			if r.Started.After(limit) {
				take(r)
			}
			return true
		}))
	c.Roles.outdatedBy(changes[als.SubjectRoles], failed["status"])
	c.Patches.outdatedBy(changes[als.SubjectPatches], failed["patch status"])
	c.Mode.outdatedBy(changes[subjectMode], failed["maintenance status"])
	return err
}

// changedBy returns the subjects whose readings a run outdates. kato itself turns maintenance mode on while it replaces data.
func changedBy(r runs.Run) []als.Subject {
	switches := func(s runs.StepRecord) bool { _, ok := als.SetsMaintenance(s.Step); return ok && s.Sent }
	if r.Effect == als.Destroy && !r.Started.IsZero() || slices.ContainsFunc(r.Steps, switches) {
		return append(slices.Clip(runs.Changes(r)), subjectMode)
	}
	return runs.Changes(r)
}

// see takes what a run has seen if nothing newer is known. A time after now is of a clock that was
// ahead: it would be the newest until then.
func (c *Cluster) see(r runs.Run, now time.Time) {
	if r.Verdict == nil {
		return
	}
	look := Reading{Run: r.ID, At: r.Ended, Summary: r.Verdict.Summary, Data: r.Verdict.Data, knows: r.Cluster.Changed}
	if r.Effect == als.Read { // others may change the cluster while a node takes long over its last answer
		look.At = r.Started
	}
	if look.At.After(now) {
		return
	}
	if look.Data.Maintenance != "" {
		c.Mode = newer(c.Mode, look)
	}
	if patches := look.Data.Patches; patches != nil {
		of := look
		of.At = cmp.Or(patches.At, look.At)
		c.Patches = newer(c.Patches, of)
	}
	if roles := look.Data.Roles; roles != nil {
		if l := r.LookedAgain; l != nil { // some have fallen since
			roles = &als.RoleCount{Down: max(roles.Down, 1), Text: l.Text, At: l.At}
		}
		look.At, look.Summary, look.Data.Roles = cmp.Or(roles.At, look.At), cmp.Or(roles.Text, look.Summary), roles
		c.Roles = newer(c.Roles, look)
	}
}

// began returns when a look began, also if it came to no step.
func began(r runs.Run) time.Time { return cmp.Or(r.Started, r.Asked) }

// lastAct returns when a run last did something to the cluster: what it reads after its steps
// changes nothing, and a node can hold that back. The zero time is of one that isn't over.
func lastAct(r runs.Run) (at time.Time) {
	for _, s := range r.Steps {
		if s.Late || r.State == runs.Lost || r.Ended.IsZero() || s.Sent && s.Ended.IsZero() {
			return r.Ended
		}
		if s.Ended.After(at) {
			at = s.Ended
		}
	}
	return cmp.Or(at, r.Ended)
}

// newer returns the later look: runs are read in the order in which they were requested.
func newer(l *Reading, other Reading) *Reading {
	if l == nil || other.At.After(l.At) {
		return &other
	}
	return l
}

// outdatedBy notes the first run that has changed the cluster since the look, or
// still may, and the last failed attempt to look if it was later.
func (l *Reading) outdatedBy(changes []runs.Run, failed runs.Run) {
	if l == nil {
		return
	}
	if began(failed).After(l.At) {
		l.Failed, l.FailedAt = failed.ID, began(failed)
	}
	for _, r := range changes {
		if r.ID != l.Run && r.ID != l.knows && (r.Ended.IsZero() || r.Ended.After(l.At)) {
			l.Since = r.ID
			return
		}
	}
}
