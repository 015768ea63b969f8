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

func (s *Setup) checkEncryptionFlags() error {
	makesKeys := s.Encrypt || s.NewKey || s.Restic != ""
	switch {
	case s.Encrypt && s.NoEncrypt:
		return ofFlag("encrypt", errors.New("it contradicts --no-encrypt. Leave one of them out"))
	case s.KeysSaved && makesKeys:
		return ofFlag("keys-saved", errKeysComeLater)
	}
	return nil
}

var errKeysComeLater = errors.New("this call may make new keys, which nobody can have saved yet. Use --keys-saved in a call of its own")

// chooseEncryption gives the wishes a new key, if this is the first call or the person has asked for one.
func (s *Setup) chooseEncryption(context.Context) error {
	s.options.NoEncrypt = s.NoEncrypt
	s.options.KeysSaved = s.KeysSaved
	switch {
	case s.isFirst() && s.KeysSaved:
		return ofFlag("keys-saved", errKeysComeLater)
	case s.NoEncrypt, !s.isFirst() && !s.Encrypt:
		return nil
	case !s.Encrypt && s.TakesDefaults && s.hasOnlyKey():
		return InputError{errors.New("this server would have the only key of its encrypted copies, so its loss could cost all backups. " +
			"Add --encrypt, and move the key to another machine afterwards. Or add --no-encrypt")}
	}

	identity, err := age.GenerateX25519Identity()
	if err != nil {
		return err
	}
	s.options.Encrypt = identity.String()
	s.options.KeysUnsaved = s.TakesDefaults
	return nil
}

// hasOnlyKey reports whether the call is for a server that runs alsbot itself, and so would be lost together with the key.
func (s *Setup) hasOnlyKey() bool {
	return slices.ContainsFunc(s.options.Servers, func(server change.Server) bool {
		isOnlyServer := server.IsOwn && len(s.options.Servers) == 1
		return server.MayRebootSelf || isOnlyServer
	})
}

// mustSaveKeysFirst reports whether the new keys take effect only after the person has confirmed that they are saved.
func (s *Setup) mustSaveKeysFirst() bool {
	if len(s.keys) > 0 || s.hasNewPassword() {
		return true
	}
	return s.preview.Encrypts && !s.TakesDefaults && (!s.isFirst() || s.hasOnlyKey())
}

// onlyConfirmsKeys reports whether the call has nothing but --keys-saved. That flag is a confirmation already.
func (s *Setup) onlyConfirmsKeys() bool {
	return len(s.Wanted) == 0 && reflect.DeepEqual(s.Flags, Flags{KeysSaved: true})
}
