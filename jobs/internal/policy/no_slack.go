package policy

import (
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/runs"
)

// CheckApprovable refuses a request that needs approval if alsbot runs without Slack, where nobody could approve it.
func (p Rules) CheckApprovable(r runs.Run) error {
	if p.Config.HasSlack() || r.Request.Dry || !p.NeedsApproval(r) {
		return nil
	}
	const connect = "Connect Slack, as docs/slack.md shows"
	refusal := model.NothingStarted(model.Refusal{Text: "`" + r.Request.Operation + "` needs approval, and approvals need Slack",
		Next: model.Advise(connect)})
	// No line of the config lifts an approval that is needed for another reason than the effect.
	const noEffect = ""
	if p.Guards(r.Request, noEffect) {
		return refusal
	}
	stronger := slices.Index(model.Effects, r.Effect) + 1
	var kept []string
	for _, effect := range model.Effects[stronger:] {
		if slices.Contains(p.Config.ApprovalOf(r.Request.Cluster).Effects, string(effect)) {
			kept = append(kept, string(effect))
		}
	}
	refusal.Next = model.Advise(connect+". Or let it run without approval: uncomment or add the line `approval: {effects: [%s]}` in %s, "+
		"and run `alsbot reload`", strings.Join(kept, ", "), p.Config.Path)
	return refusal
}
