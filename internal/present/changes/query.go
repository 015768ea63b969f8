package changes

import (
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

// Query says which changes a report contains: those that ran at any moment from Since to just before Until.
type Query struct {
	Since time.Time `json:"since,omitzero"`
	Until time.Time `json:"until"`
	Zone  string    `json:"zone"`
	// Clusters is nil for all clusters, including removed ones. It contains the names that were valid at the audit entry with the
	// number Seen.
	Clusters []string `json:"clusters,omitempty"`
	// Sharing contains the other clusters that have or had a machine of Clusters. Their changes are listed too.
	Sharing []string `json:"sharing,omitempty"`
	Seen    uint64   `json:"seen"`
	All     bool     `json:"all,omitempty"` // All also lists the successful automatic backups.
	// ByHost lists only the runs of `os patch`, with a row for each host and package.
	ByHost bool `json:"by_host,omitempty"`
}

// PendingQuery is a query of a person in Slack. It waits in the outbox until the report is sent.
type PendingQuery struct {
	By    runs.Principal `json:"by"`
	Query Query          `json:"query"`
}

// NewQuery turns a `changes` command into the query for a report on some clusters, or on all if clusters is nil. The period ends now
// at the latest. A mistake in the request is returned as a *model.Refusal.
func NewQuery(tx store.Tx, cfg *config.Config, req model.Request, clusters []string) (Query, error) {
	lastEntry, _ := auditlog.LastEntry(tx) // If the entry can't be read, the report itself says so.
	now := localNow(cfg, clusters)
	// Other clusters may list the same machines, so the report includes their changes too.
	others, err := otherNamesOf(tx, cfg, clusters)
	if err != nil {
		return Query{}, err
	}

	since, until, err := period(cfg, req, now)
	if err != nil {
		return Query{}, err
	}
	if until.IsZero() || until.After(now) {
		until = now.Truncate(time.Second).Add(time.Second) // Until is exclusive, so the present second is included.
	}

	return Query{
		Since:    since,
		Until:    until,
		Zone:     now.Location().String(),
		Clusters: clusters,
		Sharing:  slices.Sorted(maps.Keys(others)),
		Seen:     lastEntry.Seq,
		All:      req.Has(FlagAll),
		ByHost:   req.Has(FlagHosts),
	}, nil
}

// Named returns the clusters that the name of a group, a cluster or a removed cluster stands for. It checks no access rights.
// It returns nil, which stands for all clusters, for "" and for the group `all`. ok is false if the name is unknown.
func Named(tx store.Tx, cfg *config.Config, name string) (clusters []string, ok bool, err error) {
	members, isGroup := cfg.Group(name)
	isGroupAll := isGroup && name == config.GroupAll
	if name == "" || isGroupAll {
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

	wasRemoved, err := Removed(tx, cfg, name)
	return []string{name}, wasRemoved, err
}

// maxName is longer than the name of any cluster, and shorter than the store's limit for a key.
const maxName = 200

// Removed reports whether a name belongs to a cluster that the store knows and the config doesn't.
func Removed(tx store.Tx, cfg *config.Config, name string) (bool, error) {
	if name == "" || len(name) > maxName {
		return false, nil
	}
	_, isCluster := cfg.Cluster(name)
	_, isGroup := cfg.Group(name)
	if isCluster || isGroup {
		return false, nil
	}

	// The store knows a cluster if it has a record of its main node, the core, or any run on it.
	coreRecord, err := runs.Core(tx, name)
	if err != nil {
		return false, err
	}

	hasRun := false
	err = runs.LatestHeads(tx, name, func(runs.Run) bool {
		hasRun = true
		return false // One run is enough.
	})
	if err != nil {
		return false, err
	}

	return coreRecord != nil || hasRun, nil
}

// localNow returns the present time in the zone of the clusters, or in UTC if they have several zones. nil stands for all clusters.
func localNow(cfg *config.Config, clusters []string) time.Time {
	clusterByZone := map[string]config.Cluster{}
	for _, c := range cfg.Clusters {
		if clusters == nil || slices.Contains(clusters, c.Name) {
			clusterByZone[c.Zone] = c
		}
	}

	if len(clusterByZone) == 1 {
		for _, c := range clusterByZone {
			return c.Now()
		}
	}

	return time.Now().UTC()
}

// period returns the beginning and the end of the period that a request names. A time that the request leaves open is zero.
// It refuses a period that begins in the future, or that doesn't begin before its end.
func period(cfg *config.Config, req model.Request, now time.Time) (since, until time.Time, err error) {
	since, until, err = parsePeriod(cfg, req, now)
	if err != nil {
		return since, until, err
	}

	if since.After(now) {
		return since, until, &model.Refusal{
			Text: "That period begins " + when.Full(since) + ", which hasn't come yet",
			Next: model.Advise("Name an earlier one."),
		}
	}
	if !until.IsZero() && !since.Before(until) {
		return since, until, &model.Refusal{
			Text: fmt.Sprintf("That period would begin %s and end %s", when.Full(since), when.Full(until)),
			Next: model.Advise("Give --until a later time than --since. Write dates with their year."),
		}
	}

	return since, until, nil
}

// parsePeriod reads a period from a request's arguments, such as `last quarter`, or else from --since and --until.
// It refuses a request that has both.
func parsePeriod(cfg *config.Config, req model.Request, now time.Time) (since, until time.Time, err error) {
	words := strings.Join(req.Args, " ")
	if words == "" {
		since, err = flagTime(cfg, req, FlagSince, when.From, now)
		if err != nil {
			return since, until, err
		}
		until, err = flagTime(cfg, req, FlagUntil, when.Through, now)
		return since, until, err
	}

	if req.Flag(FlagSince) != "" || req.Flag(FlagUntil) != "" {
		return since, until, &model.Refusal{
			Text: model.Code(words) + " stands beside --since or --until",
			Next: model.Advise(`Give a period or those flags. Put a time of several words in quotes: --since "1 Jul".`),
		}
	}

	since, until, err = when.Period(words, now)
	if err != nil {
		return since, until, &model.Refusal{
			Text: model.Code(words) + " " + err.Error(),
			Next: model.Advise("Type it like `last quarter`, `2026-Q3`, `November` or `yesterday`. Write a cluster with its @."),
		}
	}
	return since, until, nil
}

// timeReader reads a time in the zone of now.
type timeReader func(text string, now time.Time) (time.Time, error)

// flagTime returns the time that a flag names, or the zero time if the request doesn't have the flag. It returns a refusal if the
// time can't be read, or is ambiguous.
func flagTime(cfg *config.Config, req model.Request, flag string, read timeReader, now time.Time) (time.Time, error) {
	text := req.Flag(flag)
	if text == "" {
		return time.Time{}, nil
	}

	at, err := read(text, now)
	if err == nil {
		return at, nil
	}

	// The text may end in the name of another cluster's zone.
	readings := inOtherZones(cfg, text, read, now)
	if len(readings) == 1 {
		return readings[0].In(now.Location()), nil
	}

	next := model.Advise(`Type it like 2026-07-01, "1 Jul 14:00", "last quarter" or 30d.`)
	if len(readings) > 1 {
		err = &when.AmbiguousError{Readings: []time.Time{readings[0].UTC(), readings[1].UTC()}}
		next = model.Advise("Type the time in UTC.")
	}

	return at, &model.Refusal{Text: "--" + flag + " " + model.Code(text) + " " + err.Error(), Next: next}
}

// inOtherZones returns the different moments that a text can mean if it ends in the short name of some cluster's zone, such as CEST.
// Only the config can say what such a name means, and two zones may share the name.
func inOtherZones(cfg *config.Config, text string, read timeReader, now time.Time) (readings []time.Time) {
	tried := map[string]bool{}
	for _, c := range cfg.Clusters {
		if tried[c.Zone] {
			continue
		}
		tried[c.Zone] = true

		at, err := read(text, now.In(c.Now().Location()))
		if err != nil {
			continue
		}

		zoneName, _ := at.Zone()
		namesZone := strings.HasSuffix(strings.ToUpper(text), " "+zoneName)
		if namesZone && !slices.ContainsFunc(readings, at.Equal) {
			readings = append(readings, at)
		}
	}

	return readings
}
