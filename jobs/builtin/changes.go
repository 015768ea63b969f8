package builtin

import (
	"context"
	"encoding/json"
	"slices"
	"time"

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
		{Name: changes.FlagHosts, Help: "list each package and image that alsbot has installed on each host, with a package's CVEs and age"},
	},
}}

// maxOrders is how many lists of changes one person may wait for. Making a list reads the whole audit log.
const maxOrders = 3

// orderChanges answers `changes`. It checks the request and puts it into the outbox, because reading the audit log may take longer than
// Slack waits for an answer.
func (c call) orderChanges(ctx context.Context) (ans reply.Answer, err error) {
	if c.By.Source == runs.FromLocal { // The command line fetches the list itself.
		return reply.Answer{Changes: &c.req}, nil
	}
	if c.By.Source != runs.FromSlack {
		return ans, &model.Refusal{Text: "`changes` sends a file to a person in Slack",
			Next: model.Advise("On the alsbot host, run `alsbot changes`")}
	}

	readable, err := c.readableClusters(ctx)
	if err != nil {
		return ans, err
	}

	clusters, err := c.auditedClusters(ctx, readable)
	if err != nil {
		return ans, err
	}

	err = c.Store.Update(ctx, func(tx store.Tx) error {
		stored, isRepeated, err := storedAnswers.Get(tx, c.Key)
		if err != nil || isRepeated {
			ans = stored.Answer
			return err
		}

		query, err := changes.NewQuery(tx, c.Config, c.req, clusters)
		if err != nil {
			return err
		}
		// Sharing names other clusters with the same machines. The list must not reveal those that the person may not read.
		if !c.isEveryCluster(readable) {
			query.Sharing = slices.DeleteFunc(query.Sharing, func(name string) bool { return !readable.Has(name) })
		}
		if err := c.addOrder(tx, query); err != nil {
			return err
		}

		period := changes.Header{Since: query.Since, Until: query.Until, Zone: query.Zone}.Period()
		ans = reply.Answer{Text: "Reading the changes " + period + ". The summary and the CSV file will come as a direct message."}
		return storedAnswers.Put(tx, c.Key, storedAnswer{At: time.Now(), Answer: ans})
	})

	return ans, err
}

// addOrder queues a person's request for the report of `changes` in the outbox, where it is worked on after the command was answered.
// It refuses a person who already waits for too many such reports.
func (c call) addOrder(tx store.Tx, query changes.Query) error {
	waiting := 0
	err := runs.EachUnsent(tx, runs.PostChanges, func(row runs.Outgoing) {
		var pending changes.PendingQuery
		if err := json.Unmarshal([]byte(row.Text), &pending); err == nil && pending.By.ID == c.By.ID {
			waiting++
		}
	})
	if err != nil {
		return err
	}
	if waiting >= maxOrders {
		return &model.Refusal{Text: "alsbot is still working on " + prose.Count(waiting, "list") + " of changes for you",
			Next: model.Advise("Ask again when they have arrived")}
	}

	order, err := json.Marshal(changes.PendingQuery{By: c.By, Query: query})
	if err != nil {
		return err
	}
	return runs.Post(tx, runs.Outgoing{Kind: runs.PostChanges, Origin: c.Origin, Text: string(order)})
}

// readableClusters returns the clusters that the person approves or operates.
func (c call) readableClusters(ctx context.Context) (access.Clusters, error) {
	operated, err := c.Rights.ClustersWithRole(ctx, c.By, reply.Operator)
	if err != nil {
		return nil, err
	}
	approved, err := c.Rights.ClustersWithRole(ctx, c.By, reply.Approver)
	if err != nil {
		return nil, err
	}
	return slices.Concat(operated, approved), nil
}

// isEveryCluster reports whether a list isn't empty and contains every cluster of the config.
func (c call) isEveryCluster(clusters access.Clusters) bool {
	for _, configured := range c.Config.Clusters {
		if !clusters.Has(configured.Name) {
			return false
		}
	}
	return len(clusters) > 0
}

// auditedClusters returns the names of the clusters that a `changes` command covers. They are limited to readable, the clusters that the
// person approves or operates. Only a person who may read every cluster also gets removed clusters, whose access rules are no longer known.
// A nil result stands for all clusters, including the removed ones.
func (c call) auditedClusters(ctx context.Context, readable access.Clusters) (names []string, err error) {
	if c.isEveryCluster(readable) {
		var named []string
		isKnown := false
		err := c.Store.View(ctx, func(tx store.Tx) (err error) {
			named, isKnown, err = changes.Named(tx, c.Config, c.req.Cluster)
			return err
		})
		if err != nil || isKnown {
			return named, err
		}
	}

	if c.req, err = c.resolve(ctx); err != nil {
		return nil, err
	}
	meant, err := c.clusters(ctx)
	if err != nil {
		return nil, err
	}

	for _, cluster := range meant {
		if readable.Has(cluster.Name) {
			names = append(names, cluster.Name)
		}
	}
	if names == nil {
		return nil, access.MissingRole(reply.Approver+" or "+reply.Operator, c.named())
	}
	return names, nil
}
