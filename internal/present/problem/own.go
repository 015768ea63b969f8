package problem

import (
	"errors"
	"strings"
	"time"

	"alsbot/config"
	"alsbot/internal/present/series"
	"alsbot/internal/records/problemstore"
	"alsbot/internal/text/prose"
	"alsbot/runs"
	"alsbot/store"
)

// This file finds the problems of alsbot itself. It is the only one here that reads the store.

// refusedFor is how long a recipient has to miss all mail before that is a problem.
const refusedFor = 24 * time.Hour

// SubjectOfSnapshots is the subject of the problem with the snapshots of alsbot's store.
const SubjectOfSnapshots = itself + ":snapshots"

// ReadOwn returns the problems of alsbot itself.
func ReadOwn(tx store.Tx, cfg *config.Config, now time.Time) (List, error) {
	people, err := ReadTold(tx, problemstore.Itself, now)
	s := newSearch(Facts{Now: now, People: people})
	add := func(kind Kind, name string, w Words) *Problem {
		p := s.add(kind, itself, name, w)
		p.Host = ""
		return p
	}
	snapshots, unread := series.ReadSnapshots(tx, cfg, now)
	if trouble := snapshots.Trouble(); trouble != "" {
		add(Snapshots, "", Words{Text: trouble, ByHand: "When that is fixed, run `alsbot snapshot` on the alsbot host."})
	}
	for _, target := range cfg.Notify {
		mail, _, _ := target.Mail() // A webhook has no recipients.
		for _, to := range mail.To {
			o, isOut, unknown := problemstore.Outages.Get(tx, runs.RecipientOf(target.Name, to))
			err = errors.Join(err, unknown)
			if isOut && now.Sub(o.Since) >= refusedFor {
				w := Words{Text: "mail to " + to + " has been refused for " + prose.Age(now, o.Since),
					ByHand: "Repair that, and run `alsbot check --notify` on the alsbot host."}
				if o.Why != "" {
					w.Text += " (" + strings.TrimSuffix(o.Why, ".") + ")"
				}
				add(MailRefused, to, w).Since = o.Since
			}
		}
	}
	unseen := problemstore.RefusedTokens.Scan(tx, store.Range{}, func(key string, o problemstore.Outage) bool {
		if cfg.HasSlack() {
			add(TokenRefused, key, Words{Text: "Slack refuses " + key + " (" + o.Why + "), so alsbot doesn't work in Slack",
				ByHand: "Run `alsbot check --connect` on the alsbot host, which names the fix. Until then, `alsbot do` takes commands " +
					"that need no approval."}).Since = o.Since
		}
		return true
	})
	return s.finish(), errors.Join(err, unread, unseen)
}

// ReadTold returns the facts about what people have muted on a cluster, and have been told.
func ReadTold(tx store.Tx, cluster string, now time.Time) (People, error) {
	p := People{Mutes: map[string]time.Time{}, FirstTold: map[string]time.Time{}}
	mutes, err := problemstore.Mutes(tx, cluster, now)
	for subject, m := range mutes {
		p.Mutes[subject] = m.Until
	}
	alerts, unread := problemstore.Alerts(tx, cluster)
	for _, a := range alerts {
		for subject := range a.Open {
			p.FirstTold[subject] = a.Since
		}
	}
	return p, errors.Join(err, unread)
}
