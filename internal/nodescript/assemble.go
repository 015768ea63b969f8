package nodescript

import (
	"io/fs"
	"regexp"
	"strings"
)

// This file assembles the files of a script into one text. The files are embedded, and a test assembles them all, so these
// functions panic at a mistake in a file, instead of returning an error.

const (
	nameLine = "#: name "
	rootLine = "#: as root"
)

var (
	// partLine matches a line that includes a part. Its group is the part's path.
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

// nameOf returns the script's name from the first line of an entry file. It panics if that line names none.
func nameOf(fsys fs.FS, entry string) string {
	first, _, _ := strings.Cut(mustRead(fsys, entry), "\n")
	name, found := strings.CutPrefix(first, nameLine)
	if !found {
		panic("nodescript: " + entry + " must begin with " + nameLine + "NAME, or be in a folder named parts")
	}
	return name
}

// assemble returns a script's file as one text that can be sent to a node, without indentation, empty lines and comments. A line such as
// ". apt/parts/shell.sh" is replaced by that file. After the line "#: as root", the rest is wrapped so that it runs as root. assemble
// panics if a file is missing or contains an unknown "#:" line.
func assemble(fsys fs.FS, file string) string {
	var text strings.Builder
	ending := ""
	for line := range strings.SplitSeq(mustRead(fsys, file), "\n") {
		line = strings.TrimLeft(line, " \t")

		part := partLine.FindStringSubmatch(line)
		switch {
		case part != nil:
			text.WriteString(assemble(fsys, part[1]))
		case line == rootLine:
			text.WriteString(beforeRoot)
			ending = afterRoot
		case strings.HasPrefix(line, "#:") && !strings.HasPrefix(line, nameLine):
			panic("nodescript: " + file + " has the unknown line " + line)
		case line != "" && line[0] != '#':
			text.WriteString(quoteFiles(fsys, line) + "\n")
		}
	}

	return text.String() + ending
}

// quoteFiles replaces each reference to files in a script's line, such as "-f A.awk" or "$(cat FILE)", by the files' text in single
// quotes. The node that runs the script doesn't have these files.
func quoteFiles(fsys fs.FS, line string) string {
	if !strings.Contains(line, ".awk") && !strings.Contains(line, "$(cat ") { // This saves the regular expression for most lines.
		return line
	}

	return quotedFiles.ReplaceAllStringFunc(line, func(words string) string {
		var text strings.Builder
		for _, file := range quotedFile.FindAllString(words, -1) {
			text.WriteString(assemble(fsys, file))
		}

		program := strings.TrimSuffix(text.String(), "\n")
		return "'" + strings.ReplaceAll(program, "'", `'\''`) + "'"
	})
}

// mustRead returns the content of a file, and panics if the file can't be read.
func mustRead(fsys fs.FS, file string) string {
	content, err := fs.ReadFile(fsys, file)
	if err != nil {
		panic("nodescript: " + err.Error())
	}
	return string(content)
}
