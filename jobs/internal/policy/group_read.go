package policy

import (
	"slices"

	"alsbot/config"
	"alsbot/runs"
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
		return p.HiddenIn(r.Origin.Channel, c) || c.Reads == config.ReadsPrivate && r.Origin.Thread == ""
	})
}

// HiddenIn reports whether some readers of a channel may not be allowed to see a cluster. That holds outside the cluster's own
// channels, if the cluster has its own access lists and not everybody may see it.
func (p Rules) HiddenIn(channel string, c config.Cluster) bool {
	own := c.Access.Viewer != nil || c.Access.Operator != nil || c.Access.Approver != nil
	restricted := own && !slices.Contains(c.AccessOf(p.Config.Access).Viewer, "*")
	elsewhere := channel == "" || channel != c.Channel && channel != c.Approvals
	return restricted && elsewhere
}
