package config

import (
	"reflect"
	"slices"
	"strings"
)

// check checks the values that are set in the section `approval` at key.
func (own OwnApproval) check(r *report, key string) {
	// An effect is a kind of command, such as restart. The first one is read.
	effectsExceptRead := effects[1:]
	for i, effect := range own.BreakGlass {
		r.oneOf(at(key+".break_glass", i), effect, effectsExceptRead...)
	}

	for i, effect := range own.Effects {
		r.oneOf(at(key+".effects", i), effect, effects...)
	}

	if own.ExpiresAfter != nil && *own.ExpiresAfter <= 0 {
		r.add(key+".expires_after", "must be more than zero, such as 1h")
	}
	if own.Quorum != nil && *own.Quorum < 1 {
		r.add(key+".quorum", "%d isn't a quorum: use at least 1. For no approvals, write `effects: []`", *own.Quorum)
	}
}

// checkApproval checks the general rules, and that the rules of each cluster can be met.
func (r *report) checkApproval(c *Config) {
	general := c.Approval
	asOwn := OwnApproval{ // The general rules get the same checks as the rules of a cluster.
		Effects:      general.Effects,
		BreakGlass:   general.BreakGlass,
		ExpiresAfter: &general.ExpiresAfter,
		Quorum:       &general.Quorum,
	}
	asOwn.check(r, "approval")

	if count, known := countPeople(c.Access.Approver); known && general.Quorum > count {
		r.add("approval.quorum", "%d can never be reached: access.approver has %d people. Add approvers, or lower it", general.Quorum,
			count)
	}

	for i, cl := range c.Clusters {
		r.checkApprovalCanBeMet(c, at("clusters", i), cl)
	}
}

// checkApprovalCanBeMet reports a cluster whose commands need more approvals (the quorum) than it has approvers. It reports the mistake
// at the key that is most likely wrong. A config may have no approvers. That is a mistake only if the cluster sets approval.effects or
// approval.quorum itself.
func (r *report) checkApprovalCanBeMet(c *Config, key string, cl Cluster) {
	if !c.HasSlack() {
		return // Nobody can approve yet, and each request says so.
	}

	effective := c.ApprovalOf(cl.Name)
	own := cl.Approval.appliedTo(c.Approval)
	approvers := cl.AccessOf(c.Access).Approver
	count, isCountable := countPeople(approvers)

	setsQuorum := cl.Approval.Quorum != nil
	setsRules := setsQuorum || cl.Approval.Effects != nil
	asksForApproval := setsRules && len(own.Effects) > 0
	inheritsQuorum := !setsQuorum || r.isInherited(key+".approval.quorum")

	switch {
	case asksForApproval && len(approvers) == 0:
		r.add(key+".approval", "can never be met, because no one is an approver: add people to access.approver, or write `effects: []`")
	case !isCountable || effective.Quorum <= count: // The approvers can't be counted, or there are enough.
	case own.Quorum <= count: // The higher quorum comes from a cluster that shares a machine.
		r.add(key, "shares a machine with %s, and so needs a quorum of %d: add approvers to its access.approver, which has %d",
			joinNames(c.sharingWithOtherApproval(&cl)), effective.Quorum, count)
	case cl.Access.Approver != nil && inheritsQuorum:
		r.add(key+".access.approver", "has %d people: the quorum of %d can never be reached. Add approvers, or set a lower approval.quorum "+
			"for the cluster", count, own.Quorum)
	case setsQuorum:
		r.add(key+".approval.quorum", "%d can never be reached: access.approver has %d people. Add approvers, or lower it", own.Quorum,
			count)
	}
}

// countPeople counts the distinct Slack users in a list. known is false for a list with a group, which may have any number of members,
// and for an empty list, which means no one on purpose.
func countPeople(ids []string) (count int, known bool) {
	for _, id := range ids {
		if !userForm().MatchString(id) {
			return 0, false
		}
	}
	distinct := slices.Compact(slices.Sorted(slices.Values(ids)))
	return len(distinct), len(distinct) > 0
}

func joinNames(clusters []Cluster) string {
	var names []string
	for _, cl := range clusters {
		names = append(names, cl.Name)
	}
	return strings.Join(names, ", ")
}

// warnApproval warns if stricter rules of approval apply than the cluster sets, and if its approval requests have no channel.
func (c *Config) warnApproval(key string, cl Cluster) {
	effective := c.ApprovalOf(cl.Name)
	own := cl.Approval.appliedTo(c.Approval)
	access := cl.AccessOf(c.Access)

	// Combining rules with themselves changes no rule, and puts their lists into one order.
	if keys := differingKeys(own.strictest(own), effective.strictest(effective)); keys != "" {
		c.warnf("%s.approval: %s shares a machine with %s, so the stricter value applies for %s. Give these clusters the same rules",
			key, cl.Name, joinNames(c.sharingWithOtherApproval(&cl)), keys)
	}
	if cl.Approval.Effects != nil {
		c.warnEffects(key+".approval.effects", effective.Effects)
	}

	postsRequests := len(effective.Effects) > 0 && c.HasSlack() && len(access.Approver) > 0
	if postsRequests && cl.Approvals == "" {
		c.warnf("%s.approvals: neither it nor channel is set: approval requests can't be posted", key)
	}
}

// differingKeys returns the keys in which two sets of rules differ, separated by commas. The lists of both must be in the same order.
func differingKeys(a, b Approval) string {
	var keys []string
	for field, valueInA := range reflect.ValueOf(a).Fields() {
		valueInB := reflect.ValueOf(b).FieldByIndex(field.Index)
		if !reflect.DeepEqual(valueInA.Interface(), valueInB.Interface()) {
			keys = append(keys, field.Tag.Get("koanf"))
		}
	}
	return strings.Join(keys, ", ")
}

// warnEffects warns if milder commands need approval but more dangerous ones don't, as with `effects: [restart]` without destroy.
// Listing one effect doesn't imply the others.
func (c *Config) warnEffects(key string, listed []string) {
	weaker := ""
	// The effects go from the mildest to the most dangerous.
	for _, effect := range effects {
		if slices.Contains(listed, effect) {
			weaker = effect
		} else if weaker != "" {
			c.warnf("%s: has %s and not %s: commands with the effect %s run without approval", key, weaker, effect, effect)
		}
	}
}
