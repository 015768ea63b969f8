package yamledit

import (
	"bytes"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// This file makes the new text of each edit. A function that sees no way returns the old text.

// splice replaces a span by the first line of a text. The further lines follow the line in which the span ends, so that a comment there
// keeps its place. The comments inside the span move above it.
func (l *layout) splice(s span, text string) string {
	head, tail := text, ""
	if i := strings.IndexByte(text, '\n'); i >= 0 {
		head, tail = text[:i], strings.ReplaceAll(text[i:], "\n", l.lineBreak)
	}
	line := l.lineStart(s.from)
	end := l.lineEnd(s.to)
	return l.text[:line] + l.commentsIn(s) + l.text[line:s.from] + head + l.text[s.to:end] + tail + l.text[end:]
}

// commentsIn returns the comments of a span as whole lines.
func (l *layout) commentsIn(s span) (lines string) {
	line := l.text[l.lineStart(s.from):]
	margin := line[:len(line)-len(strings.TrimLeft(line, " "))]
	for _, c := range l.comments {
		if s.from <= c.from && c.from < s.to {
			lines += margin + l.text[c.from:c.to] + l.lineBreak
		}
	}
	return lines
}

func (l *layout) set(path Path, value string) string {
	entries := l.find(path)
	n := l.root
	if len(entries) > 0 {
		n = entries[len(entries)-1].value()
	}

	missing := path[len(entries):]
	if len(missing) == 0 || len(entries) > 0 && n.Kind != yaml.AliasNode && len(n.Content) == 0 {
		return l.setValue(entries[len(entries)-1], nested(missing, value))
	}

	key, isKey := missing[0].(string)
	if !isKey || n.Kind != yaml.MappingNode {
		return l.text
	}

	value = nested(missing[1:], value)
	if isFlow(n) {
		return l.addInFlow(n, Scalar(key)+": "+inFlow(value))
	}
	return l.addInBlock(n, "\n"+Scalar(key)+":"+afterColon(value))
}

func (l *layout) setValue(e entry, value string) string {
	old := span{l.start(e.value()), l.end(e.value())}
	if isFlow(e.parent) {
		value = inFlow(value)
	}

	column := l.column(l.entryStart(e))
	if e.parent.Kind == yaml.SequenceNode {
		return l.splice(old, indented(value, column+2))
	}

	keyEnd := l.end(e.parent.Content[e.i-1])
	colon := bytes.IndexByte(l.signs[keyEnd:max(keyEnd, old.from)], ':')
	if colon < 0 {
		return l.text
	}
	if old.from < old.to && l.lineStart(old.from) == l.lineStart(keyEnd) && afterColon(value) == " "+value {
		return l.splice(old, value) // The blanks after the colon may align several values.
	}

	return l.splice(span{keyEnd + colon + 1, old.to}, indented(afterColon(value), column))
}

func (l *layout) addInFlow(n *yaml.Node, entries string) string {
	if len(n.Content) == 0 {
		return l.splice(span{l.opening(n) + 1, l.opening(n) + 1}, entries)
	}
	end := l.end(lastOf(n).value())
	if l.signs[end-1] == ':' { // The last key has no value.
		return l.splice(span{end, end}, " , "+entries)
	}
	return l.splice(span{end, end}, ", "+entries)
}

// addInBlock adds lines after the last entry of a map or a list, in the column of that entry.
func (l *layout) addInBlock(n *yaml.Node, lines string) string {
	end := l.end(n)
	return l.splice(span{end, end}, indented(lines, l.column(l.entryStart(lastOf(n)))))
}

func (l *layout) append(path Path, elements []string) string {
	entries := l.find(path)
	if len(entries) < len(path) {
		return l.set(path, newList(elements))
	}

	switch n := entries[len(entries)-1].value(); {
	case n.Kind == yaml.ScalarNode && n.Tag != "!!null" && n.Value != "":
		return l.set(path, "["+strings.Join(append(Scalars(n.Value), elements...), ", ")+"]")
	case n.Kind == yaml.AliasNode, n.Kind == yaml.MappingNode:
		return l.text
	case len(n.Content) == 0:
		return l.set(path, newList(elements))
	case isFlow(n):
		return l.addInFlow(n, strings.TrimSuffix(strings.TrimPrefix(inFlow(blockList(elements)), "["), "]"))
	default:
		return l.addInBlock(n, blockList(elements))
	}
}

func (l *layout) delete(path Path) string {
	entries := l.find(path)
	if len(entries) < len(path) {
		return l.text
	}

	e := entries[len(entries)-1]
	s := span{l.entryStart(e), l.end(e.value())}
	isLast := e == lastOf(e.parent)
	switch isOnly := len(e.parent.Content) == e.width(); {
	case isOnly && e.parent.Kind == yaml.SequenceNode:
		return l.set(path[:len(path)-1], "[]")
	case isOnly && len(path) > 1:
		return l.set(path[:len(path)-1], "{}")
	case isOnly:
		return l.text
	case !isFlow(e.parent) && strings.TrimSpace(l.text[l.lineStart(s.from):s.from]) == "":
		s.to = l.lineEnd(s.to)
		next := s.to + len(lineBreak.FindString(l.text[s.to:min(s.to+2, len(l.text))]))
		return l.text[:l.lineStart(s.from)] + l.commentsIn(s) + l.text[next:]
	case isLast:
		s.from = l.end(e.parent.Content[e.i-e.width()])
	default:
		s.to = l.entryStart(entry{e.parent, e.i + e.width()})
	}

	return l.splice(s, "")
}

func (l *layout) replaceAll(old, value string) string {
	var found []span
	eachNode(l.root, func(n *yaml.Node) {
		for i, below := range n.Content {
			if below.Kind == yaml.ScalarNode && below.Value == old && (n.Kind != yaml.MappingNode || i%2 == 1) {
				found = append(found, l.scalars[below])
			}
		}
	})

	slices.SortFunc(found, func(a, b span) int { return b.from - a.from })
	text := l.text
	for _, s := range found {
		text = text[:s.from] + value + text[s.to:]
	}

	return text
}
