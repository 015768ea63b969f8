// Package setup is `alsbot setup`, which leads from the installed package to the first verified copy, and makes the later changes.
//
// It runs as the person who can reach the servers. Package visit uses that person's login, package service does what needs root, and
// package change edits the config. Nothing changes before the person has confirmed the plan. After that, every step can be repeated, so a
// second call does what is left. A "call" is one run of `alsbot setup`, and the "first call" is the one that finds no config.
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

// Flags are the answers from the command line. The first call asks for the missing answers. A later call leaves those settings alone.
type Flags struct {
	Cluster, Copies, Patch, UpdateStacks, Zone, Mail, SMTP, MailFrom, Ping, Restic string
	Staging, Ignore, Paths, Remove                                                 []string
	Slack, NoSlack, AcceptsHostKeys, NewKey                                        bool
	Encrypt, NoEncrypt, KeysSaved                                                  bool
	All                                                                            *bool
}

// InputError is a wrong or missing flag.
type InputError struct{ error }

func (e InputError) Unwrap() error { return e.error }

// Setup is one call of `alsbot setup`.
type Setup struct {
	Flags
	*dialog.Dialog
	// Wanted contains the servers on the command line. Resolve asks the person's ssh how to reach the given servers.
	Wanted  []firstconfig.Wanted
	Resolve func([]firstconfig.Wanted) (*firstconfig.Draft, error)
	// HasBegun is true once setup has started to change something.
	HasBegun bool

	state   service.State   // state is what was set up before this call.
	visit   visit.Visit     // visit holds the person's connections to the servers.
	options change.Options  // options collects the flags and the answers.
	preview service.Preview // preview is what the options would change.
	copyDir service.CopyDir // copyDir is the directory for copies. It is zero for a bucket.
	// keys contains the new private key for each file that --new-key replaces.
	keys map[string]string
	// archive is the file with all new keys, which the person has to save elsewhere.
	archive      string
	hasTriedMail bool
}

// Run inspects the servers, asks the questions, installs the confirmed config, and starts the service.
func (s *Setup) Run(ctx context.Context) (err error) {
	if s.visit.Scratch, err = os.MkdirTemp("", "alsbot-setup-"); err != nil {
		return err
	}
	defer os.RemoveAll(s.visit.Scratch) //nolint:errcheck // The directory has no secret.
	defer s.visit.Close()

	steps := []func(context.Context) error{
		s.applyFlags, service.CanRun, s.readState, s.inspect, s.resolveLocalhost, s.ask, s.install, s.installZstd, s.prepareRestic, s.start,
	}
	for _, step := range steps {
		if err := step(ctx); err != nil {
			return cmp.Or(ctx.Err(), err)
		}
	}

	return nil
}

// readState reads the service's present config, if there is one, and refuses a command line that doesn't fit it. Without a config, the
// command line has to name a host, and the time zone defaults to that of this machine.
func (s *Setup) readState(ctx context.Context) (err error) {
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

// checkRemoval refuses `--remove web1 web2`, where the person forgot the comma between two hosts of the config. --remove would get only
// web1, and web2 would count as a host to set up.
func (s *Setup) checkRemoval() error {
	if len(s.Remove) == 0 {
		return nil
	}

	for _, w := range s.Wanted {
		name := firstconfig.NameOf(w.Host)
		if s.isInConfig(name) {
			return flagError("remove", fmt.Errorf("%s is named as a host to keep. To retire several hosts, put commas between them: --remove %s",
				name, strings.Join(prose.Unique(append(s.options.Remove, name)), ",")))
		}
	}
	return nil
}

// isInConfig reports whether the config had a host with this name before this call.
func (s *Setup) isInConfig(name string) bool {
	return slices.ContainsFunc(s.present().Hosts, func(h change.Host) bool { return h.Name == name })
}

// isFirst reports whether this is the first call of setup, which means that there is no config yet.
func (s *Setup) isFirst() bool { return s.state.Config == nil }

// present returns the overview of the config as it was before this call. On the first call, the overview is empty.
func (s *Setup) present() change.Overview {
	if s.state.Config == nil {
		return change.Overview{}
	}
	return *s.state.Config
}

// tryOptions applies edit to the changes that the person has asked for so far, and has root work out the resulting config as s.preview.
// It writes no file. If that config would be invalid, it keeps the earlier options, and returns an InputError.
func (s *Setup) tryOptions(ctx context.Context, edit func(*change.Options)) error {
	options := s.options
	edit(&options)

	preview, err := service.Plan.Run(ctx, options)
	if errors.As(err, new(service.RefusedError)) {
		return InputError{err}
	}
	if err != nil {
		return err
	}

	s.options = options
	s.preview = preview
	return nil
}

// plan updates the preview for the current options.
func (s *Setup) plan(ctx context.Context) error { return s.tryOptions(ctx, func(*change.Options) {}) }

// confirm shows the plan, and returns nil if the person accepts it, by an answer or with --yes.
func (s *Setup) confirm(ctx context.Context) error {
	s.showPlan()
	if s.TakesDefaults || s.onlyConfirmsKeys() {
		return nil
	}
	if !s.HasTerminal() {
		return InputError{errors.New("there is no terminal to ask on. To confirm this plan, add --yes")}
	}

	isYes, err := s.Confirm(ctx, dialog.Question{Prompt: "Go ahead? (yes or no)"})
	if err != nil {
		return err
	}
	if !isYes {
		return errors.New("setup has stopped, as you wished")
	}
	return nil
}

// install has the plan confirmed, and applies it. If somebody edits the config in the meantime, it plans again on top of that edit.
func (s *Setup) install(ctx context.Context) error {
	for {
		for _, step := range []func(context.Context) error{s.plan, s.makeKeys, s.confirm} {
			if err := step(ctx); err != nil {
				return err
			}
		}

		s.HasBegun = true
		if isDone, err := s.applyPlan(ctx); isDone || err != nil {
			return err
		}

		s.Say("Somebody has edited " + firstconfig.ConfigFile + " in the meantime. That edit stays, and this is the new plan.")
	}
}

// applyPlan makes the service's keys, adds them on the hosts, and writes the config. isDone is false if somebody edited the config after
// the plan was made.
//
// The service gets its logins before its config names the hosts. Only the first config is written earlier, so that a failed login doesn't
// lose the answers.
func (s *Setup) applyPlan(ctx context.Context) (isDone bool, err error) {
	publicKeys, err := service.Prepare.Run(ctx, s.preparation())
	if err != nil {
		return false, err
	}

	installation := service.Installation{
		Options: s.options, Base: s.preview.Base, Keys: s.keys, TestMailPending: s.isTestMailPending(),
	}
	for _, login := range s.visit.Nodes {
		installation.Authorized = append(installation.Authorized, machine.IDOf(login.Addr, login.Via))
	}

	if err := s.haveKeysSaved(ctx, &installation); err != nil {
		return false, err
	}

	if s.isFirst() {
		isDone, err = service.Install.Run(ctx, installation)
		if err != nil || !isDone {
			return false, err
		}
		return true, s.authorize(ctx, publicKeys)
	}

	if err := s.authorize(ctx, publicKeys); err != nil {
		return false, err
	}
	return service.Install.Run(ctx, installation)
}

// preparation lists what root has to prepare before the new config can work: the directory for copies of backups, SSH keys and host keys.
// Rotations are the SSH keys that --new-key replaces, and Coming gets the public half of each new key.
func (s *Setup) preparation() service.Preparation {
	preparation := service.Preparation{HostKeys: s.visit.Keys, Coming: map[string]string{}, Rotations: s.preview.Rotations}
	if s.makesDirectory() {
		preparation.Directory = s.copyDir.Directory
	}

	for _, server := range s.options.Servers {
		h, _ := s.preview.Config.Host(server.Server)
		preparation.Hosts = append(preparation.Hosts, h)
		// IsLocal marks this machine if setup inspected it without SSH. Root then creates the service's login here.
		if server.IsLocal {
			preparation.Local = &h
		}
	}

	for file, key := range s.keys {
		preparation.Coming[file] = service.PublicKey(key)
	}

	return preparation
}

// authorize uses the person's logins to add the service's public key on the bastions and the hosts. publicKeys contains the key for each
// key file of the config.
func (s *Setup) authorize(ctx context.Context, publicKeys map[string]visit.Key) error {
	keyFor := func(server firstconfig.Server) visit.Key {
		h, _ := s.preview.Config.Host(server)
		return publicKeys[h.KeyFile]
	}

	// A failure on a bastion is only shown, because a bastion may give its users no shell. Somebody may have added the key by hand.
	if err := s.visit.Authorize(ctx, s.visit.Bastions, keyFor); err != nil && ctx.Err() == nil {
		s.Say(err.Error())
	}
	if err := s.visit.Authorize(ctx, s.visit.Nodes, keyFor); err != nil {
		return fmt.Errorf("the service's key isn't on every host yet.\n%w", err)
	}
	return nil
}

var errCheckOrBackupFailed = errors.New("the config is in place, but a check or the backup has failed. The lines above say why")

// start has root check the config, start the service and take the first backups. Then it shows the outcome, also after a failure.
func (s *Setup) start(ctx context.Context) error {
	var backedUpHosts []string // These hosts had backups before this call, so they may have been rebuilt and need a restore.
	for _, server := range s.options.Servers {
		if h, isKnown := s.present().Host(server.Server); isKnown && h.HasBackups() {
			backedUpHosts = append(backedUpHosts, h.Name)
		}
	}

	err := service.Start(ctx, backedUpHosts)
	if errors.Is(err, context.Canceled) {
		return err
	}
	hasFailed := err != nil // Start prints its own errors.

	outcome, err := service.ReadOutcome.Run(ctx, backedUpHosts)
	if err != nil {
		if hasFailed {
			return errCheckOrBackupFailed
		}
		return err
	}

	// Restores has a command for each host that lacks all its data, as after a rebuild.
	if len(outcome.Restores) > 0 {
		s.offerRestores(outcome.Restores)
		if hasFailed {
			return errors.New("the config is in place, but a check has failed. The lines above say why")
		}
		return nil
	}

	s.showOutcome(outcome)
	if hasFailed || !outcome.IsComplete() {
		return errCheckOrBackupFailed
	}

	s.showFarewell()
	return nil
}
