package report

import (
	"cmp"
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

// Freeze is a time in which no change of a cluster starts. A cluster can have several, and the strictest applies.
type Freeze struct {
	// ID names the freeze for `unfreeze --id`. A freeze of several clusters has the same ID on each of them.
	ID      string    `json:"id,omitempty"`
	Until   time.Time `json:"until,omitzero"`
	By      string    `json:"by,omitempty"`
	Reason  string    `json:"reason,omitempty"`
	Backups bool      `json:"backups,omitempty"` // Backups is true if backups may still run.
	// Lifted contains the ends of the config's freezes that somebody ended early.
	Lifted []time.Time `json:"lifted,omitempty"`
	// Through is the cluster that was frozen, if FreezesOn found the freeze for another cluster that shares a machine with it.
	Through string `json:"through,omitempty"`
}

// ByConfig is the value of Freeze.By for a freeze that comes from the config.
const ByConfig = "the config"

// Freezes holds what people froze and unfroze. The key CLUSTER/ID contains a freeze that somebody typed, or says with Lifted that the
// config's freeze with that ID was ended. The key CLUSTER contains what was lifted before freezes had IDs.
var Freezes = store.Bucket[Freeze]{Name: clusterkeys.Freezes}

// FreezesAt returns the typed and configured freezes of a cluster that are in effect at a time. The freeze that ends last comes first.
func FreezesAt(tx store.Tx, cfg *config.Config, c config.Cluster, at time.Time) (freezes []Freeze, err error) {
	var stored []Freeze
	err = Freezes.Scan(tx, store.Range{Prefix: c.Name}, func(key string, f Freeze) bool {
		if isKeyOf(c.Name, key) {
			stored = append(stored, f)
		}
		return true
	})
	if err != nil {
		return nil, err
	}

	zone := c.Now().Location()
	for _, f := range stored {
		if at.Before(f.Until) {
			f.Until = f.Until.In(zone)
			freezes = append(freezes, f)
		}
	}

	for _, entry := range cfg.Freezes {
		end := entry.Ends(at.In(zone))
		// A zero end means that this freeze of the config isn't in effect at that time.
		if end.IsZero() || !entry.Covers(c.Name) {
			continue
		}
		// A stored record may say that somebody ended this freeze early.
		if f := freezeOf(entry, end); !slices.ContainsFunc(stored, f.liftedBy) {
			freezes = append(freezes, f)
		}
	}

	slices.SortStableFunc(freezes, func(a, b Freeze) int { return cmp.Or(b.Until.Compare(a.Until), cmp.Compare(a.Reason, b.Reason)) })
	return freezes, nil
}

// FreezesOn returns all freezes that stop changes on a cluster at a time, the one that ends last first.
// Unlike FreezesAt, it includes the freezes of the clusters that share a machine with c.
// A freeze that applies under several names is listed once. If the viewers of c may not see the frozen cluster,
// the freeze shows neither that cluster, nor its author, nor its reason.
func FreezesOn(tx store.Tx, cfg *config.Config, c config.Cluster, at time.Time) ([]Freeze, error) {
	freezes, err := FreezesAt(tx, cfg, c, at)
	if err != nil {
		return nil, err
	}

	for _, name := range neighborsToCheck(tx, cfg, c.Name, at) {
		neighbor, _ := cfg.Cluster(name)
		ofNeighbor, err := FreezesAt(tx, cfg, neighbor, at)
		if err != nil {
			return nil, err
		}

		for _, f := range ofNeighbor {
			if slices.ContainsFunc(freezes, f.isCoveredBy) {
				continue
			}

			f.Through = name
			if !audience.OfCluster(cfg, c.Name).MaySee(name) {
				f = Freeze{ID: f.ID, Until: f.Until, Backups: f.Backups, By: "another cluster", Reason: "they share a machine"}
			}
			f.Until = f.Until.In(c.Now().Location())
			freezes = append(freezes, f)
		}
	}

	slices.SortStableFunc(freezes, func(a, b Freeze) int { return b.Until.Compare(a.Until) })
	return freezes, nil
}

// isCoveredBy reports whether other is the same freeze under another cluster's name, and lasts at least as long.
func (f Freeze) isCoveredBy(other Freeze) bool {
	isSame := f.ID != "" && other.ID == f.ID
	return isSame && !other.Until.Before(f.Until)
}

// neighborsToCheck returns the clusters that share a machine with a cluster and may be frozen at a time, because their freezes apply too.
// If few freezes are stored and none of the config is near, only the clusters with a stored freeze count. Otherwise it returns all of them.
// That saves reads: a machine may belong to very many clusters, and usually few of them have a freeze.
func neighborsToCheck(tx store.Tx, cfg *config.Config, cluster string, at time.Time) []string {
	const maxRecords = 16
	var withRecord []string
	err := Freezes.Scan(tx, store.Range{}, func(key string, _ Freeze) bool {
		name, _, _ := strings.Cut(key, "/")
		withRecord = append(withRecord, name)
		return len(withRecord) <= maxRecords
	})
	hasAllRecords := err == nil && len(withRecord) <= maxRecords

	// A freeze of the config begins and ends in each cluster's own zone, and no zone is a day away from UTC.
	mayApplySomewhere := func(entry config.Freeze) bool {
		begin, _ := entry.Next(at.UTC().AddDate(0, 0, -1))
		return !begin.IsZero() && begin.Before(at.AddDate(0, 0, 1))
	}

	if !hasAllRecords || slices.ContainsFunc(cfg.Freezes, mayApplySomewhere) {
		return cfg.Machines().Sharing(cluster)
	}
	return cfg.Machines().SharingAmong(cluster, withRecord)
}

// isKeyOf reports whether a key of the bucket Freezes belongs to a cluster. A scan by prefix also finds clusters with longer names.
func isKeyOf(cluster, key string) bool {
	name, _, _ := strings.Cut(key, "/")
	return name == cluster
}

// freezeOf returns the freeze for an entry of the config and the end of its period. The ID is the same in every zone, and differs
// from year to year.
func freezeOf(entry config.Freeze, end time.Time) Freeze {
	// The store contains this ID if somebody ended the freeze, so the ID must not change.
	// It therefore depends on what the config says, and not on the default of allow_backups.
	saysAllow := entry.AllowBackups != nil && *entry.AllowBackups
	id := runs.NewID(fmt.Sprintf("freeze/%s/%t/%s", end.Format(time.DateOnly), saysAllow, entry.Reason))

	return Freeze{ID: id, Until: end, By: ByConfig, Reason: entry.Reason, Backups: entry.AllowsBackups()}
}

// liftedBy reports whether a stored record says that somebody ended this freeze of the config.
func (f Freeze) liftedBy(record Freeze) bool {
	if record.ID == f.ID {
		return true
	}

	// A record from before freezes had IDs names the lifted freezes by their ends.
	return record.ID == "" && slices.ContainsFunc(record.Lifted, f.Until.Equal)
}

// AddFreeze stores a typed freeze beside the others of a cluster. It removes the cluster's records that have expired.
func AddFreeze(tx store.Tx, cluster string, f Freeze) error {
	const noLimit = 0
	now := time.Now()
	err := Freezes.DeleteFunc(tx, store.Range{Prefix: cluster}, noLimit, func(key string, old Freeze) bool {
		// Lifted contains the ends of the config's freezes that somebody ended early. Until then, the record has to keep them lifted.
		stillMatters := now.Before(old.Until) || slices.ContainsFunc(old.Lifted, now.Before)
		return isKeyOf(cluster, key) && !stillMatters
	})
	if err != nil {
		return err
	}

	return Freezes.Put(tx, path.Join(cluster, f.ID), f)
}

// EndFreeze ends one of the freezes that FreezesAt returned for a cluster. A yearly freeze of the config comes again next year.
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
	// The field Backups is true for a freeze that lets backups run.
	stopsBackups := slices.ContainsFunc(freezes, func(f Freeze) bool { return !f.Backups })
	backupProcedures := series.Procedures(cfg, in)

	return func(command model.Typed) bool {
		text := strings.TrimSuffix(string(command), " @"+in.Name)
		// The command `schedule run NAME` counts as the command of that schedule.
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
		if err != nil {
			return false
		}

		op, isKnown := ops.Operations.Find(req.Operation)
		if !isKnown || op.Effect(req) == model.Read {
			return false
		}
		return stopsBackups || !ops.BacksUp(req)
	}
}
