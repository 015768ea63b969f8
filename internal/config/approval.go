package config

import (
	"slices"
	"time"
)

// OwnApproval has the keys of `approval` that a cluster sets for itself. Each nil field inherits the general value.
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

// ApprovalOf returns the rules of approval that apply to a cluster: the general rules with the cluster's own keys laid over them.
// Names that lead to the same machine get the strictest of their rules, so that no name is a way around another's. A name that
// the config doesn't have gets the general rules.
func (c *Config) ApprovalOf(cluster string) Approval {
	if _, known := c.index[cluster]; known && c.isSealed() {
		return remembered(&c.machines.approvals, cluster, c.findApproval)
	}
	return c.findApproval(cluster)
}

func (c *Config) findApproval(cluster string) Approval {
	cl, ok := c.Cluster(cluster)
	if !ok {
		return c.Approval
	}
	rules := cl.Approval.over(c.Approval)
	for _, other := range c.otherRulesFor(&cl) {
		rules = rules.strictest(other.Approval.over(c.Approval))
	}
	return rules
}

// AnyApproval reports whether some effect needs approval on some cluster.
func (c *Config) AnyApproval() bool {
	return slices.ContainsFunc(c.Clusters, func(cl Cluster) bool { return len(cl.Approval.over(c.Approval).Effects) > 0 })
}

// over returns the general rules, with each key that the cluster sets for itself in place of the general value.
func (own OwnApproval) over(general Approval) Approval {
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

func override[T any](value, own *T) {
	if own != nil {
		*value = *own
	}
}

// strictest returns the rules that demand whatever a or b demands, and allow only what both allow.
func (a Approval) strictest(b Approval) Approval {
	both := Approval{
		ExpiresAfter: min(a.ExpiresAfter, b.ExpiresAfter), Quorum: max(a.Quorum, b.Quorum),
		Self: a.Self && b.Self, Reason: a.Reason || b.Reason,
	}

	for _, e := range effects {
		if slices.Contains(a.Effects, e) || slices.Contains(b.Effects, e) {
			both.Effects = append(both.Effects, e)
		}
		if slices.Contains(a.BreakGlass, e) && slices.Contains(b.BreakGlass, e) {
			both.BreakGlass = append(both.BreakGlass, e)
		}
	}

	return both
}

// otherRulesFor returns the clusters that have a machine in common with cl, and another `approval`.
func (c *Config) otherRulesFor(cl *Cluster) []Cluster {
	return c.sharing(cl.Name, func(other *Cluster) bool { return !other.Approval.equal(&cl.Approval) })
}

// equal reports whether two clusters set the same keys to the same values.
func (own *OwnApproval) equal(other *OwnApproval) bool {
	sameList := func(a, b []string) bool { return (a == nil) == (b == nil) && slices.Equal(a, b) }
	return sameList(own.Effects, other.Effects) && sameList(own.BreakGlass, other.BreakGlass) &&
		sameValue(own.ExpiresAfter, other.ExpiresAfter) && sameValue(own.Quorum, other.Quorum) &&
		sameValue(own.Self, other.Self) && sameValue(own.Reason, other.Reason)
}

func sameValue[T comparable](a, b *T) bool { return a == b || (a != nil && b != nil && *a == *b) }
