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

// account is the owner of a file. The zero value is root.
type account struct{ uid, gid int }

// owns reports whether a file belongs to the account's user.
func (a account) owns(info os.FileInfo) bool { return int(info.Sys().(*syscall.Stat_t).Uid) == a.uid }

// serviceAccount returns the user and the group that the service runs as.
func serviceAccount() (a account, err error) {
	u, err := user.Lookup(Name)
	if err != nil {
		return a, errors.New("there is no user alsbot for the service. Install alsbot's package first, as docs/guide/install.md shows")
	}
	_, err = fmt.Sscan(u.Uid+" "+u.Gid, &a.uid, &a.gid)
	return a, err
}

// write replaces a file atomically, and gives it to the account. A file that has the same text already stays as it is.
func (a account) write(path, text string, mode os.FileMode) error {
	if old, err := readIfAny(path); err != nil || old == text {
		return err
	}

	file, err := renameio.NewPendingFile(path, renameio.WithTempDir(filepath.Dir(path)))
	if err != nil {
		return err
	}
	defer file.Cleanup() //nolint:errcheck // Only root and the service can read what is left.

	if _, err := file.WriteString(text); err != nil {
		return err
	}
	if err := file.Chown(a.uid, a.gid); err != nil {
		return err
	}
	if err := file.Chmod(mode); err != nil {
		return err
	}
	return file.CloseAtomicallyReplace()
}

// writeShared writes a file that the service can read, and only root can change.
func (a account) writeShared(path, text string) error {
	rootWithGroup := account{gid: a.gid}
	return rootWithGroup.write(path, text, 0o640)
}

// lock waits for an exclusive lock on the service's directory, which keeps a second setup from writing at the same time.
// It creates the directory if it is missing.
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

	unlock = func() { _ = dir.Close() } // Closing the directory releases the lock.
	err = syscall.Flock(int(dir.Fd()), syscall.LOCK_EX)
	return unlock, err
}

// makeDirectory creates the directory for copies unless it exists, and gives it to the account.
func (a account) makeDirectory(path string) error {
	err := os.Mkdir(path, 0o700)
	if err != nil && !errors.Is(err, os.ErrExist) {
		return fmt.Errorf("the directory for copies can't be made: %w. Create it on the file server, for the user ID %d", err, a.uid)
	}
	_ = os.Lchown(path, a.uid, a.gid) // A file server may refuse this and still let the service write. `alsbot check` finds out.
	return nil
}

// addHostKeys adds to a known_hosts file the keys of those hosts that it has no key for. Like `alsbot trust`, it never replaces a key, and
// first records the keys in the audit log.
func (root Root) addHostKeys(ctx context.Context, file string, keys []executor.HostKeyOf) error {
	text, err := readIfAny(file)
	if err != nil {
		return err
	}

	added := trust.Addition{File: file}
	lines := strings.FieldsFunc(text, func(r rune) bool { return r == '\n' })
	for _, key := range keys {
		isHostKnown := len(executor.KnownKeys(executor.Target{Addr: key.Addr, KnownHosts: file})) > 0
		if !isHostKnown && !slices.Contains(lines, key.Line) {
			lines = append(lines, key.Line)
			added.Keys = append(added.Keys, key.Addr+" "+key.Type+" "+key.Fingerprint)
		}
	}
	if len(added.Keys) == 0 {
		return nil
	}

	if cfg, err := Load(); err == nil { // Without a config, there is no audit log yet.
		if err := root.NoteTrust(ctx, cfg, added); err != nil {
			return fmt.Errorf("no host key was added, because the audit log can't be written: %w", err)
		}
	}

	return account{}.write(file, strings.Join(lines, "\n")+"\n", 0o644)
}

// withLock calls work while no other setup writes. work gets the service's account, and the files as they are under the lock.
func withLock(ctx context.Context, work func(account, installed) error) error {
	a, err := serviceAccount()
	if err != nil {
		return err
	}

	unlock, err := lock(a)
	if err != nil {
		return err
	}
	defer unlock()

	current, err := readInstalled(ctx)
	if err != nil {
		return err
	}
	return work(a, current)
}

// Preparation is what the service needs before a config can name a server.
type Preparation struct {
	// Directory is the directory for copies, if it has to be made.
	Directory string
	// Hosts are the servers of this call, as the new config has them. Local is the one that gets its login without SSH.
	Hosts    []change.Host
	Local    *change.Host
	HostKeys []executor.HostKeyOf
	// Coming contains the new public key of each rotation, by the rotation's file To.
	Coming    map[string]string
	Rotations []change.Rotation
}

// prepare makes the directory for copies and the missing SSH keys, adds the host keys, and lets the service log in to its own host.
// It returns the public key for each key file, which the caller has to add on the other hosts.
func (root Root) prepare(ctx context.Context, p Preparation) (map[string]visit.Key, error) {
	keys := map[string]visit.Key{}
	err := withLock(ctx, func(a account, current installed) error {
		// The host keys that the person accepted are saved even if the first step fails.
		filesErr := a.prepareFiles(&current.record, p, keys)
		hostKeysErr := root.prepareKnownHosts(ctx, p)
		if err := cmp.Or(filesErr, hostKeysErr); err != nil {
			return err
		}

		// Local is this machine, if it gets its login without SSH. Without a key file, there is no key to add.
		if p.Local == nil || p.Local.KeyFile == "" {
			return nil
		}
		return authorizeHere(ctx, p.Local.User, keys[p.Local.KeyFile])
	})

	return keys, err
}

// prepareFiles makes the directory for copies of backups, and the service's SSH keys that are missing. It adds the public key for each key
// file to keys. Before that, it saves the new keys of --new-key (p.Rotations) in setup's record, before they reach any host.
// So a later run can remove them from the hosts if they never take effect.
func (a account) prepareFiles(rec *record, p Preparation, keys map[string]visit.Key) (err error) {
	for _, rotation := range p.Rotations {
		public := p.Coming[rotation.To]
		keys[rotation.To] = visit.Key{Public: public, Former: publicKeyIn(rotation.From)}
		rec.Spread = prose.Unique(append(rec.Spread, public))
		if err := rec.save(); err != nil {
			return err
		}
	}

	if p.Directory != "" {
		if err := a.makeDirectory(p.Directory); err != nil {
			return err
		}
	}

	for _, h := range p.Hosts {
		key := keys[h.KeyFile]
		// The host uses no key file, or its key is known already.
		if h.KeyFile == "" || key.Public != "" {
			continue
		}
		if key.Public, err = a.ensureKey(h.KeyFile); err != nil {
			return err
		}
		keys[h.KeyFile] = key
	}

	return nil
}

// prepareKnownHosts adds the host keys to each known_hosts file that the hosts use. It tries all files, and returns the first error.
func (root Root) prepareKnownHosts(ctx context.Context, p Preparation) error {
	var files []string
	for _, h := range p.Hosts {
		files = append(files, h.KnownHosts)
	}

	var errs []error
	for _, file := range prose.Unique(files) {
		errs = append(errs, root.addHostKeys(ctx, file, p.HostKeys))
	}
	return cmp.Or(errs...)
}
