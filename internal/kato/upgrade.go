package kato

import (
	"regexp"
	"slices"
	"strings"

	"alsbot/internal/text/printed"
)

// Progress is how far one node's upgrade has come.
type Progress struct {
	Node  string
	State string // kato's word, lower case: complete, in progress, pending, failed
	Stage string // "" if kato does not tell
	From  string // versions, "" if kato does not tell
	To    string
}

// Complete reports whether kato calls the node's upgrade complete. Only the
// node's own version proves it.
func (p Progress) Complete() bool { return p.State == "complete" || p.State == "completed" }

// Unfinished reports whether kato says that the node's upgrade goes on or went wrong. An unknown word is neither
// this nor Complete.
func (p Progress) Unfinished() bool {
	return p.State == "in progress" || p.State == "pending" || alarming.MatchString(p.State)
}

var (
	upgradeLine = regexp.MustCompile(`(?i)^([0-9a-f.:]+?):?\s+([a-z][a-z -]*?)(?:\s+\((.*)\))?(?:\s+(\d[\d.]*)\s*->\s*(\d[\d.]*))?$`)
	upgradeNone = regexp.MustCompile(`(?i)^no upgrade (is )?(in progress|running|pending)\.?$`)
)

// ReadUpgrade reads the output of `kato node upgrade --status`: one entry for each node,
// sorted. It returns none if kato says that no upgrade is in progress.
func ReadUpgrade(out []byte) (nodes []Progress, err error) {
	err = readLines(out, "kato's report on the upgrade", func(line string) bool {
		line = strings.TrimSpace(line)
		m := upgradeLine.FindStringSubmatch(line)
		if m == nil || !IsIP(m[1]) {
			return upgradeNone.MatchString(line)
		}
		p := Progress{m[1], strings.ToLower(m[2]), printed.Printable(m[3], 60), m[4], m[5]}
		nodes = append(nodes, p)
		return p.Complete() || slices.Contains([]string{"in progress", "pending", "failed"}, p.State)
	})

	slices.SortStableFunc(nodes, func(a, b Progress) int { return ByIP(a.Node, b.Node) })
	return nodes, err
}

var versionWord = regexp.MustCompile(`^\(?v?(\d+(?:\.\d+){1,3})[.,)]?$`)

// versionsIn returns the words of an answer that may be a version, each once.
func versionsIn(out []byte) (found []string) {
	for word := range strings.FieldsSeq(strings.Join(slices.DeleteFunc(printed.Lines(out), isNoise), " ")) {
		if m := versionWord.FindStringSubmatch(word); m != nil && isVersion(m[1]) && !slices.Contains(found, m[1]) {
			found = append(found, m[1])
		}
	}
	return found
}

// isVersion tells a version from an address. Only the versions of ALS's images have four parts, as 1.1.0.19 has.
func isVersion(number string) bool { return !IsIP(number) || strings.HasPrefix(number, "1.") }

var versionIn = regexp.MustCompile(`^(?:[A-Za-z]+ )*v?(\d+(?:\.\d+){1,3})\.?$`)

// ReadVersion reads the output of `kato version`: a number with one to three dots, as in 1.3, 3.4.2 and 1.1.0.19. Other
// words may stand around it, if they have no bad news and no second such number.
func ReadVersion(out []byte) (version string, err error) {
	if found := versionsIn(out); len(found) == 1 && Calm(out) {
		return found[0], nil
	}

	err = readLines(out, "kato's version", func(line string) bool {
		m := versionIn.FindStringSubmatch(strings.TrimSpace(line))
		if m == nil || version != "" || !isVersion(m[1]) || alarming.MatchString(line) {
			return false
		}
		version = m[1]
		return true
	})

	return version, err
}
