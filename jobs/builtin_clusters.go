package jobs

import (
	"context"
	"fmt"
	"strings"

	"alsbot/als"
	"alsbot/runs"
	"alsbot/store"
)

var clustersCommand = builtin{reply: call.listClusters, effect: als.Read, op: als.Operation{
	Name:    "clusters",
	Summary: "list the clusters, their queues and the age of their last verified backups",
	Example: "clusters",
}}

// listClusters lists the clusters that a person may see: where each is, what is
// in its queue, and how old its backup is. What a person has to do comes first.
func (c call) listClusters(ctx context.Context) (Answer, error) {
	seen, err := c.rights.visible(ctx, c.By, c.req.Cluster)
	if err != nil {
		return Answer{}, err
	}
	t := newTable("CLUSTER", "CORE", "QUEUE", "LAST VERIFIED BACKUP")
	var todo []string
	err = c.st.View(ctx, func(tx store.Tx) error {
		for _, cluster := range seen {
			queue, next, err := queueState(tx, cluster.Name)
			if err != nil {
				return err
			}
			if next != "" {
				todo = append(todo, next)
			}
			lost, err := runs.LostOn(tx, cluster.Name)
			if err != nil {
				return err
			}
			for _, id := range lost { // one of copies blocks only copies
				todo = append(todo, "The "+blocked(cluster.Name, id)+".")
			}
			last, ok, err := runs.LastBackup(tx, cluster.Name)
			if err != nil {
				return err
			}
			backup := "none known"
			if ok {
				backup = ago(last.At) + " (run " + last.Run + last.LeftOut() + ")"
			} else if former, err := runs.FormerBackup(tx, cluster.Name); err != nil {
				return err
			} else if former != nil {
				backup = ago(former.At) + " (run " + former.Run + ", of another core)"
			}
			t.row("@"+cluster.Name, cluster.Core, queue, backup)
		}
		return nil
	})
	return t.answer(strings.Join(todo, "\n")), err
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
			first = r // it blocks the others, wherever it stands
		}
	}
	says = fmt.Sprintf("run %s (%s)", first.ID, first.State)
	switch {
	case first.State == runs.Lost:
		says = fmt.Sprintf("blocked since %s by run %s (lost)", first.Ended.UTC().Format(slotTime), first.ID)
	case !first.Unheard.IsZero():
		next = fmt.Sprintf("No contact with the node of run %s (%s) since %s. To see what you can do, type `run %s`.",
			first.ID, first.Brief(), first.Unheard.UTC().Format(slotTime), first.ID)
	}
	if n := len(ids) - 1; n > 0 {
		says += fmt.Sprintf(", %d behind it", n)
	}
	return says, next, nil
}
