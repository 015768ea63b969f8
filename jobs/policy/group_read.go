package policy

import (
	"alsbot/internal/config"
	"alsbot/internal/present/audience"
	"alsbot/internal/runs"
)

// GroupAnswersPrivately reports whether the result of a read-only command on a group is shown only to the person who typed it. That is so
// if the config makes the reads of one of its clusters private. It is also so if the channel's readers may not see one of the clusters,
// because the person didn't name each. This second rule also applies if the command was an @-mention of the bot.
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
