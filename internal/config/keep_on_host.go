package config

// FilesOnHost returns keep_on_host, or 0 if that isn't set.
func (b Backup) FilesOnHost() int {
	if b.KeepOnHost == nil {
		return 0
	}
	return *b.KeepOnHost
}

// KeepOnHostNow returns the keep_on_host that applies to a cluster, or 0 for no limit. It returns 0 while the key of the encrypted copies
// may exist only on the alsbot host, so that no backup depends on those copies alone.
func (c *Config) KeepOnHostNow(cl Cluster) int {
	if c.Admin.KeysUnsaved && len(cl.Backup.AgeRecipients) > 0 {
		return 0
	}
	return cl.Backup.FilesOnHost()
}

// checkKeepOnHost checks that a cluster with keep_on_host, which keeps older backups only as copies, also has copies and retention.
// It isn't called for `defaults`, which may leave those keys to the clusters.
func (c Cluster) checkKeepOnHost(r *report, key string) {
	remove := "remove this key"
	if r.isInherited(key) {
		remove = "move this key to the clusters that need it"
	}

	switch {
	case c.Backup.FilesOnHost() < 1: // The key isn't set, or Backup.check has reported its value.
	case len(c.Backup.Fetch) == 0:
		r.add(key, "removes only files that have copies, and %s has no location for copies: set its backup.fetch, or %s", c.Name, remove)
	case c.Backup.Keep == Keep{}:
		r.add(key, "is a part of retention, which backup.keep turns off for %s: set a number there, such as daily: 7, or %s", c.Name,
			remove)
	}
}

// warnKeepOnHost warns if keep_on_host is set for encrypted copies, but age_identity is missing. That is no error, because the identity
// may be set only in the service's environment.
func (c *Config) warnKeepOnHost(key string, cl Cluster) {
	cannotDecrypt := len(cl.Backup.AgeRecipients) > 0 && cl.Backup.AgeIdentity == ""
	if cl.Backup.FilesOnHost() > 0 && cannotDecrypt {
		c.warnf("%s: removes nothing while alsbot can't read the encrypted copies of %s: set backup.age_identity", key, cl.Name)
	}
}
