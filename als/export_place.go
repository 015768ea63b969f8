package als

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"alsbot/als/kato"
	"alsbot/backups"
)

// Where archives go: what stands there, whether it may, and how much room there is.

// exportNames returns the directory ("" is the login user's home) and the base
// names of the target and of the private directory.
func exportNames(r Request, c Cluster) (dir, base, temp string, err error) {
	base = archiveName(c, false)
	dir = c.BackupDir
	if file := r.Arg(0); file != "" {
		dir, base = path.Split(file)
		if dir = path.Clean(dir); dir == "/tmp" {
			return "", "", "", refuse(chooseBackupDir, "a reboot may empty /tmp, so archives can't go there")
		}
	}
	if dir != "" {
		if err := checkPath("the directory", KindPath, dir); err != nil {
			return "", "", "", err
		}
		if s, own := systemDir(dir); own {
			return "", "", "", refuseSystemDir(dir, s)
		}
	}
	return dir, base, ".alsbot-" + c.Run, nil
}

func targetProbe(id stepID, node, dir, base, temp string) Step {
	return id.probe(node, script(mountOf+exportProbe, "alsbot-look", dir, base, temp))
}

// isAt reports whether an archive stood at a path on a node, or on a remote filesystem
// that the node has mounted there.
func isAt(c Cluster, a backups.Archive, node, file string, mount backups.Mount) bool {
	return a.Path == file && (c.at(a.Node) == node || a.Mount != nil && *a.Mount == mount && mount.Remote())
}

// runsThatMade names the cluster's archives that the file at a path on a node is, by its SHA-256.
func runsThatMade(c Cluster, node, file, sum string, mount backups.Mount) (runs []string) {
	for _, a := range c.History.Archives {
		if a.Cluster == c.Name && a.Node != "" && a.Gone == "" && a.SHA256 == sum && isAt(c, a, node, file, mount) {
			runs = append(runs, a.Run)
		}
	}
	return runs
}

// archiveAt returns the backup that the file at a path is, by its size.
func archiveAt(c Cluster, node, file, bytes string, mount backups.Mount) (backups.Archive, bool) {
	i := slices.IndexFunc(c.History.Earlier, func(a backups.Archive) bool {
		return a.Gone == "" && isAt(c, a, node, file, mount) && strconv.FormatInt(a.Size, 10) == bytes
	})
	if i < 0 {
		return backups.Archive{}, false
	}
	return c.History.Earlier[i], true
}

// otherBackup says whose backup stands at a path if it is of another series than this
// export's: it isn't what the export may replace. "" is none.
func otherBackup(r Request, c Cluster, node, file string, mount backups.Mount) string {
	own := backups.Archive{Operation: r.Operation, Contents: Contents(r), Node: node}
	for _, a := range c.History.Earlier {
		if a.Gone == "" && isAt(c, a, node, file, mount) && a.Series() != own.Series() {
			return a.Origin()
		}
	}
	if mount.Remote() && slices.ContainsFunc(c.History.Foreign,
		func(a backups.Archive) bool { return a.Mount != nil && *a.Mount == mount && a.Path == file }) {
		return "another cluster" // which not everyone may see
	}
	return ""
}

// AsideName returns the name that the file at an export's target gets.
func AsideName(target, run string) string {
	return strings.TrimSuffix(target, ".tgz") + "-before-" + run + ".tgz"
}

// targetArg is where an archive is to go, as a person or the config says; "" is
// the login user's home. word is how the usage calls it.
type targetArg struct{ value, word string }

// finding returns the finding that stops a plan because of its target, if there
// is one.
func (t targetArg) finding(probe Result, seen map[string]string, base string) (Finding, bool) {
	stop := func(fix Advice, format string, args ...any) (Finding, bool) {
		return Finding{Level: Stop, Text: fmt.Sprintf(format, args...), Fix: fix}, true
	}
	who := nodeWords(probe.Node)
	if probe.Trouble != "" || probe.Exit != 0 || seen["dir"] == "" {
		if f, bad := whyFailed(probe, cleanExit); bad {
			return f.Finding, true
		}
		return stop(Advice{}, "%s on %s gave no answer", cmp.Or(probe.Step, probeTarget.label), who)
	}
	if seen["state"] == "missing" {
		return stop(Advise("Create or mount it, or name another %s.", t.word), "there is no directory %s on %s",
			kato.QuotedName(seen["dir"], 255), who)
	}
	if err := checkPath("the directory on "+who, KindPath, seen["real"]); err != nil {
		return findingOf(Stop, err), true
	}
	if s, own := systemDir(seen["real"]); own && (t.value != "" || s != "/root") {
		f := findingOf(Stop, refuseSystemDir(seen["real"], s))
		f.Fix.Reword = true
		return f, true
	}
	switch {
	case seen["state"] != "writable":
		return stop(Advise("Give the login user write access there."), "%s on %s isn't writable", seen["real"], who)
	case seen["target"] != "absent" && seen["target"] != "file":
		f, bad := stop(Advise("Name another %s.", t.word), "%s on %s isn't a regular file", path.Join(seen["real"], base), who)
		f.Fix.Reword = true
		return f, bad
	case seen["temp"] != "absent":
		return stop(Advise("Check it, then delete it."), "a file with the temporary name already exists in %s on %s", seen["real"], who)
	}
	return Finding{}, false
}

// spaceFindings compares the free space with the size of the last archive.
func spaceFindings(c Cluster, seen map[string]string, ip string) []Finding {
	var out Findings
	dir := seen["real"]
	free, err := strconv.ParseInt(seen["free"], 10, 64)
	switch {
	case err != nil:
		out = append(out, Finding{Level: Warn, Key: "unseen-free-space", Subjects: []string{ip},
			Text: "the free space in " + dir + " on " + nodeWords(ip) + " couldn't be read", Fix: Advise("Check with %s there.", Typed("df"))})
	case len(c.History.Sizes) == 0 && free < 1<<30:
		out = append(out, Finding{Level: Warn, Key: "free-space", Subjects: []string{ip}, Volatile: true,
			Text: fmt.Sprintf("%s is free in %s on %s, and there is no earlier export to compare with", size(free), dir, nodeWords(ip)),
			Fix:  Advise("Make sure it is enough.")})
	case len(c.History.Sizes) == 0:
	case free < c.History.Sizes[0]:
		out = append(out, Finding{Level: Stop, Key: "free-space", Subjects: []string{ip}, Volatile: true,
			Text: fmt.Sprintf("%s is free in %s on %s, but the last archive took %s", size(free), dir, nodeWords(ip), size(c.History.Sizes[0])),
			Fix:  Advise("Make room, or name another FILE.")})
	case free-c.History.Sizes[0] < c.History.Sizes[0]/2:
		out = append(out, Finding{Level: Warn, Key: "free-space", Subjects: []string{ip}, Volatile: true,
			Text: fmt.Sprintf("only %s is free in %s on %s, and the last archive took %s", size(free), dir, nodeWords(ip),
				size(c.History.Sizes[0])), Fix: Advise("Make room soon.")})
	}
	return out
}

// comparableHistory returns the history with the sizes of only those archives that have the data of the
// same node: another node's have another size.
func comparableHistory(r Request, c Cluster) History {
	h := c.History
	if r.Operation != "export node" {
		return h
	}
	own := backups.Archive{Operation: r.Operation, Contents: Contents(r), Node: c.at(exportNode(r, c))}
	h.Sizes = nil
	for _, a := range h.Earlier {
		if a.Verdict == backups.Verified && a.Series() == own.Series() && len(h.Sizes) < usualOf {
			if h.Sizes = append(h.Sizes, a.Size); a.AcceptedBy != "" {
				break
			}
		}
	}
	return h
}

const (
	halfBand = 0.5 // the default of Cluster.Band
	usualOf  = 7   // earlier archives say what is usual
)

// leastSize returns the size below which an archive is suspect: a part of the median of earlier ones.
func leastSize(c Cluster) int64 {
	return int64(float64(c.History.usualSize()) * cmp.Or(c.Band, halfBand))
}

// usualSize returns the median of the earlier sizes; 0 if there are none.
func (h History) usualSize() int64 {
	if len(h.Sizes) == 0 {
		return 0
	}
	return slices.Sorted(slices.Values(h.Sizes))[len(h.Sizes)/2]
}

// shrunk says, as a clause, why an archive is suspect whose sole doubt is its size, and offers to accept it.
func shrunk(c Cluster, h History, a backups.Archive) (why string, next Advice) {
	return fmt.Sprintf("its size is %s, and the usual size is %s", size(a.Size), size(h.usualSize())),
		offer("If the data has shrunk for good, an approver can accept this backup with %s. The config's backup.band sets the limit.",
			c.command("backups", "accept", c.Run))
}
