package upkeep

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"alsbot/config"
	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/planning/openitem"
	"alsbot/internal/planning/repair"
	"alsbot/internal/records/clusterkeys"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
	"alsbot/report"
	"alsbot/runs"
	"alsbot/store"
)

// The periodic check of contact and roles, and its alerts. A problem is an alert once two checks in a row have found it.

// alertState is what the checks of a cluster remember. It is written in one transaction with the messages that it causes, so
// a restart or another replica neither repeats an alert nor forgets its end.
type alertState struct {
	// Missed is true if the last check had no contact.
	Missed bool `json:"missed,omitempty"`
	// Unreachable is when the outage began. It is set while the outage's alert is open.
	Unreachable time.Time `json:"unreachable,omitzero"`

	// Checked is when the last check with contact began.
	Checked time.Time `json:"checked,omitzero"`
	// Stopped has the roles that a run has stopped on purpose.
	Stopped []string `json:"stopped,omitempty"`
	// Found has the roles that were unexpectedly down at the last check.
	Found []string `json:"found,omitempty"`
	// Told has the roles that an alert has named and that haven't run since.
	Told []string `json:"told,omitempty"`
	// Reported has the roles that were down right after a run had failed on their hosts. That run's result has told the channel.
	Reported []string `json:"reported,omitempty"`
	// Quiet is true if the open alert has named only such roles. It has then gone only to those who don't hear of failed runs.
	Quiet bool `json:"quiet,omitempty"`
	// RolesDown is true while an alert about roles is open.
	RolesDown bool `json:"roles_down,omitempty"`
	// ServicesDown is true if that alert has named a service or a container of a plain host.
	ServicesDown bool `json:"services_down,omitempty"`
}

var alerts = store.Bucket[alertState]{Name: clusterkeys.Alerts} // The key is the cluster's name.

// unreadable takes the place of a role in Found and Told if the core answers and the roles can't be read.
const unreadable = "?"

// checkClusters checks each cluster at the config's interval until ctx ends, for the first time after one interval.
// Each cluster has its own goroutine, so one that hangs delays no other.
func (u *Upkeep) checkClusters(ctx context.Context) {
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
func (u *Upkeep) checkCluster(ctx context.Context, c config.Cluster) (err error) {
	check := rolesCheck{began: time.Now().UTC().Round(0), hosts: c.IsHosts()}
	if check.verdict, err = u.engine.CheckRoles(ctx, c.Name); err != nil {
		return err
	}
	if check.verdict.Data.Roles != nil {
		check.down = notRunning(check.verdict.Table)
		maps.Copy(check.down, failedServices(check.verdict.Data.OpenItems))
	}
	var was alertState
	var contact report.Contact
	if err := u.st.View(ctx, func(tx store.Tx) error { // Searching the runs can take long, and must not hold up writes.
		var alertsErr, contactErr, changesErr, workErr error
		was, _, alertsErr = alerts.Get(tx, c.Name)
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
		return errors.Join(alertsErr, contactErr, changesErr, workErr)
	}); err != nil {
		return err
	}
	return u.st.Update(ctx, func(tx store.Tx) error {
		a := alerter{cfg: u.cfg, tx: tx, cluster: c, alertState: was, now: time.Now()}
		if zone, err := time.LoadLocation(c.Zone); err == nil {
			a.now = a.now.In(zone)
		}
		if contact.Lost() && check.work.rebooting { // The machine still has time to return.
			return nil
		}
		err := a.noteContact(contact)
		if !contact.Lost() {
			err = errors.Join(err, a.noteRoles(check))
		}
		return errors.Join(err, alerts.Put(tx, c.Name, a.alertState))
	})
}

// alerter applies one check to a cluster's alertState, and posts what is new.
type alerter struct {
	alertState
	cfg     *config.Config
	tx      store.Tx
	cluster config.Cluster
	now     time.Time // now is in the cluster's zone.
}

// noteContact raises an alert when two checks in a row had no contact, and ends the alert when the contact is back.
func (a *alerter) noteContact(contact report.Contact) error {
	missedBefore := a.Missed
	open := !a.Unreachable.IsZero()
	name := a.cluster.Name
	a.Missed = contact.Lost()
	if a.Missed {
		a.Found = nil
	}
	switch {
	case a.Missed && missedBefore && !open:
		a.Unreachable = contact.Since
		return a.tell(config.OnUnreachable, "❌", fmt.Sprintf("%s. %s To check again, type %s.",
			contact.Headline(name, a.now), contact.Detail(a.now), report.CheckAgain(name)))
	case !a.Missed && open:
		lasted := a.now.Sub(a.Unreachable)
		a.Unreachable = time.Time{}
		return a.tell(config.OnUnreachable, solvedIcon, fmt.Sprintf("@%s is reachable again after %s.", name, prose.Duration(lasted)))
	}
	return nil
}

// noteRoles raises an alert when two checks in a row have found a role unexpectedly down, and ends the alert when none is left.
func (a *alerter) noteRoles(check rolesCheck) error {
	a.Stopped = stoppedOnPurpose(a.Stopped, check.changes, check.down)
	if check.down != nil { // The roles could be read.
		a.Stopped = stillStopped(a.Stopped, check.down)
		a.Told = slices.DeleteFunc(slices.Clone(a.Told), func(role string) bool { _, down := check.down[role]; return !down })
	}
	// What is down although its host has been repaired since is news again.
	reported := check.reported(a.cluster, a.Reported)
	a.Told = slices.DeleteFunc(slices.Clone(a.Told), func(role string) bool {
		return slices.Contains(a.Reported, role) && !slices.Contains(reported, role)
	})
	a.Reported = reported
	found := check.unexpected(a.Stopped)
	// A role is news if the previous check found it down too (Found), and no alert has named it yet (Told).
	news := slices.ContainsFunc(found, func(role string) bool { return slices.Contains(a.Found, role) && !slices.Contains(a.Told, role) })
	a.Checked = check.began
	a.Found = found
	switch {
	case news:
		return a.alertRoles(check)
	case a.RolesDown && check.down != nil && len(found)+len(a.Told) == 0:
		return a.tellRecovery(check)
	}
	return nil
}

// alertRoles tells people what the cluster's health says of its roles.
func (a *alerter) alertRoles(check rolesCheck) error {
	known, err := report.Read(a.tx, a.cfg, a.cluster, a.now)
	if err = errors.Join(err, known.ReadLooks(a.tx)); err != nil {
		return err
	}
	text := rolesProblem(known, a.now, check)
	if text == "" { // A newer reading has found that all roles run.
		return nil
	}
	isNews := slices.ContainsFunc(a.Found, func(role string) bool { return !slices.Contains(a.Reported, role) })
	a.Quiet = !isNews && (a.Quiet || !a.RolesDown)
	a.RolesDown = true
	a.ServicesDown = a.ServicesDown || len(failedServices(check.verdict.Data.OpenItems)) > 0
	a.Told = slices.Compact(slices.Sorted(slices.Values(slices.Concat(a.Told, a.Found))))
	name := a.cluster.Name
	for _, about := range known.Health(a.now).Roles.Concerns {
		if about.Kind == report.Drained {
			text += "; " + about.Text
		}
	}
	next := model.Advise("To see more, type %s.", report.CheckAgain(name))
	if w, isBroken := (openitem.List{Items: slices.Concat(known.Items, check.verdict.Data.OpenItems)}).Way(); isBroken {
		next = repair.Advice(w, model.Advice{})
	} else if failed := failuresIn(known); len(failed) > 0 {
		next = failed[0].Advice
	}
	return a.tell(config.OnRolesDown, "❌", fmt.Sprintf("@%s: %s. %s", name, text, next))
}

// rolesProblem returns what a cluster's health says is wrong with its roles, without a full stop; "" if nothing is.
func rolesProblem(c report.Cluster, now time.Time, check rolesCheck) string {
	roles := c.Health(now).Roles
	unread := "its roles can't be read: "
	if c.IsHosts() {
		unread = "its hosts can't be checked: "
	}
	if check.down == nil { // The roles couldn't be read.
		return unread + strings.TrimSuffix(printed.Printable(check.verdict.Summary, 300), ".")
	}
	var clauses []string
	if i := slices.IndexFunc(roles.Concerns, func(c report.Concern) bool { return c.Kind == report.Roles }); i >= 0 {
		clauses = append(clauses, roles.Concerns[i].Text)
	}
	failed := failuresIn(c)
	for _, s := range failed[:min(len(failed), model.MaxProblems)] {
		clauses = append(clauses, s.Text)
	}
	if more := len(failed) - model.MaxProblems; more > 0 {
		clauses = append(clauses, prose.Count(more, "more such failure"))
	}
	return strings.Join(clauses, "; ")
}

// failuresIn returns the statements about a cluster's failed services and containers.
func failuresIn(c report.Cluster) []openitem.Statement {
	all := openitem.List{Cluster: c.Name, Hosts: c.IsHosts(), Items: c.Items}.Statements()
	return slices.DeleteFunc(all, func(s openitem.Statement) bool { return s.Kind != machine.FailedService })
}

// tellRecovery ends an alert about roles. While an open item keeps a machine unwell, the message says so and isn't green.
func (a *alerter) tellRecovery(check rolesCheck) error {
	items := openitem.List{Cluster: a.cluster.Name, Hosts: check.hosts, Items: check.verdict.Data.OpenItems}
	isAtWork := slices.ContainsFunc(items.Items, func(item machine.Shown) bool { return item.AtWork })
	items = items.Where(machine.Shown.IsUnwell)
	if isAtWork && items.HasProblem() { // That run may be the repair, so the next check tells.
		return nil
	}
	text := recovered(a.cluster, check)
	if a.ServicesDown {
		text += " No service, container or site is failing any more."
	}
	a.RolesDown, a.ServicesDown = false, false
	if !items.HasProblem() {
		return a.tell(config.OnRolesDown, solvedIcon, text)
	}
	a.Quiet = false // No run has said this.
	worst := items.Statements()[0]
	return a.tell(config.OnRolesDown, "⚠️", fmt.Sprintf("@%s passes its checks again, but %s. %s", a.cluster.Name, worst.Text, worst.Advice))
}

// recovered says that an alert about roles is over.
func recovered(c config.Cluster, check rolesCheck) string {
	text := "@" + c.Name + " has recovered. " + check.verdict.Data.Roles.Text
	if len(check.down) > 0 && c.IsHosts() {
		text += " That is expected while a run works on the hosts."
	} else if len(check.down) > 0 {
		text += " That is expected after a run that stops or restarts roles."
	}
	return text
}

// solvedIcon marks the end of an alert.
const solvedIcon = "✅"

// tell posts a text in the cluster's channel, and sends it to the notify targets that list the event.
func (a *alerter) tell(event, icon, text string) error {
	notice := runs.Notification{Cluster: a.cluster.Name, Text: text}
	targets := a.cfg.Notified(event, a.cluster.Name)
	if event != config.OnRolesDown || !a.Quiet {
		return errors.Join(tellChannel(a.tx, a.cfg, a.cluster, runs.Outgoing{Text: icon + " " + text, Solved: icon == solvedIcon}),
			runs.Notify(a.tx, notice, targets...))
	}
	if icon != solvedIcon { // No target hears of a successful repair otherwise, so all get the end of the alert.
		informed := a.cfg.Notified(string(runs.Failed), a.cluster.Name)
		targets = slices.DeleteFunc(slices.Clone(targets), func(name string) bool { return slices.Contains(informed, name) })
	}
	return runs.Notify(a.tx, notice, targets...)
}
