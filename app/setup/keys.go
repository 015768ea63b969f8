package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/google/renameio/v2"

	"alsbot/app/setup/dialog"
	"alsbot/app/setup/service"
)

// This file makes new keys, and has the person save them.

// makeKeys makes the keys of --new-key. They exist only in memory until the plan is confirmed.
func (s *Setup) makeKeys(context.Context) (err error) {
	s.keys = map[string]string{}
	for _, r := range s.preview.Rotations {
		if s.keys[r.To], err = service.NewKey(r.IsECDSA); err != nil {
			return err
		}
	}

	if (len(s.keys) > 0 || s.hasNewPassword()) && !s.HasTerminal() {
		return InputError{errors.New("new keys take effect only when you have confirmed that they are saved elsewhere, " +
			"and --yes doesn't confirm that. Run this on a terminal")}
	}
	return nil
}

func (s *Setup) hasKeysToSave() bool {
	return len(s.keys) > 0 || s.preview.Encrypts || s.hasNewPassword()
}

// haveKeysSaved writes the service's files as they will be into an archive, and asks whether the person has put that in a safe place.
// If the keys may take effect without that, the installation notes that they aren't saved.
func (s *Setup) haveKeysSaved(ctx context.Context, in *service.Installation) error {
	if !s.hasKeysToSave() {
		return nil
	}

	saved := *in
	saved.KeysUnsaved, saved.KeysSaved = false, true // Whoever unpacks the archive has the keys.
	packed, err := service.Pack.Run(ctx, saved)
	if err != nil {
		return err
	}
	home, _ := os.UserHomeDir() // Without one, the file goes into the working directory.
	s.archive = filepath.Join(home, time.Now().Format("alsbot-keys-20060102-150405.tgz"))
	if err := renameio.WriteFile(s.archive, packed, 0o600); err != nil {
		return fmt.Errorf("saving the new keys: %w", err)
	}
	if s.TakesDefaults && !s.mustSaveKeysFirst() {
		return nil
	}

	isSaved, err := s.askWhetherSaved(ctx)
	if err == nil && (isSaved || !s.mustSaveKeysFirst()) {
		in.KeysUnsaved, in.KeysSaved = !isSaved, isSaved
		s.preview.Config.KeysUnsaved = !isSaved
		return nil
	}

	_ = os.Remove(s.archive) // These keys will never be used.
	return cmp.Or(err, errors.New("the new keys haven't taken effect, and their file is deleted. The next call makes other keys"))
}

func (s *Setup) askWhetherSaved(ctx context.Context) (bool, error) {
	loss := "Without it, alsbot can't log in to your hosts after the loss of this machine."
	if s.preview.Encrypts {
		loss = "Without it, nobody can read the encrypted copies after the loss of this machine."
	}
	if s.hasNewPassword() {
		loss = "Without it, nobody can read restic's backups after the loss of this machine."
	}
	if !s.mustSaveKeysFirst() {
		loss += " If you answer no, setup goes on, and alsbot reminds you."
	}

	asking := *s.Dialog
	asking.TakesDefaults = false
	return asking.Confirm(ctx, dialog.Question{Prompt: "Have you saved it on another machine? (yes or no)",
		About: "This file has the new keys and the config:\n  " + s.archive + "\nMove it to a safe place on another machine now. " + loss})
}
