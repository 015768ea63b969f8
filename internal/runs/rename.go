package runs

import (
	"bytes"
	"cmp"
	"errors"
	"maps"
	"regexp"
	"slices"
	"strings"

	"alsbot/internal/records/clusterkeys"
	"alsbot/internal/runs/auditlog"
	"alsbot/store"
)

// RenameAll moves all records of clusters to new names. present maps each former name to the present name. All clusters move at
// once, so one cluster may take the name that another gives up. A record that already exists under the present name is newer, and
// is kept. IDs and the commands that were sent to nodes don't change. The audit log keeps its entries, and gets a new entry for
// each changed record. RenameAll returns the former names that had records.
func RenameAll(tx store.Tx, present map[string]string) (found []string, err error) {
	names := newNames{}
	for _, bucket := range clusterkeys.Buckets() {
		moved, bad := moveKeys(tx, bucket, present)
		for _, from := range moved {
			names[from] = present[from]
		}
		err = errors.Join(err, bad)
	}

	if len(names) == 0 || err != nil {
		return nil, err
	}

	for _, bucket := range []string{outbox.Name, notifications.Name} {
		err = errors.Join(err, eachNaming(tx, bucket, names.inJSON, func(key string, now []byte) error { return tx.Put(bucket, key, now) }))
	}

	err = errors.Join(err, renameSchedules(tx, names), eachNaming(tx, records.Name, names.inJSON, func(id string, now []byte) error {
		r, err := getExisting(tx, id)
		if err != nil {
			return err
		}
		return revise(tx, r, System, func(tx store.Tx) error { return renameRun(tx, id, r.Request.Cluster, names, now) })
	}))

	found = slices.Sorted(maps.Keys(names))
	for _, from := range found {
		to := names[from]
		entry := auditlog.Entry{By: System, Action: auditlog.ActionRenamed, Cluster: to, Detail: names.say(from)}
		err = errors.Join(err, renameBackups(tx, from, to), auditlog.Note(tx, entry))
	}

	return found, err
}

// newNames holds the present names of clusters by their former ones.
type newNames map[string]string

var (
	// These are the only JSON fields that name a cluster. The patterns can't match inside a text, where JSON escapes the quotes.
	clusterField = regexp.MustCompile(`"cluster":(\{"name":)?"[^"]+"`)
	offersField  = regexp.MustCompile(`"offers":\[("(\\.|[^"\\])*",?)*\]`)
	clusterWord  = regexp.MustCompile(` @[a-z0-9._-]+`)
)

// inJSON returns a record with the present names. That includes the commands behind a run's buttons,
// which would otherwise reach the cluster that has taken a former name.
func (n newNames) inJSON(raw []byte) []byte {
	raw = clusterField.ReplaceAllFunc(raw, func(field []byte) []byte {
		name := bytes.LastIndexByte(field[:len(field)-1], '"') + 1
		if to, ok := n[string(field[name:len(field)-1])]; ok {
			return []byte(string(field[:name]) + to + `"`)
		}
		return field
	})
	return offersField.ReplaceAllFunc(raw, func(offers []byte) []byte {
		return clusterWord.ReplaceAllFunc(offers, func(word []byte) []byte { return []byte(n.inCommand(string(word))) })
	})
}

// inCommand returns a command with the present name of the cluster at its end.
func (n newNames) inCommand(command string) string {
	for from, to := range n {
		if words, ok := strings.CutSuffix(command, " @"+from); ok {
			return words + " @" + to
		}
	}
	return command
}

// say returns the audit detail for a changed record of a cluster. If that cluster wasn't renamed, the record only refers to renamed
// clusters, and the detail lists all renames.
func (n newNames) say(cluster string) string {
	var all []string
	for _, from := range slices.Sorted(maps.Keys(n)) {
		if from == cluster || n[cluster] == "" {
			all = append(all, "@"+from+" is now @"+n[from])
		}
	}
	return strings.Join(all, ", ")
}

// moveKeys gives the keys of clusters their present names, and returns the former names that had keys.
func moveKeys(tx store.Tx, bucket string, present map[string]string) (found []string, err error) {
	var leave []string
	arrive := map[string][]byte{}
	for from, to := range present {
		before := len(leave)
		err = errors.Join(err, tx.Scan(bucket, from, "", false, func(key string, value []byte) bool {
			if rest := key[len(from):]; rest == "" || rest[0] == '/' || strings.HasPrefix(rest, ownQueueSuffix+"/") {
				leave = append(leave, key)
				arrive[to+rest] = value
			}
			return true
		}))

		if len(leave) > before {
			found = append(found, from)
		}
	}

	for _, key := range leave {
		err = errors.Join(err, tx.Delete(bucket, key))
	}

	for key, value := range arrive {
		newer, bad := tx.Get(bucket, key)
		if newer == nil && bad == nil {
			bad = tx.Put(bucket, key, value)
		}
		err = errors.Join(err, bad)
	}

	return found, err
}

// renameBackups corrects the backups whose keys have moved to a cluster's present name.
func renameBackups(tx store.Tx, from, to string) error {
	return UpdateBackups(tx, to, func(b Backup) (Backup, bool) {
		old := b.Cluster == from
		if old {
			b.Cluster = to
			b.Former = cmp.Or(b.Former, from) // The archive's name keeps the former name.
		}
		return b, old
	})
}

// eachNaming applies rewrite to each value of a bucket, and calls fn with the result if that differs.
func eachNaming(tx store.Tx, bucket string, rewrite func([]byte) []byte, fn func(key string, rewritten []byte) error) error {
	var keys []string
	err := tx.Scan(bucket, "", "", false, func(key string, value []byte) bool {
		if !bytes.Equal(rewrite(value), value) {
			keys = append(keys, key)
		}
		return true
	})

	// There may be thousands of values, so only one is held in memory at a time.
	for _, key := range keys {
		value, bad := tx.Get(bucket, key)
		err = errors.Join(err, bad, fn(key, rewrite(value)))
	}

	return err
}

// renameRun writes a run and its approval with the present name of their cluster.
func renameRun(tx store.Tx, id, from string, names newNames, now []byte) error {
	approval, err := tx.Get(approvals.Name, id)
	if approval != nil {
		err = tx.Put(approvals.Name, id, names.inJSON(approval))
	}

	if err = errors.Join(err, tx.Put(records.Name, id, now)); err != nil {
		return err
	}

	r, err := getExisting(tx, id)
	if err != nil {
		return err
	}

	r.Text = names.inCommand(r.Text)
	if r.State == Running && names[from] != "" {
		r.Former = cmp.Or(r.Former, from)
	}
	return errors.Join(records.Put(tx, id, r), Record(tx, System, auditlog.ActionRenamed, id, names.say(from)))
}

// renameSchedules updates the cluster's name in the stored commands of schedules. A schedule whose command differs from the
// config's would lose its history.
func renameSchedules(tx store.Tx, names newNames) error {
	var renamed []Schedule
	err := Schedules.Scan(tx, store.Range{}, func(_ string, s Schedule) bool {
		if command := names.inCommand(s.Command); command != s.Command {
			s.Command = command
			renamed = append(renamed, s)
		}
		return true
	})

	for _, s := range renamed {
		err = errors.Join(err, Schedules.Put(tx, s.Name, s))
	}

	return err
}
