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
	maxTodo     = 3  // A list of many clusters says this many things to do. The rows show the other problems.
	maxMembers  = 6  // The list of groups names this many clusters of each group.
)

// listedCluster is a cluster in the answer to `clusters`.
type listedCluster struct {
	row   report.Row
	cells []string
	todo  []string // sentences that say what a person has to do
}

// listClusters lists the clusters that a person may see, the worst first: where each is, what is in its queue, how old
// its backup is, and its health. What a person has to do comes first.
func (c call) listClusters(ctx context.Context) (reply.Answer, error) {
	seen, err := c.clusters(ctx)
	if err != nil {
		return reply.Answer{}, err
	}

	head, where := whereColumn(seen)
	list, err := c.listings.get(fmt.Sprint(seen.Names()), func() (list []listedCluster, err error) {
		err = c.Store.View(ctx, func(tx store.Tx) (err error) {
			list, err = c.readClusters(tx, seen, where)
			return err
		})
		return list, err
	})
	if err != nil {
		return reply.Answer{}, err
	}

	t := newTable("CLUSTER", head, "QUEUE", "LAST VERIFIED BACKUP", "HEALTH")
	var rows []report.Row
	var lines []string
	for _, one := range list {
		t.row(slices.Clone(one.cells)...)
		rows = append(rows, one.row)
		lines = append(lines, one.todo...)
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

	if groups := c.groupsSentence(seen); c.By.Source == runs.FromSlack {
		ans.Small = strings.TrimSpace(ans.Small + " " + groups)
	} else if groups != "" { // The command line shows no small print.
		lines = append(lines, groups)
	}

	ans.Text = strings.Join(lines, "\n")
	return ans, nil
}

// readClusters reads what `clusters` says of each cluster, the worst first.
func (c call) readClusters(tx store.Tx, seen access.Clusters, where func(config.Cluster) string) (list []listedCluster, err error) {
	all, err := report.ReadAll(tx, c.Config, seen, time.Now())
	if err != nil {
		return nil, err
	}

	for i, known := range all {
		queueText, next, err := c.queueState(tx, known.Name)
		if err != nil {
			return nil, err
		}

		h := known.Health(seen[i].Now())
		one := listedCluster{row: known.Row(h),
			cells: []string{"@" + known.Name, where(seen[i]), queueText, lastBackupWords(known), h.Headline()}}
		if one.row.State == report.Good && one.row.Intended {
			one.cells[healthCell] = one.row.Text
		} else if plan := known.Forecast.Plan(0); plan != "" && one.row.State == report.Good {
			one.cells[healthCell] += "; " + plan
		}

		if h.State() == report.Unknown && h.Contact.At.IsZero() && h.AtWork == "" {
			one.cells[healthCell] = "not checked yet: type status @" + known.Name
		}
		if next != "" {
			one.todo = append(one.todo, next)
		}

		for _, lost := range known.Lost { // This includes lost runs in the separate queue of copies.
			one.todo = append(one.todo, "The "+queue.BlockedText(known.Name, lost.ID)+".")
		}

		list = append(list, one)
	}

	slices.SortStableFunc(list, func(a, b listedCluster) int { return a.row.Compare(b.row) })
	return list, nil
}

// healthCell is the position of the health in a cluster's row.
const healthCell = 4

// groupsSentence lists the groups with those of their clusters that the person may see. If the call names a group, it lists all
// clusters of that group in their order, because the rows are sorted by health. It returns "" if there is nothing to list.
func (c call) groupsSentence(seen access.Clusters) string {
	switch {
	case c.req.Cluster != "":
		return ""
	case c.req.Group != "" && c.req.Group != config.GroupAll:
		return "The order of @" + c.req.Group + ": " + strings.Join(seen.Names(), ", ") + "."
	}

	var groups []string
	for _, g := range c.Rights.NamedGroups(seen) {
		members := strings.Join(g.Clusters.Names(), ", ")
		if len(g.Clusters) > maxMembers {
			members = prose.Count(len(g.Clusters), "cluster")
		}
		groups = append(groups, "@"+g.Name+" ("+members+")")
	}

	if groups == nil {
		return ""
	}
	return "Groups: " + strings.Join(groups, ", ") + "."
}

// whereColumn returns the head and the cells of the column that says where clusters are. Plain hosts have no core, so they are
// counted if all clusters consist of them.
func whereColumn(all []config.Cluster) (head string, cell func(config.Cluster) string) {
	if len(all) == 0 || slices.ContainsFunc(all, func(c config.Cluster) bool { return !c.IsHosts() }) {
		return "CORE", func(c config.Cluster) string { return c.Core }
	}
	return "HOSTS", func(c config.Cluster) string { return strconv.Itoa(len(c.Hosts)) }
}

// lastBackupWords names a cluster's last good backup, and the worst fault of its series.
func lastBackupWords(c report.Cluster) string {
	if fault, _ := c.Standing(time.Now()).Worst(); fault != series.Fine && c.Backup != nil {
		return lastGoodWords(c) + ", " + fault.String()
	}
	return lastGoodWords(c)
}

func lastGoodWords(c report.Cluster) string {
	switch {
	case !c.HasBackups():
		return "not set up"
	case c.Backup != nil && c.IsHosts():
		return ago(c.Backup.At) + " (backup " + c.Backup.Run + " of " + c.Backup.Node + ")"
	case c.Backup != nil:
		return ago(c.Backup.At) + " (run " + c.Backup.Run + c.Backup.LeftOut() + ")"
	case c.Former != nil:
		return ago(c.Former.At) + " (run " + c.Former.Run + ", of another core)"
	}

	return "none known"
}

// queueState says in words what is in a cluster's queue and, if its node doesn't answer,
// what to do.
func (c call) queueState(tx store.Tx, cluster string) (says, next string, err error) {
	ids, err := runs.Queue(tx, cluster)
	if err != nil || len(ids) == 0 {
		return "free", "", err
	}

	var first runs.Run
	for i, id := range ids {
		r, _, err := runs.Head(tx, id)
		if err != nil {
			return "", "", err
		}
		if i == 0 || r.State == runs.Lost || r.State == runs.Running && first.State != runs.Lost {
			first = r // A lost or running run blocks the others, whatever its position.
		}
	}

	says = fmt.Sprintf("run %s (%s)", first.ID, first.State)
	switch {
	case first.State == runs.Lost:
		says = fmt.Sprintf("blocked since %s by run %s (lost)", first.Ended.UTC().Format(reply.TimeLayout), first.ID)
	case !first.Unresponsive.IsZero():
		next = fmt.Sprintf("No contact with the node of run %s (%s) since %s. To see what you can do, type `run %s`.",
			first.ID, c.Queues.AsSeenOn(cluster, first).Brief(), first.Unresponsive.UTC().Format(reply.TimeLayout), first.ID)
	}

	if n := len(ids) - 1; n > 0 {
		says += fmt.Sprintf(", %d behind it", n)
	}
	return says, next, nil
}

var dailyCommand = definition{effect: model.Read,
	op:      dailyOperation("patches, roles", "every run, kato's commands that others ran,"),
	onHosts: dailyOperation("updates, health", "every run"),
}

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
