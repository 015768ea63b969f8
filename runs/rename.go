package runs

import (
	"bytes"
	"cmp"
	"errors"
	"strings"

	"alsbot/store"
)

// keyedByCluster lists the buckets whose keys begin with a cluster's name, those of other packages
// too. A slash, or besideIt, follows the name, or nothing.
var keyedByCluster = []string{
	byCluster.Name, queue.Name, changed.Name, archives.Name, durations.Name, cores.Name, oldCode.Name, unfinished.Name, "watches",
	"daily.met", "daily.history", "looks", "maintenance.off", "freezes", "unreviewed",
}

// Rename moves everything on record of a cluster from its former name to the present one, and
// reports whether there was anything. What is already there under the present name is newer, and
// stays. IDs stay too, and so does what a run has sent to nodes. The audit log keeps
// its entries, and gets one for each record that now reads differently.
func Rename(tx store.Tx, from, to string) (found bool, err error) {
	old, err := OldCode(tx, from)
	if len(old) > 0 && err == nil { // a restart since then shows in kato's history
		newer, bad := OldCode(tx, to)
		err = errors.Join(bad, oldCode.Put(tx, to, append(old, newer...)))
	}
	for _, bucket := range keyedByCluster {
		moved, bad := moveKeys(tx, bucket, from, to)
		found, err = found || moved, errors.Join(err, bad)
	}
	if !found || err != nil {
		return false, err
	}
	// Values name a cluster in fields of this name only. In a text, JSON escapes the quotes.
	fields := func(raw []byte) []byte {
		raw = bytes.ReplaceAll(raw, []byte(`"cluster":"`+from+`"`), []byte(`"cluster":"`+to+`"`))
		return bytes.ReplaceAll(raw, []byte(`"cluster":{"name":"`+from+`"`), []byte(`"cluster":{"name":"`+to+`"`))
	}
	err = UpdateBackups(tx, to, func(b Backup) (Backup, bool) {
		old := b.Cluster == from
		if old {
			b.Cluster, b.Former = to, cmp.Or(b.Former, from) // which the archive's name has in it
		}
		return b, old
	})
	for _, bucket := range []string{"looks", outbox.Name, notifications.Name} {
		err = errors.Join(err, eachNaming(tx, bucket, fields, func(key string, now []byte) error { return tx.Put(bucket, key, now) }))
	}
	err = errors.Join(err, eachNaming(tx, records.Name, fields, func(id string, now []byte) error {
		r, err := must(tx, id)
		if err != nil {
			return err
		}
		return revise(tx, r, System, func(tx store.Tx) error { return renameRun(tx, id, from, to, now, fields) })
	}))
	return true, errors.Join(err, renameSchedules(tx, from, to), Note(tx, Entry{By: System, Action: actionRenamed, Cluster: to, Detail: renaming(from, to)}))
}

func renaming(from, to string) string { return "@" + from + " is now @" + to }

// moveKeys gives the keys of a cluster its present name.
func moveKeys(tx store.Tx, bucket, from, to string) (found bool, err error) {
	rows := map[string][]byte{}
	err = tx.Scan(bucket, from, "", false, func(key string, value []byte) bool {
		if rest := key[len(from):]; rest == "" || rest[0] == '/' || strings.HasPrefix(rest, besideIt+"/") {
			rows[rest] = value
		}
		return true
	})
	for rest, value := range rows {
		newer, bad := tx.Get(bucket, to+rest)
		if newer == nil && bad == nil {
			bad = tx.Put(bucket, to+rest, value)
		}
		err = errors.Join(err, bad, tx.Delete(bucket, from+rest))
	}
	return len(rows) > 0, err
}

// eachNaming calls fn for each value that fields changes, with what it becomes.
func eachNaming(tx store.Tx, bucket string, fields func([]byte) []byte, fn func(key string, now []byte) error) error {
	var keys []string
	err := tx.Scan(bucket, "", "", false, func(key string, value []byte) bool {
		if !bytes.Equal(fields(value), value) {
			keys = append(keys, key)
		}
		return true
	})
	for _, key := range keys { // one at a time: there may be thousands
		value, bad := tx.Get(bucket, key)
		err = errors.Join(err, bad, fn(key, fields(value)))
	}
	return err
}

// renameRun writes a run with the present name of its cluster, and its approval.
func renameRun(tx store.Tx, id, from, to string, now []byte, fields func([]byte) []byte) error {
	approval, err := tx.Get(approvals.Name, id)
	if approval != nil {
		err = tx.Put(approvals.Name, id, fields(approval))
	}
	if err = errors.Join(err, tx.Put(records.Name, id, now)); err != nil {
		return err
	}
	r, err := must(tx, id)
	if err != nil {
		return err
	}
	if command, ok := strings.CutSuffix(r.Text, " @"+from); ok {
		r.Text = command + " @" + to
	}
	if r.State == Running {
		r.Former = cmp.Or(r.Former, from)
	}
	return errors.Join(records.Put(tx, id, r), Record(tx, System, actionRenamed, id, renaming(from, to)))
}

// renameSchedules keeps a schedule's history: with another command, it would begin anew.
func renameSchedules(tx store.Tx, from, to string) error {
	var of []Schedule
	err := Schedules.Scan(tx, store.Range{}, func(_ string, s Schedule) bool {
		if command, ok := strings.CutSuffix(s.Command, " @"+from); ok {
			s.Command = command + " @" + to
			of = append(of, s)
		}
		return true
	})
	for _, s := range of {
		err = errors.Join(err, Schedules.Put(tx, s.Name, s))
	}
	return err
}
