// Package changelog says what the changelogs of Debian packages name: CVE IDs and dates, and nothing else of their text. The package
// is pure. Package apt reads a changelog on a node, and package changelogstore keeps the results.
package changelog

import (
	"regexp"
	"strconv"
	"strings"
	"time"
)

// MaxCVEs is how many IDs are kept of one changelog. Six uploads of a kernel name about 3,500.
const MaxCVEs = 10_000

// Rules numbers the rules that choose a changelog's IDs and date. Raise it to correct the stored results, and the clocks that they set.
const Rules = 1

var cveForm = regexp.MustCompile(`^CVE-[0-9]{4}-[0-9]{4,9}$`)

// ParseCVE returns a CVE ID in capitals. ok is false if the word is no such ID.
func ParseCVE(word string) (id string, ok bool) {
	id = strings.ToUpper(word)
	return id, cveForm.MatchString(id)
}

// CVEsAmong returns the words that are CVE IDs, in capitals and each once.
func CVEsAmong(words []string) (ids []string) {
	for _, word := range words {
		if id, isCVE := ParseCVE(word); isCVE {
			ids = append(ids, id)
		}
	}
	return Union(ids)
}

// cveAttempt matches the words that begin like a CVE ID, or that look like an ID without its prefix.
var cveAttempt = regexp.MustCompile(`(?i)^cve[-_ ]?[0-9]|^(19|20)[0-9]{2}-[0-9]{4,}$`)

// IsMistypedCVE reports whether a word is meant as a CVE ID, but is malformed. It is false for a package name such as cve-bin-tool.
func IsMistypedCVE(word string) bool {
	_, isCVE := ParseCVE(word)
	return !isCVE && cveAttempt.MatchString(word)
}

// Span is the part of a source package's changelog that lies above an installed version, up to a newer one.
type Span struct {
	Release string `json:"release,omitempty"` // Two distributions may use the same versions for different code.
	Source  string `json:"source"`
	From    string `json:"from"`
	To      string `json:"to"`
}

// Key identifies the span in the store and in the audit log.
func (s Span) Key() string { return s.Source + " " + s.From + " " + s.To + " " + s.Release }

// Kernel is what alsbot calls all source packages of the Linux kernel.
const Kernel = "linux"

// NameOf returns the name under which people know a source package. The signed kernels and their meta packages are the kernel.
func NameOf(source string) string {
	if strings.HasPrefix(source, "linux-signed") || strings.HasPrefix(source, "linux-meta") {
		return Kernel
	}
	return source
}

// Ordering asks that a span of a changelog be read, and says how it can be read.
type Ordering struct {
	Span
	// Old is the installed version of the first package. Only Old says where to stop if a package has another source's changelog.
	Old string
	// Packages contains NAME=VERSION for the source's packages. Any of them may contain the changelog.
	Packages []string
	// Nodes contains the nodes that can download those packages, as steps name them.
	Nodes []string
}

// Needs lists the changelogs that an operation needs.
type Needs struct {
	Orders []Ordering
	// Wait is true if the answer is worth a short wait. Otherwise a changelog that isn't known is read for the next time.
	Wait bool
}

// Fixes is what a span of a changelog names. The zero value stands for a changelog that isn't read yet.
type Fixes struct {
	CVEs []string `json:"cves,omitempty"` // CVEs lists the IDs of the newest entries first.
	// Since is the date of the oldest entry for the release's security suite. It is zero if there is no such entry.
	Since time.Time `json:"since,omitzero"`
	// Partial is true if the changelog may name more: it doesn't reach back to the installed version, or it is too long.
	Partial bool `json:"partial,omitempty"`
	// LacksIDs is true if an entry for the security suite names no CVE.
	LacksIDs bool `json:"lacks_ids,omitempty"`
	// Rules is the value of the constant Rules when the changelog was read.
	Rules int `json:"rules,omitempty"`
	// Unknown says, as a clause, why the changelog couldn't be read; "" if it could.
	Unknown string `json:"unknown,omitempty"`
	// Read is the time of the last attempt.
	Read time.Time `json:"read,omitzero"`
	// Failures counts the attempts that failed for a reason that may pass. It is 0 if another attempt would give the same result.
	Failures int `json:"failures,omitempty"`
}

// IsKnown reports whether the changelog has been read.
func (f Fixes) IsKnown() bool { return !f.Read.IsZero() && f.Unknown == "" }

// IsOutdated reports whether the changelog was read by earlier rules. The result still counts until the changelog is read again.
func (f Fixes) IsOutdated() bool { return f.IsKnown() && f.Rules < Rules }

// IsConclusive reports whether the changelog shows if its update is a security update: it names a CVE, or it is completely known.
func (f Fixes) IsConclusive() bool {
	isComplete := f.IsKnown() && !f.Partial
	return len(f.CVEs) > 0 || isComplete
}

// Add returns what two changelogs name together. If only one of them is known, the result is partial.
func (f Fixes) Add(other Fixes) Fixes {
	// If only one changelog is known, make that one f.
	if !f.IsKnown() {
		f, other = other, f
	}

	if !other.IsKnown() {
		f.Partial = f.IsKnown()
		return f
	}

	f.CVEs = Union(f.CVEs, other.CVEs)
	f.Partial = f.Partial || other.Partial
	isOtherEarlier := !other.Since.IsZero() && other.Since.Before(f.Since)
	if f.Since.IsZero() || isOtherEarlier {
		f.Since = other.Since
	}

	return f
}

// Union returns the IDs of some lists in their order, each once.
func Union(lists ...[]string) (ids []string) {
	seen := map[string]bool{}
	for _, list := range lists {
		for _, id := range list {
			if !seen[id] {
				seen[id] = true
				ids = append(ids, id)
			}
		}
	}
	return ids
}

// Describe says what the changelog names, as the rest of a sentence whose subject is the changelog: "names 5 CVEs: CVE-2026-1234, …".
// It lists at most maxIDs IDs.
func (f Fixes) Describe(maxIDs int) string {
	switch {
	case f.Read.IsZero():
		return "isn't read yet"
	case f.Unknown != "":
		return "is unknown: " + f.Unknown
	case len(f.CVEs) == 0 && f.Partial:
		return "names no CVE, but is incomplete"
	case len(f.CVEs) == 0:
		return "names no CVE"
	}

	return "names " + f.Listed(maxIDs)
}

// Listed counts the CVEs, and lists at most maxIDs of their IDs: "5 CVEs: CVE-2026-1234, …". If maxIDs is 0, it only counts them.
func (f Fixes) Listed(maxIDs int) string {
	text := strconv.Itoa(len(f.CVEs)) + " CVEs"
	if len(f.CVEs) == 1 {
		text = "1 CVE"
	}
	if f.Partial {
		text = "at least " + text
	}

	switch {
	case maxIDs == 0:
		return text
	case len(f.CVEs) > maxIDs:
		return text + ": " + strings.Join(f.CVEs[:maxIDs], ", ") + ", …"
	}

	return text + ": " + strings.Join(f.CVEs, ", ")
}
