package source

import (
	"bytes"
	"regexp"
	"slices"
	"sort"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"
)

// Merged returns a map and the maps that its << keys merge in, each once. A key in an earlier map wins.
func Merged(n *yaml.Node, all []*yaml.Node) []*yaml.Node {
	for n.Kind == yaml.AliasNode {
		n = n.Alias
	}

	if slices.Contains(all, n) {
		return all
	}

	all = append(all, n)
	for i, below := range n.Content {
		if n.Kind == yaml.SequenceNode || i%2 == 1 && n.Content[i-1].Tag == "!!merge" {
			all = Merged(below, all)
		}
	}

	return all
}

// slips are what people write by mistake where the parser gives up on a line. The
// first that matches says what to write.
var slips = []struct {
	form string
	text string // In text, %s is the submatch of the pattern.
}{
	{"^\\s*(```)", "%s belongs to Markdown: remove this line"},
	{`^ *(\t)`, "begins with a tab: indent it with blanks"},
	{`([\x00-\x08\x0b\x0c\x0e-\x1f\x7f])`, "has a control character: remove it"},
	{`([“”„‟«»‘’‚])`, `has the quotation mark %s: write " instead`},
	{`(?:^[^"']*[\s,[{])([\w@.-]+\[\w+[:-][\w:]+\][\w.:-]*|(?:\w+@)?\[[0-9A-Fa-f:]+::?[0-9A-Fa-f]*\]:\d+)`,
		`put the host in quotation marks, because brackets have a meaning of their own in YAML: "%s"`},
	{"(?:^|[:,[{-])\\s*([*%@`]|&\\B)", "put the value in quotation marks, because %s has a meaning of its own in YAML"},
	{`"[^"]*(\\)`, "write the value in ' instead of \": there, %s stands for itself"},
	{`^[\s-]*[\w.]+(:)[^\s:]+$`, "write a blank after %s"},
	{`^[^"'#]*:\s+[^"'#,{\s][^"'#,]*(:)\s`, "put the value in quotation marks, because it has a %s and a blank in it"},
	{``, "doesn't fit the lines above it: check its indentation, quotation marks and brackets, and theirs"},
}

// Syntax returns the line of a syntax error, and its fix. The parser names only the line where a block begins, or no line. So Syntax
// looks for the shortest part of the file that gives the same error as the whole file.
func Syntax(raw []byte, err error) (number int, fix string) {
	lines := bytes.SplitAfter(raw, []byte("\n"))
	n := sort.Search(len(lines)-1, func(n int) bool {
		before := yaml.Unmarshal(bytes.Join(lines[:n+1], nil), &yaml.Node{})
		return before != nil && before.Error() == err.Error()
	})

	line := strings.TrimRight(string(lines[n]), "\r\n")
	text := "isn't UTF-8: save the file with that encoding"
	for i := 0; utf8.ValidString(line) && i < len(slips); i++ {
		if m := regexp.MustCompile(slips[i].form).FindStringSubmatch(line); m != nil {
			text = strings.ReplaceAll(slips[i].text, "%s", m[len(m)-1])
			break
		}
	}

	return n + 1, text
}
