package service

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"time"

	"alsbot/app/setup/change"
	"alsbot/app/setup/firstconfig"
	"alsbot/internal/config"
	"alsbot/internal/ops/configured"
)

// This file keeps what one call leaves for the next, apart from the config.

const recordFile = firstconfig.Directory + "/setup.json"

type record struct {
	// Answers.Paths has the entries that --paths has added, so that `--paths none` finds their sources.
	Answers struct {
		Paths []string `json:"paths,omitempty"`
	} `json:"answers,omitzero"`
	// Written has the digests of the configs that nobody but setup has changed: the present one, and the one before.
	Written []string `json:"written,omitempty"`
	// Wanted says since when the config has each thing that a backup needs. The keys are those of demandsOf.
	Wanted map[string]time.Time `json:"wanted,omitempty"`
	// Retired names the hosts that --remove is done with, so that the same call succeeds again.
	Retired []string `json:"retired,omitempty"`

	// The rest is work that a call has begun, and that the step Start finishes.

	Leaving []leaver `json:"leaving,omitempty"`
	// Spread has the public keys that may be on the hosts. Those that the config doesn't use have to go.
	Spread []string `json:"spread,omitempty"`
	// Former has those of Spread with which the service logged in when a replacement began.
	Former          []string `json:"former,omitempty"`
	TestMailPending bool     `json:"owes_test_mail,omitempty"`
}

// leaver is a host that may still have the service's key. If it hasn't answered, it waits until somebody names it again.
type leaver struct {
	change.Leaver
	IsDue bool
}

func readRecord() (r record, err error) {
	text, err := readIfAny(recordFile)
	if err == nil && text != "" {
		err = json.Unmarshal([]byte(text), &r)
	}
	if err != nil {
		return r, fmt.Errorf("%s, with the notes of the last setup, can't be read: %w. Remove it", recordFile, err)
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

// demandsOf returns a key for each source of each host of a cluster, with the locations and the keys of its copies.
func demandsOf(cl config.Cluster) (keys []string) {
	add := func(what ...any) {
		keys = append(keys, digest(fmt.Sprint(cl.Name, cl.Backup.Fetch, cl.Backup.AgeRecipients, what))[:16])
	}
	add()

	for _, s := range configured.Sources(cl) {
		for _, h := range cl.Hosts {
			if s.IsOn(h.Name, h.Roles) {
				add(h.Name, s.Kind, s.Names, s.Container)
			}
		}
	}

	return keys
}

// noteDemands dates what is new in the config's file by that file's last change.
func (r *record) noteDemands(cfg *config.Config) error {
	info, err := os.Stat(firstconfig.ConfigFile)
	if err != nil {
		return err
	}

	wanted := map[string]time.Time{}
	for _, cl := range cfg.Clusters {
		for _, key := range demandsOf(cl) {
			wanted[key] = cmp.Or(r.Wanted[key], info.ModTime())
		}
	}

	r.Wanted = wanted
	return nil
}

// lastChange returns from when on a backup of a cluster has all that the config wants.
func (r record) lastChange(cl config.Cluster) (last time.Time) {
	for _, key := range demandsOf(cl) {
		if r.Wanted[key].After(last) {
			last = r.Wanted[key]
		}
	}
	return last
}
