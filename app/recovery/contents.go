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

	"github.com/klauspost/compress/zstd"

	"alsbot/internal/backup/archives"
	"alsbot/internal/backup/copies/offsite"
	"alsbot/internal/model/source"
	"alsbot/internal/text/prose"
)

// This file finds out from the first bytes of a file what it is a backup of.

// headSize is how many bytes of a file are inspected. maxUnpacked limits the size to which they are decompressed.
const (
	headSize    = 256 << 10
	maxUnpacked = 1 << 20
)

// contents is what the beginning of a file shows.
type contents struct {
	// part has no kind if the format is unknown. It contains only the first path of an archive, and only the usual name of a server.
	part source.Part
	// count is the number of tables, or "" if that is unknown.
	count string
}

var (
	dumpOfDatabase = regexp.MustCompile(`(?m)^-- Host: .* {4}Database: (.+)$`)
	dumpEnd        = []byte("\n-- Dump completed")
)

// inspectContents recognizes a dump of PostgreSQL, MySQL or MariaDB, or a tar archive, from head, the beginning of a file with size
// bytes. The file may be compressed with zstd or gzip. The result is the zero value for any other file.
func inspectContents(head []byte, size int64) (c contents) {
	isWhole := int64(len(head)) == size
	if unpacked, isCompressed := decompressorOf(head); isCompressed {
		defer unpacked.Close()

		var err error
		head, err = io.ReadAll(io.LimitReader(unpacked, maxUnpacked)) // The head of a large file ends in the middle of its data.
		isWhole = isWhole && err == nil && len(head) < maxUnpacked
	}

	// Tables can be counted only if head is the whole file.
	countTables := func(marker string) string {
		if !isWhole {
			return ""
		}
		return strconv.Itoa(bytes.Count(head, []byte(marker)))
	}

	const dumpHeaderSize = 1024
	dumpHeader := head[:min(len(head), dumpHeaderSize)]
	database := dumpOfDatabase.FindSubmatch(dumpHeader)
	firstMember, err := tar.NewReader(bytes.NewReader(head)).Next()
	isTar := err == nil

	switch {
	case bytes.HasPrefix(head, []byte("PGDMP")):
		c.part = postgresHeader(head)
		c.count = countTables("\x00\x0a\x00\x00\x00TABLE DATA")
	case isTar:
		c.part = source.Part{Kind: source.Paths, Paths: []string{path.Clean("/" + firstMember.Name)}}
	case bytes.HasPrefix(head, []byte("--\n-- PostgreSQL database cluster dump")):
		c.part = source.Part{Kind: source.PostgreSQL, Accounts: true}
	case database != nil:
		c.part = source.Part{Kind: source.MySQL, Database: string(database[1])}
		if bytes.Contains(dumpHeader, []byte("MariaDB")) {
			c.part.Kind = source.MariaDB
		}
		c.count = countTables("\n-- Table structure for table ")
	case bytes.Contains(head, dumpEnd) || bytes.Contains(head, []byte("CREATE USER")):
		c.part = source.Part{Kind: source.MariaDB, Accounts: true}
	}

	// The file isn't trusted, so its description counts only if alsbot could have written it.
	if !offsite.IsPart(c.part) {
		return contents{}
	}
	return c
}

// decompressorOf returns a reader of the data in the beginning of a compressed file. It reports false for any other file.
func decompressorOf(head []byte) (io.ReadCloser, bool) {
	if new(zstd.Header).Decode(head) != nil {
		reader, err := gzip.NewReader(bytes.NewReader(head))
		return reader, err == nil
	}

	const maxWindow = 8 << 20 // The file isn't trusted, and its header says how much memory the decoder takes.
	reader, err := zstd.NewReader(bytes.NewReader(head), zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxWindow))
	if err != nil {
		return nil, false
	}
	return reader.IOReadCloser(), true
}

// postgresHeader reads the database and the server from the header of pg_dump's custom format, as pg_backup_archiver.c writes it.
// It assumes the server's usual name, such as 15/main.
func postgresHeader(head []byte) source.Part {
	const (
		minorVersionAt = 6  // This is the offset of the format's minor version.
		intSizeAt      = 8  // This is the offset of the size of an integer, without its sign.
		fixedSize      = 11 // This many bytes come before the compression.
		intSize        = 5  // An integer consists of a sign and four bytes.
		timeSize       = 7 * intSize

		// From this minor version on, the compression is one byte instead of an integer.
		firstWithAlgorithm = 15
	)
	if len(head) < fixedSize || head[intSizeAt] != intSize-1 {
		return source.Part{}
	}

	compressionSize := intSize
	if head[minorVersionAt] >= firstWithAlgorithm {
		compressionSize = 1
	}
	offset := fixedSize + compressionSize + timeSize

	// A string is its length as an integer, followed by its bytes.
	nextString := func() string {
		if offset+intSize > len(head) || head[offset] != 0 {
			return ""
		}
		start := offset + intSize
		length := binary.LittleEndian.Uint32(head[offset+1:])
		offset = start + int(min(length, uint32(len(head)-start)))
		return string(head[start:offset])
	}

	database := nextString()
	serverVersion := nextString()
	major, _, _ := strings.Cut(serverVersion, ".")
	return source.Part{Kind: source.PostgreSQL, Server: major + "/main", Database: database}
}

var (
	serverInSlug    = regexp.MustCompile(`postgresql-(\d+)-([\w-]+)$`)
	containerInSlug = regexp.MustCompile(`(?:^|-)(?:postgresql|mariadb|mysql)-in-([\w.-]+)$`)
)

// refineWithSlug completes part, the description of a database dump, from slug, the short description in the dump's file name.
// For example, "postgresql-15-main" shows the PostgreSQL cluster, and "mysql-in-db" shows a container. The slug also shows whether a dump
// of accounts comes from MySQL. A slug lacks some characters and may be cut, so a container's name comes from backup.sources if only
// one entry fits.
func refineWithSlug(part source.Part, slug string, sources []source.Source) source.Part {
	isDumpOfAccounts := part.Kind == source.MariaDB && part.Accounts // The contents of MySQL's dump look the same.
	if isDumpOfAccounts && strings.Contains(slug, "users-of-mysql") {
		part.Kind = source.MySQL
	}

	var fitting []string
	for _, s := range sources {
		if s.Container == "" {
			continue
		}
		guess := part
		guess.Server = source.ServerIn(s.Container)
		if s.Covers(guess) && archives.Slug(guess.Name(), archives.MaxInCopyName) == slug {
			fitting = prose.Unique(append(fitting, guess.Server))
		}
	}

	container := containerInSlug.FindStringSubmatch(slug)
	namesContainer := container != nil && source.IsContainerName(container[1])
	cluster := serverInSlug.FindStringSubmatch(slug)
	switch {
	case len(fitting) == 1:
		part.Server = fitting[0]
	case len(fitting) > 1: // Several containers fit, so the container stays unknown. A restore then needs --server.
		part.Server = source.ServerIn("unknown")
	case namesContainer && part.Kind.HasServers():
		part.Server = source.ServerIn(container[1])
	case cluster != nil && part.Kind == source.PostgreSQL:
		part.Server = cluster[1] + "/" + cluster[2]
	}

	return part
}

// matchingParts returns the data in sources, the entries of backup.sources, that a file may be a backup of. The most likely comes first.
// seen is what the file's first bytes show: the database of a dump, or the first path in a tar archive.
func matchingParts(sources []source.Source, seen source.Part) (parts []source.Part) {
	if seen.Kind != source.Paths {
		for _, s := range sources {
			if s.Covers(seen) {
				return []source.Part{seen}
			}
		}
		return nil
	}

	firstPath := seen.Paths[0]
	containsFirstPath := func(dir string) bool { return strings.HasPrefix(firstPath+"/", strings.TrimSuffix(dir, "/")+"/") }
	for _, s := range sources {
		if s.Kind == source.Paths && slices.ContainsFunc(s.Names, containsFirstPath) {
			parts = append(parts, s.Named()...)
		}
	}

	// An archive begins with the first path of its source, unless that path is a link.
	rank := func(part source.Part) int {
		if part.Paths[0] == firstPath {
			return 0
		}
		return 1
	}
	slices.SortStableFunc(parts, func(a, b source.Part) int { return rank(a) - rank(b) })
	return parts
}
