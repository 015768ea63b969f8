package access

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/ops/configured"
	"alsbot/internal/present/audience"
	"alsbot/internal/runs"
	"alsbot/jobs/policy"
)

// approversLookupLimit is how long alsbot looks up, before it posts a request, who
// can approve it.
const approversLookupLimit = 5 * time.Second

// WhyUnapprovable says why a request can't get enough approvals with the present approvers. It returns "" if it can, or if the
// lookup fails.
func (rs *Rights) WhyUnapprovable(ctx context.Context, r runs.Run) string {
	ctx, cancel := context.WithTimeout(ctx, approversLookupLimit)
	defer cancel()

	quorum := rs.approvalFor(r).Quorum
	cluster := r.Request.Cluster
	able, own, err := rs.approvers(ctx, r, quorum, Cached)
	if err == nil && able < quorum { // The cache may lack approvers who were added recently.
		able, own, err = rs.approvers(ctx, r, quorum, Fresh)
	}

	var says string
	switch {
	case err != nil:
		rs.Log.Warn("looking up who can approve", "run", r.ID, "error", err)
		return ""
	case able >= quorum:
		return ""
	case able > 0:
		says = fmt.Sprintf("only %d of the %d required approvers can approve on @%s", able, quorum, cluster)
	case own:
		says = "no one else can approve this: the requester is the only approver on @" + cluster
	default:
		says = "no one can approve this: no full member of the workspace is an approver on @" + cluster
	}

	says += ". It will expire unless someone is added to `access.approver` or its user group"
	c, _ := rs.Config.Cluster(cluster)
	var fix model.Advice
	if own && able+1 >= quorum {
		fix = configured.AdviseOwnApprovals(rs.Config, c)
	} else if line := (policy.Rules{Config: rs.Config}).AdviseNoApproval(r); !line.Empty() && len(c.AccessOf(rs.Config.Access).Approver) == 0 {
		fix = line.And(model.Advise("Then cancel this request, and type its command again."))
	}

	return strings.TrimRight(says+". "+fix.Text, ". ")
}

// approvers counts the people who can approve a run, up to most. own is true if the requester is an approver whose approval doesn't
// count.
func (rs *Rights) approvers(ctx context.Context, r runs.Run, most int, f Freshness) (able int, own bool, err error) {
	var users []string
	for _, id := range audience.AccessTo(rs.Config, r.Request.Cluster).Approver {
		some := []string{id}
		if id == "*" { // Everybody is an approver.
			return most, false, nil
		} else if strings.HasPrefix(id, "S") { // In Slack, the IDs of user groups begin with S.
			if some, err = rs.Directory.Members(ctx, id, f); err != nil {
				return 0, false, fmt.Errorf("looking up user group %s: %w", id, err)
			}
		}
		users = append(users, some...)
	}

	slices.Sort(users)
	requester, _ := rs.inSlack(r.By)
	for _, user := range slices.Compact(users) {
		who, err := rs.Directory.Person(ctx, user, f)
		switch {
		case err != nil:
			return 0, false, fmt.Errorf("looking up user %s: %w", user, err)
		case !who.Standing.Counts(): // Guests, bots and other accounts without access can't approve.
		case user == requester && !rs.approvalFor(r).Self:
			own = true
		default:
			able++
		}

		if able >= most {
			break
		}
	}

	return able, own, nil
}
