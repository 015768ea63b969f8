package runs

import (
	"bytes"
	"cmp"
	"errors"
	"slices"
	"strings"
	"time"

	"alsbot/internal/backup"
	"alsbot/internal/backup/archives"
	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/ops/work"
	"alsbot/internal/records/backupstore"
	"alsbot/internal/records/clusterkeys"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/text/ids"
	"alsbot/store"
)

// Backup is the record of one export. A failed export has no path.
type Backup = backups.Archive

var (
	backupRecords = backupstore.Records
	// clusterExports includes every backup that is Whole.
	clusterExports = backupstore.MadeBy("export cluster")
	// durations holds how long the last successful run of an operation took. The key is cluster/operation#scope, or
	// cluster/operation/part#scope for a run on a part of the cluster. Keys of earlier versions have no #scope.
	durations = store.Bucket[time.Duration]{Name: clusterkeys.Durations}
)

func durationKey(req model.Request) string {
	key := req.Cluster + "/" + req.Operation
	if part := work.OfRequest(req).Extent(); part != "" {
		key += "/" + part
	}
	return key
}

// IsIncompleteBackup reports whether a run has made all its backups, and some of them lack data.
func (r Run) IsIncompleteBackup() bool {
	return r.State == Unconfirmed && r.Request.Operation == archives.TakeSources
}

// HasDoneItsWork reports whether what waits for a run may go on, and nothing has to be made up. An incomplete backup counts: it is a
// problem of its own, and would only have the same gap again.
func (r Run) HasDoneItsWork() bool { return r.State == Succeeded || r.IsIncompleteBackup() }

// recordResults stores what later runs need from a finished run: its duration, and the archives that it made or found changed.
func recordResults(tx store.Tx, r *Run) error {
	took := r.workedUntil().Sub(r.Started) // This is negative if the clock was set back.
	succeeded := r.HasDoneItsWork() && r.Plan != nil && r.Verdict != nil
	didWork := succeeded && !r.Verdict.Idle && len(r.Steps) > 0 && r.Effect != model.Read
	if didWork && took > 0 {
		if err := durations.Put(tx, durationKey(r.Request)+"#"+r.Plan.Scope(), took); err != nil {
			return err
		}
	}

	var seen, made []Backup
	for _, b := range slices.Concat(r.archives(), r.failedFiles()) {
		b.By = r.backupOwner()
		if !b.Restored.IsZero() && !r.Cluster.IsHosts() {
			b.RestoreTook = took
		}
		// A backup that is already on record has an ID. One that this run has made has none yet.
		if b.Run != "" {
			seen = append(seen, b)
		} else {
			made = append(made, b)
		}
	}

	// Record the readings first, because a new archive may have the path of an archive that was moved.
	err := RecordBackupReadings(tx, r.Request.Cluster, seen, r.Ended)
	for i, b := range made {
		err = errors.Join(err, addBackup(tx, r, b, time.Duration(i)))
	}

	if len(made) > 0 {
		err = errors.Join(err, backupstore.Index(tx, r.Request.Cluster))
	}
	return err
}

// backupOwner returns the value of Backup.By for the backups of a run.
func (r *Run) backupOwner() string {
	if r.By.ID == UnknownAccount {
		return ""
	}
	return string(r.By.Source) + " " + r.By.ID
}

// AddExportBeforeRestore records the export that a restore has made, unless it is on record already.
func AddExportBeforeRestore(tx store.Tx, r *Run, b Backup) error {
	_, isRecorded, err := backupstore.Find(tx, r.Request.Cluster, r.ID)
	if err != nil || isRecorded {
		return err
	}

	b.Run = r.ID
	b.Cluster = r.Request.Cluster
	b.Core = r.Cluster.Core
	b.Former = r.Former
	b.By = r.backupOwner()
	b.Begun = r.Started
	b.At = time.Now().UTC().Round(0)
	if err := backupstore.Add(tx, b); err != nil {
		return err
	}

	return backupstore.Index(tx, b.Cluster)
}

// maxPause is the longest normal pause between two steps, or after the last step. A longer pause means that alsbot was down.
const maxPause = 10 * time.Minute

// workedUntil returns when a run ended. If alsbot was down for long during the run, it returns the end of the last step before the
// outage, which is the true age of what the run has made.
func (r *Run) workedUntil() (last time.Time) {
	for _, s := range r.Steps {
		switch {
		case s.Ended.IsZero():
		case !last.IsZero() && s.Started.Sub(last) > maxPause:
			return last
		default:
			last = s.Ended
		}
	}

	verifying := maxPause
	if r.Plan != nil {
		verifying += r.Plan.Patience
	}

	if !last.IsZero() && r.Ended.Sub(last) > verifying {
		return last
	}
	return r.Ended
}

// RecordBackupReadings updates recorded backups with what was found at a time. A reading belongs to the given cluster unless it
// names another cluster.
func RecordBackupReadings(tx store.Tx, cluster string, found []Backup, at time.Time) error {
	// Index the readings by cluster and ID, because there may be a thousand.
	readings := map[string]map[string][]Backup{}
	for _, news := range found {
		news.SeenAt, news.GoneAt = at, at
		name := cmp.Or(news.Cluster, cluster)
		if readings[name] == nil {
			readings[name] = map[string][]Backup{}
		}
		readings[name][news.Run] = append(readings[name][news.Run], news)
	}

	for name, all := range readings {
		if err := UpdateBackups(tx, name, func(b Backup) (Backup, bool) {
			news := all[b.Run]
			for _, one := range news {
				b = b.With(one)
			}
			return b, len(news) > 0
		}); err != nil {
			return err
		}
	}

	return nil
}

// NewBackups returns the IDs of the verified backups that a run has made.
func NewBackups(r *Run) (ids []string) {
	for _, b := range BackupsMadeBy(r) {
		if b.Verdict == backups.Verified {
			ids = append(ids, b.Run)
		}
	}
	return ids
}

// BackupsMadeBy returns the backups that a run has made or tried, each with its ID and the time of its end.
func BackupsMadeBy(r *Run) (made []Backup) {
	for _, b := range r.archives() {
		if b.Run == "" { // One that has an ID was only checked by the run.
			b.Run, b.At = idOf(r, b), r.workedUntil()
			made = append(made, b)
		}
	}
	return made
}

// idOf returns the ID of a backup that a run has made. An archive has the run's ID, and each file gets an ID derived from it.
func idOf(r *Run, b Backup) string {
	if b.File == "" {
		return r.ID
	}
	return ids.OfFile(r.ID, b.Node, cmp.Or(b.Path, "/"+b.File))
}

// addBackup records a new archive or file, and marks an earlier backup at the same path as replaced. If the earlier backup was
// already missing or altered and somebody else made it, it stays on record in that state. after is added to the time, so that each
// backup of one run has its own key.
func addBackup(tx store.Tx, r *Run, b Backup, after time.Duration) error {
	if b.IsBeforeRestore() {
		return AddExportBeforeRestore(tx, r, b)
	}

	b.Run = idOf(r, b)
	b.Operation = r.Request.Operation
	b.Cluster = r.Request.Cluster
	b.Contents = archives.Contents(r.Request)
	b.Core = r.Cluster.Core
	b.Former = r.Former
	b.Begun = r.Started
	b.At = r.workedUntil().Add(after)
	b.Scheduled = r.By.Source == FromSchedule
	if b.File != "" {
		b.Of = r.ID
		b.Contents = strings.Join(r.Request.Args, " ")
	}
	if b.Path != "" && b.File == "" { // The path of a file has its run's ID, so it replaces none.
		gone := Backup{Gone: "replaced by that of run " + r.ID, GoneAt: r.Ended}
		if err := UpdateBackups(tx, b.Cluster, func(old Backup) (Backup, bool) {
			samePlace := old.Path == b.Path && old.Node == b.Node && old.Gone == ""
			missingOrAltered := old.Seen == backups.Missing || old.Seen == backups.Altered
			if samePlace && missingOrAltered && old.By != b.By {
				old.Path = backup.AsideName(b.Path, r.ID) // If the old archive still exists, it has this name now.
				return old, true
			}
			return old.With(gone), samePlace
		}); err != nil {
			return err
		}
	}
	return backupstore.Add(tx, b)
}

// UpdateBackups rewrites those of a cluster's backups for which fn returns
// true.
func UpdateBackups(tx store.Tx, cluster string, fn func(Backup) (Backup, bool)) error {
	changed := map[string]Backup{}
	if err := backupRecords.Scan(tx, store.Range{Prefix: cluster + "/"}, func(key string, b Backup) bool {
		if b, ok := fn(b); ok {
			changed[key] = withoutNeedlessLayout(b)
		}
		return true
	}); err != nil {
		return err
	}

	for key, b := range changed {
		if err := backupRecords.Put(tx, key, b); err != nil {
			return err
		}
	}

	if len(changed) == 0 {
		return nil
	}
	return backupstore.Index(tx, cluster)
}

// withoutNeedlessLayout shortens the record of an archive that is gone everywhere. Records outlast their files by months.
func withoutNeedlessLayout(b Backup) Backup {
	if b.Source != nil && b.Gone != "" && len(b.Copies) == 0 && !archives.HasSnapshot(b) {
		part := *b.Source
		part.Layout = source.Layout{}
		b.Source = &part
	}
	return b
}

// Backups returns all backups of a cluster, oldest first.
func Backups(tx store.Tx, cluster string) (list []Backup, err error) {
	return chosenBackups(tx, cluster, backupstore.All)
}

// BackupsWithCopies is Backups without those that have no copy.
func BackupsWithCopies(tx store.Tx, cluster string) ([]Backup, error) {
	return chosenBackups(tx, cluster, backupstore.WithCopies)
}

func chosenBackups(tx store.Tx, cluster string, filter backupstore.Filter) (list []Backup, err error) {
	err = backupstore.Scan(tx, store.Range{Prefix: cluster + "/"}, filter, func(_ string, b Backup) bool {
		list = append(list, b)
		return true
	})

	if len(list) == 0 { // heldBackups reads the open and the unfinished runs of all clusters.
		return nil, err
	}

	held, bad := heldBackups(tx)
	for i, b := range list {
		list[i].Held = isAmong(b, held)
	}

	return list, errors.Join(err, bad)
}

// IsBackupHeld reports whether a run needs a backup now, so that retention must keep it.
func IsBackupHeld(tx store.Tx, b Backup) (bool, error) {
	held, err := heldBackups(tx)
	return isAmong(b, held), err
}

func isAmong(b Backup, held map[string]bool) bool {
	return held[b.Run] || held[b.Of] || held[b.SHA256] || held[b.Path]
}

// checksumAt returns the SHA-256 that the run's plan found for the archive at a path, or "". The checksum identifies the archive
// even if another file takes its path later.
func (r Run) checksumAt(word string) string {
	if r.Plan == nil || !strings.HasPrefix(word, "/") {
		return ""
	}
	i := slices.IndexFunc(r.Plan.Facts, func(f model.Fact) bool { return f.Key == "sha256" })
	if i < 0 {
		return ""
	}
	return r.Plan.Facts[i].Value
}

// heldBackups returns the IDs, checksums and paths of the backups that retention must keep. These are the arguments of every change
// that is open, or lost and not acknowledged. Reads hold nothing. The last run that replaced a cluster's data holds its source, in
// case it has to be repeated. It holds its own export and the last good backup before it, in case it has to be undone. An unfinished
// run of that kind holds them until the same command succeeds or somebody acknowledges it.
func heldBackups(tx store.Tx) (map[string]bool, error) {
	held := map[string]bool{}
	hold := func(r Run) error {
		// A run with After was started by alsbot itself as the follow-up of another run, and holds nothing.
		if r.Effect != model.Read && r.After == "" {
			for _, word := range r.Request.Args {
				held[cmp.Or(r.checksumAt(word), word)] = true
			}
		}
		return nil
	}
	var bad error
	open, err := Active(tx)
	err = errors.Join(err, queue.Scan(tx, store.Range{}, func(_, id string) bool { open = append(open, id); return true }))
	for _, id := range open {
		// A run without arguments holds nothing, and isn't decoded.
		if raw, err := tx.Get(records.Name, id); err != nil || bytes.Contains(raw, []byte(`"args":`)) {
			r, _, err := records.Get(tx, id)
			bad = errors.Join(bad, err, hold(r), holdSearched(tx, r, held))
		}
	}
	// A run that replaced data holds its source, its own export, and the last good backup before its start.
	holdReplaced := func(r Run) error {
		if r.Plan != nil && backup.ExportsFirst(*r.Plan) {
			held[r.ID] = true
		}

		cluster := r.Request.Cluster + "/"
		before := store.Range{Prefix: cluster, From: cluster + TimeKey(r.Started), Reverse: true}
		return errors.Join(hold(r), backupstore.Scan(tx, before, clusterExports, func(_ string, b Backup) bool {
			good := b.Whole() && b.Good()
			if good {
				held[b.Run] = true
			}
			return !good
		}))
	}
	changedErr := changed.Scan(tx, store.Range{}, func(key, id string) bool {
		if strings.HasSuffix(key, replacedData) {
			r, _, err := records.Get(tx, id)
			bad = errors.Join(bad, err, holdReplaced(r))
		}
		return true
	})
	unfinishedErr := machinestore.ClusterItems.Scan(tx, store.Range{}, func(_ string, items []machine.ClusterItem) bool {
		for _, item := range items {
			r, _, err := records.Get(tx, item.Run)
			bad = errors.Join(bad, err)
			if r.Effect == model.Destroy && r.Unfinished() {
				bad = errors.Join(bad, holdReplaced(r))
			}
		}
		return true
	})
	return held, errors.Join(err, bad, changedErr, unfinishedErr)
}

// BackupsElsewhere returns the backups with these IDs that don't belong to the given cluster.
func BackupsElsewhere(tx store.Tx, cluster string, ids []string) ([]Backup, error) {
	return backupsOf(tx, func(b Backup) bool { return b.Cluster != cluster && slices.Contains(ids, b.Run) })
}

// BackupsOf returns the records of the archive with this checksum, from all clusters.
func BackupsOf(tx store.Tx, sha256 string) ([]Backup, error) {
	// File is set for the files of hooks and procedures, which are no archives.
	return backupsOf(tx, func(b Backup) bool { return b.SHA256 == sha256 && b.File == "" })
}

func backupsOf(tx store.Tx, wanted func(Backup) bool) (list []Backup, err error) {
	err = backupRecords.Scan(tx, store.Range{}, func(_ string, b Backup) bool {
		b.Members = nil
		if wanted(b) {
			list = append(list, b)
		}
		return true
	})
	return list, err
}

// LastBackup returns the newest backup of the whole cluster that was verified
// and has not been found damaged since.
func LastBackup(tx store.Tx, cluster string) (last Backup, ok bool, err error) {
	found, err := lastBackup(tx, cluster)
	if found != nil {
		last = *found
	}
	return last, found != nil, err
}

func lastBackup(tx store.Tx, cluster string) (*Backup, error) {
	core, bad := Core(tx, cluster)
	found, err := newest(tx, cluster, core, Backup.Good)
	return found, errors.Join(err, bad)
}

// newest returns the newest wanted backup of a whole cluster, or nil. It ignores a backup that a wrong clock has dated in the
// future, which would never become too old. If core is given, it also ignores the backups of other cores.
func newest(tx store.Tx, cluster string, core []string, wanted func(Backup) bool) (found *Backup, err error) {
	now := time.Now().Add(time.Minute)
	err = backupstore.Scan(tx, backupstore.NewestFirst(cluster), clusterExports, func(_ string, b Backup) bool {
		if b.Whole() && b.At.Before(now) && SameCore(b.Core, core) && wanted(b) {
			found = &b
		}
		return found == nil
	})
	return found, err
}

// ForgetBackups removes the records of archives that were gone before limit, and of exports that failed before limit. One call
// removes no more than most.
func ForgetBackups(tx store.Tx, limit time.Time, most int) error {
	var old []string
	// A backup is made before it is gone, unless a wrong clock has dated it in the future.
	err := backupstore.Scan(tx, store.Range{}, backupstore.Outside(limit, time.Now()), func(key string, b Backup) bool {
		if b.Gone != "" && len(b.Copies) == 0 && !archives.HasSnapshot(b) && b.GoneAt.Before(limit) || b.Path == "" && b.At.Before(limit) {
			old = append(old, key)
		}
		return most == 0 || len(old) < most
	})

	clusters := map[string]bool{}
	for _, key := range old {
		clusters[backupstore.ClusterOf(key)] = true
		err = errors.Join(err, backupRecords.Delete(tx, key))
	}

	for cluster := range clusters {
		err = errors.Join(err, backupstore.Index(tx, cluster))
	}

	return err
}
