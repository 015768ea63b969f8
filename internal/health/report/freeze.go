package report

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/health/series"
	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/present/audience"
	"alsbot/internal/records/clusterkeys"
	"alsbot/internal/runs"
	"alsbot/internal/text/when"
	"alsbot/store"
)

// Freeze is a time in which no change of a cluster starts. A cluster can have several, and the strictest holds.
type Freeze struct {
	// ID names the freeze for `unfreeze --id`. A freeze of several clusters has the same ID on each of them.
	ID      string    `json:"id,omitempty"`
	Until   time.Time `json:"until,omitzero"`
	By      string    `json:"by,omitempty"`
	Reason  string    `json:"reason,omitempty"`
	Backups bool      `json:"backups,omitempty"` // Backups is true if backups may still run.
	// Lifted has the ends of the config's freezes that somebody has ended early.
	Lifted []time.Time `json:"lifted,omitempty"`
	// Through is the cluster that was frozen, if FreezesOn has found the freeze for another cluster with one of its machines.
	Through string `json:"through,omitempty"`
}

// ByConfig is the value of Freeze.By for a freeze that comes from the config.
const ByConfig = "the config"

// Freezes holds what people have frozen and unfrozen. The key CLUSTER/ID has a typed freeze, or says with Lifted that the
// config's freeze with that ID was ended. The key CLUSTER has what was lifted before freezes had IDs.
var Freezes = store.Bucket[Freeze]{Name: clusterkeys.Freezes}

// FreezesAt returns the typed and configured freezes of a cluster that hold at a time. The freeze that ends last comes first.
func FreezesAt(tx store.Tx, cfg *config.Config, c config.Cluster, at time.Time) (all []Freeze, err error) {
	zone := c.Now().Location()
	var stored []Freeze
	err = Freezes.Scan(tx, store.Range{Prefix: c.Name}, func(key string, f Freeze) bool {
		if isKeyOf(c.Name, key) {
			stored = append(stored, f)
		}
		return true
	})

	for _, f := range stored {
		if at.Before(f.Until) {
			f.Until = f.Until.In(zone)
			all = append(all, f)
		}
	}

	for _, entry := range cfg.Freezes {
		end := entry.Ends(at.In(zone))
		if end.IsZero() || !entry.Covers(c.Name) {
			continue
		}
		if f := freezeOf(entry, end); !slices.ContainsFunc(stored, f.liftedBy) {
			all = append(all, f)
		}
	}

	slices.SortStableFunc(all, func(a, b Freeze) int { return cmp.Or(b.Until.Compare(a.Until), cmp.Compare(a.Reason, b.Reason)) })
	return all, err
}

// FreezesOn is FreezesAt with the freezes of the clusters that have a machine of the cluster. All of them stop its changes.
// A freeze that holds under several names is listed once. One of a cluster that the viewers may not see has only its end.
func FreezesOn(tx store.Tx, cfg *config.Config, c config.Cluster, at time.Time) ([]Freeze, error) {
	all, err := FreezesAt(tx, cfg, c, at)
	for _, name := range neighboursToAsk(tx, cfg, c.Name, at) {
		other, _ := cfg.Cluster(name)
		theirs, unread := FreezesAt(tx, cfg, other, at)
		err = errors.Join(err, unread)
		for _, f := range theirs {
			covers := func(listed Freeze) bool { return f.ID != "" && listed.ID == f.ID && !listed.Until.Before(f.Until) }
			if !slices.ContainsFunc(all, covers) {
				f.Through = name
				if !audience.OfCluster(cfg, c.Name).MaySee(name) {
					f = Freeze{ID: f.ID, Until: f.Until, Backups: f.Backups, By: "another cluster", Reason: "they share a machine"}
				}
				f.Until = f.Until.In(c.Now().Location())
				all = append(all, f)
			}
		}
	}

	slices.SortStableFunc(all, func(a, b Freeze) int { return b.Until.Compare(a.Until) })
	return all, err
}

// neighboursToAsk returns the clusters that share a machine with a cluster, without most of those that can't be frozen at a time.
// A machine may have very many names, and usually few clusters have a freeze.
func neighboursToAsk(tx store.Tx, cfg *config.Config, cluster string, at time.Time) []string {
	const few = 16
	var recorded []string
	err := Freezes.Scan(tx, store.Range{}, func(key string, _ Freeze) bool {
		name, _, _ := strings.Cut(key, "/")
		recorded = append(recorded, name)
		return len(recorded) <= few
	})

	// A freeze of the config begins and ends in each cluster's own zone, and no zone is a day away from UTC.
	holdsSomewhere := func(entry config.Freeze) bool {
		begin, _ := entry.Next(at.UTC().AddDate(0, 0, -1))
		return !begin.IsZero() && begin.Before(at.AddDate(0, 0, 1))
	}
	if err != nil || len(recorded) > few || slices.ContainsFunc(cfg.Freezes, holdsSomewhere) {
		return cfg.Machines().Sharing(cluster)
	}
	return cfg.Machines().SharingAmong(cluster, recorded)
}

func isKeyOf(cluster, key string) bool {
	name, _, _ := strings.Cut(key, "/")
	return name == cluster
}

// freezeOf returns the freeze for an entry of the config and the end of its period. The ID is the same in every zone, and differs
// from year to year.
func freezeOf(entry config.Freeze, end time.Time) Freeze {
	// The store has this ID if somebody has ended the freeze. So it depends on what the config says, and not on the key's default.
	saysAllow := entry.AllowBackups != nil && *entry.AllowBackups
	id := runs.NewID(fmt.Sprintf("freeze/%s/%t/%s", end.Format(time.DateOnly), saysAllow, entry.Reason))

	return Freeze{ID: id, Until: end, By: ByConfig, Reason: entry.Reason, Backups: entry.AllowsBackups()}
}

// liftedBy reports whether a stored record says that somebody has ended this freeze of the config.
func (f Freeze) liftedBy(record Freeze) bool {
	// A record from before freezes had IDs names the lifted freezes by their ends.
	return record.ID == f.ID || record.ID == "" && slices.ContainsFunc(record.Lifted, f.Until.Equal)
}

// AddFreeze stores a typed freeze beside the others of a cluster. It removes the cluster's records that have run out.
func AddFreeze(tx store.Tx, cluster string, f Freeze) error {
	now := time.Now()
	const noLimit = 0
	err := Freezes.DeleteFunc(tx, store.Range{Prefix: cluster}, noLimit, func(key string, old Freeze) bool {
		return isKeyOf(cluster, key) && !now.Before(old.Until) && !slices.ContainsFunc(old.Lifted, now.Before)
	})
	return errors.Join(err, Freezes.Put(tx, path.Join(cluster, f.ID), f))
}

// EndFreeze ends one of the freezes that FreezesAt has returned for a cluster. A yearly one of the config comes again next year.
func EndFreeze(tx store.Tx, cluster string, f Freeze) error {
	if f.By == ByConfig {
		return Freezes.Put(tx, path.Join(cluster, f.ID), Freeze{ID: f.ID, Lifted: []time.Time{f.Until}})
	}
	return Freezes.Delete(tx, path.Join(cluster, f.ID))
}

func (f Freeze) String() string {
	frozen := "frozen until"
	if f.Through != "" {
		frozen = "frozen with @" + f.Through + " until"
	}
	return fmt.Sprintf("%s %s by %s: %s", frozen, when.Full(f.Until), f.By, model.Code(f.Reason))
}

// frozenOut returns a function that reports whether some freezes would refuse a command that alsbot suggests on a cluster.
func frozenOut(cfg *config.Config, in config.Cluster, freezes []Freeze) func(model.Typed) bool {
	stopsBackups := slices.ContainsFunc(freezes, func(one Freeze) bool { return !one.Backups })
	backupProcedures := series.Procedures(cfg, in)

	return func(command model.Typed) bool {
		text := strings.TrimSuffix(string(command), " @"+in.Name)
		if name, isScheduled := strings.CutPrefix(text, "schedule run "); isScheduled {
			if i := cfg.ScheduleOn(name, in.Name); i >= 0 {
				text = cfg.Schedules[i].Command
			}
		}

		switch {
		case strings.HasPrefix(text, "retry "): // Only a change is offered again.
			return true
		case slices.Contains(backupProcedures, text):
			return stopsBackups
		}

		req, err := grammar.ParseForAnyKind(text, ops.Operations)
		op, isKnown := ops.Operations.Find(req.Operation)
		isChange := err == nil && isKnown && op.Effect(req) != model.Read
		return isChange && (stopsBackups || !ops.BacksUp(req))
	}
}
