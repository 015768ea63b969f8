// Package appowners tells the owners of a cluster's apps when maintenance begins and ends, and what it means for their apps.
package appowners

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/gate"
	"alsbot/internal/health/report"
	"alsbot/internal/model"
	"alsbot/internal/planning/impact"
	"alsbot/internal/records/clusterkeys"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/internal/text/when"
	"alsbot/jobs/policy"
	"alsbot/store"
)

// ownersWait has the clusters whose app owners were told of an outage that outlasts its run, and wait to hear that it is over.
var ownersWait = store.Bucket[time.Time]{Name: clusterkeys.OwnersWaiting} // cluster → since when

// NotifyOwners returns the hook that tells the owners of a cluster's apps what a run means for them. Its messages name no nodes or
// commands. They are sent when a run is queued for later, when it starts, and when it ends.
func NotifyOwners(cfg *config.Config) runs.EndHook {
	return func(tx store.Tx, r *runs.Run) (err error) {
		channels := cfg.OwnersOf(r.Request.Cluster)
		if len(channels) == 0 || r.Plan == nil || r.Request.Dry {
			return nil
		}

		text := announcement(cfg, *r)
		if r.State.Final() {
			text, err = closingMessage(tx, *r)
		}

		if text == "" {
			return err
		}

		r.Announced = true
		for _, channel := range channels {
			row := runs.Outgoing{Kind: runs.PostChannel, Cluster: r.Request.Cluster, Origin: runs.Origin{Channel: channel}, Text: text}
			err = errors.Join(err, runs.Post(tx, row))
		}

		return err
	}
}

// announcement returns the message for owners about a run that is queued for later or starts now. It returns "" if the run doesn't
// affect apps.
func announcement(cfg *config.Config, r runs.Run) string {
	c, _ := cfg.Cluster(r.Request.Cluster)
	switch d := impact.DisruptionOf(*r.Plan); {
	case d.What == "" || d.Ends: // The run doesn't affect apps, or it ends an outage.
	case r.State == runs.Queued:
		at := gate.StartsAt(r, time.Now(), policy.Rules{Config: cfg}.GatePolicy(r)).In(c.Now().Location())
		return fmt.Sprintf("🕒 Maintenance of @%s on %s: %s. %s", c.Name, when.Full(at), d.What, d.Lasts)
	case r.State == runs.Running:
		return fmt.Sprintf("▶️ Maintenance of @%s begins now: %s. %s", c.Name, d.What, d.Lasts)
	}
	return ""
}

// closingMessage returns the message for owners at the end of a run, or "". It records whether the owners still wait for the
// maintenance to end.
func closingMessage(tx store.Tx, r runs.Run) (text string, err error) {
	cluster := r.Request.Cluster
	d := impact.DisruptionOf(*r.Plan)
	_, waiting, err := ownersWait.Get(tx, cluster)
	noticed := !r.Started.IsZero() && (r.Announced || d.Ends && d.What != "") // The run has started, and owners know or feel it.
	endsAwaitedOutage := d.Ends && waiting

	switch {
	case err != nil:
		return "", err
	case r.Announced && r.Started.IsZero():
		return calledOff(cluster, d), nil
	case d.Ends && r.State != runs.Succeeded: // The outage goes on, as owners were last told.
		return "", nil
	case !noticed && !endsAwaitedOutage:
		return "", nil
	}

	apps, err := appsOf(tx, cluster)
	if err != nil {
		return "", err
	}

	text, over := apps.after(r, d)
	if over {
		return text, ownersWait.Delete(tx, cluster)
	}

	if !noticed { // The run had nothing to do, so the last message to owners is still true.
		text = ""
	}
	return text, ownersWait.Put(tx, cluster, r.Ended.UTC().Round(0))
}

// calledOff says that an announced run won't start. A run that was planned again may no longer mean anything for apps.
func calledOff(cluster string, d impact.Disruption) string {
	text := "🚫 Maintenance of @" + cluster + " is called off."
	if d.What != "" {
		text += " It would have meant: " + d.What + "."
	}
	return text
}

// apps is what a cluster's health means for its apps.
type apps struct {
	lack []string // clauses that say what doesn't work, as far as the newest readings tell
	read bool     // the reading of the roles is current
}

// appsOf reads from the store what doesn't work for the apps of a cluster.
func appsOf(tx store.Tx, cluster string) (a apps, err error) {
	now := time.Now()
	c := report.Cluster{Name: cluster}
	err = c.AddReadings(tx)
	a.read = c.Health(now).Roles.Why == ""
	if c.Roles != nil && c.Roles.Data.Roles.Outage != "" {
		a.lack = append(a.lack, c.Roles.Data.Roles.Outage)
	}
	if c.Mode != nil && c.Mode.Data.Maintenance == "on" {
		a.lack = append(a.lack, "no one can deploy or change apps")
	}

	unfinished, unread := runs.Unfinished(tx, cluster, now)
	if slices.ContainsFunc(unfinished, func(r runs.Run) bool { return r.Effect == model.Destroy }) {
		a.lack = append(a.lack, "apps may lack some of their data")
	}
	return a, errors.Join(err, unread)
}

// after says how apps are after a run that has ended, and whether the maintenance is over.
func (a apps) after(r runs.Run, d impact.Disruption) (text string, over bool) {
	on := "@" + r.Request.Cluster
	lack := strings.Join(a.lack, ", and ")
	running := ""
	if a.read {
		running = " Everything that apps need is running."
	}

	switch {
	case r.State == runs.Cancelled && lack != "":
		return fmt.Sprintf("🚫 Maintenance of %s was cancelled half-way. Until further notice, %s.", on, lack), false
	case r.State == runs.Cancelled && a.read:
		return fmt.Sprintf("🚫 Maintenance of %s was cancelled.%s", on, running), true
	case r.State == runs.Cancelled:
		return fmt.Sprintf("🚫 Maintenance of %s was cancelled half-way, and apps may still be affected.", on), false
	case r.State != runs.Succeeded:
		return "⚠️ Maintenance of " + on + " didn't go as planned, and apps may still be affected. Its operators have been told.", false
	case d.Stays: // The outage is meant to outlast the run.
		return "", false
	case lack != "":
		return fmt.Sprintf("⚠️ A part of the maintenance of %s is done. Until further notice, %s.", on, lack), false
	case d.Ends:
		return fmt.Sprintf("✅ %s was under maintenance, and this is over.%s", on, running), true
	}

	return fmt.Sprintf("✅ Maintenance of %s is over.%s It took %s.", on, running, prose.Duration(r.Ended.Sub(r.Started))), true
}
