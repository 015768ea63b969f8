package problem

import (
	"strings"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/health/series"
	"alsbot/internal/model/backups"
	"alsbot/internal/records/plainfiles"
	"alsbot/internal/records/problemstore"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/store"
)

// This file finds the problems of alsbot itself. It is the only file of the package that reads the store.

// refusedFor is how long a recipient has to miss all notices before that is a problem.
const refusedFor = 24 * time.Hour

// ReadOwn returns the problems of alsbot itself.
func ReadOwn(tx store.Tx, cfg *config.Config, now time.Time) (List, error) {
	history, err := ReadAlertHistory(tx, problemstore.Itself, now)
	if err != nil {
		return List{}, err
	}

	s := ownSearch{search: newSearch(Facts{Now: now, AlertHistory: history}), tx: tx, cfg: cfg}
	s.findUnsavedKeys()
	for _, find := range []func() error{s.findUndecided, s.findFailedSnapshots, s.findRefusedNotices, s.findRefusedTokens} {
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

// addOwn adds a problem of alsbot itself. Its subject begins with "alsbot" in place of a host, and its Host is "".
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

// findUndecided adds one problem for all locations for which the config doesn't say whether to encrypt the copies.
func (s ownSearch) findUndecided() error {
	undecided, err := plainfiles.ReadUndecided(s.tx, s.cfg)
	if err != nil || len(undecided) == 0 {
		return err
	}

	var sections []string
	for _, location := range undecided {
		sections = prose.Unique(append(sections, location.Section()))
	}
	s.addOwn(Unencrypted, "", Words{
		Text:   Some(plainfiles.Clauses(undecided)),
		ByHand: backups.ChooseEncryption(prose.Series(sections)),
	})
	return nil
}

// findFailedSnapshots adds a problem if something is wrong with the snapshots of alsbot's store.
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

// findRefusedNotices adds a problem for each webhook and each mail recipient that has missed all notices for a day.
func (s ownSearch) findRefusedNotices() error {
	for _, target := range s.cfg.Notify {
		mail, isMail, _ := target.Mail() // Loading the config already checked the URL.
		if !isMail {
			if err := s.findRefusal(HookRefused, target.Name, target.Name, "the webhook "+target.Name+" has got no notice"); err != nil {
				return err
			}
		}

		for _, to := range mail.To {
			if err := s.findRefusal(MailRefused, to, runs.RecipientOf(target.Name, to), "mail to "+to+" has been refused"); err != nil {
				return err
			}
		}
	}
	return nil
}

// findRefusal adds a problem if one mail recipient or webhook has missed all notices for a day. name is its name in the problem's ID,
// key is the key of its outage in the store, and prefix is the beginning of the problem's text.
func (s ownSearch) findRefusal(kind Kind, name, key, prefix string) error {
	outage, hasOutage, err := problemstore.Outages.Get(s.tx, key)
	if err != nil {
		return err
	}
	if !hasOutage || s.Now.Sub(outage.Since) < refusedFor {
		return nil
	}

	w := Words{
		Text:   prefix + " for " + prose.Age(s.Now, outage.Since),
		ByHand: "Repair that, and run `alsbot check --notify` on the alsbot host.",
	}
	if outage.Why != "" {
		w.Text += " (" + strings.TrimSuffix(outage.Why, ".") + ")"
	}

	p := s.addOwn(kind, name, w)
	p.Since = outage.Since
	return nil
}

// findRefusedTokens adds a problem for each of alsbot's tokens that Slack refuses.
func (s ownSearch) findRefusedTokens() error {
	if !s.cfg.HasSlack() {
		return nil
	}

	return problemstore.RefusedTokens.Scan(s.tx, store.Range{}, func(key string, outage problemstore.Outage) bool {
		p := s.addOwn(TokenRefused, key, Words{
			Text: "Slack refuses " + key + " (" + outage.Why + "), so alsbot doesn't work in Slack",
			ByHand: "Run `alsbot check --connect` on the alsbot host, which names the fix. Until then, `alsbot do` takes commands " +
				"that need no approval.",
		})
		p.Since = outage.Since
		return true
	})
}

// ReadAlertHistory returns the mutes of a cluster, and when people were first notified of each problem that has an open alert.
// Both are keyed by the problem's ID (its subject), such as "db1:disk:/data".
func ReadAlertHistory(tx store.Tx, cluster string, now time.Time) (AlertHistory, error) {
	mutes, err := problemstore.Mutes(tx, cluster, now)
	if err != nil {
		return AlertHistory{}, err
	}

	alerts, err := problemstore.Alerts(tx, cluster)
	if err != nil {
		return AlertHistory{}, err
	}

	history := AlertHistory{Mutes: mutes, FirstNotified: map[string]time.Time{}}
	for _, alert := range alerts {
		for subject := range alert.Open {
			history.FirstNotified[subject] = alert.Since
		}
	}
	return history, nil
}
