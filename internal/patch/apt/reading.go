package apt

import (
	"cmp"
	"regexp"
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
	// Unsorted names the update's archive if that has no security source. Nobody can then tell whether it is a security update.
	Unsorted string
}

// holdBack gives the update a reason of heldWords, or none.
func (u *Update) holdBack(why string) {
	u.Held = heldWords[why]
	u.Untested = strings.TrimPrefix(why, "needs-") == "untested"
	u.Suspect = IsSuspect(why)
}

// IsSuspect reports whether a script's reason for holding a version back is a suspicion.
func IsSuspect(why string) bool {
	return slices.Contains([]string{"suspect", "undone"}, strings.TrimPrefix(why, "needs-"))
}

// Installed is a line of dpkg's list.
type Installed struct {
	Version string
	State   string // "installed", unless dpkg hasn't finished with the package
	OnHold  bool
	Source  string // Source is set only on a node that has old code or needs a reboot, or if the reading was asked for that source.
}

// Output is what one of the scripts has printed on a node. Each script fills only some fields.
type Output struct {
	// Problems has what has stopped the script, or would stop an installation. A result that is incomplete always has one.
	Problems []Blocker
	// Described is true if Release, Reboot and Installed were read, and Listed if Updates were.
	Described, Listed bool
	// ListProblems counts the Problems that had come up when the updates were listed. Later ones concern only the plan.
	ListProblems int

	Release   Release
	Reboot    model.RebootNeed
	RebootFor string // the packages or the kernel that need the reboot, if that is known
	// RebootReason has those packages, or one entry: "kernel VERSION", or "old code in SERVICES".
	RebootReason []string
	BootID       string
	OldCode      OldCode
	Lock         string // the process that holds dpkg's lock, in words
	Installed    map[string]Installed
	// Unattended is true if unattended-upgrades is on, and LogoutKills if logind ends a session's processes with the session.
	Unattended, LogoutKills bool
	// Architecture is the node's own one, such as amd64. The names of its packages don't have it.
	Architecture string
	// Unmatched has the patterns of os.exclude that match no installed package.
	Unmatched []string

	ListsAge       time.Duration // negative if the lists were never refreshed
	SecuritySource bool
	Updates        []Update
	Plan           []Package // what apt would install, sorted by name
	// Origins has the source packages of the updates, where they have another name or version. Use SpanOf.
	Origins map[string]Origin
	// Unrefreshed has the sources whose lists couldn't be refreshed, while a security source could. Updates lacks what is new there.
	Unrefreshed []FailedSource
	// Proved says, by package, what becomes of each version that LikeCommand names for the node's release.
	Proved map[string]string
	// OldKernels has the kernels that OldKernelsCommand has found.
	OldKernels []OldKernel

	Newer     map[string]string // the installed versions that are above the planned ones
	Changed   []string          // the packages whose line in dpkg's list an installation has changed
	Kept      []string          // the new .dpkg-dist and .ucf-dist files
	MarksLost bool              // apt's auto marks couldn't be restored

	Undo UndoFacts
	Pins PinFacts

	stale []string // stale has the sources of the replaced files that still run, and of the packages that ask for a reboot.
}

const (
	namePattern    = `[A-Za-z0-9][A-Za-z0-9+._-]{0,199}(?::[a-z0-9-]{1,20})?`
	versionPattern = `[A-Za-z0-9][A-Za-z0-9.+:~_-]{0,199}`
)

// Names and versions come from a node and become arguments, so only these forms are accepted.
var (
	planLine   = regexp.MustCompile(`^Inst (` + namePattern + `) (?:\[(` + versionPattern + `)\] )?\((` + versionPattern + `) .*\)`)
	updateLine = regexp.MustCompile(`^(` + namePattern + `) (` + versionPattern + `) (` + versionPattern + `) (security|other) ?(.*)$`)
	sourceLine = regexp.MustCompile(`^(` + namePattern + `) (` + namePattern + `) (` + versionPattern + `)$`)
	haveLine   = regexp.MustCompile(`^(` + namePattern + `) (` + versionPattern + `) ([a-z]+) ([a-z-]{1,20})(?: (\S+))?$`)
)

// badConfig is the one reason in heldWords that no script gives: see Output.BlameConfig.
const badConfig = "bad-config"

// heldWords has the reasons for which an update is held back.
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

// ReadUpdates is Read without the installed packages, which are most of the work.
func ReadUpdates(res model.Result) Output { return read(res, "have") }

// read reads all lines but those that begin with the word skipped.
func read(res model.Result, skipped string) Output {
	r := Output{Reboot: model.RebootUnknown, ListsAge: -1, Installed: map[string]Installed{}, Newer: map[string]string{},
		Proved: map[string]string{}, Origins: map[string]Origin{}}
	ended := false
	understood := true

	for _, line := range printed.Lines(res.Output) {
		fields, ours := strings.CutPrefix(line, "apt:")
		// Hosts print mostly the same lines. Shared copies keep a thousand readings from holding on to their whole outputs.
		word, rest, _ := strings.Cut(unique.Make(fields).Value(), " ")
		switch {
		case !ours, word == skipped:
		case word == "end":
			ended = true
		case word == "problem":
			r.Problems = append(r.Problems, problemOf(rest, res.Output))
		case !r.takePackage(word, rest):
			understood = false
		default:
			r.takeState(word, rest)
			r.Undo.take(word, rest)
			r.Pins.take(word, rest)
		}
	}

	// An installation prints much, and its last lines are all that matters. A list has to be whole.
	isInstallation := len(r.Changed) > 0
	if !understood || res.Cut && !isInstallation {
		r.Problems = append(r.Problems, Blocker{Kind: unreadable})
		r.Described = false
		r.Listed = false
	}

	if res.Trouble != "" || len(r.Problems) == 0 && (!ended || res.Exit != 0) {
		r.Problems = append([]Blocker{noAnswer(res)}, r.Problems...)
	}

	slices.SortFunc(r.Plan, func(a, b Package) int { return strings.Compare(a.Name, b.Name) })
	return r
}

// takePackage reads a line about one package. It returns false if such a line is malformed. It ignores all other lines.
func (r *Output) takePackage(word, rest string) bool {
	switch word {
	case "plan":
		m := planLine.FindStringSubmatch(rest)
		if m == nil {
			return false
		}
		r.Plan = append(r.Plan, Package{Name: m[1], New: m[2] == "", Old: m[2], Version: m[3]})
	case "update":
		m := updateLine.FindStringSubmatch(rest)
		if m == nil {
			return false
		}
		if m[5] != "" && heldWords[m[5]] == "" {
			return false
		}
		u := Update{Name: m[1], Old: m[2], Version: m[3], Security: m[4] == "security"}
		u.holdBack(m[5])
		r.Updates = append(r.Updates, u)
	case "aside":
		name, why, _ := strings.Cut(rest, " ")
		i := slices.IndexFunc(r.Updates, func(u Update) bool { return u.Name == name })
		if i < 0 || heldWords[why] == "" {
			return false
		}
		r.Updates[i].holdBack(why)
	case "unsorted":
		name, archive, _ := strings.Cut(rest, " ")
		i := slices.IndexFunc(r.Updates, func(u Update) bool { return u.Name == name })
		if i < 0 {
			return false
		}
		r.Updates[i].Unsorted = printed.QuotedName(archive, 60)
	case "have": // A package with an odd name is left out: no plan can have it.
		if m := haveLine.FindStringSubmatch(rest); m != nil {
			r.Installed[m[1]] = Installed{Version: m[2], OnHold: m[3] == "hold", State: m[4], Source: m[5]}
		}
	case "source":
		if m := sourceLine.FindStringSubmatch(rest); m != nil {
			r.Origins[m[1]] = Origin{Source: m[2], Version: m[3]}
		}
	case "kernel":
		return r.takeKernel(rest)
	case "stale":
		r.stale = append(r.stale, changelog.NameOf(printed.QuotedName(rest, 200)))
	case "like":
		name, state, _ := strings.Cut(rest, " ")
		r.Proved[printed.QuotedName(name, 230)] = state
	case "newer":
		name, version, _ := strings.Cut(rest, " ")
		r.Newer[name] = printed.QuotedName(version, 200)
	case "changed":
		r.Changed = append(r.Changed, printed.QuotedName(rest, 100))
	}

	return true
}

// takeState reads a line about the node as a whole.
func (r *Output) takeState(word, rest string) {
	switch word {
	case "described":
		r.Described = true
	case "listed":
		r.Listed = true
		r.ListProblems = len(r.Problems)
	case "release":
		r.Release = releaseOf(rest)
	case "architecture":
		r.Architecture = rest
	case "unmatched":
		r.Unmatched = append(r.Unmatched, rest)
	case "esm":
		r.Release.Extended = true
	case "esm-legacy":
		r.Release.Legacy = true
	case "reboot":
		r.Reboot, r.RebootReason = rebootOf(rest)
		r.RebootFor = printed.Printable(strings.Join(r.RebootReason, ", "), 80)
	case "old":
		r.OldCode.take(rest)
	case "boot":
		r.BootID = turn.BootID([]byte("boot=" + rest))
	case "lock":
		r.Lock = holderOf(rest)
	case "unattended":
		r.Unattended = true
	case "logout-kills":
		r.LogoutKills = true
	case "security-source":
		r.SecuritySource = true
	case "unrefreshed":
		r.Unrefreshed = append(r.Unrefreshed, failedSourceOf(rest))
	case "age":
		if seconds, err := strconv.ParseInt(rest, 10, 32); err == nil {
			r.ListsAge = time.Duration(seconds) * time.Second
		}
	case "kept":
		r.Kept = append(r.Kept, printed.QuotedName(rest, 200))
	case "kernel-room":
		r.takeKernelSpace(rest)
	case "marks-lost":
		r.MarksLost = true
	}
}

// rebootOf reads the answer of reboot_need. Anything but a clear answer is unknown.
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
	for _, name := range words[2:min(len(words), 2+maxPackages)] {
		reason = append(reason, printed.Printable(name, 80))
	}

	return model.RebootNeeded, reason
}

// holderOf puts "PID NAME" into words.
func holderOf(process string) string {
	pid, name, _ := strings.Cut(process, " ")
	return cmp.Or(printed.QuotedName(name, 40), "a program") + " (process " + printed.QuotedName(pid, 10) + ")"
}

// Update returns the update of a package.
func (r Output) Update(name string) (Update, bool) {
	i := slices.IndexFunc(r.Updates, func(u Update) bool { return u.Name == name })
	if i < 0 {
		return Update{}, false
	}
	return r.Updates[i], true
}

// BlameConfig corrects the reasons of a read that has excluded the packages of a service with a bad config. configured has the
// patterns of os.exclude, whose packages keep their reason.
func (r *Output) BlameConfig(configured []string) {
	isBlamed := func(name, words string) bool {
		return (words == heldWords["excluded"] || words == heldWords["needs-excluded"]) && !r.Excludes(configured, name)
	}
	for i, u := range r.Updates {
		if isBlamed(u.Name, u.Held) {
			r.Updates[i].Held = heldWords[badConfig]
		}
	}

	for name, state := range r.Proved {
		if isBlamed(name, heldWords[state]) {
			r.Proved[name] = badConfig
		}
	}
}
