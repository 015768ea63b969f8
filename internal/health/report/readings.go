package report

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"alsbot/internal/health/problem"
	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/machine/ownhost"
	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/records/readings"
	"alsbot/internal/runs"
	"alsbot/store"
)

// LastRead is what a read of the cluster has seen.
type LastRead struct {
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
	// Unhealthy names a host that has failed a later check, in a request or under another of its names, although this reading is good.
	Unhealthy string `json:"unwell,omitempty"`
}

func (l *LastRead) at() time.Time {
	if l == nil {
		return time.Time{}
	}
	return l.At
}

func (l *LastRead) roles() *model.RoleCount {
	if l == nil {
		return nil
	}
	return l.Data.Roles
}

func (l *LastRead) patches() *model.PatchCount {
	if l == nil {
		return nil
	}
	return l.Data.Patches
}

// RecordReading records the roles and patches that a run has read in passing, unless a newer reading is on record.
func RecordReading(tx store.Tx, run string, c model.Cluster, d model.Data) error {
	seen := readings.Seen{Run: run, Includes: c.Changed, Data: model.Data{Roles: d.Roles, Patches: d.Patches}}
	return errors.Join(readings.Cluster{Name: c.Name, Core: c.Core}.See(tx, seen),
		recordInventories(tx, c.Name, d, origin{at: time.Now().UTC().Round(0)}))
}

// RecordMode records whether maintenance mode was "on" or "off" in a reading that began at a time.
func RecordMode(tx store.Tx, run, cluster, mode string, began time.Time) error {
	of, err := readingsOf(tx, cluster)
	return errors.Join(err, of.See(tx, readings.Seen{Run: run, At: began, Data: model.Data{Maintenance: mode}}))
}

// RecordFailure records a failed attempt to read what a command shows. run is "" for alsbot's periodic checks.
func RecordFailure(tx store.Tx, run, cluster, command string, began time.Time) error {
	of, err := readingsOf(tx, cluster)
	return errors.Join(err, of.Fail(tx, command, readings.Event{Run: run, At: began}))
}

// readingsOf returns the readings of the machines that have a cluster's name now.
func readingsOf(tx store.Tx, cluster string) (readings.Cluster, error) {
	core, err := runs.Core(tx, cluster)
	return readings.Cluster{Name: cluster, Core: core}, err
}

// AddReadings adds the last readings of roles, patches, the operating system and maintenance mode.
func (c *Cluster) AddReadings(tx store.Tx) error {
	now := time.Now()
	cluster, err := readingsOf(tx, c.Name)
	stored := func(of model.Subject) readings.Reading {
		r, unread := cluster.Get(tx, of)
		err = errors.Join(err, unread)
		return r
	}

	machines, unread := machinestore.States(tx, c.Name)
	c.Roles = shownReading(stored(model.SubjectRoles), now)
	c.Patches = shownReading(stored(model.SubjectPatches), now)
	c.Mode = shownReading(stored(readings.Mode), now)
	c.OS = osReading(machines, c.Hosts, stored(readings.OS).Failed(now), now)
	c.noteHosts(machines)
	c.SourcePackages = waitingSources(machines, c.Hosts)
	if count := c.Roles.roles(); count != nil && count.Down == 0 {
		hasFailedSince := func(host string) bool { return machine.IsNewer(machines[host].FailedCheck, c.Roles.At, now) }
		if i := slices.IndexFunc(c.Hosts, hasFailedSince); i >= 0 {
			c.Roles.Unhealthy = c.Hosts[i]
		}
	}

	return errors.Join(err, unread, c.noteRunningChange(tx))
}

// noteHosts adds the facts about single hosts.
func (c *Cluster) noteHosts(machines machine.Cluster) {
	f := &c.stored
	f.SupportEnds, f.Patched = map[string]problem.Release{}, map[string]time.Time{}
	f.Sites = map[string]baseline.Sites{}
	f.Unchecked = newHosts(machines, c.Hosts)

	for _, host := range c.Hosts {
		s := machines[host]
		f.SupportEnds[host] = problem.Release{Name: s.Updates.Release, End: s.Updates.SupportEnd}
		f.Patched[host], f.Sites[host] = s.Patched, s.Services.Sites
		if ownhost.Has(s.Services.Boots.ID) || ownhost.Has(s.Reboot.BootID) {
			f.OwnHost = host
		}
	}
}

// shownReading returns a stored reading as screens get it. It returns nil for one that is too old, or dated in the future.
func shownReading(r readings.Reading, now time.Time) *LastRead {
	if now.Sub(r.At) > readings.MaxAge || !machine.IsPlausible(r.At, now) {
		return nil
	}
	failed := r.Failed(now)
	return &LastRead{Run: r.Run, At: r.At, Summary: r.Summary, Data: r.Data, Since: r.OutdatedBy(), Failed: failed.Run, FailedAt: failed.At}
}

// osReading joins the readings of a cluster's present machines, however old. It returns nil if none has been read.
// The result has the time of its newest part, and its data have that of the oldest.
func osReading(machines machine.Cluster, hosts []string, failed readings.Event, now time.Time) *LastRead {
	listed := machines[model.Core].Nodes
	all := &model.OSReading{Partial: len(hosts)+len(listed.Names) == 0}
	joined := &LastRead{Data: model.Data{OS: all}, Failed: failed.Run, FailedAt: failed.At}
	for _, node := range machines.Present(hosts) {
		s := machines[node]
		if s.Updates.At.IsZero() || !machine.IsPlausible(s.Updates.At, now) {
			all.Partial = true
			continue
		}

		if node == model.Core && len(hosts) == 0 {
			node = cmp.Or(listed.Core, node)
		}

		all.Nodes = append(all.Nodes, readings.NodeOf(node, s))
		if all.At.IsZero() || s.Updates.At.Before(all.At) {
			all.At = s.Updates.At
		}

		if s.Updates.At.After(joined.At) {
			joined.At = s.Updates.At
			joined.Run = s.Updates.Run
		}

		joined.Since = cmp.Or(joined.Since, s.Updates.OutdatedBy)
	}

	if len(all.Nodes) == 0 {
		return nil
	}
	return joined
}

// noteRunningChange marks the readings whose subjects a run is changing now, however new they are.
func (c *Cluster) noteRunningChange(tx store.Tx) error {
	const exceptNoRun = ""
	id, err := runs.Holder(tx, c.Name, exceptNoRun)
	if id == "" || err != nil {
		return err
	}

	r, _, err := runs.Get(tx, id)
	if r.State == runs.Running && (ops.TakesBackup(r.Request) || slices.Contains(c.BackupProcedures, r.Request.Operation)) {
		c.BackingUp = id
	}

	outdate := func(l *LastRead, changes bool) {
		if l != nil && changes && r.State == runs.Running {
			l.Since = id
		}
	}
	outdate(c.Roles, slices.Contains(runs.Changes(r), model.SubjectRoles))
	outdate(c.Patches, slices.Contains(runs.Changes(r), model.SubjectPatches))
	outdate(c.OS, readings.ChangesOS(r.Effect, r.Request.Operation))
	outdate(c.Mode, slices.ContainsFunc(r.Steps, func(s runs.StepRecord) bool { return s.Sent && readings.ChangesMode(r.Effect, s.Step) }))
	return err
}

// newHosts returns the hosts that have joined the config since the last check. Unlike the others, they have no reading of any kind.
func newHosts(machines machine.Cluster, hosts []string) []string {
	hasServices := func(host string) bool { return machines[host].Services.CountsServices }
	if !slices.ContainsFunc(hosts, hasServices) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(hosts), func(host string) bool { return hasServices(host) || !machines[host].Updates.At.IsZero() })
}
