package config

import (
	"cmp"
	"slices"
)

// Load turns a schedule that names a group into one schedule for each cluster of the group. These members share their name, and
// each has its own records in the store. The daily report on a group stays one schedule.

// IsMember reports whether the schedule is one cluster's part of a schedule on a group.
func (s Schedule) IsMember() bool { return s.Group != "" && s.Cluster != "" }

// TakesOneAtATime reports whether each cluster of the schedule's group waits for the clusters before it.
func (s Schedule) TakesOneAtATime() bool { return s.OneAtATime != nil && *s.OneAtATime }

// Key returns the name under which the store keeps the schedule. People can type it too: a member's key is `nightly @prod-eu`.
func (s Schedule) Key() string {
	if s.IsMember() {
		return s.Name + " @" + s.Cluster
	}
	return s.Name
}

// Expand returns the schedules that one entry of the config stands for. A schedule on a group becomes one schedule for each cluster
// of the group, unless it makes the daily report. Any other schedule is returned as it is.
func (c *Config) Expand(s Schedule) (expanded []Schedule) {
	members, isGroup := c.Group(s.Cluster)
	if !isGroup || len(members) == 0 {
		return []Schedule{s}
	}

	if s.Daily() {
		s.Group = s.Cluster
		s.Cluster = ""
		s.Timezone = cmp.Or(s.Timezone, members[0].Zone, "UTC")
		if s.Group == GroupAll { // A report without a cluster or a group already covers all clusters.
			s.Group = ""
		}
		return []Schedule{s}
	}

	for _, cluster := range members {
		zone := cluster.Zone
		if s.TakesOneAtATime() { // The clusters run one after the other, so they need the same scheduled time.
			zone = members[0].Zone
		}

		member := s
		member.Cluster = cluster.Name
		member.Group = s.Cluster
		member.Timezone = cmp.Or(s.Timezone, zone, "UTC")
		if !c.leftOut[member.Key()] { // A check of the config may have removed this member, with LeaveOut.
			expanded = append(expanded, member)
		}
	}

	return expanded
}

// LeaveOut removes one cluster from a schedule on a group, with a warning. It is for the checks that Load calls.
func (c *Config) LeaveOut(member Schedule, why string) {
	if c.leftOut == nil {
		c.leftOut = map[string]bool{}
	}
	c.leftOut[member.Key()] = true
	c.warnf("schedule %s leaves out @%s, %s", member.Name, member.Cluster, why)
}

// SchedulesAsWritten returns one schedule for each entry of the config. Load split each schedule on a group into one for each cluster,
// its members, and this merges them again. Timezone is empty if the members of a schedule have different zones.
func (c *Config) SchedulesAsWritten() (entries []Schedule) {
	for _, s := range c.Schedules {
		last := len(entries) - 1
		continuesLastEntry := s.IsMember() && last >= 0 && entries[last].Name == s.Name
		if continuesLastEntry {
			if entries[last].Timezone != s.Timezone {
				entries[last].Timezone = ""
			}
			continue
		}

		s.Cluster = cmp.Or(s.Group, s.Cluster)
		s.Group = ""
		entries = append(entries, s)
	}

	return entries
}

// ScheduleOn returns the position in Schedules of the schedule with a name, or -1 if there is none. A schedule on a group of clusters has
// one entry (a member) for each cluster, and ScheduleOn then returns that of the given cluster.
func (c *Config) ScheduleOn(name, cluster string) int {
	i := c.ScheduleIndex(name)
	if i < 0 || !c.Schedules[i].IsMember() {
		return i
	}

	for ; i < len(c.Schedules) && c.Schedules[i].Name == name; i++ { // Expand keeps the members of a schedule together.
		if c.Schedules[i].Cluster == cluster {
			return i
		}
	}
	return -1
}

// ScheduleKey returns the key under which a run of the named schedule on a cluster is recorded. That is the name alone, or a text such as
// "nightly @prod-eu" if the schedule covers a group or now names another cluster.
// So a run never counts for another cluster, even if the config has changed since the run was requested.
func (c *Config) ScheduleKey(name, cluster string) string {
	i := c.ScheduleIndex(name)
	if i < 0 || cluster == "" {
		return name
	}

	if s := &c.Schedules[i]; s.IsMember() || s.Cluster != cluster {
		return name + " @" + cluster
	}
	return name
}

// ClustersOf returns the clusters that a schedule is about. The single name "" stands for all clusters.
func (c *Config) ClustersOf(s Schedule) (names []string) {
	members, isGroup := c.Group(cmp.Or(s.Cluster, s.Group))
	if !isGroup {
		return []string{s.Cluster}
	}
	for _, member := range members {
		names = append(names, member.Name)
	}
	return names
}

// ScheduleWithin reports whether every cluster that a schedule is about meets a condition.
func (c *Config) ScheduleWithin(s Schedule, condition func(cluster string) bool) bool {
	for _, name := range c.ClustersOf(s) {
		if !condition(name) {
			return false
		}
	}
	return true
}

// ScheduleCovers reports whether a schedule is about a cluster. A schedule without a cluster or a group is about every cluster.
func (c *Config) ScheduleCovers(s Schedule, cluster string) bool {
	return slices.ContainsFunc(c.ClustersOf(s), func(name string) bool { return name == "" || name == cluster })
}
