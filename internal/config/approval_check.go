package config

import (
	"reflect"
	"slices"
	"strings"
)

// check checks the values of the keys that are set.
func (own OwnApproval) check(r *report, p string) {
	effectsExceptRead := effects[1:]
	for i, e := range own.BreakGlass {
		r.oneOf(at(p+".break_glass", i), e, effectsExceptRead...)
	}

	for i, e := range own.Effects {
		r.oneOf(at(p+".effects", i), e, effects...)
	}

	if own.ExpiresAfter != nil && *own.ExpiresAfter <= 0 {
		r.add(p+".expires_after", "must be more than zero, such as 1h")
	}
	if own.Quorum != nil && *own.Quorum < 1 {
		r.add(p+".quorum", "%d isn't a quorum: use at least 1. For no approvals, write `effects: []`", *own.Quorum)
	}
}

// checkApproval checks the general rules, and that the rules of each cluster can be met.
func (r *report) checkApproval(c *Config) {
	a := c.Approval
	OwnApproval{Effects: a.Effects, BreakGlass: a.BreakGlass, ExpiresAfter: &a.ExpiresAfter, Quorum: &a.Quorum}.check(r, "approval")
	if n, known := people(c.Access.Approver); known && a.Quorum > n {
		r.add("approval.quorum", "%d can never be reached: access.approver has %d people. Add approvers, or lower it", a.Quorum, n)
	}
	for i, cl := range c.Clusters {
		r.checkReachable(c, at("clusters", i), cl)
	}
}

// checkReachable reports rules that the approvers of a cluster can't meet, at the key that is most likely wrong. A config needn't
// have approvers, so their lack is a mistake only where a cluster asks for approvals itself.
func (r *report) checkReachable(c *Config, p string, cl Cluster) {
	rules := c.ApprovalOf(cl.Name)
	own := cl.Approval.over(c.Approval)
	approvers := cl.AccessOf(c.Access).Approver
	n, known := people(approvers)

	switch {
	case !c.HasSlack(): // Nobody can approve yet, and each request says so.
	case len(approvers) == 0 && len(own.Effects) > 0 && (cl.Approval.Effects != nil || cl.Approval.Quorum != nil):
		r.add(p+".approval", "can never be met, because no one is an approver: add people to access.approver, or write `effects: []`")
	case !known || rules.Quorum <= n: // The approvers can't be counted, or there are enough.
	case own.Quorum <= n: // The higher quorum comes from a cluster that shares a machine.
		r.add(p, "shares a machine with %s, and so needs a quorum of %d: add approvers to its access.approver, which has %d",
			namesOf(c.otherRulesFor(&cl)), rules.Quorum, n)
	case cl.Access.Approver != nil && (cl.Approval.Quorum == nil || r.isInherited(p+".approval.quorum")):
		r.add(p+".access.approver", "has %d people: the quorum of %d can never be reached. Add approvers, or set a lower approval.quorum "+
			"for the cluster", n, own.Quorum)
	case cl.Approval.Quorum != nil:
		r.add(p+".approval.quorum", "%d can never be reached: access.approver has %d people. Add approvers, or lower it", own.Quorum, n)
	}
}

// people counts the people in a list. known is false for a list with a group, which may have any number of members, and for an
// empty list, which means no one on purpose.
func people(ids []string) (n int, known bool) {
	for _, id := range ids {
		if !userForm().MatchString(id) {
			return 0, false
		}
	}
	distinct := slices.Compact(slices.Sorted(slices.Values(ids)))
	return len(distinct), len(distinct) > 0
}

func namesOf(clusters []Cluster) string {
	var names []string
	for _, cl := range clusters {
		names = append(names, cl.Name)
	}
	return strings.Join(names, ", ")
}

// warnApproval warns of rules that are stricter than a cluster says, and of requests that have no channel.
func (c *Config) warnApproval(p string, cl Cluster) {
	rules := c.ApprovalOf(cl.Name)
	own := cl.Approval.over(c.Approval)
	access := cl.AccessOf(c.Access)

	// Combining rules with themselves changes no rule, and puts their lists into one order.
	if keys := differingKeys(own.strictest(own), rules.strictest(rules)); keys != "" {
		c.warnf("%s.approval: %s shares a machine with %s, so the stricter value applies for %s. Give these clusters the same rules",
			p, cl.Name, namesOf(c.otherRulesFor(&cl)), keys)
	}
	if cl.Approval.Effects != nil {
		c.warnEffects(p+".approval.effects", rules.Effects)
	}
	if len(rules.Effects) > 0 && c.HasSlack() && len(access.Approver) > 0 && cl.Approvals == "" {
		c.warnf("%s.approvals: neither it nor channel is set: approval requests can't be posted", p)
	}
}

// differingKeys names the keys in which two sets of rules differ. Their lists must be in the same order.
func differingKeys(a, b Approval) string {
	var keys []string
	for f, value := range reflect.ValueOf(a).Fields() {
		if !reflect.DeepEqual(value.Interface(), reflect.ValueOf(b).FieldByIndex(f.Index).Interface()) {
			keys = append(keys, f.Tag.Get("koanf"))
		}
	}
	return strings.Join(keys, ", ")
}

// warnEffects warns of a list that requires approval for a weaker effect but not for a stronger effect. Listing one effect doesn't
// imply the others.
func (c *Config) warnEffects(p string, listed []string) {
	weaker := ""
	for _, effect := range effects {
		if slices.Contains(listed, effect) {
			weaker = effect
		} else if weaker != "" {
			c.warnf("%s: has %s and not %s: commands with the effect %s run without approval", p, weaker, effect, effect)
		}
	}
}
