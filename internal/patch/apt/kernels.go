package apt

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"alsbot/internal/nodescript"
)

// This file finds and purges old kernels. A kernel is old if apt's autoremove lists it, it isn't running, a newer one of its flavour
// is installed, none of its packages is on hold, and no other package would go with it.

var kernelScript = nodescript.Load("apt/kernels.sh")

// OldKernel is a kernel that can be purged.
type OldKernel struct {
	Release  string // Release is the kernel's name, as `uname -r` prints it.
	Packages []Package

	space map[string]int64 // space contains the KiB that a purge frees, by mount point.
}

// OldKernelsCommand returns the command that lists a node's old kernels. Its output reports a problem if PurgeCommand would refuse
// the approved kernels.
func OldKernelsCommand(approved []OldKernel) []string { return kernelCommand("check", approved) }

// PurgeCommand returns the command that purges exactly these kernels, or nothing if one of them is no longer old. The command leaves
// out the packages that are already gone, and reports those that it removed in Output.Changed. It must not be interrupted.
func PurgeCommand(approved []OldKernel) []string { return kernelCommand("purge", approved) }

// kernelCommand returns the script's command for a mode, "check" or "purge", with one argument RELEASE/NAME=VERSION for each package.
func kernelCommand(mode string, kernels []OldKernel) []string {
	args := []string{mode}
	for _, k := range kernels {
		for _, p := range k.Packages {
			args = append(args, k.Release+"/"+p.Name+"="+p.Version)
		}
	}
	return kernelScript.Command(args...)
}

// KernelsOf returns the kernels that a command from PurgeCommand names.
func KernelsOf(argv []string) []OldKernel {
	firstKernel := min(len(argv), len(PurgeCommand(nil)))
	var parsed Output
	for _, arg := range argv[firstKernel:] {
		parsed.takeKernel(arg)
	}
	return parsed.OldKernels
}

// DownloadBeforePurge is the stage Download for a node that may have enough free space for its installation only after a purge.
// It doesn't check for that space. apt itself refuses a download that doesn't fit.
func DownloadBeforePurge(packages []Package) []string {
	return installCommand(Download, packages, "--no-room-check")
}

var kernelLine = regexp.MustCompile(`^(` + versionPattern + `)/(` + namePattern + `)=(` + versionPattern + `)$`)

// takeKernel reads "RELEASE/NAME=VERSION", and adds that package to its old kernel. It returns false if the text is malformed.
func (o *Output) takeKernel(text string) bool {
	match := kernelLine.FindStringSubmatch(text)
	if match == nil {
		return false
	}

	release := match[1]
	i := indexOfKernel(o.OldKernels, release)
	if i < 0 {
		i = len(o.OldKernels)
		o.OldKernels = append(o.OldKernels, OldKernel{Release: release, space: map[string]int64{}})
	}

	o.OldKernels[i].Packages = append(o.OldKernels[i].Packages, Package{Name: match[2], Version: match[3]})
	return true
}

// takeKernelSpace reads "RELEASE MOUNT KIB", which is the space that an old kernel takes on a filesystem. It ignores a malformed text.
func (o *Output) takeKernelSpace(text string) {
	var release, mount string
	var size int64
	if _, err := fmt.Sscan(text, &release, &mount, &size); err != nil {
		return
	}

	if i := indexOfKernel(o.OldKernels, release); i >= 0 {
		o.OldKernels[i].space[mount] += size
	}
}

func indexOfKernel(kernels []OldKernel, release string) int {
	return slices.IndexFunc(kernels, func(k OldKernel) bool { return k.Release == release })
}

// PurgeSolves reports whether a problem is a full filesystem that has enough free space once some kernels are purged. The output has
// to come from OldKernelsCommand. A kernel that the output doesn't list frees nothing.
func (o Output) PurgeSolves(problem Blocker, purged []OldKernel) bool {
	if problem.Kind != "full" {
		return false
	}

	var mount string
	var free, needed int64
	if _, err := fmt.Sscan(problem.Detail, &mount, &free, &needed); err != nil {
		return false
	}

	var freed int64
	for _, kernel := range o.OldKernels {
		if indexOfKernel(purged, kernel.Release) >= 0 {
			freed += kernel.space[mount]
		}
	}

	return freed > 0 && free+freed >= needed
}

// IsFullKernelDisk reports whether a problem is a full filesystem on which kernels take space. That is any filesystem outside /var.
func (b Blocker) IsFullKernelDisk() bool {
	return b.Kind == "full" && !strings.HasPrefix(b.Detail, "/var")
}
