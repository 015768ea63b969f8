package runs

import (
	"bytes"
	"cmp"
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
func RenameAll(tx store.Tx, present map[string]string) (formerNames []string, err error) {
	names := newNames{} // names contains only the clusters that had records.
	for _, bucket := range clusterkeys.Buckets() {
		moved, err := moveKeys(tx, bucket, present)
		if err != nil {
			return nil, err
		}
		for _, from := range moved {
			names[from] = present[from]
		}
	}
	if len(names) == 0 {
		return nil, nil
	}

	if err := renameMessages(tx, names); err != nil {
		return nil, err
	}
	if err := renameSchedules(tx, names); err != nil {
		return nil, err
	}
	if err := renameRuns(tx, names); err != nil {
		return nil, err
	}

	formerNames = slices.Sorted(maps.Keys(names))
	for _, from := range formerNames {
		to := names[from]
		if err := renameBackups(tx, from, to); err != nil {
			return nil, err
		}

		entry := auditlog.Entry{By: System, Action: auditlog.ActionRenamed, Cluster: to, Detail: names.describe(from)}
		if err := auditlog.Note(tx, entry); err != nil {
			return nil, err
		}
	}

	return formerNames, nil
}

// renameMessages gives the unsent rows of the outbox and the unsent notifications the present names of their clusters.
func renameMessages(tx store.Tx, names newNames) error {
	for _, bucket := range []string{outbox.Name, notifications.Name} {
		put := func(key string, renamed []byte) error { return tx.Put(bucket, key, renamed) }
		if err := eachRewritten(tx, bucket, names.inJSON, put); err != nil {
			return err
		}
	}
	return nil
}

// renameRuns gives every run that names a renamed cluster the present name, and records each change in the audit log.
func renameRuns(tx store.Tx, names newNames) error {
	return eachRewritten(tx, records.Name, names.inJSON, func(id string, renamed []byte) error {
		r, err := getExisting(tx, id)
		if err != nil {
			return err
		}
		return revise(tx, r, System, func(tx store.Tx) error { return renameRun(tx, id, r.Request.Cluster, names, renamed) })
	})
}

// newNames maps the former names of clusters to their present names.
type newNames map[string]string

var (
	// These are the only JSON fields that name a cluster. The patterns can't match inside a text, where JSON escapes the quotes.
	clusterField = regexp.MustCompile(`"cluster":(\{"name":)?"[^"]+"`)
	offersField  = regexp.MustCompile(`"offers":\[("(\\.|[^"\\])*",?)*\]`)
	clusterWord  = regexp.MustCompile(` @[a-z0-9._-]+`)
)

// inJSON returns a JSON record with the present names of clusters. That includes the commands behind a run's buttons, which would
// otherwise reach the cluster that took a former name.
func (n newNames) inJSON(raw []byte) []byte {
	raw = clusterField.ReplaceAllFunc(raw, n.inField)

	renameWord := func(word []byte) []byte { return []byte(n.inCommand(string(word))) }
	return offersField.ReplaceAllFunc(raw, func(offers []byte) []byte {
		return clusterWord.ReplaceAllFunc(offers, renameWord)
	})
}

// inField returns a match of clusterField, such as `"cluster":"old"`, with the present name of the cluster.
func (n newNames) inField(field []byte) []byte {
	nameEnd := len(field) - 1 // The field ends with the name in quotes.
	nameStart := bytes.LastIndexByte(field[:nameEnd], '"') + 1

	to, isRenamed := n[string(field[nameStart:nameEnd])]
	if !isRenamed {
		return field
	}
	return []byte(string(field[:nameStart]) + to + `"`)
}

// inCommand replaces the cluster at the end of a command, such as "status @old", by its present name.
func (n newNames) inCommand(command string) string {
	for from, to := range n {
		if words, ok := strings.CutSuffix(command, " @"+from); ok {
			return words + " @" + to
		}
	}
	return command
}

// describe returns the audit detail for a changed record of a cluster. If that cluster wasn't renamed, the record only refers to
// renamed clusters, and the detail lists all renames.
func (n newNames) describe(cluster string) string {
	var sentences []string
	for _, from := range slices.Sorted(maps.Keys(n)) {
		if from == cluster || n[cluster] == "" {
			sentences = append(sentences, "@"+from+" is now @"+n[from])
		}
	}
	return strings.Join(sentences, ", ")
}

// moveKeys moves the records of renamed clusters in one bucket to keys with the present names, and returns the former names that had
// records. present maps each former name to the present name. All old keys are deleted before any new key is written, so one
// cluster may take the name that another gives up. A record that already exists under the new key is newer, and is kept.
func moveKeys(tx store.Tx, bucket string, present map[string]string) (formerNames []string, err error) {
	var oldKeys []string
	valueByNewKey := map[string][]byte{}
	for from, to := range present {
		hasRecords := false
		if err := tx.Scan(bucket, from, "", false, func(key string, value []byte) bool {
			if rest := key[len(from):]; followsClusterName(rest) {
				hasRecords = true
				oldKeys = append(oldKeys, key)
				valueByNewKey[to+rest] = value
			}
			return true
		}); err != nil {
			return nil, err
		}

		if hasRecords {
			formerNames = append(formerNames, from)
		}
	}

	for _, key := range oldKeys {
		if err := tx.Delete(bucket, key); err != nil {
			return nil, err
		}
	}

	for key, value := range valueByNewKey {
		newer, err := tx.Get(bucket, key)
		if err != nil {
			return nil, err
		}
		if newer != nil {
			continue
		}
		if err := tx.Put(bucket, key, value); err != nil {
			return nil, err
		}
	}

	return formerNames, nil
}

// followsClusterName reports whether the rest of a key can follow a whole name of a cluster. It is false if the key belongs to
// another cluster with a longer name, such as "web2" for "web".
func followsClusterName(rest string) bool {
	return rest == "" || strings.HasPrefix(rest, "/") || strings.HasPrefix(rest, ownQueueSuffix+"/")
}

// renameBackups sets the present name of their cluster in the records of backups whose keys were already moved to that name.
func renameBackups(tx store.Tx, from, to string) error {
	return UpdateBackups(tx, to, func(b Backup) (Backup, bool) {
		if b.Cluster != from {
			return b, false
		}

		b.Cluster = to
		b.Former = cmp.Or(b.Former, from) // The archive's file name still contains the former name.
		return b, true
	})
}

// eachRewritten applies rewrite to each value of a bucket, and calls fn with each result that differs from the stored value.
func eachRewritten(tx store.Tx, bucket string, rewrite func([]byte) []byte, fn func(key string, rewritten []byte) error) error {
	var keys []string
	if err := tx.Scan(bucket, "", "", false, func(key string, value []byte) bool {
		if !bytes.Equal(rewrite(value), value) {
			keys = append(keys, key)
		}
		return true
	}); err != nil {
		return err
	}

	// There may be thousands of values, so only one is held in memory at a time.
	for _, key := range keys {
		value, err := tx.Get(bucket, key)
		if err != nil {
			return err
		}
		if err := fn(key, rewrite(value)); err != nil {
			return err
		}
	}

	return nil
}

// renameRun writes a run and its approval with the present names of clusters. from is the run's cluster before the renaming, and
// renamed is the run's stored record with the present names in its fields.
func renameRun(tx store.Tx, id, from string, names newNames, renamed []byte) error {
	approval, err := tx.Get(approvals.Name, id)
	if err != nil {
		return err
	}
	if approval != nil {
		if err := tx.Put(approvals.Name, id, names.inJSON(approval)); err != nil {
			return err
		}
	}

	if err := tx.Put(records.Name, id, renamed); err != nil {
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
	if err := records.Put(tx, id, r); err != nil {
		return err
	}
	return Record(tx, System, auditlog.ActionRenamed, id, names.describe(from))
}

// renameSchedules updates the cluster's name in the stored commands of schedules. A schedule whose command differs from the
// config's would lose its history.
func renameSchedules(tx store.Tx, names newNames) error {
	var renamed []Schedule
	if err := Schedules.Scan(tx, store.Range{}, func(_ string, s Schedule) bool {
		if command := names.inCommand(s.Command); command != s.Command {
			s.Command = command
			renamed = append(renamed, s)
		}
		return true
	}); err != nil {
		return err
	}

	for _, s := range renamed {
		if err := Schedules.Put(tx, s.Name, s); err != nil {
			return err
		}
	}

	return nil
}
