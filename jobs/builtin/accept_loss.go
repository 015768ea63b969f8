package builtin

import (
	"context"
	"errors"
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

// acceptLoss ends the problem of data that has vanished, if a backup is the last one with it. The answer is empty for any other backup.
func (c call) acceptLoss(ctx context.Context, cluster, id string) (ans reply.Answer, err error) {
	in, _ := c.Config.Cluster(cluster)
	err = c.Store.Update(ctx, func(tx store.Tx) error {
		all, err := backupstore.Current(tx, in.Name, time.Now())
		loss, isFound := lossEndingWith(series.Losses(in, all, nil), id)
		if !isFound || err != nil {
			return err
		}

		var names []string
		for _, p := range loss.Places {
			names = append(names, p.Name()+" on "+loss.Of.Node)
		}

		if loss.Places != nil {
			err = runs.UpdateBackups(tx, in.Name, func(b runs.Backup) (runs.Backup, bool) {
				if _, hasLost := b.Notes.Of(source.Departed); !hasLost || b.Series() != loss.Of.Series() {
					return b, false
				}
				b.Source.Layout = b.Source.Layout.Accepting(id)
				b.Notes = b.Notes.WithLosses(b.Source.Layout)
				return b, true
			})
		}

		err = errors.Join(err, problemstore.UpdateBackups(tx, in.Name, func(b *problemstore.Backups) {
			for _, a := range loss.Ended {
				b.Ended[a.Series()], names = a.Run, append(names, a.Series())
			}
		}))

		ans = reply.Answer{Public: true, Text: fmt.Sprintf("%s has accepted that %s %s gone. Retention decides about the old backups.",
			c.By.Name(), prose.Series(names), prose.IsOrAre(len(names)))}
		detail := "backup " + id + " is the last of " + prose.Series(names)
		if c.req.Reason != "" {
			detail += ": " + c.req.Reason
		}

		return errors.Join(err, auditlog.Note(tx, auditlog.Entry{By: c.By, Action: "loss_accepted", Cluster: in.Name, Detail: detail}))
	})

	return ans, err
}

// lossEndingWith returns the loss whose last backup has an ID. One database of a larger loss can also be accepted by itself.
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
