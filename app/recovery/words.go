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

// This file says what a recovery has found and done.

func moment(t time.Time) string { return t.UTC().Format("2006-01-02 15:04 MST") }

// showFound prints what people need to know before they answer.
func (r *recovery) showFound(snapshot *candidate) {
	r.noteLockedCopies()
	r.flush(r.Say)
	r.showStore(snapshot)
	for _, l := range r.locations {
		count, bare := 0, 0
		for _, f := range l.files {
			if f.cluster != nil {
				count++
			}
			if f.cluster != nil && f.record == nil {
				bare++
			}
		}

		if !l.isReadable || (count == 0 && l.hasSnapshots) {
			continue
		}

		line := fmt.Sprintf("Copies: %d in %s", count, l.Where)
		if bare > 0 {
			line += fmt.Sprintf(", of which %d have no record and are read in full", bare)
		}

		r.Say(line + ".")
	}

	r.showNodes()
}

func (r *recovery) showStore(snapshot *candidate) {
	switch {
	case snapshot != nil:
		r.Say(fmt.Sprintf("Snapshot: %s, of %s (%s old).", printed.Printable(snapshot.place(), 400), moment(snapshot.at),
			prose.Age(time.Now(), snapshot.at)))
		r.Say("  The head of its audit log is " + printed.Printable(snapshot.head.Head().String(), 200) + ".")
		if snapshot.auditErr != nil {
			r.Say("  Do not trust it without a check: " + printed.Printable(snapshot.auditErr.Error(), 300) + ".")
		}
	case r.own.snapshot != "":
		r.Say("Store: an earlier recovery has restored " + printed.Printable(r.own.snapshot, 400) + ", and it stays.")
	case r.own.hasRuns:
		r.Say("Store: it already has runs, so it stays, and no snapshot is restored.")
		if all, _ := r.candidates(); len(all) > 0 { // Without --snapshot there is no error.
			r.Say("  The snapshot of " + moment(all[0].at) + " has the earlier runs and the audit log. To get those, do not go on.")
			r.Say("  First " + r.moveAwayAdvice() + ", and " + runAgain + ".")
		}
	case !r.seen[badSnapshot]:
		r.Say("Snapshot: none. The earlier runs and the audit log don't come back.")
	}
}

func (r *recovery) showNodes() {
	answering := 0
	files := map[[2]string]bool{} // Several nodes may have mounted the same directory.
	for _, n := range r.nodes {
		if n.isReachable {
			answering++
		}
		for _, f := range n.files {
			if _, isBackup := r.originalOf(n, f); isBackup {
				files[[2]string{n.cluster.Name, f.name}] = true
			}
		}
	}

	line := fmt.Sprintf("Nodes: %d of %d answer, with %s.", answering, len(r.nodes), prose.Count(len(files), "backup"))
	held := r.nodesOfLost()
	if len(held) > 0 {
		line += " The old alsbot still owns " + prose.Count(len(held), "node") + "."
	}

	if held = slices.DeleteFunc(held, func(n *node) bool { return n.holder.idle < 0 }); len(held) > 0 {
		last := slices.MinFunc(held, func(a, b *node) int { return cmp.Compare(a.holder.idle, b.holder.idle) })
		now := time.Now()
		line += " Its last command there is " + prose.Age(now, now.Add(-last.holder.idle)) + " old."
	}

	r.Say(line)
}

// showAdopted lists the backups that had no record, and counts all.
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

// conclude says what is left to do.
func (r *recovery) conclude() error {
	r.flush(r.Say)
	left := r.nextSteps()
	if len(left) > 0 {
		r.Say("The recovery is incomplete. alsbot can start with what it has, but stop it for the next try.")
	}

	for _, sentence := range left {
		r.Say("  " + sentence)
	}

	if r.own.snapshot != "" {
		r.Say("Check the snapshot if you have a daily report from before it: run `alsbot audit verify --head SEQ:HASH` with its last line.")
	}

	r.Say("Next, start alsbot, and list the backups with `alsbot backups`. If a host has lost its data, restore that first.")
	if len(left) > 0 {
		return ErrUnfinished
	}
	return nil
}
