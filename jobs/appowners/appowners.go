// Package appowners notifies the owners of a cluster's apps when maintenance begins and ends, and explains what it means for their apps.
package appowners

import (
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

// ownersWait contains the clusters whose app owners were notified of an outage that outlasts its run. They wait for its end.
var ownersWait = store.Bucket[time.Time]{Name: clusterkeys.OwnersWaiting} // cluster → since when

// NotifyOwners returns the hook that notifies the owners of a cluster's apps of what a run means for them. The messages mention no nodes
// or commands. They are sent when a run is queued for later, when it starts, and when it ends.
func NotifyOwners(cfg *config.Config) runs.EndHook {
	return func(tx store.Tx, r *runs.Run) (err error) {
		channels := cfg.OwnersOf(r.Request.Cluster)
		// Nobody is notified of a dry run, or of a run that has no plan yet.
		if len(channels) == 0 || r.Plan == nil || r.Request.Dry {
			return nil
		}

		text := announcement(cfg, *r)
		if r.State.Final() {
			if text, err = closingMessage(tx, *r); err != nil {
				return err
			}
		}
		if text == "" {
			return nil
		}

		r.Announced = true
		for _, channel := range channels {
			row := runs.Outgoing{Kind: runs.PostChannel, Cluster: r.Request.Cluster, Origin: runs.Origin{Channel: channel}, Text: text}
			if err := runs.Post(tx, row); err != nil {
				return err
			}
		}

		return nil
	}
}

// announcement returns the message for owners about a run that is queued for later or starts now. It returns "" if the run doesn't
// affect apps.
func announcement(cfg *config.Config, r runs.Run) string {
	disruption := impact.DisruptionOf(*r.Plan)
	if disruption.What == "" || disruption.Ends { // The run doesn't affect apps, or it ends an outage.
		return ""
	}

	c, _ := cfg.Cluster(r.Request.Cluster)
	switch r.State {
	case runs.Queued:
		gatePolicy := policy.Rules{Config: cfg}.GatePolicy(r)
		start := gate.StartsAt(r, time.Now(), gatePolicy).In(c.Now().Location())
		return fmt.Sprintf("🕒 Maintenance of @%s on %s: %s. %s", c.Name, when.Full(start), disruption.What, disruption.Lasts)
	case runs.Running:
		return fmt.Sprintf("▶️ Maintenance of @%s begins now: %s. %s", c.Name, disruption.What, disruption.Lasts)
	default:
		return ""
	}
}

// closingMessage returns the message for the owners of a cluster's apps at the end of a run, or "" if there is nothing new to say.
// An outage can outlast its run, as after `stop`. So closingMessage records whether the owners still wait for a later run to end it.
func closingMessage(tx store.Tx, r runs.Run) (text string, err error) {
	cluster := r.Request.Cluster
	disruption := impact.DisruptionOf(*r.Plan)
	_, ownersAreWaiting, err := ownersWait.Get(tx, cluster)
	if err != nil {
		return "", err
	}

	hasStarted := !r.Started.IsZero()
	// The owners heard that the run was queued, but it never started.
	if r.Announced && !hasStarted {
		return calledOff(cluster, disruption), nil
	}
	if disruption.Ends && r.State != runs.Succeeded { // The outage goes on, as the last message to the owners said.
		return "", nil
	}

	// Owners notice a run that was announced, and also a run that brings their apps back.
	// What is empty if the run changes nothing for apps.
	restoresApps := disruption.Ends && disruption.What != ""
	noticed := hasStarted && (r.Announced || restoresApps)
	endsAwaitedOutage := disruption.Ends && ownersAreWaiting
	if !noticed && !endsAwaitedOutage {
		return "", nil
	}

	health, err := readAppHealth(tx, cluster)
	if err != nil {
		return "", err
	}

	text, over := health.describeAfter(r, disruption)
	if over {
		return text, ownersWait.Delete(tx, cluster)
	}

	if !noticed { // The run had nothing to do, so the last message to owners is still true.
		text = ""
	}
	return text, ownersWait.Put(tx, cluster, r.Ended.UTC().Round(0))
}

// calledOff returns the message that an announced run won't start. A run that was planned again may no longer affect apps.
func calledOff(cluster string, d impact.Disruption) string {
	text := "🚫 Maintenance of @" + cluster + " is called off."
	// What describes the effect on apps, and is empty if there is none.
	if d.What != "" {
		text += " It would have meant: " + d.What + "."
	}
	return text
}

// appHealth is what a cluster's health means for its apps.
type appHealth struct {
	outages         []string // clauses that say what doesn't work, according to the newest readings
	rolesAreCurrent bool     // the reading of the roles is current
}

// readAppHealth returns what doesn't work for the apps of an ALS cluster, according to the store. It looks for roles that are down,
// for the maintenance mode, and for an unfinished run that overwrites data, such as a restore.
func readAppHealth(tx store.Tx, cluster string) (appHealth, error) {
	now := time.Now()
	c := report.Cluster{Name: cluster}
	if err := c.AddReadings(tx); err != nil {
		return appHealth{}, err
	}

	// Why gives a reason to doubt the stored state of the roles, and is empty if there is none.
	health := appHealth{rolesAreCurrent: c.Health(now).Roles.Why == ""}
	if c.Roles != nil && c.Roles.Data.Roles.Outage != "" {
		health.outages = append(health.outages, c.Roles.Data.Roles.Outage)
	}
	if c.Mode != nil && c.Mode.Data.Maintenance == "on" {
		health.outages = append(health.outages, "no one can deploy or change apps")
	}

	unfinished, err := runs.Unfinished(tx, cluster, now)
	if err != nil {
		return appHealth{}, err
	}

	destroysData := func(r runs.Run) bool { return r.Effect == model.Destroy }
	if slices.ContainsFunc(unfinished, destroysData) {
		health.outages = append(health.outages, "apps may lack some of their data")
	}
	return health, nil
}

// describeAfter returns the message that tells the owners of apps how their apps are after a run ended. It returns "" if the last message
// is still true. over is true if the maintenance is over, so that the owners wait for no further message.
func (h appHealth) describeAfter(r runs.Run, disruption impact.Disruption) (text string, over bool) {
	cluster := "@" + r.Request.Cluster
	outages := strings.Join(h.outages, ", and ")
	running := ""
	if h.rolesAreCurrent {
		running = " Everything that apps need is running."
	}

	switch {
	case r.State == runs.Cancelled && outages != "":
		return fmt.Sprintf("🚫 Maintenance of %s was cancelled half-way. Until further notice, %s.", cluster, outages), false
	case r.State == runs.Cancelled && h.rolesAreCurrent:
		return fmt.Sprintf("🚫 Maintenance of %s was cancelled.%s", cluster, running), true
	case r.State == runs.Cancelled:
		return fmt.Sprintf("🚫 Maintenance of %s was cancelled half-way, and apps may still be affected.", cluster), false
	case r.State != runs.Succeeded:
		return "⚠️ Maintenance of " + cluster + " didn't go as planned, and apps may still be affected. Its operators have been told.", false
	case disruption.Stays: // The outage is meant to outlast the run.
		return "", false
	case outages != "":
		return fmt.Sprintf("⚠️ A part of the maintenance of %s is done. Until further notice, %s.", cluster, outages), false
	case disruption.Ends:
		return fmt.Sprintf("✅ %s was under maintenance, and this is over.%s", cluster, running), true
	}

	return fmt.Sprintf("✅ Maintenance of %s is over.%s It took %s.", cluster, running, prose.Duration(r.Ended.Sub(r.Started))), true
}
