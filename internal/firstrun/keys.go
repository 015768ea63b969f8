package firstrun

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"filippo.io/age"
	"github.com/google/renameio/v2"

	"alsbot/internal/firstrun/dialog"
	"alsbot/internal/firstrun/service"
)

// This file makes new keys, and has the person save them before they take effect.

// makeKeys makes the keys of --new-key. They exist only in memory until the plan is confirmed.
func (s *Setup) makeKeys(context.Context) (err error) {
	s.keys = map[string]string{}
	for _, r := range s.preview.Rotations {
		if s.keys[r.To], err = service.NewKey(r.IsECDSA); err != nil {
			return err
		}
	}
	if s.hasKeysToSave() && !s.HasTerminal() {
		return InputError{errors.New("new keys take effect only when you have confirmed that they are saved elsewhere, " +
			"and --yes doesn't confirm that. Run this on a terminal")}
	}
	return nil
}

func newIdentity() (string, error) {
	identity, err := age.GenerateX25519Identity()
	if err != nil {
		return "", err
	}
	return identity.String(), nil
}

func (s *Setup) hasKeysToSave() bool {
	return len(s.keys) > 0 || s.preview.Encrypts || s.hasNewPassword()
}

// haveKeysSaved writes the service's files as they will be into an archive, and waits until the person has put that in a safe place.
func (s *Setup) haveKeysSaved(ctx context.Context, in service.Installation) error {
	if !s.hasKeysToSave() {
		return nil
	}
	packed, err := service.Pack.Run(ctx, in)
	if err != nil {
		return err
	}
	home, _ := os.UserHomeDir() // Without one, the file goes into the working directory.
	path := filepath.Join(home, time.Now().Format("alsbot-keys-20060102-150405.tgz"))
	if err := renameio.WriteFile(path, packed, 0o600); err != nil {
		return fmt.Errorf("saving the new keys: %w", err)
	}
	loss := "Without it, alsbot can't log in to your hosts after the loss of this machine."
	if s.preview.Encrypts {
		loss = "Without it, nobody can read the encrypted copies after the loss of this machine."
	}
	if s.hasNewPassword() {
		loss = "Without it, nobody can read restic's backups after the loss of this machine."
	}
	asking := *s.Dialog
	asking.TakesDefaults = false
	isSaved, err := asking.Confirm(ctx, dialog.Question{Prompt: "Have you saved it on another machine? (yes or no)",
		About: "This file has the new keys and the config:\n  " + path + "\nMove it to a safe place on another machine now. " + loss})
	if isSaved {
		s.archive = path
		return nil
	}
	_ = os.Remove(path) // These keys will never be used.
	return cmp.Or(err, errors.New("the new keys haven't taken effect, and their file is deleted. The next call makes other keys"))
}
