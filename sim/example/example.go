// Package example compares the output that a document shows with what alsbot has really printed.
//
// An example must match completely, apart from spacing and from what varies between two runs, such as IDs, times and sizes.
// It may break a long line at any space. A line with only "…" stands for any number of lines.
package example

import (
	"regexp"
	"strings"
)

// DemoDirectory matches the directory of a demo in a document.
const DemoDirectory = `/tmp/alsdemo-\d+`

const (
	weekday = `(?:Mon|Tue|Wed|Thu|Fri|Sat|Sun)`
	date    = `(?:\d{4}-\d\d-\d\d|\d\d? (?:Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec))`
	anyTime = `(?:at )?(?:` + weekday + ` )?(?:` + date + ` )?\d\d:\d\d(?::\d\d)?(?: UTC| CES?T)?|` + weekday + ` ` + date
	anyID   = `(?:\b|_)[0-9a-z]{10}\b`
)

// variable matches what differs from one run to the next. Each group is one kind, and any value of that kind may take its place.
var variable = regexp.MustCompile(`(` + strings.Join(kinds, `)|(`) + `)`)

var kinds = []string{
	DemoDirectory,
	`127\.0\.0\.1:\d+`,
	anyTime,
	`on \w+day(?: ` + date + `)?`,
	`\d+ (?:s|min)(?: \d+ s)?\b`,
	`\d+(?:\.\d)? (?:B|KiB|MiB)\b`,
	`SHA256:[\w+/]{43}`,
	`\w+\[\d+\]:`, // A line of a journal begins with a process and its ID.
	`\d+ (?:entries|checks)\b`,
	anyID,
}

// Shows reports whether output is what an example shows.
func Shows(example, output string) bool {
	_, isShown := Match(example, output)
	return isShown
}

// Match is Shows, and also returns the real ID for each ID of the example.
func Match(example, output string) (ids map[string]string, isShown bool) {
	var p pattern
	for line := range strings.Lines(tidy(example)) {
		p.addLine(strings.TrimSuffix(line, "\n"))
	}
	found := regexp.MustCompile("^" + p.text + "$").FindStringSubmatch(tidy(output))
	if found == nil {
		return nil, false
	}
	ids = map[string]string{}
	for i, id := range p.ids {
		ids[id] = strings.TrimPrefix(found[i+1], "_")
	}
	return ids, true
}

// pattern is a regular expression with one group for each of its IDs.
type pattern struct {
	text string
	ids  []string
}

// lineEnd ends a line of an example, which may have been broken at a space.
const lineEnd = `[ \n]`

func (p *pattern) addLine(line string) {
	if line == "…" {
		if before, isAfterLine := strings.CutSuffix(p.text, lineEnd); isAfterLine {
			p.text = before + `\n`
		}
		p.text += `(?:.*\n)*`
		return
	}
	from := 0
	for _, at := range variable.FindAllStringSubmatchIndex(line, -1) {
		value := line[at[0]:at[1]]
		if !strings.ContainsAny(value, "0123456789") {
			continue // This is a word of ten letters, and no ID.
		}
		p.text += regexp.QuoteMeta(line[from:at[0]])
		from = at[1]
		for i, kind := range kinds {
			switch {
			case at[2*i+2] < 0:
			case kind == anyID:
				p.text += "(" + kind + ")"
				p.ids = append(p.ids, strings.TrimPrefix(value, "_"))
			case kind == DemoDirectory:
				p.text += `\S+`
			default:
				p.text += "(?:" + kind + ")"
			}
		}
	}
	p.text += regexp.QuoteMeta(line[from:]) + lineEnd
}

// tidy removes empty lines and repeated spaces, and ends each line with a newline.
func tidy(text string) (tidied string) {
	for line := range strings.Lines(text) {
		if line = strings.Join(strings.Fields(line), " "); line != "" {
			tidied += line + "\n"
		}
	}
	return tidied
}
