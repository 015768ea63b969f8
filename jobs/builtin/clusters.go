package builtin

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/health/report"
	"alsbot/internal/health/series"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/jobs/access"
	"alsbot/jobs/queue"
	"alsbot/jobs/reply"
	"alsbot/store"
)

var clustersCommand = definition{reply: call.listClusters, effect: model.Read, op: model.Operation{
	Name:    "clusters",
	Summary: "list the clusters with their health, their queues and the age of their last verified backups",
	Listing: model.HelpListing{Topic: model.TopicCheck, Rank: 40, Text: "the health of all clusters"},
	Detail:  "The cluster in the worst health comes first. The answer also lists the groups. Add a group to see only its clusters.",
	Example: "clusters",
}}

const (
	rowsOnPhone = 10 // A phone shows this many rows at once.
	maxTodo     = 3  // A list of many clusters shows this many things to do. The rows show the other problems.
	maxMembers  = 6  // The list of groups names this many clusters of each group.
)

// listedCluster is a cluster in the answer to `clusters`.
type listedCluster struct {
	row   report.Row
	cells []string
	todo  []string // sentences that say what a person has to do
}

// listClusters answers `clusters`. It lists the clusters that the person may see, the worst first, each with its location, its queue,
// the age of its backup and its health. What a person has to do comes before the table.
func (c call) listClusters(ctx context.Context) (reply.Answer, error) {
	visible, err := c.clusters(ctx)
	if err != nil {
		return reply.Answer{}, err
	}

	locationHead, locationOf := locationColumn(visible)
	list, err := c.listings.get(fmt.Sprint(visible.Names()), func() (list []listedCluster, err error) {
		err = c.Store.View(ctx, func(tx store.Tx) (err error) {
			list, err = c.readClusters(tx, visible, locationOf)
			return err
		})
		return list, err
	})
	if err != nil {
		return reply.Answer{}, err
	}

	t := newTable("CLUSTER", locationHead, "QUEUE", "LAST VERIFIED BACKUP", "HEALTH")
	var rows []report.Row
	var lines []string
	for _, listed := range list {
		t.row(slices.Clone(listed.cells)...)
		rows = append(rows, listed.row)
		lines = append(lines, listed.todo...)
	}

	ans := t.answer("")
	if len(rows) > reply.FewClusters {
		ans.Clusters = rows
		lines = append([]string{report.Tally(rows)}, lines[:min(len(lines), maxTodo)]...)
		ans.Small = "For a cluster's queue and backup, type `clusters @" + rows[0].Name + "`."
	}

	if len(rows) > rowsOnPhone { // Slack scrolls to the end of a long message, where only the healthy clusters are.
		ans.Small = report.Tally(rows) + " " + ans.Small
	}

	groups := c.groupsSentence(visible)
	if c.By.Source == runs.FromSlack {
		ans.Small = strings.TrimSpace(ans.Small + " " + groups)
	} else if groups != "" { // The command line shows no small print.
		lines = append(lines, groups)
	}

	ans.Text = strings.Join(lines, "\n")
	return ans, nil
}

// readClusters reads what `clusters` shows of each cluster, the worst first. locationOf returns the cell that says where a cluster is.
func (c call) readClusters(tx store.Tx, visible access.Clusters, locationOf func(config.Cluster) string) ([]listedCluster, error) {
	reports, err := report.ReadAll(tx, c.Config, visible, time.Now())
	if err != nil {
		return nil, err
	}

	var list []listedCluster
	for i, known := range reports {
		queueText, advice, err := c.queueState(tx, known.Name)
		if err != nil {
			return nil, err
		}

		health := known.Health(visible[i].Now())
		row := known.Row(health)
		cells := []string{"@" + known.Name, locationOf(visible[i]), queueText, describeBackups(known), healthCell(known, health, row)}

		var todo []string
		if advice != "" {
			todo = append(todo, advice)
		}
		for _, lost := range known.Lost { // This includes lost runs in the separate queue of copies.
			todo = append(todo, "The "+queue.BlockedText(known.Name, lost.ID)+".")
		}

		list = append(list, listedCluster{row: row, cells: cells, todo: todo})
	}

	slices.SortStableFunc(list, func(a, b listedCluster) int { return a.row.Compare(b.row) })
	return list, nil
}

// healthCell returns the text of a cluster's HEALTH column in the answer to `clusters`. For a healthy cluster, it also mentions muted
// problems, or work that is planned there.
func healthCell(cluster report.Cluster, health report.Health, row report.Row) string {
	// AtWork is empty unless a run is in progress on the cluster's machines.
	wasNeverChecked := health.State() == report.Unknown && health.Contact.At.IsZero() && health.AtWork == ""
	switch {
	case wasNeverChecked:
		return "not checked yet: type status @" + cluster.Name
	case row.State != report.Good:
		return health.Headline()
	// The cluster counts as healthy because people muted all its problems.
	case row.Intended:
		return row.Text
	}

	if plan := cluster.Forecast.Plan(0); plan != "" {
		return health.Headline() + "; " + plan
	}
	return health.Headline()
}

// groupsSentence lists the groups with those of their clusters that the person may see. If the call names a group, it lists all
// clusters of that group in their order, because the rows are sorted by health. It returns "" if there is nothing to list.
func (c call) groupsSentence(visible access.Clusters) string {
	switch {
	case c.req.Cluster != "":
		return ""
	case c.req.Group != "" && c.req.Group != config.GroupAll:
		return "The order of @" + c.req.Group + ": " + strings.Join(visible.Names(), ", ") + "."
	}

	var groups []string
	for _, group := range c.Rights.NamedGroups(visible) {
		members := strings.Join(group.Clusters.Names(), ", ")
		if len(group.Clusters) > maxMembers {
			members = prose.Count(len(group.Clusters), "cluster")
		}
		groups = append(groups, "@"+group.Name+" ("+members+")")
	}

	if groups == nil {
		return ""
	}
	return "Groups: " + strings.Join(groups, ", ") + "."
}

// locationColumn returns the head of the column that says where clusters are, and a function that returns a cluster's cell. The column
// shows the core, the main node of an ALS cluster. If all clusters consist of plain hosts, which have no core, it shows how many they have.
func locationColumn(clusters []config.Cluster) (head string, cell func(config.Cluster) string) {
	anyHasCore := slices.ContainsFunc(clusters, func(c config.Cluster) bool { return !c.IsHosts() })
	if anyHasCore || len(clusters) == 0 {
		return "CORE", func(c config.Cluster) string { return c.Core }
	}
	return "HOSTS", func(c config.Cluster) string { return strconv.Itoa(len(c.Hosts)) }
}

// describeBackups describes a cluster's last good backup, and adds the worst fault among all the things that are backed up there.
func describeBackups(c report.Cluster) string {
	if fault, _ := c.BackupOverview(time.Now()).Worst(); fault != series.Fine && c.Backup != nil {
		return describeLastGoodBackup(c) + ", " + fault.String()
	}
	return describeLastGoodBackup(c)
}

// describeLastGoodBackup says how old a cluster's last good backup is and which run made it, or that there is none.
func describeLastGoodBackup(c report.Cluster) string {
	switch {
	case !c.HasBackups():
		return "not set up"
	case c.Backup != nil && c.IsHosts():
		return ago(c.Backup.At) + " (backup " + c.Backup.Run + " of " + c.Backup.Node + ")"
	case c.Backup != nil:
		return ago(c.Backup.At) + " (run " + c.Backup.Run + c.Backup.LeftOut() + ")"
	// The only good backup is from a machine that was the cluster's core node before.
	case c.Former != nil:
		return ago(c.Former.At) + " (run " + c.Former.Run + ", of another core)"
	}

	return "none known"
}

// queueState describes a cluster's queue of changes for the table of `clusters`: the run that blocks it, and how many wait behind that run.
// If the node of the blocking run doesn't answer, advice says what to do.
func (c call) queueState(tx store.Tx, cluster string) (text, advice string, err error) {
	ids, err := runs.Queue(tx, cluster)
	if err != nil || len(ids) == 0 {
		return "free", "", err
	}

	var blocking runs.Run
	for i, id := range ids {
		r, _, err := runs.Head(tx, id)
		if err != nil {
			return "", "", err
		}
		// A running run blocks the others, whatever its position. So does a lost run, whose outcome is unknown, and it takes precedence.
		takesPrecedence := r.State == runs.Running && blocking.State != runs.Lost
		if i == 0 || r.State == runs.Lost || takesPrecedence {
			blocking = r
		}
	}

	text = fmt.Sprintf("run %s (%s)", blocking.ID, blocking.State)
	switch {
	case blocking.State == runs.Lost:
		text = fmt.Sprintf("blocked since %s by run %s (lost)", blocking.Ended.UTC().Format(reply.TimeLayout), blocking.ID)
	case !blocking.Unresponsive.IsZero():
		advice = fmt.Sprintf("No contact with the node of run %s (%s) since %s. To see what you can do, type `run %s`.",
			blocking.ID, c.Queues.AsSeenOn(cluster, blocking).Brief(), blocking.Unresponsive.UTC().Format(reply.TimeLayout), blocking.ID)
	}

	if behind := len(ids) - 1; behind > 0 {
		text += fmt.Sprintf(", %d behind it", behind)
	}
	return text, advice, nil
}

var dailyCommand = definition{effect: model.Read,
	op:      dailyOperation("patches, roles", "every run, kato's commands that others ran,"),
	onHosts: dailyOperation("updates, health", "every run"),
}

// dailyOperation returns the grammar and the help of `daily`. subjects and listed are the parts of the help that depend on the kind of
// cluster: what the report covers, and which commands its details list.
func dailyOperation(subjects, listed string) model.Operation {
	return model.Operation{
		Name:    reply.Daily,
		Summary: "report on the last day: backups, " + subjects + ", runs, and what comes next",
		Listing: model.HelpListing{Topic: model.TopicCheck, Rank: 30, Text: "the daily report"},
		Detail:  dailyDetail(listed),
		Example: "daily",
	}
}

// dailyDetail returns the help of `daily`. listed says which commands the report's details list.
func dailyDetail(listed string) string {
	return "Without a cluster, the report covers all clusters that you can see. " +
		"alsbot checks each cluster for up to 30 seconds, and lists those that don't answer.\n" +
		"Problems come first, with buttons. " +
		"The details list " + listed + " and the result of every scheduled time. " +
		"They end with the hash of the newest audit log entry, which can later prove that no earlier entry was changed.\n" +
		"To get the report every morning, add a schedule with `command: daily` and a channel. " +
		"The details are then in the report's thread."
}
