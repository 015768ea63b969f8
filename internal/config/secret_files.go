package config

import (
	"maps"
	"path/filepath"
	"slices"
)

// SecretFiles returns the absolute paths of the files on the alsbot host that contain, or may contain, a secret of this config.
func (c *Config) SecretFiles() []string {
	files := append(slices.Collect(maps.Keys(c.secretFiles)), c.Path, c.Store.Etcd.KeyFile)
	addKeys := func(file string, identities *Identities) {
		files = append(files, file)
		if identities != nil {
			files = append(files, identities.Files...)
		}
	}

	for _, cl := range c.Clusters {
		addKeys(cl.IdentityFile, cl.Identities)
		for _, h := range cl.Hosts {
			addKeys(h.IdentityFile, h.Identities)
		}
		for _, b := range cl.Bastions {
			addKeys(b.IdentityFile, b.Identities)
		}
	}

	var paths []string
	for _, file := range files {
		if file == "" {
			continue
		}
		if path, err := filepath.Abs(file); err == nil {
			paths = append(paths, path)
		}
	}

	slices.Sort(paths)
	return slices.Compact(paths)
}
