package report

import (
	"cmp"
	"slices"
	"time"

	"alsbot/config"
	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/present/outlook"
	"alsbot/internal/records/machinestore"
)

// This file sets the problems that need a person apart from the work that is on plan.

// addOutlook decides about the work that waits on a cluster whose readings are complete. Without such work, it reads nothing.
func (rd *routineReader) addOutlook(in config.Cluster, c *Cluster) {
	var work []outlook.Work
	if len(c.Items) > 0 {
		machines, err := machinestore.States(rd.tx, in.Name)
		rd.note(err)
		for _, item := range c.Items {
			if c.IsHosts() || item.ALS != nil { // The operating system of ALS nodes is no part of the health.
				work = append(work, outlook.WorkOf(item, machines[item.Node])...)
			}
		}
	}
	if count := c.Patches.patches(); count != nil && len(count.Names) == count.Waiting {
		for _, name := range count.Names {
			since := cmp.Or(c.PatchesSince[name], c.Patches.At)
			work = append(work, outlook.Work{Name: name, Software: []model.Software{{Name: name}}, Since: since, Seen: since,
				CanWait: count.Urgent == 0 || slices.Contains(count.Mild, name)})
		}
	}
	if len(work) > 0 {
		c.Outlook = outlook.Judge(rd.cluster(in), work, rd.now.In(in.Now().Location()))
		c.Outlook.Mark(c.Items)
	}
}

// needsYou returns the problems that are left without the work that is on plan, the worst first. all has every concern.
func (c Cluster) needsYou(all []Concern, now time.Time) []Concern {
	if c.Outlook == nil {
		return all
	}
	rest := c.withoutPlanned()
	list := concerns(rest.allConcerns(now))
	need, found := c.Outlook.Need()
	i := slices.IndexFunc(list, func(about Concern) bool { return about.Late })
	if i < 0 {
		i = slices.IndexFunc(list, func(about Concern) bool { return about.topic == topicPatches })
	}
	switch {
	case found:
		about := Concern{Kind: Patches, Text: need.Why, Critical: true, Do: need.Do, byHand: need.ByHand, Reported: need.IsReported()}
		if i >= 0 && list[i].Late {
			about.Late = true
			about.Text, about.brief = list[i].Text+"; "+need.Why, list[i].briefly()+"; "+need.Why
		} else if i >= 0 {
			about.Text, about.brief = list[i].Text+"; "+need.Why, need.Why
		}
		if need.Cause == outlook.Uncorrected { // That clause has the age already.
			about.brief = need.Why
		}
		if need.Cause == outlook.LeftOut && list.find(Roles) != nil { // The host that was left out is probably still down.
			about.Do = ""
		}
		list = append(slices.DeleteFunc(list, func(old Concern) bool { return old.Late || old.topic == topicPatches }), about)
	case i >= 0 && !c.IsHosts():
		list[i].Do = model.Typed("patch install @" + c.Name)
	}
	return worstFirst(list)
}

// withoutPlanned returns the cluster as if the work that is on plan were done.
func (c Cluster) withoutPlanned() Cluster {
	isPlanned := func(item machine.Shown) bool { return item.Outlook.Plan != "" }
	lacksFixes, isHeld := map[string]bool{}, map[string]bool{}
	for _, f := range c.Outlook.Fates {
		if f.Cause != outlook.OnPlan && !f.CanWait {
			lacksFixes[f.Node] = lacksFixes[f.Node] || f.Kind == outlook.Fix
			isHeld[f.Node] = isHeld[f.Node] || f.Kind == outlook.Excluded
		}
	}
	c.OldCode = slices.DeleteFunc(slices.Clone(c.OldCode), func(old model.OldCode) bool { return c.hasItemOf(old.Run, machine.OldCode) })
	c.Items = slices.DeleteFunc(slices.Clone(c.Items), func(item machine.Shown) bool {
		return isPlanned(item) || item.Kind == machine.Suspect && item.Outlook.Why != ""
	})
	for i, item := range c.Items {
		if item.Kind == machine.Updates && isHeld[item.Node] && !lacksFixes[item.Node] {
			c.Items[i].ByHand = true
		}
	}
	c.Watches = slices.DeleteFunc(slices.Clone(c.Watches), func(w Concern) bool { return w.Kind == Change || w.Kind == oldCode })
	c.suspectsAreJudged = true
	const wholeCluster = ""
	if count := c.Patches.patches(); count != nil && len(count.Names) == count.Waiting && !lacksFixes[wholeCluster] {
		c.Patches = &Reading{Data: model.Data{Patches: &model.PatchCount{Doubt: count.Doubt}}}
	}
	return c
}

func worstFirst(list []Concern) []Concern {
	slices.SortStableFunc(list, func(a, b Concern) int { return cmp.Compare(a.Rank(), b.Rank()) })
	return list
}
