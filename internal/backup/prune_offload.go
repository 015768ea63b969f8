package backup

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// To offload a file is to remove it from its node because of backup.keep_on_host. Each file has a step for each location, which reads
// the copy there in full, and then the step that removes the file. The worker sends that last step only if HasCopies allows it.

const (
	offloadKey      = "offload:"
	findingUncopied = "uncopied"
	stateArchived   = "archived" // The copy is in archive storage, such as Glacier.
	stateSealed     = "sealed"   // alsbot has no key for the copy.
)

// offloadBatch returns the batch that contains only this archive, with the ID of the step that offloads it.
func offloadBatch(a backups.Archive) archives.Batch {
	id := model.StepID{Key: offloadKey + a.Run, Label: "remove backup " + a.Run + " if its copies are intact"}
	return archives.Batch{Node: a.Node, ID: id, Archives: []backups.Archive{a}}
}

// copyReadingID returns the ID of the step that reads a backup's copy in a location.
func copyReadingID(a backups.Archive, location string) model.StepID {
	return model.StepID{Key: "copy:" + a.Run + ":" + model.DigestOf(location)[:12], Label: "read a copy of backup " + a.Run}
}

// Offloads returns the ID of the backup whose file a step offloads, if it is such a step.
func Offloads(s model.Step) (id string, ok bool) { return strings.CutPrefix(s.Key, offloadKey) }

// HasCopies reports whether a run read an intact copy of a backup in each of the locations. It reports false if there are no locations.
func HasCopies(a backups.Archive, locations []string, rs model.Results) bool {
	for _, location := range locations {
		if state, _ := copyState(a, location, rs); state != backups.Sound {
			return false
		}
	}
	return len(locations) > 0
}

// copyState returns what a prune found when it read a backup's copy in a directory or bucket: a state, and words such as "is damaged".
// The words don't name the file, so that a lasting cause is described in the same way every night.
// The state is "" if the copy wasn't read to its end.
func copyState(archive backups.Archive, location string, rs model.Results) (state, why string) {
	result, ran := rs.Of(copyReadingID(archive, location), model.Here)
	if !ran || !result.OK() {
		return "", "wasn't read to its end"
	}

	seen := model.KeyValues(result.Output)
	state, _ = archives.ReadOutcome(archive, "", seen)
	if state != archives.StateUnreachable {
		return state, "is " + state
	}

	if seen["archived"] != "" {
		return stateArchived, "is in archive storage"
	}
	if seen["nokey"] != "" {
		return stateSealed, "is encrypted, and alsbot lacks the key"
	}

	archiveCopy, _ := archives.CopyIn(archive, location)
	hideName := strings.NewReplacer(archiveCopy.Place, "the copy", path.Base(archiveCopy.Place), "the copy")
	unnamed := hideName.Replace(seen["why"])
	return state, "can't be read: " + printed.Printable(unnamed, 300)
}

// chooseOffloads returns the archives that backup.keep_on_host removes from their node, if they have a copy on record in every location.
// It adds a warning to the plan about those that lack a copy. The newest come first, so that old archives with unreadable copies can't
// use up a run's limit.
func chooseOffloads(p *model.Plan, c model.Cluster, present []backups.Archive,
	decisions map[string]archives.PruneDecision) (chosen []backups.Archive) {
	var lackingLocations []string
	var fix model.Advice
	oldestFirst := slices.SortedFunc(slices.Values(present), backups.Older)
	for _, archive := range slices.Backward(oldestFirst) {
		if !decisions[archive.Run].Leaves {
			continue
		}

		if location, isLacking := locationWithoutCopy(c, archive); isLacking {
			lackingLocations = append(lackingLocations, location)
			fix = fix.Or(offerCopy(c, archive))
			continue
		}
		chosen = append(chosen, archive)
	}

	if len(lackingLocations) > 0 {
		p.Findings.Add(model.Finding{Level: model.Warn, Key: findingUncopied, Volatile: true, Fix: fix,
			Text: "Old backups stay on their nodes, because they have no copy in " + prose.UpToThree(prose.Unique(lackingLocations))})
	}
	return chosen
}

// locationWithoutCopy returns the first configured location in which an archive has no copy on record, if there is such a location.
func locationWithoutCopy(c model.Cluster, archive backups.Archive) (dir string, found bool) {
	for _, location := range c.CopyTo {
		if _, hasCopy := archives.CopyIn(archive, location.Dir); !hasCopy {
			return location.Dir, true
		}
	}
	return "", false
}

// countWithinReadLimit returns how many of the files one prune may remove from their nodes. Before it removes a file, the prune reads
// its copy in each of the locations. The cluster's other runs wait meanwhile, so the bytes are limited. The first file is always allowed.
func countWithinReadLimit(files []backups.Archive, locations int) int {
	const maxBytes = 8 << 30
	var bytes int64
	for i, file := range files {
		bytes += file.Size * int64(locations)
		if bytes > maxBytes {
			return max(i, 1)
		}
	}
	return len(files)
}

func offerCopy(c model.Cluster, a backups.Archive) model.Advice {
	return model.OfferTo("make the copy now", c.Command("backups", "fetch", a.Run))
}

// offloadSteps returns the steps that remove a backup's file from its node while its copies stay. One step reads each copy in full, and
// the last one removes the file. kept contains the other backups of the same data that stay on the node.
func offloadSteps(c model.Cluster, archive backups.Archive, kept []backups.Archive) (steps []model.Step) {
	for _, location := range c.CopyTo {
		archiveCopy, _ := archives.CopyIn(archive, location.Dir)
		read := copyReadingID(archive, location.Dir).Probe(model.Here, []string{"read", archiveCopy.Place})
		read = read.Tolerated().WithLimit(model.ReadLimit)
		read.Copy = &archiveCopy
		steps = append(steps, read)
	}
	return append(steps, pruneStep(c, offloadBatch(archive), kept))
}

// removalsOf finds out which step of a finished prune was to remove which files, and returns a batch for each such step.
// A file whose copies are to stay (an offload) has a step of its own, which is skipped unless those copies are intact.
// skipped contains the files whose step was skipped. They are in no batch.
func removalsOf(p model.Plan, files []backups.Archive, rs model.Results) (batches []archives.Batch, skipped []backups.Archive) {
	var expired []backups.Archive
	var offloads []archives.Batch
	for _, file := range files {
		offload := offloadBatch(file)
		isOffload := slices.ContainsFunc(p.Steps, func(step model.Step) bool { return step.Key == offload.ID.Key })
		if !isOffload {
			expired = append(expired, file)
			continue
		}

		// A step that the worker didn't send succeeds without any output.
		result, ended := rs.Of(offload.ID, offload.Node)
		wasSkipped := ended && result.OK() && len(result.Output) == 0
		if wasSkipped {
			skipped = append(skipped, file)
		} else {
			offloads = append(offloads, offload)
		}
	}

	return append(archives.BatchesOf(maxPrunedInStep, stepPrune, expired), offloads...), skipped
}

// copyReadings returns the updates to the backup records after a prune read the copies of some files: each is sound, altered or damaged.
// It leaves out the copies that are missing or out of reach, because the hourly check of each location records and announces those.
func copyReadings(c model.Cluster, files []backups.Archive, rs model.Results) (updates []backups.Archive) {
	for _, file := range files {
		for _, location := range c.CopyTo {
			state, _ := copyState(file, location.Dir, rs)
			switch state {
			case backups.Sound, backups.Altered, backups.Damaged:
				fileCopy, _ := archives.CopyIn(file, location.Dir)
				reading := backups.Copy{Place: fileCopy.Place, Seen: state, SeenAt: c.PlannedAt()}
				updates = append(updates, backups.Archive{Run: file.Run, Copies: []backups.Copy{reading}})
			}
		}
	}
	return updates
}

// noteKeptWithoutCopy gives the verdict of a prune one warning about old backups that stay on their nodes because they lack a good copy.
// skipped contains the files whose removal was planned, but skipped during the run. The result has a row of the report for each of them.
func noteKeptWithoutCopy(v *model.Verdict, c model.Cluster, p model.Plan, skipped []backups.Archive, rs model.Results) (rows [][]string) {
	var warnings model.Findings
	for _, archive := range skipped {
		reason := "an open run needs it, or the config has changed"
		for _, location := range c.CopyTo {
			if state, why := copyState(archive, location.Dir, rs); state != backups.Sound {
				reason = fmt.Sprintf("its copy in %s %s", location.Dir, why)
				warnings.Warn("An old backup stays on its node, because "+reason, fixOfCopy(c, archive, location.Dir, state))
			}
		}
		rows = append(rows, []string{archive.Run, "stays", prose.Size(archive.Size), archive.Place() + ": " + reason})
	}

	// The plan has this finding if it left some files out from the start, for example because they have no copy.
	if i := slices.IndexFunc(p.Findings, func(f model.Finding) bool { return f.Key == findingUncopied }); i >= 0 {
		warnings.Add(p.Findings[i])
	}
	if len(warnings) > 0 {
		v.WarnUntilFixed(warnings[0])
	}

	return rows
}

// fixOfCopy says what to do about a backup's copy in a location that isn't intact. state is the result of copyState.
func fixOfCopy(c model.Cluster, archive backups.Archive, location, state string) model.Advice {
	fetchAgain := model.Advise("Then type %s.", c.Command("backups", "fetch", archive.Run))
	badCopy, _ := archives.CopyIn(archive, location)
	switch state {
	case backups.Missing:
		return offerCopy(c, archive)
	case backups.Altered, backups.Damaged:
		return model.Advise("Move %s away.", badCopy.Place).And(fetchAgain)
	case stateSealed:
		return model.Advise("Add the key of %s to backup.age_identity. Then reload alsbot, and type %s.", badCopy.Place,
			c.Command("backups", "prune"))
	case stateArchived:
		return model.Advise("Let the bucket's lifecycle rule wait longer, and delete %s.", badCopy.Place).And(fetchAgain)
	default:
		return model.Advise("When alsbot can read %s, type %s.", badCopy.Place, c.Command("backups", "prune"))
	}
}
