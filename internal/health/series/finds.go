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

// FindRows returns the rows of `backups` about data that alsbot found on the hosts, and that no backup covers. Each has the line of config
// that would cover the data. Further rows name the hosts that couldn't be searched, and say where alsbot searched.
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

// headlineOfGood returns the headline of `backups` if all configured backups are good. c is the result of searching the hosts
// for data without a backup. The headline says "everything" only if that search found none.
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
