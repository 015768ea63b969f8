package yamledit

import (
	"bytes"
	"regexp"
	"sort"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"
)

// This file finds the places of values and comments in a text. A place is an offset in bytes.

type span struct{ from, to int }

type layout struct {
	text, lineBreak string
	root            *yaml.Node
	lines           []int // lines has the place at which each line begins.
	scalars         map[*yaml.Node]span
	comments        []span
	// signs is the text without comments, and with an x for each byte of a single value. Its colons, dashes and brackets are YAML's own.
	signs []byte
}

var (
	lineBreak  = regexp.MustCompile(`\r\n|[\r\n\x{85}\x{2028}\x{2029}]`)
	comment    = regexp.MustCompile(`(?:^|\s)(#[^\r\n]*)`)
	properties = regexp.MustCompile(`^(?:[&!]\S*\s*)*`) // An anchor and a tag stand before their value.
)

func layoutOf(text string) (*layout, error) {
	var doc yaml.Node
	if err := yaml.Unmarshal([]byte(text), &doc); err != nil {
		return nil, err
	}

	l := &layout{text: text, lineBreak: "\n", root: doc.Content[0], lines: []int{0}, scalars: map[*yaml.Node]span{}, signs: []byte(text)}
	if first := lineBreak.FindString(text); strings.HasPrefix(first, "\r") {
		l.lineBreak = first
	}

	for _, found := range lineBreak.FindAllStringIndex(text, -1) {
		l.lines = append(l.lines, found[1])
	}

	eachNode(l.root, func(n *yaml.Node) {
		if n.Kind != yaml.ScalarNode {
			return
		}
		s := l.findScalar(n)
		l.scalars[n] = s
		if n.Style&(yaml.LiteralStyle|yaml.FoldedStyle) != 0 { // The line of the | or the > may have a comment.
			s.from = l.lineEnd(s.from)
		}
		l.fill(s, 'x')
	})

	for _, found := range comment.FindAllSubmatchIndex(l.signs, -1) {
		l.comments = append(l.comments, span{found[2], found[3]})
		l.fill(span{found[2], found[3]}, ' ')
	}

	return l, nil
}

func (l *layout) fill(s span, sign byte) {
	for i := s.from; i < s.to; i++ {
		l.signs[i] = sign
	}
}

// findScalar finds the shortest piece of the text that the library reads as a node's value.
func (l *layout) findScalar(n *yaml.Node) span {
	from := l.start(n)
	before := properties.FindString(l.text[from:])
	if n.Value == "" && n.Style&^yaml.TaggedStyle == 0 {
		from += len(strings.TrimSpace(before))
		return span{from, from}
	}

	from += len(before)
	value := strings.TrimRight(n.Value, "\n")
	ends := " \t\r\n,]}"
	switch {
	case n.Style&(yaml.LiteralStyle|yaml.FoldedStyle) != 0:
		ends = "\r\n"
	case n.Style&^yaml.TaggedStyle != 0:
		ends += ":"
	case strings.HasPrefix(l.text[from:], value):
		return span{from, from + len(value)}
	}

	for to := from + len(value); to <= len(l.text); to++ {
		if to < len(l.text) && strings.IndexByte(ends, l.text[to]) < 0 {
			continue
		}
		var read string
		if yaml.Unmarshal([]byte(l.text[from:to]), &read) == nil && strings.TrimRight(read, "\n") == value && to > from {
			return span{from, to}
		}
		if to-from > 2*len(value)+strings.Count(value, "\n")*n.Column+maxExcess {
			break
		}
	}

	return span{from, from}
}

// maxExcess is how much longer than its value a text may be, for its escapes and its indentation.
const maxExcess = 2000

func (l *layout) start(n *yaml.Node) int {
	if n.Line > len(l.lines) {
		return len(l.text)
	}
	at := l.lines[n.Line-1]
	for range n.Column - 1 {
		_, size := utf8.DecodeRuneInString(l.text[at:])
		at += size
	}
	return at
}

// opening returns the place of a node after its anchor and its tag.
func (l *layout) opening(n *yaml.Node) int {
	return l.start(n) + len(properties.Find(l.signs[l.start(n):]))
}

func isFlow(n *yaml.Node) bool { return n.Style&yaml.FlowStyle != 0 }

func (l *layout) end(n *yaml.Node) int {
	if n.Kind == yaml.ScalarNode {
		return l.scalars[n].to
	}
	if n.Kind == yaml.AliasNode {
		return l.start(n) + len("*"+n.Value)
	}

	at := l.opening(n)
	hasBrackets := l.signs[at] == '[' || l.signs[at] == '{' // In [a: b], the map has none.
	if len(n.Content) > 0 {
		at = l.end(n.Content[len(n.Content)-1])
	}
	if isFlow(n) && hasBrackets {
		at += bytes.IndexAny(l.signs[at:], "]}") + 1
	}

	return at
}

func (l *layout) lineStart(at int) int { return l.lines[sort.SearchInts(l.lines, at+1)-1] }

func (l *layout) lineEnd(at int) int {
	if length := strings.IndexAny(l.text[at:], "\r\n"); length >= 0 {
		return at + length
	}
	return len(l.text)
}

func (l *layout) column(at int) int { return at - l.lineStart(at) }

// entry is a key with its value, or an element of a list. i is the index of the value in the content of its parent.
type entry struct {
	parent *yaml.Node
	i      int
}

func (e entry) value() *yaml.Node { return e.parent.Content[e.i] }

// width returns how many nodes each entry of the parent has.
func (e entry) width() int {
	if e.parent.Kind == yaml.MappingNode {
		return 2
	}
	return 1
}

func lastOf(parent *yaml.Node) entry { return entry{parent, len(parent.Content) - 1} }

// entryStart returns the place of an entry's key or dash.
func (l *layout) entryStart(e entry) int {
	switch {
	case e.parent.Kind == yaml.MappingNode:
		return l.start(e.parent.Content[e.i-1])
	case isFlow(e.parent):
		return l.start(e.value())
	}
	return max(0, bytes.LastIndexByte(l.signs[:l.start(e.value())], '-'))
}

// find follows a path as far as it is written, and returns the entry at each step. It follows no alias.
func (l *layout) find(path Path) (entries []entry) {
	n := l.root
	for _, part := range path {
		found := -1
		for i := range n.Content {
			isElement := n.Kind == yaml.SequenceNode && part == i
			if isElement || n.Kind == yaml.MappingNode && i%2 == 1 && part == n.Content[i-1].Value {
				found = i
			}
		}

		if found < 0 {
			break
		}

		entries = append(entries, entry{n, found})
		n = n.Content[found]
	}

	return entries
}
