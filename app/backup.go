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

// FindBackup returns the record of a backup. cluster may be "", unless the ID is `latest`.
func FindBackup(ctx context.Context, st store.Store, id, cluster string) (found runs.Backup, err error) {
	err = st.View(ctx, func(tx store.Tx) (err error) {
		if id == "latest" {
			found, _, err = runs.LastBackup(tx, cluster)
			found.Members = nil // The list of the archive's files is large.
			return err
		}

		// No cluster is left out, so this also finds the backups of a cluster that was removed from the config.
		const exceptNoCluster = ""
		list, err := runs.BackupsElsewhere(tx, exceptNoCluster, []string{id})
		for _, b := range list {
			// Former is the name that the cluster had when the backup was made.
			if cluster == "" || b.Cluster == cluster || b.Former == cluster {
				found = b
			}
		}

		return err
	})
	if err == nil && found.Run == "" {
		err = fmt.Errorf("there is no backup %s. To see which there are, type `alsbot do backups`", id)
	}
	if err == nil && archives.SnapshotOf(found) != nil {
		err = fmt.Errorf("backup %s is in restic, and has no archive. %s", id, archives.RestoreByHand(found).Text)
	}

	return found, err
}

// WriteBackup writes the content of a backup's best copy, and records the reader in the audit log. The caller must compare the
// content with the recorded SHA-256. A copy that differs is marked as altered, so the next call uses another copy.
func WriteBackup(ctx context.Context, st store.Store, cfg *config.Config, by runs.Principal, b runs.Backup, to io.Writer) error {
	cluster, ok := cfg.Cluster(b.Cluster)
	if !ok {
		cluster.Name = b.Cluster // The cluster was removed from the config, but its copies still exist.
	}

	r, c, err := copies.Best(ctx, cfg, cluster, b)
	if err != nil {
		return err
	}
	defer r.Close()

	if err := NoteIn(ctx, st, auditlog.Entry{By: by, Action: "backup read", Run: b.Run, Cluster: b.Cluster, Detail: c.Place}); err != nil {
		return err
	}

	sum := sha256.New()
	_, err = io.Copy(io.MultiWriter(to, sum), r)
	now := time.Now().UTC().Round(0)
	found := backups.Copy{Place: c.Place, SeenAt: now}

	switch {
	case errors.Is(err, copies.ErrDamaged):
		found.Seen = backups.Damaged
	case err != nil:
		return fmt.Errorf("reading %s: %w", c.Place, err)
	case hex.EncodeToString(sum.Sum(nil)) == b.SHA256:
		return nil
	default:
		found.Seen = backups.Altered
	}

	return errors.Join(err, st.Update(ctx, func(tx store.Tx) error {
		return runs.RecordBackupReadings(tx, b.Cluster, []runs.Backup{{Run: b.Run, Copies: []backups.Copy{found}}}, now)
	}))
}

// backupRoutes answers the command line about backups.
func (ad *admin) backupRoutes(mux *http.ServeMux) {
	find := func(r *http.Request) (runs.Backup, error) {
		return FindBackup(r.Context(), ad.app.store, r.PathValue("id"), r.URL.Query().Get("cluster"))
	}
	mux.HandleFunc("GET /backups/{id}", func(w http.ResponseWriter, r *http.Request) {
		b, err := find(r)
		respond(w, b, err)
	})

	mux.HandleFunc("GET /backups/{id}/archive", func(w http.ResponseWriter, r *http.Request) {
		b, err := find(r)
		if err != nil {
			respond(w, nil, err)
			return
		}

		out := &begun{Writer: w}
		if err = WriteBackup(r.Context(), ad.app.store, ad.app.cfg, peer(r), b, out); err == nil {
			return
		}

		if !out.yes { // Nothing was sent yet, so the error can still be the answer.
			respond(w, nil, err)
			return
		}

		ad.app.log.Error("sending a backup to the command line", "run", b.Run, "error", err)
		panic(http.ErrAbortHandler) // a partial archive must not look complete
	})
}

// begun notices whether something was written.
type begun struct {
	io.Writer
	yes bool
}

func (b *begun) Write(p []byte) (int, error) {
	b.yes = true
	return b.Writer.Write(p)
}
