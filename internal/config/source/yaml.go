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

// Merged appends to visited a YAML map and, recursively, the maps that its << keys merge in, each once. The result also contains any
// lists that hold such maps. A key in an earlier map wins. The first caller passes nil for visited.
func Merged(n *yaml.Node, visited []*yaml.Node) []*yaml.Node {
	for n.Kind == yaml.AliasNode {
		n = n.Alias
	}

	if slices.Contains(visited, n) {
		return visited
	}

	visited = append(visited, n)
	for i, child := range n.Content {
		isMergedValue := i%2 == 1 && n.Content[i-1].Tag == "!!merge" // In a map, keys and values alternate.
		if n.Kind == yaml.SequenceNode || isMergedValue {
			visited = Merged(child, visited)
		}
	}

	return visited
}

// commonMistakes are what people often write on a line that the YAML parser refuses. The first pattern that matches the line says how to
// fix it. The last pattern matches every line.
var commonMistakes = []struct {
	pattern string
	fix     string // In fix, %s stands for the submatch of the pattern.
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

// Syntax returns the line number of a YAML syntax error, and its fix. raw is the file's content, and err is the parser's error.
// The parser names only the line where a block begins, or no line. So Syntax searches for the shortest beginning of the file that
// gives the same error as the whole file.
func Syntax(raw []byte, err error) (number int, fix string) {
	lines := bytes.SplitAfter(raw, []byte("\n"))
	failsUpTo := func(last int) bool {
		partErr := yaml.Unmarshal(bytes.Join(lines[:last+1], nil), &yaml.Node{})
		return partErr != nil && partErr.Error() == err.Error()
	}
	index := sort.Search(len(lines)-1, failsUpTo)
	number = index + 1

	line := strings.TrimRight(string(lines[index]), "\r\n")
	if utf8.ValidString(line) {
		for _, mistake := range commonMistakes {
			if match := regexp.MustCompile(mistake.pattern).FindStringSubmatch(line); match != nil {
				return number, strings.ReplaceAll(mistake.fix, "%s", match[len(match)-1])
			}
		}
	}

	return number, "isn't UTF-8: save the file with that encoding"
}
