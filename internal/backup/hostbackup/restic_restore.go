package hostbackup

import (
	"slices"
	"strings"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/nodescript"
)

// This file contains the steps that unpack a snapshot. Each takes the place of a step that unpacks an archive, and leaves the same files.
// None of them needs the receipt, which is the small file that alsbot keeps for a snapshot.

var (
	resticUnpackScript  = nodescript.Load("backup/restic/unpack.sh")
	resticFileScript    = nodescript.Load("backup/restic/file.sh")
	resticMissingScript = nodescript.Load("backup/restic/missing.sh")
)

// searchForgotten is the state that a step of a search prints if the repository lacks its snapshot.
const searchForgotten = "forgotten"

// fromSnapshot returns a step that runs a script with the keys of a backup's repository.
func (hr hostRun) fromSnapshot(id model.StepID, script nodescript.Script, a backups.Archive, args ...string) model.Step {
	return repositoryOf(a).withKeys(hr.step(id, script, source.Part{}, args...))
}

// searchSnapshot returns the step that searches a backup's snapshot for a file. onLink is the state that the script prints if a link is
// in the way.
func (hr hostRun) searchSnapshot(a backups.Archive, label, file, onLink string) model.Step {
	savedPath := nearestEnclosing(savedPaths(a), file)
	relative := strings.TrimPrefix(file[len(savedPath):], "/")

	// If the configured path was a link, the snapshot contains the files under the path that it led to.
	realPath := savedPath
	for _, place := range a.Source.Layout.Places {
		if place.Link == savedPath {
			realPath = place.Path
		}
	}

	args := []string{a.Run, archives.SnapshotOf(a).ID, savedPath, realPath, relative, spellings(relative), onLink}
	return hr.fromSnapshot(archives.SearchID(a.Run, label), resticFileScript, a, args...).Tolerated()
}

// unpackPlaces returns the step that unpacks the paths in places from a restic snapshot into the private directory stage.
// It leaves out the paths in without, and the contents of the directories in emptied.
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
func probesOfRepository(c model.Cluster, from string, candidates ...backups.Archive) []model.Step {
	if i := slices.IndexFunc(candidates, archives.HasSnapshot); i >= 0 {
		return []model.Step{repositoryOf(candidates[i]).probe(c, from)}
	}
	return nil
}

// warnOfSnapshot adds warnings about what a restore from a snapshot may get wrong. It adds none for a backup that is a file.
// isNewHost is true if the host may have other user IDs than at the time of the backup. isInPlace is true if the restore puts the files
// at their live paths. Such a restore compares their owners with the host's users by itself, if the backup recorded them.
func warnOfSnapshot(p *model.Plan, a backups.Archive, isNewHost, isInPlace bool) {
	snapshot := archives.SnapshotOf(a)
	if snapshot == nil {
		return
	}
	if snapshot.State == source.Flawed {
		p.Findings.Warn("The repository "+snapshot.Repository+" is damaged, so the restore may fail", model.Advice{})
	}

	if !isNewHost || a.Source.Kind == source.Compose { // A container knows its users by number.
		return
	}
	comparesOwners := isInPlace && len(a.Source.Layout.Users) > 0
	if !comparesOwners {
		warnOnce(p, "restic restores owners by their numbers, which may be other users on a new host",
			model.Advise("Check the owners afterwards, and correct them with chown."), "owners")
	}
}

// isInPlace names the last argument of warnOfSnapshot.
const isInPlace = true
