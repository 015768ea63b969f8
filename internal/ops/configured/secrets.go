package configured

import (
	"path/filepath"

	"alsbot/internal/config"
	"alsbot/internal/machine/ownhost"
	"alsbot/internal/model/source"
	"alsbot/internal/text/prose"
)

// Secrets returns the locations of a config's secrets on the alsbot host. The store and the files that are named after it count too,
// because the store contains output that isn't masked.
func Secrets(cfg *config.Config) (secrets source.Secrets) {
	for _, file := range cfg.SecretFiles() {
		secrets.Paths = prose.Unique(append(secrets.Paths, ownhost.PathsOf(file)...))
	}

	if store, err := filepath.Abs(cfg.Store.Path); err == nil && cfg.Store.Path != "" {
		for _, path := range ownhost.PathsOf(store) {
			secrets.Paths = append(secrets.Paths, path)
			secrets.Names = append(secrets.Names, source.Literal(path)+".*")
		}
	}

	return secrets
}
