package report

import (
	"fmt"
	"slices"
	"time"

	"alsbot/als"
	"alsbot/als/when"
	"alsbot/config"
	"alsbot/store"
)

// Freeze is a time in which no change of a cluster starts.
type Freeze struct {
	Until   time.Time `json:"until,omitzero"`
	By      string    `json:"by,omitempty"`
	Reason  string    `json:"reason,omitempty"`
	Backups bool      `json:"backups,omitempty"` // they go on
	// Lifted has the ends of the config's freezes that somebody has ended early.
	Lifted []time.Time `json:"lifted,omitempty"`
}

// ByConfig is the By of a freeze that nobody has typed.
const ByConfig = "the config"

// Freezes holds, by cluster, what people have frozen and unfrozen.
var Freezes = store.Bucket[Freeze]{Name: "freezes"}

// FreezesAt returns the freezes of a cluster at a time, people's and the config's, first the one that lasts longest.
func FreezesAt(tx store.Tx, cfg *config.Config, c config.Cluster, at time.Time) (all []Freeze, err error) {
	typed, _, err := Freezes.Get(tx, c.Name)
	if at.Before(typed.Until) {
		typed.Until = typed.Until.In(c.Now().Location())
		all = append(all, typed)
	}
	for _, f := range cfg.Freezes {
		end := f.Ends(at.In(c.Now().Location()))
		if !end.IsZero() && !slices.ContainsFunc(typed.Lifted, end.Equal) && (len(f.Clusters) == 0 || slices.Contains(f.Clusters, c.Name)) {
			all = append(all, Freeze{Until: end, By: ByConfig, Reason: f.Reason, Backups: f.AllowBackups})
		}
	}
	slices.SortFunc(all, func(a, b Freeze) int { return b.Until.Compare(a.Until) })
	return all, err
}

func (f Freeze) String() string {
	return fmt.Sprintf("frozen until %s by %s: %s", when.Full(f.Until), f.By, als.Code(f.Reason))
}
