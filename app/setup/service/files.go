package service

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/google/renameio/v2"

	"alsbot/app/setup/change"
	"alsbot/app/setup/firstconfig"
	"alsbot/app/setup/visit"
	"alsbot/app/trust"
	"alsbot/executor"
	"alsbot/internal/text/prose"
)

// This file writes the files of the service.

// account is the owner of a file.
type account struct{ uid, gid int }

func serviceAccount() (a account, err error) {
	u, err := user.Lookup(Name)
	if err != nil {
		return a, errors.New("there is no user alsbot for the service. Install alsbot's package first, as docs/install.md shows")
	}
	_, err = fmt.Sscan(u.Uid+" "+u.Gid, &a.uid, &a.gid)
	return a, err
}

// write replaces a file. A file with the same text stays as it is.
func (a account) write(path, text string, mode os.FileMode) error {
	if old, err := readIfAny(path); err != nil || old == text {
		return err
	}

	file, err := renameio.NewPendingFile(path, renameio.WithTempDir(filepath.Dir(path)))
	if err != nil {
		return err
	}
	defer file.Cleanup() //nolint:errcheck // Only root and the service can read what is left.

	_, err = file.WriteString(text)
	if err := errors.Join(err, file.Chown(a.uid, a.gid), file.Chmod(mode)); err != nil {
		return err
	}
	return file.CloseAtomicallyReplace()
}

// share writes a file that the service can read, and only root can change.
func (a account) share(path, text string) error { return account{gid: a.gid}.write(path, text, 0o640) }

// lock keeps a second setup from writing at the same time.
func lock(a account) (unlock func(), err error) {
	if err := os.Mkdir(firstconfig.Directory, 0o750); err == nil {
		if err := os.Chown(firstconfig.Directory, 0, a.gid); err != nil {
			return nil, err
		}
	}
	dir, err := os.Open(firstconfig.Directory)
	if err != nil {
		return nil, err
	}
	return func() { _ = dir.Close() }, syscall.Flock(int(dir.Fd()), syscall.LOCK_EX)
}

func (a account) makeDirectory(path string) error {
	err := os.Mkdir(path, 0o700)
	if err != nil && !errors.Is(err, os.ErrExist) {
		return fmt.Errorf("the directory for copies can't be made: %w. Create it on the file server, for the user ID %d", err, a.uid)
	}
	_ = os.Lchown(path, a.uid, a.gid) // A file server may refuse this and still let the service write. The check finds out.
	return nil
}

// addHostKeys adds the keys of the hosts that the service doesn't know. Like `alsbot trust`, it never replaces a key.
func (root Root) addHostKeys(ctx context.Context, file string, keys []executor.HostKeyOf) error {
	added := trust.Addition{File: file}
	text, err := readIfAny(added.File)
	lines := strings.FieldsFunc(text, func(r rune) bool { return r == '\n' })
	for _, k := range keys {
		if len(executor.KnownKeys(executor.Target{Addr: k.Addr, KnownHosts: added.File})) == 0 && !slices.Contains(lines, k.Line) {
			lines = append(lines, k.Line)
			added.Keys = append(added.Keys, k.Addr+" "+k.Type+" "+k.Fingerprint)
		}
	}
	if err != nil || len(added.Keys) == 0 {
		return err
	}

	if cfg, err := Load(); err == nil { // Without a config, there is no audit log yet.
		if err := root.NoteTrust(ctx, cfg, added); err != nil {
			return fmt.Errorf("no host key was added, because the audit log can't be written: %w", err)
		}
	}

	return account{}.write(added.File, strings.Join(lines, "\n")+"\n", 0o644)
}

// alone calls work while no other setup writes.
func alone(ctx context.Context, work func(account, installed) error) error {
	a, err := serviceAccount()
	if err != nil {
		return err
	}

	unlock, err := lock(a)
	if err != nil {
		return err
	}
	defer unlock()

	in, err := readInstalled(ctx)
	if err != nil {
		return err
	}
	return work(a, in)
}

// Preparation is what the service needs before a config can name a server.
type Preparation struct {
	// Directory is that of the copies, if it has to be made.
	Directory string
	// Hosts are the servers of this call, as the new config has them. Local is the one that gets its login without SSH.
	Hosts    []change.Host
	Local    *change.Host
	HostKeys []executor.HostKeyOf
	// Coming has the public keys for the files To of some rotations.
	Coming    map[string]string
	Rotations []change.Rotation
}

func (root Root) prepare(ctx context.Context, p Preparation) (map[string]visit.Key, error) {
	keys := map[string]visit.Key{}
	return keys, alone(ctx, func(a account, in installed) (err error) {
		for _, r := range p.Rotations {
			keys[r.To] = visit.Key{Public: p.Coming[r.To], Former: publicKeyIn(r.From)}
			in.Spread = prose.Unique(append(in.Spread, p.Coming[r.To]))
			err = in.save()
		}

		if p.Directory != "" {
			err = cmp.Or(err, a.makeDirectory(p.Directory))
		}

		var knownHosts []string
		for _, h := range p.Hosts {
			knownHosts = prose.Unique(append(knownHosts, h.KnownHosts))
			if key := keys[h.KeyFile]; h.KeyFile != "" && key.Public == "" && err == nil {
				key.Public, err = a.key(h.KeyFile)
				keys[h.KeyFile] = key
			}
		}

		for _, file := range knownHosts {
			err = cmp.Or(err, root.addHostKeys(ctx, file, p.HostKeys))
		}

		if err == nil && p.Local != nil && p.Local.KeyFile != "" {
			return admitHere(ctx, p.Local.User, keys[p.Local.KeyFile])
		}
		return err
	})
}
