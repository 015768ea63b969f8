package config

import (
	"path"
	"strings"

	"alsbot/internal/model/coverage"
)

// checkIgnore checks backup.ignore, which lists the data that needs no backup. Its entries are written PATTERN or HOST:PATTERN.
// listKey is the path of that list.
func (c Cluster) checkIgnore(r *report, listKey string) {
	isALS := c.Core != ""
	// The cluster sets the list itself, and didn't get it from `defaults`.
	isOwnList := !r.isInherited(listKey)
	if len(c.Backup.Ignore) > 0 && isALS && isOwnList {
		r.warn(listKey, "has no effect, because it is only for clusters with `kind: hosts`: remove it")
		return
	}

	for i, entry := range c.Backup.Ignore {
		key := at(listKey, i)
		host, pattern := coverage.SplitEntry(entry)
		_, isListed := c.Host(host)
		isUnknownHost := host != "" && !isListed && len(c.Hosts) > 0
		_, err := path.Match(pattern, "")

		switch {
		case err != nil, !isSourceName(pattern), pattern == "/":
			r.add(key, "%s names no data: write a path such as /srv/cache, or the name of a database, a container or a volume",
				shown(entry))
		case r.warnOfList(key, entry): // One warning is enough.
		case isUnknownHost && isOwnList: // A list in `defaults` may name the hosts of other clusters.
			r.warn(key, "has no effect, because the cluster has no host %s: correct the name before the colon", shown(host))
		case strings.Contains(pattern, "/") && !strings.ContainsAny(pattern[:1], "/*0123456789"):
			r.warn(key, "matches no directory: write an absolute path")
		}
	}
}
