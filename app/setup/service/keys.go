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

// NewKey returns a new private SSH key as PEM, of the type Ed25519 or ECDSA. ALS needs ECDSA, because its sshd knows no Ed25519.
func NewKey(isECDSA bool) (string, error) {
	var key crypto.PrivateKey
	var err error
	if isECDSA {
		key, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	} else {
		_, key, err = ed25519.GenerateKey(rand.Reader)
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

// publicKeyIn returns the public half of the private key in a file, or "" if the file is missing or can't be read.
func publicKeyIn(file string) string {
	private, _ := readIfAny(file) // A key that can't be read has no public half.
	return PublicKey(private)
}

// ensureKey returns the public half of the key in a file. If the file belongs in the service's directory and is missing, it makes a new
// key there. It never writes outside of that directory.
func (a account) ensureKey(file string) (public string, err error) {
	private, err := readIfAny(file)
	if err != nil {
		return "", err
	}

	isOwn := change.IsOwnKey(file)
	if isOwn && private == "" {
		if private, err = NewKey(file == firstconfig.ECDSAFile); err != nil {
			return "", err
		}
	}

	public = PublicKey(private)
	if public == "" {
		return "", fmt.Errorf("setup can't read the key %s. Move it away, or go on by hand as docs/reference/ssh.md shows", file)
	}
	if !isOwn {
		return public, nil
	}
	return public, a.writeKey(file, private)
}

// writeKey writes a private key that only the account can read, and its public half as FILE.pub.
func (a account) writeKey(file, private string) error {
	if err := a.write(file, private, 0o600); err != nil {
		return err
	}
	if err := os.Chown(file, a.uid, -1); err != nil { // write leaves the owner alone if the file has that text already.
		return err
	}
	return account{}.write(file+".pub", PublicKey(private)+" "+Name+"\n", 0o644)
}

// withKeys returns a copy of a cluster that logs in with other key files. replacements maps a key file to the file to use instead.
func withKeys(cl config.Cluster, replacements map[string]string) config.Cluster {
	cl.Hosts = slices.Clone(cl.Hosts)
	cl.Bastions = slices.Clone(cl.Bastions)
	change.EachKey(&cl, func(file *string) { *file = cmp.Or(replacements[*file], *file) })
	return cl
}

// rotate replaces the service's SSH keys for --new-key. It adds the new keys on all hosts, and gives them to the service only if they work
// everywhere. It first records all keys that may get onto the hosts, so that revokeUnused can remove the unused ones later.
func (a account) rotate(ctx context.Context, rec *record, result change.Result, installation Installation) error {
	if len(result.Rotations) == 0 {
		return nil
	}

	// The new config names the files To. These maps lead from such a file to the old key, and to a temporary file with the new key.
	oldFiles := map[string]string{}
	temporaryFiles := map[string]string{}
	successors := map[string]visit.Key{} // successors contains the new key for each old key file.
	for _, rotation := range result.Rotations {
		if exists(rotation.From + "-cert.pub") {
			return fmt.Errorf("%s has a certificate, which a new key would lack. Replace the key by hand, as docs/reference/ssh.md shows",
				rotation.From)
		}

		private := installation.Keys[rotation.To]
		key := visit.Key{Public: PublicKey(private), Former: publicKeyIn(rotation.From)}
		successors[rotation.From] = key
		// Former lists the keys that are being replaced, and Spread all keys that may be on the hosts.
		rec.Former = prose.Unique(append(rec.Former, key.Former))
		rec.Spread = prose.Unique(append(rec.Spread, key.Former, publicKeyIn(rotation.To), key.Public))

		temporaryFile := rotation.To + ".new"
		oldFiles[rotation.To] = rotation.From
		temporaryFiles[rotation.To] = temporaryFile
		defer os.Remove(temporaryFile) //nolint:errcheck // The next call replaces it.

		if err := a.write(temporaryFile, private, 0o600); err != nil {
			return err
		}
	}

	if err := rec.save(); err != nil {
		return err
	}

	exec := executor.New(slog.New(slog.DiscardHandler))
	defer exec.Close() //nolint:errcheck // All commands have ended.

	// A host that refuses the old key may have the new one already, so only the test with the new key decides.
	addFailures := addSuccessors(ctx, exec, loginsWithOwnKeys(ctx, exec, result.Config, oldFiles), successors, installation.Authorized)
	testFailures := testLogins(ctx, exec, loginsWithOwnKeys(ctx, exec, result.Config, temporaryFiles))
	if err := ctx.Err(); err != nil {
		return err
	}
	if len(testFailures) > 0 {
		return rotationError(addFailures, testFailures)
	}

	for _, rotation := range result.Rotations {
		if err := a.writeKey(rotation.To, installation.Keys[rotation.To]); err != nil {
			return err
		}
	}

	return nil
}

// addSuccessors adds the service's new SSH key to authorized_keys at each login, and returns the failures. successors contains the new key
// for each old key file. It skips a login whose key isn't being replaced, and the machines in done, which have the new key already.
func addSuccessors(ctx context.Context, exec *executor.Executor, logins []login, successors map[string]visit.Key,
	done []machine.ID) failures {
	return eachLogin(logins, func(l login) error {
		successor := successors[l.IdentityFile]
		if successor.Public == "" || slices.Contains(done, machine.IDOf(l.Addr, l.Via)) {
			return nil
		}
		_, err := visit.Run(ctx, exec, l.Target, successor.Authorize()...)
		return err
	})
}

// testLogins runs a command at each login, and returns the logins that don't work.
func testLogins(ctx context.Context, exec *executor.Executor, logins []login) failures {
	return eachLogin(logins, func(l login) error {
		if l.isBastion { // The logins behind a bastion prove that its key works.
			return nil
		}
		_, err := visit.Run(ctx, exec, l.Target, "true")
		return err
	})
}

// rotationError explains why the service keeps its old key. It lists where the new key couldn't be added, and where it doesn't work.
func rotationError(addFailures, testFailures failures) error {
	fix := "Start a host that is down, or retire it with --remove. If a host refuses the old key, name that host beside --new-key. "
	if slices.ContainsFunc(addFailures, func(f failure) bool { return f.isBastion }) {
		fix = "If a bastion runs no commands, replace the key by hand, as docs/reference/ssh.md shows. "
	}
	return fmt.Errorf("the service keeps its old key, because the new one doesn't work everywhere:\n%s\n"+
		"%sUntil then, keep the keys that you had saved before", slices.Concat(addFailures, testFailures), fix)
}

var revokeScript = nodescript.Load("host/revoke.sh")

// revokeUnused removes the service's SSH keys that the config doesn't use from all hosts, such as the old key after --new-key.
// rec.Spread lists the keys that may be on the hosts, and is cleared afterwards. If the removal fails on a host, the list stays for the
// next run of setup. That failure is printed, and the error is ErrShown. A failure on a bastion is only printed.
func (root Root) revokeUnused(ctx context.Context, cfg *config.Config, rec *record) error {
	unused := unusedKeys(cfg, rec.Spread)
	if len(unused) == 0 {
		rec.Spread, rec.Former = nil, nil
		return nil
	}

	exec := executor.New(slog.New(slog.DiscardHandler))
	defer exec.Close() //nolint:errcheck // All commands have ended.

	failed := eachLogin(loginsWithOwnKeys(ctx, exec, cfg, nil), func(l login) error {
		_, err := visit.Run(ctx, exec, l.Target, revokeScript.Command(unused...)...)
		return err
	})

	hasFailedOnHost := slices.ContainsFunc(failed, func(f failure) bool { return !f.isBastion })
	if hasFailedOnHost {
		root.Show("An old key of the service may still be on these hosts:\n" + failed.String() + "\nWhen they are back, run `alsbot setup`.")
		return ErrShown
	}

	root.showRevoked(*rec, unused, failed)
	rec.Spread, rec.Former = nil, nil

	// If an Ed25519 key in another file has replaced the ECDSA key, the old file is of no use.
	if slices.Contains(unused, publicKeyIn(firstconfig.ECDSAFile)) {
		_ = os.Remove(firstconfig.ECDSAFile + ".pub") // A key that was made by hand may have no such file.
		return os.Remove(firstconfig.ECDSAFile)
	}

	return nil
}

// unusedKeys returns those of some public keys that are in none of the config's key files.
func unusedKeys(cfg *config.Config, keys []string) (unused []string) {
	var files []string
	for _, cl := range cfg.Clusters {
		change.EachKey(&cl, func(file *string) { files = prose.Unique(append(files, *file)) })
	}

	for _, key := range keys {
		if key == "" {
			continue
		}
		isUsed := slices.ContainsFunc(files, func(file string) bool { return publicKeyIn(file) == key })
		if !isUsed {
			unused = append(unused, key)
		}
	}
	return unused
}

// showRevoked says which keys were removed from the hosts, and where the person has to remove them by hand: on the bastions that failed,
// and on hosts that were down when they left the config.
func (root Root) showRevoked(rec record, revoked []string, failedBastions failures) {
	var replaced []string // The service once logged in with these keys. The others never took effect.
	for _, key := range revoked {
		if slices.Contains(rec.Former, key) {
			replaced = append(replaced, key)
		}
	}

	switch {
	case len(failedBastions) > 0:
		root.Show("These bastions run no command:\n" + failedBastions.String() + "\nRemove this from authorized_keys there:\n  " +
			strings.Join(revoked, "\n  "))
	case len(replaced) == 0:
		root.Show("The key of an unfinished --new-key is gone from all hosts. The service still uses its old key.")
	default:
		root.Show("The service's old key is gone from all hosts. The logs of sshd show its logins by this fingerprint:\n  " +
			strings.Join(fingerprintsOf(replaced), "\n  "))
	}

	if len(replaced) > 0 {
		for _, l := range rec.Leaving {
			root.Show(l.Name + " was down when it left the config, so it may still have the old key. If it comes back, run this there:\n" +
				`  sed -i '/ alsbot$/d' ~/.ssh/authorized_keys`)
		}
	}
}

// fingerprintsOf returns the SHA-256 fingerprint of each public key that can be parsed.
func fingerprintsOf(keys []string) (fingerprints []string) {
	for _, text := range keys {
		if key, _, _, _, err := ssh.ParseAuthorizedKey([]byte(text)); err == nil {
			fingerprints = append(fingerprints, ssh.FingerprintSHA256(key))
		}
	}
	return fingerprints
}
