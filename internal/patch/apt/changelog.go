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
func (o Output) SpanOf(p Package) changelog.Span {
	origin, hasOwnOrigin := o.Origins[p.Name]
	if !hasOwnOrigin {
		withoutArchitecture, _, _ := strings.Cut(p.Name, ":")
		origin = Origin{Source: withoutArchitecture, Version: p.Old}
	}

	// Most versions have neither an epoch nor a rebuild, and need no regular expression.
	to := p.Version
	if strings.Contains(to, ":") || strings.Contains(to, "+b") {
		to = decoration.ReplaceAllString(to, "")
	}
	return changelog.Span{Release: o.Release.String(), Source: origin.Source, From: origin.Version, To: to}
}

// StaleSources returns the source packages that are updated on a node, while a process or the kernel still runs their old code.
// The names are those of changelog.NameOf.
func (o Output) StaleSources() []string {
	var sources []string
	if len(o.OldCode.Stale) > 0 || o.Reboot == model.RebootNeeded {
		sources = slices.Clone(o.stale)
	}
	if o.Reboot == model.RebootNeeded && slices.ContainsFunc(o.RebootReason, namesKernel) {
		sources = append(sources, changelog.Kernel)
	}
	return sources
}

// namesKernel reports whether an entry of Output.RebootReason is a kernel, or one of the kernel's packages.
func namesKernel(reason string) bool {
	return strings.HasPrefix(reason, "kernel ") || strings.HasPrefix(reason, "linux-")
}

// ChangelogCommand returns the command that reads a span of a changelog, on a node whose package lists ReadCommand has refreshed.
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

// ReadChangelog reads the result of ChangelogCommand, and returns what an update fixes: the CVEs of the entries above the installed
// version, and the date of the oldest security entry among them. order names the package and its installed version.
// If there is no changelog, the result says why.
func ReadChangelog(order changelog.Ordering, res model.Result, now time.Time) changelog.Fixes {
	problem, mayPass := changelogProblem(res)
	// The problem may be temporary, so the attempt is counted as a failure.
	if mayPass {
		return changelog.Fixes{Read: now, Unknown: problem, Failures: 1}
	}
	if problem != "" {
		return changelog.Fixes{Read: now, Unknown: problem}
	}

	entries, alreadyFixed, reachedInstalled := entriesOf(res)
	if len(entries) == 0 && !reachedInstalled {
		return changelog.Fixes{Read: now, Unknown: "it isn't in Debian's format"}
	}

	fixes := changelog.Fixes{Read: now, Partial: !reachedInstalled, Rules: changelog.Rules}
	var cveLists [][]string
	for i, e := range entries {
		if e.isInstalled(order) {
			fixes.Partial = false
			break
		}

		// A backport brings the history of another release, which may have got the node's own fixes under higher versions.
		release := entries[0].release()
		if e.release() != release {
			e.cves = slices.DeleteFunc(e.cves, func(id string) bool { return alreadyFixed[id] })
		}
		cveLists = append(cveLists, e.cves)

		// Only a security suite publishes at once. An entry for a point release may be months older than its update.
		if e.suite != release+"-security" {
			continue
		}

		// An entry that only rebuilds the next older entry needs no IDs, because that entry contains them.
		isRebuild := i+1 < len(entries) && strings.HasPrefix(e.version, entries[i+1].version+"~")
		if len(e.cves) == 0 && !isRebuild {
			fixes.LacksIDs = true
		}

		isPlausible := e.date.Year() >= firstChangelogYear && !e.date.After(now)
		isOldest := fixes.Since.IsZero() || e.date.Before(fixes.Since)
		if isPlausible && isOldest {
			fixes.Since = e.date
		}
	}

	fixes.CVEs = changelog.Union(cveLists...)
	if len(fixes.CVEs) > changelog.MaxCVEs {
		fixes.CVEs = fixes.CVEs[:changelog.MaxCVEs]
		fixes.Partial = true
	}

	return fixes
}

// isInstalled reports whether the node already has the entry's version. The changelog of a signed kernel or of a kernel's meta package
// contains the versions of another source package, so there the version of the installed binary package decides.
func (e entry) isInstalled(order changelog.Ordering) bool {
	installed := order.From
	if e.source != order.Source && changelog.NameOf(order.Source) == changelog.Kernel {
		// A meta package of version 5.4.0.42.46 stands for any upload of the kernel 5.4.0-42.
		installed = metaVersion.ReplaceAllString(order.Old, "$1-$2.999999")
	}
	return CompareVersions(e.version, installed) <= 0
}

// changelogProblem says, as a clause, why a result contains no changelog, or returns "". mayPass is true if another attempt may succeed.
func changelogProblem(res model.Result) (problem string, mayPass bool) {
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

// entriesOf returns the entries that the script printed, the newest first. alreadyFixed contains those of their CVE IDs that the
// installed changelog names too. reachedInstalled is true if the entries go back as far as the installed version.
func entriesOf(res model.Result) (entries []entry, alreadyFixed map[string]bool, reachedInstalled bool) {
	alreadyFixed = map[string]bool{}
	for _, line := range printed.Lines(res.Output) {
		word, rest, _ := strings.Cut(line, " ")
		switch {
		case word == "apt:reached":
			reachedInstalled = true
		case word == "apt:had":
			alreadyFixed[rest] = true
		case word == "apt:entry":
			match := entryLine.FindStringSubmatch(rest)
			if match == nil {
				return entries, alreadyFixed, false
			}
			entries = append(entries, entry{source: match[1], version: match[2], suite: match[3]})
		case len(entries) == 0: // The other lines belong to an entry.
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

	return entries, alreadyFixed, reachedInstalled
}
