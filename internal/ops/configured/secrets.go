package configured

import (
	"path/filepath"

	"alsbot/internal/config"
	"alsbot/internal/machine/ownhost"
	"alsbot/internal/model/source"
	"alsbot/internal/text/prose"
)

// Secrets returns where the alsbot host has the secrets of a config. The store counts too, because it has output that isn't masked.
func Secrets(cfg *config.Config) (s source.Secrets) {
	for _, file := range cfg.SecretFiles() {
		s.Paths = prose.Unique(append(s.Paths, ownhost.PathsOf(file)...))
	}

	if store, err := filepath.Abs(cfg.Store.Path); err == nil && cfg.Store.Path != "" {
		for _, path := range ownhost.PathsOf(store) {
			s.Paths = append(s.Paths, path)
			s.Names = append(s.Names, source.Literal(path)+".*")
		}
	}
	return s
}
