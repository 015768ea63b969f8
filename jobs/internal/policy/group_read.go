package policy

import (
	"slices"

	"alsbot/config"
	"alsbot/runs"
)

// GroupAnswersPrivately is AnswersPrivately for a run on a group. The person hasn't named each cluster. So a cluster that has its own
// access lists, and that not everybody may see, keeps the answer private outside its own channels. This holds for mentions too.
func (p Rules) GroupAnswersPrivately(r runs.Run) bool {
	if person := r.By.Source == runs.FromSlack || r.By.Source == runs.FromLocal; !person || !ReadOnly(r) {
		return false
	}
	return slices.ContainsFunc(r.Members, func(m runs.Member) bool {
		c, _ := p.Config.Cluster(m.Cluster)
		own := c.Access.Viewer != nil || c.Access.Operator != nil || c.Access.Approver != nil
		restricted := own && !slices.Contains(c.AccessOf(p.Config.Access).Viewer, "*")
		elsewhere := r.Origin.Channel == "" || r.Origin.Channel != c.Channel && r.Origin.Channel != c.Approvals
		return restricted && elsewhere || c.Reads == config.ReadsPrivate && r.Origin.Thread == ""
	})
}
