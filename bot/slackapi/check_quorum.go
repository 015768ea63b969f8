package slackapi

import (
	"fmt"
	"slices"

	"alsbot/internal/config"
	"alsbot/internal/text/prose"
)

// checkQuorums finds the clusters that have fewer approvers in Slack than a request needs. members contains the users of the groups
// that could be looked up, and refused contains the users without access. The results are warnings, because a group may grow at any time.
func checkQuorums(cfg *config.Config, members map[string][]string, refused []string) (results []CheckResult) {
	for _, cluster := range cfg.Clusters {
		if text := quorumWarning(cfg, cluster, members, refused); text != "" {
			results = append(results, CheckResult{What: "slack approvers of @" + cluster.Name, Warn: true, Text: text})
		}
	}
	return results
}

// quorumWarning says why requests on a cluster can't get the required number of approvals (the quorum). It returns "" if they can, if the
// cluster needs no approvals, or if its approvers aren't known. members contains the users of each Slack user group, and refused contains
// the listed users who get no access, such as guests.
func quorumWarning(cfg *config.Config, cluster config.Cluster, members map[string][]string, refused []string) string {
	rules := cfg.ApprovalOf(cluster.Name)
	rights := cluster.AccessOf(cfg.Access)
	// Effects lists the kinds of commands that need an approval.
	usesApprovals := len(rules.Effects) > 0 && len(rights.Approver) > 0
	approvers, known := peopleIn(rights.Approver, members, refused)
	if !usesApprovals || !known {
		return ""
	}

	// An operator who is also an approver can't approve their own request, unless rules.Self allows it, and so has one approver less.
	operators, _ := peopleIn(rights.Operator, members, refused)
	isOnlyOperator := func(id string) bool { return !slices.Contains(approvers, id) }
	allOperatorsApprove := len(operators) > 0 && !slices.ContainsFunc(operators, isOnlyOperator)
	oneApproverShort := len(approvers) == rules.Quorum && !rules.Self && allOperatorsApprove

	// If the config shows this problem by itself, the check of the config reports it, without Slack.
	dependsOnSlack := func(id string) bool { return IsGroup(id) || slices.Contains(refused, id) }
	slackKnowsMore := slices.ContainsFunc(rights.Approver, dependsOnSlack) || slices.ContainsFunc(rights.Operator, dependsOnSlack)

	count := prose.Count(len(approvers), "approver")
	switch {
	case len(approvers) == 0:
		return "nobody can approve a request, because no approver is a full member of the workspace. Add one to access.approver"
	case len(approvers) < rules.Quorum:
		return fmt.Sprintf("the quorum of %d can't be reached, because the cluster has only %s. "+
			"Add people to its user group or to access.approver, or lower approval.quorum", rules.Quorum, count)
	case oneApproverShort && slackKnowsMore:
		return fmt.Sprintf("no operator's request can be approved: the cluster has only %s, and people can't approve their own requests. "+
			"Add a full member to access.approver, or set approval.self to true", count)
	}

	return ""
}

// peopleIn returns the users to whom a list of IDs gives access, sorted, and without those in refused. members contains the users of
// each user group. known is false if the list contains "*", or a group that isn't in members.
func peopleIn(ids []string, members map[string][]string, refused []string) (users []string, known bool) {
	for _, id := range ids {
		groupMembers, isKnownGroup := members[id]
		switch {
		case isKnownGroup:
			users = append(users, groupMembers...)
		case id == "*" || IsGroup(id):
			return nil, false
		default:
			users = append(users, id)
		}
	}

	slices.Sort(users)
	users = slices.Compact(users)
	isRefused := func(id string) bool { return slices.Contains(refused, id) }
	return slices.DeleteFunc(users, isRefused), true
}
