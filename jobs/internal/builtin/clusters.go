package builtin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"alsbot/als"
	"alsbot/als/kato"
	"alsbot/config"
	"alsbot/jobs/internal/queue"
	"alsbot/jobs/reply"
	"alsbot/report"
	"alsbot/runs"
	"alsbot/store"
)

var clustersCommand = definition{reply: call.listClusters, effect: als.Read, op: als.Operation{
	Name:    "clusters",
	Summary: "list the clusters, their queues and the age of their last verified backups",
	Listing: als.Listing{Topic: als.TopicCheck, Rank: 40, Text: "the health of all clusters"},
	Example: "clusters",
}}

// maxProblemLength is how many characters of a cluster's worst problem the list shows.
const maxProblemLength = 120

// listClusters lists the clusters that a person may see, the worst first: where each is, what is in its queue, how old
// its backup is, and its health. What a person has to do comes first.
func (c call) listClusters(ctx context.Context) (reply.Answer, error) {
	seen, err := c.Rights.Visible(ctx, c.By, c.req.Cluster)
	if err != nil {
		return reply.Answer{}, err
	}
	type row struct {
		rank  int
		cells []string
	}
	var rows []row
	var todo []string
	head, where := whereColumn(seen)
	err = c.Store.View(ctx, func(tx store.Tx) error {
		for _, cluster := range seen {
			queueText, next, err := queueState(tx, cluster.Name)
			known, unread := report.Read(tx, c.Config, cluster, time.Now())
			if err := errors.Join(err, unread, known.ReadLooks(tx)); err != nil {
				return err
			}
			if next != "" {
				todo = append(todo, next)
			}
			for _, id := range known.Lost { // This includes lost runs in the separate queue of copies.
				todo = append(todo, "The "+queue.BlockedText(cluster.Name, id)+".")
			}
			h := known.Health(cluster.Now())
			rows = append(rows, row{h.Rank(),
				[]string{"@" + cluster.Name, where(cluster), queueText, lastBackupWords(known), healthWords(h)}})
		}
		return nil
	})
	slices.SortStableFunc(rows, func(a, b row) int { return cmp.Compare(a.rank, b.rank) })
	t := newTable("CLUSTER", head, "QUEUE", "LAST VERIFIED BACKUP", "HEALTH")
	for _, r := range rows {
		t.row(r.cells...)
	}
	return t.answer(strings.Join(todo, "\n")), err
}

// whereColumn returns the head and the cells of the column that says where clusters are. Plain hosts have no core, so they are
// counted if all clusters consist of them.
func whereColumn(all []config.Cluster) (head string, cell func(config.Cluster) string) {
	if len(all) == 0 || slices.ContainsFunc(all, func(c config.Cluster) bool { return !c.IsHosts() }) {
		return "CORE", func(c config.Cluster) string { return c.Core }
	}
	return "HOSTS", func(c config.Cluster) string { return strconv.Itoa(len(c.Hosts)) }
}

func lastBackupWords(c report.Cluster) string {
	switch {
	case !c.HasBackups():
		return "not set up"
	case c.Backup != nil:
		return ago(c.Backup.At) + " (run " + c.Backup.Run + c.Backup.LeftOut() + ")"
	case c.Former != nil:
		return ago(c.Former.At) + " (run " + c.Former.Run + ", of another core)"
	}
	return "none known"
}

// healthWords says a cluster's worst problem and counts the others. Without a problem, it says what is unknown.
func healthWords(h report.Health) string {
	switch h.State() {
	case report.Bad:
		worst := kato.Printable(h.Problems[0].Text, maxProblemLength)
		if more := len(h.Problems) - 1; more > 0 {
			worst += " (and " + als.Count(more, "other problem") + ")"
		}
		return worst
	case report.Unknown:
		return strings.Join(h.Doubts(), "; ")
	default:
		return "good"
	}
}

// queueState says in words what is in a cluster's queue and, if its node doesn't answer,
// what to do.
func queueState(tx store.Tx, cluster string) (says, next string, err error) {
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
	case !first.Unheard.IsZero():
		next = fmt.Sprintf("No contact with the node of run %s (%s) since %s. To see what you can do, type `run %s`.",
			first.ID, first.Brief(), first.Unheard.UTC().Format(reply.TimeLayout), first.ID)
	}
	if n := len(ids) - 1; n > 0 {
		says += fmt.Sprintf(", %d behind it", n)
	}
	return says, next, nil
}

var dailyCommand = definition{effect: als.Read, op: als.Operation{
	Name:    reply.Daily,
	Summary: "report on the last day: backups, patches, roles, runs, and what comes next",
	Listing: als.Listing{Topic: als.TopicCheck, Rank: 30, Text: "the daily report"},
	Detail: "Without a cluster, it covers all that you can see. " +
		"alsbot checks each for at most 30 seconds, and names those that don't answer.\n" +
		"What is wrong stands first, with buttons. " +
		"The details list every run, kato's commands that others ran, and the result of every scheduled time.\n" +
		"To get it every morning, add a schedule with `command: daily` and a channel: the details are in its thread. " +
		"They end with the audit log's head, which can later prove that no earlier entry was changed.",
	Example: "daily",
	AdaptToHosts: func(op *als.Operation) {
		op.Summary = "report on the last day: backups, updates, health, runs, and what comes next"
		op.Detail = strings.Replace(op.Detail, " kato's commands that others ran,", "", 1)
	},
}}
