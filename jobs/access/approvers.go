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

// approversLookupLimit is how long alsbot may take to find out who can approve a request, before it posts that request.
const approversLookupLimit = 5 * time.Second

// WhyUnapprovable says why a request can't get enough approvals with the present approvers. It returns "" if it can, or if the
// lookup fails.
func (rs *Rights) WhyUnapprovable(ctx context.Context, r runs.Run) string {
	ctx, cancel := context.WithTimeout(ctx, approversLookupLimit)
	defer cancel()

	quorum := rs.approvalFor(r).Quorum
	count, requesterIsApprover, err := rs.countApprovers(ctx, r, quorum, Cached)
	if err == nil && count < quorum { // The cache may lack approvers who were added recently.
		count, requesterIsApprover, err = rs.countApprovers(ctx, r, quorum, Fresh)
	}
	if err != nil {
		rs.Log.Warn("looking up who can approve", "run", r.ID, "error", err)
		return ""
	}
	if count >= quorum {
		return ""
	}

	var text string
	switch {
	case count > 0:
		text = fmt.Sprintf("only %d of the %d required approvers can approve on @%s", count, quorum, r.Request.Cluster)
	case requesterIsApprover:
		text = "no one else can approve this: the requester is the only approver on @" + r.Request.Cluster
	default:
		text = "no one can approve this: no full member of the workspace is an approver on @" + r.Request.Cluster
	}
	text += ". It will expire unless someone is added to `access.approver` or its user group"

	ownVoteWouldSuffice := requesterIsApprover && count+1 >= quorum
	return strings.TrimRight(text+". "+rs.adviseOtherRules(r, ownVoteWouldSuffice).Text, ". ")
}

// adviseOtherRules suggests how to change the rules of approval for a run that can't get enough approvals: to let requesters approve their
// own requests if that would suffice, or to drop the approval if the cluster has no approvers. The advice is empty if neither helps.
func (rs *Rights) adviseOtherRules(r runs.Run, ownVoteWouldSuffice bool) model.Advice {
	cluster, _ := rs.Config.Cluster(r.Request.Cluster)
	if ownVoteWouldSuffice {
		return configured.AdviseOwnApprovals(rs.Config, cluster)
	}

	noApproval := policy.Rules{Config: rs.Config}.AdviseNoApproval(r)
	if noApproval.Empty() || len(cluster.AccessOf(rs.Config.Access).Approver) > 0 {
		return model.Advice{}
	}
	return noApproval.And(model.Advise("Then cancel this request, and type its command again."))
}

// countApprovers counts the people who can approve a run, and stops at limit. requesterIsApprover is true if it came across the requester
// as an approver whose own approval doesn't count.
func (rs *Rights) countApprovers(ctx context.Context, r runs.Run, limit int, f Freshness) (count int, requesterIsApprover bool, err error) {
	var users []string
	for _, id := range audience.AccessTo(rs.Config, r.Request.Cluster).Approver {
		switch {
		case id == "*": // Everybody is an approver.
			return limit, false, nil
		case isUserGroup(id):
			members, err := rs.Directory.Members(ctx, id, f)
			if err != nil {
				return 0, false, fmt.Errorf("looking up user group %s: %w", id, err)
			}
			users = append(users, members...)
		default:
			users = append(users, id)
		}
	}

	slices.Sort(users)
	requester, _ := rs.inSlack(r.By)
	for _, user := range slices.Compact(users) {
		person, err := rs.Directory.Person(ctx, user, f)
		if err != nil {
			return 0, false, fmt.Errorf("looking up user %s: %w", user, err)
		}

		switch {
		case !person.Membership.Counts(): // Guests, bots and other accounts without access can't approve.
		case user == requester && !rs.approvalFor(r).Self:
			requesterIsApprover = true
		default:
			count++
		}
		if count >= limit {
			break
		}
	}

	return count, requesterIsApprover, nil
}
