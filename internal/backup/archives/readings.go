// Package archives has what the operations on backups share: it finds a backup in the history, checks that its file exists, and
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

// Batches groups archives by node. The same archives always give the same
// batches, since Judge finds the results by their IDs.
func Batches(id model.StepID, all []backups.Archive) []Batch {
	var out []Batch
	for _, a := range all {
		// Early versions didn't record the node, so there is nobody to ask about such an archive.
		if a.Node == "" {
			continue
		}

		count := 0 // The node has this many batches so far.
		last := -1
		for i, b := range out {
			if b.Node == a.Node {
				last = i
				count++
			}
		}

		if last < 0 || len(out[last].Archives) == maxBatchSize {
			part := id
			if count > 0 {
				part = id.For(strconv.Itoa(count+1), fmt.Sprintf(", part %d", count+1))
			}
			last = len(out)
			out = append(out, Batch{Node: a.Node, ID: part})
		}

		out[last].Archives = append(out[last].Archives, a)
	}

	return out
}

// Probes returns one step for each batch of archives. The steps read the sizes of the files, and States reads their results.
func Probes(c model.Cluster, id model.StepID, all []backups.Archive) []model.Step {
	var steps []model.Step
	for _, b := range Batches(id, all) {
		if HasLeft(c, b.Archives[0]) {
			continue
		}
		args := []string{c.BackupDir}
		for _, a := range b.Archives {
			args = append(args, a.Path)
		}
		argv := backupsProbe.Command(args...)
		steps = append(steps, b.ID.Probe(b.Node, argv).Tolerated().WithLimit(model.ProbeLimit))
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
func States(rs model.Results, id model.StepID, all []backups.Archive) map[string]string {
	states := map[string]string{}
	for _, a := range all {
		states[a.Run] = StateUnknown
	}

	for _, b := range Batches(id, all) {
		r, ok := rs.Of(b.ID, b.Node)
		if !ok || !r.OK() || r.Cut {
			continue
		}

		seen := model.KeyValues(r.Output)
		for i, a := range b.Archives {
			switch found := seen["f"+strconv.Itoa(i)]; found {
			case "", "unreadable":
			case backups.Missing:
				states[a.Run] = backups.Missing
				// The file may still exist if the filesystem that it was on isn't mounted now.
				if a.Hidden(seen["p"+strconv.Itoa(i)]) {
					states[a.Run] = stateHidden
				}
			case strconv.FormatInt(a.Size, 10):
				states[a.Run] = backups.Sound
				if path.Dir(a.Path) != seen["dir"] {
					states[a.Run] = StateOutside
				}
			default:
				states[a.Run] = backups.Altered
			}
		}
	}

	return states
}

// WithStates applies the result of States to the cluster's history, and returns the changes to store in the backup records. If the
// last verified backup is gone, the newest good one takes its place.
func WithStates(c model.Cluster, states map[string]string) (model.Cluster, []backups.Archive) {
	var news []backups.Archive
	c.History.Archives = slices.Clone(c.History.Archives)
	last := c.History.Backup
	for i, a := range c.History.Archives {
		found := backups.Archive{Run: a.Run, Cluster: a.Cluster, SeenAt: c.Asked}
		if IsPresent(states[a.Run]) {
			a.Away = time.Time{}
		}

		switch state := states[a.Run]; {
		case state == StateUnknown || state == stateHidden:
			// Away marks that nobody can tell at present whether the archive is there. It isn't stored.
			a.Away = c.PlannedAt()
		// A problem is news only if the last reading hadn't found one already.
		case (state == backups.Missing || state == backups.Altered || state == backups.Damaged) && !a.Spoiled():
			found.Seen = state
		case IsPresent(state) && a.Seen == backups.Missing:
			found.Seen = backups.Present
		}

		if found.Seen != "" {
			news = append(news, found)
			a = a.With(found)
		}

		c.History.Archives[i] = a
		if last != nil && a.Run == last.Run {
			c.History.Backup = &a
		}
	}

	if last != nil && !c.History.Backup.Good() {
		good := goodBackups(c)
		c.History.Backup = nil
		if len(good) > 0 {
			c.History.Backup = &good[0]
		}
	}

	return c, news
}

// IsPresent reports whether a state is that of an archive that is on its node.
func IsPresent(state string) bool { return state == backups.Sound || state == StateOutside }

// StateUnreachable is a reading's state if nothing could be learned of the copy.
const StateUnreachable = "unreachable"

// ReadOutcome interprets the output of a script that has read an archive in full. It returns the state to record and a sentence for
// people. Both are "" if the output has no result.
func ReadOutcome(a backups.Archive, where string, seen map[string]string) (state, words string) {
	why := printed.Quotation(seen["why"], 300)
	switch {
	case seen["state"] == "missing" && a.Hidden(seen["point"]):
		return StateUnreachable, fmt.Sprintf("Unreachable: %s was on %s, and nothing is mounted there now.", where, a.Mount)
	case seen["state"] == "missing":
		return backups.Missing, fmt.Sprintf("Gone: %s no longer exists.", where)
	case seen["state"] == "other":
		return backups.Altered, fmt.Sprintf("Altered: %s isn't a regular file.", where)
	case seen["state"] == StateUnreachable:
		return StateUnreachable, fmt.Sprintf("Unreachable: alsbot couldn't read %s, so its state is unknown: %s.", where, why)
	case seen["state"] == "damaged" || seen["state"] == "read" && seen["tar"] != "0":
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

// Unchanged says that an archive was read, and is as its run has made it.
func Unchanged(a backups.Archive, where string) string {
	return fmt.Sprintf("alsbot read %s in full, and it is unchanged since run %s made it (%s).", where, cmp.Or(a.Of, a.Run), a.Verdict)
}
