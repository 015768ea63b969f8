package builtin

import (
	"context"
	"fmt"
	"slices"
	"time"

	"alsbot/internal/health/series"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/records/backupstore"
	"alsbot/internal/records/problemstore"
	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/internal/text/prose"
	"alsbot/jobs/reply"
	"alsbot/store"
)

// acceptLoss records that some data was removed from a host on purpose, such as a dropped database, so alsbot stops reporting it as lost.
// id must be the ID of the last backup that contains that data. For any other backup, acceptLoss changes nothing, and the answer is empty.
func (c call) acceptLoss(ctx context.Context, clusterName, id string) (ans reply.Answer, err error) {
	cluster, _ := c.Config.Cluster(clusterName)
	err = c.Store.Update(ctx, func(tx store.Tx) error {
		current, err := backupstore.Current(tx, cluster.Name, time.Now())
		if err != nil {
			return err
		}
		loss, isFound := lossWithLastBackup(series.Losses(cluster, current, nil), id)
		if !isFound {
			return nil
		}

		if err := markLossAccepted(tx, cluster.Name, loss); err != nil {
			return err
		}

		names := namesOfLostData(loss)
		ans = reply.Answer{Public: true, Text: fmt.Sprintf("%s has accepted that %s %s gone. Retention decides about the old backups.",
			c.By.Name(), prose.Series(names), prose.IsOrAre(len(names)))}

		detail := "backup " + id + " is the last of " + prose.Series(names)
		if c.req.Reason != "" {
			detail += ": " + c.req.Reason
		}
		return auditlog.Note(tx, auditlog.Entry{By: c.By, Action: "loss_accepted", Cluster: cluster.Name, Detail: detail})
	})

	return ans, err
}

// markLossAccepted stores that some data vanished from a host on purpose. A series is the successive backups of one thing on one host.
// If a series goes on without some folders or volumes, its backups stop listing those as lost. If a whole series ended, as for a dropped
// database, the ID of its last backup is stored as its accepted end.
func markLossAccepted(tx store.Tx, cluster string, loss series.Loss) error {
	// Places are the folders or volumes that vanished from a series that goes on.
	if loss.Places != nil {
		err := runs.UpdateBackups(tx, cluster, func(backup runs.Backup) (runs.Backup, bool) {
			_, notesLoss := backup.Notes.Of(source.Departed)
			if !notesLoss || backup.Series() != loss.Of.Series() {
				// false leaves this backup's record unchanged.
				return backup, false
			}
			backup.Source.Layout = backup.Source.Layout.Accepting(loss.ID)
			backup.Notes = backup.Notes.WithLosses(backup.Source.Layout)
			return backup, true
		})
		if err != nil {
			return err
		}
	}

	return problemstore.UpdateBackups(tx, cluster, func(stored *problemstore.Backups) {
		for _, last := range loss.Ended {
			stored.Ended[last.Series()] = last.Run
		}
	})
}

// namesOfLostData names the data that vanished from a host, for a message. Single folders and volumes come first. Then come the things
// that get no backup at all any more, such as a dropped database.
func namesOfLostData(loss series.Loss) []string {
	var names []string
	for _, place := range loss.Places {
		names = append(names, place.Name()+" on "+loss.Of.Node)
	}
	for _, last := range loss.Ended {
		names = append(names, last.Series())
	}
	return names
}

// lossWithLastBackup searches the cases of vanished data for the one whose last backup has the given ID, and reports whether it found one.
// If a whole database server vanished, a person can also accept one of its databases alone. For the ID of that database's last backup,
// the result is a loss of only that database.
func lossWithLastBackup(losses []series.Loss, id string) (series.Loss, bool) {
	for _, loss := range losses {
		if loss.ID == id {
			return loss, true
		}
		if i := slices.IndexFunc(loss.Ended, func(a backups.Archive) bool { return a.Run == id }); i >= 0 {
			return series.Loss{ID: id, Of: loss.Ended[i], Ended: loss.Ended[i : i+1]}, true
		}
	}
	return series.Loss{}, false
}
