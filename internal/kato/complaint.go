package kato

import (
	"regexp"
	"slices"
	"strings"

	"alsbot/internal/text/printed"
)

// question matches what a command asks a person. Commands have no terminal
// and an empty stdin: most end at a question, some hang.
var question = regexp.MustCompile(`(?i)^\[sudo\] password for .*:$|^sudo: (no tty present|a (terminal|password) is required)|` +
	`^\S*'s password:$|^((old|new|current|retype|enter|unix) )*password:$|^enter passphrase for key.*:$|\(yes/no(/\[fingerprint\])?\)\?$|` +
	`\[(y/n|yes/no)\] *[:?]?$|(type "proceed"|press enter).{0,40}$`)

// Prompt reports whether an output ends with a question that waits for an
// answer, and quotes it. tail may begin in the middle of a line.
func Prompt(tail []byte) (text string, ok bool) {
	lines := printed.Lines(tail[max(0, len(tail)-4096):])
	lines = slices.DeleteFunc(lines, func(l string) bool { return l == "" })
	for _, l := range lines[max(0, len(lines)-3):] {
		if question.MatchString(strings.TrimSpace(l)) {
			return printed.Quotation(l, 200), true
		}
	}
	return "", false
}

var notFound = regexp.MustCompile(`(?i)(^|[:/ ])kato:? (command )?not found$|/kato: No such file or directory$|^env: .*kato.*No such file`)

// Gone reports whether an output says that the node has no kato.
func Gone(out []byte) bool {
	return slices.ContainsFunc(printed.Lines(out), func(l string) bool { return strings.Contains(l, "kato") && notFound.MatchString(l) })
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

// Complaint quotes the line with which an output reports an error, or "". It
// explains failures and casts doubt on an exit status of 0. It never proves
// success.
func Complaint(out []byte) string {
	for _, l := range printed.Lines(out) {
		l = strings.TrimSpace(l)
		if !isNoise(l) && slices.ContainsFunc(complaints, func(c *regexp.Regexp) bool { return c.MatchString(l) }) {
			return printed.Quotation(l, 200)
		}
	}
	return ""
}
