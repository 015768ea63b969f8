package apt

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"alsbot/internal/machine/changelog"
	"alsbot/internal/model"
	"alsbot/internal/nodescript"
	"alsbot/internal/text/printed"
)

// This file reads the changelog of an update.

var changelogScript = nodescript.Load("apt/changelog.sh")

// Origin is the source package of an installed package.
type Origin struct{ Source, Version string }

var (
	// decoration matches what the version of a package may have beyond that of its source: an epoch, and the number of a rebuild.
	decoration = regexp.MustCompile(`^[0-9]+:|\+b[0-9]+$`)
	// metaVersion matches the version of one of Ubuntu's older meta packages. Its groups are the kernel's version and its ABI.
	metaVersion = regexp.MustCompile(`^([0-9]+\.[0-9]+\.[0-9]+)\.([0-9]+)\.[0-9]+`)
	entryLine   = regexp.MustCompile(`^(` + namePattern + `) (` + versionPattern + `) ?(.*)$`)
)

// SpanOf returns the part of a changelog that an update of an installed package brings. The packages of one source share it.
func (r Output) SpanOf(p Package) changelog.Span {
	origin, differs := r.Origins[p.Name]
	if !differs {
		bare, _, _ := strings.Cut(p.Name, ":")
		origin = Origin{Source: bare, Version: p.Old}
	}
	to := p.Version
	if strings.Contains(to, ":") || strings.Contains(to, "+b") {
		to = decoration.ReplaceAllString(to, "")
	}
	return changelog.Span{Release: r.Release.String(), Source: origin.Source, From: origin.Version, To: to}
}

// StaleSources returns the source packages whose installed code doesn't run everywhere yet, as changelog.NameOf names them.
func (r Output) StaleSources() []string {
	var sources []string
	if len(r.OldCode.Stale) > 0 || r.Reboot == model.RebootNeeded {
		sources = slices.Clone(r.stale)
	}
	if r.Reboot == model.RebootNeeded && slices.ContainsFunc(r.RebootReason, namesKernel) {
		sources = append(sources, changelog.Kernel)
	}
	return sources
}

func namesKernel(reason string) bool {
	return strings.HasPrefix(reason, "kernel ") || strings.HasPrefix(reason, "linux-")
}

// ChangelogCommand returns the command that reads a span on a node whose lists ReadCommand has refreshed.
func ChangelogCommand(order changelog.Ordering) []string {
	return changelogScript.Command(append([]string{order.Source, order.From, order.Old}, order.Packages...)...)
}

// entry is what the script prints of one entry of a changelog.
type entry struct {
	source, version, suite string
	cves                   []string
	date                   time.Time
}

// release returns the code name in the entry's suite, such as bookworm for bookworm-security.
func (e entry) release() string {
	name, _, _ := strings.Cut(e.suite, "-")
	return name
}

// firstChangelogYear is older than any changelog of Debian.
const firstChangelogYear = 1993

// ReadChangelog reads the result of ChangelogCommand.
func ReadChangelog(order changelog.Ordering, res model.Result, now time.Time) changelog.Fixes {
	if unknown, mayPass := changelogProblem(res); mayPass {
		return changelog.Fixes{Read: now, Unknown: unknown, Failures: 1}
	} else if unknown != "" {
		return changelog.Fixes{Read: now, Unknown: unknown}
	}

	entries, had, reached := entriesOf(res)
	if len(entries) == 0 && !reached {
		return changelog.Fixes{Read: now, Unknown: "it isn't in Debian's format"}
	}

	fixes := changelog.Fixes{Read: now, Partial: !reached, Rules: changelog.Rules}
	var lists [][]string
	for i, e := range entries {
		if e.isInstalled(order) {
			fixes.Partial = false
			break
		}

		// A backport brings the history of another release, which may have got the node's own fixes under higher versions.
		if e.release() != entries[0].release() {
			e.cves = slices.DeleteFunc(e.cves, func(id string) bool { return had[id] })
		}

		lists = append(lists, e.cves)
		// Only a security suite publishes at once. An entry for a point release may be months older than its update.
		isFix := e.suite == entries[0].release()+"-security"
		isRebuild := i+1 < len(entries) && strings.HasPrefix(e.version, entries[i+1].version+"~") // The next entry has its IDs.
		fixes.LacksIDs = fixes.LacksIDs || isFix && len(e.cves) == 0 && !isRebuild
		plausible := e.date.Year() >= firstChangelogYear && !e.date.After(now)
		if isFix && plausible && (fixes.Since.IsZero() || e.date.Before(fixes.Since)) {
			fixes.Since = e.date
		}
	}

	fixes.CVEs = changelog.Union(lists...)
	if len(fixes.CVEs) > changelog.MaxCVEs {
		fixes.CVEs = fixes.CVEs[:changelog.MaxCVEs]
		fixes.Partial = true
	}

	return fixes
}

// isInstalled reports whether the node has the entry's version already. The entries of a signed kernel and of a meta package have
// the versions of another source, which the installed package's own version follows.
func (e entry) isInstalled(order changelog.Ordering) bool {
	installed := order.From
	if e.source != order.Source && changelog.NameOf(order.Source) == changelog.Kernel {
		installed = metaVersion.ReplaceAllString(order.Old, "$1-$2.999999")
	}
	return CompareVersions(e.version, installed) <= 0
}

// changelogProblem says, as a clause, why a result has no changelog, and whether another attempt may end differently.
func changelogProblem(res model.Result) (unknown string, mayPass bool) {
	lines := printed.Lines(res.Output)
	switch {
	case res.Trouble != "":
		return "the node didn't answer", true
	case slices.Contains(lines, "apt:problem none"):
		return "the package has none", false
	case slices.Contains(lines, "apt:problem full"):
		return "the node has no room for the download", true
	case res.Exit != 0 || res.Cut || !slices.Contains(lines, "apt:end"):
		return "the download failed", true
	}

	return "", false
}

// entriesOf returns the entries that a script has printed, and whether it has seen all above the installed version.
// had has those of their IDs that the installed changelog names too.
func entriesOf(res model.Result) (entries []entry, had map[string]bool, reached bool) {
	had = map[string]bool{}
	for _, line := range printed.Lines(res.Output) {
		word, rest, _ := strings.Cut(line, " ")
		switch {
		case word == "apt:reached":
			reached = true
		case word == "apt:had":
			had[rest] = true
		case word == "apt:entry":
			m := entryLine.FindStringSubmatch(rest)
			if m == nil {
				return entries, had, false
			}
			entries = append(entries, entry{source: m[1], version: m[2], suite: m[3]})
		case len(entries) == 0:
		case word == "apt:cve":
			if id, ok := changelog.ParseCVE(rest); ok {
				last := &entries[len(entries)-1]
				last.cves = append(last.cves, id)
			}
		case word == "apt:date":
			date, _ := time.Parse("2 Jan 2006 15:04:05 -0700", rest) // An entry without a date has the zero time.
			entries[len(entries)-1].date = date.UTC()
		}
	}

	return entries, had, reached
}
