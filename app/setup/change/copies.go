package change

import (
	"cmp"
	"slices"
	"strings"

	"alsbot/app/setup/firstconfig"
	"alsbot/app/setup/yamledit"
	"alsbot/internal/config"
	"alsbot/internal/model/coverage"
	"alsbot/internal/model/source"
	"alsbot/internal/ops/configured"
)

// This file says where copies and snapshots go.

// firstCopyLocation returns the first location of a config's copies, or else of its snapshots. It returns "" if there is none.
func firstCopyLocation(cfg *config.Config) string {
	for _, cl := range cfg.Clusters {
		if len(cl.Backup.Fetch) > 0 {
			return cl.Backup.Fetch[0]
		}
	}
	return cmp.Or(cfg.Store.Snapshots.To...)
}

// clustersToCopy returns the clusters whose backups need a location for copies. These are the clusters of plain hosts that have backups or
// are getting them now, and then the ALS clusters. Scratch ALS clusters, which restore tests may wipe, are left out.
func (e *editor) clustersToCopy() []config.Cluster {
	clusters := e.backedUpClusters()
	for _, cl := range e.Config.Clusters {
		if !cl.IsHosts() && !cl.Scratch {
			clusters = append(clusters, cl)
		}
	}
	return clusters
}

// setCopies applies --copies: it makes that directory or bucket the first location for the copies of backups, and for the snapshots of
// alsbot's own database. Further locations stay. Without --copies, it only gives the present location to clusters with their first backups.
func (e *editor) setCopies() error {
	former := firstCopyLocation(e.Config)
	if e.Copies == "" {
		e.copyNewClustersTo(former)
		return nil
	}

	for _, cl := range e.clustersToCopy() {
		e.setCopyLocation(cl, e.Copies)
	}

	snapshotsPath := at("store", "snapshots", "to")
	snapshotLocations := e.Config.Store.Snapshots.To
	if len(snapshotLocations) == 0 {
		e.doc.Set(snapshotsPath, yamledit.List(e.Copies))
	} else if snapshotLocations[0] == former {
		e.setFirstLocation(snapshotsPath, snapshotLocations, e.Copies)
	}

	e.setBucket()
	if former == "" || former == e.Copies {
		return nil
	}

	// The location has moved. A schedule with `--copy host` has to say `--copy s3` after a move to a bucket, and the other way around.
	e.Notes = append(e.Notes, "The earlier copies stay in "+former+".")
	for i := range e.doc.List(at("schedules")) {
		command := e.doc.Text(at("schedules", i, "command"))
		e.setCommand(at("schedules", i), strings.Replace(command, "--copy "+copyKindOf(former), "--copy "+copyKindOf(e.Copies), 1))
	}

	if err := e.reload(); err != nil {
		return err
	}
	return e.ignoreFormerCopies(former)
}

// copyNewClustersTo sets backup.fetch, the location for copies of backups, in the clusters that get their first backups and have none yet.
// location is "" if the config keeps no copies, and then nothing changes.
func (e *editor) copyNewClustersTo(location string) {
	if location == "" {
		return
	}

	for _, cl := range e.clustersToCopy() {
		getsFirstSources := cl.IsHosts() && !configured.HaveSources(cl)
		getsFirstBackups := getsFirstSources || slices.Contains(e.addedClusters, cl.Name)
		if getsFirstBackups && len(cl.Backup.Fetch) == 0 {
			e.setCopyLocation(cl, location)
		}
	}
}

// setCopyLocation sets the first location in a cluster's backup.fetch. If the cluster inherits that key, it changes the defaults instead.
func (e *editor) setCopyLocation(cl config.Cluster, location string) {
	ownPath, defaultsPath := e.pathOf(cl, "backup", "fetch"), at("defaults", "backup", "fetch")
	switch {
	case e.doc.Get(ownPath) == nil && e.doc.Get(defaultsPath) != nil:
		e.setFirstLocation(defaultsPath, cl.Backup.Fetch, location)
	case e.doc.Get(e.pathOf(cl, "backup")) == nil:
		e.doc.Set(e.pathOf(cl, "backup"), "\nfetch: "+yamledit.Scalar(location))
	default:
		e.setFirstLocation(ownPath, cl.Backup.Fetch, location)
	}
}

// setFirstLocation replaces the single value at path, or the first element of the list there, by location. current contains the locations
// that are there now. If location is among them, nothing changes.
func (e *editor) setFirstLocation(path yamledit.Path, current []string, location string) {
	if slices.Contains(current, location) {
		return
	}

	if list, _ := e.doc.Get(path).([]any); len(list) > 0 {
		path = path.To(0)
	}
	e.doc.Set(path, yamledit.Scalar(location))
}

// copyKindOf returns the word with which --copy names a location.
func copyKindOf(location string) string {
	if _, _, isBucket := config.Bucket(location); isBucket {
		return "s3"
	}
	return "host"
}

// ignoreFormerCopies adds dir, where the copies of backups were until now, to backup.ignore for the machine that runs alsbot.
// It only does so if alsbot searches there for data, as below /srv. Otherwise the old copies would be backed up like any other data.
func (e *editor) ignoreFormerCopies(dir string) error {
	isSearched := slices.ContainsFunc(coverage.Roots, func(root string) bool { return source.IsWithin(dir, root) })
	for _, cl := range e.backedUpClusters() {
		if ownHosts := e.ownHosts(cl); isSearched && len(ownHosts) > 0 {
			return e.ignoreEntry(ownHosts[0] + ":" + dir)
		}
	}
	return nil
}

// setBucket writes the URL and the keys of the S3 storage. An empty setting is removed from the config.
func (e *editor) setBucket() {
	bucket := e.Bucket
	if bucket == nil {
		return
	}

	if bucket.Endpoint != "" {
		e.doc.Set(at("s3", "endpoint"), yamledit.Scalar(bucket.Endpoint))
	} else {
		e.doc.Delete(at("s3", "endpoint"))
	}

	if bucket.AccessKey != "" {
		e.setSecret(at("s3", "access_key"), firstconfig.OfS3Account, bucket.AccessKey)
		e.setSecret(at("s3", "secret_key"), firstconfig.OfS3, bucket.SecretKey)
	} else {
		e.doc.Delete(at("s3", "access_key"))
		e.doc.Delete(at("s3", "secret_key"))
	}

	e.deleteIfEmpty(at("s3"))
}
