package osupdates

import (
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
)

// This file decides whether an installed fix runs. It answers yes only if the node has booted since the installation, or if
// nothing that could have loaded the package is older than the installation. Package apt reads the facts.

// Cause says why a fix doesn't run, or may not.
type Cause int

// The causes. A fix that runs has NoCause.
const (
	NoCause         Cause = iota
	ReplacedFile          // Processes run a file that the installation replaced.
	Interpreter           // Interpreters began before the installation, and may have read the old modules.
	AnyProgram            // The package contains only data, which any program from before the installation may have read.
	NeedsBoot             // The package takes effect at a boot.
	OtherKernel           // The running kernel can't be compared with the kernel that has the fix.
	Guest                 // A virtual machine or a container runs the microcode of its host.
	UnreadProcesses       // The node's processes, or the package's files, couldn't all be read.
)

// Evidence says whether the installed fix in one package runs, and if not, why.
type Evidence struct {
	State model.FixState
	Cause Cause
	// In contains the processes that run older code, or may run it.
	In []apt.Process
}

// WeighEvidence decides whether an installed security fix really runs, or whether older code may still be in memory. hit is a package
// whose changelog names the fix, and search is the whole result of the search on that node. stale lists the source packages whose
// replaced files still run there, or that ask for a reboot.
func WeighEvidence(hit apt.Hit, search apt.Search, stale []string) Evidence {
	if hit.IsKernel() {
		return judgeKernel(hit, search)
	}

	// Code that is older than the installed version lacks the fix for certain only if that very version brought the fix.
	stateOfOldCode := model.FixUnsure
	if hit.Newest {
		stateOfOldCode = model.FixInstalled
	}

	replaced := processesWhere(hit.Processes, func(p apt.Process) bool { return p.RunsReplaced })
	interpreters := mayRunOldModules(hit)
	bootedSinceInstallation := !hit.Installed.IsZero() && search.Booted.After(hit.Installed)

	switch {
	case len(replaced) > 0:
		return Evidence{State: stateOfOldCode, Cause: ReplacedFile, In: replaced}
	// A virtual machine or a container runs the microcode of its host.
	case strings.HasSuffix(hit.Source, "-microcode") && !search.Hardware:
		return Evidence{State: model.FixUnsure, Cause: Guest}
	case slices.Contains(stale, hit.Source):
		return Evidence{State: stateOfOldCode, Cause: NeedsBoot}
	case bootedSinceInstallation:
		return Evidence{State: model.FixRuns}
	case !hit.AllProcesses:
		return Evidence{State: model.FixUnsure, Cause: UnreadProcesses}
	case hit.Contents.ForBoot:
		return Evidence{State: model.FixUnsure, Cause: NeedsBoot}
	case len(interpreters) > 0:
		return Evidence{State: model.FixUnsure, Cause: Interpreter, In: interpreters}
	case hit.Contents.IsOnlyData():
		return Evidence{State: model.FixUnsure, Cause: AnyProgram}
	}

	return Evidence{State: model.FixRuns}
}

// mayRunOldModules returns the running interpreters of a package's languages that began before its installation. If the time of the
// installation is unknown, all such interpreters count.
func mayRunOldModules(hit apt.Hit) []apt.Process {
	return processesWhere(hit.Processes, func(p apt.Process) bool {
		mayBeOlder := hit.Installed.IsZero() || !p.Began.After(hit.Installed)
		return mayBeOlder && p.Interprets(hit.Contents.Languages)
	})
}

// judgeKernel decides whether the running kernel contains the fix that the changelog of the installed kernel hit names.
// It compares versions, because a changelog may have dropped the entry, or may name a fix that was later reverted.
// Each series of kernels gets its fixes at its own time, so versions of two series say nothing about each other.
func judgeKernel(hit apt.Hit, search apt.Search) Evidence {
	// A series is a flavor with the first two numbers of the version, such as 6.1 for amd64.
	running := search.Running
	isComparable := func(h apt.Hit) bool { return running.Version != "" && h.Kernel.IsOfSeries(running) }

	if isComparable(hit) {
		if apt.CompareVersions(running.Version, hit.Version) >= 0 {
			return Evidence{State: model.FixRuns}
		}
		return Evidence{State: model.FixInstalled, Cause: NeedsBoot}
	}

	// Another kernel with the fix may belong to the series that runs.
	if i := slices.IndexFunc(search.Hits, isComparable); i >= 0 {
		return judgeKernel(search.Hits[i], search)
	}

	if apt.CompareVersions(hit.Kernel.Release, running.Release) > 0 {
		return Evidence{State: model.FixInstalled, Cause: NeedsBoot}
	}
	return Evidence{State: model.FixUnsure, Cause: OtherKernel}
}

// processesWhere returns the processes that meet a condition, in a new slice.
func processesWhere(candidates []apt.Process, meets func(apt.Process) bool) (matching []apt.Process) {
	for _, p := range candidates {
		if meets(p) {
			matching = append(matching, p)
		}
	}
	return matching
}
