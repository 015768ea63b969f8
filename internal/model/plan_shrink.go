package model

import (
	"cmp"
	"slices"
	"strings"

	"alsbot/internal/model/state"
	"alsbot/internal/model/turn"
)

// This file keeps an approval valid for a roll that has to leave out a further host. Such a roll does less than was approved, and
// nothing new.

// NewlyLeftOut returns the hosts that the present plan of a host-by-host run leaves out, and that the plan which approvers were shown
// doesn't. It returns nil if either plan is no such run.
func NewlyLeftOut(shown, now Plan) []string {
	if shown.Roll == nil || now.Roll == nil {
		return nil
	}
	wasLeftOut := func(host string) bool { return slices.Contains(shown.Roll.LeftOut, host) }
	return slices.DeleteFunc(slices.Clone(now.Roll.LeftOut), wasLeftOut)
}

// narrowToSharedHosts keeps an approval valid for a host-by-host run that now has to leave out a host. It returns the plan that approvers
// were shown and the present plan, ready for a comparison. It removes the hosts that the present plan newly leaves out, and the hosts
// that changed in the config. The present plan keeps any step on a changed host, such as a hook, because nobody approved that step.
func narrowToSharedHosts(shown, now Plan) (Plan, Plan) {
	if shown.Roll == nil || now.Roll == nil {
		return shown, now
	}

	leftOut, changed := NewlyLeftOut(shown, now), now.Roll.HostChanges.All()
	if len(leftOut)+len(changed) == 0 {
		return shown, now
	}

	isAboutChangedHost := func(check Step) bool { return slices.Contains(changed, check.SubjectOfCheck()) }
	shown.Health = slices.DeleteFunc(slices.Clone(shown.Health), isAboutChangedHost)
	now.Health = slices.DeleteFunc(slices.Clone(now.Health), isAboutChangedHost)
	return withoutHosts(shown, slices.Concat(leftOut, changed)), withoutHosts(now, leftOut)
}

// SubjectOfCheck returns the node that a health check is about, as steps name it. Another node may run the check.
func (s Step) SubjectOfCheck() string {
	// The key of a check that one node runs for another is TASK@NODE.
	if _, node, delegated := strings.Cut(s.Key, turn.ForNode); delegated {
		return node
	}
	return s.Node
}

// withoutHosts returns a copy of a host-by-host plan as it would be without some hosts, so that it can be compared with a smaller plan.
// It removes their steps and desired states. It also removes the facts and findings that depend on which hosts take part, such as
// their order, and the pause after the last host.
func withoutHosts(p Plan, hosts []string) Plan {
	dependentKeys := []string{turn.KeyOrder, turn.KeyLeftOut, turn.KeyMinority, factCovered}
	isDependentFact := func(f Fact) bool { return slices.Contains(dependentKeys, f.Key) }
	isDependentFinding := func(f Finding) bool { return slices.Contains(dependentKeys, f.Key) }
	p.Facts = slices.DeleteFunc(slices.Clone(p.Facts), isDependentFact)
	p.Findings = slices.DeleteFunc(slices.Clone(p.Findings), isDependentFinding)

	// A turn is the work on one host. Its steps belong to that host even if they run elsewhere, as a drain on a load balancer does.
	isStepOfHosts := func(s Step) bool { return slices.Contains(hosts, cmp.Or(s.Turn.Node, s.Node)) }
	isStateOfHosts := func(desired state.Desired) bool { return slices.Contains(hosts, desired.Subject.Node) }
	p.Steps = slices.DeleteFunc(slices.Clone(p.Steps), isStepOfHosts)
	p.Desired = slices.DeleteFunc(slices.Clone(p.Desired), isStateOfHosts)

	// No pause follows the host that is now the last. Search backward, past the steps that belong to no host's turn.
	for i, s := range slices.Backward(p.Steps) {
		if s.Turn.Phase == turn.Pause {
			p.Steps = slices.Delete(p.Steps, i, i+1)
		}
		if s.Turn.Node != "" {
			break
		}
	}

	return p
}
