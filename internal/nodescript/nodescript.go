// Package nodescript contains the scripts that alsbot runs on nodes. A script prints facts, and the package that runs it decides.
//
// Each script has an entry file, which names the script and its parts. Variants of a script are arguments. A node has none of these
// files, so it gets one text, in which the following lines and words are replaced. Paths are relative to this folder.
//
//	#: name apt-install       The first line of an entry file. Plans show this name, and stored runs have it.
//	#: as root                The rest of the file runs as root, without input.
//	. apt/parts/shell.sh      The text of a part. Parts are in folders named "parts".
//	awk -f A.awk -f B.awk     One awk program in quotes. No option may follow. Its tests are in B.txtar.
//	$(cat FILE)               The text of a file that ends with .awk, .pl, .sh or .txt, in quotes.
//
// The text has no indentation, no empty lines and no lines that begin with #, not even between quotes or in a here-document.
// So a better comment changes no plan. Any other change makes open requests ask for approval again.
package nodescript

import (
	"embed"
	"io/fs"
	"path"
	"slices"
	"strings"
	"sync"
)

//go:embed */*.sh */*.txt */*/*.sh */*/*.awk */*/*.pl */*/*/*.sh */*/*/*.awk */*/*/*.pl
var files embed.FS

// Script is a program for a POSIX shell.
type Script struct {
	// command returns the argv without arguments. It is assembled at its first use, and all steps share its text.
	command func() []string
}

// scripts contains each script by the path of its entry file.
var scripts = findScripts()

// findScripts returns the embedded shell scripts by the paths of their main (entry) files. Each .sh file is an entry file, unless it is in
// a folder named "parts", whose files are only included by others. A script's text is assembled at its first use.
func findScripts() map[string]Script {
	byEntry := map[string]Script{}
	_ = fs.WalkDir(files, ".", func(file string, _ fs.DirEntry, _ error) error { // Embedded folders can always be read.
		isPart := path.Base(path.Dir(file)) == "parts"
		if isPart || !strings.HasSuffix(file, ".sh") {
			return nil
		}

		command := func() []string { return []string{"sh", "-c", assemble(files, file), nameOf(files, file)} }
		byEntry[file] = Script{command: sync.OnceValue(command)}
		return nil
	})
	return byEntry
}

// Load returns the script whose entry file is entry, such as "apt/install.sh". It panics if there is no such script.
func Load(entry string) Script {
	s, found := scripts[entry]
	if !found {
		panic("nodescript: there is no entry file " + entry)
	}
	return s
}

// Command returns the argv `sh -c TEXT NAME ARG…`. Arguments never become part of the text.
func (s Script) Command(args ...string) []string { return slices.Concat(s.command(), args) }

// IsOwn reports whether argv runs one of alsbot's embedded scripts under its name. It compares the script's whole text, because a
// procedure that a user wrote can give any name to its script.
func IsOwn(argv []string) bool {
	for _, script := range scripts {
		prefix := script.command()
		if len(argv) >= len(prefix) && slices.Equal(argv[:len(prefix)], prefix) {
			return true
		}
	}
	return false
}

// Text returns the content of an embedded file, without its comments. It is for lists that both scripts and Go code use.
func Text(file string) string { return assemble(files, file) }
