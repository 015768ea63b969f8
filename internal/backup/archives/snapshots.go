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

// This file answers questions about the backups whose data is in a restic repository.

// SnapshotOf returns a backup's snapshot, or nil if the backup's own file contains the data.
func SnapshotOf(a backups.Archive) *source.Snapshot { return source.SnapshotOf(a.Source) }

// HasSnapshot reports whether a backup's snapshot is in its repository, as far as alsbot knows.
func HasSnapshot(a backups.Archive) bool { return SnapshotOf(a).MayExist() }

// DataSize returns the size that people see of a backup: that of its file, or that of the files in its snapshot.
func DataSize(a backups.Archive) int64 {
	if snapshot := SnapshotOf(a); snapshot != nil {
		return snapshot.Bytes
	}
	return a.Size
}

// SnapshotsOf returns the backups of one host that restic took, the newest first.
func SnapshotsOf(c model.Cluster, host string) (snapshots []backups.Archive) {
	for _, archive := range c.History.Archives {
		isOfHost := archive.Node == host && archive.Cluster == c.Name
		if isOfHost && SnapshotOf(archive) != nil {
			snapshots = append(snapshots, archive)
		}
	}

	slices.SortFunc(snapshots, func(a, b backups.Archive) int { return backups.Older(b, a) })
	return snapshots
}

// Dropped returns the restic snapshots of a host that may be deleted, the newest first. Each such backup also has a small file, its
// receipt, which contains no data. A snapshot qualifies only if its receipt is gone everywhere, and retention also drops it among the
// backups that still have their data. So the mere loss of a receipt costs no snapshot.
func Dropped(c model.Cluster, host string) (dropped []backups.Archive) {
	hasFile := func(archive backups.Archive) bool { return archive.OnNode() || len(archive.GoodCopies()) > 0 }

	var withData []backups.Archive
	for _, archive := range c.History.Archives {
		if archive.Node != host || archive.Cluster != c.Name {
			continue
		}

		switch {
		case HasSnapshot(archive):
			archive.Seen = backups.Sound // The state of the receipt doesn't matter.
			withData = append(withData, archive)
		case SnapshotOf(archive) == nil && hasFile(archive):
			withData = append(withData, archive)
		}
	}

	decisions := backups.Retain(c.Keep, withData, c.PlannedAt())
	for _, archive := range SnapshotsOf(c, host) {
		if decisions[archive.Run].Remove && !hasFile(archive) {
			dropped = append(dropped, archive)
		}
	}
	return dropped
}

// UseRestic returns the advice for archives of files that take too much space. hasRepository says whether restic is set up already.
func UseRestic(hasRepository bool) model.Advice {
	if hasRepository {
		return model.Advise("For a large tree, restic needs far less: add %s to its source.", model.Code("incremental: true"))
	}
	return model.Advise("For a large tree, restic needs far less: run %s on the alsbot host.", model.Code("alsbot setup --restic ADDRESS"))
}

// KeysFor returns the sentence that follows the advice to run restic by hand. It is empty for a repository that needs only the password.
func KeysFor(repository string) model.Advice {
	if source.LocalRepository(repository) != "" || strings.HasPrefix(repository, "sftp:") {
		return model.Advice{}
	}
	return model.Advise("Give it the login or the keys, as docs/reference/large-trees.md#run-restic-by-hand shows.")
}

// ResticCommand returns a restic command with the given arguments, for the shell of a host. restic then asks for the password.
func ResticCommand(repository, args string) model.Typed {
	return model.Typed("sudo restic -r " + shell.Names(repository) + " " + args)
}

// RestoreByHand returns the advice to restore a snapshot without alsbot.
func RestoreByHand(a backups.Archive) model.Advice {
	snapshot := SnapshotOf(a)
	command := ResticCommand(snapshot.Repository, fmt.Sprintf("restore %.8s --target /root/restored", snapshot.ID))
	return model.Advise("To restore it by hand, run this on %s: %s.", a.Node, command).And(KeysFor(snapshot.Repository))
}

// refuseLostSnapshot returns the refusal that says why alsbot can't use a backup's snapshot.
func refuseLostSnapshot(c model.Cluster, a backups.Archive) error {
	snapshot := SnapshotOf(a)
	switch snapshot.State {
	case source.Elsewhere:
		return model.Refuse(RestoreByHand(a), "backup %s is in %s, and the config names another repository", a.Run, snapshot.Repository)
	case source.Released:
		return model.Refuse(SeeBackups(c), "retention has removed backup %s", a.Run)
	case source.Vanished, source.InRepository, source.Unreachable, source.Flawed:
	}
	return model.Refuse(SeeBackups(c), "the snapshot of backup %s is no longer in %s", a.Run, snapshot.Repository)
}

// WhatWasRead returns the words that say how much of a restic snapshot's data its last test restore read, to follow that test's time.
// It returns "" if the test read everything, if no test read any data, or if the backup isn't in restic.
func WhatWasRead(a backups.Archive) string {
	snapshot := SnapshotOf(a)
	if snapshot == nil || snapshot.Read == "" || snapshot.Read == source.AllData {
		return ""
	}
	return " with " + snapshot.Read.Words()
}
