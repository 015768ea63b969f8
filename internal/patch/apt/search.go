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

// UseCommand returns a command whose result has a hit for each of some source packages, without a version. It is not for kernels.
func UseCommand(sources []string) []string {
	return useScript.Command(append([]string{interpreterPattern()}, sources...)...)
}

// ModulesCommand is UseCommand for the sources of some packages. It has hits only for those that have modules of a language, and
// is quick if there is none.
func ModulesCommand(packages []string) []string {
	return modulesScript.Command(append([]string{interpreterPattern(), modulePattern()}, packages...)...)
}

// Search is what SearchCommand has found.
type Search struct {
	Whole    bool // Whole is true if the script has come to its end.
	Hits     []Hit
	Searched int      // Searched counts the source packages that have a changelog.
	Without  []string // Without has those that have none.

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

// IsKernel reports whether the package has a kernel.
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

// The places that have a unit. Any other process is known only by its command.
const (
	InService ProcessOwner = "unit"
	InSession ProcessOwner = "sessions"   // a login, or a user's own systemd
	InMachine ProcessOwner = "containers" // a virtual machine or a sandbox that runs the node's files
)

// Process stands for the processes of one unit that run the same program.
type Process struct {
	Began         time.Time // Began is the start of the oldest.
	RunsReplaced  bool      // RunsReplaced is true if they run a file of the package that has been replaced.
	Place         ProcessOwner
	Unit, Command string
	Job           bool     // Job is true for an interpreter whose unit ends by itself.
	Code          []string // Code has the file names of the program, and of its libraries that are interpreters.
}

// ReadSearch reads the result of SearchCommand.
func ReadSearch(res model.Result) (s Search) {
	for _, line := range printed.Lines(res.Output) {
		word, rest, _ := strings.Cut(line, " ")
		switch word {
		case "apt:names":
			m := namesLine.FindStringSubmatch(rest)
			if m == nil {
				return Search{}
			}
			s.Hits = append(s.Hits, Hit{Source: changelog.NameOf(m[1]), Version: m[2]})
		case "apt:running":
			s.Running = kernelOf(rest)
		case "apt:booted":
			s.Booted = timeOf(rest)
		case "apt:hardware":
			s.Hardware = true
		case "apt:without":
			s.Without = append(s.Without, printed.QuotedName(rest, 80))
		case "apt:searched":
			s.Searched, _ = strconv.Atoi(rest) // Anything else counts as nothing searched.
		case "apt:end":
			s.Whole = res.OK() && !res.Cut
		default:
			if len(s.Hits) > 0 && !s.Hits[len(s.Hits)-1].take(word, rest) {
				return Search{}
			}
		}
	}

	return s
}

// take reads a line about a hit. It returns false if a process is malformed, because a missing process would count as evidence.
func (h *Hit) take(word, rest string) bool {
	switch word {
	case "apt:entry":
		if m := entryLine.FindStringSubmatch(rest); m != nil {
			h.Newest = h.Version == m[2]
			h.Version = m[2]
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
		for i, p := range h.Processes {
			h.Processes[i].Job = p.Job || p.Unit == rest
		}
	case "apt:all-processes":
		h.AllProcesses = true
	case "apt:process":
		f := strings.Fields(rest)
		if len(f) < 6 {
			return false
		}
		h.Processes = append(h.Processes, Process{Began: timeOf(f[0]), RunsReplaced: f[1] != "0", Place: ProcessOwner(f[2]),
			Unit: printed.Printable(f[3], 100), Command: printed.Printable(f[4], 20), Code: f[5:]})
	}

	return true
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
