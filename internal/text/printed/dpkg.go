package printed

import "regexp"

// progress matches a line that has nothing but progress. dpkg may append an error to such a line, which then has to stay.
// In the output of several steps, each state of the line begins with the node's name and a bar.
var progress = regexp.MustCompile(
	`(?m)^((\S* ?\| )?\(Reading database \.\.\. ?(\d+%|\d+ files? (and|or) director(y|ies) currently installed\.\))?\r*)+(\n|\z)`)

// WithoutDpkgProgress returns an output without dpkg's "Reading database" lines. It is for messages: the stored
// output, files and pipes keep them.
func WithoutDpkgProgress(output string) string { return progress.ReplaceAllString(output, "") }
