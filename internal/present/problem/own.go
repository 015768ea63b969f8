package problem

import (
	"errors"
	"strings"
	"time"

	"alsbot/backups"
	"alsbot/config"
	"alsbot/internal/offsite"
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
	if err != nil {
		return List{}, err
	}

	s := ownSearch{search: newSearch(Facts{Now: now, People: people}), tx: tx, cfg: cfg}
	s.findUnsavedKeys()
	for _, find := range []func() error{s.findUndecided, s.findFailedSnapshots, s.findRefusedMail, s.findRefusedTokens} {
		if err := find(); err != nil {
			return List{}, err
		}
	}
	return s.finish(), nil
}

// ownSearch collects the problems of alsbot itself.
type ownSearch struct {
	*search
	tx  store.Tx
	cfg *config.Config
}

func (s ownSearch) addOwn(kind Kind, name string, w Words) *Problem {
	p := s.add(kind, itself, name, w)
	p.Host = ""
	return p
}

func (s ownSearch) findUnsavedKeys() {
	if s.cfg.Admin.KeysUnsaved {
		s.addOwn(KeysUnsaved, "", Words{Text: "the key of the encrypted copies may exist only on the alsbot host", ByHand: SaveKeys})
	}
}

// SaveKeys says how to end the problem KeysUnsaved.
const SaveKeys = "Move the file alsbot-keys-….tgz, which setup has written, to a safe place on another machine. " +
	"Then run `alsbot setup --keys-saved` on the alsbot host."

// findUndecided makes one problem of all locations for which the config hasn't chosen about encryption.
func (s ownSearch) findUndecided() error {
	undecided, err := offsite.ReadUndecided(s.tx, s.cfg)
	if err != nil || len(undecided) == 0 {
		return err
	}

	var sections []string
	for _, u := range undecided {
		sections = prose.Unique(append(sections, u.Section()))
	}
	s.addOwn(Unencrypted, "", Words{Text: Some(offsite.Clauses(undecided)), ByHand: backups.ChooseEncryption(prose.Series(sections))})
	return nil
}

func (s ownSearch) findFailedSnapshots() error {
	snapshots, err := series.ReadSnapshots(s.tx, s.cfg, s.Now)
	if err != nil {
		return err
	}
	if trouble := snapshots.Trouble(); trouble != "" {
		s.addOwn(Snapshots, "", Words{Text: trouble, ByHand: "When that is fixed, run `alsbot snapshot` on the alsbot host."})
	}
	return nil
}

func (s ownSearch) findRefusedMail() error {
	for _, target := range s.cfg.Notify {
		mail, _, _ := target.Mail() // A webhook has no recipients.
		for _, to := range mail.To {
			outage, isOut, err := problemstore.Outages.Get(s.tx, runs.RecipientOf(target.Name, to))
			if err != nil {
				return err
			}
			if !isOut || s.Now.Sub(outage.Since) < refusedFor {
				continue
			}

			w := Words{Text: "mail to " + to + " has been refused for " + prose.Age(s.Now, outage.Since),
				ByHand: "Repair that, and run `alsbot check --notify` on the alsbot host."}
			if outage.Why != "" {
				w.Text += " (" + strings.TrimSuffix(outage.Why, ".") + ")"
			}
			s.addOwn(MailRefused, to, w).Since = outage.Since
		}
	}
	return nil
}

func (s ownSearch) findRefusedTokens() error {
	if !s.cfg.HasSlack() {
		return nil
	}
	return problemstore.RefusedTokens.Scan(s.tx, store.Range{}, func(key string, o problemstore.Outage) bool {
		s.addOwn(TokenRefused, key, Words{Text: "Slack refuses " + key + " (" + o.Why + "), so alsbot doesn't work in Slack",
			ByHand: "Run `alsbot check --connect` on the alsbot host, which names the fix. Until then, `alsbot do` takes commands " +
				"that need no approval."}).Since = o.Since
		return true
	})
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
