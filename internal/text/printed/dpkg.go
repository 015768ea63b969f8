package printed

import "regexp"

// progress matches a line that contains nothing but progress. dpkg may append an error to such a line, and that line has to stay.
// In the output of several steps, each update of the line begins with the node's name and a bar.
var progress = regexp.MustCompile(
	`(?m)^((\S* ?\| )?\(Reading database \.\.\. ?(\d+%|\d+ files? (and|or) director(y|ies) currently installed\.\))?\r*)+(\n|\z)`)

// WithoutDpkgProgress returns an output without dpkg's "Reading database" lines. It is meant for messages. The stored output, pipes
// and a file with the whole output keep these lines.
func WithoutDpkgProgress(output string) string { return progress.ReplaceAllString(output, "") }
