package mask

import (
	"regexp"
	"slices"
	"strings"
	"sync"
)

// maskPatterns masks what looks like a secret on one line, whether or not the config has it.
func maskPatterns(text string) string {
	all := normalized(text)
	var likely []pattern
	for _, p := range patterns {
		if p.markedIn(all) {
			likely = append(likely, p)
		}
	}
	if len(likely) == 0 {
		return text
	}
	var b strings.Builder
	for line := range strings.Lines(text) {
		markers := normalized(line)
		for _, p := range likely {
			if p.markedIn(markers) {
				line = p.re().ReplaceAllString(line, "${1}"+placeholder+"${2}")
			}
		}
		b.WriteString(line)
	}
	return b.String()
}

// pattern matches one way in which a secret appears on a line. The expression's two groups are kept before and after the
// placeholder. It is tried only on lines that contain one of the markers, which keeps masking long output fast.
type pattern struct {
	markers []string // in the form that normalized returns
	re      func() *regexp.Regexp
}

var normalizer = strings.NewReplacer(" ", "", "\t", "", `"`, "", "'", "", `\`, "", ":", "=")

// normalized returns text in lower case and without blanks or quotes, so that every assignment reads name=value.
func normalized(text string) string { return normalizer.Replace(strings.ToLower(text)) }

func (p pattern) markedIn(text string) bool {
	return slices.ContainsFunc(p.markers, func(m string) bool { return strings.Contains(text, m) })
}

func newPattern(markers, re string) pattern {
	return pattern{strings.Split(normalized(markers), "|"), sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(re) })}
}

// quoted and unquoted match the parts of a value. A shell joins such parts if they touch. The mark ” that closes a quotation in
// alsbot's own texts is not part of the value.
const (
	quoted   = `(?:"(?:[^"\\\n]|\\.)*"|"[^"\n]*"|'[^'\n]*')`
	unquoted = `(?:[^\s,;&"'<>{}”]|”[^\s,;&"'<>{}.:)])`
)

// typedValue matches an argument of a command, also within JSON.
const typedValue = `(?:"(?:[^"\\\n]|\\.)*"|\\"[^"\n]*"|'[^'\n]*'|(?:\\"|["'][^\s,:}\]"']|[^\s"'])+)`

// typedValues matches all remaining arguments of a command. kato's history drops quotes, so one value may look like several.
const typedValues = `(?:\{[^\n]*|` + typedValue + `(?: ` + typedValue + `)*)`

// optionWords matches options between the words of a command.
const optionWords = `(?:\s{0,4}-\S{1,20}\s)*\s{0,4}`

// assigned matches the name of a secret up to its value.
const assigned = `(?:pass(?:word|wd|phrase)?|pwd|secret|token|(?:api|access|secret|licen[cs]e)[_-]?key)` +
	`\\{0,3}["']?\s{0,4}(?:=>|[=:])\s{0,4}`

const assignedMarkers = "pass=|password=|passwd=|passphrase=|pwd=|secret=|token=|key="

var patterns = []pattern{
	newPattern("xox|xapp-", `\bx(?:ox[a-z]|app|oxe\.xox[a-z])-[0-9A-Za-z-]{6,}`),
	// A list, or a value in an unknown notation, is masked to the end of its line. This pattern comes first, because such a value
	// may begin inside what the next pattern takes for one word.
	newPattern(assignedMarkers, `(?i)(`+assigned+`\\{0,3})(?:[\[{$|(!“\x60]|[a-z]["'])[^\n]*`),
	newPattern(assignedMarkers, `(?i)(`+assigned+`\\{0,3})(?:`+quoted+`(?:`+quoted+`|`+unquoted+`)*|(?:\\ |`+unquoted+`)+)`),
	newPattern("bearer", `(?i)\b(bearer\s{1,4})[A-Za-z0-9._~+/-]{8,}=*`),
	newPattern("authorization", `(?i)\b(authorization["']?\s{0,4}[:=]\s{0,4}["']?basic\s{1,4})[A-Za-z0-9+/_-]+=*`),
	newPattern("identified by|password '", `(?i)\b((?:identified by|password)\s{1,4})'(?:[^'\n]|'')*'`),
	newPattern("curl ", `(\bcurl\s[^\n]{0,400}?-u\s{0,4})`+typedValue),
	newPattern("@", `(://[^\s/:@]+:)[^\s/]+(@)`),
	// The next patterns match commands that people have typed, as they appear in logs and in kato's history.
	newPattern("--pas|--tok|--secret", `(?i)(--(?:pas[a-z]{0,7}|tok(?:en?)?|secret)\s{1,4})`+typedValues),
	newPattern("firstuser|upstream_proxy", `(\b(?:firstuser|upstream_proxy)\b[^\n]{0,400}?\s-p\s{0,4})`+typedValues),
	newPattern("license set", `(\blicense set\s{1,4}(?:--\s{1,4})?)`+typedValues),
	newPattern("config set|config push", `(?i)(\bconfig (?:set|push)\s`+optionWords+`[^\s-]\S*\s{1,4}`+optionWords+
		`\S*(?:pass|pwd|secret|token|key|license)\S*\s{1,4})`+typedValues),
	newPattern("akia", `\bAKIA[0-9A-Z]{16}\b`),
}
