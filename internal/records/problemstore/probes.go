package problemstore

import (
	"time"

	"alsbot/internal/model"
	"alsbot/internal/records/clusterkeys"
	"alsbot/store"
)

// Probe names something that alsbot looks for once an hour, and that no other record has. Its value is stored.
type Probe string

// The probes.
const (
	AbandonedNode   Probe = "node"        // The node of a run that somebody gave up on doesn't answer.
	MaintenanceLeft Probe = "maintenance" // Maintenance mode is on, and no run needs it.
)

// Finding is what a probe has found. The zero value is nothing.
type Finding struct {
	Text  string      `json:"text"`
	Next  model.Typed `json:"do,omitempty"`
	Since time.Time   `json:"since"`
}

var findings = store.Bucket[Finding]{Name: clusterkeys.Watches} // The key is cluster/probe.

// FindingOf returns what a probe has last found on a cluster.
func FindingOf(tx store.Tx, cluster string, p Probe) (Finding, error) {
	found, _, err := findings.Get(tx, cluster+"/"+string(p))
	return found, err
}

// NoteFinding records what a probe has found. A finding that lasts keeps its beginning, unless a wrong clock has put that into the future.
func NoteFinding(tx store.Tx, cluster string, p Probe, found Finding) error {
	before, err := FindingOf(tx, cluster, p)
	if err != nil {
		return err
	}

	if before.Text != "" && !before.Since.After(found.Since) {
		found.Since = before.Since
	}

	switch key := cluster + "/" + string(p); {
	case found.Text == "" && before.Text == "", found == before:
		return nil
	case found.Text == "":
		return findings.Delete(tx, key)
	default:
		return findings.Put(tx, key, found)
	}
}
