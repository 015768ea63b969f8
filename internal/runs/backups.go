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
	"alsbot/internal/ops/stacks"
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
	// clusterExports selects the exports of a whole cluster. They include every backup that is Whole.
	clusterExports = backupstore.MadeBy("export cluster")
	// durations holds how long the last successful run of an operation took. The key is cluster/operation#scope, or
	// cluster/operation/part#scope for a run on a part of the cluster. Keys of earlier versions have no #scope.
	durations = store.Bucket[time.Duration]{Name: clusterkeys.Durations}
)

// durationKey returns a request's key in the bucket durations, without the #scope at its end.
func durationKey(req model.Request) string {
	key := req.Cluster + "/" + req.Operation
	if part := work.OfRequest(req).Extent(); part != "" {
		key += "/" + part
	}
	return key
}

// IsIncompleteBackup reports whether a run made all its backups, but some of them lack data.
func (r Run) IsIncompleteBackup() bool {
	return r.State == Unconfirmed && r.Request.Operation == archives.TakeSources
}

// HasDoneItsWork reports whether runs that wait for this run may continue, and no run has to catch up on its work. That is also
// true of an incomplete backup: it is reported as a problem of its own, and a second attempt would lack the same data.
func (r Run) HasDoneItsWork() bool { return r.State == Succeeded || r.IsIncompleteBackup() }

// recordResults stores what later runs need from a finished run: its duration, and the archives that it made or found changed.
func recordResults(tx store.Tx, r *Run) error {
	took := r.workedUntil().Sub(r.Started) // This is negative if the clock was set back.
	if err := recordDuration(tx, r, took); err != nil {
		return err
	}

	var checked, made []Backup
	for _, b := range slices.Concat(r.archives(), r.failedFiles()) {
		b.By = r.backupOwner()
		// Restored is set if the run rehearsed a restore of this backup. On an ALS cluster, that took the whole run.
		if !b.Restored.IsZero() && !r.Cluster.IsHosts() {
			b.RestoreTook = took
		}
		// A backup that is already on record has an ID. A backup that this run made has none yet.
		if b.Run != "" {
			checked = append(checked, b)
		} else {
			made = append(made, b)
		}
	}

	// The checked backups are updated first, because a new archive may have the path of an archive that was moved.
	if err := RecordBackupReadings(tx, r.Request.Cluster, checked, r.Ended); err != nil {
		return err
	}

	for i, b := range made {
		if err := addBackup(tx, r, b, time.Duration(i)); err != nil {
			return err
		}
	}

	if len(made) == 0 {
		return nil
	}
	return backupstore.Index(tx, r.Request.Cluster)
}

// recordDuration stores how long a successful change took, as an estimate for later runs. Reads and runs that had nothing to do
// are ignored.
func recordDuration(tx store.Tx, r *Run, took time.Duration) error {
	succeeded := r.HasDoneItsWork() && r.Plan != nil && r.Verdict != nil
	if !succeeded || took <= 0 {
		return nil
	}

	wasIdle := r.Verdict.Idle || len(r.Steps) == 0
	if wasIdle || r.Effect == model.Read {
		return nil
	}
	// Plans with the same scope change about as much, and so should take about equally long.
	return durations.Put(tx, durationKey(r.Request)+"#"+r.Plan.Scope(), took)
}

// backupOwner returns the value of Backup.By for the backups of a run.
func (r *Run) backupOwner() string {
	if r.By.ID == UnknownAccount {
		return ""
	}
	return string(r.By.Source) + " " + r.By.ID
}

// AddExportBeforeRestore records the export that a restore made before it replaced data, unless the export is on record already.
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
// outage, which is the true age of what the run made.
func (r *Run) workedUntil() (lastEnd time.Time) {
	for _, s := range r.Steps {
		if s.Ended.IsZero() {
			continue
		}
		if !lastEnd.IsZero() && s.Started.Sub(lastEnd) > maxPause {
			return lastEnd
		}
		lastEnd = s.Ended
	}

	// After the last step, the verification may wait for as long as the plan's Patience.
	maxVerification := maxPause
	if r.Plan != nil {
		maxVerification += r.Plan.Patience
	}

	if !lastEnd.IsZero() && r.Ended.Sub(lastEnd) > maxVerification {
		return lastEnd
	}
	return r.Ended
}

// RecordBackupReadings updates recorded backups with what a check found at a time, for example that a file is missing or damaged.
// Each reading is a partial Backup, with the backup's ID in Run and the fields that changed.
// A reading belongs to the given cluster unless it names another cluster.
func RecordBackupReadings(tx store.Tx, cluster string, readings []Backup, at time.Time) error {
	// Index the readings by cluster and ID, because there may be a thousand.
	byCluster := map[string]map[string][]Backup{}
	for _, reading := range readings {
		reading.SeenAt, reading.GoneAt = at, at
		name := cmp.Or(reading.Cluster, cluster)
		if byCluster[name] == nil {
			byCluster[name] = map[string][]Backup{}
		}
		byCluster[name][reading.Run] = append(byCluster[name][reading.Run], reading)
	}

	for name, byID := range byCluster {
		applyReadings := func(b Backup) (Backup, bool) {
			updates := byID[b.Run]
			for _, update := range updates {
				b = b.With(update)
			}
			return b, len(updates) > 0
		}
		if err := UpdateBackups(tx, name, applyReadings); err != nil {
			return err
		}
	}

	return nil
}

// NewBackups returns the IDs of the verified backups that a run made.
func NewBackups(r *Run) (ids []string) {
	for _, b := range BackupsMadeBy(r) {
		if b.Verdict == backups.Verified {
			ids = append(ids, b.Run)
		}
	}
	return ids
}

// BackupsMadeBy returns the backups that a run made or tried to make, each with its ID and the time of its end.
func BackupsMadeBy(r *Run) (made []Backup) {
	for _, b := range r.archives() {
		if b.Run == "" { // A backup that already has an ID was only checked by the run.
			b.Run, b.At = backupID(r, b), r.workedUntil()
			made = append(made, b)
		}
	}
	return made
}

// backupID returns the ID of a backup that a run made. An archive has the run's ID, and each file gets an ID derived from it.
func backupID(r *Run, b Backup) string {
	if b.File == "" {
		return r.ID
	}
	return ids.OfFile(r.ID, b.Node, cmp.Or(b.Path, "/"+b.File))
}

// addBackup records a backup that a run made. That is an archive exported from an ALS cluster or, if b.File is set, a file such as
// a database dump. A new archive replaces any earlier one at the same path. offset is added to the backup's time, so that each backup
// of one run has its own key.
func addBackup(tx store.Tx, r *Run, b Backup, offset time.Duration) error {
	// This is the safety export that a restore makes before it replaces data.
	if b.IsBeforeRestore() {
		return AddExportBeforeRestore(tx, r, b)
	}

	b.Run = backupID(r, b)
	b.Operation = r.Request.Operation
	b.Cluster = r.Request.Cluster
	b.Contents = archives.Contents(r.Request)
	b.Core = r.Cluster.Core
	b.Former = r.Former
	b.Begun = r.Started
	b.At = r.workedUntil().Add(offset)
	b.Scheduled = r.By.Source == FromSchedule
	if b.File != "" {
		b.Of = r.ID
		b.Selective = archives.IsSelective(r.Request)
		b.Contents = strings.Join(r.Request.Args, " ")
	}

	// The backup in the turn of an update is the same as that of `backup --of STACK`.
	if stacks.IsUpdate(r.Request) && b.Source != nil {
		b.Operation = archives.TakeSources
		b.Contents = ""
		b.Selective = true
	}

	// The path of a file contains its run's ID, so only an archive can replace an earlier backup.
	if b.Path != "" && b.File == "" {
		if err := markReplaced(tx, r, b); err != nil {
			return err
		}
	}
	return backupstore.Add(tx, b)
}

// markReplaced marks an earlier backup as gone if a run's new archive has the same node and path. If the earlier backup was already
// missing or altered and somebody else made it, it stays on record in that state, under another path.
func markReplaced(tx store.Tx, r *Run, archive Backup) error {
	gone := Backup{Gone: "replaced by that of run " + r.ID, GoneAt: r.Ended}
	return UpdateBackups(tx, archive.Cluster, func(old Backup) (Backup, bool) {
		// Gone is empty while alsbot knows of no reason why the archive left its node.
		isAtSamePath := old.Path == archive.Path && old.Node == archive.Node && old.Gone == ""
		if !isAtSamePath {
			return old, false
		}

		isMissingOrAltered := old.Seen == backups.Missing || old.Seen == backups.Altered
		if isMissingOrAltered && old.By != archive.By {
			old.Path = backup.AsideName(archive.Path, r.ID) // If the old archive still exists, it has this name now.
			return old, true
		}
		return old.With(gone), true
	})
}

// UpdateBackups calls fn with each backup of a cluster. If fn returns true, the backup that it returns replaces the stored one.
func UpdateBackups(tx store.Tx, cluster string, fn func(Backup) (Backup, bool)) error {
	changed := map[string]Backup{}
	if err := backupRecords.Scan(tx, store.Range{Prefix: cluster + "/"}, func(key string, b Backup) bool {
		if updated, isChanged := fn(b); isChanged {
			changed[key] = withoutNeedlessLayout(updated)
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

// withoutNeedlessLayout drops the description of an archive's contents from its record, once the archive and all its copies are gone.
// That saves space, because records outlast their files by months.
func withoutNeedlessLayout(b Backup) Backup {
	if b.Source != nil && isGoneEverywhere(b) {
		part := *b.Source
		part.Layout = source.Layout{}
		b.Source = &part
	}
	return b
}

// isGoneEverywhere reports whether a backup is gone from its node, and has neither a copy nor a snapshot.
func isGoneEverywhere(b Backup) bool {
	return b.Gone != "" && len(b.Copies) == 0 && !archives.HasSnapshot(b)
}

// Backups returns all backups of a cluster, oldest first.
func Backups(tx store.Tx, cluster string) (list []Backup, err error) {
	return chosenBackups(tx, cluster, backupstore.All)
}

// BackupsWithCopies returns the backups of a cluster that have a copy, oldest first.
func BackupsWithCopies(tx store.Tx, cluster string) ([]Backup, error) {
	return chosenBackups(tx, cluster, backupstore.WithCopies)
}

// MissingBackups returns the backups of a cluster that weren't on their node when alsbot last looked, oldest first.
func MissingBackups(tx store.Tx, cluster string) ([]Backup, error) {
	chosen, err := chosenBackups(tx, cluster, backupstore.Missing())
	return slices.DeleteFunc(chosen, func(b Backup) bool { return b.Seen != backups.Missing }), err
}

// chosenBackups returns the backups of a cluster that pass the filter, oldest first. It sets Held in those that retention must keep
// because a run needs them, such as the source of a running restore.
// A damaged record doesn't hide the backups that were read: they are returned along with the error.
func chosenBackups(tx store.Tx, cluster string, filter backupstore.Filter) (list []Backup, err error) {
	scanErr := backupstore.Scan(tx, store.Range{Prefix: cluster + "/"}, filter, func(_ string, b Backup) bool {
		list = append(list, b)
		return true
	})
	if len(list) == 0 { // Skip heldBackups, which reads the open and the unfinished runs of all clusters.
		return nil, scanErr
	}

	held, heldErr := heldBackups(tx)
	for i, b := range list {
		list[i].Held = held.contains(b)
	}

	return list, errors.Join(scanErr, heldErr)
}

// IsBackupHeld reports whether a run needs a backup now, so that retention must keep it.
func IsBackupHeld(tx store.Tx, b Backup) (bool, error) {
	held, err := heldBackups(tx)
	if err != nil {
		return false, err
	}
	return held.contains(b), nil
}

// heldSet contains the IDs, checksums and paths of the backups that retention must keep.
type heldSet map[string]bool

// contains reports whether a backup is held by its own ID, by the ID of the run that made it, by its checksum or by its path.
func (held heldSet) contains(b Backup) bool {
	return held[b.Run] || held[b.Of] || held[b.SHA256] || held[b.Path]
}

// checksumAt returns the SHA-256 that the run's plan found for the archive at a path. It returns "" if arg, an argument of the
// run's command, is no path, or if the plan has no checksum. The checksum identifies the archive even if another file takes its
// path later.
func (r Run) checksumAt(arg string) string {
	if r.Plan == nil || !strings.HasPrefix(arg, "/") {
		return ""
	}
	i := slices.IndexFunc(r.Plan.Facts, func(f model.Fact) bool { return f.Key == "sha256" })
	if i < 0 {
		return ""
	}
	return r.Plan.Facts[i].Value
}

// heldBackups returns the backups that retention must keep because a run needs them, in all clusters. Three kinds of runs hold backups:
//   - A change holds the backups that its command names until it ends, or, if its outcome is unknown, until somebody acknowledges it.
//   - The last run that replaced a cluster's data, such as a restore, holds what is needed to repeat or undo it.
//   - An unfinished run of that kind holds the same, until the same command succeeds or somebody acknowledges the run.
func heldBackups(tx store.Tx) (heldSet, error) {
	held := heldSet{}
	if err := held.addForOpenRuns(tx); err != nil {
		return nil, err
	}
	if err := held.addForLastReplacements(tx); err != nil {
		return nil, err
	}
	if err := held.addForUnfinishedReplacements(tx); err != nil {
		return nil, err
	}
	return held, nil
}

// addForOpenRuns protects from retention the backups that unended runs use, such as the source of a restore. A run whose outcome is
// unknown counts too until a person acknowledges it. Such a run is found in its queue, where it stays until then.
func (held heldSet) addForOpenRuns(tx store.Tx) error {
	runIDs, err := Active(tx)
	if err != nil {
		return err
	}
	if err := queue.Scan(tx, store.Range{}, func(_, id string) bool {
		runIDs = append(runIDs, id)
		return true
	}); err != nil {
		return err
	}

	for _, id := range runIDs {
		raw, err := tx.Get(records.Name, id)
		if err != nil {
			return err
		}
		if !bytes.Contains(raw, []byte(`"args":`)) { // A run without arguments holds nothing, so it needn't be decoded.
			continue
		}

		r, _, err := records.Get(tx, id)
		if err != nil {
			return err
		}
		held.addArguments(r)
		if err := held.addSearched(tx, r); err != nil {
			return err
		}
	}

	return nil
}

// addForLastReplacements protects from retention the backups that are needed to repeat or undo the last run that replaced each
// cluster's data, such as a restore.
func (held heldSet) addForLastReplacements(tx store.Tx) error {
	var runIDs []string
	if err := changed.Scan(tx, store.Range{}, func(key, id string) bool {
		if strings.HasSuffix(key, replacedData) {
			runIDs = append(runIDs, id)
		}
		return true
	}); err != nil {
		return err
	}

	for _, id := range runIDs {
		r, _, err := records.Get(tx, id)
		if err != nil {
			return err
		}
		if err := held.addForReplacement(tx, r); err != nil {
			return err
		}
	}

	return nil
}

// addForUnfinishedReplacements protects from retention the backups that are needed to repeat or undo each run that began to replace
// data and didn't finish, such as a failed restore. A run counts as long as its cluster still lists it as an unfinished change.
func (held heldSet) addForUnfinishedReplacements(tx store.Tx) error {
	var runIDs []string
	if err := machinestore.ClusterItems.Scan(tx, store.Range{}, func(_ string, items []machine.ClusterItem) bool {
		for _, item := range items {
			runIDs = append(runIDs, item.Run)
		}
		return true
	}); err != nil {
		return err
	}

	for _, id := range runIDs {
		r, _, err := records.Get(tx, id)
		if err != nil {
			return err
		}
		if r.Effect != model.Destroy || !r.Unfinished() {
			continue
		}
		if err := held.addForReplacement(tx, r); err != nil {
			return err
		}
	}

	return nil
}

// addForReplacement protects from retention the backups of a run that replaced a cluster's data, such as a restore. It keeps the
// backup that the run loaded, in case the run has to be repeated. It keeps the run's own safety export and the last good backup
// before its start, in case the run has to be undone.
func (held heldSet) addForReplacement(tx store.Tx, r Run) error {
	held.addArguments(r)
	if r.Plan != nil && backup.ExportsFirst(*r.Plan) {
		// The safety export has the ID of its run.
		held[r.ID] = true
	}

	prefix := r.Request.Cluster + "/"
	beforeStart := store.Range{Prefix: prefix, From: prefix + TimeKey(r.Started), Reverse: true}
	return backupstore.Scan(tx, beforeStart, clusterExports, func(_ string, b Backup) bool {
		isGood := b.Whole() && b.Good()
		if isGood {
			held[b.Run] = true
		}
		return !isGood
	})
}

// addArguments protects from retention the backups that a change names in its arguments. An archive that is named by its path is kept
// by its checksum, if the plan knows it. A read protects nothing, and neither does a run that alsbot itself started after another run,
// such as the copy after a backup.
func (held heldSet) addArguments(r Run) {
	isFollowUp := r.After != ""
	if r.Effect == model.Read || isFollowUp {
		return
	}

	for _, arg := range r.Request.Args {
		held[cmp.Or(r.checksumAt(arg), arg)] = true
	}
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

// backupsOf returns the wanted backups of all clusters, without their lists of members, which are large.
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

// LastBackup returns the newest backup of the whole cluster that was verified, and wasn't found damaged since.
func LastBackup(tx store.Tx, cluster string) (last Backup, ok bool, err error) {
	newest, err := lastBackup(tx, cluster)
	if err != nil || newest == nil {
		return Backup{}, false, err
	}
	return *newest, true, nil
}

// lastBackup returns the newest good backup of a whole cluster, or nil. It ignores a backup that a wrong clock dated in the future,
// because that backup would never become too old. It also ignores backups from another machine that had the cluster's name earlier.
// For that it compares the address and host keys of the core, the cluster's main node, if they are on record.
func lastBackup(tx store.Tx, cluster string) (last *Backup, err error) {
	core, err := Core(tx, cluster)
	if err != nil {
		return nil, err
	}

	future := time.Now().Add(time.Minute)
	err = backupstore.Scan(tx, backupstore.NewestFirst(cluster), clusterExports, func(_ string, b Backup) bool {
		isCandidate := b.Whole() && b.At.Before(future) && SameCore(b.Core, core)
		if isCandidate && b.Good() {
			last = &b
		}
		return last == nil
	})
	return last, err
}

// ForgetBackups removes the records of archives that were gone before limit, and of exports that failed before limit. One call
// removes at most `most` records, or any number if most is 0.
func ForgetBackups(tx store.Tx, limit time.Time, most int) error {
	var expiredKeys []string
	// A backup is made before it is gone, unless a wrong clock has dated it in the future.
	err := backupstore.Scan(tx, store.Range{}, backupstore.Outside(limit, time.Now()), func(key string, b Backup) bool {
		goneBeforeLimit := isGoneEverywhere(b) && b.GoneAt.Before(limit)
		failedBeforeLimit := b.Path == "" && b.At.Before(limit)
		if goneBeforeLimit || failedBeforeLimit {
			expiredKeys = append(expiredKeys, key)
		}
		return most == 0 || len(expiredKeys) < most
	})
	if err != nil {
		return err
	}

	clusters := map[string]bool{}
	for _, key := range expiredKeys {
		clusters[backupstore.ClusterOf(key)] = true
		if err := backupRecords.Delete(tx, key); err != nil {
			return err
		}
	}

	for cluster := range clusters {
		if err := backupstore.Index(tx, cluster); err != nil {
			return err
		}
	}

	return nil
}
