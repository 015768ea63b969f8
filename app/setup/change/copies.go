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

// copiesOf returns the first location of a config's copies or snapshots, or "".
func copiesOf(cfg *config.Config) string {
	for _, cl := range cfg.Clusters {
		if len(cl.Backup.Fetch) > 0 {
			return cl.Backup.Fetch[0]
		}
	}
	return cmp.Or(cfg.Store.Snapshots.To...)
}

// copied returns the clusters that have backups, or get them.
func (e *editor) copied() []config.Cluster {
	return append(e.backedUp(), slices.DeleteFunc(slices.Clone(e.Config.Clusters), func(cl config.Cluster) bool {
		return cl.IsHosts() || cl.Scratch
	})...)
}

// setCopies replaces the first location, and leaves any further ones.
func (e *editor) setCopies() error {
	former := copiesOf(e.Config)
	place := cmp.Or(e.Copies, former)
	for _, cl := range e.copied() {
		getsBackups := slices.Contains(e.added, cl.Name) || cl.IsHosts() && !configured.HaveSources(cl)
		if place == "" || e.Copies == "" && (!getsBackups || len(cl.Backup.Fetch) > 0) {
			continue
		}

		path := e.pathOf(cl, "backup", "fetch")
		switch shared := at("defaults", "backup", "fetch"); {
		case e.doc.Get(path) == nil && e.doc.Get(shared) != nil:
			e.setFirst(shared, cl.Backup.Fetch, place)
		case e.doc.Get(e.pathOf(cl, "backup")) == nil:
			e.doc.Set(e.pathOf(cl, "backup"), "\nfetch: "+yamledit.Scalar(place))
		default:
			e.setFirst(path, cl.Backup.Fetch, place)
		}
	}

	if e.Copies == "" {
		return nil
	}

	if snapshots := at("store", "snapshots", "to"); len(e.Config.Store.Snapshots.To) == 0 {
		e.doc.Set(snapshots, yamledit.List(place))
	} else if e.Config.Store.Snapshots.To[0] == former {
		e.setFirst(snapshots, e.Config.Store.Snapshots.To, place)
	}

	e.setBucket()
	if former == "" || former == place {
		return nil
	}

	e.Notes = append(e.Notes, "The earlier copies stay in "+former+".")
	for i := range e.doc.List(at("schedules")) {
		command := e.doc.Text(at("schedules", i, "command"))
		e.setCommand(at("schedules", i), strings.Replace(command, "--copy "+kindOf(former), "--copy "+kindOf(place), 1))
	}

	return cmp.Or(e.reload(), e.ignoreFormer(former))
}

func (e *editor) setFirst(path yamledit.Path, places []string, place string) {
	if list, _ := e.doc.Get(path).([]any); len(list) > 0 {
		path = path.To(0)
	}
	if !slices.Contains(places, place) {
		e.doc.Set(path, yamledit.Scalar(place))
	}
}

// kindOf returns the word with which --copy names a location.
func kindOf(place string) string {
	if _, _, isBucket := config.Bucket(place); isBucket {
		return "s3"
	}
	return "host"
}

// ignoreFormer keeps an earlier directory of copies on one of the hosts from becoming a source.
func (e *editor) ignoreFormer(dir string) error {
	isSearched := slices.ContainsFunc(coverage.Roots, func(root string) bool { return source.IsWithin(dir, root) })
	for _, cl := range e.backedUp() {
		if own := e.ownHosts(cl); isSearched && len(own) > 0 {
			return e.ignoreEntry(own[0] + ":" + dir)
		}
	}
	return nil
}

func (e *editor) setBucket() {
	b := e.Bucket
	if b == nil {
		return
	}

	if b.Endpoint != "" {
		e.doc.Set(at("s3", "endpoint"), yamledit.Scalar(b.Endpoint))
	} else {
		e.doc.Delete(at("s3", "endpoint"))
	}

	if b.AccessKey != "" {
		e.secret(at("s3", "access_key"), firstconfig.OfS3Account, b.AccessKey)
		e.secret(at("s3", "secret_key"), firstconfig.OfS3, b.SecretKey)
	} else {
		e.doc.Delete(at("s3", "access_key"))
		e.doc.Delete(at("s3", "secret_key"))
	}

	e.deleteIfEmpty(at("s3"))
}
