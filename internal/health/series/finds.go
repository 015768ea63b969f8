package series

import (
	"fmt"

	"alsbot/internal/model"
	"alsbot/internal/model/coverage"
	"alsbot/internal/text/prose"
)

const (
	maxFindRows = 5
	rowsPerFind = 3 // On a phone, the row of a find takes as much space as the rows of this many good series.
)

// FindRows returns the rows about data that no series backs up, each with the line of config that would cover it.
// Further rows name the hosts that couldn't be searched, and say where alsbot searched.
func FindRows(c coverage.Cluster) (rows []model.Line) {
	for _, find := range c.Finds[:min(len(c.Finds), maxFindRows)] {
		rows = append(rows, model.Line{Icon: model.IconWarn, Head: find.String(), Text: "no backup. " + find.Fix()})
	}

	if len(c.Finds) > 0 {
		rows = append(rows, model.Line{Small: true, Text: c.Finds[0].BySetup()})
	}
	if more := len(c.Finds) - maxFindRows; more > 0 {
		rows = append(rows, model.Line{Icon: model.IconWarn, Head: fmt.Sprintf("%d more", more), Text: "`alsbot check --connect` lists all."})
	}

	for _, sentence := range c.UnsearchedSentences() {
		rows = append(rows, model.Line{Icon: model.IconWarn, Text: sentence})
	}

	if c.IsSurveyed {
		rows = append(rows, model.Line{Small: true, Text: "Searched: databases, Docker, services, mail, " + prose.JoinAll(coverage.Roots)})
	}
	if len(c.LeftOut) > 0 {
		rows = append(rows, model.Line{Small: true, Text: "Left out on purpose: " + prose.UpToThree(c.LeftOut)})
	}

	return rows
}

// headlineOfGood returns the headline for series that are all good. It says "everything" only if a search found no other data.
func headlineOfGood(c coverage.Cluster) model.Line {
	switch {
	case len(c.Finds) > 0:
		return model.Line{Icon: model.IconWarn, Text: "Some data has no backup."}
	case len(c.Unsearched) > 0:
		return model.Line{Icon: model.IconWarn, Text: "The backups are good, but other data may have none."}
	case !c.IsSurveyed:
		return model.Line{Text: "The backups are good."}
	}
	return model.Line{Text: "Everything has a good backup."}
}
