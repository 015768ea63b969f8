package kato

import (
	"regexp"
	"slices"
	"strings"

	"alsbot/internal/text/printed"
)

// Noise is what the nodes print between the lines of an answer, and what says nothing about the cluster. Only this file decides what is
// noise.

// progressLine matches kato's log lines, headings and progress. It has a single ^, because with a ^ in each alternative, regexp would try
// all of them at every character.
var progressLine = regexp.MustCompile(`(?i)^(?:\[(info|debug)\] |-{2,}> |(\S+: )?[a-z]+ing( \S+)*\.\.\.$|\S.*\.\.\.\s+(ok|done)$)`)

// alarmingWord matches words that report a problem. A line of progress that has such a word is not noise.
var alarmingWord = regexp.MustCompile(`(?i)fail|error|fatal|abort|cannot|can't|could ?n[o']t|unable|unreach|` +
	`\bnot\b|refused|denied|timed? ?out|\bno (answer|reply|response|route)|halt|skip|exception|warn|` +
	`stopped|crash|missing|offline|killed|incomplete|\bdown\b`)

// noise matches the lines that are always noise.
var noise = []*regexp.Regexp{
	// kato prints it every ten seconds while a container has no size.
	regexp.MustCompile(`(?i)^([0-9][0-9:.,TZ/+-]* ){0,2}error getting sizes$`),
	// Where a YAML document begins and ends.
	regexp.MustCompile(`^(---|\.\.\.)$`),
	// The login shell, sudo and SSH of Ubuntu 12.04.
	regexp.MustCompile(`^(stdin: is not a tty|mesg: .*: Inappropriate ioctl for device)$`),
	regexp.MustCompile(`^\S+: warning: setlocale: LC_[A-Z]+: cannot change locale \(\S*\)$`),
	regexp.MustCompile(`^Warning: Permanently added '[^']+' \([A-Z0-9-]+\) to the list of known hosts\.$`),
	regexp.MustCompile(`^(Welcome to Ubuntu [^:]+|\* (Documentation|Management|Support): +https?://\S+)$`),
	regexp.MustCompile(`^\d+ (packages can be updated|updates are security updates)\.$`),
}

// ReportsNoProblem reports whether an output is not empty, ends with a complete line, and has no word that reports a problem.
// Nothing more can be concluded from an output in an unknown layout.
func ReportsNoProblem(out []byte) bool {
	lines := linesWithoutNoise(out)
	if len(lines) == 0 || Ended(out) != nil {
		return false
	}

	_, atPrompt := Prompt(out)
	if atPrompt || Complaint(out) != "" {
		return false
	}
	return !slices.ContainsFunc(lines, alarmingWord.MatchString)
}

// isNoise reports whether a line of a node's output says nothing about the cluster, such as a login banner or harmless progress.
func isNoise(line string) bool {
	line = strings.TrimSpace(line)
	if line == "" {
		return true
	}

	isHarmlessProgress := progressLine.MatchString(line) && !alarmingWord.MatchString(line)
	return isHarmlessProgress || matchesAny(noise, line)
}

// linesWithoutNoise returns the lines of an output that aren't noise.
func linesWithoutNoise(out []byte) []string { return slices.DeleteFunc(printed.Lines(out), isNoise) }
