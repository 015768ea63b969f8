package service

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"time"

	"alsbot/app/setup/change"
	"alsbot/app/setup/firstconfig"
	"alsbot/internal/config"
	"alsbot/internal/ops/configured"
)

// This file keeps what one call of setup leaves for the next, apart from the config.

const recordFile = firstconfig.Directory + "/setup.json"

// record is the content of recordFile.
type record struct {
	// Answers.Paths contains the entries that --paths added, so that `--paths none` finds their sources.
	Answers struct {
		Paths []string `json:"paths,omitempty"`
	} `json:"answers,omitzero"`
	// Written contains the digests of the configs that nobody but setup changed: the present one, and the one before.
	Written []string `json:"written,omitempty"`
	// Wanted says since when the config has each of its requirements for backups. The keys are those of requirementsOf.
	Wanted map[string]time.Time `json:"wanted,omitempty"`
	// Retired names the hosts that --remove finished with, so that the same command succeeds again.
	Retired []string `json:"retired,omitempty"`

	// The other fields are work that a call began, and that the step Start finishes.

	Leaving []leaver `json:"leaving,omitempty"`
	// Spread contains the public keys that may be on the hosts. Those that the config doesn't use have to be removed there.
	Spread []string `json:"spread,omitempty"`
	// Former contains those keys of Spread with which the service logged in when a replacement began.
	Former          []string `json:"former,omitempty"`
	TestMailPending bool     `json:"owes_test_mail,omitempty"`
}

// leaver is a host that left the config, and may still have the service's key.
type leaver struct {
	change.Leaver
	// IsDue is true if the next start should clean the host up. After a failure it is false, until --remove names the host again.
	IsDue bool
}

// noteLeaver records that a host is due for its clean-up. That replaces an earlier entry for the same host.
func (r *record) noteLeaver(l change.Leaver) {
	r.Leaving = slices.DeleteFunc(r.Leaving, func(old leaver) bool { return old.Name == l.Name && old.Cluster == l.Cluster })
	r.Leaving = append(r.Leaving, leaver{Leaver: l, IsDue: true})
}

// readRecord reads what the last call of setup recorded. Without that file, the record is empty.
func readRecord() (r record, err error) {
	unreadable := func(err error) error {
		return fmt.Errorf("%s, with the notes of the last setup, can't be read: %w. Remove it", recordFile, err)
	}

	text, err := readIfAny(recordFile)
	if err != nil {
		return r, unreadable(err)
	}
	if text == "" {
		return r, nil
	}

	if err := json.Unmarshal([]byte(text), &r); err != nil {
		return r, unreadable(err)
	}
	return r, nil
}

func (r record) save() error {
	text, err := json.Marshal(r)
	if err != nil {
		return err
	}
	return account{}.write(recordFile, string(text)+"\n", 0o600)
}

// requirementsOf returns a short digest for each backup that the config asks for, by host: one for each entry of backup.sources on that
// host, and one for the cluster under the host "". Each digest also covers the locations and the age keys of the copies.
// The digests are stored in setup.json. A new digest shows that the config asks for something that older backups may lack.
func requirementsOf(cl config.Cluster) map[string][]string {
	keyOf := func(what ...any) string {
		return digest(fmt.Sprint(cl.Name, cl.Backup.Fetch, cl.Backup.AgeRecipients, what))[:16]
	}
	keys := map[string][]string{"": {keyOf()}}

	for _, s := range configured.Sources(cl) {
		for _, h := range cl.Hosts {
			if s.IsOn(h.Name, h.Roles) {
				keys[h.Name] = append(keys[h.Name], keyOf(h.Name, s.Kind, s.Names, s.Container))
			}
		}
	}

	return keys
}

// noteRequirements records since when the config asks for each backup, such as /etc on web1 with its copies. Setup takes a new backup if
// the last one is older. What is new gets the time of the config file's last change, and what the config no longer asks for is dropped.
func (r *record) noteRequirements(cfg *config.Config) error {
	info, err := os.Stat(firstconfig.ConfigFile)
	if err != nil {
		return err
	}

	wanted := map[string]time.Time{}
	for _, cl := range cfg.Clusters {
		for _, keys := range requirementsOf(cl) {
			for _, key := range keys {
				wanted[key] = cmp.Or(r.Wanted[key], info.ModTime())
			}
		}
	}

	r.Wanted = wanted
	return nil
}

// lastChanges returns when the config last asked for something new in a cluster's backups, such as a further path or location for copies.
// Only a backup from after that time contains all that the config asks for. The result has each host with a source, and "" for the cluster.
func (r record) lastChanges(cl config.Cluster) map[string]time.Time {
	changes := map[string]time.Time{}
	for host, keys := range requirementsOf(cl) {
		var last time.Time
		for _, key := range keys {
			if r.Wanted[key].After(last) {
				last = r.Wanted[key]
			}
		}
		changes[host] = last
	}
	return changes
}
