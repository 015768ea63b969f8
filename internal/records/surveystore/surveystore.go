// Package surveystore keeps the last survey of the data on each plain host.
package surveystore

import (
	"bytes"
	"encoding/json"
	"strings"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/model/coverage"
	"alsbot/internal/ops/configured"
	"alsbot/internal/records/clusterkeys"
	"alsbot/store"
)

// surveys holds the last survey of each host. The key is cluster/host.
var surveys = store.Bucket[coverage.Survey]{Name: clusterkeys.Surveys}

// Record stores a survey, which lists the data found on a host, such as databases, so that data without a backup can be reported.
// It is merged with the host's earlier survey. at is when it was made. If nothing changed, Record writes nothing.
func Record(tx store.Tx, cluster, host string, survey coverage.Survey, terms coverage.Terms, at time.Time) error {
	key := cluster + "/" + host
	earlier, _, _ := surveys.Get(tx, key) // The new survey replaces one that can't be read.
	survey = survey.After(earlier, terms, at.UTC().Round(0))

	// Encoding can't fail, because a survey contains only texts and times.
	before, _ := json.Marshal(earlier)
	after, _ := json.Marshal(survey)
	if bytes.Equal(before, after) {
		return nil
	}
	return surveys.Put(tx, key, survey)
}

// Read finds the data on a cluster's hosts that has no backup. It compares each host's stored survey, the list of the data found there,
// with the present config. It reports nothing for a cluster that has no sources of backups.
func Read(tx store.Tx, cfg *config.Config, cluster config.Cluster) (coverage.Cluster, error) {
	if !configured.HaveSources(cluster) {
		return coverage.Cluster{}, nil
	}

	prefix := cluster.Name + "/"
	surveyOf := map[string]coverage.Survey{}
	if err := surveys.Scan(tx, store.Range{Prefix: prefix}, func(key string, survey coverage.Survey) bool {
		surveyOf[strings.TrimPrefix(key, prefix)] = survey
		return true
	}); err != nil {
		return coverage.Cluster{}, err
	}

	return coverage.OfCluster(cluster.HostNames(), surveyOf, configured.Terms(cfg, cluster)), nil
}
