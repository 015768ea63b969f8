package yamledit

import (
	"bytes"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// This file makes the new text of each edit. A function that can't make its edit returns the old text.

// splice returns the document's text with the bytes of s replaced by the first line of text. The further lines of text follow the line in
// which s ends, so that a comment there keeps its place. The comments inside s move above the line in which s begins.
func (l *layout) splice(s span, text string) string {
	head, tail := text, ""
	if i := strings.IndexByte(text, '\n'); i >= 0 {
		head, tail = text[:i], strings.ReplaceAll(text[i:], "\n", l.lineBreak)
	}

	start, end := l.lineStart(s.from), l.lineEnd(s.to)
	changedLine := l.text[start:s.from] + head + l.text[s.to:end]
	return l.text[:start] + l.commentsIn(s) + changedLine + tail + l.text[end:]
}

// commentsIn returns the comments inside a span as whole lines, indented like the line in which the span begins.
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

// set returns the YAML text with a value at a path, such as store.snapshots.to. It adds the maps that are missing on that path.
// If it can't make the edit, as for a list element that doesn't exist, it returns the old text.
func (l *layout) set(path Path, value string) string {
	entries := l.find(path)
	n := l.root // n becomes the deepest node of the path that is written.
	if len(entries) > 0 {
		n = entries[len(entries)-1].value()
	}

	// If the whole path exists, its value is replaced. So is a scalar or an empty collection that stands where the missing maps belong.
	missing := path[len(entries):]
	hasNoEntries := n.Kind != yaml.AliasNode && len(n.Content) == 0
	isReplaceable := len(entries) > 0 && hasNoEntries
	if len(missing) == 0 || isReplaceable {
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

// setValue returns the YAML text with a new value for an existing key of a map, or for an element of a list.
// If it finds no colon after the key, it returns the old text.
func (l *layout) setValue(e entry, value string) string {
	old := span{l.start(e.value()), l.end(e.value())}
	if isFlow(e.parent) {
		value = inFlow(value)
	}

	column := l.column(l.entryStart(e))
	if e.parent.Kind == yaml.SequenceNode {
		return l.splice(old, indented(value, column+len("- ")))
	}

	// In l.syntax, comments and scalars are masked, so only YAML's own colon is found.
	keyEnd := l.end(e.parent.Content[e.i-1])
	colon := bytes.IndexByte(l.syntax[keyEnd:max(keyEnd, old.from)], ':')
	if colon < 0 {
		return l.text
	}

	isOldOnKeyLine := old.from < old.to && l.lineStart(old.from) == l.lineStart(keyEnd)
	isNewOneLine := afterColon(value) == " "+value
	if isOldOnKeyLine && isNewOneLine {
		return l.splice(old, value) // The blanks after the colon stay, because they may align several values.
	}

	return l.splice(span{keyEnd + colon + 1, old.to}, indented(afterColon(value), column))
}

// addInFlow returns the text with entries added at the end of a map or a list that is written in braces or brackets.
func (l *layout) addInFlow(n *yaml.Node, entries string) string {
	if len(n.Content) == 0 {
		afterBracket := l.opening(n) + 1
		return l.splice(span{afterBracket, afterBracket}, entries)
	}

	end := l.end(lastOf(n).value())
	if l.syntax[end-1] == ':' { // The last key has no value.
		return l.splice(span{end, end}, " , "+entries)
	}
	return l.splice(span{end, end}, ", "+entries)
}

// addInBlock returns the text with lines added after the last entry of a map or a list, in the column of that entry.
func (l *layout) addInBlock(n *yaml.Node, lines string) string {
	end := l.end(n)
	column := l.column(l.entryStart(lastOf(n)))
	return l.splice(span{end, end}, indented(lines, column))
}

// append returns the YAML text with elements added to the list at a path. It creates a missing list, and a single value there becomes the
// first element. If the path leads to an alias or a map, it can't make the edit, and returns the old text.
func (l *layout) append(path Path, elements []string) string {
	entries := l.find(path)
	if len(entries) < len(path) {
		return l.set(path, newList(elements))
	}

	n := entries[len(entries)-1].value()
	isSingleValue := n.Kind == yaml.ScalarNode && n.Tag != "!!null" && n.Value != ""
	switch {
	case isSingleValue:
		elements = append(Scalars(n.Value), elements...)
		return l.set(path, "["+strings.Join(elements, ", ")+"]")
	case n.Kind == yaml.AliasNode, n.Kind == yaml.MappingNode:
		return l.text
	case len(n.Content) == 0:
		return l.set(path, newList(elements))
	case isFlow(n):
		list := inFlow(blockList(elements))
		withoutBrackets := strings.TrimSuffix(strings.TrimPrefix(list, "["), "]")
		return l.addInFlow(n, withoutBrackets)
	default:
		return l.addInBlock(n, blockList(elements))
	}
}

// delete returns the text without the key or the element at a path. The comments inside the entry stay, on lines of their own.
func (l *layout) delete(path Path) string {
	entries := l.find(path)
	if len(entries) < len(path) {
		return l.text
	}

	e := entries[len(entries)-1]
	// In block style, a map or a list without entries would read as null, so it is written as {} or [].
	if isOnlyEntry := len(e.parent.Content) == e.width(); isOnlyEntry {
		parentPath := path[:len(path)-1]
		switch {
		case e.parent.Kind == yaml.SequenceNode:
			return l.set(parentPath, "[]")
		case len(parentPath) > 0:
			return l.set(parentPath, "{}")
		}
		return l.text // The document needs at least one key.
	}

	s := span{l.entryStart(e), l.end(e.value())}
	beginsItsLine := strings.TrimSpace(l.text[l.lineStart(s.from):s.from]) == ""
	if beginsItsLine && !isFlow(e.parent) {
		return l.deleteLines(s)
	}

	// The entry shares its line, so the separator before or after it has to go too.
	if e == lastOf(e.parent) {
		s.from = l.end(e.parent.Content[e.i-e.width()])
	} else {
		s.to = l.entryStart(entry{e.parent, e.i + e.width()})
	}
	return l.splice(s, "")
}

// deleteLines returns the text without the lines that a span touches, but with their comments.
func (l *layout) deleteLines(s span) string {
	s.to = l.lineEnd(s.to)
	lineEnding := lineBreak.FindString(l.text[s.to:min(s.to+len("\r\n"), len(l.text))])
	return l.text[:l.lineStart(s.from)] + l.commentsIn(s) + l.text[s.to+len(lineEnding):]
}

// replaceAll returns the text with each single value that equals old replaced by value. Keys stay as they are.
func (l *layout) replaceAll(old, value string) string {
	var matches []span
	eachNode(l.root, func(n *yaml.Node) {
		for i, below := range n.Content {
			isKey := n.Kind == yaml.MappingNode && i%2 == 0
			if !isKey && below.Kind == yaml.ScalarNode && below.Value == old {
				matches = append(matches, l.scalars[below])
			}
		}
	})

	// Going from the end keeps the offsets of the other matches valid.
	slices.SortFunc(matches, func(a, b span) int { return b.from - a.from })
	text := l.text
	for _, s := range matches {
		text = text[:s.from] + value + text[s.to:]
	}

	return text
}
