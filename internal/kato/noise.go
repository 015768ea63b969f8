package kato

import (
	"regexp"
	"slices"
	"strings"

	"alsbot/internal/text/printed"
)

// Noise is what the nodes print between the lines of an answer and what says
// nothing about the cluster. Only this file decides what is noise.

// progress matches kato's log lines, headings and progress. With a ^ in each alternative, regexp would try all of them at every character.
var progress = regexp.MustCompile(`(?i)^(?:\[(info|debug)\] |-{2,}> |(\S+: )?[a-z]+ing( \S+)*\.\.\.$|\S.*\.\.\.\s+(ok|done)$)`)

// alarming matches words that report a problem. A line of progress that has such a word is not noise.
var alarming = regexp.MustCompile(`(?i)fail|error|fatal|abort|cannot|can't|could ?n[o']t|unable|unreach|` +
	`\bnot\b|refused|denied|timed? ?out|\bno (answer|reply|response|route)|halt|skip|exception|warn|` +
	`stopped|crash|missing|offline|killed|incomplete|\bdown\b`)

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

// Calm reports whether an output is not empty, ends with a complete line, and has no word that reports a problem. Nothing more can
// be concluded from an output in an unknown layout.
func Calm(out []byte) bool {
	lines := slices.DeleteFunc(printed.Lines(out), isNoise)
	_, asks := Prompt(out)
	return len(lines) > 0 && Ended(out) == nil && !asks && Complaint(out) == "" && !slices.ContainsFunc(lines, alarming.MatchString)
}

// isNoise reports whether a line says nothing about the cluster.
func isNoise(line string) bool {
	l := strings.TrimSpace(line)
	return l == "" || progress.MatchString(l) && !alarming.MatchString(l) ||
		slices.ContainsFunc(noise, func(n *regexp.Regexp) bool { return n.MatchString(l) })
}
