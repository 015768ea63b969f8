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
	health    report.Health
	row       report.Row
	operator  bool // The person may request changes there.
	mayBackUp bool // The person may request a backup, and no freeze forbids it.
}

// addClusters adds the health of the clusters, the worst first. A few clusters are shown in detail. More get a row each, and a
// menu shows the details of one.
func addClusters(card *card, h reply.Home, now time.Time) {
	var all []clusterHealth
	for _, w := range h.Clusters {
		health := w.Health(now)
		operator := slices.Contains(h.Roles[w.Name], reply.Operator)
		mayBackUp := operator && !h.Forbidden[string(w.BackUp())]
		all = append(all, clusterHealth{Cluster: w, health: health, row: w.Row(health), operator: operator, mayBackUp: mayBackUp})
	}

	slices.SortStableFunc(all, func(a, b clusterHealth) int { return a.row.Compare(b.row) })
	card.header(headClusters)
	if len(all) > reply.FewClusters {
		addManyClusters(card, all, h.Chosen)
		return
	}

	for _, c := range all {
		c.addDetails(card)
	}
}

// addManyClusters adds a count, the menu with the details of the chosen cluster, and the rows. all is in the order of the rows.
func addManyClusters(card *card, all []clusterHealth, chosen string) {
	var rows []report.Row
	for _, c := range all {
		rows = append(rows, c.row)
	}

	card.line(card.text(report.Tally(rows)))
	card.add(slack.NewActionBlock("menu-"+chosen, clusterMenu(rows, chosen))) // Under a new ID, Slack forgets the last choice.
	if i := slices.IndexFunc(all, func(c clusterHealth) bool { return c.Name == chosen }); i >= 0 {
		all[i].addDetails(card)
		card.add(slack.NewDividerBlock())
	}

	troubled := 0
	for ; troubled < min(len(all), maxHomeTroubled) && rows[troubled].NeedsAttention(); troubled++ {
		card.line(clusterRow(card, rows[troubled])...)
		card.add(slack.NewActionBlock("row-"+all[troubled].Name, all[troubled].firstAid(card)))
	}

	card.within(maxHomeText/2, func() { addClusterRows(card, rows[troubled:], maxRowsAtHome-troubled) })
}

// clusterMenu returns the menu of all clusters, by name. Slack takes more than maxOptions only in groups.
func clusterMenu(rows []report.Row, chosen string) slack.BlockElement {
	menu := slack.NewOptionsSelectBlockElement(slack.OptTypeStatic, plainText(chooseCluster, 150), action.ChooseCluster)
	for _, r := range slices.SortedFunc(slices.Values(rows), func(a, b report.Row) int { return cmp.Compare(a.Name, b.Name) }) {
		option := slack.NewOptionBlockObject(r.Name, plainText("@"+r.Name, maxButton), nil)
		menu.Options = append(menu.Options, option)
		if r.Name == chosen {
			menu.InitialOption = option
		}
	}

	if len(menu.Options) > maxOptions {
		for some := range slices.Chunk(menu.Options, maxOptions) {
			label := plainText("From @"+some[0].Value, maxButton)
			menu.OptionGroups = append(menu.OptionGroups, slack.NewOptionGroupBlockElement(label, some...))
		}
		menu.Options = nil
	}

	return menu
}

// addDetails adds all that is known of a cluster's health, and all its buttons.
func (c clusterHealth) addDetails(card *card) {
	lines := c.lines
	if c.health.Unreachable() && !c.row.Unreachable.IsZero() {
		lines = c.unreachableLines
	}
	card.lines(append(lines(card), c.backupLine(card)...)...)
	if !c.health.Unreachable() {
		card.lines(c.hostLines(card)...)
	}
	card.add(slack.NewActionBlock("cluster-"+c.Name, c.buttons(card)...))
}

// firstAid returns the one button that helps with a cluster's worst problem.
func (c clusterHealth) firstAid(card *card) slack.BlockElement {
	fix := c.commandFor(c.health.Problems[0])
	status := action.HomeCommand(action.Status, c.Name)
	forbiddenBackup := fix == string(c.BackUp()) && !c.mayBackUp
	if fix == "" || fix == status || forbiddenBackup {
		return button(action.Status, action.NoRun+" "+c.Name, homeLabel(card, status), false)
	}
	return button(action.FormPrefix+"-do", action.NoRun+" "+fix, homeLabel(card, fix), false)
}

// homeLabel returns the label of a command on the Home tab. The tab shows many clusters, so the label names its own.
// The same command may stand in a cluster's row and in its details. It is labelled on a new card, so that it gets no number.
func homeLabel(card *card, command string) string {
	return card.newCard().labelFor(label.Button{Command: command, SaysWhen: true})
}

// commandFor returns the command that helps with a problem. A person who may not patch gets the list of patches.
func (c clusterHealth) commandFor(about problem.Line) string {
	if isOfWaitingFixes(about) && !c.operator {
		return string(c.health.Patches.Check)
	}
	return string(about.Next)
}

// isOfWaitingFixes reports whether a line says what the last reading of the patches has found.
func isOfWaitingFixes(about problem.Line) bool {
	return about.Kind.Part() == problem.OfPatches && about.Kind != problem.OldCode
}

// isUnreachable reports whether a cluster is unreachable. Such a cluster gets no buttons except "Check again".
func isUnreachable(h reply.Home, cluster string) bool {
	return slices.ContainsFunc(h.Clusters, func(w report.Cluster) bool { return w.Name == cluster && w.Contact.Lost() })
}

func (c clusterHealth) buttons(card *card) []slack.BlockElement {
	if c.health.Unreachable() {
		return []slack.BlockElement{button(action.Status, action.NoRun+" "+c.Name, buttonCheckAgain, false)}
	}

	buttons := append(c.formButtons(card), button(action.Status, action.NoRun+" "+c.Name, buttonStatus, false))
	if do := string(c.BackUp()); c.mayBackUp && c.IsHosts() && do != "" {
		buttons = append(buttons, button(action.FormPrefix+"-backup", action.NoRun+" "+do, buttonBackUp, false))
	} else if c.operator && !c.IsHosts() {
		if c.mayBackUp {
			buttons = append(buttons, button(action.Backup, action.NoRun+" "+c.Name, buttonBackUp, false))
		}
		// A cluster without a backup of its own may have the last good backup of a former core.
		if b := cmp.Or(c.Backup, c.Former); b != nil {
			restore := action.RestoreCommand(b.Run, c.Name)
			buttons = append(buttons, button(action.FormPrefix+"-restore", action.NoRun+" "+restore, buttonRestore, false))
		}
	}

	if c.operator && c.Sources && c.Backup != nil { // The person chooses the backup in the form.
		buttons = append(buttons, button(action.FormPrefix+"-restore", action.NoRun+" "+action.ChooseRestore(c.Name), buttonRestore, false),
			button(action.FormPrefix+"-rehearse", action.NoRun+" "+action.RehearseAll(c.Name), buttonRehearse, false))
	}
	return buttons
}

// formButtons returns buttons that open the forms of helpful commands: those that fix a problem or, if there is no problem, those
// that check what is unknown. It leaves out the commands for which the cluster always has a button.
func (c clusterHealth) formButtons(card *card) (buttons []slack.BlockElement) {
	var commands []string
	for _, about := range c.health.Problems[:min(len(c.health.Problems), maxHomeProblems)] {
		commands = append(commands, c.commandFor(about))
	}

	for _, p := range c.health.Parts() {
		if p.State == report.Unknown && len(c.health.Problems) == 0 {
			commands = append(commands, string(p.Check))
		}
	}

	offered := []string{"", action.HomeCommand(action.Status, c.Name), string(c.BackUp())}
	for i, do := range commands {
		if !slices.Contains(offered, do) {
			offered = append(offered, do)
			words := homeLabel(card, do)
			buttons = append(buttons, button(fmt.Sprintf("%s-do-%d", action.FormPrefix, i), action.NoRun+" "+do, words, false))
		}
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
	// The fix is shown if the cause is a key or a setting, because waiting won't help then.
	if c.Contact.Login && !c.Contact.Fix.Empty() {
		lines = append(lines, []span{card.text(prose.Sentence(c.Contact.Fix.Text))})
	}
	return lines
}

// lines says what is wrong with a cluster, then what is unknown, then what is good.
func (c clusterHealth) lines(card *card) (lines [][]span) {
	add := func(icon, clause string, more ...span) {
		line := []span{card.text(icon + " " + prose.SentenceKeeping(c.Hosts, clause))}
		if lines == nil {
			line = []span{card.text(icon + " "), card.bold("@" + c.Name), card.text(": " + clause + ".")}
		}
		lines = append(lines, append(line, more...))
	}

	showRoles := c.health.Roles.Why == "" && c.health.AreRolesWell() && c.RolesSummary() != ""
	showPatches := c.health.Patches.Why == ""
	for _, about := range c.health.Problems[:min(len(c.health.Problems), maxHomeProblems)] {
		var seen []span
		switch {
		case about.Kind.Group() == problem.RoleDown:
			seen = seenAt(card, c.health.Roles)
		case isOfWaitingFixes(about):
			seen = seenAt(card, c.health.Patches)
			showPatches = false
		}
		add(min(about.Level, problem.NeedsYou).Icon(), about.Text, seen...)
	}

	if more := len(c.health.Problems) - maxHomeProblems; more > 0 {
		lines = append(lines, []span{card.text(fmt.Sprintf("and %d more", more) + seeDaily)})
	}

	for _, doubt := range c.health.Unknowns() {
		if doubt == c.health.AtWork {
			add("⏳", doubt)
		} else {
			add("❓", doubt)
		}
	}

	if c.health.State() == report.Good {
		lines = [][]span{{card.text(rowIcon(c.row) + " "), card.bold("@" + c.Name)}}
	}

	plain := c.health.List.Plain()
	for _, text := range plain[:min(len(plain), maxHomeProblems)] {
		lines = append(lines, []span{card.text(text + ".")})
	}

	if showRoles {
		lines = append(lines, append([]span{card.text(prose.SentenceKeeping(c.Hosts, c.RolesSummary()))}, seenAt(card, c.health.Roles)...))
	}

	if plan := c.Forecast.Plan(maxPatchNames); showPatches && plan != "" && c.Forecast.IsOnPlan() {
		lines = append(lines, append([]span{card.text(wordOnPlan + plan + ".")}, seenAt(card, c.health.Patches)...))
	} else if showPatches && c.IsHosts() {
		lines = append(lines, append([]span{card.text(prose.Sentence(c.Updates().String()))}, seenAt(card, c.health.Patches)...))
	} else if showPatches && c.Patches.Data.Patches != nil {
		lines = append(lines, append([]span{card.text(c.waitingPatches())}, seenAt(card, c.health.Patches)...))
	}

	return lines
}

// waitingPatches names the first patches that aren't installed, and counts the others.
func (c clusterHealth) waitingPatches() string {
	n := c.Patches.Data.Patches
	names := n.Names[:min(len(n.Names), maxPatchNames)]
	switch {
	case n.Waiting == 0:
		return "No patches are waiting."
	case len(names) == 0:
		return prose.CountAs(n.Waiting, "patch is", "patches are") + " waiting."
	case n.Waiting > len(names):
		return fmt.Sprintf("Waiting patches: %s and %d more.", strings.Join(names, ", "), n.Waiting-len(names))
	}

	return "Waiting patches: " + strings.Join(names, ", ") + "."
}

func (c clusterHealth) backupLine(card *card) [][]span {
	if c.Backup == nil {
		return nil
	}
	return [][]span{{card.text(lastBackup), date(c.Backup.At), card.text(c.Backup.LeftOut() + ".")}}
}

// seenAt says when a part of a cluster's health was last checked.
func seenAt(card *card, p report.Part) []span {
	return []span{card.text(" ("), date(p.At), card.text(")")}
}
