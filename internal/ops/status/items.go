package status

import (
	"cmp"
	"slices"
	"strings"

	"alsbot/internal/kernel"
	"alsbot/internal/machine"
	"alsbot/internal/openitem"
	"alsbot/internal/prose"
)

// This file adds the open items of a cluster's machines to the answers of `status` and `nodes`.

const (
	// maxItemSentences is how many sentences a summary has about open items.
	maxItemSentences = 5
	// maxStoredItems is how many items a verdict keeps for programs. More might not fit into the record of a run.
	maxStoredItems = 500
	// maxListedHosts is the largest cluster whose healthy hosts are listed. Those of a larger one are counted.
	maxListedHosts = 12
)

// itemsOf returns the open items of a cluster.
func itemsOf(c kernel.Cluster) openitem.List {
	return openitem.List{Cluster: c.Name, Hosts: c.IsHosts(), Items: c.History.Open}
}

// withItems adds open items to a verdict. A node that is out of service is named before the verdict's own summary, and the other items
// after it. No item changes the outcome.
func withItems(v kernel.Verdict, items openitem.List) kernel.Verdict {
	statements := items.Statements()
	var before, after []string
	for _, s := range statements[:min(len(statements), maxItemSentences)] {
		if s.Kind == machine.Drained || s.Kind == machine.Unfinished {
			before = append(before, s.Sentence())
		} else {
			after = append(after, s.Sentence())
		}
	}
	if more := len(statements) - maxItemSentences; more > 0 {
		after = append(after, "There "+prose.IsOrAre(more)+" "+prose.Count(more, "more open item")+".")
	}
	v.Summary = strings.Join(slices.Concat(before, slices.DeleteFunc([]string{v.Summary}, isEmpty), after), " ")
	if i := slices.IndexFunc(statements, func(s openitem.Statement) bool { return s.Problem }); i >= 0 {
		v.Concern = true
		// What is down has to be repaired first, so the verdict's own advice stays. Only a node that is out of service adds to it.
		onlyShows := strings.HasPrefix(string(statements[i].Do), "run ")
		switch {
		case v.Next.Empty():
			v.Next = statements[i].Advice
		case len(before) > 0 && !onlyShows:
			v.Next = v.Next.And(kernel.Advise("After the repair, type %s.", statements[i].Do))
		}
	}
	v.Data.OpenItems = items.WithNext()[:min(len(items.Items), maxStoredItems)]
	return v
}

func isEmpty(text string) bool { return text == "" }

// stillOpen returns the open items of plain hosts without those that this reading ends: an acknowledged change is over once its host
// passes the checks.
func stillOpen(c kernel.Cluster, hosts []hostState) openitem.List {
	return itemsOf(c).Where(func(item machine.Shown) bool {
		passes := slices.ContainsFunc(hosts, func(h hostState) bool { return h.name == item.Node && !h.bad() })
		over := item.Kind == machine.Unfinished && item.Acknowledged && passes
		return !over
	})
}

// worstFirst orders hosts: those that are out of service, those that fail, those with other items, and the healthy ones.
func worstFirst(hosts []hostState, items openitem.List) []hostState {
	outOfService := items.Where(machine.Shown.OutOfService).Nodes()
	withItem := items.Nodes()
	rank := func(h hostState) int {
		switch {
		case slices.Contains(outOfService, h.name):
			return 0
		case h.bad():
			return 1
		case slices.Contains(withItem, h.name):
			return 2
		}
		return 3
	}
	return slices.SortedStableFunc(slices.Values(hosts), func(a, b hostState) int { return cmp.Compare(rank(a), rank(b)) })
}

// hostTable has the columns of an answer about plain hosts.
type hostTable struct {
	heads   []string
	rowsOf  func(hostState) [][]string
	listAll bool // The healthy hosts are listed however many they are.
}

// fill sets the table and the report of a verdict. If there are open items, each host's first row has them, with the next step.
// The table is for programs too, so it has every host. The report of a large cluster ends before the healthy ones, and counts them.
func (t hostTable) fill(v *kernel.Verdict, hosts []hostState, items openitem.List) {
	heads := t.heads
	if len(items.Items) > 0 {
		heads = append(slices.Clip(heads), "OPEN", "NEXT")
	}
	v.Table = [][]string{heads}
	listed := 1
	counted := 0
	for _, h := range worstFirst(hosts, items) {
		statements := items.Of(h.name).Statements()
		for i, row := range t.rowsOf(h) {
			if i == 0 && len(statements) > 0 {
				row = append(slices.Clip(row), labels(statements), string(statements[0].Do))
			}
			v.Table = append(v.Table, append(row, make([]string, len(heads)-len(row))...))
		}
		if h.bad() || len(statements) > 0 || t.listAll || len(hosts) <= maxListedHosts {
			listed = len(v.Table)
		} else {
			counted++
		}
	}
	switch {
	case counted == 0:
		v.Report = prose.Table(v.Table)
	case listed > 1:
		v.Report = prose.Table(v.Table[:listed]) + prose.Count(counted, "other host") + ": ok, with no open item\n"
	}
}

func labels(statements []openitem.Statement) string {
	var all []string
	for _, s := range statements {
		all = append(all, s.Label)
	}
	return strings.Join(all, ", ")
}
