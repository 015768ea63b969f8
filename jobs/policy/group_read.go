package policy

import (
	"slices"

	"alsbot/internal/config"
	"alsbot/internal/present/audience"
	"alsbot/internal/runs"
)

// GroupAnswersPrivately is AnswersPrivately for a run on a group. The person hasn't named each cluster. So a cluster that has its own
// access lists, and that not everybody may see, keeps the answer private outside its own channels. This holds for mentions too.
func (p Rules) GroupAnswersPrivately(r runs.Run) bool {
	byPerson := r.By.Source == runs.FromSlack || r.By.Source == runs.FromLocal
	if !byPerson || !ReadOnly(r) {
		return false
	}
	return slices.ContainsFunc(r.Members, func(m runs.Member) bool {
		c, _ := p.Config.Cluster(m.Cluster)
		// Only a mention has a thread. Others see its answer there, even if the cluster's reads are private.
		return !audience.OfChannel(p.Config, r.Origin.Channel).MaySee(c.Name) || (c.Reads == config.ReadsPrivate && r.Origin.Thread == "")
	})
}
