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
	Stage string // Stage is "" if kato doesn't print it.
	From  string // From and To are versions, or "" if kato doesn't print them.
	To    string
}

// Complete reports whether kato calls the node's upgrade complete. Only the node's own version proves that.
func (p Progress) Complete() bool { return p.State == "complete" || p.State == "completed" }

// Unfinished reports whether kato says that the node's upgrade is still running or went wrong. For a word that alsbot doesn't know,
// both Unfinished and Complete are false.
func (p Progress) Unfinished() bool {
	return p.State == "in progress" || p.State == "pending" || alarmingWord.MatchString(p.State)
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

		progress := Progress{Node: m[1], State: strings.ToLower(m[2]), Stage: printed.Printable(m[3], 60), From: m[4], To: m[5]}
		nodes = append(nodes, progress)
		// A node with an unknown state is returned too, but its line makes the report an error.
		return progress.Complete() || slices.Contains([]string{"in progress", "pending", "failed"}, progress.State)
	})

	slices.SortStableFunc(nodes, func(a, b Progress) int { return ByIP(a.Node, b.Node) })
	return nodes, err
}

var versionWord = regexp.MustCompile(`^\(?v?(\d+(?:\.\d+){1,3})[.,)]?$`)

// versionsIn returns the words of an answer that may be a version, each once.
func versionsIn(out []byte) (versions []string) {
	text := strings.Join(linesWithoutNoise(out), " ")
	for word := range strings.FieldsSeq(text) {
		m := versionWord.FindStringSubmatch(word)
		if m == nil {
			continue
		}
		if number := m[1]; isVersion(number) && !slices.Contains(versions, number) {
			versions = append(versions, number)
		}
	}
	return versions
}

// isVersion reports whether a number with dots is a version, and not an address. Only the versions of ALS's images have four parts,
// such as 1.1.0.19, and they all begin with 1.
func isVersion(number string) bool { return !IsIP(number) || strings.HasPrefix(number, "1.") }

var versionLine = regexp.MustCompile(`^(?:[A-Za-z]+ )*v?(\d+(?:\.\d+){1,3})\.?$`)

// ReadVersion reads the output of `kato version`: a number with one to three dots, as in 1.3, 3.4.2 and 1.1.0.19. Other
// words may stand around it, if they report no problem and contain no second such number.
func ReadVersion(out []byte) (version string, err error) {
	if versions := versionsIn(out); len(versions) == 1 && ReportsNoProblem(out) {
		return versions[0], nil
	}

	// Otherwise each line must be a plain version or noise, and only one version is allowed.
	err = readLines(out, "kato's version", func(line string) bool {
		m := versionLine.FindStringSubmatch(strings.TrimSpace(line))
		if m == nil || version != "" {
			return false
		}
		if !isVersion(m[1]) || alarmingWord.MatchString(line) {
			return false
		}
		version = m[1]
		return true
	})

	return version, err
}
