// Package service has the steps of `alsbot setup` that need root. Each file is replaced in one step, and each step can be repeated.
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

// Name is that of the unit, and of its user.
const Name = "alsbot"

// exampleDigest is that of the package's config, without its first two lines, which depend on the installation's prefix.
const exampleDigest = "144412ed6e0de659cade15bf3464c8e6d1b0d67818931048e60831d718982644"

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

// environment returns the variables that the unit gives the service.
func environment() (all []string) {
	text, _ := readIfAny(firstconfig.EnvironmentFile) // systemd ignores an unreadable file too.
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

// loadText reads a text as if it were the service's config.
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

// installed is what the files of the service have.
type installed struct {
	change.Present
	record
	// raw is the config's file, byte for byte.
	raw string
}

func readInstalled(ctx context.Context) (in installed, err error) {
	var unreadConfig, unreadKey, unreadPassword error
	in.record, err = readRecord()
	in.raw, unreadConfig = readIfAny(firstconfig.ConfigFile)
	in.Identity, unreadKey = readIfAny(firstconfig.OfAge)
	in.ResticPassword, unreadPassword = readIfAny(firstconfig.OfRestic)
	text, undecoded := plaintext.Of([]byte(in.raw))
	if err := errors.Join(err, unreadConfig, unreadKey, unreadPassword, undecoded); err != nil {
		return in, err
	}

	for _, v := range environment() {
		if name, value, _ := strings.Cut(v, "="); strings.HasPrefix(name, "ALSBOT_") && value != "" {
			in.Variables = append(in.Variables, name)
		}
	}

	// The package's config counts as none, unless variables fill it in.
	lines := strings.SplitN(in.raw, "\n", 3)
	if digest(lines[len(lines)-1]) != exampleDigest || len(in.Variables) > 0 {
		in.Text = string(text)
	}
	if in.Text == "" { // Whoever has moved the config away wants to begin anew.
		in.Answers.Paths = nil
	}

	in.IsEdited = in.Text != "" && !slices.Contains(in.Written, digest(in.raw))
	in.NamedPaths = in.Answers.Paths
	in.Key = firstconfig.Ed25519File
	if exists(firstconfig.ECDSAFile) && !exists(in.Key) {
		in.Key = firstconfig.ECDSAFile
	}

	in.Load = loadText
	in.IsOwn = readSSHD(ctx).serves
	return in, nil
}

// State is how far the service is set up. It has no secret.
type State struct {
	// Config is nil before the first call has written one.
	Config   *change.Overview
	HasStore bool
	// KnownHosts has the lines of the service's files of host keys.
	KnownHosts []string
}

func readState(ctx context.Context, _ struct{}) (s State, err error) {
	in, err := readInstalled(ctx)
	if err != nil {
		return s, err
	}

	s.HasStore = exists(firstconfig.StoreFile)
	files := []string{firstconfig.KnownHostsFile}
	if in.Text != "" {
		cfg, err := Load()
		if err != nil {
			return s, fmt.Errorf("%w\nCorrect that config first, or move it away to begin anew", err)
		}
		s.Config = new(change.Describe(cfg, in.IsOwn))
		for _, cl := range cfg.Clusters {
			files = prose.Unique(append(files, cl.KnownHosts))
		}
	}

	for _, file := range files {
		known, unread := readIfAny(file)
		err = errors.Join(err, unread)
		s.KnownHosts = append(s.KnownHosts, strings.Split(known, "\n")...)
	}

	return s, err
}
