package slackapi

import (
	"fmt"
	"slices"

	"alsbot/internal/config"
	"alsbot/internal/text/prose"
)

// checkQuorums finds the clusters that have fewer approvers in Slack than a request needs. members has the user groups that could be
// looked up, and refused has the users without access. The result is a warning, because a group may grow at any time.
func checkQuorums(cfg *config.Config, members map[string][]string, refused []string) (found []CheckResult) {
	for _, cl := range cfg.Clusters {
		rules, access := cfg.ApprovalOf(cl.Name), cl.AccessOf(cfg.Access)
		approvers, known := peopleIn(access.Approver, members, refused)
		if len(rules.Effects) == 0 || len(access.Approver) == 0 || !known {
			continue
		}

		operators, _ := peopleIn(access.Operator, members, refused)
		allApprove := len(operators) > 0 && !slices.ContainsFunc(operators, func(id string) bool { return !slices.Contains(approvers, id) })
		// What the config shows by itself is checked without Slack.
		slackKnowsMore := slices.ContainsFunc(slices.Concat(access.Approver, access.Operator), func(id string) bool {
			return IsGroup(id) || slices.Contains(refused, id)
		})
		f := CheckResult{What: "slack approvers of @" + cl.Name, Warn: true}
		count := prose.Count(len(approvers), "approver")

		switch {
		case len(approvers) == 0:
			f.Text = "nobody can approve a request, because no approver is a full member of the workspace. Add one to access.approver"
		case len(approvers) < rules.Quorum:
			f.Text = fmt.Sprintf("the quorum of %d can't be reached, because the cluster has only %s. "+
				"Add people to its user group or to access.approver, or lower approval.quorum", rules.Quorum, count)
		case len(approvers) == rules.Quorum && !rules.Self && allApprove && slackKnowsMore:
			f.Text = fmt.Sprintf("no operator's request can be approved: the cluster has only %s, and people can't approve their own requests. "+
				"Add a full member to access.approver, or set approval.self to true", count)
		default:
			continue
		}

		found = append(found, f)
	}

	return found
}

// peopleIn returns the users to whom a list gives access. known is false if the list has "*", or a group that isn't in members.
func peopleIn(ids []string, members map[string][]string, refused []string) (users []string, known bool) {
	for _, id := range ids {
		if some, ok := members[id]; ok {
			users = append(users, some...)
		} else if id == "*" || IsGroup(id) {
			return nil, false
		} else {
			users = append(users, id)
		}
	}

	slices.Sort(users)
	return slices.DeleteFunc(slices.Compact(users), func(id string) bool { return slices.Contains(refused, id) }), true
}
