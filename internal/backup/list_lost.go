package backup

import (
	"fmt"
	"slices"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/text/prose"
)

// adviseOnLost tells people which nodes have lost some backups, whose files are missing or changed there, and whether copies remain.
func adviseOnLost(c model.Cluster, lost []backups.Archive) model.Advice {
	var nodes, uncopied []string
	condition := "gone from"
	isUsable := func(place backups.Copy) bool { return place.Good() && place.Away.IsZero() }
	for _, archive := range lost {
		nodes = append(nodes, model.NodeName(archive.Node))
		if archive.Seen != backups.Missing {
			condition = "missing or changed on"
		}
		if !slices.ContainsFunc(archive.Places(), isUsable) {
			uncopied = append(uncopied, archive.Run)
		}
	}

	what := fmt.Sprintf("%s %s %s %s",
		prose.Count(len(lost), "backup"), prose.IsOrAre(len(lost)), condition, prose.UpToThree(prose.Unique(nodes)))
	switch {
	case len(uncopied) > 0:
		return model.Advise("%s. No copy of %s is within reach. To check again, type %s.", what, prose.UpToThree(uncopied),
			c.Command("backups", "verify", uncopied[0]))
	case len(lost) == 1:
		return model.Advise("%s. Its copy remains.", what)
	}

	return model.Advise("%s. Their copies remain.", what)
}
