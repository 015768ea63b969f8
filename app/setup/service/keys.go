package service

import (
	"cmp"
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/pem"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"

	"golang.org/x/crypto/ssh"

	"alsbot/app/setup/change"
	"alsbot/app/setup/firstconfig"
	"alsbot/app/setup/visit"
	"alsbot/executor"
	"alsbot/internal/config"
	"alsbot/internal/machine"
	"alsbot/internal/nodescript"
	"alsbot/internal/text/prose"
)

// This file makes the service's SSH keys, and replaces them.
//
// A new key first joins the old one on every host. The service gets it only after it has logged in everywhere, and the old key leaves the
// hosts only after the service has reloaded. So the key in the service's file works at every moment.

// NewKey returns a private key. ALS needs one of the type ECDSA, because its sshd knows no Ed25519.
func NewKey(isECDSA bool) (string, error) {
	var key crypto.PrivateKey
	_, key, err := ed25519.GenerateKey(rand.Reader)
	if isECDSA {
		key, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	}
	if err != nil {
		return "", err
	}

	block, err := ssh.MarshalPrivateKey(key, Name)
	if err != nil {
		return "", err
	}
	return string(pem.EncodeToMemory(block)), nil
}

// PublicKey returns the public half of a private key as in authorized_keys, or "" if the key can't be read.
func PublicKey(private string) string {
	signer, err := ssh.ParsePrivateKey([]byte(private))
	if err != nil {
		return ""
	}
	return strings.TrimSpace(string(ssh.MarshalAuthorizedKey(signer.PublicKey())))
}

func publicKeyIn(file string) string {
	private, _ := readIfAny(file) // A key that can't be read has no public half.
	return PublicKey(private)
}

// key returns the public key of a file, and makes a key only if the service's directory lacks that file.
func (a account) key(file string) (string, error) {
	text, err := readIfAny(file)
	if err == nil && text == "" && change.IsOwnKey(file) {
		text, err = NewKey(file == firstconfig.ECDSAFile)
	}

	switch {
	case err != nil:
		return "", err
	case PublicKey(text) == "":
		return "", fmt.Errorf("setup can't read the key %s. Move it away, or go on by hand as docs/ssh.md shows", file)
	case !change.IsOwnKey(file):
		return PublicKey(text), nil
	}

	return PublicKey(text), a.writeKey(file, text)
}

func (a account) writeKey(file, private string) error {
	if err := a.write(file, private, 0o600); err != nil {
		return err
	}
	return errors.Join(os.Chown(file, a.uid, -1), account{}.write(file+".pub", PublicKey(private)+" "+Name+"\n", 0o644))
}

// withKeys returns a cluster that logs in with other key files.
func withKeys(cl config.Cluster, other map[string]string) config.Cluster {
	cl.Hosts = slices.Clone(cl.Hosts)
	cl.Bastions = slices.Clone(cl.Bastions)
	change.EachKey(&cl, func(file *string) { *file = cmp.Or(other[*file], *file) })
	return cl
}

// rotate brings the new keys to all hosts, and gives them to the service if they work everywhere.
func (a account) rotate(ctx context.Context, notes *record, r change.Result, i Installation) error {
	if len(r.Rotations) == 0 {
		return nil
	}

	former := map[string]string{}
	trial := map[string]string{}
	successor := map[string]visit.Key{}
	for _, one := range r.Rotations {
		if exists(one.From + "-cert.pub") {
			return fmt.Errorf("%s has a certificate, which a new key would lack. Replace the key by hand, as docs/ssh.md shows", one.From)
		}

		former[one.To] = one.From
		trial[one.To] = one.To + ".new"
		key := visit.Key{Public: PublicKey(i.Keys[one.To]), Former: publicKeyIn(one.From)}
		successor[one.From] = key
		notes.Former = prose.Unique(append(notes.Former, key.Former))
		notes.Spread = prose.Unique(append(notes.Spread, key.Former, publicKeyIn(one.To), key.Public))
		defer os.Remove(trial[one.To]) //nolint:errcheck // The next call replaces it.

		if err := a.write(trial[one.To], i.Keys[one.To], 0o600); err != nil {
			return err
		}
	}

	if err := notes.save(); err != nil {
		return err
	}

	exec := executor.New(slog.New(slog.DiscardHandler))
	defer exec.Close() //nolint:errcheck // All commands have ended.

	// A host that refuses the old key may have the new one already, so only the second pass decides.
	unadded := eachLogin(loginsWithOwnKeys(ctx, exec, r.Config, former), func(t login) error {
		if successor[t.IdentityFile].Public == "" || slices.Contains(i.Authorized, machine.IDOf(t.Addr, t.Via)) {
			return nil
		}
		_, err := visit.Run(ctx, exec, t.Target, successor[t.IdentityFile].Authorize()...)
		return err
	})

	failed := eachLogin(loginsWithOwnKeys(ctx, exec, r.Config, trial), func(t login) error {
		if t.isBastion { // The logins behind a bastion prove its key.
			return nil
		}
		_, err := visit.Run(ctx, exec, t.Target, "true")
		return err
	})
	if err := ctx.Err(); err != nil {
		return err
	}

	if len(failed) > 0 {
		fix := "Start a host that is down, or retire it with --remove. If a host refuses the old key, name that host beside --new-key. "
		if slices.ContainsFunc(unadded, func(f failure) bool { return f.isBastion }) {
			fix = "If a bastion runs no commands, replace the key by hand, as docs/ssh.md shows. "
		}
		return fmt.Errorf("the service keeps its old key, because the new one doesn't work everywhere:\n%s\n"+
			"%sUntil then, keep the keys that you had saved before", slices.Concat(unadded, failed), fix)
	}

	for _, one := range r.Rotations {
		if err := a.writeKey(one.To, i.Keys[one.To]); err != nil {
			return err
		}
	}

	return nil
}

var revokeScript = nodescript.Load("host/revoke.sh")

// revokeUnused takes the keys that the config doesn't use off all hosts.
func (root Root) revokeUnused(ctx context.Context, cfg *config.Config, notes *record) error {
	var used []string
	for _, cl := range cfg.Clusters {
		change.EachKey(&cl, func(file *string) { used = prose.Unique(append(used, *file)) })
	}

	unused := slices.DeleteFunc(slices.Clone(notes.Spread), func(key string) bool {
		return key == "" || slices.ContainsFunc(used, func(file string) bool { return publicKeyIn(file) == key })
	})
	if len(unused) == 0 {
		notes.Spread, notes.Former = nil, nil
		return nil
	}

	exec := executor.New(slog.New(slog.DiscardHandler))
	defer exec.Close() //nolint:errcheck // All commands have ended.

	failed := eachLogin(loginsWithOwnKeys(ctx, exec, cfg, nil), func(t login) error {
		_, err := visit.Run(ctx, exec, t.Target, revokeScript.Command(unused...)...)
		return err
	})

	if slices.ContainsFunc(failed, func(f failure) bool { return !f.isBastion }) {
		root.Show("An old key of the service may still be on these hosts:\n" + failed.String() + "\nWhen they are back, run `alsbot setup`.")
		return ErrShown
	}

	replaced := slices.DeleteFunc(slices.Clone(unused), func(key string) bool { return !slices.Contains(notes.Former, key) })
	switch {
	case len(failed) > 0:
		root.Show("These bastions run no command:\n" + failed.String() + "\nRemove this from authorized_keys there:\n  " +
			strings.Join(unused, "\n  "))
	case len(replaced) == 0:
		root.Show("The key of an unfinished --new-key is gone from all hosts. The service still uses its old key.")
	default:
		root.Show("The service's old key is gone from all hosts. The logs of sshd show its logins by this fingerprint:\n  " +
			strings.Join(fingerprintsOf(replaced), "\n  "))
	}

	if len(replaced) > 0 {
		for _, l := range notes.Leaving {
			root.Show(l.Name + " was down when it left the config, so it may still have the old key. If it comes back, run this there:\n" +
				`  sed -i '/ alsbot$/d' ~/.ssh/authorized_keys`)
		}
	}

	notes.Spread, notes.Former = nil, nil
	if slices.Contains(unused, publicKeyIn(firstconfig.ECDSAFile)) {
		_ = os.Remove(firstconfig.ECDSAFile + ".pub") // A key that was made by hand may have none.
		return os.Remove(firstconfig.ECDSAFile)
	}

	return nil
}

func fingerprintsOf(keys []string) (all []string) {
	for _, text := range keys {
		if key, _, _, _, err := ssh.ParseAuthorizedKey([]byte(text)); err == nil {
			all = append(all, ssh.FingerprintSHA256(key))
		}
	}
	return all
}
