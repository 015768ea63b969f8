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
	ReplacedFile          // Processes run a file that the installation has replaced.
	Interpreter           // Interpreters began before the installation, and may have read the old modules.
	AnyProgram            // The package has only data, which any program from before the installation may have read.
	NeedsBoot             // The package takes effect at a boot.
	OtherKernel           // The running kernel can't be compared with the kernel that has the fix.
	Guest                 // A virtual machine or a container runs the microcode of its host.
	UnreadProcesses       // The node's processes, or the package's files, couldn't all be read.
)

// Evidence says how far the fix in one package has come.
type Evidence struct {
	State model.FixState
	Cause Cause
	// In has the processes that run older code, or may.
	In []apt.Process
}

// WeighEvidence decides about one hit of a search. stale has the sources that the node's reading has found on old code.
func WeighEvidence(hit apt.Hit, node apt.Search, stale []string) Evidence {
	if hit.IsKernel() {
		return judgeKernel(hit, node)
	}

	// Code that is older than the installed version lacks the fix for certain only if that very version has brought the fix.
	behind := model.FixUnsure
	if hit.Newest {
		behind = model.FixInstalled
	}

	replaced := processesWhere(hit.Processes, func(p apt.Process) bool { return p.RunsReplaced })
	interpreters := mayRunOldModules(hit)
	switch {
	case len(replaced) > 0:
		return Evidence{behind, ReplacedFile, replaced}
	case strings.HasSuffix(hit.Source, "-microcode") && !node.Hardware:
		return Evidence{State: model.FixUnsure, Cause: Guest}
	case slices.Contains(stale, hit.Source):
		return Evidence{State: behind, Cause: NeedsBoot}
	case !hit.Installed.IsZero() && node.Booted.After(hit.Installed):
		return Evidence{State: model.FixRuns}
	case !hit.AllProcesses:
		return Evidence{State: model.FixUnsure, Cause: UnreadProcesses}
	case hit.Contents.ForBoot:
		return Evidence{State: model.FixUnsure, Cause: NeedsBoot}
	case len(interpreters) > 0:
		return Evidence{model.FixUnsure, Interpreter, interpreters}
	case hit.Contents.IsOnlyData():
		return Evidence{State: model.FixUnsure, Cause: AnyProgram}
	}

	return Evidence{State: model.FixRuns}
}

// mayRunOldModules returns the interpreters of a package's languages that began before its installation.
func mayRunOldModules(hit apt.Hit) []apt.Process {
	return processesWhere(hit.Processes, func(p apt.Process) bool {
		return (hit.Installed.IsZero() || !p.Began.After(hit.Installed)) && p.Interprets(hit.Contents.Languages)
	})
}

// judgeKernel compares versions, because a changelog may have dropped the entry, or may name a fix that was later reverted.
// Each series of kernels gets its fixes at its own time, so versions of two series say nothing about each other.
func judgeKernel(hit apt.Hit, node apt.Search) Evidence {
	isComparable := func(h apt.Hit) bool { return node.Running.Version != "" && h.Kernel.IsOfSeries(node.Running) }
	switch {
	case isComparable(hit) && apt.CompareVersions(node.Running.Version, hit.Version) >= 0:
		return Evidence{State: model.FixRuns}
	case isComparable(hit):
		return Evidence{State: model.FixInstalled, Cause: NeedsBoot}
	case slices.ContainsFunc(node.Hits, isComparable):
		return judgeKernel(node.Hits[slices.IndexFunc(node.Hits, isComparable)], node)
	case apt.CompareVersions(hit.Kernel.Release, node.Running.Release) > 0:
		return Evidence{State: model.FixInstalled, Cause: NeedsBoot}
	}

	return Evidence{State: model.FixUnsure, Cause: OtherKernel}
}

func processesWhere(all []apt.Process, keep func(apt.Process) bool) []apt.Process {
	return slices.DeleteFunc(slices.Clone(all), func(p apt.Process) bool { return !keep(p) })
}
