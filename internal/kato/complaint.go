package kato

import (
	"regexp"
	"slices"
	"strings"

	"alsbot/internal/text/printed"
)

// promptLine matches a question that a command asks a person. Commands have no terminal and an empty stdin, so most of them end at a
// question, and some hang.
var promptLine = regexp.MustCompile(`(?i)^\[sudo\] password for .*:$|^sudo: (no tty present|a (terminal|password) is required)|` +
	`^\S*'s password:$|^((old|new|current|retype|enter|unix) )*password:$|^enter passphrase for key.*:$|\(yes/no(/\[fingerprint\])?\)\?$|` +
	`\[(y/n|yes/no)\] *[:?]?$|(type "proceed"|press enter).{0,40}$`)

// Prompt reports whether an output ends with a question that waits for an answer, and quotes that question. Only the last few lines that
// aren't empty count. tail may begin in the middle of a line.
func Prompt(tail []byte) (text string, ok bool) {
	const maxBytes, maxLines = 4096, 3
	lines := printed.Lines(tail[max(0, len(tail)-maxBytes):])
	lines = slices.DeleteFunc(lines, func(line string) bool { return line == "" })

	for _, line := range lines[max(0, len(lines)-maxLines):] {
		if promptLine.MatchString(strings.TrimSpace(line)) {
			return printed.Quotation(line, 200), true
		}
	}
	return "", false
}

// notFound matches the lines with which a shell or env says that it can't find kato.
var notFound = regexp.MustCompile(`(?i)(^|[:/ ])kato:? (command )?not found$|/kato: No such file or directory$|^env: .*kato.*No such file`)

// Gone reports whether an output says that the node has no kato.
func Gone(out []byte) bool {
	return slices.ContainsFunc(printed.Lines(out), func(line string) bool {
		return strings.Contains(line, "kato") && notFound.MatchString(line)
	})
}

// complaints match the lines with which kato, Ruby and the programs that kato calls report an error.
var complaints = []*regexp.Regexp{
	notFound,
	regexp.MustCompile(`(?i)^(usage:|(error|fatal|failed|abort(ed)?|exception)[ :!])`),
	regexp.MustCompile(`^\S+\.rb:\d+:in |^[A-Z][A-Za-z:]+(Error|Exception|Refused)\b|\(([A-Za-z:]+(Error|Exception)|Errno::[A-Z]+)\)$`),
	regexp.MustCompile(`(?i)^(could not|couldn't|cannot|can't|unable to|failed to|could determine proceses status) `),
	regexp.MustCompile(`(?i)\b(connection refused|connection timed out|no route to host|no space left on device|permission denied|` +
		`host key verification failed|could not resolve host|network is unreachable|device or resource busy)\b`),
	regexp.MustCompile(`(?i)^([a-z]+ ){1,4}(failed|halted|finished with errors)\b|[ .]failed($|: | after \d)`),
	regexp.MustCompile(`(?i)^(an?|another) ([a-z]+ ){1,3}is (already )?in progress\b|` +
		`^patch '.*' not found|^cluster [a-z]+ must be run on the core`),
	regexp.MustCompile(`(?i)^(no such file or directory|not a directory|not enough free |first user setup has not )`),
	regexp.MustCompile(`(?i)^(sudo|su|ssh|scp|rsync|pg_[a-z]+|psql|mysql[a-z]*|mongo[a-z]*|redis-cli|rabbitmqctl|tar|gzip|cp|mv|rm|mkdir): ` +
		`.*\b(fail(ed|ure)?|error|fatal|denied|refused|can('|no)t|unable|no tty|not found|no such|no space)\b`),
}

// Complaint quotes the first line with which an output reports an error, or returns "". A complaint explains a failure, and makes an
// exit status of 0 suspect. The lack of one never proves success.
func Complaint(out []byte) string {
	for _, line := range printed.Lines(out) {
		line = strings.TrimSpace(line)
		if !isNoise(line) && matchesAny(complaints, line) {
			return printed.Quotation(line, 200)
		}
	}
	return ""
}

// matchesAny reports whether any of the patterns matches a line.
func matchesAny(patterns []*regexp.Regexp, line string) bool {
	return slices.ContainsFunc(patterns, func(pattern *regexp.Regexp) bool { return pattern.MatchString(line) })
}
