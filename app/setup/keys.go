package setup

import (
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

// makeKeys makes a new SSH key for each key file that --new-key replaces. The keys exist only in memory until the plan is confirmed.
// It returns an error if there are new keys or a new restic password, and no terminal on which the person could confirm saving them.
func (s *Setup) makeKeys(context.Context) (err error) {
	s.keys = map[string]string{}
	for _, rotation := range s.preview.Rotations {
		if s.keys[rotation.To], err = service.NewKey(rotation.IsECDSA); err != nil {
			return err
		}
	}

	needsConfirmation := len(s.keys) > 0 || s.hasNewPassword()
	if needsConfirmation && !s.HasTerminal() {
		return InputError{errors.New("new keys take effect only when you have confirmed that they are saved elsewhere, " +
			"and --yes doesn't confirm that. Run this on a terminal")}
	}
	return nil
}

// hasKeysToSave reports whether this call makes a new SSH key, a key for the copies, or a password for restic.
func (s *Setup) hasKeysToSave() bool {
	return len(s.keys) > 0 || s.preview.Encrypts || s.hasNewPassword()
}

// haveKeysSaved gives the person an archive with the new keys, and asks whether the archive is in a safe place. It records the answer in
// the installation. If the keys must be saved first and aren't, it deletes the archive, and returns an error.
func (s *Setup) haveKeysSaved(ctx context.Context, installation *service.Installation) error {
	if !s.hasKeysToSave() {
		return nil
	}

	if err := s.writeKeyArchive(ctx, *installation); err != nil {
		return err
	}
	// TakesDefaults is --yes, which skips the question unless the keys must be saved first.
	if s.TakesDefaults && !s.mustSaveKeysFirst() {
		return nil
	}

	isSaved, err := s.askWhetherSaved(ctx)
	if err != nil {
		_ = os.Remove(s.archive) // These keys will never be used.
		return err
	}
	if !isSaved && s.mustSaveKeysFirst() {
		_ = os.Remove(s.archive) // These keys will never be used.
		return errors.New("the new keys haven't taken effect, and their file is deleted. The next call makes other keys")
	}

	installation.KeysSaved = isSaved
	installation.KeysUnsaved = !isSaved
	s.preview.Config.KeysUnsaved = !isSaved
	return nil
}

// writeKeyArchive packs the service's files, as they will be after the installation, into an archive in the person's home directory.
// It sets s.archive to the archive's path.
func (s *Setup) writeKeyArchive(ctx context.Context, installation service.Installation) error {
	// Whoever unpacks the archive has the keys, so the config in the archive needs no reminder to save them.
	installation.KeysSaved = true
	installation.KeysUnsaved = false
	packed, err := service.Pack.Run(ctx, installation)
	if err != nil {
		return err
	}

	home, _ := os.UserHomeDir() // Without a home directory, the file goes into the working directory.
	s.archive = filepath.Join(home, time.Now().Format("alsbot-keys-20060102-150405.tgz"))
	if err := renameio.WriteFile(s.archive, packed, 0o600); err != nil {
		return fmt.Errorf("saving the new keys: %w", err)
	}
	return nil
}

// askWhetherSaved asks whether the person has moved the archive with the keys to another machine. --yes doesn't answer this question.
func (s *Setup) askWhetherSaved(ctx context.Context) (bool, error) {
	warning := "Without it, alsbot can't log in to your hosts after the loss of this machine."
	if s.preview.Encrypts {
		warning = "Without it, nobody can read the encrypted copies after the loss of this machine."
	}
	if s.hasNewPassword() {
		warning = "Without it, nobody can read restic's backups after the loss of this machine."
	}
	if !s.mustSaveKeysFirst() {
		warning += " If you answer no, setup goes on, and alsbot reminds you."
	}

	asking := *s.Dialog
	asking.TakesDefaults = false
	return asking.Confirm(ctx, dialog.Question{Prompt: "Have you saved it on another machine? (yes or no)",
		About: "This file has the new keys and the config:\n  " + s.archive + "\nMove it to a safe place on another machine now. " +
			warning})
}
