package housekeeping

import (
	"context"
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

// This file contains the periodic check of contact and roles. Something counts as down once two checks in a row found it down.

// lastCheck is what the checks of a cluster remember. It is written in one transaction with the messages that it causes, so
// a restart or another replica neither repeats an alert nor forgets its end.
type lastCheck struct {
	// Missed is true if the last check had no contact.
	Missed bool `json:"missed,omitempty"`

	// Checked is when the last check with contact began.
	Checked time.Time `json:"checked,omitzero"`
	// Stopped contains the roles that a run stopped on purpose.
	Stopped []string `json:"stopped,omitempty"`
	// Found contains the roles that were unexpectedly down at the last check.
	Found []string `json:"found,omitempty"`
	// Reported contains the roles that were down right after a run failed on their hosts. That run's result notified the channel.
	Reported []string `json:"reported,omitempty"`
}

var lastChecks = store.Bucket[lastCheck]{Name: clusterkeys.Alerts} // The key is the cluster's name.

// unreadable takes the place of a role in Found if the core answers and the roles can't be read.
const unreadable = "?"

// checkClusters checks each cluster at the config's interval until ctx ends, for the first time after one interval.
// Each cluster has its own goroutine, so one that hangs delays no other.
func (hk *Housekeeper) checkClusters(ctx context.Context) {
	interval := hk.cfg.Watch.Every
	if interval == 0 {
		return
	}

	var wg sync.WaitGroup
	for i, c := range hk.cfg.Clusters {
		// The checks are spread over a tenth of the interval, because a bastion refuses many logins at once.
		offset := interval / 10 / time.Duration(len(hk.cfg.Clusters)) * time.Duration(i)
		wg.Go(func() {
			for wait := interval + offset; ; wait = interval {
				select {
				case <-ctx.Done():
					return
				case <-time.After(wait):
				}
				hk.logUnlessDone(ctx, "checking contact and roles of @"+c.Name, hk.checkCluster(ctx, c))
			}
		})
	}

	wg.Wait()
}

// rolesCheck is what one check found of a cluster's roles.
type rolesCheck struct {
	began   time.Time
	hosts   bool // hosts is true for plain hosts, whose checks and services take the place of roles.
	verdict model.Verdict
	down    roleStates // down is nil if the roles couldn't be read.
	changes []runs.Run // changes contains the runs since the previous check. It is empty if all roles run.
	work    hostsAtWork
}

// checkCluster checks once whether a cluster answers and whether its roles run, and posts the alerts and recoveries that follow.
// A role is a service of an ALS node. On plain hosts, services and health checks take the place of roles.
func (hk *Housekeeper) checkCluster(ctx context.Context, c config.Cluster) (err error) {
	check := rolesCheck{began: time.Now().UTC().Round(0), hosts: c.IsHosts()}
	if check.verdict, err = hk.engine.CheckRoles(ctx, c.Name); err != nil {
		return err
	}
	if check.verdict.Data.Roles != nil {
		check.down = findWhatIsDown(check.verdict.Data)
	}

	var previous lastCheck
	var contact report.Contact
	err = hk.st.View(ctx, func(tx store.Tx) (err error) { // Searching the runs can take long, and must not hold up writes.
		if previous, _, err = lastChecks.Get(tx, c.Name); err != nil {
			return err
		}
		if contact, err = report.ReadContact(tx, c.Name); err != nil {
			return err
		}

		// The runs are searched only if they may explain something: roles that can't be read, or roles that are down.
		rolesAreFine := check.down != nil && len(check.down) == 0
		if !contact.Lost() {
			if rolesAreFine {
				return nil
			}
			if check.changes, err = changesSince(tx, c.Name, check.searchStart(previous)); err != nil {
				return err
			}
		}

		check.work, err = readHostsAtWork(tx, hk.cfg, c)
		return err
	})
	if err != nil {
		return err
	}

	return hk.st.Update(ctx, func(tx store.Tx) error {
		if contact.Lost() && check.work.rebooting { // The machine still has time to return.
			return nil
		}

		current := check.toRecord(previous, c, contact.Lost())
		if err := lastChecks.Put(tx, c.Name, current); err != nil {
			return err
		}
		return hk.updateAlerts(tx, c, alert.Pass{Check: compareChecks(previous, current, check)})
	})
}

// searchStart returns the time from which a health check searches for runs that may explain why a service is down, such as a `stop`.
// That is the time of the previous check, but at most stopsBack ago.
func (c rolesCheck) searchStart(previous lastCheck) time.Time {
	earliest := c.began.Add(-stopsBack)
	if previous.Checked.After(earliest) && previous.Checked.Before(c.began) {
		return previous.Checked
	}
	return earliest
}

// toRecord returns what is stored after a periodic health check, given the record of the previous check. The record divides the services
// that are down into those that a run stopped on purpose and those that are unexpected. isMissed is true if the check had no contact.
func (c rolesCheck) toRecord(previous lastCheck, cluster config.Cluster, isMissed bool) lastCheck {
	if isMissed {
		record := previous
		record.Missed, record.Found = true, nil
		return record
	}

	record := lastCheck{Checked: c.began, Reported: c.reported(cluster, previous.Reported)}
	record.Stopped = stoppedOnPurpose(previous.Stopped, c.changes, c.down)
	if c.down != nil { // The roles could be read.
		record.Stopped = stillStopped(record.Stopped, c.down)
	}
	record.Found = c.unexpected(record.Stopped)
	return record
}

// compareChecks returns what the alerts need to know about a periodic health check. Above all, a problem is confirmed only if two checks
// in a row found it. previous and current are the records of these checks, and check is what the current check found.
// Found lists what was unexpectedly down, by names such as "dea on 10.0.0.12". Reported lists what a failed run already announced.
func compareChecks(previous, current lastCheck, check rolesCheck) *alert.Check {
	downBefore, downNow := setOf(previous.Found), setOf(current.Found)
	reported := setOf(current.Reported)
	for _, role := range current.Found { // An ALS node that doesn't answer shows only in the state of its roles, so it gets an entry here.
		if downBefore[role] && check.down[role].Silent() {
			node := checkOfContact + " on " + nodeOf(role)
			downBefore[node], downNow[node] = true, true
		}
	}

	return &alert.Check{
		IsRead: !current.Missed && check.down != nil,
		Confirms: func(p problem.Problem) bool {
			if p.Kind == problem.Unreachable {
				return previous.Missed && current.Missed
			}
			return downBefore[nameOf(p)] && downNow[nameOf(p)]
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
