package backup

import (
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/planning/precheck"
	"alsbot/internal/text/prose"
)

// This file checks an export's destination: whether it is allowed, which file is there now, and how much space is free.

// exportNames returns the directory ("" is the login user's home) and the base
// names of the target and of the private directory.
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
		if s, own := precheck.SystemDir(dir); own {
			return "", "", "", precheck.RefuseSystemDir(dir, s)
		}
	}

	return dir, base, ".alsbot-" + c.Run, nil
}

func targetProbe(id model.StepID, node, dir, base, temp string) model.Step {
	return id.Probe(node, archives.TargetScript.Command(dir, base, temp))
}

// archiveAt finds the recorded backup with this path and size.
func archiveAt(c model.Cluster, node, file, bytes string, mount backups.Mount) (backups.Archive, bool) {
	i := slices.IndexFunc(c.History.Earlier, func(a backups.Archive) bool {
		return a.Gone == "" && archives.IsAt(c, a, node, file, mount) && strconv.FormatInt(a.Size, 10) == bytes
	})
	if i < 0 {
		return backups.Archive{}, false
	}
	return c.History.Earlier[i], true
}

// foreignBackupAt names the origin of the backup at a path if it belongs to another series or cluster, which this export must not
// replace. Otherwise it returns "".
func foreignBackupAt(r model.Request, c model.Cluster, node, file string, mount backups.Mount) string {
	own := backups.Archive{Operation: r.Operation, Contents: archives.Contents(r), Node: node}
	for _, a := range c.History.Earlier {
		if a.Gone == "" && archives.IsAt(c, a, node, file, mount) && a.Series() != own.Series() {
			return a.Origin()
		}
	}

	if mount.Remote() && slices.ContainsFunc(c.History.Foreign,
		func(a backups.Archive) bool { return a.Mount != nil && *a.Mount == mount && a.Path == file }) {
		// The other cluster isn't named, because the requester may not be allowed to see it.
		return "another cluster"
	}

	return ""
}

// AsideName returns the name under which a run keeps the file that was at its export's target.
func AsideName(target, run string) string {
	return strings.TrimSuffix(target, ".tgz") + "-before-" + run + ".tgz"
}

// spaceFindings compares the free space with the size of the last archive.
func spaceFindings(c model.Cluster, seen map[string]string, ip string) []model.Finding {
	var out model.Findings
	dir := seen["real"]
	free, err := strconv.ParseInt(seen["free"], 10, 64)
	switch {
	case err != nil:
		out = append(out, model.Finding{Level: model.Warn, Key: "unseen-free-space", Subjects: []string{ip},
			Text: "the free space in " + dir + " on " + model.NodeName(ip) + " couldn't be read",
			Fix:  model.Advise("Check with %s there.", model.Typed("df"))})
	// Sizes has the sizes of earlier archives, the newest first. Without one, less than 1 GiB is worth a warning.
	case len(c.History.Sizes) == 0 && free < 1<<30:
		out = append(out, model.Finding{Level: model.Warn, Key: "free-space", Subjects: []string{ip}, Volatile: true,
			Text: fmt.Sprintf("%s is free in %s on %s, and there is no earlier export to compare with", prose.Size(free), dir, model.NodeName(ip)),
			Fix:  model.Advise("Make sure it is enough.")})
	case len(c.History.Sizes) == 0:
	case free < c.History.Sizes[0]:
		out = append(out, model.Finding{Level: model.Stop, Key: "free-space", Subjects: []string{ip}, Volatile: true,
			Text: fmt.Sprintf("%s is free in %s on %s, but the last archive took %s", prose.Size(free), dir, model.NodeName(ip),
				prose.Size(c.History.Sizes[0])),
			Fix: model.Advise("Make room, or name another FILE.").And(archives.RemoveOld)})
	case free-c.History.Sizes[0] < c.History.Sizes[0]/2:
		out = append(out, model.Finding{Level: model.Warn, Key: "free-space", Subjects: []string{ip}, Volatile: true,
			Text: fmt.Sprintf("only %s is free in %s on %s, and the last archive took %s", prose.Size(free), dir, model.NodeName(ip),
				prose.Size(c.History.Sizes[0])), Fix: model.Advise("Make room soon.")})
	}

	return out
}

// comparableHistory returns the history with only the sizes that this export can be compared with: the archives of different nodes
// differ in size.
func comparableHistory(r model.Request, c model.Cluster) model.History {
	h := c.History
	if r.Operation != "export node" {
		return h
	}

	own := backups.Archive{Operation: r.Operation, Contents: archives.Contents(r), Node: c.StepNode(archives.ExportNode(r, c))}
	h.Sizes = nil
	for _, a := range h.Earlier {
		if a.Verdict == backups.Verified && a.Series() == own.Series() && len(h.Sizes) < sizeSamples {
			h.Sizes = append(h.Sizes, a.Size)
			// Somebody has accepted this smaller size, so the sizes before it no longer say what is usual.
			if a.AcceptedBy != "" {
				break
			}
		}
	}

	return h
}

// sizeSamples is the number of earlier archives from which the usual size is computed.
const sizeSamples = 7

// tooSmallAdvice explains that an archive is suspect only because of its size, and offers to accept it.
func tooSmallAdvice(c model.Cluster, h model.History, a backups.Archive) (why string, next model.Advice) {
	return fmt.Sprintf("its size is %s, and the usual size is %s", prose.Size(a.Size), prose.Size(archives.UsualSize(h))),
		model.Offer("If the data has shrunk permanently, an approver can accept this backup with %s. The config's backup.band sets the limit.",
			c.Command("backups", "accept", c.Run))
}
