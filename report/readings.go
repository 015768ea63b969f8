package report

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"alsbot/internal/machine/machinestore"
	"alsbot/internal/model"
	"alsbot/internal/planning/probe"
	"alsbot/runs"
	"alsbot/store"
)

// Reading is what a read of the cluster has seen.
type Reading struct {
	Run     string     `json:"run"`
	At      time.Time  `json:"at"` // The reading includes every change that ended before At.
	Summary string     `json:"summary"`
	Data    model.Data `json:"data"`
	// Since names a run that has changed the subject after this reading, if there is one.
	Since string `json:"since,omitempty"`
	// Failed names a later run that tried to read the subject again and failed, if there is one.
	Failed string `json:"failed,omitempty"`
	// FailedAt is when the failed attempt began. It is also set for alsbot's periodic checks, which have no run.
	FailedAt time.Time `json:"failed_at,omitzero"`
	// InRecords is true if the records of the machines have what this reading of the operating system has found. They may be newer.
	InRecords bool `json:"in_records,omitempty"`
	// Unwell names a host that has failed a later check, in a request or under another of its names, although this reading is good.
	Unwell     string `json:"unwell,omitempty"`
	lastChange string // lastChange is the last run that changed the cluster before the reading, regardless of clocks.
}

// subjectMode is maintenance mode as the subject of a reading.
const subjectMode model.Subject = "maintenance"

func (l *Reading) at() time.Time {
	if l == nil {
		return time.Time{}
	}
	return l.At
}

func (l *Reading) roles() *model.RoleCount {
	if l == nil {
		return nil
	}
	return l.Data.Roles
}

func (l *Reading) patches() *model.PatchCount {
	if l == nil {
		return nil
	}
	return l.Data.Patches
}

// lastReadings has, by cluster, the newest readings of roles, patches and maintenance mode that weren't the result of a whole run,
// and the newest failed attempts. Each is stored as a Run with little more than Verdict.Data.
var lastReadings = store.Bucket[runs.Run]{Name: ReadingsBucket} // The key is cluster/subject.

// RecordReading records the roles and patches that a run has read in passing, unless a newer reading is on record.
func RecordReading(tx store.Tx, run string, c model.Cluster, d model.Data) (err error) {
	record := func(of model.Subject, at time.Time, d model.Data) {
		last, _, bad := lastReadings.Get(tx, c.Name+"/"+string(of))
		err = errors.Join(err, bad)
		if last.Started.After(at) && !last.Started.After(time.Now().Add(time.Minute)) {
			return // The stored reading is newer, and its time is plausible.
		}
		err = errors.Join(err, lastReadings.Put(tx, c.Name+"/"+string(of), runs.Run{ID: run, Effect: model.Read, Asked: at, Started: at,
			Cluster: model.Cluster{Changed: c.Changed, Core: c.Core}, Verdict: &model.Verdict{Data: d}}))
	}
	if d.Roles != nil {
		record(model.SubjectRoles, d.Roles.At, model.Data{Roles: d.Roles})
	}
	if d.Patches != nil {
		record(model.SubjectPatches, d.Patches.At, model.Data{Patches: d.Patches})
	}
	return errors.Join(err, recordInventories(tx, c.Name, d, source{at: time.Now().UTC().Round(0)}))
}

// RecordLook is the former name of RecordReading.
func RecordLook(tx store.Tx, run string, c model.Cluster, d model.Data) error {
	return RecordReading(tx, run, c, d)
}

// RecordMode records whether maintenance mode was "on" or "off" in a reading that began at a time.
func RecordMode(tx store.Tx, run, cluster, mode string, began time.Time) error {
	core, err := runs.Core(tx, cluster)
	return errors.Join(err, lastReadings.Put(tx, cluster+"/"+string(subjectMode), runs.Run{ID: run, Effect: model.Read,
		Asked: began, Started: began,
		Cluster: model.Cluster{Core: core}, Verdict: &model.Verdict{Data: model.Data{Maintenance: mode}}}))
}

// RecordFailure records a failed attempt to read what a command shows. run is "" for alsbot's periodic checks.
func RecordFailure(tx store.Tx, run, cluster, command string, began time.Time) error {
	core, err := runs.Core(tx, cluster)
	return errors.Join(err, lastReadings.Put(tx, cluster+"/failed "+command, runs.Run{ID: run, State: runs.Failed, Effect: model.Read,
		Request: model.Request{Operation: command}, Asked: began, Started: began, Cluster: model.Cluster{Core: core}}))
}

const (
	// maxReadingAge is the age beyond which readings are ignored.
	maxReadingAge = 7 * 24 * time.Hour
	// longestWait limits the search for changes that outdate a reading: it covers the runs that were requested up to this long
	// before the reading. runs.ChangedBy supplies the changes that waited longer.
	longestWait = 24 * time.Hour
)

// ReadLooks adds the newest readings of roles, patches, the operating system and maintenance mode, and notes whether a run has
// outdated them. The verification at the end of a run counts as a reading even if the run failed, because a verdict has only
// numbers that could be read.
func (c *Cluster) ReadLooks(tx store.Tx) error {
	now := time.Now().Add(time.Minute)
	limit := now.Add(-maxReadingAge)
	changes := map[model.Subject][]runs.Run{}
	failed := map[string]runs.Run{}
	core, coreErr := runs.Core(tx, c.Name)
	var osErr error
	c.OS, osErr = lastOS(tx, c.Name)
	// take notes what a run has read, has changed, or has failed to read. It reports whether older runs may still matter.
	take := func(r runs.Run) (more bool) {
		if !runs.SameCore(r.Cluster.Core, core) { // The run was on a machine that had the cluster's name before.
			return r.Asked.After(limit)
		}
		if op := r.Request.Operation; r.State == runs.Failed && began(r).After(began(failed[op])) && began(r).Before(now) {
			failed[op] = r
		}
		c.see(r, now)
		for _, subject := range changedBy(r) {
			changes[subject] = append(changes[subject], runs.Run{ID: r.ID, Ended: lastAct(r)})
		}
		if changesOS(r) {
			changes[subjectOS] = append(changes[subjectOS], runs.Run{ID: r.ID, Ended: lastAct(r)})
		}
		covers := func(l *Reading) bool { return l != nil && r.Asked.Before(l.At.Add(-longestWait)) }
		known := covers(c.Roles) && (covers(c.Patches) || c.IsHosts() && (c.OS == nil || covers(c.OS)))
		return !known && r.Asked.After(limit)
	}
	last, err := runs.ChangedBy(tx, c.Name)
	for _, r := range last {
		if r.Ended.IsZero() || r.Ended.After(limit) {
			take(r)
		}
	}
	err = errors.Join(err, coreErr, osErr, runs.Latest(tx, c.Name, take),
		lastReadings.Scan(tx, store.Range{Prefix: c.Name + "/"}, func(_ string, r runs.Run) bool {
			if r.Started.After(limit) {
				take(r)
			}
			return true
		}))
	c.Roles.outdatedBy(changes[model.SubjectRoles], failed["status"])
	c.Patches.outdatedBy(changes[model.SubjectPatches], failed["patch status"])
	c.OS.outdatedBy(changes[subjectOS], failed[readOS])
	c.Mode.outdatedBy(changes[subjectMode], failed["maintenance status"])
	if hosts := c.Roles.roles(); c.IsHosts() && hosts != nil && hosts.Down == 0 {
		var unread error
		c.Roles.Unwell, unread = machinestore.FailedCheckBetween(tx, c.Name, c.Roles.At, now)
		err = errors.Join(err, unread)
	}
	return err
}

// changedBy returns the subjects whose readings a run outdates. kato itself turns maintenance mode on while it replaces data.
func changedBy(r runs.Run) []model.Subject {
	switches := func(s runs.StepRecord) bool { _, ok := probe.SetsMaintenance(s.Step); return ok && s.Sent }
	if r.Effect == model.Destroy && !r.Started.IsZero() || slices.ContainsFunc(r.Steps, switches) {
		return append(slices.Clip(runs.Changes(r)), subjectMode)
	}
	return runs.Changes(r)
}

// see adopts the readings of a run that are newer than the known ones. It ignores a time after now, which comes from a wrong clock
// and would hide all real readings until then.
func (c *Cluster) see(r runs.Run, now time.Time) {
	if r.Verdict == nil {
		return
	}
	reading := Reading{Run: r.ID, At: r.Ended, Summary: r.Verdict.Summary, Data: r.Verdict.Data, lastChange: r.Cluster.Changed}
	// A read is dated by its start, because the cluster may change while a slow node is still answering.
	if r.Effect == model.Read {
		reading.At = r.Started
	}
	if reading.At.After(now) {
		return
	}
	if reading.Data.Maintenance != "" {
		c.Mode = newer(c.Mode, reading)
	}
	if patches := reading.Data.Patches; patches != nil {
		of := reading
		of.At = cmp.Or(patches.At, reading.At)
		c.Patches = newer(c.Patches, of)
	}
	if roles := reading.Data.Roles; roles != nil {
		if l := r.LookedAgain; l != nil { // A later check found that roles have failed since.
			roles = &model.RoleCount{Down: max(roles.Down, 1), Text: l.Text, At: l.At}
		}
		reading.At = cmp.Or(roles.At, reading.At)
		reading.Summary = cmp.Or(roles.Text, reading.Summary)
		reading.Data.Roles = roles
		c.Roles = newer(c.Roles, reading)
	}
}

// began returns when a run started, or when it was requested if it never started.
func began(r runs.Run) time.Time { return cmp.Or(r.Started, r.Asked) }

// lastAct returns when a run last changed the cluster, or the zero time if the run isn't over. The verification after the steps
// doesn't count, because it changes nothing and a slow node can delay it.
func lastAct(r runs.Run) (at time.Time) {
	for _, s := range r.Steps {
		// A step is late if it ended, or waited, while alsbot wasn't watching it. The run's own end is the safe answer then, and
		// whenever the end of a step is unknown.
		if s.Late || r.State == runs.Lost || r.Ended.IsZero() || s.Sent && s.Ended.IsZero() {
			return r.Ended
		}
		if s.Ended.After(at) {
			at = s.Ended
		}
	}
	return cmp.Or(at, r.Ended)
}

// newer returns the later of two readings. Runs are scanned in the order of their requests, which may differ from that of their
// readings.
func newer(l *Reading, other Reading) *Reading {
	if l == nil || other.At.After(l.At) {
		return &other
	}
	return l
}

// outdatedBy notes the first run that has changed the cluster since the reading or still may, and a failed attempt that is newer
// than the reading.
func (l *Reading) outdatedBy(changes []runs.Run, failed runs.Run) {
	if l == nil {
		return
	}
	if began(failed).After(l.At) {
		l.Failed = failed.ID
		l.FailedAt = began(failed)
	}
	for _, r := range changes {
		// The reading includes its own run, and lastChange, which ended before it whatever the clocks say.
		if r.ID != l.Run && r.ID != l.lastChange && (r.Ended.IsZero() || r.Ended.After(l.At)) {
			l.Since = r.ID
			return
		}
	}
}
