package apt

import (
	"regexp"
	"strconv"
	"strings"
	"time"

	"alsbot/internal/machine/changelog"
	"alsbot/internal/model"
	"alsbot/internal/nodescript"
	"alsbot/internal/text/printed"
)

// This file searches the changelogs of the installed packages for a CVE ID, and reads the facts that package osupdates weighs.

var (
	searchScript  = nodescript.Load("apt/search.sh")
	useScript     = nodescript.Load("apt/use.sh")
	modulesScript = nodescript.Load("apt/modules.sh")

	namesLine    = regexp.MustCompile(`^(` + namePattern + `) (` + versionPattern + `)$`)
	kernelSeries = regexp.MustCompile(`^[0-9]+\.[0-9]+`)
)

// SearchCommand returns the command that searches the changelogs of a node's installed packages for a CVE ID.
func SearchCommand(id string) []string {
	return searchScript.Command(id, interpreterPattern())
}

// UseCommand returns a command that finds out which processes use some source packages. ReadSearch reads its result, which contains
// a hit without a version for each source. The command is not for kernels.
func UseCommand(sources []string) []string {
	return useScript.Command(append([]string{interpreterPattern()}, sources...)...)
}

// ModulesCommand is UseCommand for the sources of some binary packages. Its result contains hits only for the sources with modules of
// an interpreted language, and it is quick if there is no such source.
func ModulesCommand(packages []string) []string {
	return modulesScript.Command(append([]string{interpreterPattern(), modulePattern()}, packages...)...)
}

// Search is what SearchCommand found.
type Search struct {
	Whole    bool // Whole is true if the script ran to its end.
	Hits     []Hit
	Searched int      // Searched counts the source packages that have a changelog.
	Without  []string // Without contains the source packages that have no changelog.

	Running  Kernel
	Booted   time.Time // Booted is by the node's own clock, like all times of a search. An unknown time is zero.
	Hardware bool      // Hardware is false for a virtual machine or a container.
}

// Hit is an installed source package whose changelog names an ID.
type Hit struct {
	Source string // Source is as changelog.NameOf names it.
	// Version is that of the newest entry that names the ID, because an earlier fix may have been incomplete or reverted.
	Version string
	Newest  bool // Newest is true if that entry is the installed version.

	Kernel Kernel // A kernel has none of the fields below.

	Installed    time.Time
	Contents     Contents
	Processes    []Process
	AllProcesses bool // AllProcesses is true if Contents and Processes are complete.
}

// IsKernel reports whether the package contains a kernel.
func (h Hit) IsKernel() bool { return h.Kernel.Release != "" }

// Kernel is an installed or a running kernel.
type Kernel struct {
	Release, Flavour string // The release 6.1.0-18-cloud-amd64 has the flavour -cloud-amd64.
	Version          string // Version is that of its package, or "" if it has none.
}

// IsOfSeries reports whether two kernels have the same flavour and the same first two numbers.
func (k Kernel) IsOfSeries(other Kernel) bool {
	return k.Flavour == other.Flavour && kernelSeries.FindString(k.Release) == kernelSeries.FindString(other.Release)
}

// ProcessOwner says to what a process belongs.
type ProcessOwner string

// These owners have a unit. Any other process is known only by its command.
const (
	InService ProcessOwner = "unit"
	InSession ProcessOwner = "sessions"   // a login, or a user's own systemd
	InMachine ProcessOwner = "containers" // a virtual machine or a sandbox that runs the node's files
)

// Process stands for the processes of one unit that run the same program.
type Process struct {
	Began         time.Time // Began is the start of the oldest.
	RunsReplaced  bool      // RunsReplaced is true if they run a file of the package that has been replaced.
	Owner         ProcessOwner
	Unit, Command string
	Job           bool     // Job is true for an interpreter whose unit ends by itself.
	Code          []string // Code contains the file names of the program, and of its libraries that are interpreters.
}

// ReadSearch reads the result of SearchCommand, which searches the changelogs of a node's installed packages for a CVE ID. Each hit is
// a source package whose changelog names that ID. It returns the zero Search if a hit or one of its processes is malformed.
func ReadSearch(res model.Result) (search Search) {
	for _, line := range printed.Lines(res.Output) {
		word, rest, _ := strings.Cut(line, " ")
		switch word {
		case "apt:names":
			match := namesLine.FindStringSubmatch(rest)
			if match == nil {
				return Search{}
			}
			search.Hits = append(search.Hits, Hit{Source: changelog.NameOf(match[1]), Version: match[2]})
		case "apt:running":
			search.Running = kernelOf(rest)
		case "apt:booted":
			search.Booted = timeOf(rest)
		case "apt:hardware":
			search.Hardware = true
		case "apt:without":
			search.Without = append(search.Without, printed.QuotedName(rest, 80))
		case "apt:searched":
			search.Searched, _ = strconv.Atoi(rest) // Anything else counts as nothing searched.
		case "apt:end":
			search.Whole = res.OK() && !res.Cut
		default: // All other lines are about the last hit.
			if len(search.Hits) == 0 {
				continue
			}
			if hit := &search.Hits[len(search.Hits)-1]; !hit.take(word, rest) {
				return Search{}
			}
		}
	}

	return search
}

// take reads a line about a hit, which is a package whose changelog names a CVE ID. The line is split into its first word and the rest.
// It returns false if a process is malformed, because a missing process would count as evidence that nothing runs the package's code.
func (h *Hit) take(word, rest string) bool {
	switch word {
	// This is the changelog entry that names the ID. Until now, Version was the installed version.
	case "apt:entry":
		if match := entryLine.FindStringSubmatch(rest); match != nil {
			h.Newest = h.Version == match[2]
			h.Version = match[2]
		}
	case "apt:kernel":
		h.Kernel = kernelOf(rest)
		if h.Newest { // The first entry of a signed kernel has the version of another source.
			h.Version = h.Kernel.Version
		}
	case "apt:installed":
		h.Installed = timeOf(rest)
	case "apt:has":
		h.Contents.add(rest)
	case "apt:job":
		for i, process := range h.Processes {
			if process.Unit == rest {
				h.Processes[i].Job = true
			}
		}
	case "apt:all-processes":
		h.AllProcesses = true
	case "apt:process":
		process, ok := processOf(rest)
		if !ok {
			return false
		}
		h.Processes = append(h.Processes, process)
	}

	return true
}

// processOf reads "BEGAN REPLACED OWNER UNIT COMMAND CODE…". ok is false if a field is missing.
func processOf(line string) (_ Process, ok bool) {
	const minFields = 6
	fields := strings.Fields(line)
	if len(fields) < minFields {
		return Process{}, false
	}

	return Process{
		Began:        timeOf(fields[0]),
		RunsReplaced: fields[1] != "0",
		Owner:        ProcessOwner(fields[2]),
		Unit:         printed.Printable(fields[3], 100),
		Command:      printed.Printable(fields[4], 20),
		Code:         fields[5:],
	}, true
}

// kernelOf reads "RELEASE FLAVOUR VERSION".
func kernelOf(line string) (k Kernel) {
	k.Release, line, _ = strings.Cut(printed.Printable(line, 200), " ")
	k.Flavour, k.Version, _ = strings.Cut(line, " ")
	return k
}

// timeOf reads seconds since 1970. It returns the zero time for 0, and for anything that is no such number.
func timeOf(seconds string) time.Time {
	since, err := time.ParseDuration(seconds + "s")
	if err != nil || since <= 0 {
		return time.Time{}
	}
	return time.Unix(0, 0).Add(since)
}
