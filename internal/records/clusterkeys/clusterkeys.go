// Package clusterkeys names the buckets whose keys begin with a cluster's name. That name is the whole key, or is followed by a
// slash or by the suffix of a second queue. A bucket that gets its name here moves with a renamed cluster.
package clusterkeys

import "slices"

// The names of the buckets. They are stored, and never change.
var (
	Alerts         = declare("alerts")
	BackupFacts    = declare("backups.facts")
	Backups        = declare("backups")
	BackupsCurrent = declare("backups.current")
	Changed        = declare("runs.changed")
	ClusterItems   = declare("clusters.items")
	Contacts       = declare("contacts")
	CopyLocations  = declare("copies.locations")
	Cores          = declare("cores")
	CoresHosts     = declare("cores.hosts")
	DailyMet       = declare("daily.met")
	Durations      = declare("durations")
	Freezes        = declare("freezes")
	Inventories    = declare("inventories")
	MachineNames   = declare("machines.names")
	MachineStays   = declare("machines.stays")
	MaintenanceOff = declare("maintenance.off")
	Mutes          = declare("mutes")
	Nights         = declare("runs.nights")
	OwnersWaiting  = declare("owners.waiting")
	Problems       = declare("problems")
	Promises       = declare("daily.promises")
	Queues         = declare("line")
	Readings       = declare("readings")
	Running        = declare("running")
	RunsByCluster  = declare("runs.cluster")
	CheckResults   = declare("sightings")
	Surveys        = declare("surveys")
	Unreviewed     = declare("unreviewed")
	Watches        = declare("watches")

	// Only earlier releases wrote these buckets.
	_ = declare("alerts.copies")
	_ = declare("daily.history")
)

// declared contains the names that were passed to declare.
var declared []string

// declare adds the name of a bucket to the list that Buckets returns, and returns the name.
func declare(bucket string) string {
	declared = append(declared, bucket)
	return bucket
}

// Buckets returns the names of all these buckets.
func Buckets() []string { return slices.Clone(declared) }
