package change

import (
	"path"
	"regexp"
	"slices"
	"strconv"

	"alsbot/app/setup/yamledit"
	"alsbot/internal/backup/capacity"
	"alsbot/internal/config"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/coverage"
	"alsbot/internal/model/source"
	"alsbot/internal/ops/configured"
	"alsbot/internal/text/prose"
)

// This file chooses backup.directory and backup.keep_on_host, so that retention fits on the hosts that get their first backup.

// dumpRatio is the estimate of how many times smaller a dump is than the files of its database server.
const dumpRatio = 10

// fitDisks makes sure that the backups fit on the disks of the hosts that get their first backup. For their clusters, it may choose another
// backup.directory, or limit with backup.keep_on_host how many backups stay on a host. Hosts whose disks setup hasn't measured don't count.
func (e *editor) fitDisks() error {
	for _, cl := range e.backedUpClusters() {
		hadSources := e.hadBackups(cl)
		var hosts []config.Host
		for _, h := range cl.Hosts {
			server, isRequested := e.requestedServer(cl, h)
			if !isRequested || len(server.Scale.Disks) == 0 {
				continue
			}
			if !hadSources || e.isNew(h.Name) {
				hosts = append(hosts, h)
			}
		}
		if len(hosts) == 0 || !configured.HaveSources(cl) {
			continue
		}

		// A cluster that has backups keeps its directory, because retention doesn't follow the backups to another one.
		isDirectorySet := e.doc.Get(e.pathOf(cl, "backup", "directory")) != nil || e.hasDefault("backup", "directory")
		directories := []string{cl.Backup.Directory}
		if !hadSources && !isDirectorySet {
			directories = prose.Unique(append(directories, e.otherDirectories(cl, hosts)...))
		}
		e.fitCluster(cl, hosts, directories)
	}

	return nil
}

// otherDirectories returns a possible directory for backups, such as /data/alsbot-backups, on each suitable disk of some hosts. It skips
// the disk of the cluster's present directory, and a directory that would lie among the files of a database server.
func (e *editor) otherDirectories(cl config.Cluster, hosts []config.Host) (directories []string) {
	for _, h := range hosts {
		server := e.servers[h.Name]
		presentDisk := server.Scale.DiskOf(cl.Backup.Directory)
		for _, disk := range server.Scale.Disks {
			// IsOpen is true if the disk is writable, and the login user can enter it.
			if !disk.IsOpen || disk == presentDisk {
				continue
			}

			dir := path.Join(disk.Mount, "alsbot-backups")
			isInsideDatabase := slices.ContainsFunc(server.Data.Live, func(live string) bool { return source.IsWithin(dir, live) })
			if !isInsideDatabase && plainDirectory.MatchString(dir) {
				directories = append(directories, dir)
			}
		}
	}
	return directories
}

// fitCluster chooses one of the directories for a cluster's backups, and lowers keep_on_host if retention doesn't fit on the given hosts.
// It changes as little as it can. The first directory is the present one.
func (e *editor) fitCluster(cl config.Cluster, hosts []config.Host, directories []string) {
	terms := configured.Terms(e.Config, cl)
	sizes := map[string]int64{}
	for _, h := range hosts {
		sizes[h.Name] = sizeOfNight(e.servers[h.Name], terms[h.Name])
	}

	// Each option describes one directory: the space that it has on each host, and the size of one night's backups there.
	var options [][]capacity.Disk
	for _, dir := range directories {
		var disks []capacity.Disk
		for _, h := range hosts {
			disks = append(disks, capacity.Disk{Name: h.Name, UsableSpace: e.servers[h.Name].Scale.DiskOf(dir).UsableSpace,
				Series: []capacity.Series{{Size: sizes[h.Name], IsRehearsed: true}}})
		}
		options = append(options, disks)
	}

	hasCopies := len(cl.Backup.Fetch) > 0
	chosen, keepOnHost := capacity.Choose(backups.Keep(cl.Backup.Keep), hasCopies, options)
	if chosen > 0 {
		e.doc.Set(e.pathOf(cl, "backup", "directory"), yamledit.Scalar(directories[chosen]))
		e.Notes = append(e.Notes, "The backups of @"+cl.Name+" go to "+directories[chosen]+", because "+directories[0]+" has too little room.")
	}

	mayLimit := hasCopies && cl.Backup.KeepOnHost == nil
	// keepOnHost is 0 if the hosts can keep all backups.
	if keepOnHost > 0 && mayLimit {
		e.doc.Set(e.pathOf(cl, "backup", "keep_on_host"), strconv.Itoa(keepOnHost))
		e.Notes = append(e.Notes, "The hosts of @"+cl.Name+" keep only "+prose.Count(keepOnHost, "backup")+" of each thing, "+
			"because more wouldn't fit. The older ones stay as copies.")
	}
}

// sizeOfNight estimates the bytes of one night's dumps and archives of a host. It counts files at their full size, because some, such as
// photos, don't compress.
func sizeOfNight(server Server, terms coverage.Terms) (total int64) {
	// Live contains the data directories of database servers, whose dumps are much smaller.
	for _, dataDir := range server.Data.Live {
		total += server.Scale.Sizes[dataDir] / dumpRatio
	}

	var archived []source.Source
	for _, s := range terms.Sources {
		if !s.Incremental {
			archived = append(archived, s)
		}
	}
	return total + sizeOfFiles(server, terms, archived)
}

// sizeOfFiles returns the bytes of the files that some entries of backup.sources back up on a host. terms contains all entries of the host.
// The paths that restic backs up (the incremental entries) don't count, unless one of the given entries is incremental itself.
func sizeOfFiles(server Server, terms coverage.Terms, sources []source.Source) (total int64) {
	var inRestic []string
	measuresRestic := slices.ContainsFunc(sources, func(s source.Source) bool { return s.Incremental })
	for _, s := range terms.Sources {
		if s.Incremental && !measuresRestic {
			inRestic = append(inRestic, s.Scope().Paths...)
		}
	}

	var paths []string
	terms.Sources = sources
	for _, item := range coverage.Archived(server.Data, terms) {
		paths = append(paths, item.Path)
	}
	for _, s := range sources {
		paths = append(paths, s.Scope().Paths...)
	}

	for _, name := range prose.Unique(paths) {
		if !slices.Contains(inRestic, name) {
			total += server.Scale.Sizes[name]
		}
	}

	return total
}

// plainDirectory matches the paths that are valid for backup.directory.
var plainDirectory = regexp.MustCompile(`^[\w./+@=-]+$`)
