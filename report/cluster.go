// Package report decides how a cluster is. The daily report, the Home tab, `clusters`, Nagios, metrics and the
// alerts in the cluster's channel all print its Health.
package report

import (
	"errors"
	"slices"
	"time"

	"alsbot/als"
	"alsbot/config"
	"alsbot/runs"
	"alsbot/store"
)

// Cluster is what the store knows of a cluster.
type Cluster struct {
	Name  string        `json:"name"`
	Met   time.Time     `json:"known"` // when alsbot came to know it
	Limit time.Duration `json:"limit"` // of the age of its last good backup

	Backup  *runs.Backup  `json:"backup"`            // the last good one of the whole cluster
	Former  *runs.Backup  `json:"former,omitempty"`  // if there is none, that of the core before
	Newest  *runs.Backup  `json:"newest"`            // the last export of the whole cluster
	Exports []runs.Backup `json:"exports,omitempty"` // verified ones of the whole cluster in the last 30 days, oldest first
	Places  int           `json:"places"`            // that the config has for copies
	Band    float64       `json:"band,omitempty"`    // a size or duration outside it is reported
	// Restored is the last rehearsal of a backup; zero if there was none, or if no
	// cluster is there for one.
	Restored time.Time `json:"restored,omitzero"`
	// Archives says, each as a clause, what was found wrong with its backups in the last day.
	Archives []string `json:"archives,omitempty"`

	Freezes []Freeze      `json:"freezes,omitempty"`
	Lost    []string      `json:"lost,omitempty"`     // runs whose end nobody knows
	Unheard string        `json:"unheard,omitempty"`  // a run whose node doesn't answer
	OldCode []als.OldCode `json:"old_code,omitempty"` // what patches have left with the old code
	// Unfinished has the changes that had begun and ended badly, if the same operation hasn't
	// succeeded since.
	Unfinished []Run `json:"unfinished,omitempty"`
	Unreviewed []Run `json:"unreviewed,omitempty"`

	Contact  Contact   `json:"contact,omitzero"`
	Mode     *Reading  `json:"mode,omitempty"`     // the last reading of maintenance mode
	Patches  *Reading  `json:"patches,omitempty"`  // the last list of patches that could be read
	Roles    *Reading  `json:"roles,omitempty"`    // the last list of roles that could be read
	Watches  []Concern `json:"watches,omitempty"`  // what the records say is wrong
	NotReady string    `json:"notready,omitempty"` // why the bot as a whole is not ready
}

// Run is a run in a report.
type Run struct {
	ID      string     `json:"id"`
	Text    string     `json:"text"`
	By      string     `json:"by"`
	Cluster string     `json:"cluster"`
	State   string     `json:"state"`
	Good    bool       `json:"good"`
	Effect  als.Effect `json:"effect"`
	Why     string     `json:"why,omitempty"`
}

// RunOf returns what a report says of a run.
func RunOf(r runs.Run) Run {
	return Run{ID: r.ID, Text: r.Brief(), By: r.By.Name(), Cluster: r.Request.Cluster, State: string(r.State),
		Good: r.State == runs.Succeeded, Effect: r.Effect, Why: r.Why()}
}

// Unreviewed holds, by cluster/ID, the runs that somebody has started alone until an approver has looked at them.
var Unreviewed = store.Bucket[Run]{Name: "unreviewed"}

// Met holds when alsbot came to know each cluster.
var Met = store.Bucket[time.Time]{Name: "daily.met"}

const (
	exportsBack = 30 * 24 * time.Hour
	unheardFor  = 15 * time.Minute // before a node that doesn't answer is reported
)

// Read returns what the records tell of a cluster. Its looks are left out: see ReadLooks.
func Read(tx store.Tx, cfg *config.Config, in config.Cluster, now time.Time) (Cluster, error) {
	c := Cluster{Name: in.Name, Limit: in.Backup.MaxAge, Places: len(in.Backup.Fetch), Band: in.Backup.Band}
	var bad [10]error
	c.Met, _, bad[0] = Met.Get(tx, c.Name)
	c.Lost, bad[1] = runs.LostOn(tx, c.Name)
	c.OldCode, bad[2] = runs.OldCode(tx, c.Name)
	c.Unfinished, bad[3] = unfinished(tx, c.Name, now)
	bad[4] = runs.EachActive(tx, func(s runs.State) bool { return s == runs.Running }, func(r runs.Run) error {
		if r.Request.Cluster == c.Name && !r.Unheard.IsZero() && now.Sub(r.Unheard) > unheardFor {
			c.Unheard = r.ID
		}
		return nil
	})
	bad[5] = c.readBackups(tx, cfg, now)
	c.Watches, bad[6] = c.watched(tx, now)
	c.Freezes, bad[7] = FreezesAt(tx, cfg, in, now)
	bad[8] = Unreviewed.Scan(tx, store.Range{Prefix: c.Name + "/"}, func(_ string, r Run) bool {
		if _, kept, _ := runs.Get(tx, r.ID); kept { // nobody can review what retention has removed
			c.Unreviewed = append(c.Unreviewed, r)
		}
		return true
	})
	c.Contact, bad[9] = ReadContact(tx, c.Name)
	return c, errors.Join(bad[:]...)
}

// HalfChanged says which changes may have left a cluster half changed.
func HalfChanged(tx store.Tx, cluster string, now time.Time) (Concern, error) {
	half, err := unfinished(tx, cluster, now)
	return halfChanged(half), err
}

func unfinished(tx store.Tx, cluster string, now time.Time) (list []Run, err error) {
	half, err := runs.Unfinished(tx, cluster, now)
	for _, r := range half {
		list = append(list, RunOf(r))
	}
	return list, err
}

// readBackups reads what the archives on record tell together.
func (c *Cluster) readBackups(tx store.Tx, cfg *config.Config, now time.Time) error {
	var bad [5]error
	if c.Newest, bad[0] = runs.NewestBackup(tx, c.Name); c.Newest != nil {
		c.Newest.Members = nil
	}
	last, ok, err := runs.LastBackup(tx, c.Name)
	if last.Members, bad[1] = nil, err; ok {
		c.Backup = &last
	} else {
		c.Former, bad[2] = runs.FormerBackup(tx, c.Name)
	}
	all, err := runs.Backups(tx, c.Name)
	core, unknown := runs.Core(tx, c.Name)
	bad[3], bad[4] = err, unknown
	rehearses := slices.ContainsFunc(cfg.Clusters, func(c config.Cluster) bool { return c.Scratch })
	for _, b := range all {
		if !runs.SameCore(b.Core, core) {
			continue
		}
		b.Members, b.Core = nil, nil
		if wrong := b.ReadingTrouble(now.AddDate(0, 0, -1)); wrong != "" {
			c.Archives = append(c.Archives, wrong)
		}
		if rehearses && b.Restored.After(c.Restored) {
			c.Restored = b.Restored
		}
		if b.Whole() && b.Verdict == "verified" && now.Sub(b.At) < exportsBack && !b.At.After(now) {
			c.Exports = append(c.Exports, b)
		}
	}
	return errors.Join(bad[:]...)
}
