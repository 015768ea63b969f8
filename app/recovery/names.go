package recovery

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/backup/copies/offsite"
	"alsbot/internal/config"
	"alsbot/internal/model/backups"
)

// This file parses the names that alsbot gave to backup files.

var (
	// The groups are the prefix, the subject (cluster, host, slug and ID), the time, the mark of a suspect file, and the extension.
	copyName = regexp.MustCompile(`^(helion-export|alsbot-backup)-([\w.-]+)-(\d{8}T\d{6}Z)(?:-before-[a-z0-9]+)?` +
		`((?:-[a-z0-9]{10})?\.suspect)?(\.[A-Za-z0-9]{1,16}(?:\.zst)?)(?:\.age)?$`)
	endsInID = regexp.MustCompile(`^(.+)-([a-z0-9]{10})$`)
	// This is what follows the host in the name of a source's file. The groups are the slug of the series, and the run.
	sourceName = regexp.MustCompile(`^([a-z0-9_-]*)-[0-9a-f]{8}-([a-z0-9]{10})\.(?:dump|sql|sql\.gz|tgz|(?:dump|sql|tar)\.zst|restic)$`)
)

// parsedName is what the name of a copy, or of an export, shows.
type parsedName struct {
	cluster    string
	id         string // id is "" in the usual name of an export.
	host, slug string // alsbot 1.3.0 put neither host nor slug into names.
	at         time.Time
	isSuspect  bool
	isExport   bool
	// isBeforeRestore is true for the export that a restore made before it began.
	isBeforeRestore bool
}

// parseCopyName parses the file name of a backup's copy, or of an export, the backup of an ALS cluster. An example is
// "helion-export-prod-20260101T020000Z.tgz". ok is false if the name has another form, names no cluster of the config,
// or is dated in the future.
func parseCopyName(cfg *config.Config, name string) (parsed parsedName, ok bool) {
	match := copyName.FindStringSubmatch(name)
	if match == nil {
		return parsedName{}, false
	}
	hasExportPrefix := match[1] == "helion-export"
	subject, timeText := match[2], match[3]
	suspectMark, extension := match[4], match[5]

	at, err := time.Parse(archives.ExportTime, timeText)
	if err != nil || !offsite.IsPast(at) {
		return parsedName{}, false
	}
	parsed = parsedName{
		at:              at,
		isSuspect:       suspectMark != "",
		isBeforeRestore: strings.Contains(name, timeText+"-"+backups.BeforeRestore),
	}

	// The end of a cluster's name can look like an ID.
	_, isOnlyCluster := cfg.Cluster(subject)
	if parts := endsInID.FindStringSubmatch(subject); parts != nil && !isOnlyCluster {
		subject, parsed.id = parts[1], parts[2]
	}

	// Clusters and hosts may have dashes in their names, so the config says where each ends. The longest names win.
	for end := len(subject); end > 0; end = strings.LastIndexByte(subject[:end], '-') {
		c, isCluster := cfg.Cluster(subject[:end])
		if !isCluster {
			continue
		}

		rest := strings.TrimPrefix(subject[end:], "-")
		parsed.host, parsed.slug = cutHost(c, rest)
		restFits := rest == "" || parsed.host != ""
		prefixFits := c.IsHosts() || hasExportPrefix
		if restFits && prefixFits {
			parsed.cluster = c.Name
			parsed.isExport = !c.IsHosts() && extension == ".tgz"
			return parsed, true
		}
	}

	return parsedName{}, false
}

// cutHost returns the cluster's host with which a name begins, and the rest of the name after the dash. The longest host name wins.
// Both results are "" if no host matches.
func cutHost(c config.Cluster, name string) (host, rest string) {
	hosts := c.HostNames()
	for end := strings.LastIndexByte(name, '-'); end > 0; end = strings.LastIndexByte(name[:end], '-') {
		if slices.Contains(hosts, name[:end]) {
			return name[:end], name[end+1:]
		}
	}
	return "", ""
}
