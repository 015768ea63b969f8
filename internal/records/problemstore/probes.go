package problemstore

import (
	"time"

	"alsbot/internal/model"
	"alsbot/internal/records/clusterkeys"
	"alsbot/store"
)

// Probe names something that alsbot checks once an hour, and that no other record contains. Its value is stored.
type Probe string

// The probes.
const (
	AbandonedNode   Probe = "node"        // The node of a run that somebody gave up on doesn't answer.
	MaintenanceLeft Probe = "maintenance" // Maintenance mode is on, and no run needs it.
)

// Finding is what a probe found. The zero value means that it found nothing.
type Finding struct {
	Text  string      `json:"text"`
	Next  model.Typed `json:"do,omitempty"`
	Since time.Time   `json:"since"`
}

var findings = store.Bucket[Finding]{Name: clusterkeys.Watches} // The key is cluster/probe.

// FindingOf returns what a probe last found on a cluster.
func FindingOf(tx store.Tx, cluster string, p Probe) (Finding, error) {
	finding, _, err := findings.Get(tx, cluster+"/"+string(p))
	return finding, err
}

// NoteFinding records the problem that an hourly probe found, such as maintenance mode left on. An empty Text means that it found none,
// and deletes the record. A problem that lasts keeps its beginning, unless a wrong clock put that beginning into the future.
func NoteFinding(tx store.Tx, cluster string, p Probe, finding Finding) error {
	before, err := FindingOf(tx, cluster, p)
	if err != nil {
		return err
	}

	if before.Text != "" && !before.Since.After(finding.Since) {
		finding.Since = before.Since
	}

	foundNothingAgain := finding.Text == "" && before.Text == ""
	if foundNothingAgain || finding == before {
		return nil
	}

	key := cluster + "/" + string(p)
	if finding.Text == "" {
		return findings.Delete(tx, key)
	}
	return findings.Put(tx, key, finding)
}
