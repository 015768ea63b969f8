// Package firstrun is `alsbot setup`, which leads from the installed package to the first verified copy.
//
// It runs as the person who can reach the servers. Package visit uses that login, and package service does what needs root.
// Nothing changes before the person has confirmed the plan. After that, every step can be repeated, so a second call does what is left.
package firstrun

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"alsbot/config"
	"alsbot/executor"
	"alsbot/internal/firstrun/dialog"
	"alsbot/internal/firstrun/service"
	"alsbot/internal/firstrun/visit"
	"alsbot/internal/setup/firstconfig"
	"alsbot/internal/text/prose"
	"alsbot/jobs"
)

// Flags are the answers from the command line. An empty one is asked, or keeps the answer of an earlier call.
type Flags struct {
	Cluster, Copies, Patch, Zone, Mail, SMTP string
	Staging, Ignore, Paths                   []string
	Slack, NoSlack, AcceptsHostKeys          bool
}

// InputError is a wrong or missing flag.
type InputError struct{ error }

func (e InputError) Unwrap() error { return e.error }

// Setup is one call.
type Setup struct {
	Flags
	*dialog.Dialog
	// Draft has the servers that the call names. It is nil if there are none.
	Draft *firstconfig.Draft
	// HasBegun is true from the first change on.
	HasBegun bool

	state   service.State
	visit   visit.Visit
	answers firstconfig.Answers
	secrets map[firstconfig.SecretFile]string
	place   service.Place
}

// Run sets alsbot up.
func (s *Setup) Run(ctx context.Context) (err error) {
	if s.visit.Scratch, err = os.MkdirTemp("", "alsbot-setup-"); err != nil {
		return err
	}
	defer os.RemoveAll(s.visit.Scratch) //nolint:errcheck // The directory has no secret.
	defer s.visit.Close()
	for _, step := range []func(context.Context) error{s.checkFlags, service.CanRun, s.recall, s.look, s.ask, s.confirm, s.install, s.start} {
		if err := step(ctx); err != nil {
			return cmp.Or(ctx.Err(), err)
		}
	}
	return nil
}

// recall reads what is set up already.
func (s *Setup) recall(ctx context.Context) (err error) {
	if s.state, err = service.ReadState.Run(ctx, struct{}{}); err != nil {
		return err
	}
	s.secrets = map[firstconfig.SecretFile]string{}
	if s.state.Answers != nil {
		s.answers = *s.state.Answers
	}
	switch {
	case s.state.IsEdited:
		return s.keepConfig()
	case s.Draft == nil && len(s.answers.Servers) == 0:
		return InputError{errors.New("no host is named. Name them as you do for ssh: `alsbot setup web1 db1`. Or use --inventory or --als")}
	}
	return nil
}

// keepConfig refuses the servers that an edited config lacks, because they would get a key that nothing uses.
func (s *Setup) keepConfig() error {
	s.Show("Somebody has edited " + firstconfig.ConfigFile + ", so it stays as it is.")
	if s.Copies+s.Patch+s.Zone+s.Mail+s.SMTP != "" || len(s.Staging)+len(s.Ignore)+len(s.Paths) > 0 || s.Slack || s.NoSlack {
		return InputError{errors.New("flags can't change an edited config. Make the change in that file, and run this with only the hosts")}
	}
	if s.Draft == nil {
		return nil
	}
	for _, server := range slices.Concat(s.Draft.Servers()...) {
		if slices.Contains(s.state.Machines, server.ID()) {
			continue
		}
		entry := "`" + server.Entry() + "` to the hosts of a cluster"
		if server.IsCore {
			entry = "a cluster with `core: " + server.Address + "`"
		}
		return fmt.Errorf("that config doesn't reach %s with %s and %s. Add %s, and run this again",
			server.Name, firstconfig.KeyFile, firstconfig.KnownHostsFile, entry)
	}
	return nil
}

func (s *Setup) look(ctx context.Context) error {
	if s.Draft == nil {
		return nil
	}
	s.Show("Looking at your servers. That changes nothing.")
	s.visit.Accepted, s.visit.Earlier = s.state.KnownHosts, s.answers
	s.visit.Accept = func(keys []executor.HostKeyOf) error { return s.acceptHostKeys(ctx, keys) }
	if err := s.visit.Look(ctx, s.Draft); err != nil {
		return err
	}
	for i := range s.visit.Servers {
		s.visit.Servers[i].Cluster = s.Cluster
	}
	return s.answers.Add(s.visit.Servers)
}

func (s *Setup) acceptHostKeys(ctx context.Context, keys []executor.HostKeyOf) error {
	s.Say("Your ssh doesn't know these host keys:")
	for _, k := range keys {
		s.Show("  " + k.Addr + "  " + k.Fingerprint)
	}
	if s.AcceptsHostKeys {
		s.Show("They are accepted, because of --accept-host-keys.")
		return nil
	}
	s.Show("On a host's console, this prints its keys:\n  cat /etc/ssh/ssh_host_*_key.pub | ssh-keygen -lf -")
	if isYes, err := s.Confirm(ctx, dialog.Question{Prompt: "Do they match?", Default: "no"}); isYes || err != nil {
		return err
	}
	return errors.New("setup logs in to no host with an unknown key. If the keys match, add --accept-host-keys")
}

// checkConfig loads the config that the answers would give.
func (s *Setup) checkConfig() error {
	path := filepath.Join(s.visit.Scratch, "config.yaml")
	if err := os.WriteFile(path, []byte(s.answers.Config()), 0o600); err != nil {
		return err
	}
	cfg, err := config.LoadWithoutSecrets(path, nil)
	if err == nil {
		for _, b := range cfg.Broken {
			err = errors.Join(err, errors.New(b.String()))
		}
		for _, p := range jobs.CheckCommands(cfg) {
			err = errors.Join(err, errors.New(p.Text))
		}
	}
	if err != nil {
		return InputError{errors.New("the answers give no valid config: " + strings.ReplaceAll(err.Error(), path, "config.yaml"))}
	}
	return nil
}

func (s *Setup) confirm(ctx context.Context) error {
	s.showPlan()
	if s.TakesDefaults {
		return nil
	}
	if !s.HasTerminal() {
		return InputError{errors.New("there is no terminal to ask on. To confirm this plan, add --yes")}
	}
	isYes, err := s.Confirm(ctx, dialog.Question{Prompt: "Go ahead? (yes or no)"})
	if err == nil && !isYes {
		return errors.New("setup has stopped, as you wished")
	}
	return err
}

// install writes the config last, so that the service never has a host that it can't log in to.
func (s *Setup) install(ctx context.Context) error {
	s.HasBegun = true
	answers := &s.answers
	if s.state.IsEdited {
		answers = nil
	}
	key, err := service.Prepare.Run(ctx, service.Preparation{Answers: answers, Secrets: s.secrets, MakesDirectory: s.makesDirectory()})
	if err != nil {
		return err
	}
	const byHand = "Add this line to the login's authorized_keys there:\n  "
	// A bastion may give its users no shell. If somebody has added the key by hand, the check passes.
	if err := s.visit.Authorize(ctx, s.visit.Bastions, key); err != nil && ctx.Err() == nil {
		s.Say(prose.Sentence(err.Error()), byHand+key)
	}
	if err := s.visit.Authorize(ctx, s.visit.Nodes, key); err != nil {
		return fmt.Errorf("the service's key isn't on every host yet.\n%w\n%s", err, byHand+key)
	}
	_, err = service.Install.Run(ctx, service.Installation{Answers: answers, Replaces: s.state.Config, Keys: s.visit.Keys})
	return err
}

func (s *Setup) start(ctx context.Context) error {
	failure := service.Start(ctx)
	if errors.Is(failure, context.Canceled) {
		return failure
	}
	outcome, err := service.ReadOutcome.Run(ctx, struct{}{})
	if err == nil {
		s.showOutcome(outcome)
	}
	if failure != nil || slices.ContainsFunc(outcome.Backups, func(b service.Backup) bool { return !b.IsComplete() }) {
		return errors.New("a check or the backup has failed, and the lines above say why")
	}
	if err == nil {
		s.showFarewell()
	}
	return err
}
