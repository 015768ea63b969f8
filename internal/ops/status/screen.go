package status

import (
	"fmt"
	"slices"
	"strings"

	"alsbot/internal/kato"
	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/patch/openitem"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
	"alsbot/internal/text/statewords"
)

// This file writes the answers of `status` and `nodes`: one row for each node, with its worst problem.

const (
	maxCause     = 160 // A row has this many bytes of what a host or a check has said.
	maxSmallNeed = 2   // A host that works names this many things that it still needs.
)

// screen returns the screen of plain hosts. allWell is the headline if no host needs a person.
func (t hostTable) screen(c model.Cluster, hosts []hostState, items openitem.List, allWell string) []model.Line {
	var rows, counted []model.Line
	listsAll := t.listsAll(len(hosts))
	var needy, busy, warned int
	for _, h := range worstFirst(hosts, items) {
		row := h.row(c)
		switch {
		case row.Wrong:
			needy++
		case row.Icon == model.IconBusy:
			busy++
		case row.Icon == model.IconWarn:
			warned++
		}

		isOdd := h.rank <= rareItems || h.isOdd()
		if !listsAll && (!isOdd || len(rows) >= maxOddHosts) {
			counted = append(counted, row)
			continue
		}

		if node, _ := c.Node(h.name); t.hasRoles && len(node.Roles) > 0 {
			row.Text = "(" + strings.Join(node.Roles, ", ") + ") " + row.Text
		}

		rows = append(rows, row)
	}

	headline := allWell
	switch {
	case needy > 0:
		headline = NeedYou(needy, len(hosts))
	case busy > 0:
		headline = "A run is at work on " + prose.Count(busy, "host") + "."
	case warned > 0 && len(hosts) == 1:
		headline = allRun(c) + ", but has a warning."
	case warned > 0:
		headline = allRun(c) + ", but there is a warning on " + prose.Count(warned, "host") + "."
	}

	first := model.Line{Text: headline}
	if why := needOf(items).Why; why != "" && needy+busy == 0 { // A broken host comes before any update.
		first = model.Line{Icon: model.IconWarn, Text: allRun(c) + ", but the updates need you: " + why + "."}
	}
	if rows = append(rows, countRows(counted)...); !listsAll && len(rows) == 1 && rows[0].Icon == model.IconGood {
		rows = nil // The row would repeat the headline.
	}

	return slices.Concat([]model.Line{first}, rows, notesOnHosts(items))
}

// NeedYou says in a sentence how many of a cluster's hosts need a person.
func NeedYou(needy, hosts int) string {
	switch {
	case hosts == 1:
		return "The host needs you."
	case needy == 1:
		return fmt.Sprintf("1 of %d hosts needs you.", hosts)
	}
	return fmt.Sprintf("%d of %d hosts need you.", needy, hosts)
}

// allRun says that no host is down, without calling the hosts healthy.
func allRun(c model.Cluster) string {
	if len(c.Nodes) == 1 {
		return c.Nodes[0].Name() + " runs"
	}
	return prose.Count(len(c.Nodes), "host") + " run"
}

// countRows returns a row for each of the most urgent kinds of some rows, and one for the rest.
func countRows(rows []model.Line) (kinds []model.Line) {
	var counts []int
	isGood := func(row model.Line) bool { return row.Icon == model.IconGood }
	good := slices.DeleteFunc(slices.Clone(rows), func(row model.Line) bool { return !isGood(row) })
	for _, row := range append(slices.DeleteFunc(rows, isGood), good...) {
		row.Head = ""
		if !slices.Contains(kinds, row) && len(kinds) >= maxNamedHosts && !isGood(row) {
			row = model.Line{Icon: row.Icon, Text: "something else"}
		}

		i := slices.Index(kinds, row)
		if i < 0 {
			i = len(kinds)
			kinds = append(kinds, row)
			counts = append(counts, 0)
		}

		counts[i]++
	}

	for i := range kinds {
		kinds[i].Head = prose.Count(counts[i], "host")
		if counts[i] > 1 {
			kinds[i].Head = "each of " + kinds[i].Head
		}
	}

	return kinds
}

// row returns a host's row. It is Wrong if the host needs a person.
func (h listedHost) row(c model.Cluster) model.Line {
	row := model.Line{Icon: model.IconBad, Head: h.name, Wrong: true}
	statements := h.items.Statements()
	if i := slices.IndexFunc(statements, func(s openitem.Statement) bool { return s.AtWork }); i >= 0 && (h.rebooting || !h.silent) {
		return model.Line{Icon: model.IconBusy, Head: h.name, Text: statements[i].Label + " (" + string(statements[i].Do) + ")"}
	}

	row.Text = h.outage(statements)
	if row.Text == "" {
		row.Icon = model.IconWarn
		row.Text = h.whyUnknown()
	}

	if _, isDrained := h.item(machine.Drained); isDrained && row.Text == "" {
		row.Text = h.works(c) + ", but is still drained"
	} else if isDrained {
		row.Text += "; still drained"
	}

	remarks := h.unread // The list of problems adds the disks and the failed units.
	if row.Text != "" {
		row.Text = strings.Join(append([]string{row.Text}, remarks...), "; ")
		return row
	}

	var needs []string
	for _, s := range h.items.Unplanned().Statements() {
		switch reboot, _ := h.item(machine.NeedsReboot); {
		case s.Kind == machine.NeedsReboot && len(reboot.Blockers) > 0:
			needs = append(needs, "needs a reboot, but "+prose.Series(reboot.Blockers)+" wouldn't come back")
		case s.Kind != machine.Suspect: // A note below the rows has the updates that are held back.
			needs = append(needs, s.Label)
		}
	}

	needs = slices.Concat(needs[:min(len(needs), maxSmallNeed)], remarks)
	if len(needs) == 0 {
		clauses := []string{h.works(c)}
		for _, item := range h.items.Items {
			if item.Kind != machine.Suspect {
				clauses = append(clauses, item.Forecast.Plan)
			}
		}
		return model.Line{Icon: model.IconGood, Head: h.name, Text: strings.Join(clauses, "; ")}
	}

	_, isLeftOut := h.item(machine.LeftOut)
	_, hasLeak := h.item(machine.LeakingPin)
	needsYou := isLeftOut || hasLeak || len(h.items.Hazardous().Items) > 0
	return model.Line{Icon: model.IconWarn, Head: h.name, Text: h.works(c) + "; " + strings.Join(needs, ", "), Wrong: needsYou}
}

// works says that a host works, as far as anything was checked.
func (h hostState) works(c model.Cluster) string {
	if len(c.Roll.Healthy) == 0 && h.services == nil {
		return "answers"
	}
	return "works"
}

func (h listedHost) item(kind machine.Kind) (machine.ShownItem, bool) {
	i := slices.IndexFunc(h.items.Items, func(item machine.ShownItem) bool { return item.Kind == kind })
	if i < 0 {
		return machine.ShownItem{}, false
	}
	return h.items.Items[i], true
}

// outage says what doesn't work on a host, and whether an update came before. It returns "" for a host that works.
func (h listedHost) outage(statements []openitem.Statement) string {
	afterUpdate := ""
	if update, found := h.item(machine.Suspect); found && !update.Undone && h.rank == outOfService {
		afterUpdate = " after the update of " + prose.Written(update.Since)
	}

	cause := printed.Printable(h.cause, maxCause)
	failsCheck := fmt.Sprintf("fails the check %q", h.failed)
	i := slices.IndexFunc(statements, func(s openitem.Statement) bool { return s.Kind == machine.FailedService })
	switch {
	case h.silent:
		return "unreachable" + afterUpdate + ": " + cause
	case i >= 0 && h.failsOtherwise:
		return statements[i].Label + afterUpdate + "; " + failsCheck
	case i >= 0:
		return statements[i].Label + afterUpdate
	case h.failed != "":
		return failsCheck + afterUpdate + ": " + cause
	}

	return ""
}

// whyUnknown says why a host that shows no outage can't be called healthy, or returns "".
func (h listedHost) whyUnknown() string {
	change, isUnfinished := h.item(machine.Unfinished)
	switch {
	case h.isUnknown:
		return "its services can't be read"
	case h.lacksDocker:
		return "Docker doesn't answer, so its containers are unknown"
	case h.lacksSites:
		return "its sites can't be asked"
	case isUnfinished:
		what := "run " + change.Run
		if change.Command != "" {
			what = printed.Printable(change.Command, maxCause)
		}
		return what + " " + statewords.Of(change.RunState).Halfway + " here at " + prose.Written(change.Since)
	}

	return ""
}

// notesOnHosts returns what is about no single host: the updates that are held back, and changes of the whole cluster.
func notesOnHosts(items openitem.List) (notes []model.Line) {
	var held []string
	for _, item := range items.Items {
		if item.Kind == machine.Suspect {
			held = append(held, item.BySource()...)
		}
	}

	if held = prose.Unique(held); len(held) > 1 {
		held = prose.Unique(machine.PackagesOf(held))
	}
	if len(held) > 0 {
		notes = append(notes, model.Line{Text: "Updates that are held back: " + prose.UpToThree(held) + "."})
	}

	return append(notes, notesOf(items.Where(func(item machine.ShownItem) bool { return item.Node == "" && item.Kind != machine.Suspect }))...)
}

// notesOf returns a line for each of the most urgent statements about some items.
func notesOf(items openitem.List) (notes []model.Line) {
	statements := items.Statements()
	for _, s := range statements[:min(len(statements), maxItemSentences)] {
		note := model.Line{Text: s.Sentence()}
		if s.Problem && s.Kind.IsUnhealthy() {
			note.Icon = model.IconWarn
		}
		notes = append(notes, note)
	}

	if more := len(statements) - len(notes); more > 0 {
		notes = append(notes, model.Line{Text: "There " + prose.IsOrAre(more) + " " + prose.Count(more, "more thing") + " to do."})
	}
	return notes
}

// screenOfRoles returns the headline and the rows of an ALS cluster.
func screenOfRoles(status kato.Status, count model.RoleCount) []model.Line {
	var bad, good []model.Line
	all := 0
	for _, node := range status.Nodes("") {
		var down, running []string
		for _, role := range status.Roles(node) {
			all++
			if state := status.Of(node, role); state.Healthy() {
				running = append(running, role)
			} else {
				down = append(down, role+" is "+string(state))
			}
		}
		if isSilent := !slices.ContainsFunc(status.Roles(node), func(role string) bool { return !status.Of(node, role).Silent() }); isSilent {
			down = []string{"unreachable"}
		}

		if len(down) > 0 {
			bad = append(bad, model.Line{Icon: model.IconBad, Head: model.NodeName(node), Text: prose.JoinAll(down), Wrong: true})
		} else {
			good = append(good, model.Line{Icon: model.IconGood, Head: model.NodeName(node), Text: strings.Join(running, ", ")})
		}
	}
	headline := count.Text
	if count.Down > 0 {
		headline = fmt.Sprintf("%d of %s %sn't running.", count.Down, prose.Count(all, "role"), prose.IsOrAre(count.Down))
	}
	rows := slices.Concat(bad, good)
	listed := len(rows)
	if listed > maxListedHosts {
		listed = min(len(bad), maxOddHosts)
	}
	return slices.Concat([]model.Line{{Text: headline}}, rows[:listed], countRows(rows[listed:]))
}
