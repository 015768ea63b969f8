package status

import (
	"cmp"
	"slices"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/patch/failedhost"
	"alsbot/internal/patch/openitem"
	"alsbot/internal/text/prose"
)

// This file adds the open items of a cluster's machines to the answers of `status` and `nodes`.

const (
	// maxItemSentences is how many sentences a screen has about open items.
	maxItemSentences = 5
	// maxStoredItems is how many items a verdict keeps for programs. More might not fit into the record of a run.
	maxStoredItems = 500
	// maxListedHosts is the largest cluster whose healthy hosts are listed. Those of a larger one are counted.
	maxListedHosts = 12
	// maxOddHosts is how many hosts the report of a larger cluster lists for their problems.
	maxOddHosts = 8
	// maxListedOnRequest is the largest cluster whose hosts `nodes --all` lists in its message.
	maxListedOnRequest = 99
)

// itemsOf returns the open items of a cluster.
func itemsOf(c model.Cluster) openitem.List {
	return openitem.List{Cluster: c.Name, Hosts: c.IsHosts(), Items: c.History.Open}
}

// withItems adds open items to a verdict, with their next step. No item changes the outcome.
func withItems(v model.Verdict, items openitem.List) model.Verdict {
	statements := items.Unplanned().Statements()
	isUnhealthy := len(items.Where(machine.ShownItem.IsUnhealthy).Items) > 0
	if i := slices.IndexFunc(statements, func(s openitem.Statement) bool { return s.Problem }); i >= 0 {
		risks := items.Hazardous().Statements()
		v.Concern = v.Concern || len(risks) > 0
		// What is down has to be repaired first. Unless an update is to blame, the verdict's own advice says how.
		switch w, hasWay := items.RollbackPlan(); {
		case hasWay && w.Silent:
			v.Next = failedhost.Advice(w, v.Next)
		case hasWay:
			v.Next = failedhost.Advice(w, model.Advice{})
		case v.Next.Empty() && !statements[i].Kind.IsUnhealthy() && len(risks) > 0:
			v.Next = risks[0].Advice
		case v.Next.Empty() && !statements[i].Kind.IsUnhealthy() && statements[i].Kind != machine.LeakingPin && needOf(items).Do != "":
			v.Next = model.Offer("To go on, type %s.", model.Typed(needOf(items).Do))
		case v.Next.Empty():
			v.Next = statements[i].Advice
		case isUnhealthy && !statements[i].OnlyShows:
			v.Next = v.Next.And(model.Advise("After the repair, type %s.", statements[i].Do))
		}
	}

	v.Data.OpenItems = items.WithNext()[:min(len(items.Items), maxStoredItems)]
	return v
}

// needOf returns why the schedules won't install a cluster's updates in time. It is empty if they will, or if there is none.
func needOf(items openitem.List) machine.ItemForecast {
	for _, item := range items.Items {
		if item.Forecast.Why != "" {
			return item.Forecast
		}
	}
	return machine.ItemForecast{}
}

// stillOpen returns the open items of plain hosts as this reading leaves them. An acknowledged change is over once its host passes
// the checks, and the failed services are those of now.
func stillOpen(c model.Cluster, hosts []hostState) openitem.List {
	byName := map[string]hostState{}
	for _, h := range hosts {
		byName[h.name] = h
	}

	open := itemsOf(c).Where(func(item machine.ShownItem) bool {
		h, isRead := byName[item.Node]
		over := item.Kind == machine.Unfinished && item.Acknowledged && isRead && !h.bad()
		readAnew := item.Kind == machine.FailedService && h.services != nil
		return !over && !readAnew
	})

	var unhealthy []string
	for _, h := range hosts {
		if h.failed != "" && !h.silent {
			unhealthy = append(unhealthy, h.name)
		}
		if len(h.failures.Subjects) > 0 {
			open.Items = append(open.Items, machine.ShownItem{Node: h.name, Item: h.failures})
		}
	}

	open.Items = open.WithSpread(unhealthy...).WithNext()
	return open
}

// listedHost is a host with what a table says about its open items.
type listedHost struct {
	hostState
	items openitem.List
	open  string // open has the labels of its items.
	next  model.Typed
	rank  rank
}

// rank orders the hosts of a table.
type rank int

const (
	outOfService rank = iota
	failing
	rareItems   // Few other hosts have the same open items.
	commonItems // Many other hosts have the same, so a report of a large cluster counts them.
	healthy
)

// worstFirst returns the hosts in the order of their ranks.
func worstFirst(hosts []hostState, items openitem.List) []listedHost {
	itemsOf := map[string][]machine.ShownItem{}
	for _, item := range items.Items {
		itemsOf[item.Node] = append(itemsOf[item.Node], item)
	}

	all := make([]listedHost, len(hosts))
	alike := map[string]int{}
	for i, h := range hosts {
		all[i] = listedHost{hostState: h, rank: healthy}
		items.Items = itemsOf[h.name]
		all[i].items = items
		if statements := items.Statements(); len(statements) > 0 {
			all[i].open = labels(statements)
			all[i].next = statements[0].Do
			alike[all[i].open]++
		}
	}

	for i, h := range all {
		switch {
		case slices.ContainsFunc(itemsOf[h.name], machine.ShownItem.OutOfService):
			all[i].rank = outOfService
		case h.bad(), len(h.failures.Subjects) > 0, h.lacksDocker:
			all[i].rank = failing
		case h.open != "" && (alike[h.open] <= maxNamedHosts || len(hosts) <= maxListedHosts):
			all[i].rank = rareItems
		case h.open != "":
			all[i].rank = commonItems
		}
	}

	slices.SortStableFunc(all, func(a, b listedHost) int { return cmp.Compare(a.rank, b.rank) })
	return all
}

// hostTable has the columns of an answer about plain hosts.
type hostTable struct {
	heads    []string
	rowsOf   func(hostState) [][]string
	listAll  bool // The healthy hosts are listed however many they are.
	hasRoles bool // The rows of the screen name each host's roles.
	// whole is the cluster with all its hosts, if the answer is about only some of them.
	whole *model.Cluster
}

func (t hostTable) listsAll(hosts int) bool {
	return hosts <= maxListedHosts || t.listAll && hosts <= maxListedOnRequest
}

// fill sets the table and the report of a verdict. If there are open items, each host's first row has them, with the next step.
// The abridged report of a large cluster has the worst hosts, and a count of the others.
func (t hostTable) fill(v *model.Verdict, hosts []hostState, items openitem.List) {
	heads := t.heads
	if len(items.Items) > 0 {
		heads = append(slices.Clip(heads), "OPEN", "NEXT")
	}

	v.Table = [][]string{heads}
	listed := 1
	var counted []listedHost
	listsAll := t.listsAll(len(hosts))

	for nth, h := range worstFirst(hosts, items) {
		for i, row := range t.rowsOf(h.hostState) {
			if i == 0 && h.open != "" {
				row = append(slices.Clip(row), h.open, string(h.next))
			}
			v.Table = append(v.Table, append(row, make([]string, len(heads)-len(row))...))
		}

		if listsAll || h.rank <= rareItems && nth < maxOddHosts {
			listed = len(v.Table)
		} else {
			counted = append(counted, h)
		}
	}

	if listed > 1 {
		v.Report = prose.Table(v.Table[:listed])
	}
	if len(counted) == 0 {
		return
	}

	if listed > 1 || counted[0].rank != healthy { // Otherwise the summary has said it all.
		v.Report += countHosts(counted)
	}

	if t.listAll || counted[0].rank <= rareItems {
		v.Sheet = prose.Table(v.Table)
		v.Report += "The file has each host.\n"
		return
	}

	v.Abridged = new(v.Report)
	v.Report = prose.Table(v.Table)
}

// countHosts returns a line for each kind of host that a report doesn't list.
func countHosts(hosts []listedHost) (text string) {
	const various = "failing, or with various open items"
	var kinds []string
	count := map[string]int{}
	for _, h := range hosts {
		kind := h.open
		switch {
		case h.rank == healthy:
			kind = "ok, with no open item"
		case h.rank != commonItems, count[kind] == 0 && len(kinds) >= maxNamedHosts:
			kind = various
		}

		if count[kind] == 0 {
			kinds = append(kinds, kind)
		}

		count[kind]++
	}

	for _, kind := range kinds {
		text += prose.Count(count[kind], "other host") + ": " + kind + "\n"
	}

	return text
}

func labels(statements []openitem.Statement) string {
	var all []string
	for _, s := range statements {
		all = append(all, s.Label)
	}
	return prose.JoinAll(prose.Unique(all))
}
