package hostbackup

import (
	"path"
	"slices"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/source"
)

// This file keeps `restore --of PATH`, which unpacks a whole archive, from succeeding without that path.

var stepRequire = model.StepID{Key: "source-require", Label: "check that the backup has the path"}

// findingWhole is the key of the warning that offers --file.
const findingWhole = "whole-archive"

// requirePath keeps `restore --of PATH` from succeeding without that path. It returns a step that fails if the archive lacks it, and warns
// that the whole archive is unpacked. A path that the config itself lists needs no step, because the record says whether it was saved.
// A path inside a restic snapshot is refused. Call this after the free space is checked, because it adds the advice of --file to that
// refusal.
func (t *target) requirePath(p *model.Plan, r model.Request, c model.Cluster) ([]model.Step, error) {
	file := path.Clean(r.Flag(archives.FlagOf))
	savedPath := nearestEnclosing(t.part.Paths, file)
	if slices.Contains(t.backup.Notes.AbsentPaths(), savedPath) {
		return nil, model.Refuse(offerSearch(c, t.backup, file), "%s doesn't have %s", originOf(c, t.backup), source.Quoted(file))
	}

	isBelowSavedPath := savedPath != "" && savedPath != file
	namesOnlyPart := isBelowSavedPath && !archives.IsNamed(t.backup, r.Flag(archives.FlagOf))
	restoreLess := model.Advise("One file or folder needs only its own room: add --file PATH.")
	if namesOnlyPart {
		restoreLess = offerSearch(c, t.backup, file)
	}

	if archives.HasSnapshot(t.backup) {
		if namesOnlyPart {
			return nil, model.Refuse(restoreLess, "%s is only a part of %s, and --of would unpack all of it", source.Quoted(file),
				t.backup.File)
		}
		restoreLess = restoreLess.And(adviseMissing("If the files are lost, type %s.", c, t.backup))
	}

	for i, finding := range p.Findings {
		if finding.Key == findingSpace && len(t.part.Paths) > 0 {
			p.Findings[i].Fix = restoreLess.And(finding.Fix)
		}
	}

	if !namesOnlyPart || isStopped(*p) {
		return nil, nil
	}

	p.Findings.Add(model.Finding{Level: model.Warn, Key: findingWhole, Fix: restoreLess,
		Text: "This unpacks the whole backup, which may lack " + source.Quoted(file)})
	args := append(searchArgs(t.file, file, archives.SearchLink), "require", "file")
	return []model.Step{t.step(stepRequire, fileScript, source.Part{}, args...)}, nil
}

// missingPathBlocker returns the blocker of a restore whose archive turned out to lack the path of --of, or else the zero value.
func missingPathBlocker(r model.Request, c model.Cluster, rs model.Results) blocker {
	res, ran := rs.Of(stepRequire, model.AnyNode)
	seen := model.KeyValues(res.Output)
	// Without a state, the step failed before it could search the archive.
	if !ran || res.OK() || seen["state"] == "" {
		return blocker{}
	}

	a, _ := archives.Recorded(c, r.Arg(0)) // The plan was made from this record.
	file := path.Clean(r.Flag(archives.FlagOf))
	switch seen["state"] {
	case archives.SearchLink:
		return blockedByLink(c, a, file, seen)
	case archives.SearchElsewhere:
		return ledElsewhere(c, a, file)
	}

	return blocker{originOf(c, a) + " doesn't have " + source.Quoted(file), offerSearch(c, a, file)}
}
