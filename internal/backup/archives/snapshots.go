package archives

import (
	"fmt"
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/text/shell"
)

// This file answers questions about the backups whose data restic has.

// SnapshotOf returns a backup's snapshot, or nil if its own file has the data.
func SnapshotOf(a backups.Archive) *source.Snapshot { return source.SnapshotOf(a.Source) }

// HasSnapshot reports whether a backup's snapshot is in its repository, as far as alsbot knows.
func HasSnapshot(a backups.Archive) bool { return SnapshotOf(a).MayExist() }

// DataSize returns the size that people see of a backup: that of its file, or that of the files in its snapshot.
func DataSize(a backups.Archive) int64 {
	if s := SnapshotOf(a); s != nil {
		return s.Bytes
	}
	return a.Size
}

// SnapshotsOf returns the backups of one host that restic has taken, the newest first.
func SnapshotsOf(c model.Cluster, host string) (found []backups.Archive) {
	for _, a := range c.History.Archives {
		if a.Node == host && a.Cluster == c.Name && SnapshotOf(a) != nil {
			found = append(found, a)
		}
	}
	slices.SortFunc(found, func(a, b backups.Archive) int { return backups.Older(b, a) })
	return found
}

// Dropped returns the snapshots of a host that restic may forget, the newest first. Retention has to drop such a snapshot among the backups
// that still have their data, and its receipts must be gone. So the loss of a receipt costs no snapshot.
func Dropped(c model.Cluster, host string) []backups.Archive {
	hasFile := func(a backups.Archive) bool { return a.OnNode() || len(a.GoodCopies()) > 0 }
	var there []backups.Archive
	for _, a := range c.History.Archives {
		if HasSnapshot(a) {
			a.Seen = backups.Sound
		}
		if a.Node == host && a.Cluster == c.Name && (HasSnapshot(a) || SnapshotOf(a) == nil && hasFile(a)) {
			there = append(there, a)
		}
	}

	decisions := backups.Retain(c.Keep, there, c.PlannedAt())
	return slices.DeleteFunc(SnapshotsOf(c, host), func(a backups.Archive) bool { return !decisions[a.Run].Go || hasFile(a) })
}

// UseRestic is the advice for archives of files that take too much room.
func UseRestic(hasRepository bool) model.Advice {
	if hasRepository {
		return model.Advise("For a large tree, restic needs far less: add %s to its source.", model.Code("incremental: true"))
	}
	return model.Advise("For a large tree, restic needs far less: run %s on the alsbot host.", model.Code("alsbot setup --restic ADDRESS"))
}

// KeysFor follows the advice to run restic by hand. It is empty for a repository that needs only the password.
func KeysFor(repository string) model.Advice {
	if source.LocalRepository(repository) != "" || strings.HasPrefix(repository, "sftp:") {
		return model.Advice{}
	}
	return model.Advise("Give it the login or the keys, as docs/large-trees.md#run-restic-by-hand shows.")
}

// ResticCommand returns a command of restic's for the shell of a host. restic asks for the password.
func ResticCommand(repository, words string) model.Typed {
	return model.Typed("sudo restic -r " + shell.Names(repository) + " " + words)
}

// RestoreByHand returns the advice to restore a snapshot without alsbot.
func RestoreByHand(a backups.Archive) model.Advice {
	s := SnapshotOf(a)
	return model.Advise("To restore it by hand, run this on %s: %s.", a.Node,
		ResticCommand(s.Repository, fmt.Sprintf("restore %.8s --target /root/restored", s.ID))).And(KeysFor(s.Repository))
}

// withoutSnapshot says why alsbot can't use a backup's snapshot.
func withoutSnapshot(c model.Cluster, a backups.Archive) error {
	switch s := SnapshotOf(a); s.State {
	case source.Elsewhere:
		return model.Refuse(RestoreByHand(a), "backup %s is in %s, and the config names another repository", a.Run, s.Repository)
	case source.Released:
		return model.Refuse(SeeBackups(c), "retention has removed backup %s", a.Run)
	case source.Vanished, source.InRepository, source.Unreachable, source.Flawed:
	}
	return model.Refuse(SeeBackups(c), "the snapshot of backup %s is no longer in %s", a.Run, SnapshotOf(a).Repository)
}

// WhatWasRead returns the words that follow the time of a backup's rehearsal, if that hasn't read all data.
func WhatWasRead(a backups.Archive) string {
	if s := SnapshotOf(a); s != nil && s.Read != "" && s.Read != source.AllData {
		return " with " + s.Read.Words()
	}
	return ""
}
