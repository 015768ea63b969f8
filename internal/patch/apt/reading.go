package apt

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unique"

	"alsbot/internal/machine/changelog"
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// Package is a version to install. A package of a foreign architecture has that in its name, as in libm:i386.
type Package struct {
	Name, Version string
	New           bool   // The package isn't installed yet.
	Old           string // the installed version, if it is known
}

// Update is a newer version of an installed package.
type Update struct {
	Package
	// Security is true if any version above the installed one, up to this one, comes from a security source.
	Security bool
	// Held says, as a clause, why the update is held back; "" if it isn't.
	Held string
	// Untested is true if OnlyTested holds the update back, for its own version or for one that it needs.
	Untested bool
	// Suspect is true if HoldingBack or a pin of alsbot's holds the update back, for its own version or for one that it needs.
	Suspect bool
	// Unsorted names the update's archive if that has no security source. It is then unknown whether this is a security update.
	Unsorted string
}

// holdBack sets the reason for which the update is held back. why is a key of heldWords, or "" for no reason. The prefix "needs-"
// means that the reason applies to a package that the update needs.
func (u *Update) holdBack(why string) {
	u.Held = heldWords[why]
	u.Untested = strings.TrimPrefix(why, "needs-") == "untested"
	u.Suspect = IsSuspect(why)
}

// IsSuspect reports whether a script holds a version back because it is suspect or was undone, or because it needs such a version.
func IsSuspect(why string) bool {
	reason := strings.TrimPrefix(why, "needs-")
	return reason == "suspect" || reason == "undone"
}

// Installed is a line of dpkg's list.
type Installed struct {
	Version string
	State   string // "installed", unless dpkg hasn't finished with the package
	OnHold  bool
	Source  string // Source is set only on a node that has old code or needs a reboot, or if the reading was asked for that source.
}

// Output is what one of the scripts printed on a node. Each script fills only some fields.
type Output struct {
	// Problems contains what stopped the script, or would stop an installation. An incomplete result always has a problem.
	Problems []Blocker
	// Described is true if Release, Reboot and Installed were read, and Listed if Updates were.
	Described, Listed bool
	// ListProblems counts the Problems that had come up when the updates were listed. Later ones concern only the plan.
	ListProblems int

	Release   Release
	Reboot    model.RebootNeed
	RebootFor string // the packages or the kernel that need the reboot, if that is known
	// RebootReason contains those packages, or one entry: "kernel VERSION", or "old code in SERVICES".
	RebootReason []string
	BootID       string
	OldCode      OldCode
	Lock         string // the process that holds dpkg's lock, in words
	Installed    map[string]Installed
	// Unattended is true if unattended-upgrades is on, and LogoutKills if logind ends a session's processes with the session.
	Unattended, LogoutKills bool
	// Architecture is the node's own architecture, such as amd64. The names of its packages don't contain it.
	Architecture string
	// Unmatched contains the patterns of os.exclude that match no installed package.
	Unmatched []string

	ListsAge       time.Duration // negative if the lists were never refreshed
	SecuritySource bool
	Updates        []Update
	Plan           []Package // what apt would install, sorted by name
	// Origins contains the source packages of the updates, where they have another name or version. Use SpanOf.
	Origins map[string]Origin
	// Unrefreshed contains the sources whose lists couldn't be refreshed, while a security source could. Updates lacks what is new there.
	Unrefreshed []FailedSource
	// Proved says, by package, what becomes of each version that LikeCommand names for the node's release.
	Proved map[string]string
	// OldKernels contains the kernels that OldKernelsCommand found.
	OldKernels []OldKernel

	Newer     map[string]string // the installed versions that are above the planned ones
	Changed   []string          // the packages whose line in dpkg's list an installation changed
	Kept      []string          // the new .dpkg-dist and .ucf-dist files
	MarksLost bool              // apt's auto marks couldn't be restored

	Undo UndoFacts
	Pins PinFacts

	stale []string // stale contains the sources of the replaced files that still run, and of the packages that ask for a reboot.
}

const (
	namePattern    = `[A-Za-z0-9][A-Za-z0-9+._-]{0,199}(?::[a-z0-9-]{1,20})?`
	versionPattern = `[A-Za-z0-9][A-Za-z0-9.+:~_-]{0,199}`
)

// Names and versions come from a node and become arguments, so only these forms are accepted.
var (
	planLine   = newLineForm(`^Inst (NAME) (?:\[(VERSION)\] )?\((VERSION) .*\)`, 3)
	updateLine = newLineForm(`^(NAME) (VERSION) (VERSION) (security|other) ?(.*)$`, 3)
	sourceLine = newLineForm(`^(NAME) (NAME) (VERSION)$`, 3)
	haveLine   = newLineForm(`^(NAME) (VERSION) ([a-z]+) ([a-z-]{1,20})(?: (\S+))?$`, 2)
)

// badConfig is the one reason in heldWords that no script gives: see Output.BlameConfig.
const badConfig = "bad-config"

// heldWords describes each reason for which an update is held back. The keys are the words that the scripts print.
var heldWords = map[string]string{
	"excluded":       "os.exclude names it",
	"hold":           "it is on hold",
	"phased":         "its phased release hasn't reached this node",
	"pinned":         "a pin keeps it",
	"downgrade":      "it is pinned to this older version, and alsbot never downgrades",
	"unrefreshed":    "its source couldn't be refreshed",
	"removal":        "it would remove another package",
	"needs-held":     "it needs a package that is on hold",
	"needs-excluded": "it needs a package that os.exclude names",
	"untested":       "it is untested",
	"needs-untested": "it needs a package that is untested",
	"suspect":        "it is suspect",
	"needs-suspect":  "it needs a package that is suspect",
	"undone":         "alsbot has pinned it out",
	"needs-undone":   "it needs a package that alsbot has pinned out",
	badConfig:        "it would stop a service that wouldn't start again",
	"dependencies":   "apt can't meet its dependencies",
}

// Read reads the result of ReadCommand or InstallCommand.
func Read(res model.Result) Output { return read(res, "") }

// ReadUpdates is like Read, but skips the list of installed packages, which takes most of the time to parse.
func ReadUpdates(res model.Result) Output { return read(res, "have") }

// read parses the lines "apt:WORD REST" in the output of a script, except for those whose WORD is skipped. If the output is
// incomplete or malformed, the result contains a problem.
func read(res model.Result, skipped string) Output {
	output := Output{Reboot: model.RebootUnknown, ListsAge: -1, Installed: map[string]Installed{}, Newer: map[string]string{},
		Proved: map[string]string{}, Origins: map[string]Origin{}}
	ended := false
	understood := true

	for _, line := range printed.Lines(res.Output) {
		fields, isFromScript := strings.CutPrefix(line, "apt:")
		// Hosts print mostly the same lines. Shared copies keep a thousand readings from holding on to their whole outputs.
		word, rest, _ := strings.Cut(unique.Make(fields).Value(), " ")
		if !isFromScript || word == skipped {
			continue
		}

		switch word {
		case "end":
			ended = true
		case "problem":
			output.Problems = append(output.Problems, problemOf(rest, res.Output))
		default:
			if !output.takePackage(word, rest) {
				understood = false
				continue
			}
			output.takeState(word, rest)
			output.Undo.take(word, rest)
			output.Pins.take(word, rest)
		}
	}

	// An installation prints much, and only its last lines matter. A list has to be complete.
	isInstallation := len(output.Changed) > 0
	lacksLines := res.Cut && !isInstallation
	if !understood || lacksLines {
		output.Problems = append(output.Problems, Blocker{Kind: unreadable})
		output.Described = false
		output.Listed = false
	}

	succeeded := ended && res.Exit == 0
	failedWithoutReason := !succeeded && len(output.Problems) == 0
	if res.Trouble != "" || failedWithoutReason {
		output.Problems = append([]Blocker{noAnswer(res)}, output.Problems...)
	}

	slices.SortFunc(output.Plan, func(a, b Package) int { return strings.Compare(a.Name, b.Name) })
	return output
}

// takePackage records a line that a script on the node printed about one package, such as an update that is available.
// word is the line's first word, and rest the remainder. It returns false if such a line is malformed, and ignores all other lines.
// The text comes from the node, so what people will see of it is limited in length.
func (o *Output) takePackage(word, rest string) bool {
	switch word {
	case "plan":
		return o.takePlanned(rest)
	case "update":
		return o.takeUpdate(rest)
	case "aside": // An update that was listed earlier is held back after all.
		name, why, _ := strings.Cut(rest, " ")
		i := o.indexOfUpdate(name)
		if i < 0 || heldWords[why] == "" {
			return false
		}
		o.Updates[i].holdBack(why)
	// The update's archive has no security source, so it is unknown whether this is a security update.
	case "unsorted":
		name, archive, _ := strings.Cut(rest, " ")
		i := o.indexOfUpdate(name)
		if i < 0 {
			return false
		}
		o.Updates[i].Unsorted = printed.QuotedName(archive, 60)
	case "have": // A package with an odd name is left out: no plan can contain it.
		if match := haveLine.match(rest); match != nil {
			o.Installed[match[1]] = Installed{Version: match[2], OnHold: match[3] == "hold", State: match[4], Source: match[5]}
		}
	case "source":
		if match := sourceLine.match(rest); match != nil {
			o.Origins[match[1]] = Origin{Source: match[2], Version: match[3]}
		}
	case "kernel":
		return o.takeKernel(rest)
	// A replaced file of this source package still runs, or the package asks for a reboot.
	case "stale":
		o.stale = append(o.stale, changelog.NameOf(printed.QuotedName(rest, 200)))
	// The line says what becomes of a version that the command asked for, as with --like.
	case "like":
		name, state, _ := strings.Cut(rest, " ")
		o.Proved[printed.QuotedName(name, 230)] = state
	case "newer":
		name, version, _ := strings.Cut(rest, " ")
		o.Newer[name] = printed.QuotedName(version, 200)
	case "changed":
		o.Changed = append(o.Changed, printed.QuotedName(rest, 100))
	}

	return true
}

// takePlanned reads a line "Inst NAME [OLD] (VERSION …)" of apt's simulation. It returns false if the line is malformed.
func (o *Output) takePlanned(line string) bool {
	match := planLine.match(line)
	if match == nil {
		return false
	}

	old := match[2]
	o.Plan = append(o.Plan, Package{Name: match[1], New: old == "", Old: old, Version: match[3]})
	return true
}

// takeUpdate reads "NAME OLD VERSION security|other REASON", where REASON is missing unless the update is held back. It returns false
// if the text is malformed, or has an unknown reason.
func (o *Output) takeUpdate(text string) bool {
	match := updateLine.match(text)
	if match == nil {
		return false
	}

	why := match[5]
	// heldWords has a text for each known reason.
	if why != "" && heldWords[why] == "" {
		return false
	}

	update := Update{Name: match[1], Old: match[2], Version: match[3], Security: match[4] == "security"}
	update.holdBack(why)
	o.Updates = append(o.Updates, update)
	return true
}

// indexOfUpdate returns the index of a package's update in Updates, or -1.
func (o *Output) indexOfUpdate(name string) int {
	return slices.IndexFunc(o.Updates, func(u Update) bool { return u.Name == name })
}

// takeState records a line that a script on the node printed about the node as a whole, such as its release or its need for a reboot.
// word is the line's first word, and rest the remainder. It ignores all other lines.
func (o *Output) takeState(word, rest string) {
	switch word {
	// The script has finished reading the release, the need for a reboot, and the installed packages.
	case "described":
		o.Described = true
	// The script has finished listing the updates. Later problems concern only the plan.
	case "listed":
		o.Listed = true
		o.ListProblems = len(o.Problems)

	case "release":
		o.Release = releaseOf(rest)
	case "architecture":
		o.Architecture = rest
	// This pattern of os.exclude matches no installed package.
	case "unmatched":
		o.Unmatched = append(o.Unmatched, rest)
	case "esm":
		o.Release.Extended = true
	case "esm-legacy":
		o.Release.Legacy = true

	case "reboot":
		o.Reboot, o.RebootReason = rebootOf(rest)
		o.RebootFor = printed.Printable(strings.Join(o.RebootReason, ", "), 80)
	// The line is about processes that still run replaced files.
	case "old":
		o.OldCode.take(rest)
	case "boot":
		o.BootID = turn.BootID([]byte("boot=" + rest))

	case "lock":
		o.Lock = holderOf(rest)
	case "unattended":
		o.Unattended = true
	case "logout-kills":
		o.LogoutKills = true

	case "security-source":
		o.SecuritySource = true
	case "unrefreshed":
		o.Unrefreshed = append(o.Unrefreshed, failedSourceOf(rest))
	case "age":
		if seconds, err := strconv.ParseInt(rest, 10, 32); err == nil {
			o.ListsAge = time.Duration(seconds) * time.Second
		}

	// dpkg kept a local config file, and wrote the new version beside it.
	case "kept":
		o.Kept = append(o.Kept, printed.QuotedName(rest, 200))
	case "kernel-room":
		o.takeKernelSpace(rest)
	case "marks-lost":
		o.MarksLost = true
	}
}

// rebootOf reads the answer of the scripts' function reboot_need. That is "no", or "yes" followed by "services", "kernel" or "packages"
// and their names. Any other answer means that the need is unknown.
func rebootOf(answer string) (need model.RebootNeed, reason []string) {
	words := strings.Fields(answer)
	switch {
	case len(words) == 1 && words[0] == "no":
		return model.RebootNotNeeded, nil
	case len(words) < 2 || words[0] != "yes":
		return model.RebootUnknown, nil
	case words[1] == "services":
		return model.RebootNeeded, []string{"old code in " + prose.UpToThree(serviceNames(words[2:]))}
	case words[1] == "kernel":
		return model.RebootNeeded, []string{printed.Printable(strings.Join(words[1:], " "), 80)}
	}

	const maxPackages = 20 // The script prints no more.
	packages := words[2:]
	for _, name := range packages[:min(len(packages), maxPackages)] {
		reason = append(reason, printed.Printable(name, 80))
	}

	return model.RebootNeeded, reason
}

// holderOf describes the process that holds dpkg's lock, given as "PID NAME".
func holderOf(process string) string {
	pid, name, _ := strings.Cut(process, " ")
	return cmp.Or(printed.QuotedName(name, 40), "a program") + " (process " + printed.QuotedName(pid, 10) + ")"
}

// Update returns the update of a package.
func (o Output) Update(name string) (Update, bool) {
	i := o.indexOfUpdate(name)
	if i < 0 {
		return Update{}, false
	}
	return o.Updates[i], true
}

// BlameConfig corrects the reason that people see for some updates that are held back. alsbot holds back the packages of a service whose
// config is broken, because the service wouldn't start again. It passes them to the script as exclusions, so the script reports them as
// if os.exclude named them. configured contains the real patterns of os.exclude, whose packages keep that reason.
func (o *Output) BlameConfig(configured []string) {
	isHeldForConfig := func(name, reason string) bool {
		isReportedAsExcluded := reason == heldWords["excluded"] || reason == heldWords["needs-excluded"]
		return isReportedAsExcluded && !o.Excludes(configured, name)
	}

	for i, update := range o.Updates {
		if isHeldForConfig(update.Name, update.Held) {
			o.Updates[i].Held = heldWords[badConfig]
		}
	}

	for name, state := range o.Proved {
		if isHeldForConfig(name, heldWords[state]) {
			o.Proved[name] = badConfig
		}
	}
}
