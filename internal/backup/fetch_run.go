package backup

import (
	"fmt"
	"slices"
	"strings"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/text/prose"
)

// This file copies all files of one run on plain hosts. A file that can't be copied doesn't stop the others.

// findingNotCopied is the key of the warnings that say why a plan lacks a copy.
const findingNotCopied = "not-copied"

// hostsFetchChecks returns the probes of `backups fetch` on plain hosts, whose ID names either all files of a run or one backup.
func hostsFetchChecks(r model.Request, c model.Cluster) ([]model.Step, error) {
	if files := filesToFetch(r, c); len(files) > 0 {
		return archives.Probes(c, archives.ListID, files), nil
	}
	return fetchChecks(r, c)
}

// planHostsFetch plans `backups fetch` on plain hosts, for all files of a run or for one backup.
func planHostsFetch(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
	if files := filesToFetch(r, c); len(files) > 0 {
		return planFetchAll(model.NewPlan(r, model.Change), c, files, rs), nil
	}
	return planFetch(r, c, rs)
}

// judgeHostsFetch returns the verdict on `backups fetch` on plain hosts, for all files of a run or for one backup.
func judgeHostsFetch(r model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	if files := filesToFetch(r, c); len(files) > 0 {
		return judgeFetchAll(r, c, files, p, rs)
	}
	return judgeFetch(r, c, p, rs)
}

// filesToFetch returns the verified files of the run that a request names, as far as they are still on a configured host.
// It returns none for the ID of a single backup, and none if the config has no location for copies.
func filesToFetch(r model.Request, c model.Cluster) (files []backups.Archive) {
	if len(c.CopyTo) == 0 {
		return nil
	}

	for _, file := range archives.FilesOf(c, r.Arg(0)) {
		isOnHost := file.Gone == "" && !archives.HasLeft(c, file)
		if file.Verdict == backups.Verified && isOnHost {
			files = append(files, file)
		}
	}
	return files
}

// planFetchAll plans to copy the files of one backup run from their hosts to each configured directory or bucket. It adds a step for
// each copy that doesn't exist yet. A copy that can't be made now, for example for lack of space, gets a finding instead.
func planFetchAll(p model.Plan, c model.Cluster, files []backups.Archive, rs model.Results) model.Plan {
	states := archives.States(rs, archives.ListID, files)
	var blockers model.Findings
	for _, location := range c.CopyTo {
		p.Facts = append(p.Facts, model.Fact{Key: numberedKey("to", len(p.Facts)), Name: "to", Value: location.Dir})
		isInLocation := func(existing backups.Copy) bool { return isCopyIn(existing, location.Dir) }

		for _, file := range files {
			if slices.ContainsFunc(file.GoodCopies(), isInLocation) {
				continue
			}
			if !archives.IsPresent(states[file.Run]) {
				blockers.Stop(fmt.Sprintf("%s can't be read (%s)", file.Place(), states[file.Run]), archives.SeeBackups(c))
				continue
			}
			if blocker, isBlocked := locationBlocker(c, file, location); isBlocked {
				blockers.Add(blocker)
				continue
			}

			id := model.StepID{Key: fetchStep(len(p.Steps)).Key, Label: "copy " + file.File}
			p.Steps = append(p.Steps, copyStep(id, c, file, location))
			if location.Free > 0 { // The free space of S3 is unknown, which is -1.
				location.Free = max(0, location.Free-file.Size)
			}
		}
	}

	if len(c.Recipients) > 0 {
		p.Facts = append(p.Facts, model.Fact{Key: "encrypted", Name: "encrypted to", Value: strings.Join(c.Recipients, ", ")})
	}

	// The blockers stop the plan only if it makes no copy at all.
	for _, blocker := range blockers[:min(len(blockers), model.MaxProblems)] {
		if len(p.Steps) > 0 {
			blocker.Level = model.Warn
			blocker.Key = findingNotCopied
		}
		p.Findings.Add(blocker)
	}

	if len(p.Steps) == 0 && len(blockers) == 0 {
		p.Nothing = "every file has all its copies"
	}
	return p
}

// judgeFetchAll returns the verdict on copying all files of one backup run off their hosts, with the records of the new copies.
// The run fails if a copy failed, or if the plan had to leave one out.
func judgeFetchAll(r model.Request, c model.Cluster, files []backups.Archive, p model.Plan, rs model.Results) model.Verdict {
	v := model.Verdict{Outcome: model.Succeeded, Whole: true}
	fail := func(text string, fix model.Advice) {
		v.Outcome = model.Failed
		v.Account.Wrong = append(v.Account.Wrong, "Not fetched: "+text)
		v.Next = v.Next.Or(fix)
	}

	for _, f := range p.Findings {
		if f.Key == findingNotCopied {
			fail(f.Text, f.Fix)
		}
	}

	var totalSize int64
	var fetchedIDs, locations []string
	for _, step := range p.Steps {
		i := slices.IndexFunc(files, func(file backups.Archive) bool { return file.Run == step.Save.Run })
		file := files[i]
		result, _ := rs.Find(step.Key, step.Node)
		// The transfer was complete and its SHA-256 differs, so the file itself changed.
		if model.KeyValues(result.Output)["state"] == "different" {
			v.Archives = append(v.Archives, backups.Archive{Run: file.Run, Seen: backups.Altered})
		}

		newCopy, why, _ := fetchedCopy(c, file, *step.Save, result)
		if why != "" {
			retry := CopyAgain(c.Command(r.Operation, r.Arg(0)))
			fail(file.Series()+": "+why, result.Fix.AsSentence().And(retry))
			continue
		}

		v.Archives = append(v.Archives, backups.Archive{Run: file.Run, Copies: []backups.Copy{newCopy}})
		locations = append(locations, step.Save.Dir)
		if !slices.Contains(fetchedIDs, file.Run) {
			fetchedIDs = append(fetchedIDs, file.Run)
			totalSize = prose.AddSizes(totalSize, file.Size)
		}
	}

	if len(fetchedIDs) > 0 {
		v.Account.Result = fmt.Sprintf("Fetched %s, %s, to %s. Each SHA-256 matches",
			prose.Count(len(fetchedIDs), "backup"), prose.Size(totalSize), strings.Join(prose.Unique(locations), " and "))
		v.Account.Touched = []string{v.Account.Result}
	}

	return v.WithSummary()
}
