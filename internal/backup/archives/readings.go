// Package archives contains what the operations on backups share: it finds a backup in the history, checks that its file exists, and
// delivers a copy to a node.
package archives

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strconv"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/text/printed"
)

// ListID identifies the steps of ProbeAll.
var ListID = model.StepID{Key: "archives", Label: "look for the archives"}

// Batch is a group of archives on one node, small enough for one command.
type Batch struct {
	Node     string
	ID       model.StepID
	Archives []backups.Archive
}

const maxBatchSize = 200

// Batches groups archives by node, into batches of at most maxBatchSize. A node's first batch gets the given ID, and its further batches
// get numbered IDs. The same archives always give the same batches, because a verdict finds the results by those IDs.
func Batches(id model.StepID, records []backups.Archive) []Batch {
	return BatchesOf(maxBatchSize, id, records)
}

// BatchesOf is Batches with another size, for a command that needs more room for each archive.
func BatchesOf(size int, id model.StepID, records []backups.Archive) []Batch {
	var batches []Batch
	// For each node, these contain the number of its archives so far, and the index of its last batch.
	counts, last := map[string]int{}, map[string]int{}
	for _, archive := range records {
		node := archive.Node
		// Early versions didn't record the node, so no node can be asked about such an archive.
		if node == "" {
			continue
		}

		if counts[node]%size == 0 {
			batchID := id
			if number := counts[node]/size + 1; number > 1 {
				batchID = id.For(strconv.Itoa(number), fmt.Sprintf(", part %d", number))
			}
			last[node] = len(batches)
			batches = append(batches, Batch{Node: node, ID: batchID})
		}

		counts[node]++
		batches[last[node]].Archives = append(batches[last[node]].Archives, archive)
	}

	return batches
}

// Probes returns the steps that check whether the recorded archives are still on their nodes, one for each batch of a node's files.
// The steps read the sizes of the files, and States reads their results.
func Probes(c model.Cluster, id model.StepID, records []backups.Archive) []model.Step {
	var steps []model.Step
	for _, batch := range Batches(id, records) {
		// Skip a host that is no longer in the config.
		if HasLeft(c, batch.Archives[0]) {
			continue
		}

		args := []string{c.BackupDir}
		for _, archive := range batch.Archives {
			args = append(args, archive.Path)
		}
		argv := backupsProbe.Command(args...)
		steps = append(steps, batch.ID.Probe(batch.Node, argv).Tolerated().WithLimit(model.ProbeLimit))
	}

	return steps
}

// ProbeAll returns the steps that check whether the recorded archives are on their nodes. Pass ListID to States for the results.
func ProbeAll(c model.Cluster) []model.Step {
	return Probes(c, ListID, backups.OnNodes(c.History.Archives))
}

// These states of an archive on its node add to those of the package backups.
const (
	StateUnknown = "no answer"   // The node did not answer.
	StateOutside = "outside"     // The file has the recorded size, but is not in the backup directory.
	stateHidden  = "not mounted" // The filesystem that holds the file is not mounted.
)

// States returns the state of each archive by run ID, from the results of Probes. A state is backups.Sound (present with the
// recorded size), backups.Missing, backups.Altered, StateUnknown, StateOutside or stateHidden.
func States(rs model.Results, id model.StepID, records []backups.Archive) map[string]string {
	states := map[string]string{}
	for _, archive := range records {
		states[archive.Run] = StateUnknown
	}

	for _, batch := range Batches(id, records) {
		result, ran := rs.Of(batch.ID, batch.Node)
		isComplete := ran && result.OK() && !result.Cut
		if !isComplete {
			continue
		}

		seen := model.KeyValues(result.Output)
		for i, archive := range batch.Archives {
			if state := probedState(archive, i, seen); state != StateUnknown {
				states[archive.Run] = state
			}
		}
	}

	return states
}

// probedState returns the state of the i-th archive of a batch. seen is the output of the batch's probe: the key f0 has the size of
// the first file or a word such as "missing", p0 the mount point of a missing file, and dir the backup directory.
func probedState(archive backups.Archive, i int, seen map[string]string) string {
	switch seen["f"+strconv.Itoa(i)] {
	case "", "unreadable":
		return StateUnknown
	case backups.Missing:
		// The file may still exist if the filesystem that it was on isn't mounted now.
		if archive.Hidden(seen["p"+strconv.Itoa(i)]) {
			return stateHidden
		}
		return backups.Missing
	case strconv.FormatInt(archive.Size, 10):
		if path.Dir(archive.Path) != seen["dir"] {
			return StateOutside
		}
		return backups.Sound
	default:
		return backups.Altered
	}
}

// WithStates updates the cluster's history with what a check found of each backup file on its node, such as that it is missing. states
// is by ID. It also returns the changes to store in the backup records. If the last verified backup is gone, the newest good one takes
// its place.
func WithStates(c model.Cluster, states map[string]string) (model.Cluster, []backups.Archive) {
	var updates []backups.Archive
	c.History.Archives = slices.Clone(c.History.Archives)
	last := c.History.Backup
	for i, archive := range c.History.Archives {
		update := backups.Archive{Run: archive.Run, Cluster: archive.Cluster, SeenAt: c.Asked}
		state := states[archive.Run]
		if IsPresent(state) {
			archive.Away = time.Time{}
		}

		switch state {
		case StateUnknown, stateHidden:
			// Away marks that nobody knows at present whether the archive is there. It isn't stored.
			archive.Away = c.PlannedAt()
		case backups.Missing, backups.Altered, backups.Damaged:
			// A problem is recorded only if the record doesn't already say that the file is missing, altered or damaged.
			if !archive.Spoiled() {
				update.Seen = state
			}
		case backups.Sound, StateOutside:
			// A file that was missing is back, with the recorded size.
			if archive.Seen == backups.Missing {
				update.Seen = backups.Present
			}
		}

		if update.Seen != "" {
			updates = append(updates, update)
			archive = archive.With(update)
		}

		c.History.Archives[i] = archive
		if last != nil && archive.Run == last.Run {
			c.History.Backup = &archive
		}
	}

	if last != nil && !c.History.Backup.Good() {
		good := goodBackups(c)
		c.History.Backup = nil
		if len(good) > 0 {
			c.History.Backup = &good[0]
		}
	}

	return c, updates
}

// IsPresent reports whether a state is that of an archive that is on its node.
func IsPresent(state string) bool { return state == backups.Sound || state == StateOutside }

// StateUnreachable is a reading's state if nothing could be learned of the copy.
const StateUnreachable = "unreachable"

// ReadOutcome interprets seen, the output of a script that read an archive in full. It returns the state to record, such as Damaged, and
// a sentence for people. where is how that sentence names the file. Both results are "" if the output contains no outcome.
func ReadOutcome(a backups.Archive, where string, seen map[string]string) (state, words string) {
	why := printed.Quotation(seen["why"], 300)
	tarFailed := seen["state"] == "read" && seen["tar"] != "0"
	switch {
	case seen["state"] == "missing" && a.Hidden(seen["point"]):
		return StateUnreachable, fmt.Sprintf("Unreachable: %s was on %s, and nothing is mounted there now.", where, a.Mount)
	case seen["state"] == "missing":
		return backups.Missing, fmt.Sprintf("Gone: %s no longer exists.", where)
	case seen["state"] == "other":
		return backups.Altered, fmt.Sprintf("Altered: %s isn't a regular file.", where)
	case seen["state"] == StateUnreachable:
		return StateUnreachable, fmt.Sprintf("Unreachable: alsbot couldn't read %s, so its state is unknown: %s.", where, why)
	case seen["state"] == "damaged" || tarFailed:
		return backups.Damaged, fmt.Sprintf("Damaged: %s is no longer usable: %s.", where, cmp.Or(why, "it can't be read in full"))
	case seen["state"] == "read" && seen["sha256"] != a.SHA256:
		return backups.Altered, fmt.Sprintf("Altered: %s has changed since run %s made it.", where, cmp.Or(a.Of, a.Run))
	case seen["state"] == "read":
		return backups.Sound, "Intact: " + Unchanged(a, where)
	}

	return "", ""
}

// ReadID identifies the step that reads an archive in full.
var ReadID = model.StepID{Key: "archive", Label: "read the archive"}

// Unchanged returns the sentence that says that an archive was read at where, and is still as its run made it.
func Unchanged(a backups.Archive, where string) string {
	return fmt.Sprintf("alsbot read %s in full, and it is unchanged since run %s made it (%s).", where, cmp.Or(a.Of, a.Run), a.Verdict)
}
