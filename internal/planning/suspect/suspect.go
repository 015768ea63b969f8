// Package suspect keeps a bad update from spreading. The versions or ALS patches that a machine got are suspect if that machine,
// the victim, has failed in the same run. A run that nobody has seen since installs none of them. The package is pure.
package suspect

import (
	"slices"

	"alsbot/internal/machine"
	"alsbot/internal/machine/openitem"
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/text/prose"
)

// FindingKey is the key of the finding that a plan installs a suspect update.
const FindingKey = "suspect"

// Update is an open item about suspect versions or patches, as it concerns the plans of one cluster.
type Update struct {
	machine.ClusterItem
	// Where names the victim for that cluster's readers, such as "web1" or "web1 of @staging".
	Where string
	// AwaitsTurn is true if the victim is healthy, and has yet to be rebooted or restarted for the update.
	AwaitsTurn bool
}

// Among returns the updates that a plan installs, each with only those of its versions. It also works for a plan that is stopped.
func Among(p model.Plan, all []machine.ClusterItem) (found []Update) {
	if len(all) == 0 || p.Nothing != "" {
		return nil
	}
	planned := map[string]bool{}
	for _, name := range p.PatchNames() {
		planned[name] = true
	}
	if p.Updates != nil {
		for _, one := range p.Updates.Packages {
			planned[model.Software{Name: one.Name, Version: one.New}.String()] = true
		}
	}
	for _, item := range all {
		u := Update{ClusterItem: item}
		u.Subjects = slices.DeleteFunc(slices.Clone(u.Subjects), func(version string) bool { return !planned[version] })
		if len(u.Subjects) > 0 {
			found = append(found, u)
		}
	}
	return found
}

// Note gives a plan that installs suspect updates its first finding. That stops the plan unless a person sees the warning.
func Note(p *model.Plan, c model.Cluster, found []Update) {
	if len(found) == 0 {
		return
	}
	f := model.Finding{Level: model.Warn, Key: FindingKey, Volatile: true, Text: prose.Capitalized(found[0].Clause()),
		Fix: model.Advise("To see what happened, type %s.", model.Typed("run "+found[0].Run))}
	for _, u := range found {
		f.Subjects = append(f.Subjects, u.Run)
		isTriedFirst := u.AwaitsTurn && u.Command == c.History.Rolls.Command && beginsWith(*p, u.Victim)
		if !model.IsSeen(c, FindingKey, u.Run) && !isTriedFirst && f.Level != model.Stop {
			f.Level = model.Stop
			f.Text = u.Clause() + ". Nothing was installed"
			f.Fix = u.WayOn()
		}
	}
	if f.Level == model.Stop { // The other findings may offer a way around the victim, such as --skip.
		p.Findings = nil
	}
	p.Findings = slices.Insert(p.Findings, 0, f)
}

// beginsWith reports whether a node is the first on which a roll works.
func beginsWith(p model.Plan, node string) bool {
	first := slices.IndexFunc(p.Steps, func(s model.Step) bool { return s.Turn.Phase == turn.Work })
	return first >= 0 && p.Steps[first].Turn.Node == node
}

// Clause names the update and its victim.
func (u Update) Clause() string { return openitem.SuspectClause(u.Item, u.Where) }

// WayOn says how the suspicion ends.
func (u Update) WayOn() model.Advice {
	return model.Advise("Repair %s, then type %s. If the update isn't to blame, type %s.", u.Where, model.Typed("retry "+u.Run),
		model.Typed("acknowledge "+u.Run))
}

// Stops reports whether a plan is stopped because of a suspect update.
func Stops(p model.Plan) bool {
	f, _ := p.Stopped()
	return f.Key == FindingKey
}
