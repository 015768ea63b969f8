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

// surveys has the key cluster/host.
var surveys = store.Bucket[coverage.Survey]{Name: clusterkeys.Surveys}

// Record stores a new survey of a host. If nothing has changed, it writes nothing.
func Record(tx store.Tx, cluster, host string, s coverage.Survey, t coverage.Terms, at time.Time) error {
	earlier, _, _ := surveys.Get(tx, cluster+"/"+host) // The new survey replaces one that can't be read.
	s = s.After(earlier, t, at.UTC().Round(0))
	before, _ := json.Marshal(earlier) // A survey has only texts and times.
	if after, _ := json.Marshal(s); bytes.Equal(before, after) {
		return nil
	}
	return surveys.Put(tx, cluster+"/"+host, s)
}

// Read compares the stored surveys of a cluster with the present config. Without sources, nothing is reported.
func Read(tx store.Tx, cfg *config.Config, in config.Cluster) (coverage.Cluster, error) {
	if !configured.HaveSources(in) {
		return coverage.Cluster{}, nil
	}
	all := map[string]coverage.Survey{}
	err := surveys.Scan(tx, store.Range{Prefix: in.Name + "/"}, func(key string, s coverage.Survey) bool {
		all[strings.TrimPrefix(key, in.Name+"/")] = s
		return true
	})
	return coverage.OfCluster(in.HostNames(), all, configured.Terms(cfg, in)), err
}
