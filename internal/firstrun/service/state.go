// Package service has the steps of `alsbot setup` that need root. Each file is replaced in one step, and each step can be repeated.
package service

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"alsbot/config"
	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/setup/firstconfig"
	"alsbot/jobs"
)

// Name is that of the unit, and of its user.
const Name = "alsbot"

const (
	recordFile      = firstconfig.Directory + "/setup.json"
	environmentFile = firstconfig.Directory + "/environment"
)

// exampleDigest is that of the package's config, without its first two lines, which depend on the installation's prefix.
const exampleDigest = "144412ed6e0de659cade15bf3464c8e6d1b0d67818931048e60831d718982644"

// record is what one call leaves for the next.
type record struct {
	Answers *firstconfig.Answers `json:"answers,omitempty"`
	// Written has the digests of the configs that setup may replace: the one that it writes, and the one before.
	Written []string `json:"written,omitempty"`
	// Scope is the digest of what is backed up and where it goes. A backup from before Since has another scope.
	Scope string    `json:"scope,omitempty"`
	Since time.Time `json:"since,omitzero"`
}

func readRecord() (r record, err error) {
	text, err := readIfAny(recordFile)
	if err == nil && text != "" {
		err = json.Unmarshal([]byte(text), &r)
	}
	if err != nil {
		return r, fmt.Errorf("%s, with the answers of the last setup, can't be read: %w. Remove it", recordFile, err)
	}
	return r, nil
}

func readIfAny(path string) (string, error) {
	text, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		return "", nil
	}
	return string(text), err
}

func digest(text string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(text))) }

// isEdited reports whether a config has somebody's work. The package's config has that if variables fill it in.
func (r record) isEdited(text string) bool {
	lines := strings.SplitN(text, "\n", 3)
	isFilledIn := slices.ContainsFunc(environment(), func(v string) bool { return strings.HasPrefix(v, "ALSBOT_") })
	isExample := digest(lines[len(lines)-1]) == exampleDigest && !isFilledIn
	return text != "" && !isExample && !slices.Contains(r.Written, digest(text))
}

// lastChange returns from when on a backup has all that the config wants.
func lastChange() (time.Time, error) {
	r, err := readRecord()
	text, unread := readIfAny(firstconfig.ConfigFile)
	info, missing := os.Stat(firstconfig.ConfigFile)
	if err := errors.Join(err, unread, missing); err != nil || !r.isEdited(text) {
		return r.Since, err
	}
	return info.ModTime(), nil
}

// environment returns the variables that the unit gives the service.
func environment() (all []string) {
	text, _ := readIfAny(environmentFile) // systemd ignores an unreadable file too.
	for line := range strings.Lines(text) {
		if name, value, isSet := strings.Cut(strings.TrimSpace(line), "="); isSet && !strings.ContainsAny(name, "#;") {
			all = append(all, name+"="+strings.Trim(value, `"'`))
		}
	}
	return append(all, "CREDENTIALS_DIRECTORY="+firstconfig.Directory)
}

// Load reads the service's config.
func Load() (*config.Config, error) {
	return config.LoadWithoutSecrets(firstconfig.ConfigFile, environment())
}

// State is how far the service is set up. It has no secret.
type State struct {
	Answers *firstconfig.Answers // Answers is nil before the first confirmed call.
	// Config is the config's text, unless IsEdited.
	Config   string
	IsEdited bool
	// Machines has the hosts and cores that an edited config reaches with the service's usual files.
	Machines         []machine.ID
	HasKey, HasStore bool
	KnownHosts       []string
}

func readState(context.Context, struct{}) (s State, err error) {
	r, err := readRecord()
	text, unreadConfig := readIfAny(firstconfig.ConfigFile)
	known, unreadHosts := readIfAny(firstconfig.KnownHostsFile)
	if err := errors.Join(err, unreadConfig, unreadHosts); err != nil {
		return s, err
	}
	_, noKey := os.Stat(firstconfig.KeyFile)
	s = State{IsEdited: r.isEdited(text), HasKey: noKey == nil, KnownHosts: strings.Split(known, "\n")}
	_, noStore := os.Stat(firstconfig.StoreFile)
	s.HasStore = noStore == nil
	if text == "" && len(r.Written) > 0 { // Whoever has moved the config away wants to begin anew.
		return s, nil
	}
	if !s.IsEdited {
		s.Answers, s.Config = r.Answers, text
		return s, nil
	}
	cfg, err := Load()
	if err != nil {
		return s, fmt.Errorf("%w\nSomebody has edited that config, so setup doesn't replace it. Correct it, or move it away", err)
	}
	for _, cl := range cfg.Clusters {
		names := cl.HostNames()
		if !cl.IsHosts() {
			names = []string{model.Core}
		}
		for _, name := range names {
			t, err := jobs.Target(cl, nil, name)
			if err == nil && t.IdentityFile == firstconfig.KeyFile && t.KnownHosts == firstconfig.KnownHostsFile {
				s.Machines = append(s.Machines, machine.IDOf(t.Addr, t.Via))
			}
		}
	}
	return s, nil
}
