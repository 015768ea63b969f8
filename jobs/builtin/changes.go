package builtin

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/present/changes"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/jobs/access"
	"alsbot/jobs/reply"
	"alsbot/store"
)

var changesCommand = definition{reply: call.orderChanges, effect: model.Read, takesRemoved: true, op: model.Operation{
	Name: changes.Command, Overridable: true,
	Summary: "list the changes of a period, as a summary and a CSV file",
	Listing: model.HelpListing{Topic: model.TopicRuns, Rank: 95, Text: "changes, for an auditor"},
	Detail: "The list covers the clusters on which you have approver or operator access. You get it by direct message.\n" +
		"The list comes from the audit log, so it can go back to the log's first entry. " +
		"Dates are in the clusters' time zone, or in UTC if their zones differ.",
	Example: "changes last quarter @prod",
	Params: []model.Param{{Name: "PERIOD", Kind: model.KindName, Optional: true, Many: true,
		Help: "such as `last quarter`, `this month`, `2026-Q3`, `November` or `yesterday`; default: the whole audit log"}},
	Flags: []model.Flag{
		{Name: changes.FlagSince, Kind: model.KindTime, Help: `the start of the period: 2026-07-01, "1 Jul 14:00", 30d`},
		{Name: changes.FlagUntil, Kind: model.KindTime, Help: "the end of the period; a date includes that whole day"},
		{Name: changes.FlagAll, Help: "also list the routine backups that have succeeded"},
		{Name: changes.FlagHosts, Help: "list each package that `os patch` has installed on each host, with its CVEs and its age"},
	},
}}

// maxOrders is how many reports one person may wait for. Each reads the whole audit log.
const maxOrders = 3

// orderChanges checks the request, and puts it into the outbox. Reading the audit log may take longer than Slack waits for an answer.
func (c call) orderChanges(ctx context.Context) (ans reply.Answer, err error) {
	if c.By.Source == runs.FromLocal { // The command line fetches the list itself.
		return reply.Answer{Changes: &c.req}, nil
	}
	if c.By.Source != runs.FromSlack {
		return ans, &model.Refusal{Text: "`changes` sends a file to a person in Slack",
			Next: model.Advise("On the alsbot host, run `alsbot changes`")}
	}

	reads, err := c.readableClusters(ctx)
	if err != nil {
		return ans, err
	}

	clusters, err := c.auditedClusters(ctx, reads)
	if err != nil {
		return ans, err
	}

	err = c.Store.Update(ctx, func(tx store.Tx) error {
		if done, again, err := storedAnswers.Get(tx, c.Key); again || err != nil {
			ans = done.Answer
			return err
		}

		q, err := changes.NewQuery(tx, c.Config, c.req, clusters)
		if err != nil {
			return err
		}

		if !c.isEveryCluster(reads) {
			q.Sharing = slices.DeleteFunc(q.Sharing, func(name string) bool { return !reads.Has(name) })
		}

		ans = reply.Answer{Text: "Reading the changes " + changes.Header{Since: q.Since, Until: q.Until, Zone: q.Zone}.Period() +
			". The summary and the CSV file will come as a direct message."}
		return errors.Join(c.addOrder(tx, q), storedAnswers.Put(tx, c.Key, storedAnswer{At: time.Now(), Answer: ans}))
	})

	return ans, err
}

// addOrder puts a person's order for a list of changes into the outbox. It refuses a person who already waits for too many lists.
func (c call) addOrder(tx store.Tx, q changes.Query) error {
	waiting := 0
	err := runs.EachUnsent(tx, runs.PostChanges, func(row runs.Outgoing) {
		if o := (changes.PendingQuery{}); json.Unmarshal([]byte(row.Text), &o) == nil && o.By.ID == c.By.ID {
			waiting++
		}
	})

	if waiting >= maxOrders {
		return &model.Refusal{Text: "alsbot is still working on " + prose.Count(waiting, "list") + " of changes for you",
			Next: model.Advise("Ask again when they have arrived")}
	}

	order, bad := json.Marshal(changes.PendingQuery{By: c.By, Query: q})
	return errors.Join(err, bad, runs.Post(tx, runs.Outgoing{Kind: runs.PostChanges, Origin: c.Origin, Text: string(order)}))
}

// readableClusters returns the clusters that the person approves or operates.
func (c call) readableClusters(ctx context.Context) (access.Clusters, error) {
	operated, err := c.Rights.ClustersWithRole(ctx, c.By, reply.Operator)
	if err != nil {
		return nil, err
	}
	approved, err := c.Rights.ClustersWithRole(ctx, c.By, reply.Approver)
	return slices.Concat(operated, approved), err
}

func (c call) isEveryCluster(some access.Clusters) bool {
	return len(some) > 0 && !slices.ContainsFunc(c.Config.Clusters, func(cl config.Cluster) bool { return !some.Has(cl.Name) })
}

// auditedClusters returns the clusters that the call means, as far as the person approves or operates them. Only somebody who does so
// on every cluster gets removed clusters too, whose own access is no longer known. nil stands for all, including those.
func (c call) auditedClusters(ctx context.Context, reads access.Clusters) (names []string, err error) {
	if c.isEveryCluster(reads) {
		known := false
		if err := c.Store.View(ctx, func(tx store.Tx) (err error) {
			names, known, err = changes.Named(tx, c.Config, c.req.Cluster)
			return err
		}); known || err != nil {
			return names, err
		}
	}

	if c.req, err = c.resolve(ctx); err != nil {
		return nil, err
	}

	meant, err := c.clusters(ctx)
	names = nil
	for _, cl := range meant {
		if reads.Has(cl.Name) {
			names = append(names, cl.Name)
		}
	}

	if err == nil && names == nil {
		err = access.MissingRole(reply.Approver+" or "+reply.Operator, c.named())
	}
	return names, err
}
