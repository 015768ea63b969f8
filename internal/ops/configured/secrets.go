package configured

import (
	"path/filepath"

	"alsbot/internal/config"
	"alsbot/internal/machine/ownhost"
	"alsbot/internal/model/source"
	"alsbot/internal/text/prose"
)

// Secrets returns where a config's secrets are on the alsbot host, so that backups of files can leave them out. alsbot's own database, the
// store, counts too, because it contains output that isn't masked. So do the files whose names are the store's name with a suffix.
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
