package nodescript

import (
	"io/fs"
	"regexp"
	"strings"
)

// This file makes one text of a script's files. They are embedded, and a test assembles them all, so a mistake in one is a panic.

const (
	nameLine = "#: name "
	rootLine = "#: as root"
)

var (
	partLine = regexp.MustCompile(`^\. ([\w/]+\.sh)$`)
	// quotedFiles matches the words that stand for the text of some files, and quotedFile matches each of those files.
	quotedFiles = regexp.MustCompile(`-f [\w/]+\.awk( -f [\w/]+\.awk)*|\$\(cat \w[\w/]*\.(awk|pl|sh|txt)\)`)
	quotedFile  = regexp.MustCompile(`[\w/]+\.(awk|pl|sh|txt)`)
)

// The text between beforeRoot and afterRoot runs as root. It travels on the input, because sudo writes its arguments into the log.
const (
	beforeRoot = `set -- sh -s -- "$@"
while read -r key _ uid _; do [ "$key" != Uid: ] || break; done </proc/self/status
[ "$uid" = 0 ] || set -- sudo -n "$@"
exec "$@" <<'SCRIPT'
export LC_ALL=C PATH="$PATH:/usr/sbin:/sbin"
{
`
	afterRoot = "} </dev/null\nSCRIPT"
)

// nameOf returns the name in the first line of an entry file.
func nameOf(from fs.FS, entry string) string {
	first, _, _ := strings.Cut(read(from, entry), "\n")
	name, found := strings.CutPrefix(first, nameLine)
	if !found {
		panic("nodescript: " + entry + " must begin with " + nameLine + "NAME, or be in a folder named parts")
	}
	return name
}

// assemble returns the text of a file with all that it includes.
func assemble(from fs.FS, file string) string {
	var text strings.Builder
	ending := ""
	for line := range strings.SplitSeq(read(from, file), "\n") {
		line = strings.TrimLeft(line, " \t")
		switch part := partLine.FindStringSubmatch(line); {
		case part != nil:
			text.WriteString(assemble(from, part[1]))
		case line == rootLine:
			text.WriteString(beforeRoot)
			ending = afterRoot
		case strings.HasPrefix(line, "#:") && !strings.HasPrefix(line, nameLine):
			panic("nodescript: " + file + " has the unknown line " + line)
		case line != "" && line[0] != '#':
			text.WriteString(quoteFiles(from, line) + "\n")
		}
	}

	return text.String() + ending
}

// quoteFiles replaces the programs and lists that a line names by their texts.
func quoteFiles(from fs.FS, line string) string {
	if !strings.Contains(line, ".awk") && !strings.Contains(line, "$(cat ") {
		return line
	}
	return quotedFiles.ReplaceAllStringFunc(line, func(words string) string {
		var text strings.Builder
		for _, file := range quotedFile.FindAllString(words, -1) {
			text.WriteString(assemble(from, file))
		}
		return "'" + strings.ReplaceAll(strings.TrimSuffix(text.String(), "\n"), "'", `'\''`) + "'"
	})
}

func read(from fs.FS, file string) string {
	content, err := fs.ReadFile(from, file)
	if err != nil {
		panic("nodescript: " + err.Error())
	}
	return string(content)
}
