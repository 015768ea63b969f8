package model

import (
	"cmp"
	"slices"
	"strings"

	"alsbot/internal/model/state"
	"alsbot/internal/model/turn"
)

// This file lets an approval hold for a roll that has to leave out a further host. Such a roll does less, and nothing else.

// NewlyLeftOut returns the hosts that the present plan of a roll leaves out, and the shown plan doesn't.
func NewlyLeftOut(shown, now Plan) []string {
	if shown.Roll == nil || now.Roll == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(now.Roll.LeftOut), func(host string) bool { return slices.Contains(shown.Roll.LeftOut, host) })
}

// onSharedHosts returns two plans of a roll without the hosts that the present one newly leaves out, or that have changed in the config.
// The present plan keeps any step on a changed host, such as a hook, because nobody has approved that step.
func onSharedHosts(shown, now Plan) (Plan, Plan) {
	if shown.Roll == nil || now.Roll == nil {
		return shown, now
	}

	leftOut, changed := NewlyLeftOut(shown, now), now.Roll.HostChanges.All()
	if len(leftOut)+len(changed) == 0 {
		return shown, now
	}

	isOfChanged := func(check Step) bool { return slices.Contains(changed, check.SubjectOfCheck()) }
	shown.Health = slices.DeleteFunc(slices.Clone(shown.Health), isOfChanged)
	now.Health = slices.DeleteFunc(slices.Clone(now.Health), isOfChanged)
	return withoutHosts(shown, slices.Concat(leftOut, changed)), withoutHosts(now, leftOut)
}

// SubjectOfCheck returns the node that a health check is about, as steps name it.
func (s Step) SubjectOfCheck() string {
	if _, node, delegated := strings.Cut(s.Key, turn.ForNode); delegated {
		return node
	}
	return s.Node
}

// withoutHosts returns a plan without the steps for some hosts, and without all that depends on which hosts have turns.
func withoutHosts(p Plan, hosts []string) Plan {
	changing := []string{turn.KeyOrder, turn.KeyLeftOut, turn.KeyMinority, factCovered}
	p.Facts = slices.DeleteFunc(slices.Clone(p.Facts), func(f Fact) bool { return slices.Contains(changing, f.Key) })
	p.Findings = slices.DeleteFunc(slices.Clone(p.Findings), func(f Finding) bool { return slices.Contains(changing, f.Key) })
	p.Steps = slices.DeleteFunc(slices.Clone(p.Steps), func(s Step) bool { return slices.Contains(hosts, cmp.Or(s.Turn.Node, s.Node)) })
	p.Desired = slices.DeleteFunc(slices.Clone(p.Desired), func(w state.Desired) bool { return slices.Contains(hosts, w.Subject.Node) })

	for i, s := range slices.Backward(p.Steps) {
		if s.Turn.Phase == turn.Pause { // The turn that is now the last has no pause.
			p.Steps = slices.Delete(p.Steps, i, i+1)
		}
		if s.Turn.Node != "" {
			break
		}
	}

	return p
}
