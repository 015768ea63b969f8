package archives

import (
	"cmp"
	"fmt"
	"path"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/planning/failure"
	"alsbot/internal/planning/precheck"
	"alsbot/internal/text/printed"
)

// TargetID identifies the step that runs TargetScript before an export.
var TargetID = model.StepID{Key: "target", Label: "look at the target"}

// IsAt reports whether an archive is recorded at the path file on a node. That includes an archive that another node wrote, if it is
// on the same remote filesystem. mount is the filesystem that the node has at that path.
func IsAt(c model.Cluster, archive backups.Archive, node, file string, mount backups.Mount) bool {
	if archive.Path != file {
		return false
	}

	isOnSameShare := archive.Mount != nil && *archive.Mount == mount && mount.Remote()
	return isOnSameShare || c.StepNode(archive.Node) == node
}

// RunsThatMade returns the IDs of the cluster's recorded archives that have this path on this node, and this SHA-256.
func RunsThatMade(c model.Cluster, node, file, sum string, mount backups.Mount) (runs []string) {
	for _, archive := range c.History.Archives {
		isOnOwnNode := archive.Cluster == c.Name && archive.Node != "" && archive.Gone == ""
		if isOnOwnNode && archive.SHA256 == sum && IsAt(c, archive, node, file, mount) {
			runs = append(runs, archive.Run)
		}
	}
	return runs
}

// TargetArg is the location to which an archive is to go. Value comes from the request or the config, and "" means the login
// user's home. Word is the name of the argument in advice, such as "--to PATH".
type TargetArg struct{ Value, Word string }

// Finding returns the reason why an archive can't be written to the target on a node, such as a missing or read-only directory. It
// reports false if the target is usable. probe is the result of the step that inspected the target, seen is that step's output, and
// base is the name of the target's file.
func (t TargetArg) Finding(probe model.Result, seen map[string]string, base string) (model.Finding, bool) {
	stop := func(fix model.Advice, format string, args ...any) (model.Finding, bool) {
		return model.Finding{Level: model.Stop, Text: fmt.Sprintf(format, args...), Fix: fix, Nodes: []string{probe.Node}}, true
	}

	node := model.NodeName(probe.Node)
	hasAnswered := probe.Trouble == "" && probe.Exit == 0 && seen["dir"] != ""
	if !hasAnswered {
		if reason, failed := failure.Why(probe, failure.CleanExit); failed {
			return reason.Finding, true
		}
		return stop(model.Advice{}, "%s on %s gave no answer", cmp.Or(probe.Step, TargetID.Label), node)
	}

	if seen["state"] == "missing" {
		return stop(model.Advise("Create or mount it, or name another %s.", t.Word), "there is no directory %s on %s",
			printed.QuotedName(seen["dir"], 255), node)
	}

	dir := seen["real"] // the directory, with its links resolved
	if err := model.CheckPath("the directory on "+node, model.KindPath, dir); err != nil {
		return model.FindingOf(model.Stop, err), true
	}

	// /root is allowed as the default target, because it is the home of a login user who is root.
	systemDir, isSystemDir := precheck.SystemDir(dir)
	isRootsHome := t.Value == "" && systemDir == "/root"
	if isSystemDir && !isRootsHome {
		finding := model.FindingOf(model.Stop, precheck.RefuseSystemDir(dir, systemDir))
		finding.Fix.Reword = true
		return finding, true
	}

	switch {
	case seen["state"] != "writable":
		return stop(model.Advise("Give the login user write access there."), "%s on %s isn't writable", dir, node)
	case seen["target"] != "absent" && seen["target"] != "file":
		finding, _ := stop(model.Advise("Name another %s.", t.Word), "%s on %s isn't a regular file", path.Join(dir, base), node)
		finding.Fix.Reword = true
		return finding, true
	case seen["temp"] != "absent":
		return stop(model.Advise("Check it, then delete it."), "a file with the temporary name already exists in %s on %s", dir, node)
	}

	return model.Finding{}, false
}
