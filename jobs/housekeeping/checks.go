package housekeeping

import (
	"context"
	"errors"
	"sync"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/health/problem"
	"alsbot/internal/health/report"
	"alsbot/internal/model"
	"alsbot/internal/notify/alert"
	"alsbot/internal/records/clusterkeys"
	"alsbot/internal/runs"
	"alsbot/store"
)

// This file has the periodic check of contact and roles. Something counts as down once two checks in a row have found it so.

// lastCheck is what the checks of a cluster remember. It is written in one transaction with the messages that it causes, so
// a restart or another replica neither repeats an alert nor forgets its end.
type lastCheck struct {
	// Missed is true if the last check had no contact.
	Missed bool `json:"missed,omitempty"`

	// Checked is when the last check with contact began.
	Checked time.Time `json:"checked,omitzero"`
	// Stopped has the roles that a run has stopped on purpose.
	Stopped []string `json:"stopped,omitempty"`
	// Found has the roles that were unexpectedly down at the last check.
	Found []string `json:"found,omitempty"`
	// Reported has the roles that were down right after a run had failed on their hosts. That run's result has told the channel.
	Reported []string `json:"reported,omitempty"`
}

var lastChecks = store.Bucket[lastCheck]{Name: clusterkeys.Alerts} // The key is the cluster's name.

// unreadable takes the place of a role in Found if the core answers and the roles can't be read.
const unreadable = "?"

// checkClusters checks each cluster at the config's interval until ctx ends, for the first time after one interval.
// Each cluster has its own goroutine, so one that hangs delays no other.
func (u *Housekeeper) checkClusters(ctx context.Context) {
	interval := u.cfg.Watch.Every
	if interval == 0 {
		return
	}

	var all sync.WaitGroup
	for i, c := range u.cfg.Clusters {
		// The checks are spread over a tenth of the interval, because a bastion refuses many logins at once.
		offset := interval / 10 / time.Duration(len(u.cfg.Clusters)) * time.Duration(i)
		all.Go(func() {
			for wait := interval + offset; ; wait = interval {
				select {
				case <-ctx.Done():
					return
				case <-time.After(wait):
				}
				u.logUnlessDone(ctx, "checking contact and roles of @"+c.Name, u.checkCluster(ctx, c))
			}
		})
	}

	all.Wait()
}

// rolesCheck is what one check has found of a cluster's roles.
type rolesCheck struct {
	began   time.Time
	hosts   bool // hosts is true for plain hosts, whose checks and services take the place of roles.
	verdict model.Verdict
	down    roleStates // down is nil if the roles couldn't be read.
	changes []runs.Run // changes has the runs since the previous check. It is empty if all roles run.
	work    hostsAtWork
}

// checkCluster checks a cluster's contact and roles once, and posts the alerts and recoveries that follow.
func (u *Housekeeper) checkCluster(ctx context.Context, c config.Cluster) (err error) {
	check := rolesCheck{began: time.Now().UTC().Round(0), hosts: c.IsHosts()}
	if check.verdict, err = u.engine.CheckRoles(ctx, c.Name); err != nil {
		return err
	}
	if check.verdict.Data.Roles != nil {
		check.down = downIn(check.verdict.Data)
	}
	var was lastCheck
	var contact report.Contact
	if err := u.st.View(ctx, func(tx store.Tx) error { // Searching the runs can take long, and must not hold up writes.
		var lastErr, contactErr, changesErr, workErr error
		was, _, lastErr = lastChecks.Get(tx, c.Name)
		contact, contactErr = report.ReadContact(tx, c.Name)
		// The runs are searched only if they may explain something: roles that can't be read (nil), or roles that are down.
		if !contact.Lost() && (check.down == nil || len(check.down) > 0) {
			since := check.began.Add(-stopsBack)
			if was.Checked.After(since) && was.Checked.Before(check.began) {
				since = was.Checked
			}
			check.changes, changesErr = changesSince(tx, c.Name, since)
		}
		if contact.Lost() || check.down == nil || len(check.down) > 0 {
			check.work, workErr = atWorkOn(tx, u.cfg, c)
		}
		return errors.Join(lastErr, contactErr, changesErr, workErr)
	}); err != nil {
		return err
	}
	return u.st.Update(ctx, func(tx store.Tx) error {
		if contact.Lost() && check.work.rebooting { // The machine still has time to return.
			return nil
		}

		now := check.after(was, c, contact.Lost())
		if err := lastChecks.Put(tx, c.Name, now); err != nil {
			return err
		}
		return u.follow(tx, c, alert.Pass{Check: confirmed(was, now, check)})
	})
}

// after returns what is remembered after a check.
func (c rolesCheck) after(was lastCheck, in config.Cluster, isMissed bool) lastCheck {
	if isMissed {
		was.Missed, was.Found = true, nil
		return was
	}

	now := lastCheck{Checked: c.began, Reported: c.reported(in, was.Reported)}
	now.Stopped = stoppedOnPurpose(was.Stopped, c.changes, c.down)
	if c.down != nil { // The roles could be read.
		now.Stopped = stillStopped(now.Stopped, c.down)
	}
	now.Found = c.unexpected(now.Stopped)
	return now
}

// confirmed returns what two checks in a row say of the things that are down.
func confirmed(was, now lastCheck, check rolesCheck) *alert.Check {
	before, found := setOf(was.Found), setOf(now.Found)
	reported := setOf(now.Reported)
	for _, role := range now.Found { // A silent node of ALS is known only by its roles.
		if before[role] && check.down[role].Silent() {
			node := checkOfContact + " on " + nodeOf(role)
			before[node], found[node] = true, true
		}
	}

	return &alert.Check{
		IsRead: !now.Missed && check.down != nil,
		Confirms: func(p problem.Problem) bool {
			if p.Kind == problem.Unreachable {
				return was.Missed && now.Missed
			}
			return before[nameOf(p)] && found[nameOf(p)]
		},
		IsReported: func(p problem.Problem) bool { return reported[nameOf(p)] },
	}
}

func setOf(names []string) map[string]bool {
	set := make(map[string]bool, len(names))
	for _, name := range names {
		set[name] = true
	}
	return set
}
