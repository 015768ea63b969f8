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

// IsAt reports whether an archive stood at a path on a node, or on a remote filesystem
// that the node has mounted there.
func IsAt(c model.Cluster, a backups.Archive, node, file string, mount backups.Mount) bool {
	return a.Path == file && (c.StepNode(a.Node) == node || a.Mount != nil && *a.Mount == mount && mount.Remote())
}

// RunsThatMade returns the IDs of the cluster's recorded archives that have this path on this node, and this SHA-256.
func RunsThatMade(c model.Cluster, node, file, sum string, mount backups.Mount) (runs []string) {
	for _, a := range c.History.Archives {
		if a.Cluster == c.Name && a.Node != "" && a.Gone == "" && a.SHA256 == sum && IsAt(c, a, node, file, mount) {
			runs = append(runs, a.Run)
		}
	}
	return runs
}

// TargetArg is the location to which an archive is to go. Value comes from the request or the config, and "" means the login
// user's home. Word is the name of the argument in advice, such as "--to PATH".
type TargetArg struct{ Value, Word string }

// Finding returns the finding that stops a plan because of its target, if there
// is one.
func (t TargetArg) Finding(probe model.Result, seen map[string]string, base string) (model.Finding, bool) {
	stop := func(fix model.Advice, format string, args ...any) (model.Finding, bool) {
		return model.Finding{Level: model.Stop, Text: fmt.Sprintf(format, args...), Fix: fix, Nodes: []string{probe.Node}}, true
	}
	who := model.NodeName(probe.Node)
	if probe.Trouble != "" || probe.Exit != 0 || seen["dir"] == "" {
		if f, bad := failure.Why(probe, failure.CleanExit); bad {
			return f.Finding, true
		}
		return stop(model.Advice{}, "%s on %s gave no answer", cmp.Or(probe.Step, TargetID.Label), who)
	}

	if seen["state"] == "missing" {
		return stop(model.Advise("Create or mount it, or name another %s.", t.Word), "there is no directory %s on %s",
			printed.QuotedName(seen["dir"], 255), who)
	}
	if err := model.CheckPath("the directory on "+who, model.KindPath, seen["real"]); err != nil {
		return model.FindingOf(model.Stop, err), true
	}

	// /root is allowed as the default target, because it is the home of a login user who is root.
	if s, own := precheck.SystemDir(seen["real"]); own && (t.Value != "" || s != "/root") {
		f := model.FindingOf(model.Stop, precheck.RefuseSystemDir(seen["real"], s))
		f.Fix.Reword = true
		return f, true
	}

	switch {
	case seen["state"] != "writable":
		return stop(model.Advise("Give the login user write access there."), "%s on %s isn't writable", seen["real"], who)
	case seen["target"] != "absent" && seen["target"] != "file":
		f, bad := stop(model.Advise("Name another %s.", t.Word), "%s on %s isn't a regular file", path.Join(seen["real"], base), who)
		f.Fix.Reword = true
		return f, bad
	case seen["temp"] != "absent":
		return stop(model.Advise("Check it, then delete it."), "a file with the temporary name already exists in %s on %s", seen["real"], who)
	}

	return model.Finding{}, false
}
