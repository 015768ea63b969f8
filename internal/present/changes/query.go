package changes

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/internal/text/when"
	"alsbot/store"
)

// The name and the flags of the command.
const (
	Command   = "changes"
	FlagSince = "since"
	FlagUntil = "until"
	FlagAll   = "all"
	FlagHosts = "hosts"
)

// Query says which changes a report has: those that ran at any moment from Since to just before Until.
type Query struct {
	Since time.Time `json:"since,omitzero"`
	Until time.Time `json:"until"`
	Zone  string    `json:"zone"`
	// Clusters is nil for all clusters, also those that were removed. It has the names as of the audit entry with the number Seen.
	Clusters []string `json:"clusters,omitempty"`
	// Sharing has the other clusters that have or had a machine of Clusters. Their changes are listed too.
	Sharing []string `json:"sharing,omitempty"`
	Seen    uint64   `json:"seen"`
	All     bool     `json:"all,omitempty"` // All lists routine backups too.
	// ByHost lists only the runs of `os patch`, with a row for each host and package.
	ByHost bool `json:"by_host,omitempty"`
}

// PendingQuery is a query of a person in Slack. It waits in the outbox until the report is sent.
type PendingQuery struct {
	By    runs.Principal `json:"by"`
	Query Query          `json:"query"`
}

// NewQuery returns the query of a request for some clusters, or with nil for all. An error in the request is a *model.Refusal.
func NewQuery(tx store.Tx, cfg *config.Config, req model.Request, clusters []string) (Query, error) {
	last, _ := auditlog.LastEntry(tx) // The report names an entry that can't be read.
	now := localNow(cfg, clusters)
	q := Query{Zone: now.Location().String(), Clusters: clusters, Seen: last.Seq, All: req.Has(FlagAll), ByHost: req.Has(FlagHosts)}
	others, err := otherNamesOf(tx, cfg, clusters)
	if err != nil {
		return q, err
	}

	q.Sharing = slices.Sorted(maps.Keys(others))
	if q.Since, q.Until, err = period(cfg, req, now); err != nil {
		return q, err
	}

	if q.Until.IsZero() || q.Until.After(now) {
		q.Until = now.Truncate(time.Second).Add(time.Second)
	}
	return q, nil
}

// Named returns the clusters that a name stands for, for somebody who may read all of them. They are nil for "" and for the group
// `all`. ok is false if the name is unknown.
func Named(tx store.Tx, cfg *config.Config, name string) (clusters []string, ok bool, err error) {
	members, isGroup := cfg.Group(name)
	if name == "" || isGroup && name == config.GroupAll {
		return nil, true, nil
	}

	if c, known := cfg.Cluster(name); known {
		members = append(members, c)
	}

	for _, c := range members {
		clusters = append(clusters, c.Name)
	}

	if clusters != nil {
		return clusters, true, nil
	}

	ok, err = Removed(tx, cfg, name)
	return []string{name}, ok, err
}

// maxName is longer than the name of any cluster, and shorter than the store's limit for a key.
const maxName = 200

// Removed reports whether a name is that of a cluster which the store knows and the config doesn't.
func Removed(tx store.Tx, cfg *config.Config, name string) (bool, error) {
	_, isCluster := cfg.Cluster(name)
	if _, isGroup := cfg.Group(name); isCluster || isGroup || name == "" || len(name) > maxName {
		return false, nil
	}

	// The store knows a cluster if it has a record of its core, or any run on it.
	marks, err := runs.Core(tx, name)
	known := marks != nil
	unread := runs.LatestHeads(tx, name, func(runs.Run) bool {
		known = true
		return false
	})

	return known, cmp.Or(err, unread)
}

// localNow returns the time in the zone of the clusters, or in UTC if they have several.
func localNow(cfg *config.Config, clusters []string) time.Time {
	zones := map[string]config.Cluster{}
	for _, c := range cfg.Clusters {
		if clusters == nil || slices.Contains(clusters, c.Name) {
			zones[c.Zone] = c
		}
	}

	if len(zones) == 1 {
		for _, c := range zones {
			return c.Now()
		}
	}

	return time.Now().UTC()
}

// period returns the times that a request names. A time that it leaves open is zero.
func period(cfg *config.Config, req model.Request, now time.Time) (since, until time.Time, err error) {
	words := strings.Join(req.Args, " ")
	switch {
	case words != "" && (req.Flag(FlagSince) != "" || req.Flag(FlagUntil) != ""):
		return since, until, &model.Refusal{Text: model.Code(words) + " stands beside --since or --until",
			Next: model.Advise(`Give a period or those flags. Put a time of several words in quotes: --since "1 Jul".`)}
	case words != "":
		if since, until, err = when.Period(words, now); err != nil {
			return since, until, &model.Refusal{Text: model.Code(words) + " " + err.Error(),
				Next: model.Advise("Type it like `last quarter`, `2026-Q3`, `November` or `yesterday`. Write a cluster with its @.")}
		}
	default:
		if since, err = flagTime(cfg, req, FlagSince, when.From, now); err != nil {
			return since, until, err
		}
		until, err = flagTime(cfg, req, FlagUntil, when.Through, now)
	}

	switch {
	case err != nil:
	case since.After(now):
		err = &model.Refusal{Text: "That period begins " + when.Full(since) + ", which hasn't come yet",
			Next: model.Advise("Name an earlier one.")}
	case !until.IsZero() && !since.Before(until):
		err = &model.Refusal{Text: fmt.Sprintf("That period would begin %s and end %s", when.Full(since), when.Full(until)),
			Next: model.Advise("Give --until a later time than --since. Write dates with their year.")}
	}

	return since, until, err
}

// timeReader reads a time in the zone of now.
type timeReader func(text string, now time.Time) (time.Time, error)

// flagTime returns the time that a flag names, or the zero time if the request doesn't have the flag.
func flagTime(cfg *config.Config, req model.Request, flag string, read timeReader, now time.Time) (time.Time, error) {
	text := req.Flag(flag)
	if text == "" {
		return time.Time{}, nil
	}

	at, err := read(text, now)
	if err == nil {
		return at, nil
	}

	next := model.Advise(`Type it like 2026-07-01, "1 Jul 14:00", "last quarter" or 30d.`)
	switch readings := inOtherZones(cfg, text, read, now); len(readings) {
	case 0:
	case 1:
		return readings[0].In(now.Location()), nil
	default:
		err = &when.AmbiguousError{Readings: []time.Time{readings[0].UTC(), readings[1].UTC()}}
		next = model.Advise("Type the time in UTC.")
	}

	return at, &model.Refusal{Text: "--" + flag + " " + model.Code(text) + " " + err.Error(), Next: next}
}

// inOtherZones returns the readings of a time that ends in the short name of some cluster's zone, such as CEST. Only the config can
// say what such a name means, and two zones may share it.
func inOtherZones(cfg *config.Config, text string, read timeReader, now time.Time) (readings []time.Time) {
	tried := map[string]bool{}
	for _, c := range cfg.Clusters {
		if tried[c.Zone] {
			continue
		}
		tried[c.Zone] = true
		at, err := read(text, now.In(c.Now().Location()))
		name, _ := at.Zone()
		if err == nil && strings.HasSuffix(strings.ToUpper(text), " "+name) && !slices.ContainsFunc(readings, at.Equal) {
			readings = append(readings, at)
		}
	}

	return readings
}
