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

// requirePath returns the step that fails if the archive lacks the path of --of. The record answers that for a source's own paths.
// Call it after the plan's room is checked, because --file also helps where the whole archive doesn't fit.
func (t *target) requirePath(p *model.Plan, r model.Request, c model.Cluster) ([]model.Step, error) {
	file := path.Clean(r.Flag(archives.FlagOf))
	listed := nearest(t.part.Paths, file)
	isBelow := listed != "" && listed != file && !archives.IsNamed(t.backup, r.Flag(archives.FlagOf))
	if slices.Contains(t.backup.Notes.AbsentPaths(), listed) {
		return nil, model.Refuse(offerSearch(c, t.backup, file), "%s doesn't have %s", originOf(c, t.backup), source.Quoted(file))
	}

	less := model.Advise("One file or folder needs only its own room: add --file PATH.")
	if isBelow {
		less = offerSearch(c, t.backup, file)
	}

	if isBelow && archives.HasSnapshot(t.backup) {
		return nil, model.Refuse(less, "%s is only a part of %s, and --of would unpack all of it", source.Quoted(file), t.backup.File)
	}
	if archives.HasSnapshot(t.backup) {
		less = less.And(model.Advise("If the files are lost, type %s.", RestoreMissing(t.backup.Cluster, t.backup.Node)))
	}

	for i, f := range p.Findings {
		if f.Key == findingSpace && len(t.part.Paths) > 0 {
			p.Findings[i].Fix = less.And(f.Fix)
		}
	}

	if !isBelow || isStopped(*p) {
		return nil, nil
	}

	p.Findings.Add(model.Finding{Level: model.Warn, Key: findingWhole, Fix: less,
		Text: "This unpacks the whole backup, which may lack " + source.Quoted(file)})
	args := append(searchArgs(t.file, file, archives.SearchLink), "require", "file")
	return []model.Step{t.step(stepRequire, fileScript, source.Part{}, args...)}, nil
}

// lackedPath returns the obstacle of a restore whose archive has turned out to lack the path of --of.
func lackedPath(r model.Request, c model.Cluster, rs model.Results) blocker {
	res, ran := rs.Of(stepRequire, model.AnyNode)
	seen := model.KeyValues(res.Output)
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
