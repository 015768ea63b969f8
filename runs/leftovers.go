package runs

import (
	"cmp"
	"errors"
	"path"
	"slices"
	"strings"
	"time"

	"alsbot/als"
	"alsbot/internal/model"
	"alsbot/store"
)

// unfinished holds the ID of the last run that may have left a partial change. The key is cluster/operation/target, followed by
// /source for a run that replaces data.
var unfinished = store.Bucket[string]{Name: "runs.unfinished"}

// unfinishedFor is how long an unfinished change is reported if nobody acknowledges it.
const unfinishedFor = 7 * 24 * time.Hour

// recordLeftovers records what a finished run leaves on its cluster: a partial change, and roles with old code. A run that found
// nothing to do counts as a success.
func recordLeftovers(tx store.Tx, r *Run) error {
	if r.Effect == model.Read || r.Request.Dry {
		return nil
	}
	return errors.Join(updateUnfinished(tx, r), recordRoles(tx, r))
}

func unfinishedKey(r *Run) string {
	return r.Request.Cluster + "/" + r.Request.Operation + "/" + als.About(r.Request)
}

// updateUnfinished records a run that left a partial change. After a success, it removes the entry of the same command, or all
// entries of the operation if the run covered the whole cluster. Each source of data has its own entry, because each archive may
// still be needed.
func updateUnfinished(tx store.Tx, r *Run) error {
	targetKey := unfinishedKey(r)
	commandKey := targetKey
	source := ""
	if r.Effect == model.Destroy && len(r.Request.Args) > 0 {
		source = cmp.Or(r.checksumAt(r.Request.Args[0]), r.Request.Args[0])
		commandKey += "/" + source
	}
	switch {
	case r.Unfinished():
		return unfinished.Put(tx, commandKey, r.ID)
	case r.State != Succeeded:
		return nil
	}
	superseded, err := supersedes(tx, r, source)
	wholeCluster := als.About(r.Request) == ""
	const noLimit = 0
	return errors.Join(err, unfinished.DeleteFunc(tx, store.Range{Prefix: targetKey}, noLimit, func(key, _ string) bool {
		sameTarget := key == targetKey || strings.HasPrefix(key, targetKey+"/")
		return key == commandKey || superseded(key) && (sameTarget || wholeCluster)
	}))
}

// supersedes returns a function that reports whether the successful run r makes up for the unfinished run with a given key. A
// restore does so if its source is an old core, or a verified and complete backup. That backup may exclude nothing, or the same
// parts as the unfinished run's backup.
func supersedes(tx store.Tx, r *Run, source string) (func(key string) bool, error) {
	op, _ := als.Operations.Find(r.Request.Operation)
	// The source matters only for a restore, which may take any cluster's archive, and not for a rehearsal on a scratch cluster. Any
	// other success makes up for every unfinished run.
	if !op.AnyCluster || op.Scratch || source == "" {
		return func(string) bool { return true }, nil
	}
	contents := map[string]string{} // Each backup is entered by its ID and by its SHA-256.
	known := false
	err := backupRecords.Scan(tx, store.Range{}, func(_ string, b Backup) bool {
		known = known || b.Run == source
		// Restores names an export whose archives are complete for this operation, although they don't cover the cluster.
		if b.Verdict == "verified" && (b.Whole() || op.Restores != "" && b.Operation == op.Restores) {
			contents[b.Run] = b.Contents
			contents[b.SHA256] = b.Contents
		}
		return true
	})
	return func(key string) bool {
		excluded, verified := contents[source]
		if verified && (excluded == "" || excluded == contents[path.Base(key)]) {
			return true
		}
		return !known && op.OldCore(r.Request) != ""
	}, err
}

// Unfinished reports whether a run may have left a partial change on its cluster. It is false for a lost run, whose outcome is
// unknown, and for a run that somebody has acknowledged.
func (r Run) Unfinished() bool {
	// Halves is true for a step that may leave the cluster half changed if it is interrupted.
	return r.State.Final() && r.State != Succeeded && r.State != Lost && r.Settled == nil && !r.Request.Dry &&
		slices.ContainsFunc(r.Steps, func(s StepRecord) bool { return s.Begun && s.Step.Halves(r.Request.Operation, r.Effect) })
}

// Unfinished returns the runs that may have left a partial change on a cluster and haven't been repeated successfully. The run with
// the strongest effect comes first.
func Unfinished(tx store.Tx, cluster string, now time.Time) (list []Run, err error) {
	var bad error
	err = unfinished.Scan(tx, store.Range{Prefix: cluster + "/"}, func(_ string, id string) bool {
		r, ok, err := records.Get(tx, id)
		bad = err
		if ok && r.Unfinished() && now.Sub(r.Ended) < unfinishedFor {
			list = append(list, r)
		}
		return bad == nil
	})
	effect := func(r Run) int { return slices.Index(model.Effects, r.Plan.Effect) }
	slices.SortStableFunc(list, func(a, b Run) int { return cmp.Compare(effect(b), effect(a)) })
	return list, errors.Join(err, bad)
}
