package upkeep

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/config"
	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/planning/openitem"
	"alsbot/internal/planning/repair"
	"alsbot/internal/present/alert"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
	"alsbot/report"
	"alsbot/runs"
	"alsbot/store"
)

// This file remembers each periodic check, and sends its released events, unreachable and roles_down. Programs read those, so they
// follow neither mutes nor threads. People hear from package alert.

// alerter applies one check to a cluster's alertState, and sends the events that follow.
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
		return a.tell(config.OnUnreachable, !isEnd, fmt.Sprintf("%s. %s To check again, type %s.",
			contact.Headline(name, a.now), contact.Detail(a.now), report.CheckAgain(name)))
	case !a.Missed && open:
		lasted := a.now.Sub(a.Unreachable)
		a.Unreachable = time.Time{}
		return a.tell(config.OnUnreachable, isEnd, fmt.Sprintf("@%s is reachable again after %s.", name, prose.Duration(lasted)))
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

// alertRoles sends what the cluster's health says of its roles.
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
	return a.tell(config.OnRolesDown, !isEnd, fmt.Sprintf("@%s: %s. %s", name, text, next))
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
		return a.tell(config.OnRolesDown, isEnd, text)
	}
	a.Quiet = false // No run has said this.
	worst := items.Statements()[0]
	return a.tell(config.OnRolesDown, !isEnd, fmt.Sprintf("@%s passes its checks again, but %s. %s", a.cluster.Name, worst.Text, worst.Advice))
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

const isEnd = true

// tell sends a text to the webhooks that list an event. If a failed run has reported the same, package alert stays silent, and the
// text goes to the targets of both kinds that don't hear of failed runs.
func (a *alerter) tell(event string, ends bool, text string) error {
	targets := alert.Webhooks(a.cfg, event, a.cluster.Name)
	if event == config.OnRolesDown && a.Quiet {
		targets = a.cfg.Notified(event, a.cluster.Name)
		if !ends { // No target hears of a successful repair otherwise, so all get the end of the alert.
			informed := a.cfg.Notified(string(runs.Failed), a.cluster.Name)
			targets = slices.DeleteFunc(targets, func(name string) bool { return slices.Contains(informed, name) })
		}
	}
	return runs.Notify(a.tx, runs.Notification{Cluster: a.cluster.Name, Text: text}, targets...)
}
