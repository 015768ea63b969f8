package policy

import (
	"alsbot/internal/config"
	"alsbot/internal/present/audience"
	"alsbot/internal/runs"
)

// GroupAnswersPrivately is AnswersPrivately for a run on a group. The person didn't name each cluster. So a cluster that has its own
// access lists, and that not everybody may see, keeps the answer private outside its own channels. This applies to mentions too.
func (p Rules) GroupAnswersPrivately(r runs.Run) bool {
	if !isPerson(r.By) || !ReadOnly(r) {
		return false
	}

	// Only a mention has a thread. Others see its answer there, even if the cluster's reads are private.
	isMention := r.Origin.Thread != ""
	readers := audience.OfChannel(p.Config, r.Origin.Channel)
	for _, member := range r.Members {
		cluster, _ := p.Config.Cluster(member.Cluster)
		keepsReadPrivate := cluster.Reads == config.ReadsPrivate && !isMention
		if keepsReadPrivate || !readers.MaySee(cluster.Name) {
			return true
		}
	}
	return false
}
