package service

import (
	"cmp"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/google/renameio/v2"
	"golang.org/x/crypto/ssh"

	"alsbot/app"
	"alsbot/executor"
	"alsbot/internal/setup/firstconfig"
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

func (r record) save() error {
	text, err := json.Marshal(r)
	if err != nil {
		return err
	}
	return account{}.write(recordFile, string(text)+"\n", 0o600)
}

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

// change calls edit with the record, while no other setup writes.
func change(edit func(account, record) error) error {
	a, err := serviceAccount()
	if err != nil {
		return err
	}
	unlock, err := lock(a)
	if err != nil {
		return err
	}
	defer unlock()
	r, err := readRecord()
	if err != nil {
		return err
	}
	return edit(a, r)
}

// Preparation is what is saved before the servers are changed, so that a second call doesn't ask again.
type Preparation struct {
	Answers        *firstconfig.Answers // Answers is nil for an edited config.
	Secrets        map[firstconfig.SecretFile]string
	MakesDirectory bool
}

func prepare(_ context.Context, p Preparation) (publicKey string, err error) {
	err = change(func(a account, r record) (err error) {
		if p.Answers != nil {
			if err := p.save(a, r); err != nil {
				return err
			}
		}
		publicKey, err = a.key()
		return err
	})
	return publicKey, err
}

func (p Preparation) save(a account, r record) error {
	old := cmp.Or(r.Answers, &firstconfig.Answers{})
	if p.MakesDirectory {
		if err := a.makeDirectory(p.Answers.Copies); err != nil {
			return err
		}
	}
	for _, file := range firstconfig.SecretFiles {
		if secret := p.Secrets[file]; secret != "" {
			if err := a.share(string(file), secret+"\n"); err != nil {
				return err
			}
		}
	}
	r.Answers = p.Answers
	r.Answers.Servers = old.Servers // A server is recorded only once it has the key.
	return r.save()
}

func (a account) makeDirectory(path string) error {
	err := os.Mkdir(path, 0o700)
	if err != nil && !errors.Is(err, os.ErrExist) {
		return fmt.Errorf("the directory for copies can't be made: %w. Create it on the file server, for the user ID %d", err, a.uid)
	}
	_ = os.Lchown(path, a.uid, a.gid) // A file server may refuse this and still let the service write. The check finds out.
	return nil
}

// key returns the service's public key, and makes a key only if there is none. It is an ECDSA key, because ALS knows no Ed25519.
func (a account) key() (string, error) {
	text, err := readIfAny(firstconfig.KeyFile)
	if err == nil && text == "" {
		if text, err = newKey(); err == nil {
			err = a.write(firstconfig.KeyFile, text, 0o600)
		}
	}
	if err != nil {
		return "", err
	}
	signer, err := ssh.ParsePrivateKey([]byte(text))
	if err != nil {
		return "", fmt.Errorf("setup can't use the key %s: %w. Move it away, or go on by hand as docs/ssh.md shows", firstconfig.KeyFile, err)
	}
	public := strings.TrimSpace(string(ssh.MarshalAuthorizedKey(signer.PublicKey())))
	return public, errors.Join(os.Chown(firstconfig.KeyFile, a.uid, -1),
		account{}.write(firstconfig.KeyFile+".pub", public+" alsbot\n", 0o644))
}

func newKey() (string, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return "", err
	}
	block, err := ssh.MarshalPrivateKey(key, Name)
	if err != nil {
		return "", err
	}
	return string(pem.EncodeToMemory(block)), nil
}

// Installation is what is written once the servers have the key.
type Installation struct {
	Answers *firstconfig.Answers // Answers is nil for an edited config.
	// Replaces is the config that was there when setup began.
	Replaces string
	Keys     []executor.HostKeyOf
}

func (root Root) install(ctx context.Context, in Installation) (none struct{}, err error) {
	return none, change(func(a account, r record) error {
		if err := root.addHostKeys(ctx, in.Keys); err != nil || in.Answers == nil {
			return err
		}
		old, err := readIfAny(firstconfig.ConfigFile)
		if err != nil {
			return err
		}
		if old != in.Replaces || r.isEdited(old) {
			return errors.New("somebody has changed " + firstconfig.ConfigFile + " in the meantime, so setup hasn't replaced it")
		}
		text := in.Answers.Config()
		r.Answers, r.Written = in.Answers, []string{digest(old), digest(text)}
		if scope := digest(in.Answers.Scope()); scope != r.Scope {
			r.Scope, r.Since = scope, time.Now()
		}
		if err := r.save(); err != nil {
			return err
		}
		return a.share(firstconfig.ConfigFile, text)
	})
}

// addHostKeys adds the keys of the hosts that the service doesn't know. Like `alsbot trust`, it never replaces a key.
func (root Root) addHostKeys(ctx context.Context, keys []executor.HostKeyOf) error {
	added := app.Trusted{File: firstconfig.KnownHostsFile}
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
