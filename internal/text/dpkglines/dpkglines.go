// Package dpkglines removes dpkg's progress from the output that messages show. The stored output, files and pipes keep it.
package dpkglines

import "regexp"

// progress matches a line that has nothing but progress. dpkg may append an error to such a line, which then has to stay.
// In the output of several steps, each state of the line begins with the node's name and a bar.
var progress = regexp.MustCompile(
	`(?m)^((\S* ?\| )?\(Reading database \.\.\. ?(\d+%|\d+ files? (and|or) director(y|ies) currently installed\.\))?\r*)+(\n|\z)`)

// WithoutProgress returns an output without dpkg's "Reading database" lines.
func WithoutProgress(output string) string { return progress.ReplaceAllString(output, "") }
