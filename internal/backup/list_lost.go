package backup

import (
	"fmt"
	"slices"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/text/prose"
)

// adviseOnLost says which nodes no longer have some backups as they were recorded, and whether copies remain.
func adviseOnLost(c model.Cluster, lost []backups.Archive) model.Advice {
	var nodes, uncopied []string
	state := "gone from"
	for _, a := range lost {
		nodes = append(nodes, model.NodeName(a.Node))
		if a.Seen != backups.Missing {
			state = "missing or changed on"
		}
		if !slices.ContainsFunc(a.Places(), func(one backups.Copy) bool { return one.Good() && one.Away.IsZero() }) {
			uncopied = append(uncopied, a.Run)
		}
	}

	what := fmt.Sprintf("%s %s %s %s", prose.Count(len(lost), "backup"), prose.IsOrAre(len(lost)), state, prose.UpToThree(prose.Unique(nodes)))
	switch {
	case len(uncopied) > 0:
		return model.Advise("%s. No copy of %s is within reach. To check again, type %s.", what, prose.UpToThree(uncopied),
			c.Command("backups", "verify", uncopied[0]))
	case len(lost) == 1:
		return model.Advise("%s. Its copy remains.", what)
	}

	return model.Advise("%s. Their copies remain.", what)
}
