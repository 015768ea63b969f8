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

// dumpRatio is how many times smaller than its server's files a dump is taken to be.
const dumpRatio = 10

func (e *editor) fitDisks() error {
	for _, cl := range e.backedUp() {
		hadSources := false
		if e.Old != nil {
			old, _ := e.Old.Cluster(cl.Name)
			hadSources = configured.HaveSources(old)
		}

		hosts := slices.DeleteFunc(slices.Clone(cl.Hosts), func(h config.Host) bool {
			s, isRequested := e.requestedServer(cl, h)
			return !isRequested || hadSources && !e.isNew(h.Name) || len(s.Scale.Disks) == 0
		})

		if len(hosts) > 0 && configured.HaveSources(cl) {
			isSet := e.doc.Get(e.pathOf(cl, "backup", "directory")) != nil || e.doc.Get(at("defaults", "backup", "directory")) != nil
			e.fit(cl, hosts, !hadSources && !isSet)
		}
	}

	return nil
}

// fit changes as little as it can. A cluster that has backups keeps its directory, because retention doesn't follow them to another.
func (e *editor) fit(cl config.Cluster, hosts []config.Host, mayMove bool) {
	terms := configured.Terms(e.Config, cl)
	directories := []string{cl.Backup.Directory}
	sizes := map[string]int64{}
	for _, h := range hosts {
		s := e.servers[h.Name]
		sizes[h.Name] = sizeOfNight(s, terms[h.Name])
		for _, d := range s.Scale.Disks {
			dir := path.Join(d.Mount, "alsbot-backups")
			isOfServer := slices.ContainsFunc(s.Data.Live, func(live string) bool { return source.IsWithin(dir, live) })
			if mayMove && d.IsOpen && !isOfServer && d != s.Scale.DiskOf(cl.Backup.Directory) && plainDirectory.MatchString(dir) {
				directories = prose.Unique(append(directories, dir))
			}
		}
	}

	var options [][]capacity.Disk
	for _, dir := range directories {
		var disks []capacity.Disk
		for _, h := range hosts {
			disks = append(disks, capacity.Disk{Name: h.Name, UsableSpace: e.servers[h.Name].Scale.DiskOf(dir).UsableSpace,
				Series: []capacity.Series{{Size: sizes[h.Name], IsRehearsed: true}}})
		}
		options = append(options, disks)
	}

	chosen, onHost := capacity.Choose(backups.Keep(cl.Backup.Keep), len(cl.Backup.Fetch) > 0, options)
	if chosen > 0 {
		e.doc.Set(e.pathOf(cl, "backup", "directory"), yamledit.Scalar(directories[chosen]))
		e.Notes = append(e.Notes, "The backups of @"+cl.Name+" go to "+directories[chosen]+", because "+directories[0]+" has too little room.")
	}

	if onHost > 0 && cl.Backup.KeepOnHost == nil && len(cl.Backup.Fetch) > 0 {
		e.doc.Set(e.pathOf(cl, "backup", "keep_on_host"), strconv.Itoa(onHost))
		e.Notes = append(e.Notes, "The hosts of @"+cl.Name+" keep only "+prose.Count(onHost, "backup")+" of each thing, "+
			"because more wouldn't fit. The older ones stay as copies.")
	}
}

// sizeOfNight estimates the bytes of one night's backups of a host. It takes files as they are, because photos don't compress.
func sizeOfNight(s Server, t coverage.Terms) (total int64) {
	for _, live := range s.Data.Live {
		total += s.Scale.Sizes[live] / dumpRatio
	}
	return total + sizeOfFiles(s, t, slices.DeleteFunc(slices.Clone(t.Sources), func(one source.Source) bool { return one.Incremental }))
}

// sizeOfFiles returns the bytes of the files that some of a host's sources have, without those that they leave to restic.
func sizeOfFiles(s Server, t coverage.Terms, sources []source.Source) (total int64) {
	var paths, inRestic []string
	for _, one := range t.Sources {
		if one.Incremental && !slices.ContainsFunc(sources, func(own source.Source) bool { return own.Incremental }) {
			inRestic = append(inRestic, one.Scope().Paths...)
		}
	}

	t.Sources = sources
	for _, item := range coverage.Archived(s.Data, t) {
		paths = append(paths, item.Path)
	}

	for _, one := range sources {
		paths = append(paths, one.Scope().Paths...)
	}

	for _, name := range prose.Unique(paths) {
		if !slices.Contains(inRestic, name) {
			total += s.Scale.Sizes[name]
		}
	}

	return total
}

// plainDirectory matches the paths that backup.directory takes.
var plainDirectory = regexp.MustCompile(`^[\w./+@=-]+$`)
