package setup

import (
	"context"
	"errors"
	"reflect"
	"slices"

	"filippo.io/age"

	"alsbot/app/setup/change"
)

// This file decides whether a call encrypts the copies, and when their key has to be saved.

// checkEncryptionFlags refuses flags about keys and encryption that contradict each other.
func (s *Setup) checkEncryptionFlags() error {
	makesKeys := s.Encrypt || s.NewKey || s.Restic != ""
	switch {
	case s.Encrypt && s.NoEncrypt:
		return flagError("encrypt", errors.New("it contradicts --no-encrypt. Leave one of them out"))
	case s.KeysSaved && makesKeys:
		return flagError("keys-saved", errKeysComeLater)
	}
	return nil
}

var errKeysComeLater = errors.New("this call may make new keys, which nobody can have saved yet. Use --keys-saved in a call of its own")

// chooseEncryption decides whether the copies of backups get encrypted. If so, it puts a new age key into the options. Without a config
// yet, setup encrypts unless it has --no-encrypt. With an existing config, it only starts to encrypt with --encrypt.
func (s *Setup) chooseEncryption(context.Context) error {
	s.options.NoEncrypt = s.NoEncrypt
	s.options.KeysSaved = s.KeysSaved

	encrypts := !s.NoEncrypt && (s.isFirst() || s.Encrypt)
	isSilentDefault := !s.Encrypt && s.TakesDefaults // With --yes alone, nobody chose to encrypt or is asked to save the key.
	switch {
	case s.isFirst() && s.KeysSaved:
		return flagError("keys-saved", errKeysComeLater)
	case !encrypts:
		return nil
	case isSilentDefault && s.hasOnlyKey():
		return InputError{errors.New("this server would have the only key of its encrypted copies, so its loss could cost all backups. " +
			"Add --encrypt, and move the key to another machine afterwards. Or add --no-encrypt")}
	}

	identity, err := age.GenerateX25519Identity()
	if err != nil {
		return err
	}

	s.options.Encrypt = identity.String()
	// With --yes, the key takes effect before it is saved elsewhere, so alsbot has to remind the person.
	s.options.KeysUnsaved = s.TakesDefaults
	return nil
}

// hasOnlyKey reports whether the server to back up is the alsbot host itself: it was named as localhost, or is the only server of the call.
// Its loss would then take the data and the only key of the copies at once.
func (s *Setup) hasOnlyKey() bool {
	return slices.ContainsFunc(s.options.Servers, func(server change.Server) bool {
		isOnlyServer := server.IsOwn && len(s.options.Servers) == 1
		// MayRebootSelf is set for the server that was named as localhost.
		return server.MayRebootSelf || isOnlyServer
	})
}

// mustSaveKeysFirst reports whether new keys may only take effect after the person has confirmed that they are saved on another machine.
// That always applies to replaced SSH keys and to a new restic password. For a new encryption key, it applies if a config exists already,
// or if this machine would have both the data and the only key. With --yes, an encryption key never waits.
func (s *Setup) mustSaveKeysFirst() bool {
	if len(s.keys) > 0 || s.hasNewPassword() {
		return true
	}
	if !s.preview.Encrypts || s.TakesDefaults {
		return false
	}
	return !s.isFirst() || s.hasOnlyKey()
}

// onlyConfirmsKeys reports whether the call has no argument but --keys-saved. That flag is a confirmation, so the plan needs no other.
func (s *Setup) onlyConfirmsKeys() bool {
	return len(s.Wanted) == 0 && reflect.DeepEqual(s.Flags, Flags{KeysSaved: true})
}
