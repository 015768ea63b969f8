package service

import (
	"cmp"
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
	"alsbot/internal/machine"
	"alsbot/internal/text/prose"
)

// This file plans the change of the config, and makes it.

// Preview is what some wishes would change. It has no secret.
type Preview struct {
	// Base identifies the config that the plan is for.
	Base   string
	Lines  []change.Line
	Config change.Overview
	// Notes, Proposed, Left, Mergeable and Rotations are those of change.Result.
	Notes, Proposed, Left, Mergeable []string
	Rotations                        []change.Rotation
	// Leaving names the hosts to retire, and MissingKeys the SSH keys that the service doesn't have yet.
	Leaving, MissingKeys []string
	HasSecrets, Encrypts bool
	// Trees is that of change.Result. SetsResticPassword is true if the service gets its first password for restic.
	Trees              []change.Tree
	SetsResticPassword bool
}

// apply returns the result of some wishes. A host that has left the config already needs no change of it.
func (in installed) apply(w change.Options) (change.Result, error) {
	var again []change.Leaver
	if cfg, err := Load(); err == nil {
		w.Remove = slices.DeleteFunc(slices.Clone(w.Remove), func(name string) bool {
			if hasHost(cfg, name) {
				return false
			}

			hasLeft := slices.Contains(in.Retired, name)
			for _, l := range in.Leaving {
				if l.Name == name {
					again = append(again, l.Leaver)
					hasLeft = true
				}
			}

			return hasLeft
		})
	}

	result, err := change.Apply(in.Present, w)
	result.Leaving = append(result.Leaving, again...)
	return result, err
}

func (root Root) plan(ctx context.Context, w change.Options) (p Preview, err error) {
	in, err := readInstalled(ctx)
	if err != nil {
		return p, err
	}

	r, err := in.apply(w)
	if err != nil {
		return p, err
	}

	p = Preview{Base: digest(in.raw), Lines: r.Difference(in.Text), Config: change.Describe(r.Config, in.IsOwn), Notes: r.Notes,
		Proposed: r.Proposed, Left: r.Left, Mergeable: r.Mergeable, Rotations: r.Rotations, HasSecrets: len(r.Secrets) > 0,
		Encrypts: r.Secrets[firstconfig.OfAge] != "", Trees: r.Trees,
		SetsResticPassword: r.Secrets[firstconfig.OfRestic] != ""}
	for _, l := range r.Leaving {
		p.Leaving = prose.Unique(append(p.Leaving, l.Name))
	}

	for _, h := range p.Config.Hosts {
		isSuccessor := slices.ContainsFunc(r.Rotations, func(one change.Rotation) bool { return one.To == h.KeyFile })
		if change.IsOwnKey(h.KeyFile) && !isSuccessor && !exists(h.KeyFile) {
			p.MissingKeys = prose.Unique(append(p.MissingKeys, h.KeyFile))
		}
	}

	return p, root.refuseIfAtWork(ctx, r)
}

// Installation is a confirmed plan.
type Installation struct {
	change.Options
	Base string
	// Keys has the private key for the file To of each rotation.
	Keys map[string]string
	// Authorized has the machines on which the person's login has added the new keys.
	Authorized      []machine.ID
	TestMailPending bool
}

func (root Root) install(ctx context.Context, i Installation) (isDone bool, err error) {
	err = withLock(ctx, func(a account, in installed) error {
		if digest(in.raw) != i.Base {
			return nil
		}

		r, err := in.apply(i.Options)
		if err != nil {
			return err
		}

		if r.Old != nil {
			err = in.noteDemands(r.Old)
		}
		if err := cmp.Or(err, root.refuseIfAtWork(ctx, r)); err != nil {
			return err
		}
		if err := a.rotate(ctx, &in.record, r, i); err != nil {
			return err
		}

		restore, err := a.shareAll(r.Secrets)
		if err == nil {
			in.TestMailPending = in.TestMailPending || i.TestMailPending
			isDone, err = a.replaceConfig(ctx, in, r)
		}

		if !isDone {
			return errors.Join(err, restore())
		}
		return nil
	})

	return isDone, err
}

// shareAll writes some secrets. restore gives the files that existed their old content, which the old config needs.
func (a account) shareAll(secrets map[string]string) (restore func() error, err error) {
	former := map[string]string{}
	for file, text := range secrets {
		old, unread := readIfAny(file)
		if old != "" {
			former[file] = old
		}
		if unread == nil {
			unread = a.writeShared(file, text)
		}
		err = errors.Join(err, unread)
	}

	return func() (err error) {
		for file, text := range former {
			err = errors.Join(err, a.writeShared(file, text))
		}
		return err
	}, err
}

const (
	formerConfig = firstconfig.ConfigFile + ".old"
	draftConfig  = firstconfig.Directory + "/.config.yaml.new"
)

// replaceConfig puts a new config in the place of the old one, unless somebody has changed that in the meantime.
func (a account) replaceConfig(ctx context.Context, in installed, r change.Result) (isDone bool, err error) {
	isChanged := r.Text != in.Text
	if isChanged && r.Old != nil {
		if err := a.tryConfig(ctx, r.Text); err != nil {
			return false, err
		}
	}

	if now, err := readIfAny(firstconfig.ConfigFile); err != nil || now != in.raw {
		return false, err
	}
	if !in.IsEdited {
		in.Written = []string{digest(in.raw), digest(r.Text)}
	}

	in.Answers.Paths = r.NamedPaths
	for _, l := range r.Leaving {
		in.Leaving = append(slices.DeleteFunc(in.Leaving, func(had leaver) bool { return had.Name == l.Name && had.Cluster == l.Cluster }),
			leaver{l, true})
	}

	if err := in.save(); err != nil || !isChanged {
		return err == nil, err
	}

	if r.Old == nil {
		err = a.writeShared(firstconfig.ConfigFile, r.Text)
	} else {
		err = rewrite(firstconfig.ConfigFile, in.raw, r.Text)
	}

	return err == nil, err
}

// rewrite keeps the old text beside the config, and replaces the file that it leads to. Both keep its owner and its mode.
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

// tryConfig refuses a text for which `alsbot check` finds a fault that the present config doesn't have.
func (a account) tryConfig(ctx context.Context, text string) error {
	defer os.Remove(draftConfig) //nolint:errcheck // The next call replaces it.

	if err := a.writeShared(draftConfig, text); err != nil {
		return err
	}

	next, err := checkAsService(ctx, draftConfig)
	if err != nil || next.isGood {
		return err
	}
	if present, err := checkAsService(ctx, firstconfig.ConfigFile); err != nil || !present.isGood {
		return err
	}

	var lines strings.Builder
	for _, c := range next.Checks {
		if c.Result == "bad" {
			app.PrintChecks(&lines)(c)
		}
	}

	return errors.New("the old config stays, because the new one fails `alsbot check`:\n" +
		strings.ReplaceAll(strings.TrimSpace(lines.String()+next.Error), draftConfig, firstconfig.ConfigFile))
}
