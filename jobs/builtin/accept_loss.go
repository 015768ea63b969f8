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

// acceptLoss records that the loss of some data is intended, if the backup with the given ID is the last one that contains that data.
// This ends the problem about the loss. For any other backup, acceptLoss changes nothing and returns an empty answer.
func (c call) acceptLoss(ctx context.Context, clusterName, id string) (ans reply.Answer, err error) {
	cluster, _ := c.Config.Cluster(clusterName)
	err = c.Store.Update(ctx, func(tx store.Tx) error {
		current, err := backupstore.Current(tx, cluster.Name, time.Now())
		if err != nil {
			return err
		}
		loss, isFound := lossEndingWith(series.Losses(cluster, current, nil), id)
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

// markLossAccepted stores that a loss is intended. It removes the lost places from the layouts of their series, and records the last
// backup of each series that ended with the loss.
func markLossAccepted(tx store.Tx, cluster string, loss series.Loss) error {
	if loss.Places != nil {
		err := runs.UpdateBackups(tx, cluster, func(backup runs.Backup) (runs.Backup, bool) {
			_, notesLoss := backup.Notes.Of(source.Departed)
			if !notesLoss || backup.Series() != loss.Of.Series() {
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

// namesOfLostData returns the names of the places that vanished in a loss, followed by the names of the series that ended with it.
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

// lossEndingWith returns the loss whose last backup has the given ID. One database of a larger loss can also be accepted by itself:
// for the ID of its last backup, the result is a loss of that database alone.
func lossEndingWith(losses []series.Loss, id string) (series.Loss, bool) {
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
