// Package openitem describes the open items of machines, and names the next step for each. Every screen uses it, so all screens say
// the same. The package is pure.
package openitem

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize/english"

	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/patch/failedhost"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// maxCommand is how many characters of a run's command a statement quotes.
const maxCommand = 60

// List contains the open items of one cluster.
type List struct {
	Cluster string
	Hosts   bool // Hosts is true for plain hosts, and false for ALS.
	Items   []machine.ShownItem
}

// Statement is what a screen says of the nodes that have the same open item.
type Statement struct {
	Kind  machine.Kind
	Nodes []string
	Since time.Time // Since is when the oldest item was opened.
	// Label names the item in a few words, for a table that has the node in another column.
	Label string
	// Text is a clause that names the nodes. It contains no age, so it stays true on a page that is open for hours.
	Text string
	// Brief is Text without addresses and IDs of runs; "" if Text is as short as it can be.
	Brief string
	// Do is the command to type next, and Advice is a sentence that offers it.
	Do     model.Typed
	Advice model.Advice
	// ByHand says in a sentence what a person has to do on the machine, if no command can end the item.
	ByHand string
	// OnlyShows is true if Do only shows or accepts the item, and is no step of a repair.
	OnlyShows bool
	// Installable is true for security updates that are known to wait, and that `os patch` would install.
	Installable bool
	// AtWork is true for work in progress.
	AtWork bool
	// Problem is true if the item affects the cluster's health. Work in progress and the operating system of ALS nodes don't.
	Problem bool

	// beginsWithName is true if Text begins with a name that must not be capitalized.
	beginsWithName bool
}

// Statements returns a statement for each set of nodes that have the same item. The most urgent is first, and work in progress is last.
func (l List) Statements() []Statement { return l.StatementsOf(l.Sorted()...) }

// StatementsOf describes some open items for a screen, in their given order. Hosts with the same item, such as a pending reboot,
// share one statement.
func (l List) StatementsOf(items ...machine.ShownItem) []Statement {
	var keys []groupKey
	groups := map[groupKey][]machine.ShownItem{}
	for _, item := range items {
		key := groupKeyOf(item)
		if groups[key] == nil {
			keys = append(keys, key)
		}
		groups[key] = append(groups[key], item)
	}

	var statements []Statement
	for _, key := range keys {
		statements = append(statements, l.describe(groups[key]))
	}
	return statements
}

// groupKey is equal for the items that one statement can describe together.
type groupKey struct {
	kind                   machine.Kind
	run                    string
	details                string // details contains the names that the statement mentions, such as those of services.
	atWork, byHand, futile bool
	unread, runsAlsbot     bool
	unproven               bool
	remedy                 machine.Remedy
}

// groupKeyOf returns a key that is equal for the open items which one line of a screen can describe together, such as the pending
// reboots of web1 and web2. The key contains those properties of an item on which the text of the line depends.
func groupKeyOf(item machine.ShownItem) groupKey {
	if item.AtWork {
		return groupKey{run: item.Run, atWork: true}
	}
	// The item stays open because a restart failed on another host.
	if risk := item.RestartRisk; risk != nil {
		return groupKey{kind: item.Kind, run: risk.Causes[0].Run, details: risk.Name + prose.JoinAll(item.Corrected)}
	}

	key := groupKey{kind: item.Kind, byHand: item.ByHand, futile: item.Futile, unread: item.Unread, remedy: item.Remedy,
		details: prose.JoinAll(item.Blockers), runsAlsbot: item.RunsAlsbot, unproven: item.Unproven}
	isAboutRun := item.Kind == machine.Unfinished || item.Kind == machine.LeftOut || item.Kind == machine.Suspect
	switch {
	// The line names the run. Foreign means that another cluster drained the node.
	case isAboutRun, item.Foreign, item.ALS != nil:
		key.run = item.Run
	case item.Kind == machine.LeakingPin:
		key.details = fmt.Sprint(item.Leak.Rival, item.Leak.Unwritten, item.Leak.Unchecked)
	case item.Kind == machine.FailedService:
		key.details = failedLabel(item.Subjects, item.Item) + prose.JoinAll(item.Subjects)
	}
	return key
}

// Sorted returns the open items, such as a drained node or a pending reboot, with the most urgent first and work in progress last.
// It leaves out the failed services of a node on which a run is at work.
func (l List) Sorted() []machine.ShownItem {
	urgency := func(item machine.ShownItem) int {
		rank := slices.Index(machine.Kinds, item.Kind)
		if item.AtWork {
			rank += len(machine.Kinds)
		}
		return rank
	}

	busy := map[string]bool{}
	for _, item := range l.Items {
		if item.AtWork {
			busy[item.Node] = true
		}
	}

	// A service may be down for a moment while a run works on its host. That run checks the services itself afterwards.
	items := l.Where(func(item machine.ShownItem) bool { return item.Kind != machine.FailedService || !busy[item.Node] }).Items
	return slices.SortedStableFunc(slices.Values(items), func(a, b machine.ShownItem) int { return cmp.Compare(urgency(a), urgency(b)) })
}

// Where returns the list with only the items for which keep is true.
func (l List) Where(keep func(machine.ShownItem) bool) List {
	kept := l.Items[:0:0] // This is nil only if Items is nil.
	for _, item := range l.Items {
		if keep(item) {
			kept = append(kept, item)
		}
	}
	l.Items = kept
	return l
}

// Unplanned returns the list without the items that are on plan, which means that a scheduled change will end them.
func (l List) Unplanned() List {
	return l.Where(func(item machine.ShownItem) bool { return item.Forecast.Plan == "" })
}

// Rebooting returns the nodes that a run has ordered to reboot, and still waits for.
func (l List) Rebooting() []string {
	return l.Where(func(item machine.ShownItem) bool { return item.Rebooting }).Nodes()
}

// failedLabel says that some services, containers and sites failed. item says how: whether the services keep restarting, and with
// which HTTP status the sites answer.
func failedLabel(subjects []string, item machine.Item) string {
	var services, sites []string
	for _, subject := range subjects {
		if baseline.IsSite(subject) {
			sites = append(sites, subject)
		} else {
			services = append(services, subject)
		}
	}

	var clauses []string
	if len(services) > 0 {
		clauses = append(clauses, servicesLabel(services, item.Looping))
	}

	if len(sites) > 0 {
		state := prose.IsOrAre(len(sites)) + " down"
		if item.Status != 0 {
			state = fmt.Sprint(english.PluralWord(len(sites), "answers ", "answer "), item.Status)
		}
		clauses = append(clauses, printed.Printable(baseline.CalledSites(sites), 2*maxCommand)+" "+state)
	}

	return strings.Join(clauses, ", and ")
}

// servicesLabel says that some services and containers failed, or with isLooping, that they keep restarting.
func servicesLabel(subjects []string, isLooping bool) string {
	var names, containers []string
	for _, subject := range subjects {
		if baseline.IsContainer(subject) {
			containers = append(containers, baseline.Plain(subject))
		} else {
			names = append(names, subject)
		}
	}

	list := prose.UpToThree(names)
	if len(names) > 0 && len(containers) > 0 {
		list += " and "
	}

	if len(containers) == 1 {
		list += "the container " + containers[0]
	} else if len(containers) > 1 {
		list += "the containers " + prose.Series(containers)
	}

	list = printed.Printable(list, 2*maxCommand)
	switch {
	case !isLooping:
		return list + " failed"
	case len(subjects) == 1:
		return list + " keeps restarting"
	}

	return list + " keep restarting"
}

// Of returns the list with only the items of one node.
func (l List) Of(node string) List {
	return l.Where(func(item machine.ShownItem) bool { return item.Node == node })
}

// Nodes returns the nodes that have items, each once.
func (l List) Nodes() (nodes []string) {
	for _, item := range l.Sorted() {
		if item.Node != "" {
			nodes = append(nodes, item.Node)
		}
	}
	return prose.Unique(nodes)
}

// WithNext returns the items, the most urgent first, each with its next step.
func (l List) WithNext() []machine.ShownItem {
	items := l.Sorted()
	for i := range items {
		items[i].Next = string(l.describe(items[i : i+1]).Do)
	}
	return items
}

// describe returns the line of a status screen for some open items, such as the pending reboots of two hosts, with its next step.
// The items are of one kind, or of one run that is at work. If they have a rollback plan, or another run is at work on their node,
// that replaces the usual next step.
func (l List) describe(items []machine.ShownItem) Statement {
	s, g := l.gather(items)
	switch first := g.first; {
	case first.AtWork:
		l.describeWork(&s, g)
	case first.RestartRisk != nil:
		l.describeRestartRisk(&s, g)
	case first.Kind == machine.Drained:
		l.describeDrained(&s, g)
	case first.Kind == machine.Suspect:
		l.describeSuspects(&s, g)
	// An item without a node is about the whole cluster.
	case first.Node == "", first.Kind == machine.LeftOut, first.Kind == machine.Unfinished:
		l.describeUnfinished(&s, g)
	case first.Kind == machine.FailedService:
		l.describeFailedService(&s, g)
	case first.Kind == machine.LeakingPin:
		l.describeLeak(&s, g)
	case first.Kind == machine.NeedsReboot:
		l.describeReboot(&s, g)
	case first.Kind == machine.OldCode && first.ALS != nil:
		l.describeOldRoles(&s, g)
	case first.Kind == machine.OldCode:
		l.describeOldCode(&s, g)
	default:
		l.describeUpdates(&s, g)
	}

	if plan, found := (List{Items: items}).RollbackPlan(); found {
		s.Do = failedhost.Next(plan).Command()
		s.Advice = failedhost.Advice(plan, model.Advice{})
		s.OnlyShows = false
	} else if otherRun := l.otherRunOnNode(g.first); otherRun != "" {
		s.offerToShow("follow the run that is at work there", model.Typed("run "+otherRun))
	} else if repair := l.repairFor(g.first); repair != "" {
		s.offerTo("repair "+g.first.Node, repair)
		s.OnlyShows = false
		s.ByHand = ""
	}

	return s
}

// AnyHost is the argument with which RepairOf isn't limited to one host.
const AnyHost = ""

// RepairOf returns the command that a host needs next, if a change of its images has left it out of service. It returns "" otherwise,
// and while a run is at work on that host.
func (l List) RepairOf(host string) model.Typed {
	for _, item := range l.Items {
		isOfHost := host == AnyHost || item.Node == host
		if isOfHost && item.Repair != "" && !item.AtWork && l.otherRunOnNode(item) == "" {
			return model.Typed(item.Repair)
		}
	}
	return ""
}

// repairFor returns the command of RepairOf if that would end an item, such as a failed container.
func (l List) repairFor(item machine.ShownItem) model.Typed {
	isFault := item.IsUnhealthy() && item.Kind != machine.LeftOut
	if !isFault || item.Node == "" {
		return ""
	}
	return l.RepairOf(item.Node)
}

// gather collects what is needed to describe some similar open items in one line of a screen: their nodes, their packages or services,
// and the oldest date. It returns the line as a Statement that still lacks its texts and its next step, and the group to make those from.
func (l List) gather(items []machine.ShownItem) (Statement, group) {
	g := group{items: items, first: items[0]}
	s := Statement{Kind: g.first.Kind, Since: g.first.Since, AtWork: g.first.AtWork, Problem: !g.first.AtWork}
	for _, item := range items {
		if item.Node == "" { // An item of the whole cluster adds nothing to the items that its run left on machines.
			continue
		}

		s.Nodes = append(s.Nodes, item.Node)
		g.names = append(g.names, nameOf(item))
		g.subjects = append(g.subjects, item.Subjects...)
		g.count = max(g.count, item.Count)
		if item.Since.Before(s.Since) {
			s.Since = item.Since
		}
	}

	s.Nodes = prose.Unique(s.Nodes)
	g.names = prose.Unique(g.names)
	g.subjects = prose.Unique(g.subjects)
	g.nodes = prose.UpToThree(g.names)
	g.fewNodes = g.nodes
	if !l.Hosts { // ALS nodes have no names but their addresses.
		g.fewNodes = prose.Count(len(g.names), "node")
	}

	return s, g
}

// patchCommand returns the command that patches the cluster of an item. If a schedule patches the cluster, the command runs that.
func (l List) patchCommand(item machine.ShownItem) model.Typed {
	c := model.Cluster{Name: l.Cluster, PatchedBy: item.Schedule}
	return c.ScheduleOr(c.Command("os", "patch"))
}

// undrainCommand returns the command that puts a drained node back in service, in the cluster that drained it. If that cluster is
// hidden from the reader, the command can only name the run.
func (l List) undrainCommand(item machine.ShownItem) model.Typed {
	switch {
	case !item.Foreign || item.Abandoned:
		return model.Cluster{Name: l.Cluster}.Command("undrain", item.Node)
	case item.DrainedAs.Cluster != "":
		return model.Cluster{Name: item.DrainedAs.Cluster}.Command("undrain", item.DrainedAs.Node)
	}
	return model.Typed("retry " + item.Run)
}

// otherRunOnNode is for an open item that keeps a node out of service, such as a drain. It returns the ID of another run that is at work
// on that node, and may be repairing it. It returns "" if there is none.
func (l List) otherRunOnNode(item machine.ShownItem) (run string) {
	keepsNodeOut := item.Node != "" && item.OutOfService()
	if item.AtWork || !keepsNodeOut {
		return ""
	}

	for _, other := range l.Items {
		if other.AtWork && other.Node == item.Node {
			return other.Run
		}
	}
	return ""
}

// finishCommand returns the command that finishes the work which an item's run left halfway on a node. That is a retry, unless the same
// procedure has succeeded on other hosts, in which case it is that procedure's command (CatchUp).
func (l List) finishCommand(item machine.ShownItem) model.Typed {
	if item.CatchUp != "" {
		return l.catchUpCommand(item, item.Node)
	}
	return model.Typed("retry " + item.Run)
}

// catchUpCommand returns the command that runs a procedure on the nodes that it left out. Of many nodes, it names only the first few.
func (l List) catchUpCommand(missed machine.ShownItem, nodes ...string) model.Typed {
	nodeList := strings.Join(nodes[:min(len(nodes), model.FewHosts)], ",")
	return model.Typed(missed.CatchUp+" ") + model.Cluster{Name: l.Cluster}.Command("--"+model.FlagNode, nodeList)
}

func itOrThem(count int) string {
	if count == 1 {
		return "it"
	}
	return "them"
}

// nameOf returns the name of an item's node for a sentence.
func nameOf(item machine.ShownItem) string {
	if item.ALS != nil {
		return model.NodeName(item.ALS.Node)
	}
	return model.NodeName(item.Node)
}

// oldRoles joins the items of ALS roles that one run patched and didn't restart.
func oldRoles(items []machine.ShownItem) model.OldCode {
	old := model.OldCode{Run: items[0].Run, What: items[0].Command, Unsure: items[0].ALS.Unsure}
	for _, item := range items {
		for _, role := range item.Subjects {
			old.Roles = append(old.Roles, model.RoleOnNode{Role: role, Node: item.ALS.Node})
		}
	}
	return old
}

func isDrained(item machine.ShownItem) bool { return item.Kind == machine.Drained }

// awaitsRetry reports whether the run that drained a node is also unfinished there, and nobody has acknowledged that run.
func (l List) awaitsRetry(drained machine.ShownItem) bool {
	return slices.ContainsFunc(l.Items, func(item machine.ShownItem) bool {
		isOfSameTurn := item.Node == drained.Node && item.Run == drained.Run
		return isOfSameTurn && item.Kind == machine.Unfinished && !item.Acknowledged
	})
}

// describeRun names the run of an item, with its command.
func describeRun(item machine.ShownItem) string {
	command := cmp.Or(item.RunText, item.Command)
	if command == "" {
		return "run " + item.Run
	}
	return fmt.Sprintf("run %s (%s)", item.Run, printed.Printable(command, maxCommand))
}

func nodeNames(nodes []string) (names []string) {
	for _, node := range nodes {
		names = append(names, model.NodeName(node))
	}
	return names
}

// Sentence returns the statement as a sentence. The name of a node or a role keeps its spelling at the beginning.
func (s Statement) Sentence() string {
	if s.beginsWithName {
		return s.Text + "."
	}
	return prose.Sentence(s.Text)
}
