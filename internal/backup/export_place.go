package backup

import (
	"fmt"
	"path"
	"strconv"
	"strings"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/planning/precheck"
	"alsbot/internal/text/prose"
)

// This file checks an export's destination: whether it is allowed, which file is there now, and how much space is free.

// exportNames returns the directory of an export ("" is the login user's home), the file name of its target, and the name of its
// private directory. It refuses a directory that is no place for archives.
func exportNames(r model.Request, c model.Cluster) (dir, base, temp string, err error) {
	const withRunID = false
	base = archiveName(c, withRunID)
	dir = c.BackupDir
	if file := r.Arg(0); file != "" {
		dir, base = path.Split(file)
		dir = path.Clean(dir)
		if dir == "/tmp" {
			return "", "", "", model.Refuse(precheck.ChooseBackupDir, "a reboot may empty /tmp, so archives can't go there")
		}
	}

	if dir != "" {
		if err := model.CheckPath("the directory", model.KindPath, dir); err != nil {
			return "", "", "", err
		}
		if systemDir, isSystemDir := precheck.SystemDir(dir); isSystemDir {
			return "", "", "", precheck.RefuseSystemDir(dir, systemDir)
		}
	}

	return dir, base, ".alsbot-" + c.Run, nil
}

// targetProbe returns the probe that inspects an export's directory and the file named base in it. temp names the private directory.
func targetProbe(id model.StepID, node, dir, base, temp string) model.Step {
	return id.Probe(node, archives.TargetScript.Command(dir, base, temp))
}

// archiveAt finds the recorded backup with this path and size. size is the number of bytes, as the node printed it.
func archiveAt(c model.Cluster, node, file, size string, mount backups.Mount) (backups.Archive, bool) {
	for _, archive := range c.History.Earlier {
		isAtPath := archive.Gone == "" && archives.IsAt(c, archive, node, file, mount)
		if isAtPath && strconv.FormatInt(archive.Size, 10) == size {
			return archive, true
		}
	}
	return backups.Archive{}, false
}

// foreignBackupAt checks whether an export's target path holds a different kind of backup, which this export must not replace.
// That is one of another node or with other contents (another series), or of another cluster. It returns that backup's origin, or "".
func foreignBackupAt(r model.Request, c model.Cluster, node, file string, mount backups.Mount) string {
	planned := backups.Archive{Operation: r.Operation, Contents: archives.Contents(r), Node: node}
	for _, archive := range c.History.Earlier {
		isAtPath := archive.Gone == "" && archives.IsAt(c, archive, node, file, mount)
		if isAtPath && archive.Series() != planned.Series() {
			return archive.Origin()
		}
	}

	// Only a remote filesystem can be shared with another cluster.
	if !mount.Remote() {
		return ""
	}
	for _, archive := range c.History.Foreign {
		isSameMount := archive.Mount != nil && *archive.Mount == mount
		if isSameMount && archive.Path == file {
			// The other cluster isn't named, because the requester may not be allowed to see it.
			return "another cluster"
		}
	}

	return ""
}

// AsideName returns the name under which a run keeps the file that was at its export's target.
func AsideName(target, run string) string {
	return strings.TrimSuffix(target, ".tgz") + "-before-" + run + ".tgz"
}

// spaceFindings compares the free space in an export's directory with the size of the last archive. seen is the output of the probe
// of the target, which ran on the node with the address ip.
func spaceFindings(c model.Cluster, seen map[string]string, ip string) []model.Finding {
	dir := seen["real"]
	node := model.NodeName(ip)
	free, err := strconv.ParseInt(seen["free"], 10, 64)
	if err != nil {
		return []model.Finding{{Level: model.Warn, Key: "unseen-free-space", Subjects: []string{ip},
			Text: "the free space in " + dir + " on " + node + " couldn't be read",
			Fix:  model.Advise("Check with %s there.", model.Typed("df"))}}
	}

	// Without an earlier archive to compare with, less than 1 GiB is worth a warning.
	if len(c.History.Sizes) == 0 {
		if free >= 1<<30 {
			return nil
		}
		return []model.Finding{{Level: model.Warn, Key: "free-space", Subjects: []string{ip}, Volatile: true,
			Text: fmt.Sprintf("%s is free in %s on %s, and there is no earlier export to compare with", prose.Size(free), dir, node),
			Fix:  model.Advise("Make sure it is enough.")}}
	}

	lastSize := c.History.Sizes[0]
	switch {
	case free < lastSize:
		return []model.Finding{{Level: model.Stop, Key: "free-space", Subjects: []string{ip}, Volatile: true,
			Text: fmt.Sprintf("%s is free in %s on %s, but the last archive took %s", prose.Size(free), dir, node, prose.Size(lastSize)),
			Fix:  model.Advise("Make room, or name another FILE.").And(archives.RemoveOld)}}
	case free-lastSize < lastSize/2:
		return []model.Finding{{Level: model.Warn, Key: "free-space", Subjects: []string{ip}, Volatile: true,
			Text: fmt.Sprintf("only %s is free in %s on %s, and the last archive took %s", prose.Size(free), dir, node,
				prose.Size(lastSize)),
			Fix: model.Advise("Make room soon.")}}
	}
	return nil
}

// comparableHistory returns the history whose Sizes say how large this export usually is. For the export of one node, those are only
// the recent verified exports of that node with the same contents, because the archives of different nodes differ in size.
func comparableHistory(r model.Request, c model.Cluster) model.History {
	history := c.History
	if r.Operation != "export node" {
		return history
	}

	planned := backups.Archive{Operation: r.Operation, Contents: archives.Contents(r), Node: c.StepNode(archives.ExportNode(r, c))}
	history.Sizes = nil
	for _, earlier := range history.Earlier {
		if earlier.Verdict != backups.Verified || earlier.Series() != planned.Series() {
			continue
		}

		history.Sizes = append(history.Sizes, earlier.Size)
		// If somebody accepted this smaller size, the sizes before it no longer say what is usual.
		if earlier.AcceptedBy != "" || len(history.Sizes) == sizeSamples {
			break
		}
	}

	return history
}

// sizeSamples is the number of earlier archives from which the usual size is computed.
const sizeSamples = 7

// tooSmallAdvice explains that an archive is suspect only because of its size, and offers to accept it.
func tooSmallAdvice(c model.Cluster, h model.History, a backups.Archive) (why string, next model.Advice) {
	why = fmt.Sprintf("its size is %s, and the usual size is %s", prose.Size(a.Size), prose.Size(archives.UsualSize(h)))
	next = model.Offer(
		"If the data has shrunk permanently, an approver can accept this backup with %s. The config's backup.band sets the limit.",
		c.Command("backups", "accept", c.Run))
	return why, next
}
