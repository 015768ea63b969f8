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

func offloadOf(a backups.Archive) archives.Batch {
	id := model.StepID{Key: offloadKey + a.Run, Label: "remove backup " + a.Run + " if its copies are intact"}
	return archives.Batch{Node: a.Node, ID: id, Archives: []backups.Archive{a}}
}

func readingOf(a backups.Archive, location string) model.StepID {
	return model.StepID{Key: "copy:" + a.Run + ":" + model.DigestOf(location)[:12], Label: "read a copy of backup " + a.Run}
}

// Offloads returns the ID of the backup whose file a step offloads, if it is such a step.
func Offloads(s model.Step) (id string, ok bool) { return strings.CutPrefix(s.Key, offloadKey) }

// HasCopies reports whether a run has read an intact copy of a backup in each of some locations.
func HasCopies(a backups.Archive, locations []string, rs model.Results) bool {
	return len(locations) > 0 && !slices.ContainsFunc(locations, func(location string) bool {
		state, _ := readCopy(a, location, rs)
		return state != backups.Sound
	})
}

// readCopy returns the state in which a run has found a backup's copy, and words such as "is damaged". They don't name the file,
// so that a lasting cause has the same words every night.
func readCopy(a backups.Archive, location string, rs model.Results) (state, why string) {
	res, ran := rs.Of(readingOf(a, location), model.Here)
	if !ran || !res.OK() {
		return "", "wasn't read to its end"
	}

	seen := model.KeyValues(res.Output)
	state, _ = archives.ReadOutcome(a, "", seen)
	if state != archives.StateUnreachable {
		return state, "is " + state
	}

	one, _ := archives.CopyIn(a, location)
	if seen["archived"] != "" {
		return stateArchived, "is in archive storage"
	}
	if seen["nokey"] != "" {
		return stateSealed, "is encrypted, and alsbot lacks the key"
	}

	unnamed := strings.NewReplacer(one.Place, "the copy", path.Base(one.Place), "the copy").Replace(seen["why"])
	return state, "can't be read: " + printed.Printable(unnamed, 300)
}

// chooseOffloads returns the files that leave and have all their copies on record, and warns of those that lack one. The newest come
// first, so that old files with unreadable copies can't use up a run's limit.
func chooseOffloads(p *model.Plan, c model.Cluster, there []backups.Archive, decisions map[string]archives.PruneDecision) (chosen []backups.Archive) {
	var lacking []string
	var fetch model.Advice
	for _, a := range slices.Backward(slices.SortedFunc(slices.Values(there), backups.Older)) {
		i := slices.IndexFunc(c.CopyTo, func(to model.CopyLocation) bool { _, has := archives.CopyIn(a, to.Dir); return !has })
		switch {
		case !decisions[a.Run].Leaves:
		case i < 0:
			chosen = append(chosen, a)
		default:
			lacking = append(lacking, c.CopyTo[i].Dir)
			fetch = fetch.Or(offerCopy(c, a))
		}
	}

	if len(lacking) > 0 {
		p.Findings.Add(model.Finding{Level: model.Warn, Key: findingUncopied, Volatile: true, Fix: fetch,
			Text: "Old backups stay on their nodes, because they have no copy in " + prose.UpToThree(prose.Unique(lacking))})
	}
	return chosen
}

// readInOneRun returns how many of some files one run offloads. The run holds the cluster's queue while it reads their copies.
func readInOneRun(files []backups.Archive, locations int) int {
	const most = 8 << 30
	var bytes int64
	for i, a := range files {
		bytes += a.Size * int64(locations)
		if bytes > most {
			return max(i, 1)
		}
	}
	return len(files)
}

func offerCopy(c model.Cluster, a backups.Archive) model.Advice {
	return model.Offer("To make the copy now, type %s.", c.Command("backups", "fetch", a.Run))
}

// offloadSteps returns the steps that offload one file. stays has the files of its series that stay.
func offloadSteps(c model.Cluster, a backups.Archive, stays []backups.Archive) (steps []model.Step) {
	for _, to := range c.CopyTo {
		one, _ := archives.CopyIn(a, to.Dir)
		read := readingOf(a, to.Dir).Probe(model.Here, []string{"read", one.Place}).Tolerated().WithLimit(model.ReadLimit)
		read.Copy = &one
		steps = append(steps, read)
	}
	return append(steps, pruneStep(c, offloadOf(a), stays))
}

// removalsOf sorts the files of a plan into the batches of its steps. Those whose step the worker has left out are spared.
func removalsOf(p model.Plan, files []backups.Archive, rs model.Results) (batches []archives.Batch, spared []backups.Archive) {
	var expired []backups.Archive
	for _, a := range files {
		b := offloadOf(a)
		switch res, ended := rs.Of(b.ID, b.Node); {
		case !slices.ContainsFunc(p.Steps, func(s model.Step) bool { return s.Key == b.ID.Key }):
			expired = append(expired, a)
		case ended && res.OK() && len(res.Output) == 0:
			spared = append(spared, a)
		default:
			batches = append(batches, b)
		}
	}

	return append(archives.Batches(stepPrune, expired), batches...), spared
}

// copyReadings returns what a run has learned of the contents of some files' copies. The hourly check of each location records and
// announces the copies that are missing or out of reach.
func copyReadings(c model.Cluster, files []backups.Archive, rs model.Results) (news []backups.Archive) {
	for _, a := range files {
		for _, to := range c.CopyTo {
			one, _ := archives.CopyIn(a, to.Dir)
			if state, _ := readCopy(a, to.Dir, rs); state == backups.Sound || state == backups.Altered || state == backups.Damaged {
				news = append(news, backups.Archive{Run: a.Run, Copies: []backups.Copy{{Place: one.Place, Seen: state, SeenAt: c.PlannedAt()}}})
			}
		}
	}
	return news
}

// noteKeptWithoutCopy gives a verdict one warning about the files that stay for lack of a copy, and returns a row for each spared file.
func noteKeptWithoutCopy(v *model.Verdict, c model.Cluster, p model.Plan, spared []backups.Archive, rs model.Results) (rows [][]string) {
	var warnings model.Findings
	for _, a := range spared {
		reason := "an open run needs it, or the config has changed"
		for _, to := range c.CopyTo {
			if state, why := readCopy(a, to.Dir, rs); state != backups.Sound {
				reason = fmt.Sprintf("its copy in %s %s", to.Dir, why)
				warnings.Warn("An old backup stays on its node, because "+reason, fixOfCopy(c, a, to.Dir, state))
			}
		}
		rows = append(rows, []string{a.Run, "stays", prose.Size(a.Size), a.Place() + ": " + reason})
	}

	if i := slices.IndexFunc(p.Findings, func(f model.Finding) bool { return f.Key == findingUncopied }); i >= 0 {
		warnings.Add(p.Findings[i])
	}
	if len(warnings) > 0 {
		v.WarnUntilFixed(warnings[0])
	}

	return rows
}

func fixOfCopy(c model.Cluster, a backups.Archive, location, state string) model.Advice {
	again := model.Advise("Then type %s.", c.Command("backups", "fetch", a.Run))
	one, _ := archives.CopyIn(a, location)
	switch state {
	case backups.Missing:
		return offerCopy(c, a)
	case backups.Altered, backups.Damaged:
		return model.Advise("Move %s away.", one.Place).And(again)
	case stateSealed:
		return model.Advise("Add the key of %s to backup.age_identity. Then reload alsbot, and type %s.", one.Place,
			c.Command("backups", "prune"))
	case stateArchived:
		return model.Advise("Let the bucket's lifecycle rule wait longer, and delete %s.", one.Place).And(again)
	default:
		return model.Advise("When alsbot can read %s, type %s.", one.Place, c.Command("backups", "prune"))
	}
}
