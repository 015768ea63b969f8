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

// keepOption begins the argument of a download that has the name of the set, and the packages to keep.
const keepOption = "--keep="

// Keeping returns a command of the stage Download that also keeps the installed versions of some of its packages. The same packages
// give the same set, so a retry needs no further room.
func Keeping(download, names []string) []string {
	if len(names) == 0 {
		return download
	}
	afterStage := len(InstallCommand(Download, nil))
	sum := sha256.Sum256([]byte(strings.Join(versionsIn(download), " ")))
	return slices.Insert(slices.Clone(download), afterStage, keepOption+hex.EncodeToString(sum[:6])+" "+strings.Join(names, " "))
}

// KeptBy returns the set and the packages of a command that Keeping has made. The set is "" for any other command.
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
	PutBack UndoStage = "undo"  // removes all packages that are New. It must not be ended
)

// UndoCommand returns the command that takes some packages from their Version back to Old, and pins their Version out. failed has
// the units that the old packages must be able to start, however often those have failed.
func UndoCommand(stage UndoStage, failed []string, packages []Package) []string {
	args := []string{string(stage), strings.Join(failed, " ")}
	for _, p := range packages {
		args = append(args, p.Name+"="+p.Old+"="+p.Version)
	}
	return undoScript.Command(args...)
}

// UndoneBy returns the packages of a command that UndoCommand has made.
func UndoneBy(argv []string) (packages []Package) {
	for _, arg := range argv[min(len(argv), len(UndoCommand(PutBack, nil, nil))):] {
		name, versions, _ := strings.Cut(arg, "=")
		old, version, _ := strings.Cut(versions, "=")
		packages = append(packages, Package{Name: name, Old: old, Version: version, New: old == ""})
	}
	return packages
}

// DebState says what has become of the old version of a package.
type DebState string

// Keeping reports the first three states, and Inspect the others.
const (
	DebKept         DebState = "kept"
	DebNoSpace      DebState = "full"
	DebFailed       DebState = "failed"
	DebSound        DebState = "sound"
	DebOtherScripts DebState = "other-scripts" // The deb is sound, and its maintainer scripts differ from the installed ones.
	DebLinked       DebState = "linked"        // They differ, and have made a link of one of the deb's directories.
	DebDamaged      DebState = "damaged"
	DebMissing      DebState = "missing"
)

// UndoFacts is what the scripts of Keeping and UndoCommand have printed.
type UndoFacts struct {
	Debs map[string]DebState // Debs has the state of each package's old version.
	// Owners has the packages with the unit or the script of each running service. Loaded has those whose programs or libraries it
	// runs, and Extensions those of them from which it has only plugins.
	Owners, Loaded, Extensions map[string][]string
	Programs                   map[string][]string // Programs has the file names of each running service's programs.
	Removes                    []string            // Removes has the packages that apt would remove.
	Unpinned                   bool                // The pins couldn't be written.
}

// factLine matches a package or a unit, followed by a state or by packages.
var factLine = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9:+_.@\\-]{0,250}( ` + namePattern + `)*$`)

// take reads a line of those scripts, and ignores all others.
func (f *UndoFacts) take(word, rest string) {
	f.Unpinned = f.Unpinned || word == "unpinned"
	if !slices.Contains([]string{"keep", "deb", "owns", "calls", "loads", "extends", "program", "removes"}, word) || !factLine.MatchString(rest) {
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
	case "calls":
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

// launchers has the packages with which a unit only starts its own program.
var launchers = strings.Fields("bash dash coreutils util-linux util-linux-extra bsdutils sudo dpkg docker.io docker-ce-cli docker-cli podman")

// isLauncher reports whether a package's file that a service calls says nothing about whose service that is.
func isLauncher(name, file string) bool {
	isInterpreter := func(l *Language) bool {
		return slices.Contains(l.interpreters, strings.TrimRight(file, "0123456789."))
	}
	return slices.Contains(launchers, name) || slices.ContainsFunc(languages, isInterpreter)
}
