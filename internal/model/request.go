package model

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"alsbot/internal/machine/changelog"
)

// Request is a parsed command.
type Request struct {
	Operation string              `json:"operation"`
	Args      []string            `json:"args,omitempty"`
	Flags     map[string][]string `json:"flags,omitempty"`  // a flag without a value has one ""
	Reason    string              `json:"reason,omitempty"` // --reason
	Cluster   string              `json:"cluster,omitempty"`
	// Group names a group of clusters, and Cluster is then empty. The parser never sets it, because it doesn't know the config.
	Group string `json:"group,omitempty"`
	// Dry is true for `plan COMMAND…`: the checks run, the steps do not.
	Dry bool `json:"dry,omitempty"`
	// Definition is the operation's Definition at the time of the request. If it changes, the same command may do
	// something else.
	Definition string `json:"definition,omitempty"`
}

// Has reports whether a flag was given.
func (r Request) Has(flag string) bool {
	_, ok := r.Flags[flag]
	return ok
}

// Flag returns the last value of a flag, or "".
func (r Request) Flag(flag string) string {
	values := r.Flags[flag]
	if len(values) == 0 {
		return ""
	}
	return values[len(values)-1]
}

// Arg returns the i-th argument, or "".
func (r Request) Arg(i int) string {
	if i >= len(r.Args) {
		return ""
	}
	return r.Args[i]
}

// Command returns a request as a command line in normalized form, such as `os patch --node web1 @prod`. The parser reads it back to
// the same request.
func (r Request) Command() string {
	var b strings.Builder
	// A dry run only checks and plans.
	if r.Dry {
		b.WriteString("plan ")
	}

	b.WriteString(r.Operation)
	for _, arg := range r.Args {
		b.WriteString(" " + Quote(arg))
	}

	for _, name := range slices.Sorted(maps.Keys(r.Flags)) {
		for _, value := range r.Flags[name] {
			b.WriteString(" --" + name)
			if value != "" {
				b.WriteString(" " + Quote(value))
			}
		}
	}

	if r.Reason != "" {
		b.WriteString(" --" + FlagReason + " " + AlwaysQuote(r.Reason))
	}
	if target := cmp.Or(r.Cluster, r.Group); target != "" {
		b.WriteString(" @" + target)
	}

	return b.String()
}

// AlwaysQuote is like Quote, but always adds quotes.
func AlwaysQuote(s string) string {
	if quoted := Quote(s); quoted != s {
		return quoted
	}
	return `"` + s + `"`
}

// Latest stands for the ID of the last verified backup, wherever a command names a backup.
const Latest = "latest"

// FlagFrom names the cluster whose backup Latest stands for, if that isn't the request's own cluster.
const FlagFrom = "from"

// FlagBefore limits Latest to the backups that began before a time.
const FlagBefore = "before"

// ChoosesBackup reports whether a request leaves the choice of its backup to alsbot: with `latest`, or as a restore with --before.
func (op Operation) ChoosesBackup(r Request) bool {
	restoresBefore := op.Purpose == RestoresBackup && r.Has(FlagBefore)
	return restoresBefore || op.NamesLatest(r)
}

// NamesLatest reports whether a request names its backup as `latest`.
func (op Operation) NamesLatest(r Request) bool { return op.LatestArg(r) >= 0 }

// LatestArg returns the index of the argument in which a request has the word `latest` in place of a backup's ID, or -1.
func (op Operation) LatestArg(r Request) int {
	i := slices.IndexFunc(op.Params, func(p Param) bool { return p.Names == NamesBackup })
	if i < 0 || r.Arg(i) != Latest {
		return -1
	}
	return i
}

// OldCore returns the host from which a request imports the data of an older ALS cluster. That host is the old cluster's main node,
// its core. It returns "" if the request imports from an archive or a backup, or is no import.
func (op Operation) OldCore(r Request) string {
	takesSource := len(op.Params) > 0 && op.Params[0].Kind == KindSource
	if !takesSource {
		return ""
	}

	// The source of an import is an archive, a backup or a host. It is a host if it has none of the other forms.
	namesBackup := r.FromBackup() || r.Arg(0) == Latest
	if r.FromArchive() || namesBackup {
		return ""
	}
	return r.Arg(0)
}

// FromArchive reports whether the first argument of a request is the path of an archive.
func (r Request) FromArchive() bool { return strings.HasPrefix(r.Arg(0), "/") }

// IDPattern matches the ID of a run. A host name doesn't match if it is written with its domain.
var IDPattern = regexp.MustCompile(`^[a-z0-9]{10}$`)

// FromBackup reports whether the first argument of a request is the ID of a backup.
func (r Request) FromBackup() bool { return IDPattern.MatchString(r.Arg(0)) }

// The size limit of a command, and the characters that the parser treats as quotes or markup.
const (
	MaxText      = 4000 // bytes of a whole command
	DoubleQuotes = "\"“”„‟"
	SingleQuotes = "'‘’‚‛"
	CodeMark     = "ˋ"
	markupChars  = CodeMark + "*"
)

// RestoreDashes turns the en and em dashes that chat clients write at the beginning of a word back into two hyphens.
// It reads at most two leading dashes, and returns s unchanged if those are plain hyphens.
func RestoreDashes(s string) string {
	rest := s
	hasTypographicDash := false
	for range len("--") {
		r, size := utf8.DecodeRuneInString(rest)
		if r == '–' || r == '—' {
			hasTypographicDash = true
		} else if r != '-' {
			break
		}
		rest = rest[size:]
	}

	if !hasTypographicDash {
		return s
	}
	return "--" + rest
}

var doubleQuote = regexp.MustCompile("[" + DoubleQuotes + "]")

// Quote returns a word with the quotes that it needs, if any, so that the parser reads it back unchanged.
func Quote(s string) string {
	if !needsQuotes(s) {
		return s
	}
	if !strings.ContainsAny(s, DoubleQuotes) {
		return `"` + s + `"`
	}
	if !strings.ContainsAny(s, SingleQuotes) {
		return `'` + s + `'`
	}

	// The word contains both kinds of quotes. Put each of its double quotes into single quotes, and the pieces between them into
	// double quotes.
	return `"` + doubleQuote.ReplaceAllString(s, `"'$0'"`) + `"`
}

// needsQuotes reports whether the parser would drop, split or change a word without quotes, or take it for a flag or a cluster.
func needsQuotes(word string) bool {
	if word == "" {
		return true
	}

	hasSpecialChar := strings.ContainsAny(word, " \t"+markupChars+DoubleQuotes+SingleQuotes)
	looksLikeFlagOrCluster := strings.ContainsAny(word[:1], "-@") || RestoreDashes(word) != word
	return hasSpecialChar || looksLikeFlagOrCluster
}

// NamesPackages reports whether a request of `os patch` names packages, as in `os patch openssl`. Such a request may install versions
// that are held back because they broke a host. It returns false if any argument is a CVE ID.
func (r Request) NamesPackages() bool {
	return len(r.Args) > 0 && len(changelog.CVEsAmong(r.Args)) == 0
}

// FlagsAmong returns the request's flags that have one of these names, with their values.
func (r Request) FlagsAmong(names ...string) map[string][]string {
	flags := map[string][]string{}
	for _, name := range names {
		if r.Has(name) {
			flags[name] = r.Flags[name]
		}
	}
	return flags
}
