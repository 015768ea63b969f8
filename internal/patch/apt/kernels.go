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

	space map[string]int64 // space has the KiB that a purge frees, by mount point.
}

// OldKernelsCommand returns the command that lists a node's old kernels. It has a problem if PurgeCommand would refuse the approved ones.
func OldKernelsCommand(approved []OldKernel) []string { return kernelCommand("check", approved) }

// PurgeCommand returns the command that purges exactly these kernels, or nothing if one of them is no longer old. It leaves out the
// packages that are gone already, and reports those that it has removed in Output.Changed. It must not be ended.
func PurgeCommand(approved []OldKernel) []string { return kernelCommand("purge", approved) }

func kernelCommand(mode string, kernels []OldKernel) []string {
	args := []string{mode}
	for _, k := range kernels {
		for _, p := range k.Packages {
			args = append(args, k.Release+"/"+p.Name+"="+p.Version)
		}
	}
	return kernelScript.Command(args...)
}

// KernelsOf returns the kernels of a command that PurgeCommand has made.
func KernelsOf(argv []string) []OldKernel {
	var r Output
	for _, arg := range argv[min(len(argv), len(PurgeCommand(nil))):] {
		r.takeKernel(arg)
	}
	return r.OldKernels
}

// DownloadBeforePurge is the stage Download for a node that may have the room for its installation only after a purge. It doesn't
// ask for that room. apt itself refuses a download that doesn't fit.
func DownloadBeforePurge(packages []Package) []string {
	return installCommand(Download, packages, "--no-room-check")
}

var kernelLine = regexp.MustCompile(`^(` + versionPattern + `)/(` + namePattern + `)=(` + versionPattern + `)$`)

// takeKernel reads "RELEASE/NAME=VERSION". It returns false if the text is malformed.
func (r *Output) takeKernel(text string) bool {
	m := kernelLine.FindStringSubmatch(text)
	if m == nil {
		return false
	}

	i := indexOfKernel(r.OldKernels, m[1])
	if i < 0 {
		i = len(r.OldKernels)
		r.OldKernels = append(r.OldKernels, OldKernel{Release: m[1], space: map[string]int64{}})
	}

	r.OldKernels[i].Packages = append(r.OldKernels[i].Packages, Package{Name: m[2], Version: m[3]})
	return true
}

// takeKernelSpace reads "RELEASE MOUNT KIB". Room that can't be read doesn't count.
func (r *Output) takeKernelSpace(text string) {
	var release, mount string
	var size int64
	_, err := fmt.Sscan(text, &release, &mount, &size)
	if i := indexOfKernel(r.OldKernels, release); err == nil && i >= 0 {
		r.OldKernels[i].space[mount] += size
	}
}

func indexOfKernel(kernels []OldKernel, release string) int {
	return slices.IndexFunc(kernels, func(k OldKernel) bool { return k.Release == release })
}

// PurgeSolves reports whether a problem is a full filesystem that has enough room without these kernels. The reading has to come
// from OldKernelsCommand. A kernel that it doesn't list frees nothing.
func (r Output) PurgeSolves(p Blocker, purged []OldKernel) bool {
	var mount string
	var free, needed, freed int64
	if _, err := fmt.Sscan(p.Detail, &mount, &free, &needed); err != nil || p.Kind != "full" {
		return false
	}

	for _, k := range r.OldKernels {
		if indexOfKernel(purged, k.Release) >= 0 {
			freed += k.space[mount]
		}
	}

	return freed > 0 && free+freed >= needed
}

// IsFullKernelDisk reports whether a problem is a full filesystem on which kernels take room.
func (p Blocker) IsFullKernelDisk() bool {
	return p.Kind == "full" && !strings.HasPrefix(p.Detail, "/var")
}
