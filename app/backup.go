package app

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/backup/copies"
	"alsbot/internal/config"
	"alsbot/internal/model/backups"
	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/store"
)

// FindBackup returns the record of a backup that has an archive. id is a run's ID or "latest". cluster may be "", unless id is "latest".
func FindBackup(ctx context.Context, st store.Store, id, cluster string) (backup runs.Backup, err error) {
	err = st.View(ctx, func(tx store.Tx) (err error) {
		backup, err = readBackup(tx, id, cluster)
		return err
	})
	if err != nil {
		return backup, err
	}

	// A backup's ID is in its field Run, so "" means that nothing was found.
	if backup.Run == "" {
		return backup, fmt.Errorf("there is no backup %s. To see which there are, type `alsbot do backups`", id)
	}
	if archives.SnapshotOf(backup) != nil {
		return backup, fmt.Errorf("backup %s is in restic, and has no archive. %s", id, archives.RestoreByHand(backup).Text)
	}
	return backup, nil
}

// readBackup returns the backup with this ID, or the cluster's last backup if id is "latest". If cluster is "", a backup of any
// cluster matches the ID. The result is the zero value if no backup matches.
func readBackup(tx store.Tx, id, cluster string) (runs.Backup, error) {
	if id == "latest" {
		latest, _, err := runs.LastBackup(tx, cluster)
		latest.Members = nil // The list of the archive's files is large.
		return latest, err
	}

	// No cluster is left out, so this also finds the backups of a cluster that was removed from the config.
	const exceptNoCluster = ""
	candidates, err := runs.BackupsElsewhere(tx, exceptNoCluster, []string{id})
	if err != nil {
		return runs.Backup{}, err
	}

	var match runs.Backup
	for _, backup := range candidates {
		// Former is the name that the cluster had when the backup was made.
		if cluster == "" || backup.Cluster == cluster || backup.Former == cluster {
			match = backup
		}
	}
	return match, nil
}

// WriteBackup writes a backup's archive to the writer to, from the first good copy that can be opened. It records in the audit log who
// read it. The caller must compare the content with the recorded SHA-256. A copy that differs is marked as altered, so the next call
// uses another copy.
func WriteBackup(ctx context.Context, st store.Store, cfg *config.Config, by runs.Principal, backup runs.Backup, to io.Writer) error {
	cluster, ok := cfg.Cluster(backup.Cluster)
	if !ok {
		cluster.Name = backup.Cluster // The cluster was removed from the config, but its copies still exist.
	}

	content, best, err := copies.Best(ctx, cfg, cluster, backup)
	if err != nil {
		return err
	}
	defer content.Close()

	entry := auditlog.Entry{By: by, Action: "backup read", Run: backup.Run, Cluster: backup.Cluster, Detail: best.Place}
	if err := NoteIn(ctx, st, entry); err != nil {
		return err
	}

	sum := sha256.New()
	_, err = io.Copy(io.MultiWriter(to, sum), content)
	now := time.Now().UTC().Round(0)
	inspected := backups.Copy{Place: best.Place, SeenAt: now}

	switch {
	case errors.Is(err, copies.ErrDamaged):
		inspected.Seen = backups.Damaged
	case err != nil:
		return fmt.Errorf("reading %s: %w", best.Place, err)
	case hex.EncodeToString(sum.Sum(nil)) == backup.SHA256:
		return nil
	default:
		inspected.Seen = backups.Altered
	}

	// The copy is damaged or altered. That is recorded, and the error of a damaged copy is still returned.
	readings := []runs.Backup{{Run: backup.Run, Copies: []backups.Copy{inspected}}}
	recordErr := st.Update(ctx, func(tx store.Tx) error {
		return runs.RecordBackupReadings(tx, backup.Cluster, readings, now)
	})
	return errors.Join(err, recordErr)
}

// backupRoutes registers the handlers that send the record or the archive of a backup to the command line.
func (ad *admin) backupRoutes(mux *http.ServeMux) {
	find := func(r *http.Request) (runs.Backup, error) {
		return FindBackup(r.Context(), ad.app.store, r.PathValue("id"), r.URL.Query().Get("cluster"))
	}
	mux.HandleFunc("GET /backups/{id}", func(w http.ResponseWriter, r *http.Request) {
		backup, err := find(r)
		respond(w, backup, err)
	})

	mux.HandleFunc("GET /backups/{id}/archive", func(w http.ResponseWriter, r *http.Request) {
		backup, err := find(r)
		if err != nil {
			respond(w, nil, err)
			return
		}

		out := &trackingWriter{Writer: w}
		if err = WriteBackup(r.Context(), ad.app.store, ad.app.cfg, peer(r), backup, out); err == nil {
			return
		}

		if !out.hasWritten { // Nothing was sent yet, so the error can still be the answer.
			respond(w, nil, err)
			return
		}

		ad.app.log.Error("sending a backup to the command line", "run", backup.Run, "error", err)
		panic(http.ErrAbortHandler) // A partial archive must not look complete.
	})
}

// trackingWriter remembers whether Write was called.
type trackingWriter struct {
	io.Writer
	hasWritten bool
}

func (t *trackingWriter) Write(p []byte) (int, error) {
	t.hasWritten = true
	return t.Writer.Write(p)
}
