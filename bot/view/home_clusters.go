package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/slack-go/slack"

	"alsbot/bot/action"
	"alsbot/bot/label"
	"alsbot/internal/health/problem"
	"alsbot/internal/health/report"
	"alsbot/internal/text/prose"
	"alsbot/jobs/reply"
)

const (
	buttonCheckAgain = "Check again"
	chooseCluster    = "Details of a cluster"
	wordOnPlan       = "On plan: "
	maxPatchNames    = 3
)

// clusterHealth is a cluster on the Home tab.
type clusterHealth struct {
	report.Cluster
	health     report.Health
	row        report.Row
	isOperator bool // The person may request changes there.
	mayBackUp  bool // The person may request a backup, and no freeze forbids it.
}

// addClusters adds the health of the clusters, the worst first. A few clusters are shown in detail. More get a row each, and a
// menu shows the details of one.
func addClusters(card *card, home reply.Home, now time.Time) {
	var clusters []clusterHealth
	for _, cluster := range home.Clusters {
		health := cluster.Health(now)
		isOperator := slices.Contains(home.Roles[cluster.Name], reply.Operator)
		mayBackUp := isOperator && !home.Forbidden[string(cluster.BackUp())]
		clusters = append(clusters, clusterHealth{
			Cluster: cluster, health: health, row: cluster.Row(health), isOperator: isOperator, mayBackUp: mayBackUp,
		})
	}

	slices.SortStableFunc(clusters, func(a, b clusterHealth) int { return a.row.Compare(b.row) })
	card.header(headClusters)
	if len(clusters) > reply.FewClusters {
		addManyClusters(card, clusters, home.Chosen)
		return
	}

	for _, c := range clusters {
		c.addDetails(card)
	}
}

// addManyClusters adds a count of the clusters, a menu, the details of the cluster that was chosen in the menu, and a row for each
// cluster. clusters must be sorted with the worst first.
func addManyClusters(card *card, clusters []clusterHealth, chosen string) {
	var rows []report.Row
	for _, c := range clusters {
		rows = append(rows, c.row)
	}

	card.line(card.text(report.Tally(rows)))
	card.add(slack.NewActionBlock("menu-"+chosen, clusterMenu(rows, chosen))) // Under a new ID, Slack forgets the last choice.
	for _, c := range clusters {
		if c.Name == chosen {
			c.addDetails(card)
			card.add(slack.NewDividerBlock())
			break
		}
	}

	// The worst clusters get a button below their rows.
	troubledCount := 0
	for _, c := range clusters {
		if troubledCount == maxHomeTroubled || !c.row.NeedsAttention() {
			break
		}
		card.line(clusterRow(card, c.row)...)
		card.add(slack.NewActionBlock("row-"+c.Name, c.worstProblemButton(card)))
		troubledCount++
	}

	card.within(maxHomeText/2, func() { addClusterRows(card, rows[troubledCount:], maxRowsAtHome-troubledCount) })
}

// clusterMenu returns the menu of all clusters, sorted by name. Slack accepts more than maxOptions options only in groups.
func clusterMenu(rows []report.Row, chosen string) slack.BlockElement {
	menu := slack.NewOptionsSelectBlockElement(slack.OptTypeStatic, plainText(chooseCluster, maxInputLabel), action.ChooseCluster)
	byName := func(a, b report.Row) int { return cmp.Compare(a.Name, b.Name) }
	for _, row := range slices.SortedFunc(slices.Values(rows), byName) {
		option := slack.NewOptionBlockObject(row.Name, plainText("@"+row.Name, maxButton), nil)
		menu.Options = append(menu.Options, option)
		if row.Name == chosen {
			menu.InitialOption = option
		}
	}

	if len(menu.Options) > maxOptions {
		for group := range slices.Chunk(menu.Options, maxOptions) {
			caption := plainText("From @"+group[0].Value, maxButton)
			menu.OptionGroups = append(menu.OptionGroups, slack.NewOptionGroupBlockElement(caption, group...))
		}
		menu.Options = nil
	}

	return menu
}

// addDetails adds all that is known of a cluster's health, and all its buttons.
func (c clusterHealth) addDetails(card *card) {
	var lines [][]span
	if c.health.Unreachable() && !c.row.Unreachable.IsZero() {
		lines = c.unreachableLines(card)
	} else {
		lines = c.healthLines(card)
	}
	card.lines(append(lines, c.backupLine(card)...)...)

	if !c.health.Unreachable() {
		card.lines(c.hostLines(card)...)
	}
	card.add(slack.NewActionBlock("cluster-"+c.Name, c.buttons(card)...))
}

// worstProblemButton returns the one button that helps with a cluster's worst problem. It opens the form of the command that fixes the
// problem. If there is no such command, or it is a backup that the person may not request now, the button checks the cluster's status.
// The cluster must have a problem.
func (c clusterHealth) worstProblemButton(card *card) slack.BlockElement {
	fix := c.commandFor(c.health.Problems[0])
	status := action.HomeCommand(action.Status, c.Name)
	isForbiddenBackup := fix == string(c.BackUp()) && !c.mayBackUp
	hasUsableFix := fix != "" && fix != status && !isForbiddenBackup
	if !hasUsableFix {
		return button(action.Status, action.NoRun+" "+c.Name, homeLabel(card, status), false)
	}

	return formButton("-do", fix, homeLabel(card, fix))
}

// formButton returns a button that opens a form, filled in with a command. idSuffix makes its action ID unique in its block.
func formButton(idSuffix, command, caption string) slack.BlockElement {
	return button(action.FormPrefix+idSuffix, action.NoRun+" "+command, caption, false)
}

// homeLabel returns the label of a command on the Home tab. The tab shows many clusters, so the label names the command's cluster.
// The same command may stand in a cluster's row and in its details. A card numbers repeated labels, so a new card makes this label.
func homeLabel(card *card, command string) string {
	return card.newCard().labelFor(label.Button{Command: command, SaysWhen: true})
}

// commandFor returns the command that helps with a problem. A person who may not patch gets the list of patches.
func (c clusterHealth) commandFor(line problem.Line) string {
	if isAboutWaitingPatches(line) && !c.isOperator {
		return string(c.health.Patches.Check)
	}
	return string(line.Next)
}

// isAboutWaitingPatches reports whether a problem is one that the last check for patches found.
func isAboutWaitingPatches(line problem.Line) bool {
	return line.Kind.Part() == problem.OfPatches && line.Kind != problem.OldCode && !line.IsAboutImages()
}

// isUnreachable reports whether a cluster is unreachable. Such a cluster gets no buttons except "Check again".
func isUnreachable(home reply.Home, clusterName string) bool {
	return slices.ContainsFunc(home.Clusters, func(c report.Cluster) bool { return c.Name == clusterName && c.Contact.Lost() })
}

// buttons returns the buttons below a cluster's details: those for its problems, the status, and those for backups.
func (c clusterHealth) buttons(card *card) []slack.BlockElement {
	if c.health.Unreachable() {
		return []slack.BlockElement{button(action.Status, action.NoRun+" "+c.Name, buttonCheckAgain, false)}
	}

	buttons := c.formButtons(card)
	buttons = append(buttons, button(action.Status, action.NoRun+" "+c.Name, buttonStatus, false))
	if c.isOperator {
		buttons = append(buttons, c.backupButtons()...)
	}
	return buttons
}

// backupButtons returns an operator's buttons for making, restoring and rehearsing backups of a cluster.
func (c clusterHealth) backupButtons() (buttons []slack.BlockElement) {
	// Plain hosts and ALS clusters have different commands for a backup. For plain hosts, BackUp is empty if there is none to offer.
	if c.IsHosts() {
		if backUp := string(c.BackUp()); c.mayBackUp && backUp != "" {
			buttons = append(buttons, formButton("-backup", backUp, buttonBackUp))
		}
	} else {
		if c.mayBackUp {
			buttons = append(buttons, button(action.Backup, action.NoRun+" "+c.Name, buttonBackUp, false))
		}
		// An ALS cluster without a backup of its own may have the last good backup of a core node that was replaced.
		if backup := cmp.Or(c.Backup, c.Former); backup != nil {
			buttons = append(buttons, formButton("-restore", action.RestoreCommand(backup.Run, c.Name), buttonRestore))
		}
	}

	// Sources is true if the config lists databases or paths to back up. Each has its own backups, so the person chooses in the form.
	if c.Sources && c.Backup != nil {
		buttons = append(buttons,
			formButton("-restore", action.ChooseRestore(c.Name), buttonRestore),
			formButton("-rehearse", action.RehearseAll(c.Name), buttonRehearse))
	}

	return buttons
}

// shownProblems returns those of a cluster's problems that the Home tab lists.
func (c clusterHealth) shownProblems() []problem.Line {
	return c.health.Problems[:min(len(c.health.Problems), maxHomeProblems)]
}

// formButtons returns the buttons below a cluster on the Home tab that open the forms of helpful commands. Those commands fix a problem.
// If there is no problem, they check what is unknown, such as whether patches are waiting. It leaves out the commands for status and
// backup, which have buttons of their own.
func (c clusterHealth) formButtons(card *card) (buttons []slack.BlockElement) {
	var commands []string
	for _, line := range c.shownProblems() {
		commands = append(commands, c.commandFor(line))
	}
	if len(c.health.Problems) == 0 {
		for _, part := range c.health.Parts() {
			if part.State == report.Unknown {
				commands = append(commands, string(part.Check))
			}
		}
		commands = append(commands, string(c.health.List.CheckOfImages()))
	}

	offered := []string{action.HomeCommand(action.Status, c.Name), string(c.BackUp())}
	for i, command := range commands {
		if command == "" || slices.Contains(offered, command) {
			continue
		}
		offered = append(offered, command)
		actionID := fmt.Sprintf("%s-do-%d", action.FormPrefix, i)
		buttons = append(buttons, button(actionID, action.NoRun+" "+command, homeLabel(card, command), false))
	}

	return buttons
}

// unreachableLines says since when a cluster is unreachable, and why.
func (c clusterHealth) unreachableLines(card *card) [][]span {
	cause := []span{card.text(c.Contact.Cause + ".")}
	if !c.Contact.Reached.IsZero() {
		cause = append(cause, card.text(" Last reached "), date(c.Contact.Reached), card.text("."))
	}

	lines := [][]span{{card.text("❌ "), card.bold("@" + c.Name), card.text(unreachableSince), date(c.Contact.Since)}, cause}

	// Login is true if the cause is a key or a setting. The fix is shown then, because waiting won't help.
	if c.Contact.Login && !c.Contact.Fix.Empty() {
		lines = append(lines, []span{card.text(prose.Sentence(c.Contact.Fix.Text))})
	}

	return lines
}

// healthLines returns the Home tab's lines about a reachable cluster: what is wrong with it, then what is unknown, then what is good.
// The first line names the cluster.
func (c clusterHealth) healthLines(card *card) [][]span {
	lines, mentionsPatches := c.concernLines(card)
	if c.health.State() == report.Good {
		lines = [][]span{{card.text(rowIcon(c.row) + " "), card.bold("@" + c.Name)}}
	}

	// These problems need nobody's attention, for example because they are muted.
	minorProblems := c.health.List.Plain()
	for _, text := range minorProblems[:min(len(minorProblems), maxHomeProblems)] {
		lines = append(lines, []span{card.text(text + ".")})
	}

	addSummary := func(text string, part report.Part) {
		line := []span{card.text(text)}
		lines = append(lines, append(line, seenAt(card, part)...))
	}

	// Why is empty if the last check of the roles or the patches still describes the cluster. Only then is its result shown.
	areRolesHealthy := c.health.Roles.Why == "" && c.health.AreRolesWell()
	if areRolesHealthy && c.RolesSummary() != "" {
		addSummary(prose.SentenceKeeping(c.Hosts, c.RolesSummary()), c.health.Roles)
	}

	if c.health.Patches.Why == "" && !mentionsPatches {
		if summary, ok := c.patchesSummary(); ok {
			addSummary(summary, c.health.Patches)
		}
	}

	if summary := c.health.List.ImagesSummary(); summary != "" {
		lines = append(lines, []span{card.text("Images: " + summary + ".")})
	}

	return lines
}

// concernLines returns a line for each of a cluster's first problems, and for each thing that is unknown about it. The first line
// names the cluster. mentionsPatches reports whether one of those problems is about waiting patches.
func (c clusterHealth) concernLines(card *card) (lines [][]span, mentionsPatches bool) {
	add := func(icon, clause string, timestamp ...span) {
		line := []span{card.text(icon + " " + prose.SentenceKeeping(c.Hosts, clause))}
		if lines == nil {
			line = []span{card.text(icon + " "), card.bold("@" + c.Name), card.text(": " + clause + ".")}
		}
		lines = append(lines, append(line, timestamp...))
	}

	// A problem with roles or patches says when it was last checked. Each problem gets at least the icon of NeedsYou.
	for _, shown := range c.shownProblems() {
		var timestamp []span
		switch {
		case shown.Kind.Group() == problem.RoleDown:
			timestamp = seenAt(card, c.health.Roles)
		case isAboutWaitingPatches(shown):
			timestamp = seenAt(card, c.health.Patches)
			mentionsPatches = true
		}
		add(min(shown.Level, problem.NeedsYou).Icon(), shown.Text, timestamp...)
	}

	if omitted := len(c.health.Problems) - maxHomeProblems; omitted > 0 {
		lines = append(lines, []span{card.text(fmt.Sprintf("and %d more", omitted) + seeDaily)})
	}

	for _, unknown := range c.health.Unknowns() {
		if unknown == c.health.AtWork { // This clause says that a run is in progress.
			add("⏳", unknown)
		} else {
			add("❓", unknown)
		}
	}

	return lines, mentionsPatches
}

// patchesSummary returns a sentence about a cluster's patches for the Home tab. If schedules will take care of all of them ("on plan"),
// it says when. Otherwise it says which are waiting. It reports false if nothing is known about them.
func (c clusterHealth) patchesSummary() (string, bool) {
	plan := c.Forecast.Plan(maxPatchNames)
	switch {
	case plan != "" && c.Forecast.IsOnPlan():
		return wordOnPlan + plan + ".", true
	case c.IsHosts():
		return prose.Sentence(c.Updates().String()), true
	case c.Patches.Data.Patches != nil:
		return c.waitingPatches(), true
	}

	return "", false
}

// waitingPatches names the first patches that aren't installed, and counts the others.
func (c clusterHealth) waitingPatches() string {
	patches := c.Patches.Data.Patches
	names := patches.Names[:min(len(patches.Names), maxPatchNames)]
	switch {
	case patches.Waiting == 0:
		return "No patches are waiting."
	case len(names) == 0:
		return prose.CountAs(patches.Waiting, "patch is", "patches are") + " waiting."
	case patches.Waiting > len(names):
		return fmt.Sprintf("Waiting patches: %s and %d more.", strings.Join(names, ", "), patches.Waiting-len(names))
	}

	return "Waiting patches: " + strings.Join(names, ", ") + "."
}

// backupLine returns the line about a cluster's last backup, or no line if it has no backup.
func (c clusterHealth) backupLine(card *card) [][]span {
	if c.Backup == nil {
		return nil
	}
	return [][]span{{card.text(lastBackup), date(c.Backup.At), card.text(c.Backup.LeftOut() + ".")}}
}

// seenAt says when a part of a cluster's health was last checked.
func seenAt(card *card, part report.Part) []span {
	return []span{card.text(" ("), date(part.At), card.text(")")}
}
