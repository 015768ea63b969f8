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
	// maxProblemHosts is how many hosts the report of a larger cluster lists for their problems.
	maxProblemHosts = 8
	// maxListedOnRequest is the largest cluster whose hosts `nodes --all` lists in its message.
	maxListedOnRequest = 99
)

// itemsOf returns the open items of a cluster.
func itemsOf(c model.Cluster) openitem.List {
	return openitem.List{Cluster: c.Name, Hosts: c.IsHosts(), Items: c.History.Open}
}

// withItems adds a cluster's open items to a verdict. An open item is something that a machine still needs, such as a reboot or the repair
// of a failed service. The most urgent problem among them may change the advice, but no item changes the outcome.
func withItems(v model.Verdict, items openitem.List) model.Verdict {
	// Items that a schedule will take care of need no advice.
	statements := items.Unplanned().Statements()
	if i := slices.IndexFunc(statements, func(s openitem.Statement) bool { return s.Problem }); i >= 0 {
		risks := items.WithRestartRisks().Statements()
		v.Concern = v.Concern || len(risks) > 0
		v.Next = adviseOnItems(v.Next, items, statements[i], risks)
	}

	withNext := items.WithNext()
	v.Data.OpenItems = withNext[:min(len(withNext), maxStoredItems)]
	return v
}

// adviseOnItems chooses what `status` advises for a cluster with open items, such as pending updates or a drained host. current is the
// advice so far, on what is down now. problem is the most urgent problem among the items. risks describes the items that stay open because
// a restart could fail, as with a service whose config is broken.
func adviseOnItems(current model.Advice, items openitem.List, problem openitem.Statement, risks []openitem.Statement) model.Advice {
	// If an update is to blame, its rollback comes first. For a host that doesn't answer, the current advice still helps.
	if plan, hasPlan := items.RollbackPlan(); hasPlan {
		if plan.Silent {
			return failedhost.Advice(plan, current)
		}
		return failedhost.Advice(plan, model.Advice{})
	}

	// So does the repair after a change of images.
	if repair := items.RepairOf(openitem.AnyHost); repair != "" {
		return model.OfferTo("repair what the update has broken", repair).And(current)
	}

	// What is down has to be repaired before anything else.
	if !current.Empty() {
		hasUnhealthyItem := slices.ContainsFunc(items.Items, machine.ShownItem.IsUnhealthy)
		// An item such as a drained host remains after the repair. Name its command too, unless that only shows or accepts the item.
		if hasUnhealthyItem && !problem.OnlyShows {
			return current.And(model.Advise("After the repair, type %s.", problem.Do))
		}
		return current
	}

	// If the schedules won't install the updates in time, this is the command that helps. It is "" otherwise.
	unblockUpdates := lateForecast(items).Do
	switch {
	case problem.Kind.IsUnhealthy():
		return problem.Advice
	case len(risks) > 0:
		return risks[0].Advice
	// A leaking pin is more urgent: apt would install a version that alsbot should keep out.
	case unblockUpdates != "" && problem.Kind != machine.LeakingPin:
		return model.OfferTo("go on", model.Typed(unblockUpdates))
	}

	return problem.Advice
}

// lateForecast returns why the schedules won't install a cluster's pending updates in time, and the command that helps. It takes both from
// the first item that has such a reason. The result is empty if the schedules will, or if there are no updates.
func lateForecast(items openitem.List) machine.ItemForecast {
	for _, item := range items.Items {
		if item.Forecast.Why != "" {
			return item.Forecast
		}
	}
	return machine.ItemForecast{}
}

// stillOpen returns what plain hosts still need, such as a reboot or a repair. It corrects the stored items with what `status` just found.
// An unfinished change that a person acknowledged is over once its host passes the checks. The stored failed services are replaced by
// those that fail now.
func stillOpen(c model.Cluster, hosts []hostState) openitem.List {
	byName := map[string]hostState{}
	for _, h := range hosts {
		byName[h.name] = h
	}

	open := itemsOf(c).Where(func(item machine.ShownItem) bool {
		h, isRead := byName[item.Node]
		isAcknowledgedChange := item.Kind == machine.Unfinished && item.Acknowledged
		isOver := isAcknowledgedChange && isRead && !h.isFailing()
		// services is nil if the host's services couldn't be read.
		isReplaced := item.Kind == machine.FailedService && h.services != nil
		return !isOver && !isReplaced
	})

	var unhealthy []string
	for _, h := range hosts {
		if h.firstFailedCheck != "" && !h.isUnreachable {
			unhealthy = append(unhealthy, h.name)
		}
		// Subjects contains the names of the failed services.
		if len(h.failures.Subjects) > 0 {
			open.Items = append(open.Items, machine.ShownItem{Node: h.name, Item: h.failures})
		}
	}

	// Add a rollback plan for hosts that got a suspect update and now fail too, and give each item its next step.
	open.Items = open.WithSpread(unhealthy...).WithNext()
	return open
}

// listedHost is a host with what a table says about its open items.
type listedHost struct {
	hostState
	items      openitem.List
	openLabels string      // the labels of the host's items, as one text
	next       model.Typed // the command for the most urgent item
	rank       rank
}

// rank orders the hosts of a table, the worst first.
type rank int

const (
	outOfService rank = iota
	failing
	rareItems   // Few other hosts have the same open items.
	commonItems // Many other hosts have the same, so a report of a large cluster counts them.
	healthy
)

// worstFirst returns the hosts for the table of `status`, each with its open items, such as a pending reboot. Hosts that a run left out of
// service come first, and then failing hosts. Hosts with unusual items follow, then those whose items many hosts share, and then the rest.
func worstFirst(hosts []hostState, items openitem.List) []listedHost {
	itemsByHost := map[string][]machine.ShownItem{}
	for _, item := range items.Items {
		itemsByHost[item.Node] = append(itemsByHost[item.Node], item)
	}

	listed := make([]listedHost, len(hosts))
	hostsWithLabels := map[string]int{}
	for i, h := range hosts {
		hostItems := items
		hostItems.Items = itemsByHost[h.name]
		listed[i] = listedHost{hostState: h, items: hostItems, rank: healthy}
		if statements := hostItems.Statements(); len(statements) > 0 {
			listed[i].openLabels = labels(statements)
			listed[i].next = statements[0].Do
			hostsWithLabels[listed[i].openLabels]++
		}
	}

	isSmallCluster := len(hosts) <= maxListedHosts
	for i, h := range listed {
		hasItems := h.openLabels != ""
		isRare := isSmallCluster || hostsWithLabels[h.openLabels] <= maxNamedHosts
		switch {
		case slices.ContainsFunc(itemsByHost[h.name], machine.ShownItem.OutOfService):
			listed[i].rank = outOfService
		case h.isFailing(), len(h.failures.Subjects) > 0, h.lacksDocker:
			listed[i].rank = failing
		case hasItems && isRare:
			listed[i].rank = rareItems
		case hasItems:
			listed[i].rank = commonItems
		}
	}

	slices.SortStableFunc(listed, func(a, b listedHost) int { return cmp.Compare(a.rank, b.rank) })
	return listed
}

// hostTable describes the columns and the extent of an answer about plain hosts.
type hostTable struct {
	heads    []string
	rowsOf   func(hostState) [][]string
	listAll  bool // The healthy hosts are listed however many they are.
	hasRoles bool // The rows of the screen name each host's roles.
	// whole is the cluster with all its hosts, if the answer is about only some of them.
	whole *model.Cluster
}

// listsAll reports whether the answer lists each host of a cluster of this size, and doesn't only count some of them.
func (t hostTable) listsAll(hostCount int) bool {
	if t.listAll {
		return hostCount <= maxListedOnRequest
	}
	return hostCount <= maxListedHosts
}

// fill writes the table of hosts into the verdict of `status` or `nodes`. If a host has open items, such as a pending reboot, its first row
// shows them, with the command to type next. v.Table always contains every host. For a large cluster, the message lists only the worst
// hosts, and counts the others.
func (t hostTable) fill(v *model.Verdict, hosts []hostState, items openitem.List) {
	heads := t.heads
	if len(items.Items) > 0 {
		heads = append(slices.Clip(heads), "OPEN", "NEXT")
	}

	v.Table = [][]string{heads}
	listedRows := 1 // how many rows of the table the message shows, with the heading
	var counted []listedHost
	listsAll := t.listsAll(len(hosts))

	for position, h := range worstFirst(hosts, items) {
		for i, row := range t.rowsOf(h.hostState) {
			if i == 0 && h.openLabels != "" {
				row = append(slices.Clip(row), h.openLabels, string(h.next))
			}
			emptyCells := make([]string, len(heads)-len(row))
			v.Table = append(v.Table, append(row, emptyCells...))
		}

		// A lower rank is worse. Up to rareItems, a host is out of service, fails, or needs something that few others need.
		isAmongWorst := h.rank <= rareItems && position < maxProblemHosts
		if listsAll || isAmongWorst {
			listedRows = len(v.Table)
		} else {
			counted = append(counted, h)
		}
	}

	listsAnyHost := listedRows > 1
	if listsAnyHost {
		v.Report = prose.Table(v.Table[:listedRows])
	}
	if len(counted) == 0 {
		return
	}

	worstCounted := counted[0].rank
	if listsAnyHost || worstCounted != healthy { // Otherwise the summary already says that all hosts are healthy.
		v.Report += countHosts(counted)
	}

	// The whole table goes into a file if the person asked for all hosts, or if a host with a problem is only counted.
	if t.listAll || worstCounted <= rareItems {
		v.Sheet = prose.Table(v.Table)
		v.Report += "The file has each host.\n"
		return
	}

	// The message shows the short form, and the report keeps the whole table.
	v.Abridged = new(v.Report)
	v.Report = prose.Table(v.Table)
}

// countHosts sums up the hosts that the report of a large cluster doesn't list, in lines such as "40 other hosts: ok, with no open item".
// Open items are what a host still needs, such as a reboot. Each of the first few sets of items that many hosts share gets its own line.
// The healthy hosts share one line, and so do all remaining hosts.
func countHosts(hosts []listedHost) (text string) {
	const various = "failing, or with various open items"
	var kinds []string
	count := map[string]int{}
	for _, h := range hosts {
		kind := h.openLabels
		isKindTooMany := count[kind] == 0 && len(kinds) >= maxNamedHosts
		switch {
		case h.rank == healthy:
			kind = "ok, with no open item"
		case h.rank != commonItems || isKindTooMany:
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

// labels joins the distinct labels of some statements to one text.
func labels(statements []openitem.Statement) string {
	var texts []string
	for _, s := range statements {
		texts = append(texts, s.Label)
	}
	return prose.JoinAll(prose.Unique(texts))
}
