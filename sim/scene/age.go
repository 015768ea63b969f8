package scene

import (
	"bytes"
	"io"
	"strings"
	"sync"

	"filippo.io/age"
)

var ageKey = sync.OnceValue(func() *age.X25519Identity {
	key, err := age.GenerateX25519Identity()
	if err != nil {
		panic(err)
	}
	return key
})

// WithAgeKey fills a key for the copies into a config of the manual. Each call uses the same key.
func WithAgeKey(config string) string {
	return strings.NewReplacer("age1…", ageKey().Recipient().String(), "file:/etc/alsbot/backup.key", ageKey().String()).Replace(config)
}

// Decrypt returns the contents of a copy that was encrypted with the key of WithAgeKey.
func Decrypt(encrypted []byte) ([]byte, error) {
	plain, err := age.Decrypt(bytes.NewReader(encrypted), ageKey())
	if err != nil {
		return nil, err
	}
	return io.ReadAll(plain)
}
