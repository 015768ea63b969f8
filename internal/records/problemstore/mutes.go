package problemstore

import (
	"strings"
	"time"

	"alsbot/internal/records/clusterkeys"
	"alsbot/store"
)

// Mute says that people know of a problem, and want no notifications about it until a time.
type Mute struct {
	Until time.Time `json:"until"`
	By    string    `json:"by"`
	// Kind is the kind of the muted problem. Release 1.6.0 didn't store it.
	Kind string `json:"kind,omitempty"`
	// EndsWhenSolved is true if the mute also ends when its problem ends.
	EndsWhenSolved bool `json:"ends_when_solved,omitempty"`
}

// MutesBucket holds the mutes. The key is cluster/subject.
var MutesBucket = store.Bucket[Mute]{Name: clusterkeys.Mutes}

// Mutes returns the problems of a cluster about which people want no notifications at a time. The keys are the problems' subjects.
func Mutes(tx store.Tx, cluster string, now time.Time) (map[string]Mute, error) {
	mutes := map[string]Mute{}
	err := MutesBucket.Scan(tx, store.Range{Prefix: cluster + "/"}, func(key string, mute Mute) bool {
		if mute.Until.After(now) {
			mutes[strings.TrimPrefix(key, cluster+"/")] = mute
		}
		return true
	})
	return mutes, err
}

// PutMute records that people want no notifications about one problem of a cluster, which subject identifies. It replaces an earlier
// mute of that problem, and deletes the cluster's mutes that already ended.
func PutMute(tx store.Tx, cluster, subject string, mute Mute, now time.Time) error {
	const noLimit = 0
	hasEnded := func(_ string, old Mute) bool { return !old.Until.After(now) }
	if err := MutesBucket.DeleteFunc(tx, store.Range{Prefix: cluster + "/"}, noLimit, hasEnded); err != nil {
		return err
	}
	return MutesBucket.Put(tx, cluster+"/"+subject, mute)
}

// DeleteMute ends the mute of a subject.
func DeleteMute(tx store.Tx, cluster, subject string) error {
	return MutesBucket.Delete(tx, cluster+"/"+subject)
}
