package backup

import (
	"slices"
	"strconv"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/nodescript"
	"alsbot/internal/text/prose"
)

var leftoversScript = nodescript.Load("archive/leftovers.sh")

var stepLeftovers = model.StepID{Key: "leftovers", Label: "remove the unfinished files of failed backups"}

// factLeftover begins the key of the fact about one unfinished file.
const factLeftover = "leftover:"

// planLeftovers adds the steps that remove the unfinished files of failed backups. It skips the hosts that didn't answer or are no longer
// in the config.
func planLeftovers(p *model.Plan, c model.Cluster, rs model.Results) {
	unreached := rs.Unreached()
	var leftovers []backups.Archive
	for _, archive := range archives.Leftovers(c.History.Archives) {
		if !archives.HasLeft(c, archive) && !slices.Contains(unreached, archive.Node) {
			leftovers = append(leftovers, archive)
		}
	}

	for _, batch := range archives.Batches(stepLeftovers, leftovers) {
		var paths []string
		for _, archive := range batch.Archives {
			paths = append(paths, archive.Leftover)
			where := archive.Leftover + " on " + model.NodeName(archive.Node)
			p.Facts = append(p.Facts, model.Fact{Key: factLeftover + archive.Run, Name: "unfinished", Value: where})
		}

		remove := batch.ID.Step(batch.Node, leftoversScript.Command(paths...)).Tolerated().WithLimit(model.ProbeLimit)
		remove.Harmless = true
		p.Steps = append(p.Steps, remove)
	}
}

// withLeftovers adds to a verdict what happened to the unfinished files that the plan was to remove.
func withLeftovers(v model.Verdict, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	var planned []backups.Archive
	for _, archive := range c.History.Archives {
		if archive.Leftover != "" && p.FactByKey(factLeftover+archive.Run).Value != "" {
			planned = append(planned, archive)
		}
	}

	removed := 0
	var staying []string
	for _, batch := range archives.Batches(stepLeftovers, planned) {
		result, _ := rs.Of(batch.ID, batch.Node)
		output := model.KeyValues(result.Output)
		for i, archive := range batch.Archives {
			outcome := output["f"+strconv.Itoa(i)]
			if outcome != "removed" && outcome != backups.Missing {
				staying = append(staying, p.FactByKey(factLeftover+archive.Run).Value)
				continue
			}

			if outcome == "removed" {
				removed++
			}
			v.Archives = append(v.Archives, backups.Archive{Run: archive.Run, Gone: "removed by retention"})
		}
	}

	if removed > 0 {
		v.Summary += " Removed " + prose.Count(removed, "unfinished file") + "."
	}

	if len(staying) > 0 {
		v.Concern = true
		v.Summary += " alsbot couldn't remove the unfinished " + prose.UpToThree(staying) + "."
	}

	return v
}
