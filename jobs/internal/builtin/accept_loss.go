package builtin

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"alsbot/backups"
	"alsbot/internal/present/problem"
	"alsbot/internal/present/series"
	"alsbot/internal/records/backupstore"
	"alsbot/internal/records/problemstore"
	"alsbot/internal/text/prose"
	"alsbot/jobs/reply"
	"alsbot/runs"
	"alsbot/store"
)

// acceptLoss ends the problem of a database that has vanished, if a backup is its last one. The backup of a server's accounts stands
// for all its databases. The answer is empty for any other backup.
func (c call) acceptLoss(ctx context.Context, cluster, id string) (ans reply.Answer, err error) {
	in, _ := c.Config.Cluster(cluster)
	err = c.Store.Update(ctx, func(tx store.Tx) error {
		all, err := backupstore.Current(tx, in.Name, time.Now())
		gone := series.Vanished(in, all)
		i := slices.IndexFunc(gone, func(a backups.Archive) bool { return a.Run == id })
		if i < 0 || err != nil {
			return err
		}
		last := gone[i]
		gone = slices.DeleteFunc(gone, func(a backups.Archive) bool {
			return a.Run != id && (!last.Source.Accounts || !problem.SameServer(a, last))
		})
		var names []string
		err = problemstore.UpdateBackups(tx, in.Name, func(b *problemstore.Backups) {
			for _, a := range gone {
				b.Ended[a.Series()], names = a.Run, append(names, a.Series())
			}
		})
		ans = reply.Answer{Public: true, Text: fmt.Sprintf("%s has accepted that %s %s gone. Retention decides about the old backups.",
			c.By.Name(), prose.Series(names), prose.IsOrAre(len(names)))}
		detail := "backup " + id + " is the last of " + prose.Series(names)
		if c.req.Reason != "" {
			detail += ": " + c.req.Reason
		}
		return errors.Join(err, runs.Note(tx, runs.Entry{By: c.By, Action: "loss_accepted", Cluster: in.Name, Detail: detail}))
	})
	return ans, err
}
