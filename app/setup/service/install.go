package service

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"alsbot/app"
	"alsbot/app/setup/change"
	"alsbot/app/setup/firstconfig"
	"alsbot/internal/config"
	"alsbot/internal/machine"
	"alsbot/internal/text/prose"
)

// This file plans the change of the config, and makes it.

// Preview is what some options would change. It contains no secret.
type Preview struct {
	// Base is the digest of the config file that the plan was made for. Lines are the changed lines, and Config is the new config.
	Base   string
	Lines  []change.Line
	Config change.Overview
	// Notes, Proposed, Left, Mergeable and Rotations are those of change.Result.
	Notes, Proposed, Left, Mergeable []string
	Rotations                        []change.Rotation
	// Leaving names the hosts to retire, and MissingKeys the SSH keys that the service doesn't have yet.
	Leaving, MissingKeys []string
	// HasSecrets is true if the change writes a secret file. Encrypts is true if the age identity is among those files.
	HasSecrets, Encrypts bool
	// Trees is that of change.Result. SetsResticPassword is true if the service gets its first password for restic.
	Trees              []change.Tree
	SetsResticPassword bool
}

// apply returns the config and the secret files that would result from the changes that the person asked for. It writes nothing.
//
// --remove may name a host that left the config in an earlier run of setup. That needs no change of the config. But if alsbot's key
// couldn't be removed from that host then, the host is listed in Leaving again.
func (in installed) apply(options change.Options) (change.Result, error) {
	var retries []change.Leaver
	if cfg, err := Load(); err == nil {
		options.Remove, retries = in.splitRemovals(cfg, options.Remove)
	}

	result, err := change.Apply(in.Present, options)
	if err != nil {
		return result, err
	}

	result.Leaving = append(result.Leaving, retries...)
	return result, nil
}

// splitRemovals divides the hosts that --remove names. retries are those that left the config earlier, but may still have alsbot's key,
// for example because they were down. Hosts that left and were cleaned up are dropped. toRemove has all other names, also unknown ones.
func (r record) splitRemovals(cfg *config.Config, names []string) (toRemove []string, retries []change.Leaver) {
	for _, name := range names {
		if hasHost(cfg, name) {
			toRemove = append(toRemove, name)
			continue
		}

		hasLeft := slices.Contains(r.Retired, name)
		for _, l := range r.Leaving {
			if l.Name == name {
				retries = append(retries, l.Leaver)
				hasLeft = true
			}
		}
		if !hasLeft {
			toRemove = append(toRemove, name)
		}
	}
	return toRemove, retries
}

// plan returns a preview of what setup would change with some options, for the person to confirm. It changes nothing.
// It returns an error if alsbot is at work on a host that the options would remove.
func (root Root) plan(ctx context.Context, options change.Options) (Preview, error) {
	current, err := readInstalled(ctx)
	if err != nil {
		return Preview{}, err
	}

	result, err := current.apply(options)
	if err != nil {
		return Preview{}, err
	}

	preview := Preview{
		Base:               digest(current.raw),
		Lines:              result.Difference(current.Text),
		Config:             change.Describe(result.Config, current.IsOwn),
		Notes:              result.Notes,
		Proposed:           result.Proposed,
		Left:               result.Left,
		Mergeable:          result.Mergeable,
		Rotations:          result.Rotations,
		HasSecrets:         len(result.Secrets) > 0,
		Encrypts:           result.Secrets[firstconfig.OfAge] != "",
		Trees:              result.Trees,
		SetsResticPassword: result.Secrets[firstconfig.OfRestic] != "",
	}
	for _, l := range result.Leaving {
		preview.Leaving = prose.Unique(append(preview.Leaving, l.Name))
	}

	for _, h := range preview.Config.Hosts {
		// A key file that --new-key is about to write doesn't count as missing.
		comesFromRotation := slices.ContainsFunc(result.Rotations, func(r change.Rotation) bool { return r.To == h.KeyFile })
		if change.IsOwnKey(h.KeyFile) && !comesFromRotation && !exists(h.KeyFile) {
			preview.MissingKeys = prose.Unique(append(preview.MissingKeys, h.KeyFile))
		}
	}

	return preview, root.refuseIfRunning(ctx, result)
}

// Installation is a confirmed plan.
type Installation struct {
	change.Options
	// Base is Preview.Base of the plan.
	Base string
	// Keys contains the new private key of each rotation, by the rotation's file To.
	Keys map[string]string
	// Authorized contains the machines on which the person's login already added the new keys.
	Authorized      []machine.ID
	TestMailPending bool
}

// install applies a confirmed plan. isDone is false, without an error, if the config is no longer the one that the plan was made for.
func (root Root) install(ctx context.Context, installation Installation) (isDone bool, err error) {
	err = withLock(ctx, func(a account, current installed) (err error) {
		isDone, err = root.installLocked(ctx, a, current, installation)
		return err
	})

	return isDone, err
}

// installLocked applies the plan that the person has confirmed: it replaces the SSH keys, and writes the secrets and the config. If the
// config isn't written, the secret files get their old content back. The caller holds the lock that keeps other runs of setup out.
// isDone is false, without an error, if somebody changed the config after the plan was made.
func (root Root) installLocked(ctx context.Context, a account, current installed, installation Installation) (isDone bool, err error) {
	if digest(current.raw) != installation.Base {
		return false, nil
	}

	result, err := current.apply(installation.Options)
	if err != nil {
		return false, err
	}

	// Record since when the old config asks for each backup, while its file still has the old modification time.
	if result.Old != nil {
		if err := current.noteRequirements(result.Old); err != nil {
			return false, err
		}
	}
	if err := root.refuseIfRunning(ctx, result); err != nil {
		return false, err
	}
	if err := a.rotate(ctx, &current.record, result, installation); err != nil {
		return false, err
	}

	restore, err := a.writeSecrets(result.Secrets)
	if err != nil {
		return false, errors.Join(err, restore())
	}

	current.TestMailPending = current.TestMailPending || installation.TestMailPending
	isDone, err = a.replaceConfig(ctx, current, result)
	if !isDone {
		return false, errors.Join(err, restore())
	}
	return true, nil
}

// writeSecrets writes each secret into its file. restore gives the files that existed their old content back, which the old config needs.
// restore is also valid after an error.
func (a account) writeSecrets(secrets map[string]string) (restore func() error, err error) {
	oldTexts := map[string]string{}
	restore = func() error {
		var errs []error
		for file, text := range oldTexts { // Each file gets its try.
			errs = append(errs, a.writeShared(file, text))
		}
		return errors.Join(errs...)
	}

	for file, text := range secrets {
		old, err := readIfAny(file)
		if err != nil {
			return restore, err
		}
		if old != "" {
			oldTexts[file] = old
		}

		if err := a.writeShared(file, text); err != nil {
			return restore, err
		}
	}
	return restore, nil
}

const (
	formerConfig = firstconfig.ConfigFile + ".old"
	draftConfig  = firstconfig.Directory + "/.config.yaml.new"
)

// replaceConfig checks the new config, saves setup's notes for its next run (setup.json), and puts the new config in the old one's place.
// isDone is false, without an error, if somebody changed the old config in the meantime.
func (a account) replaceConfig(ctx context.Context, current installed, result change.Result) (isDone bool, err error) {
	isChanged := result.Text != current.Text
	isFirstConfig := result.Old == nil
	if isChanged && !isFirstConfig {
		if err := a.tryConfig(ctx, result.Text); err != nil {
			return false, err
		}
	}

	// The lock only keeps other setups out, so a person may have edited the file by now.
	latest, err := readIfAny(firstconfig.ConfigFile)
	if err != nil || latest != current.raw {
		return false, err
	}

	// Written lists the digests of configs that only setup has changed. So a config that was edited by hand keeps counting as edited.
	if !current.IsEdited {
		current.Written = []string{digest(current.raw), digest(result.Text)}
	}
	current.Answers.Paths = result.NamedPaths
	for _, l := range result.Leaving {
		current.noteLeaver(l)
	}
	if err := current.save(); err != nil {
		return false, err
	}

	if !isChanged {
		return true, nil
	}
	if isFirstConfig {
		err = a.writeShared(firstconfig.ConfigFile, result.Text)
	} else {
		err = rewrite(firstconfig.ConfigFile, current.raw, result.Text)
	}
	return err == nil, err
}

// rewrite saves the old text as config.yaml.old, and writes the new text to path, or to the file that path links to. Both files get the
// owner and the mode of the present file.
func rewrite(path, old, text string) error {
	path, err := filepath.EvalSymlinks(path)
	if err != nil {
		return err
	}

	info, err := os.Stat(path)
	if err != nil {
		return err
	}

	stat := info.Sys().(*syscall.Stat_t)
	owner := account{int(stat.Uid), int(stat.Gid)}
	if err := owner.write(formerConfig, old, info.Mode().Perm()); err != nil {
		return err
	}
	return owner.write(path, text, info.Mode().Perm())
}

// tryConfig returns an error if a new config fails `alsbot check`, while the present config passes.
func (a account) tryConfig(ctx context.Context, text string) error {
	defer os.Remove(draftConfig) //nolint:errcheck // The next call replaces it.

	if err := a.writeShared(draftConfig, text); err != nil {
		return err
	}

	next, err := checkAsService(ctx, draftConfig)
	if err != nil {
		return err
	}
	if next.isGood {
		return nil
	}

	present, err := checkAsService(ctx, firstconfig.ConfigFile)
	if err != nil {
		return err
	}
	if !present.isGood { // The change may not be the cause.
		return nil
	}

	var lines strings.Builder
	for _, c := range next.Checks {
		if c.Result == "bad" {
			app.PrintChecks(&lines)(c)
		}
	}

	faults := strings.TrimSpace(lines.String() + next.Error)
	return errors.New("the old config stays, because the new one fails `alsbot check`:\n" +
		strings.ReplaceAll(faults, draftConfig, firstconfig.ConfigFile))
}
