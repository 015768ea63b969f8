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

// planLeftovers adds the steps that remove the unfinished files of failed backups.
func planLeftovers(p *model.Plan, c model.Cluster, rs model.Results) {
	unreached := rs.Unreached()
	left := slices.DeleteFunc(archives.Leftovers(c.History.Archives), func(a backups.Archive) bool {
		return archives.HasLeft(c, a) || slices.Contains(unreached, a.Node)
	})

	for _, b := range archives.Batches(stepLeftovers, left) {
		var paths []string
		for _, a := range b.Archives {
			paths = append(paths, a.Leftover)
			p.Facts = append(p.Facts, model.Fact{Key: factLeftover + a.Run, Name: "unfinished", Value: a.Leftover + " on " + model.NodeName(a.Node)})
		}
		remove := b.ID.Step(b.Node, leftoversScript.Command(paths...)).Tolerated().WithLimit(model.ProbeLimit)
		remove.Harmless = true
		p.Steps = append(p.Steps, remove)
	}
}

// withLeftovers adds to a verdict what has become of the unfinished files.
func withLeftovers(v model.Verdict, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	left := slices.DeleteFunc(slices.Clone(c.History.Archives), func(a backups.Archive) bool {
		return a.Leftover == "" || p.FactByKey(factLeftover+a.Run).Value == ""
	})
	removed := 0
	var staying []string

	for _, b := range archives.Batches(stepLeftovers, left) {
		res, _ := rs.Of(b.ID, b.Node)
		said := model.KeyValues(res.Output)
		for i, a := range b.Archives {
			switch said["f"+strconv.Itoa(i)] {
			case "removed":
				removed++
			case backups.Missing:
			default:
				staying = append(staying, p.FactByKey(factLeftover+a.Run).Value)
				continue
			}
			v.Archives = append(v.Archives, backups.Archive{Run: a.Run, Gone: "removed by retention"})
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
