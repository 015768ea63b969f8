package runs

import (
	"cmp"
	"errors"
	"path"
	"slices"
	"strings"
	"time"

	"alsbot/als"
	"alsbot/store"
)

// What changes have left behind on a cluster.

// oldCode holds, by cluster, which roles run the code from before a patch.
var oldCode = store.Bucket[[]als.OldCode]{Name: "runs.interrupted"}

// OldCode returns which roles of a cluster patches have left with the old code.
func OldCode(tx store.Tx, cluster string) ([]als.OldCode, error) {
	list, _, err := oldCode.Get(tx, cluster)
	return list, err
}

// RecordRestarts records which of these roles others have restarted or removed.
func RecordRestarts(tx store.Tx, c als.Cluster, seen als.Results) error {
	before, _, err := oldCode.Get(tx, c.Name)
	if err != nil || len(before) == 0 {
		return err
	}
	return oldCode.Put(tx, c.Name, als.StillOld(c, before, seen))
}

// unfinished holds, by cluster/operation/what it was about, the ID of the last run that may have
// left that half changed.
var unfinished = store.Bucket[string]{Name: "runs.unfinished"}

// unfinishedFor is how long an unfinished change is told of if nobody acknowledges it.
const unfinishedFor = 7 * 24 * time.Hour

// leaves records what the end of a run leaves on its cluster. One that found nothing to do has
// succeeded too.
func leaves(tx store.Tx, r *Run) error {
	if r.Effect == als.Read || r.Request.Dry {
		return nil
	}
	err := finishes(tx, r)
	if r.Started.IsZero() || r.Plan == nil || r.Verdict == nil {
		return err
	}
	before, bad := OldCode(tx, r.Request.Cluster)
	return errors.Join(err, bad, oldCode.Put(tx, r.Request.Cluster, als.OldCodeAfter(r.Cluster, before, r.ID, r.Started, *r.Plan, *r.Verdict)))
}

func unfinishedKey(r *Run) string {
	return r.Request.Cluster + "/" + r.Request.Operation + "/" + als.About(r.Request)
}

// finishes records what a run hasn't finished, and removes what it has: the same command, or if it
// was about the whole cluster, all of its operation. Imports from several archives may be unfinished:
// each archive may still be needed.
func finishes(tx store.Tx, r *Run) error {
	own, source := unfinishedKey(r), ""
	same := own
	if r.Effect == als.Destroy && len(r.Request.Args) > 0 {
		source = cmp.Or(r.readAt(r.Request.Args[0]), r.Request.Args[0])
		same += "/" + source
	}
	switch {
	case r.Unfinished():
		return unfinished.Put(tx, same, r.ID)
	case r.State != Succeeded:
		return nil
	}
	finished, err := enough(tx, r, source)
	return errors.Join(err, unfinished.DeleteFunc(tx, store.Range{Prefix: own}, 0, func(key, _ string) bool {
		return key == same || finished(key) && (key == own || als.About(r.Request) == "" || strings.HasPrefix(key, own+"/"))
	}))
}

// enough returns whether a run has brought all that an unfinished one, of this key, was to bring. An
// import has if it was from an old core, or from an archive that is on record as a whole one with
// nothing left out, or with the same left out as in the other's.
func enough(tx store.Tx, r *Run, source string) (func(key string) bool, error) {
	op, _ := als.Operations.Find(r.Request.Operation)
	if !op.AnyCluster || op.Scratch || source == "" {
		return func(string) bool { return true }, nil
	}
	contents := map[string]string{} // by ID and SHA-256
	known := false
	err := archives.Scan(tx, store.Range{}, func(_ string, b Backup) bool {
		known = known || b.Run == source
		if b.Verdict == "verified" && (b.Whole() || op.Restores != "" && b.Operation == op.Restores) {
			contents[b.Run], contents[b.SHA256] = b.Contents, b.Contents
		}
		return true
	})
	return func(key string) bool {
		left, ok := contents[source]
		return ok && (left == "" || left == contents[path.Base(key)]) || !known && op.OldCore(r.Request) != ""
	}, err
}

// Unfinished reports whether a run may have left its cluster half changed. The outcome of a lost
// run is unknown instead. Nobody needs to hear of what somebody has acknowledged.
func (r Run) Unfinished() bool {
	return r.State.Final() && r.State != Succeeded && r.State != Lost && r.Settled == nil && !r.Request.Dry &&
		slices.ContainsFunc(r.Steps, func(s StepRecord) bool { return s.Begun && s.Step.Halves(r.Request.Operation, r.Effect) })
}

// Unfinished returns the runs that may have left a cluster half changed, if the same wasn't done
// since: the strongest effect first.
func Unfinished(tx store.Tx, cluster string, now time.Time) (list []Run, err error) {
	var bad error
	err = unfinished.Scan(tx, store.Range{Prefix: cluster + "/"}, func(_ string, id string) bool {
		r, ok, err := records.Get(tx, id)
		if bad = err; ok && r.Unfinished() && now.Sub(r.Ended) < unfinishedFor {
			list = append(list, r)
		}
		return bad == nil
	})
	effect := func(r Run) int { return slices.Index(als.Effects, r.Plan.Effect) }
	slices.SortStableFunc(list, func(a, b Run) int { return cmp.Compare(effect(b), effect(a)) })
	return list, errors.Join(err, bad)
}
