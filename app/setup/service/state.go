// Package service contains the steps of `alsbot setup` that need root. Each file is replaced atomically, and each step can be repeated.
package service

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"alsbot/app/setup/change"
	"alsbot/app/setup/firstconfig"
	"alsbot/internal/config"
	"alsbot/internal/text/plaintext"
	"alsbot/internal/text/prose"
)

// Name is the name of the service's systemd unit, and of its user.
const Name = "alsbot"

// exampleDigest is the digest of the example config that the package installs, without its first two lines, which depend on the
// installation's prefix.
const exampleDigest = "144412ed6e0de659cade15bf3464c8e6d1b0d67818931048e60831d718982644"

// readIfAny returns the text of a file, or "" if the file doesn't exist.
func readIfAny(path string) (string, error) {
	text, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		return "", nil
	}
	return string(text), err
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

func digest(text string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(text))) }

// environment returns the variables that the systemd unit gives the service, each as NAME=VALUE.
func environment() (variables []string) {
	text, _ := readIfAny(firstconfig.EnvironmentFile) // systemd ignores an unreadable file too.
	for line := range strings.Lines(text) {
		name, value, isSet := strings.Cut(strings.TrimSpace(line), "=")
		isComment := strings.ContainsAny(name, "#;")
		if isSet && !isComment {
			variables = append(variables, name+"="+strings.Trim(value, `"'`))
		}
	}
	return append(variables, "CREDENTIALS_DIRECTORY="+firstconfig.Directory)
}

// Load reads the service's config.
func Load() (*config.Config, error) {
	return config.LoadWithoutSecrets(firstconfig.ConfigFile, environment())
}

// loadText loads a text as if it were the service's config. Errors name the service's config file, and not the temporary one.
func loadText(text string) (*config.Config, error) {
	file, err := os.CreateTemp("", "alsbot-setup-")
	if err != nil {
		return nil, err
	}
	defer os.Remove(file.Name()) //nolint:errcheck // Only root can read what is left.

	_, err = file.WriteString(text)
	if err := errors.Join(err, file.Close()); err != nil {
		return nil, err
	}

	cfg, err := config.LoadWithoutSecrets(file.Name(), environment())
	if err != nil {
		return nil, errors.New(strings.ReplaceAll(err.Error(), file.Name(), firstconfig.ConfigFile))
	}
	return cfg, nil
}

// installed is the present content of the service's files.
type installed struct {
	change.Present
	record
	// raw is the config file, byte for byte.
	raw string
}

// readInstalled reads the service's config, its secrets for age and restic, and the notes of the last run of setup (setup.json).
// Text stays "" if there is no config yet. IsEdited is true if somebody other than setup has changed the config.
func readInstalled(ctx context.Context) (current installed, err error) {
	if current.record, err = readRecord(); err != nil {
		return current, err
	}
	if current.raw, err = readIfAny(firstconfig.ConfigFile); err != nil {
		return current, err
	}
	if current.Identity, err = readIfAny(firstconfig.OfAge); err != nil {
		return current, err
	}
	if current.ResticPassword, err = readIfAny(firstconfig.OfRestic); err != nil {
		return current, err
	}

	text, err := plaintext.Of([]byte(current.raw))
	if err != nil {
		return current, err
	}

	// The package's example counts as no config, unless variables fill it in.
	current.Variables = overridingVariables()
	if !isExampleConfig(current.raw) || len(current.Variables) > 0 {
		current.Text = string(text)
	}
	if current.Text == "" { // Whoever moved the config away is beginning anew, so earlier --paths are forgotten.
		current.Answers.Paths = nil
	}

	current.IsEdited = current.Text != "" && !slices.Contains(current.Written, digest(current.raw))
	current.NamedPaths = current.Answers.Paths
	current.Key = firstconfig.Ed25519File
	if exists(firstconfig.ECDSAFile) && !exists(firstconfig.Ed25519File) {
		current.Key = firstconfig.ECDSAFile
	}

	current.Load = loadText
	current.IsOwn = readSSHD(ctx).isSameMachine
	return current, nil
}

// overridingVariables returns the names of the service's environment variables that override keys of the config.
func overridingVariables() (names []string) {
	for _, variable := range environment() {
		if name, value, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "ALSBOT_") && value != "" {
			names = append(names, name)
		}
	}
	return names
}

// isExampleConfig reports whether a config file is the unchanged example that the package installs.
func isExampleConfig(raw string) bool {
	parts := strings.SplitN(raw, "\n", 3)
	afterSecondLine := parts[len(parts)-1]
	return digest(afterSecondLine) == exampleDigest
}

// State says how far the service is set up. It contains no secret.
type State struct {
	// Config is nil before the first call has written one.
	Config   *change.Overview
	HasStore bool
	// KnownHosts contains the lines of all known_hosts files of the service.
	KnownHosts []string
}

// readState returns what is set up already. It returns an error if there is a config that can't be loaded.
func readState(ctx context.Context, _ struct{}) (state State, err error) {
	current, err := readInstalled(ctx)
	if err != nil {
		return state, err
	}

	state.HasStore = exists(firstconfig.StoreFile)
	files := []string{firstconfig.KnownHostsFile}
	if current.Text != "" {
		cfg, err := Load()
		if err != nil {
			return state, fmt.Errorf("%w\nCorrect that config first, or move it away to begin anew", err)
		}
		state.Config = new(change.Describe(cfg, current.IsOwn))
		for _, cl := range cfg.Clusters {
			files = prose.Unique(append(files, cl.KnownHosts))
		}
	}

	for _, file := range files {
		text, err := readIfAny(file)
		if err != nil {
			return state, err
		}
		state.KnownHosts = append(state.KnownHosts, strings.Split(text, "\n")...)
	}

	return state, nil
}
