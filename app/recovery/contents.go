package recovery

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"io"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"alsbot/internal/backup/archives"
	"alsbot/internal/backup/copies/offsite"
	"alsbot/internal/model/source"
	"alsbot/internal/text/prose"
)

// This file tells from the first bytes of a file what it is a backup of.

// headSize is how much of a file is looked at, and maxUnpacked how much of that is decompressed.
const (
	headSize    = 256 << 10
	maxUnpacked = 1 << 20
)

// contents is what the beginning of a file shows.
type contents struct {
	// part has no kind if the format is unknown. Of an archive's paths it has only the first, and of a server only its usual name.
	part source.Part
	// count is the number of tables, or "" if it can't be told.
	count string
}

var (
	dumpOfDatabase = regexp.MustCompile(`(?m)^-- Host: .* {4}Database: (.+)$`)
	dumpEnd        = []byte("\n-- Dump completed")
)

func inspect(head []byte, size int64) (c contents) {
	isWhole := int64(len(head)) == size
	count := func(n int) string {
		if !isWhole {
			return ""
		}
		return strconv.Itoa(n)
	}
	if unpacked, err := gzip.NewReader(bytes.NewReader(head)); err == nil {
		head, err = io.ReadAll(io.LimitReader(unpacked, maxUnpacked)) // The head of a large file ends in the middle of its data.
		isWhole = isWhole && err == nil && len(head) < maxUnpacked
	}

	kind := source.MySQL
	if bytes.Contains(head[:min(len(head), 1024)], []byte("MariaDB")) {
		kind = source.MariaDB
	}

	first, notTar := tar.NewReader(bytes.NewReader(head)).Next()
	switch database := dumpOfDatabase.FindSubmatch(head[:min(len(head), 1024)]); {
	case bytes.HasPrefix(head, []byte("PGDMP")):
		c = contents{postgresHeader(head), count(bytes.Count(head, []byte("\x00\x0a\x00\x00\x00TABLE DATA")))}
	case notTar == nil:
		c.part = source.Part{Kind: source.Paths, Paths: []string{path.Clean("/" + first.Name)}}
	case bytes.HasPrefix(head, []byte("--\n-- PostgreSQL database cluster dump")):
		c.part = source.Part{Kind: source.PostgreSQL, Accounts: true}
	case database != nil:
		c.part = source.Part{Kind: kind, Database: string(database[1])}
		c.count = count(bytes.Count(head, []byte("\n-- Table structure for table ")))
	case bytes.Contains(head, dumpEnd) || bytes.Contains(head, []byte("CREATE USER")):
		c.part = source.Part{Kind: source.MariaDB, Accounts: true}
	}

	if !offsite.IsPart(c.part) {
		return contents{}
	}
	return c
}

// postgresHeader reads the header of pg_dump's custom format, as pg_backup_archiver.c writes it.
func postgresHeader(head []byte) source.Part {
	// An integer has a sign and four bytes. The header's first bytes are followed by the compression, and by seven integers for the time.
	const minorAt, sizeAt, fixed, integer, withAlgorithm = 6, 8, 11, 5, 15
	if len(head) < fixed || head[sizeAt] != integer-1 {
		return source.Part{}
	}

	at := fixed + 8*integer
	if head[minorAt] >= withAlgorithm {
		at = fixed + 1 + 7*integer
	}

	next := func() string {
		if at+integer > len(head) || head[at] != 0 {
			return ""
		}
		start := at + integer
		at = start + int(min(binary.LittleEndian.Uint32(head[at+1:]), uint32(len(head)-start)))
		return string(head[start:at])
	}

	database := next()
	major, _, _ := strings.Cut(next(), ".")
	return source.Part{Kind: source.PostgreSQL, Server: major + "/main", Database: database}
}

var (
	serverInSlug    = regexp.MustCompile(`postgresql-(\d+)-([\w-]+)$`)
	containerInSlug = regexp.MustCompile(`(?:^|-)(?:postgresql|mariadb|mysql)-in-([\w.-]+)$`)
)

// withName returns the part with what the slug in its file's name adds: a PostgreSQL cluster, a container, or the product of MySQL's
// users. A slug has lost some characters and may be cut, so the name of a container comes from the sources if only one fits.
func withName(part source.Part, slug string, sources []source.Source) source.Part {
	if part.Kind == source.MariaDB && part.Accounts && strings.Contains(slug, "users-of-mysql") {
		part.Kind = source.MySQL
	}

	var fitting []string
	for _, s := range sources {
		guess := part
		guess.Server = source.ServerIn(s.Container)
		if s.Container != "" && s.Covers(guess) && archives.Slug(guess.Name(), archives.MaxInCopyName) == slug {
			fitting = prose.Unique(append(fitting, guess.Server))
		}
	}

	switch container, cluster := containerInSlug.FindStringSubmatch(slug), serverInSlug.FindStringSubmatch(slug); {
	case len(fitting) == 1:
		part.Server = fitting[0]
	case len(fitting) > 1: // A restore then needs --server.
		part.Server = source.ServerIn("unknown")
	case container != nil && part.Kind.HasServers() && source.IsContainerName(container[1]):
		part.Server = source.ServerIn(container[1])
	case cluster != nil && part.Kind == source.PostgreSQL:
		part.Server = cluster[1] + "/" + cluster[2]
	}

	return part
}

// partsLike returns the parts of some sources that a file with some contents may be of.
func partsLike(sources []source.Source, seen source.Part) (parts []source.Part) {
	for _, s := range sources {
		switch {
		case seen.Kind != source.Paths && s.Covers(seen):
			return []source.Part{seen}
		case seen.Kind == source.Paths && s.Kind == source.Paths && slices.ContainsFunc(s.Names, func(dir string) bool {
			return strings.HasPrefix(seen.Paths[0]+"/", strings.TrimSuffix(dir, "/")+"/")
		}):
			parts = append(parts, s.Named()...)
		}
	}

	// An archive begins with the first path of its source, unless that is a link.
	slices.SortStableFunc(parts, func(a, b source.Part) int {
		rank := map[bool]int{false: 1}
		return rank[a.Paths[0] == seen.Paths[0]] - rank[b.Paths[0] == seen.Paths[0]]
	})

	return parts
}
