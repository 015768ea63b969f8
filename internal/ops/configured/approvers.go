package configured

import (
	"slices"
	"strings"

	"alsbot/internal/config"
	"alsbot/internal/model"
)

// This file detects a config under which nobody can approve a request, and advises on the line that fixes it.
// `alsbot check` and the refusals share this advice.

// Unapprovable says why nobody can approve an operator's request on a cluster, such as "no one is an approver", and how to fix the config.
// It returns "" if somebody can, or if that depends on the members of a user group.
func Unapprovable(cfg *config.Config, c config.Cluster) (why string, fix model.Advice) {
	rules := cfg.ApprovalOf(c.Name)
	access := c.AccessOf(cfg.Access)
	approvers := slices.Compact(slices.Sorted(slices.Values(access.Approver)))

	switch {
	case !cfg.HasSlack():
		return "approvals need Slack", AdviseNoApprovals(cfg, c)
	case len(approvers) == 0:
		return "no one is an approver", model.Advise("Add people to `access.approver`.").And(AdviseNoApprovals(cfg, c))
	}

	// The ID of a Slack user group begins with S, and "*" stands for everybody.
	isGroup := func(id string) bool { return id == "*" || strings.HasPrefix(id, "S") }
	// With more approvers than a request needs, the others can approve an approver's request. rules.Self allows approving one's own.
	hasSpareApprover := len(approvers) > rules.Quorum
	if rules.Self || hasSpareApprover || slices.ContainsFunc(approvers, isGroup) {
		return "", model.Advice{}
	}

	// Every approver is needed, so only an operator who is no approver can get a request approved.
	isNoApprover := func(id string) bool { return !slices.Contains(approvers, id) }
	allOperatorsApprove := len(access.Operator) > 0 && !slices.ContainsFunc(access.Operator, isNoApprover)
	if allOperatorsApprove {
		return "a request needs every approver, and the requester's own approval doesn't count", AdviseOwnApprovals(cfg, c)
	}

	return "", model.Advice{}
}

// AdviseNoApprovals advises on the line of the config that turns approvals off on a cluster.
func AdviseNoApprovals(cfg *config.Config, c config.Cluster) model.Advice {
	place := placeOfRule(cfg, c, func(own config.OwnApproval) bool { return own.Effects != nil })
	return adviseRule("work without approvals, also for restores", "effects: []", place)
}

// AdviseOwnApprovals advises on the line of the config that lets a requester's own approval count on a cluster.
func AdviseOwnApprovals(cfg *config.Config, c config.Cluster) model.Advice {
	place := placeOfRule(cfg, c, func(own config.OwnApproval) bool { return own.Self != nil })
	return adviseRule("let approvers approve their own requests", "self: true", place)
}

// adviseRule advises a person to write a rule under `approval`. place says where in the config, as placeOfRule returns it.
func adviseRule(purpose, rule, place string) model.Advice {
	return model.Advise("To %s, write `approval: {%s}` %s, and run `alsbot reload`. If `approval` is already there, change only that key.",
		purpose, rule, place)
}

// placeOfRule says where in the config a person should write a key of `approval`, such as `self`, so that it applies to the cluster c.
// hasKey reports whether a cluster's entry sets that key.
//
// The top level is advised only if no cluster has its own value for the key, and none has its own approvers or operators.
// A cluster's own value would override the top level, and a key at the top level would weaken other clusters' rules that work.
func placeOfRule(cfg *config.Config, c config.Cluster, hasKey func(config.OwnApproval) bool) string {
	hasOwnRules := func(other config.Cluster) bool {
		hasOwnPeople := other.Access.Approver != nil || other.Access.Operator != nil
		return hasKey(other.Approval) || hasOwnPeople
	}

	switch {
	case !slices.ContainsFunc(cfg.Clusters, hasOwnRules):
		return "at the top level of the config"
	case len(cfg.Machines().Sharing(c.Name)) > 0:
		// The strictest rules apply to a shared machine. The other clusters aren't named,
		// because the reader may not be allowed to see them.
		return "in the config's entries of @" + c.Name + " and of each cluster that shares a machine with it"
	}
	return "in the config's entry of @" + c.Name
}
