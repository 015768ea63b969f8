package problemstore

import (
	"errors"
	"strings"
	"time"

	"alsbot/internal/records/clusterkeys"
	"alsbot/store"
)

// Mute makes a problem known until a time.
type Mute struct {
	Until time.Time `json:"until"`
	By    string    `json:"by"`
	// Kind is that of the muted problem. 1.6.0 didn't store it.
	Kind string `json:"kind,omitempty"`
	// EndsWhenSolved is true if the mute ends earlier, with its problem.
	EndsWhenSolved bool `json:"ends_when_solved,omitempty"`
}

// MutesBucket has the key cluster/subject.
var MutesBucket = store.Bucket[Mute]{Name: clusterkeys.Mutes}

// Mutes returns the mutes of a cluster that hold at a time, by their subjects.
func Mutes(tx store.Tx, cluster string, now time.Time) (map[string]Mute, error) {
	all := map[string]Mute{}
	return all, MutesBucket.Scan(tx, store.Range{Prefix: cluster + "/"}, func(key string, m Mute) bool {
		if m.Until.After(now) {
			all[strings.TrimPrefix(key, cluster+"/")] = m
		}
		return true
	})
}

// PutMute adds or replaces the mute of a subject, and forgets the cluster's mutes that have ended.
func PutMute(tx store.Tx, cluster, subject string, m Mute, now time.Time) error {
	const noLimit = 0
	hasEnded := func(_ string, old Mute) bool { return !old.Until.After(now) }
	return errors.Join(MutesBucket.DeleteFunc(tx, store.Range{Prefix: cluster + "/"}, noLimit, hasEnded),
		MutesBucket.Put(tx, cluster+"/"+subject, m))
}

// DeleteMute ends the mute of a subject.
func DeleteMute(tx store.Tx, cluster, subject string) error {
	return MutesBucket.Delete(tx, cluster+"/"+subject)
}
