// Package apt has the commands that read and install the updates of a Debian or Ubuntu node, and the readers of their output.
//
// Their scripts are in internal/nodescript/apt. They keep package lists and downloads of their own below
// /var/cache/alsbot/apt, so a read never takes apt's locks.
package apt

import (
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/nodescript"
)

var (
	readScript    = nodescript.Load("apt/read.sh")
	installScript = nodescript.Load("apt/install.sh")
	stampScript   = nodescript.Load("apt/stamp.sh")
)

// Scope says how much ReadCommand reads.
type Scope string

// Each scope includes State. The last three also ask apt what it would install.
const (
	State        Scope = "state"     // the state of dpkg, and whether a reboot is needed
	Inventory    Scope = "inventory" // the installed versions of all packages
	List         Scope = "list"      // the updates, and the installed versions of the named packages
	Proof        Scope = "proof"     // the updates, and the installed versions of all packages
	PlanSecurity Scope = "security"  // the security updates, and the named ones, each as NAME=VERSION
	PlanAll      Scope = "all"       // all updates
	PlanNamed    Scope = "named"     // the updates of the named packages
)

// ReadCommand returns the command that reads a node. exclude contains the patterns of packages that must stay as they are.
func ReadCommand(scope Scope, exclude []string, names ...string) []string {
	return readScript.Command(slices.Concat([]string{string(scope), strings.Join(exclude, " ")}, names)...)
}

// OnlyTested changes a command from ReadCommand, so that it plans only the versions that passed their test on a staging cluster.
func OnlyTested(read []string, tested []Package) []string {
	var versions []string
	for _, p := range tested {
		versions = append(versions, p.Name+"="+p.Version)
	}
	return withOption(read, "--tested="+strings.Join(versions, " "))
}

// HoldingBack changes a command from ReadCommand or LikeCommand, so that it plans no suspect versions, with which a host has failed, and
// no updates that need them. The command then also reports the installed versions of their packages.
func HoldingBack(read []string, suspect []model.Software) []string {
	if len(suspect) == 0 {
		return read
	}

	var versions []string
	for _, software := range suspect {
		versions = append(versions, software.Name+"="+software.Version)
	}
	return withOption(read, "--suspect="+strings.Join(versions, " "))
}

// Unpinned changes a command from ReadCommand, so that its plan may contain the versions that an undo pinned out on the node.
func Unpinned(read []string) []string { return withOption(read, "--unpin") }

// WithFreshLists changes a command from ReadCommand, so that it refreshes the package lists however new they are.
func WithFreshLists(read []string) []string { return withOption(read, "--fresh") }

// withOption returns a copy of a command from ReadCommand with an option, which stands after the exclusions and before the names.
func withOption(read []string, option string) []string {
	afterExclusions := len(ReadCommand(State, nil))
	return slices.Insert(slices.Clone(read), afterExclusions, option)
}

// InstallStage says how far InstallCommand goes.
type InstallStage string

// Check and Install first make sure that apt would install exactly the missing versions, and that there is enough free space for them.
const (
	Check    InstallStage = "check"    // changes nothing, and doesn't wait for dpkg's lock
	Download InstallStage = "download" // is safe to interrupt at any time
	Install  InstallStage = "install"  // must not be interrupted
)

// InstallCommand returns the command that installs exactly these versions, or nothing. It leaves out a package that already has
// its version, or a newer one. Without packages, it only makes sure that dpkg is neither running nor interrupted.
func InstallCommand(stage InstallStage, packages []Package) []string {
	return installCommand(stage, packages)
}

// FreshCheckCommand is InstallCommand with the stage Check, which refreshes the lists however new they are.
func FreshCheckCommand(packages []Package) []string {
	return installCommand(Check, packages, "--fresh")
}

// installCommand returns the command for a stage of an installation. Each package is NAME=VERSION, with "+" before a new package.
func installCommand(stage InstallStage, packages []Package, options ...string) []string {
	args := append([]string{string(stage)}, options...)
	for _, p := range packages {
		if p.New {
			p.Name = "+" + p.Name
		}
		args = append(args, p.Name+"="+p.Version)
	}
	return installScript.Command(args...)
}

// PackagesOf returns the packages that a command from InstallCommand names.
func PackagesOf(argv []string) (packages []Package) {
	for _, arg := range versionsIn(argv) {
		arg, isNew := strings.CutPrefix(arg, "+")
		name, version, _ := strings.Cut(arg, "=")
		packages = append(packages, Package{Name: name, Version: version, New: isNew})
	}
	return packages
}

// versionsIn returns the arguments of install.sh that follow its stage and its options.
func versionsIn(argv []string) []string {
	afterStage := min(len(argv), len(InstallCommand(Check, nil)))
	args := argv[afterStage:]
	for len(args) > 0 && strings.HasPrefix(args[0], "--") {
		args = args[1:]
	}
	return args
}

// StampCommand returns a cheap command whose output changes with each reboot, and with each change of the node's packages.
func StampCommand() []string { return stampScript.Command() }
