package hostbackup

import (
	"cmp"
	"slices"
	"strings"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/nodescript"
)

// This file has the steps that unpack a snapshot. Each takes the place of a step that unpacks an archive, and leaves the same files.
// None needs the receipt.

var (
	resticUnpackScript  = nodescript.Load("backup/restic/unpack.sh")
	resticFileScript    = nodescript.Load("backup/restic/file.sh")
	resticMissingScript = nodescript.Load("backup/restic/missing.sh")
)

// searchForgotten is the state that a step of a search prints if the repository lacks its snapshot.
const searchForgotten = "forgotten"

// fromSnapshot returns a step that runs a script with the keys of a backup's repository.
func (hr hostRun) fromSnapshot(id model.StepID, script nodescript.Script, a backups.Archive, args ...string) model.Step {
	return repositoryOf(a).open(hr.step(id, script, source.Part{}, args...))
}

// searchSnapshot is the step of a search for a snapshot.
func (hr hostRun) searchSnapshot(a backups.Archive, label, file, onLink string) model.Step {
	listed := nearest(savedPaths(a), file)
	rest := strings.TrimPrefix(file[len(listed):], "/")
	top := listed
	for _, p := range a.Source.Layout.Places {
		if p.Link == listed {
			top = p.Path
		}
	}
	return hr.fromSnapshot(archives.SearchID(a.Run, label), resticFileScript, a, a.Run, archives.SnapshotOf(a).ID, listed, top, rest,
		spellings(rest), onLink).Tolerated()
}

// unpackPlaces returns the step that unpacks some places of a snapshot into a private directory, without some paths below them and
// without the contents of some directories.
func (hr hostRun) unpackPlaces(id model.StepID, a backups.Archive, stage string, places, without, emptied []string) model.Step {
	args := []string{archives.SnapshotOf(a).ID, stage}
	for _, name := range places {
		args = append(args, source.Literal(name))
	}

	for _, name := range without {
		args = append(args, "!"+source.Literal(name))
	}

	for _, name := range emptied {
		args = append(args, "!"+source.Literal(name)+"/*")
	}

	return hr.fromSnapshot(id, resticMissingScript, a, args...).Tolerated()
}

// probesOfRepository returns the probe for the repository of some backups of one host, if any of them has a snapshot.
func probesOfRepository(c model.Cluster, from string, all ...backups.Archive) []model.Step {
	if i := slices.IndexFunc(all, archives.HasSnapshot); i >= 0 {
		return []model.Step{repositoryOf(all[i]).probe(c, from)}
	}
	return nil
}

// warnOfSnapshot says what a restore from a snapshot may get wrong. isNewHost is true unless the host still has its users.
// A restore that puts files in place compares their users with the host's, if the backup has recorded them.
func warnOfSnapshot(p *model.Plan, a backups.Archive, isNewHost, isInPlace bool) {
	s := cmp.Or(archives.SnapshotOf(a), &source.Snapshot{})
	if s.State == source.Flawed {
		p.Findings.Warn("The repository "+s.Repository+" is damaged, so the restore may fail", model.Advice{})
	}

	if s.ID == "" || !isNewHost || a.Source.Kind == source.Compose { // A container knows its users by number.
		return
	}
	if isCompared := isInPlace && len(a.Source.Layout.Users) > 0; !isCompared {
		warnOnce(p, "restic restores owners by their numbers, which may be other users on a new host",
			model.Advise("Check the owners afterwards, and correct them with chown."), "owners")
	}
}

// isInPlace names the last argument of warnOfSnapshot.
const isInPlace = true
