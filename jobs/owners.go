package jobs

import (
	"errors"
	"fmt"
	"time"

	"alsbot/als"
	"alsbot/als/when"
	"alsbot/config"
	"alsbot/runs"
	"alsbot/store"
)

// TellOwners tells the owners of a cluster's apps what a run means for them, without a word of nodes or commands: when it
// is known to start later, at its start, and at its end.
func TellOwners(cfg *config.Config) runs.EndHook {
	return func(tx store.Tx, r *runs.Run) (err error) {
		channels := cfg.OwnersOf(r.Request.Cluster)
		if len(channels) == 0 || r.Plan == nil {
			return nil
		}
		text := ownersNews(cfg, *r)
		if text == "" {
			return nil
		}
		r.Announced = true
		for _, channel := range channels {
			row := runs.Outgoing{Kind: runs.TellChannel, Cluster: r.Request.Cluster, Origin: runs.Origin{Channel: channel}, Text: text}
			err = errors.Join(err, runs.Tell(tx, row))
		}
		return err
	}
}

func ownersNews(cfg *config.Config, r runs.Run) string {
	c, _ := cfg.Cluster(r.Request.Cluster)
	d, work := als.DisruptionOf(*r.Plan), "Maintenance of @"+c.Name
	switch {
	case d.What == "":
	case d.Ends && r.State == runs.Succeeded && !r.Started.IsZero():
		return fmt.Sprintf("✅ On @%s, this is over: %s.", c.Name, d.What)
	case d.Ends:
	case r.State == runs.Queued:
		at := policy{cfg: cfg}.startsAt(r, time.Now()).In(c.Now().Location())
		return fmt.Sprintf("🕒 %s on %s: %s. %s", work, when.Full(at), d.What, d.Lasts)
	case r.State == runs.Running:
		return fmt.Sprintf("▶️ %s begins now: %s. %s", work, d.What, d.Lasts)
	case !r.Announced:
	case r.Started.IsZero():
		return fmt.Sprintf("%s is called off. It would have meant: %s.", work, d.What)
	case r.State != runs.Succeeded:
		return "⚠️ " + work + " didn't go as planned, and apps may still be affected. Its operators have been told."
	case !d.Stays:
		return fmt.Sprintf("✅ %s is over. It took %s.", work, als.Duration(r.Ended.Sub(r.Started)))
	}
	return ""
}
