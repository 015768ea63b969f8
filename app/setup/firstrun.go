// Package setup is `alsbot setup`, which leads from the installed package to the first verified copy, and makes the later changes.
//
// It runs as the person who can reach the servers. Package visit uses that login, package service does what needs root, and package change
// edits the config. Nothing changes before the person has confirmed the plan. After that, every step can be repeated, so a second call does
// what is left.
package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"alsbot/app/setup/change"
	"alsbot/app/setup/dialog"
	"alsbot/app/setup/firstconfig"
	"alsbot/app/setup/service"
	"alsbot/app/setup/visit"
	"alsbot/internal/machine"
	"alsbot/internal/text/prose"
)

// Flags are the answers from the command line. The first call asks for the empty ones, and a later call leaves those as they are.
type Flags struct {
	Cluster, Copies, Patch, Zone, Mail, SMTP, MailFrom, Ping, Restic string
	Staging, Ignore, Paths, Remove                                   []string
	Slack, NoSlack, AcceptsHostKeys, NewKey                          bool
	Encrypt, NoEncrypt, KeysSaved                                    bool
	All                                                              *bool
}

// InputError is a wrong or missing flag.
type InputError struct{ error }

func (e InputError) Unwrap() error { return e.error }

// Setup is one call.
type Setup struct {
	Flags
	*dialog.Dialog
	// Wanted has the servers that the call names. Resolve asks the person's ssh how to reach some of them.
	Wanted  []firstconfig.Wanted
	Resolve func([]firstconfig.Wanted) (*firstconfig.Draft, error)
	// HasBegun is true from the first change on.
	HasBegun bool

	state   service.State
	visit   visit.Visit
	options change.Options
	preview service.Preview
	place   service.CopyDir
	// keys has the new private key for each file that --new-key replaces.
	keys map[string]string
	// archive is the file with all new keys, which the person has to save elsewhere.
	archive      string
	hasTriedMail bool
}

// Run sets alsbot up.
func (s *Setup) Run(ctx context.Context) (err error) {
	if s.visit.Scratch, err = os.MkdirTemp("", "alsbot-setup-"); err != nil {
		return err
	}
	defer os.RemoveAll(s.visit.Scratch) //nolint:errcheck // The directory has no secret.
	defer s.visit.Close()

	for _, step := range []func(context.Context) error{s.takeFlags, service.CanRun, s.recall, s.inspect, s.nameThisMachine, s.ask,
		s.install, s.prepareRestic, s.start} {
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
	if !s.isFirst() {
		return s.checkRemoval()
	}
	if len(s.Wanted) == 0 {
		return InputError{errors.New("no host is named. Name them as you do for ssh: `alsbot setup web1 db1`. " +
			"For this machine alone, run `alsbot setup localhost`. Or use --inventory or --als")}
	}

	s.options.NewKey = false // The first key is new anyway.
	s.options.Zone = cmp.Or(s.options.Zone, ownZone())
	return nil
}

// checkRemoval refuses `--remove web1 web2`, which would retire one host and keep the other.
func (s *Setup) checkRemoval() error {
	for _, w := range s.Wanted {
		name := firstconfig.NameOf(w.Host)
		if len(s.Remove) > 0 && slices.ContainsFunc(s.present().Hosts, func(h change.Host) bool { return h.Name == name }) {
			return ofFlag("remove", fmt.Errorf("%s is named as a host to keep. To retire several hosts, put commas between them: --remove %s",
				name, strings.Join(prose.Unique(append(s.options.Remove, name)), ",")))
		}
	}
	return nil
}

func (s *Setup) isFirst() bool { return s.state.Config == nil }

// present returns the overview of the config before this call. That of the first call is empty.
func (s *Setup) present() change.Overview { return *cmp.Or(s.state.Config, &change.Overview{}) }

// try changes the wishes, unless the config can't follow.
func (s *Setup) try(ctx context.Context, edit func(*change.Options)) error {
	wishes := s.options
	edit(&wishes)
	preview, err := service.Plan.Run(ctx, wishes)
	if errors.As(err, new(service.RefusedError)) {
		return InputError{err}
	}

	if err == nil {
		s.options = wishes
		s.preview = preview
	}

	return err
}

func (s *Setup) plan(ctx context.Context) error { return s.try(ctx, func(*change.Options) {}) }

func (s *Setup) confirm(ctx context.Context) error {
	s.showPlan()
	if s.TakesDefaults || s.onlyConfirmsKeys() {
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

// install makes the change. If somebody edits the config in the meantime, it plans again on top of that edit.
func (s *Setup) install(ctx context.Context) error {
	for {
		for _, step := range []func(context.Context) error{s.plan, s.makeKeys, s.confirm} {
			if err := step(ctx); err != nil {
				return err
			}
		}
		s.HasBegun = true
		if isDone, err := s.carryOut(ctx); isDone || err != nil {
			return err
		}
		s.Say("Somebody has edited " + firstconfig.ConfigFile + " in the meantime. That edit stays, and this is the new plan.")
	}
}

// carryOut gives the service its logins before its config names them. Only the first config goes ahead, so that no answer is lost.
func (s *Setup) carryOut(ctx context.Context) (isDone bool, err error) {
	public, err := service.Prepare.Run(ctx, s.preparation())
	if err != nil {
		return false, err
	}

	in := service.Installation{Options: s.options, Base: s.preview.Base, Keys: s.keys, TestMailPending: s.isTestMailPending()}
	for _, l := range s.visit.Nodes {
		in.Authorized = append(in.Authorized, machine.IDOf(l.Addr, l.Via))
	}

	if err := s.haveKeysSaved(ctx, &in); err != nil {
		return false, err
	}

	if s.isFirst() {
		if isDone, err = service.Install.Run(ctx, in); !isDone {
			return false, err
		}
		return true, s.authorize(ctx, public)
	}

	if err := s.authorize(ctx, public); err != nil {
		return false, err
	}
	return service.Install.Run(ctx, in)
}

func (s *Setup) preparation() service.Preparation {
	p := service.Preparation{HostKeys: s.visit.Keys, Coming: map[string]string{}, Rotations: s.preview.Rotations}
	if s.makesDirectory() {
		p.Directory = s.place.Directory
	}

	for _, server := range s.options.Servers {
		h, _ := s.preview.Config.Host(server.Server)
		p.Hosts = append(p.Hosts, h)
		if server.IsLocal {
			p.Local = &h
		}
	}

	for file, key := range s.keys {
		p.Coming[file] = service.PublicKey(key)
	}

	return p
}

func (s *Setup) authorize(ctx context.Context, public map[string]visit.Key) error {
	keyFor := func(server firstconfig.Server) visit.Key {
		h, _ := s.preview.Config.Host(server)
		return public[h.KeyFile]
	}

	// A bastion may give its users no shell. If somebody has added the key by hand, the check passes.
	if err := s.visit.Authorize(ctx, s.visit.Bastions, keyFor); err != nil && ctx.Err() == nil {
		s.Say(err.Error())
	}
	if err := s.visit.Authorize(ctx, s.visit.Nodes, keyFor); err != nil {
		return fmt.Errorf("the service's key isn't on every host yet.\n%w", err)
	}
	return nil
}

func (s *Setup) start(ctx context.Context) error {
	var known []string
	for _, server := range s.options.Servers {
		if h, isKnown := s.present().Host(server.Server); isKnown && h.HasBackups() {
			known = append(known, h.Name)
		}
	}

	failure := service.Start(ctx, known)
	if errors.Is(failure, context.Canceled) {
		return failure
	}

	outcome, err := service.ReadOutcome.Run(ctx, known)
	if len(outcome.Restores) > 0 {
		s.offerRestores(outcome.Restores)
		if failure != nil {
			return errors.New("the config is in place, but a check has failed. The lines above say why")
		}
		return nil
	}

	if err == nil {
		s.showOutcome(outcome)
	}
	if failure != nil || !outcome.IsComplete() {
		return errors.New("the config is in place, but a check or the backup has failed. The lines above say why")
	}

	if err == nil {
		s.showFarewell()
	}
	return err
}
