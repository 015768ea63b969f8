package source

import (
	"path"
	"strings"
)

// Compression is the program that compresses the file of a dump or of an archive. The file's name shows which one it is.
type Compression int

const (
	// Gzip is for a host that lacks zstd. In a dump of PostgreSQL, pg_dump does that compression itself.
	Gzip Compression = iota
	// Zstd is several times as fast. The program zstd reads both kinds of files.
	Zstd
)

const zstdExtension = ".zst"

// CompressionOf returns the compression of a source's backup, from the name of its file or of a copy.
func CompressionOf(file string) Compression {
	if path.Ext(file) == zstdExtension {
		return Zstd
	}
	return Gzip
}

// Endings contains the end of a file's name for each compression.
type Endings [2]string

var (
	sqlEndings     = Endings{Gzip: ".sql.gz", Zstd: ".sql.zst"}
	archiveEndings = Endings{Gzip: ".tgz", Zstd: ".tar.zst"}
)

// IsArchiveName reports whether a name ends like that of an archive of files.
func IsArchiveName(file string) bool {
	return strings.HasSuffix(file, archiveEndings[CompressionOf(file)])
}

// Ending returns the end of the name of the part's file.
func (p Part) Ending(compression Compression) string {
	if p.Accounts {
		return p.Kind.Traits().AccountsEndings[compression]
	}
	if p.Snapshot != nil {
		return ReceiptEnding
	}
	return p.Kind.Traits().Endings[compression]
}

// PrintCommand returns the beginning of a shell command that prints a backup's file without its compression.
func PrintCommand(file string) string {
	if CompressionOf(file) == Zstd {
		return "sudo zstd -dc"
	}
	return "sudo gzip -dcf"
}
