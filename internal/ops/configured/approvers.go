package configured

import (
	"slices"
	"strings"

	"alsbot/internal/config"
	"alsbot/internal/model"
)

// This file says when the config lets nobody approve, and which line changes that. `alsbot check` and the refusals share its advice.

// Unapprovable says, as a clause, why nobody can approve an operator's request on a cluster. It returns "" if somebody can, or if
// that depends on the members of a user group.
func Unapprovable(cfg *config.Config, c config.Cluster) (why string, fix model.Advice) {
	rules := cfg.ApprovalOf(c.Name)
	access := c.AccessOf(cfg.Access)
	approvers := slices.Compact(slices.Sorted(slices.Values(access.Approver)))
	isGroup := func(id string) bool { return id == "*" || strings.HasPrefix(id, "S") }
	onlyOperates := func(id string) bool { return !slices.Contains(approvers, id) }

	switch {
	case !cfg.HasSlack():
		return "approvals need Slack", AdviseNoApprovals(cfg, c)
	case len(approvers) == 0:
		return "no one is an approver", model.Advise("Add people to `access.approver`.").And(AdviseNoApprovals(cfg, c))
	case rules.Self, len(approvers) > rules.Quorum, slices.ContainsFunc(approvers, isGroup):
	case len(access.Operator) > 0 && !slices.ContainsFunc(access.Operator, onlyOperates):
		return "a request needs every approver, and the requester's own approval doesn't count", AdviseOwnApprovals(cfg, c)
	}

	return "", model.Advice{}
}

// AdviseNoApprovals gives the line with which no effect needs approval on a cluster.
func AdviseNoApprovals(cfg *config.Config, c config.Cluster) model.Advice {
	place := placeOfRule(cfg, c, func(own config.OwnApproval) bool { return own.Effects != nil })
	return adviseRule("work without approvals, also for restores", "effects: []", place)
}

// AdviseOwnApprovals gives the line with which a requester's own approval counts on a cluster.
func AdviseOwnApprovals(cfg *config.Config, c config.Cluster) model.Advice {
	place := placeOfRule(cfg, c, func(own config.OwnApproval) bool { return own.Self != nil })
	return adviseRule("let approvers approve their own requests", "self: true", place)
}

func adviseRule(purpose, rule, place string) model.Advice {
	return model.Advise("To %s, write `approval: {%s}` %s, and run `alsbot reload`. If `approval` is already there, change only that key.",
		purpose, rule, place)
}

// placeOfRule says where a key of `approval` has to stand to apply to a cluster. The top level won't do if a cluster overrides the
// key. It isn't advised either if clusters have their own people, because that would weaken rules which work.
func placeOfRule(cfg *config.Config, c config.Cluster, hasKey func(config.OwnApproval) bool) string {
	differs := func(other config.Cluster) bool {
		return hasKey(other.Approval) || other.Access.Approver != nil || other.Access.Operator != nil
	}
	switch {
	case !slices.ContainsFunc(cfg.Clusters, differs):
		return "at the top level of the config"
	case len(cfg.Machines().Sharing(c.Name)) > 0: // The strictest rules apply, and the reader may not be allowed to see those names.
		return "in the config's entries of @" + c.Name + " and of each cluster that shares a machine with it"
	}
	return "in the config's entry of @" + c.Name
}
