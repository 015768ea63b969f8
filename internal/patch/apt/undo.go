package apt

import (
	"crypto/sha256"
	"encoding/hex"
	"regexp"
	"slices"
	"strings"

	"alsbot/internal/nodescript"
	"alsbot/internal/text/prose"
)

// This file keeps the installed versions of packages before an update, and puts them back. The debs of one installation are a set,
// which is one directory on the node.

var (
	undoScript   = nodescript.Load("apt/undo.sh")
	expireScript = nodescript.Load("apt/expire.sh")
)

// keepOption begins the argument of a download that contains the name of the set, and the packages to keep.
const keepOption = "--keep="

// Keeping changes a command that downloads updates, so that it also keeps the debs of the installed versions of the named packages, for
// an undo. They go into one directory on the node, called a set. The name of the set is a hash of the versions to download, so a retry
// uses the same set, and needs no further disk space.
func Keeping(download, names []string) []string {
	if len(names) == 0 {
		return download
	}

	const hashBytes = 6
	sum := sha256.Sum256([]byte(strings.Join(versionsIn(download), " ")))
	set := hex.EncodeToString(sum[:hashBytes])
	option := keepOption + set + " " + strings.Join(names, " ")

	afterStage := len(InstallCommand(Download, nil))
	return slices.Insert(slices.Clone(download), afterStage, option)
}

// KeptBy reads from a download command which old debs it keeps for an undo: the name of their directory, called a set, and the packages.
// The set is "" for a command that doesn't come from Keeping.
func KeptBy(argv []string) (set string, names []string) {
	afterStage := len(InstallCommand(Download, nil))
	if len(argv) <= afterStage || !strings.HasPrefix(argv[afterStage], keepOption) {
		return "", nil
	}
	words := strings.Fields(strings.TrimPrefix(argv[afterStage], keepOption))
	return words[0], words[1:]
}

// ExpireCommand returns the command that removes some sets from a node.
func ExpireCommand(sets []string) []string { return expireScript.Command(sets...) }

// UndoStage says how far UndoCommand goes.
type UndoStage string

// Only the last stage changes anything.
const (
	Inspect UndoStage = "look"  // reads the installed versions, and checks the kept debs
	Try     UndoStage = "try"   // asks apt what it would do. It may remove any of the packages that are New
	Sweep   UndoStage = "sweep" // is Try, and removes as many of those packages as it can
	PutBack UndoStage = "undo"  // removes all packages that are New. It must not be interrupted
)

// UndoCommand returns the command that takes some packages from their Version back to Old, and pins their Version out. failed contains
// the units that the old packages must be able to start, however often those units failed before.
func UndoCommand(stage UndoStage, failed []string, packages []Package) []string {
	args := []string{string(stage), strings.Join(failed, " ")}
	for _, p := range packages {
		args = append(args, p.Name+"="+p.Old+"="+p.Version)
	}
	return undoScript.Command(args...)
}

// UndoneBy returns the packages that a command from UndoCommand names.
func UndoneBy(argv []string) (packages []Package) {
	firstPackage := min(len(argv), len(UndoCommand(PutBack, nil, nil)))
	for _, arg := range argv[firstPackage:] {
		name, versions, _ := strings.Cut(arg, "=")
		old, version, _ := strings.Cut(versions, "=")
		packages = append(packages, Package{Name: name, Old: old, Version: version, New: old == ""})
	}
	return packages
}

// DebState says what became of the old version of a package.
type DebState string

// Keeping reports the first three states, and Inspect the others.
const (
	DebKept         DebState = "kept"
	DebNoSpace      DebState = "full"
	DebFailed       DebState = "failed"
	DebSound        DebState = "sound"
	DebOtherScripts DebState = "other-scripts" // The deb is intact, and its maintainer scripts differ from the installed ones.
	DebLinked       DebState = "linked"        // The scripts differ, and replaced one of the deb's directories with a link.
	DebDamaged      DebState = "damaged"
	DebMissing      DebState = "missing"
)

// UndoFacts is what the scripts of Keeping and UndoCommand printed.
type UndoFacts struct {
	Debs map[string]DebState // Debs contains the state of each package's old version.
	// These maps are by running service. Owners contains the packages with the service's unit or script. Loaded contains the packages
	// whose programs or libraries the service runs, and Extensions those of them from which it loads only plugins.
	Owners, Loaded, Extensions map[string][]string
	Programs                   map[string][]string // Programs contains the file names of each running service's programs.
	Removes                    []string            // Removes contains the packages that apt would remove.
	Unpinned                   bool                // The pins couldn't be written.
}

// factLine matches a package or a unit, followed by a state or by packages.
var factLine = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9:+_.@\\-]{0,250}( ` + namePattern + `)*$`)

// factWords contains the first words of the lines that have the form of factLine.
var factWords = []string{"keep", "deb", "owns", "calls", "loads", "extends", "program", "removes"}

// take records a line of the scripts that keep old debs and undo updates, split into its first word and the rest. Such a line gives the
// state of a kept deb, or says which packages a service belongs to or loads. It ignores all other lines, and malformed ones.
func (f *UndoFacts) take(word, rest string) {
	// The apt pins against the undone versions couldn't be written.
	if word == "unpinned" {
		f.Unpinned = true
	}
	if !slices.Contains(factWords, word) || !factLine.MatchString(rest) {
		return
	}

	if f.Debs == nil {
		f.Debs = map[string]DebState{}
		f.Owners = map[string][]string{}
		f.Loaded = map[string][]string{}
		f.Extensions = map[string][]string{}
		f.Programs = map[string][]string{}
	}

	subject, fact, _ := strings.Cut(rest, " ")
	switch word {
	case "keep", "deb":
		f.Debs[subject] = DebState(fact)
	case "owns":
		f.Owners[subject] = prose.Unique(append(f.Owners[subject], fact))
	case "calls": // The unit starts a file of a package.
		if name, file, _ := strings.Cut(fact, " "); !isLauncher(name, file) {
			f.Owners[subject] = prose.Unique(append(f.Owners[subject], name))
		}
	case "extends":
		f.Extensions[subject] = strings.Fields(fact)
	case "loads":
		f.Loaded[subject] = strings.Fields(fact)
	case "program":
		f.Programs[subject] = append(f.Programs[subject], fact)
	case "removes":
		f.Removes = append(f.Removes, subject)
	}
}

// launchers contains the packages whose programs a unit uses only to start its own program.
var launchers = []string{
	"bash", "dash", "coreutils", "util-linux", "util-linux-extra", "bsdutils", "sudo", "dpkg",
	"docker.io", "docker-ce-cli", "docker-cli", "podman",
}

// isLauncher reports whether a file of the package name, which a service calls, only starts the real program, as a shell or an
// interpreter does. Such a package doesn't own the service.
func isLauncher(name, file string) bool {
	withoutVersion := strings.TrimRight(file, "0123456789.")
	isInterpreter := slices.ContainsFunc(languages, func(l *Language) bool { return slices.Contains(l.interpreters, withoutVersion) })
	return isInterpreter || slices.Contains(launchers, name)
}
