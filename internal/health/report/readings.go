package report

import (
	"cmp"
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

// LastRead is what the last read of one subject of a cluster saw, such as its roles.
type LastRead struct {
	Run     string     `json:"run"`
	At      time.Time  `json:"at"` // The reading includes every change that ended before At.
	Summary string     `json:"summary"`
	Data    model.Data `json:"data"`
	// Since names a run that changed the subject after this reading, if there is one.
	Since string `json:"since,omitempty"`
	// Failed names a later run that tried to read the subject again and failed, if there is one.
	Failed string `json:"failed,omitempty"`
	// FailedAt is when the failed attempt began. It is also set for alsbot's periodic checks, which have no run.
	FailedAt time.Time `json:"failed_at,omitzero"`
	// Unhealthy names a host that failed a later check, in a request or under another of its names, although this reading is good.
	Unhealthy string `json:"unwell,omitempty"`
}

// at returns the time of the reading, or the zero time if l is nil.
func (l *LastRead) at() time.Time {
	if l == nil {
		return time.Time{}
	}
	return l.At
}

// roles returns the reading's count of roles. It returns nil if l is nil.
func (l *LastRead) roles() *model.RoleCount {
	if l == nil {
		return nil
	}
	return l.Data.Roles
}

// patches returns the reading's count of patches. It returns nil if l is nil.
func (l *LastRead) patches() *model.PatchCount {
	if l == nil {
		return nil
	}
	return l.Data.Patches
}

// RecordReading stores the state of the roles and patches that a run saw in passing, unless newer data is on record.
// It also updates the record of the installed software.
func RecordReading(tx store.Tx, run string, c model.Cluster, d model.Data) error {
	cluster := readings.Cluster{Name: c.Name, Core: c.Core}
	seen := readings.Seen{Run: run, Includes: c.Changed, Data: model.Data{Roles: d.Roles, Patches: d.Patches}}
	if err := cluster.See(tx, seen); err != nil {
		return err
	}

	return recordInventories(tx, c.Name, d, origin{at: time.Now().UTC().Round(0)})
}

// RecordMode records whether maintenance mode was "on" or "off" in a reading that began at a time.
func RecordMode(tx store.Tx, run, cluster, mode string, began time.Time) error {
	stored, err := readingsOf(tx, cluster)
	if err != nil {
		return err
	}
	return stored.See(tx, readings.Seen{Run: run, At: began, Data: model.Data{Maintenance: mode}})
}

// RecordFailure records that a command such as `status` failed to read a cluster, so that its stored result no longer counts as current.
// run is "" for alsbot's periodic checks.
func RecordFailure(tx store.Tx, run, cluster, command string, began time.Time) error {
	stored, err := readingsOf(tx, cluster)
	if err != nil {
		return err
	}
	return stored.Fail(tx, command, readings.Event{Run: run, At: began})
}

// readingsOf returns the readings of the machines that have a cluster's name now.
func readingsOf(tx store.Tx, cluster string) (readings.Cluster, error) {
	core, err := runs.Core(tx, cluster)
	return readings.Cluster{Name: cluster, Core: core}, err
}

// AddReadings loads what alsbot last saw of the cluster: its roles, its patches, the operating system's updates, and maintenance mode.
func (c *Cluster) AddReadings(tx store.Tx) (err error) {
	if c.machines, err = machinestore.States(tx, c.Name); err != nil {
		return err
	}
	return c.addReadings(tx)
}

// addReadings is AddReadings for a cluster that has the states of its machines.
func (c *Cluster) addReadings(tx store.Tx) error {
	now := time.Now()
	cluster, err := readingsOf(tx, c.Name)
	if err != nil {
		return err
	}

	stored := map[model.Subject]readings.Reading{}
	for _, subject := range []model.Subject{model.SubjectRoles, model.SubjectPatches, readings.Mode, readings.OS} {
		if stored[subject], err = cluster.Get(tx, subject); err != nil {
			return err
		}
	}

	c.Roles = shownReading(stored[model.SubjectRoles], now)
	c.Patches = shownReading(stored[model.SubjectPatches], now)
	c.Mode = shownReading(stored[readings.Mode], now)
	c.OS = osReading(c.machines, c.Hosts, stored[readings.OS].Failed(now), now)
	c.SourcePackages = waitingSources(c.machines, c.Hosts)
	c.noteHosts(c.machines)
	c.noteLaterFailure(c.machines, now)
	return c.noteRunningChange(tx)
}

// noteLaterFailure marks the stored result "no host is down" as out of date, if a host failed a health check after that result.
func (c *Cluster) noteLaterFailure(machines machine.Cluster, now time.Time) {
	count := c.Roles.roles()
	if count == nil || count.Down != 0 {
		return
	}

	for _, host := range c.Hosts {
		if machine.IsNewer(machines[host].FailedCheck, c.Roles.At, now) {
			c.Roles.Unhealthy = host
			return
		}
	}
}

// noteHosts adds the facts about single hosts: their releases, their web sites, when they were patched, and which one runs alsbot.
func (c *Cluster) noteHosts(machines machine.Cluster) {
	facts := &c.stored
	facts.SupportEnds = map[string]problem.Release{}
	facts.Patched = map[string]time.Time{}
	facts.Sites = map[string]baseline.Sites{}
	facts.Unchecked = newHosts(machines, c.Hosts)

	for _, host := range c.Hosts {
		state := machines[host]
		facts.SupportEnds[host] = problem.Release{Name: state.Updates.Release, End: state.Updates.SupportEnd}
		facts.Patched[host] = state.Patched
		facts.Sites[host] = state.Services.Sites
		if ownhost.Has(state.Services.Boots.ID) || ownhost.Has(state.Reboot.BootID) {
			facts.OwnHost = host
		}
	}
}

// shownReading converts stored data about a cluster, such as the last result of `status`, to the form that screens get.
// It returns nil for data that is too old, or dated in the future.
func shownReading(r readings.Reading, now time.Time) *LastRead {
	if now.Sub(r.At) > readings.MaxAge || !machine.IsPlausible(r.At, now) {
		return nil
	}
	failed := r.Failed(now)
	return &LastRead{Run: r.Run, At: r.At, Summary: r.Summary, Data: r.Data, Since: r.OutdatedBy(), Failed: failed.Run, FailedAt: failed.At}
}

// osReading joins the stored lists of waiting updates of a cluster's present machines, however old they are.
// It returns nil if no machine was read. The result has the time of the newest list, and its Data has the time of the oldest.
// hosts is empty for ALS. failed is the last failed attempt to read the updates, if any.
func osReading(machines machine.Cluster, hosts []string, failed readings.Event, now time.Time) *LastRead {
	alsNodes := machines[model.Core].Nodes
	areNodesUnknown := len(hosts) == 0 && len(alsNodes.Names) == 0
	data := &model.OSReading{Partial: areNodesUnknown}
	joined := &LastRead{Data: model.Data{OS: data}, Failed: failed.Run, FailedAt: failed.At}

	for _, node := range machines.Present(hosts) {
		state := machines[node]
		readAt := state.Updates.At
		if readAt.IsZero() || !machine.IsPlausible(readAt, now) {
			data.Partial = true
			continue
		}

		if node == model.Core && len(hosts) == 0 { // Show the core of ALS under the name that the list of nodes has for it.
			node = cmp.Or(alsNodes.Core, node)
		}
		data.Nodes = append(data.Nodes, readings.NodeOf(node, state))

		if data.At.IsZero() || readAt.Before(data.At) {
			data.At = readAt
		}
		if readAt.After(joined.At) {
			joined.At = readAt
			joined.Run = state.Updates.Run
		}
		// Both fields name a run that changed a machine after its updates were read.
		joined.Since = cmp.Or(joined.Since, state.Updates.OutdatedBy)
	}

	if len(data.Nodes) == 0 {
		return nil
	}
	return joined
}

// noteRunningChange marks the stored data that a run in progress is changing as outdated, however new it is. For example,
// the list of patches doesn't count during an installation. It also records whether that run is backing the cluster up.
func (c *Cluster) noteRunningChange(tx store.Tx) error {
	const exceptNoRun = ""
	id, err := runs.Holder(tx, c.Name, exceptNoRun)
	if id == "" || err != nil {
		return err
	}

	r, _, err := runs.Get(tx, id)
	if err != nil {
		return err
	}
	if r.State != runs.Running {
		return nil
	}

	if ops.TakesBackup(r.Request) || slices.Contains(c.BackupProcedures, r.Request.Operation) {
		c.BackingUp = id
	}

	outdateIf := func(reading *LastRead, isChanged bool) {
		if reading != nil && isChanged {
			reading.Since = id
		}
	}
	switchesMode := func(record runs.StepRecord) bool { return record.Sent && readings.ChangesMode(r.Effect, record.Step) }

	outdateIf(c.Roles, slices.Contains(runs.Changes(r), model.SubjectRoles))
	outdateIf(c.Patches, slices.Contains(runs.Changes(r), model.SubjectPatches))
	outdateIf(c.OS, readings.ChangesOS(r.Effect, r.Request.Operation))
	outdateIf(c.Mode, slices.ContainsFunc(r.Steps, switchesMode))
	return nil
}

// newHosts returns the hosts that joined the config since the last check: alsbot knows neither their services nor their updates.
// If it knows the services of no host at all, none counts as new.
func newHosts(machines machine.Cluster, hosts []string) (unread []string) {
	hasServices := func(host string) bool { return machines[host].Services.CountsServices }
	if !slices.ContainsFunc(hosts, hasServices) {
		return nil
	}

	for _, host := range hosts {
		if !hasServices(host) && machines[host].Updates.At.IsZero() {
			unread = append(unread, host)
		}
	}
	return unread
}
