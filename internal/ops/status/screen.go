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
	maxCause      = 160 // A row shows at most this many bytes of what a host or a check printed.
	maxNeedsInRow = 2   // The row of a working host names at most this many things that the host still needs.
)

// screen returns the answer of `status` or `nodes` on plain hosts: a headline, the hosts' rows with the worst first, and notes on the whole
// cluster. In a large cluster, only the first few hosts with problems get their own rows, and the others are counted. items contains what
// the hosts still need, such as a reboot. healthyHeadline is the headline if there is nothing to report.
func (t hostTable) screen(c model.Cluster, hosts []hostState, items openitem.List, healthyHeadline string) []model.Line {
	var rows, counted []model.Line
	listsAll := t.listsAll(len(hosts))
	// These count the hosts that need a person, that a run is working on, and that have a warning.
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

		// A lower rank is worse. Up to rareItems, a host is out of service, fails, or needs something that few others need.
		standsOut := h.rank <= rareItems || h.mayHaveProblem()
		isAmongWorst := standsOut && len(rows) < maxProblemHosts
		if !listsAll && !isAmongWorst {
			counted = append(counted, row)
			continue
		}

		if node, _ := c.Node(h.name); t.hasRoles && len(node.Roles) > 0 {
			row.Text = "(" + strings.Join(node.Roles, ", ") + ") " + row.Text
		}

		rows = append(rows, row)
	}

	// A broken host comes before any update.
	whyUpdatesAreLate := lateForecast(items).Why
	headline := model.Line{Text: healthyHeadline}
	switch {
	case needy > 0:
		headline.Text = NeedYou(needy, len(hosts))
	case busy > 0:
		headline.Text = "A run is at work on " + prose.Count(busy, "host") + "."
	case whyUpdatesAreLate != "":
		headline.Icon = model.IconWarn
		headline.Text = allRun(c) + ", but the updates need you: " + whyUpdatesAreLate + "."
	case warned > 0 && len(hosts) == 1:
		headline.Text = allRun(c) + ", but has a warning."
	case warned > 0:
		headline.Text = allRun(c) + ", but there is a warning on " + prose.Count(warned, "host") + "."
	}

	rows = append(rows, countRows(counted)...)
	onlyRepeatsHeadline := !listsAll && len(rows) == 1 && rows[0].Icon == model.IconGood
	if onlyRepeatsHeadline {
		rows = nil
	}

	return slices.Concat([]model.Line{headline}, rows, notesOnHosts(items))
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

// countRows merges the rows of hosts that differ only in the host's name, and puts a number such as "each of 12 hosts" in its place.
// Only the first few kinds of problem keep their text, and the others are merged as "something else". The rows of healthy hosts come last.
func countRows(rows []model.Line) (kinds []model.Line) {
	var problems, good []model.Line
	for _, row := range rows {
		if row.Icon == model.IconGood {
			good = append(good, row)
		} else {
			problems = append(problems, row)
		}
	}

	var counts []int // the number of hosts of each kind
	for _, row := range slices.Concat(problems, good) {
		// Head is the host's name.
		row.Head = ""
		isKindTooMany := !slices.Contains(kinds, row) && len(kinds) >= maxNamedHosts
		if isKindTooMany && row.Icon != model.IconGood {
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

// row returns a host's row in the answer of `status`, which names the host's worst problem. Line.Wrong is set if the host needs a person.
func (h listedHost) row(c model.Cluster) model.Line {
	// A run that works on the host explains its problems. It explains an unreachable host only during a reboot.
	statements := h.items.Statements()
	atWork := slices.IndexFunc(statements, func(s openitem.Statement) bool { return s.AtWork })
	isLost := h.isUnreachable && !h.rebooting
	if atWork >= 0 && !isLost {
		work := statements[atWork]
		return model.Line{Icon: model.IconBusy, Head: h.name, Text: work.Label + " (" + string(work.Do) + ")"}
	}

	icon := model.IconBad
	problem := h.outage(statements)
	if problem == "" {
		icon = model.IconWarn
		problem = h.whyUnknown()
	}

	// A drained host was taken out of service for a change, and hasn't been put back.
	_, isDrained := h.findItem(machine.Drained)
	switch {
	case isDrained && problem == "":
		problem = h.workingText(c) + ", but is still drained"
	case isDrained:
		problem += "; still drained"
	case problem == "":
		return h.workingRow(c)
	}

	// unread says what couldn't be read on the host. The list of problems adds the disks and the failed units later.
	clauses := append([]string{problem}, h.unread...)
	return model.Line{Icon: icon, Head: h.name, Text: strings.Join(clauses, "; "), Wrong: true}
}

// workingRow returns the row of a host that works, for the answer of `status`. It warns of what the host needs and no schedule will do,
// such as a reboot, and of what couldn't be read. Without such a warning, the row says what the schedules will do.
func (h listedHost) workingRow(c model.Cluster) model.Line {
	reboot, _ := h.findItem(machine.NeedsReboot)
	var needs []string
	for _, s := range h.items.Unplanned().Statements() {
		switch {
		case s.Kind == machine.NeedsReboot && len(reboot.Blockers) > 0:
			needs = append(needs, "needs a reboot, but "+prose.Series(reboot.Blockers)+" wouldn't come back")
		case s.Kind != machine.Suspect: // Suspect updates are held back, and a note below the rows names them.
			needs = append(needs, s.Label)
		}
	}

	warnings := slices.Concat(needs[:min(len(needs), maxNeedsInRow)], h.unread)
	if len(warnings) == 0 {
		clauses := []string{h.workingText(c)}
		for _, item := range h.items.Items {
			if item.Kind != machine.Suspect {
				clauses = append(clauses, item.Forecast.Plan)
			}
		}
		return model.Line{Icon: model.IconGood, Head: h.name, Text: strings.Join(clauses, "; ")}
	}

	// A person must act if a procedure skipped the host, if apt would install a version that is held back, or if a restart could fail.
	_, isLeftOut := h.findItem(machine.LeftOut)
	_, hasLeak := h.findItem(machine.LeakingPin)
	hasRestartRisk := len(h.items.WithRestartRisks().Items) > 0
	needsPerson := isLeftOut || hasLeak || hasRestartRisk
	return model.Line{Icon: model.IconWarn, Head: h.name, Text: h.workingText(c) + "; " + strings.Join(warnings, ", "), Wrong: needsPerson}
}

// workingText returns the word for a host without an outage: "works", or only "answers" if nothing but the contact was checked.
func (h hostState) workingText(c model.Cluster) string {
	if len(c.Roll.Healthy) == 0 && h.services == nil {
		return "answers"
	}
	return "works"
}

// findItem returns the host's first open item of a kind.
func (h listedHost) findItem(kind machine.Kind) (machine.ShownItem, bool) {
	i := slices.IndexFunc(h.items.Items, func(item machine.ShownItem) bool { return item.Kind == kind })
	if i < 0 {
		return machine.ShownItem{}, false
	}
	return h.items.Items[i], true
}

// outage says what doesn't work on a host, such as `fails the check "http"`, or returns "" for a host that works. If the host has been out
// of service since an update, the text says so. statements describes the host's open items, which include its failed services.
func (h listedHost) outage(statements []openitem.Statement) string {
	afterUpdate := ""
	update, hasSuspectUpdate := h.findItem(machine.Suspect)
	isStillInstalled := hasSuspectUpdate && !update.Undone
	if isStillInstalled && h.rank == outOfService {
		afterUpdate = " after the update of " + prose.Written(update.Since)
	}
	if change, _ := h.findItem(machine.Unfinished); change.Repair != "" {
		afterUpdate = " after the update of its images"
	}

	cause := printed.Printable(h.cause, maxCause)
	failsCheck := fmt.Sprintf("fails the check %q", h.firstFailedCheck)
	var failedServices string
	i := slices.IndexFunc(statements, func(s openitem.Statement) bool { return s.Kind == machine.FailedService })
	hasFailedServices := i >= 0
	if hasFailedServices {
		failedServices = statements[i].Label
	}

	switch {
	case h.isUnreachable:
		return "unreachable" + afterUpdate + ": " + cause
	// A check fails too, for another reason than those services.
	case hasFailedServices && h.failsOtherwise:
		return failedServices + afterUpdate + "; " + failsCheck
	case hasFailedServices:
		return failedServices + afterUpdate
	case h.firstFailedCheck != "":
		return failsCheck + afterUpdate + ": " + cause
	}

	return ""
}

// whyUnknown says why a host can't be called healthy, although nothing is known to be down on it. Its services, containers or web sites
// can't be read, or a change stopped halfway there. It returns "" if there is no such reason.
func (h listedHost) whyUnknown() string {
	change, isUnfinished := h.findItem(machine.Unfinished)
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

// notesOnHosts returns the notes below the rows of `status`, which are about no single host. They name the updates that are held back as
// suspect, because a host failed after them. They also describe what is still open for the whole cluster.
func notesOnHosts(items openitem.List) (notes []model.Line) {
	var held []string
	for _, item := range items.Items {
		if item.Kind == machine.Suspect {
			held = append(held, item.BySource()...)
		}
	}

	// A single update is named with its version, and several only by their packages.
	held = prose.Unique(held)
	if len(held) > 1 {
		held = prose.Unique(machine.PackagesOf(held))
	}
	if len(held) > 0 {
		notes = append(notes, model.Line{Text: "Updates that are held back: " + prose.UpToThree(held) + "."})
	}

	clusterItems := items.Where(func(item machine.ShownItem) bool { return item.Node == "" && item.Kind != machine.Suspect })
	return append(notes, notesOf(clusterItems)...)
}

// notesOf describes some open items, such as a pending reboot, as notes in the answer of `status`. Only the most urgent get a sentence
// each, and a last line counts the others.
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

// screenOfRoles returns the headline and a row for each node of an ALS cluster, the nodes with a problem first. In a large cluster, only
// the first few nodes with a problem get their own rows, and the others are counted.
func screenOfRoles(status kato.Status, count model.RoleCount) []model.Line {
	var problems, good []model.Line
	totalRoles := 0
	for _, node := range status.Nodes("") {
		totalRoles += len(status.Roles(node))
		if row := rowOfNode(status, node); row.Wrong {
			problems = append(problems, row)
		} else {
			good = append(good, row)
		}
	}

	headline := count.Text
	if count.Down > 0 {
		headline = fmt.Sprintf("%d of %s %sn't running.", count.Down, prose.Count(totalRoles, "role"), prose.IsOrAre(count.Down))
	}

	rows := slices.Concat(problems, good)
	listed := len(rows)
	if listed > maxListedHosts {
		listed = min(len(problems), maxProblemHosts)
	}

	return slices.Concat([]model.Line{{Text: headline}}, rows[:listed], countRows(rows[listed:]))
}

// rowOfNode returns the row of an ALS node. It names the roles that are down, or all roles if they all run.
func rowOfNode(status kato.Status, node string) model.Line {
	var down, running []string
	answers := false
	for _, role := range status.Roles(node) {
		condition := status.Of(node, role)
		answers = answers || !condition.Silent()
		if condition.Healthy() {
			running = append(running, role)
		} else {
			down = append(down, role+" is "+string(condition))
		}
	}

	if !answers {
		down = []string{"unreachable"}
	}

	if len(down) > 0 {
		return model.Line{Icon: model.IconBad, Head: model.NodeName(node), Text: prose.JoinAll(down), Wrong: true}
	}
	return model.Line{Icon: model.IconGood, Head: model.NodeName(node), Text: strings.Join(running, ", ")}
}
