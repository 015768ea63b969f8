package config

import (
	"slices"
	"time"
)

// OwnApproval contains the keys of `approval` that a cluster sets for itself. Each nil field inherits the general value.
// To learn what applies to a cluster, use Config.ApprovalOf.
type OwnApproval struct {
	Effects      []string       `koanf:"effects"`
	ExpiresAfter *time.Duration `koanf:"expires_after"`
	Quorum       *int           `koanf:"quorum"`
	Self         *bool          `koanf:"self"`
	Reason       *bool          `koanf:"reason"`
	BreakGlass   []string       `koanf:"break_glass"`
}

// effects lists the effects of commands, the weakest first.
var effects = []string{"read", "change", "restart", "destroy"}

// ApprovalOf returns the rules of approval that apply to a cluster: the general rules, overridden by the cluster's own keys.
// Clusters that share a machine get the strictest of their rules, so that nobody can bypass a rule by using another cluster's name.
// A name that isn't in the config gets the general rules.
func (c *Config) ApprovalOf(cluster string) Approval {
	if _, known := c.index[cluster]; known && c.isSealed() {
		return cached(&c.machines.approvals, cluster, c.findApproval)
	}
	return c.findApproval(cluster)
}

// findApproval returns the rules of approval that apply to a cluster, without using the cache. They are the general rules, overridden by
// the cluster's own keys. If other clusters share a machine with it, the strictest of their rules apply.
func (c *Config) findApproval(cluster string) Approval {
	cl, ok := c.Cluster(cluster)
	if !ok {
		return c.Approval
	}
	rules := cl.Approval.appliedTo(c.Approval)
	for _, other := range c.sharingWithOtherApproval(&cl) {
		rules = rules.strictest(other.Approval.appliedTo(c.Approval))
	}
	return rules
}

// AnyApproval reports whether some effect needs approval on some cluster.
func (c *Config) AnyApproval() bool {
	needsApproval := func(cl Cluster) bool { return len(cl.Approval.appliedTo(c.Approval).Effects) > 0 }
	return slices.ContainsFunc(c.Clusters, needsApproval)
}

// appliedTo returns the general rules, with each key that the cluster sets for itself in place of the general value.
func (own OwnApproval) appliedTo(general Approval) Approval {
	if own.Effects != nil {
		general.Effects = own.Effects
	}
	if own.BreakGlass != nil {
		general.BreakGlass = own.BreakGlass
	}

	override(&general.ExpiresAfter, own.ExpiresAfter)
	override(&general.Quorum, own.Quorum)
	override(&general.Self, own.Self)
	override(&general.Reason, own.Reason)
	return general
}

// override sets *target to *replacement, unless replacement is nil.
func override[T any](target, replacement *T) {
	if replacement != nil {
		*target = *replacement
	}
}

// strictest returns the rules of approval that demand whatever a or b demands, and allow only what both allow. Effects lists the kinds
// of commands that need approval, such as restart. BreakGlass lists those that a requester may start alone in an emergency.
func (a Approval) strictest(b Approval) Approval {
	combined := Approval{
		ExpiresAfter: min(a.ExpiresAfter, b.ExpiresAfter),
		Quorum:       max(a.Quorum, b.Quorum),
		Self:         a.Self && b.Self,
		Reason:       a.Reason || b.Reason,
	}

	for _, effect := range effects {
		if slices.Contains(a.Effects, effect) || slices.Contains(b.Effects, effect) {
			combined.Effects = append(combined.Effects, effect)
		}
		if slices.Contains(a.BreakGlass, effect) && slices.Contains(b.BreakGlass, effect) {
			combined.BreakGlass = append(combined.BreakGlass, effect)
		}
	}

	return combined
}

// sharingWithOtherApproval returns the clusters that share a machine with cl, but whose section `approval` differs from that of cl.
func (c *Config) sharingWithOtherApproval(cl *Cluster) []Cluster {
	return c.sharing(cl.Name, func(other *Cluster) bool { return !other.Approval.equal(&cl.Approval) })
}

// equal reports whether two clusters set the same keys to the same values.
func (own *OwnApproval) equal(other *OwnApproval) bool {
	return sameList(own.Effects, other.Effects) &&
		sameList(own.BreakGlass, other.BreakGlass) &&
		sameValue(own.ExpiresAfter, other.ExpiresAfter) &&
		sameValue(own.Quorum, other.Quorum) &&
		sameValue(own.Self, other.Self) &&
		sameValue(own.Reason, other.Reason)
}

// sameList reports whether two lists are equal. A nil list differs from an empty list, because only nil inherits the general value.
func sameList(a, b []string) bool { return (a == nil) == (b == nil) && slices.Equal(a, b) }

// sameValue reports whether both pointers are nil, or point to equal values.
func sameValue[T comparable](a, b *T) bool {
	if a == nil || b == nil {
		return a == b
	}
	return *a == *b
}
