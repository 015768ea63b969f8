package yamledit

import (
	"bytes"
	"regexp"
	"sort"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"
)

// This file finds where the values and the comments of a text are. Each position is an offset in bytes.

// span is the part text[from:to] of a text.
type span struct{ from, to int }

// layout is a text with the positions of its nodes and comments. lineBreak is what new lines end with.
type layout struct {
	text, lineBreak string
	root            *yaml.Node
	lineStarts      []int // lineStarts contains the offset at which each line begins.
	scalars         map[*yaml.Node]span
	comments        []span
	// syntax is the text with blanks for comments, and with an x for each byte of a single value. So all its colons,
	// dashes and brackets are
	// YAML's own.
	syntax []byte
}

var (
	lineBreak  = regexp.MustCompile(`\r\n|[\r\n\x{85}\x{2028}\x{2029}]`)
	comment    = regexp.MustCompile(`(?:^|\s)(#[^\r\n]*)`)
	properties = regexp.MustCompile(`^(?:[&!]\S*\s*)*`) // An anchor and a tag stand before their value.
)

// layoutOf parses a YAML text that isn't empty, and finds the byte offsets of its lines, scalars and comments, for edits in place.
// It also makes l.syntax, a copy of the text with an x for each byte of a scalar, and with blanks for comments.
func layoutOf(text string) (*layout, error) {
	var doc yaml.Node
	if err := yaml.Unmarshal([]byte(text), &doc); err != nil {
		return nil, err
	}

	l := &layout{text: text, lineBreak: "\n", root: doc.Content[0], lineStarts: []int{0}, scalars: map[*yaml.Node]span{},
		syntax: []byte(text)}
	if first := lineBreak.FindString(text); strings.HasPrefix(first, "\r") {
		l.lineBreak = first
	}

	for _, match := range lineBreak.FindAllStringIndex(text, -1) {
		l.lineStarts = append(l.lineStarts, match[1])
	}

	eachNode(l.root, func(n *yaml.Node) {
		if n.Kind != yaml.ScalarNode {
			return
		}
		s := l.findScalar(n)
		l.scalars[n] = s
		if isBlockScalar(n) { // The line of the | or the > may have a comment.
			s.from = l.lineEnd(s.from)
		}
		l.fill(s, 'x')
	})

	// Now that the single values are hidden, each # after a blank begins a comment.
	for _, match := range comment.FindAllSubmatchIndex(l.syntax, -1) {
		s := span{match[2], match[3]}
		l.comments = append(l.comments, s)
		l.fill(s, ' ')
	}

	return l, nil
}

// fill overwrites a span of l.syntax with one character.
func (l *layout) fill(s span, char byte) {
	for i := s.from; i < s.to; i++ {
		l.syntax[i] = char
	}
}

// isBlockScalar reports whether a single value is written after a | or a >.
func isBlockScalar(n *yaml.Node) bool { return n.Style&(yaml.LiteralStyle|yaml.FoldedStyle) != 0 }

// findScalar returns where a scalar is in the text, without its anchor and its tag. The YAML library only says where a value begins.
// So this searches for the shortest piece of the text that the library reads as the node's value. If there is none, the span is empty.
func (l *layout) findScalar(n *yaml.Node) span {
	from := l.start(n)
	anchorAndTag := properties.FindString(l.text[from:])
	isPlain := n.Style&^yaml.TaggedStyle == 0 // A plain value has neither quotation marks nor | or >.
	if isPlain && n.Value == "" {
		from += len(strings.TrimSpace(anchorAndTag))
		return span{from, from}
	}

	from += len(anchorAndTag)
	value := strings.TrimRight(n.Value, "\n")
	if isPlain && strings.HasPrefix(l.text[from:], value) {
		return span{from, from + len(value)}
	}

	terminators := " \t\r\n,]}" // The value can only end before one of these characters, or at the end of the text.
	if isBlockScalar(n) {
		terminators = "\r\n"
	} else if !isPlain {
		terminators += ":"
	}

	// Escapes and indentation make the written form longer than the value. The search gives up beyond this length.
	maxLength := 2*len(value) + strings.Count(value, "\n")*n.Column + maxExcess
	for to := from + len(value); to <= len(l.text); to++ {
		if to < len(l.text) && strings.IndexByte(terminators, l.text[to]) < 0 {
			continue
		}
		if to > from && readsAs(l.text[from:to], value) {
			return span{from, to}
		}
		if to-from > maxLength {
			break
		}
	}

	return span{from, from}
}

// readsAs reports whether the library reads a piece of YAML as the given string, apart from final line breaks.
func readsAs(piece, value string) bool {
	var read string
	if err := yaml.Unmarshal([]byte(piece), &read); err != nil {
		return false
	}
	return strings.TrimRight(read, "\n") == value
}

// maxExcess is a margin for how much longer than its value a piece of text may be, because of escapes and indentation.
const maxExcess = 2000

// start returns the offset at which a node begins, with its anchor and its tag. The library counts lines and characters from 1.
func (l *layout) start(n *yaml.Node) int {
	if n.Line > len(l.lineStarts) {
		return len(l.text)
	}

	at := l.lineStarts[n.Line-1]
	for range n.Column - 1 {
		_, size := utf8.DecodeRuneInString(l.text[at:])
		at += size
	}
	return at
}

// opening returns the offset of a node after its anchor and its tag.
func (l *layout) opening(n *yaml.Node) int {
	return l.start(n) + len(properties.Find(l.syntax[l.start(n):]))
}

// isFlow reports whether a map or a list is written in braces or brackets.
func isFlow(n *yaml.Node) bool { return n.Style&yaml.FlowStyle != 0 }

// end returns the offset just after a node, with its closing bracket if it has one.
func (l *layout) end(n *yaml.Node) int {
	if n.Kind == yaml.ScalarNode {
		return l.scalars[n].to
	}
	if n.Kind == yaml.AliasNode {
		return l.start(n) + len("*"+n.Value)
	}

	at := l.opening(n)
	hasBrackets := at < len(l.syntax) && (l.syntax[at] == '[' || l.syntax[at] == '{') // In [a: b], the map has none.
	if len(n.Content) > 0 {
		at = l.end(n.Content[len(n.Content)-1])
	}
	if isFlow(n) && hasBrackets {
		at += bytes.IndexAny(l.syntax[at:], "]}") + 1
	}

	return at
}

// lineStart returns the offset at which the line with the offset at begins.
func (l *layout) lineStart(at int) int {
	nextLine := sort.SearchInts(l.lineStarts, at+1)
	return l.lineStarts[nextLine-1]
}

// lineEnd returns the offset of the next line break from at on, or the length of the text.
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

// width returns how many nodes each entry of the parent has: a key and a value in a map, and one element in a list.
func (e entry) width() int {
	if e.parent.Kind == yaml.MappingNode {
		return 2
	}
	return 1
}

// lastOf returns the last entry of a map or a list that isn't empty.
func lastOf(parent *yaml.Node) entry { return entry{parent, len(parent.Content) - 1} }

// entryStart returns the offset of an entry's key or dash. In brackets, an element has no dash, so that is the offset of its value.
func (l *layout) entryStart(e entry) int {
	switch {
	case e.parent.Kind == yaml.MappingNode:
		return l.start(e.parent.Content[e.i-1])
	case isFlow(e.parent):
		return l.start(e.value())
	}
	return max(0, bytes.LastIndexByte(l.syntax[:l.start(e.value())], '-'))
}

// find follows a path, such as clusters[0].hosts, as far as the YAML text has it. It returns the map entry or the list element for each
// part of the path, so the result is shorter than the path if something is missing. It follows no alias.
func (l *layout) find(path Path) (entries []entry) {
	n := l.root
	for _, part := range path {
		index := -1
		for i := range n.Content {
			isElement := n.Kind == yaml.SequenceNode && part == i
			isValueOfKey := n.Kind == yaml.MappingNode && i%2 == 1 && part == n.Content[i-1].Value // A map's content is key, value, key, …
			if isElement || isValueOfKey {
				index = i
			}
		}

		if index < 0 {
			break
		}

		entries = append(entries, entry{n, index})
		n = n.Content[index]
	}

	return entries
}
