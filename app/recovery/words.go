package recovery

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// This file prints what a recovery found and did.

// moment formats a time for people, in UTC.
func moment(t time.Time) string { return t.UTC().Format("2006-01-02 15:04 MST") }

// showFound prints what people need to know before they confirm the recovery.
func (r *recovery) showFound(snapshot *candidate) {
	r.noteLockedCopies()
	r.flush(r.Say)
	r.showStore(snapshot)
	for _, l := range r.locations {
		r.showCopies(l)
	}
	r.showNodes()
}

// showCopies prints how many copies of backups a directory or bucket contains, and how many of them lack the record that describes them.
// It prints nothing for a location that can't be read, or that only serves for snapshots of the store.
func (r *recovery) showCopies(l *location) {
	count, withoutRecord := 0, 0
	for _, f := range l.files {
		if f.cluster == nil {
			continue
		}
		count++
		if f.record == nil {
			withoutRecord++
		}
	}

	isOnlyForSnapshots := count == 0 && l.hasSnapshots
	if !l.isReadable || isOnlyForSnapshots {
		return
	}

	line := fmt.Sprintf("Copies: %d in %s", count, l.Where)
	if withoutRecord > 0 {
		line += fmt.Sprintf(", of which %d have no record and are read in full", withoutRecord)
	}
	r.Say(line + ".")
}

// showStore prints which snapshot of the lost store the recovery will restore or, if snapshot is nil, why it restores none.
func (r *recovery) showStore(snapshot *candidate) {
	// Texts from a snapshot aren't trusted, so they are made printable and cut to these lengths.
	const (
		maxPlace = 400
		maxHead  = 200
		maxError = 300
	)

	switch {
	case snapshot != nil:
		r.Say(fmt.Sprintf("Snapshot: %s, of %s (%s old).", printed.Printable(snapshot.place(), maxPlace), moment(snapshot.at),
			prose.Age(time.Now(), snapshot.at)))
		r.Say("  The head of its audit log is " + printed.Printable(snapshot.head.Head().String(), maxHead) + ".")
		if snapshot.auditErr != nil {
			r.Say("  Do not trust it without a check: " + printed.Printable(snapshot.auditErr.Error(), maxError) + ".")
		}
	case r.own.snapshot != "":
		r.Say("Store: an earlier recovery has restored " + printed.Printable(r.own.snapshot, maxPlace) + ", and it stays.")
	case r.own.hasRuns:
		r.Say("Store: it already has runs, so it stays, and no snapshot is restored.")
		if candidates, _ := r.candidates(); len(candidates) > 0 { // Without --snapshot there is no error.
			r.Say("  The snapshot of " + moment(candidates[0].at) + " has the earlier runs and the audit log. To get those, do not go on.")
			r.Say("  First " + r.moveAwayAdvice() + ", and " + runAgain + ".")
		}
	// If a snapshot didn't open, that was already reported, and is the reason.
	case !r.seen[badSnapshot]:
		r.Say("Snapshot: none. The earlier runs and the audit log don't come back.")
	}
}

// showNodes prints how many nodes answer, how many backups they contain, and when the old alsbot last used them.
func (r *recovery) showNodes() {
	answering := 0
	type fileKey struct{ cluster, name string }
	files := map[fileKey]bool{} // Several nodes may have mounted the same directory.
	for _, n := range r.nodes {
		if n.isReachable {
			answering++
		}
		for _, f := range n.files {
			if _, isBackup := r.originalOf(n, f); isBackup {
				files[fileKey{n.cluster.Name, f.name}] = true
			}
		}
	}

	line := fmt.Sprintf("Nodes: %d of %d answer, with %s.", answering, len(r.nodes), prose.Count(len(files), "backup"))
	ownedByOldBot := r.nodesOfLost()
	if len(ownedByOldBot) > 0 {
		line += " The old alsbot still owns " + prose.Count(len(ownedByOldBot), "node") + "."
	}

	var idleTimes []time.Duration
	for _, n := range ownedByOldBot {
		// idle is negative if the node knows of no command of the old alsbot.
		if n.holder.idle >= 0 {
			idleTimes = append(idleTimes, n.holder.idle)
		}
	}
	if len(idleTimes) > 0 {
		now := time.Now()
		lastCommand := now.Add(-slices.Min(idleTimes))
		line += " Its last command there is " + prose.Age(now, lastCommand) + " old."
	}

	r.Say(line)
}

// showAdopted prints how many backups and copies the recovery added to the store for each cluster. Before that, a table lists the backups
// that no record described, so that their details were guessed from their files.
func (r *recovery) showAdopted(changed []*entry) {
	rows := [][]string{{"ID", "CLUSTER", "HOST", "WHAT", "TAKEN", "SIZE", "VERDICT"}}
	adopted, copied := map[string]int{}, map[string]int{}
	var hasUnknownHost, hasSmall bool
	for _, e := range changed {
		copied[e.Cluster] += e.newCopies
		if e.isNew {
			adopted[e.Cluster]++
		}
		if e.isGuessed {
			rows = append(rows, []string{e.Run, e.Cluster, e.Node, cmp.Or(e.File, e.Operation),
				moment(e.Taken()), prose.Size(archives.DataSize(e.Archive)), e.Verdict})
			hasUnknownHost = hasUnknownHost || e.Node == archives.UnknownHost
			hasSmall = hasSmall || e.OnlySmall
		}
	}

	if len(rows) > 1 {
		r.Say("These backups have no record. This is what their names and contents show:")
		r.Table(rows)
	}

	if hasUnknownHost {
		r.Say("The host of some backups is unknown. Restore such a backup by its ID, with --node HOST.")
	}
	if hasSmall {
		r.Say("Some are suspect because they have shrunk, so `latest` means an older one. If the size is right, type `backups accept ID`.")
	}

	for _, cluster := range slices.Sorted(maps.Keys(copied)) {
		r.Say(fmt.Sprintf("Adopted %s and %s of @%s.", prose.Count(adopted[cluster], "backup"),
			prose.Count(copied[cluster], "copy"), cluster))
	}

	if len(changed) == 0 {
		r.Say("There is no backup to adopt.")
	}
}

// conclude ends a recovery: it prints the remaining findings, such as files that can't be read, and the next steps.
// It returns ErrUnfinished if a finding leaves the recovery incomplete.
func (r *recovery) conclude() error {
	r.flush(r.Say)
	steps := r.nextSteps()
	if len(steps) > 0 {
		r.Say("The recovery is incomplete. alsbot can start with what it has, but stop it for the next try.")
	}

	for _, sentence := range steps {
		r.Say("  " + sentence)
	}

	if r.own.snapshot != "" {
		r.Say("Check the snapshot if you have a daily report from before it: run `alsbot audit verify --head SEQ:HASH` with its last line.")
	}

	r.Say("Next, start alsbot, and list the backups with `alsbot backups`. If a host has lost its data, restore that first.")
	if len(steps) > 0 {
		return ErrUnfinished
	}
	return nil
}
