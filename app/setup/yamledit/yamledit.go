// Package yamledit changes a YAML text in place. Comments, order and every other line stay as they are.
//
// The YAML library says where each value begins. After each edit, the library reads the new text, and the result must be the old data
// with exactly the intended change. An edit that fails this test, such as one inside an anchor, leaves the text alone and is listed in
// Refused.
//
// A new value is given as YAML. Its first line follows the colon or the dash, and its further lines are indented below that.
// So a value in block style begins with a line break, unless it is an element of a list.
package yamledit

import (
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"
)

// Path leads to a value. Its elements are the keys of maps and the indexes of lists.
type Path []any

// At returns the path that consists of the given keys and indexes.
func At(parts ...any) Path { return parts }

// To returns a new path that continues p with further keys and indexes.
func (p Path) To(parts ...any) Path { return slices.Concat(p, Path(parts)) }

// String returns the path as in clusters[0].hosts.
func (p Path) String() (text string) {
	for _, part := range p {
		if i, isIndex := part.(int); isIndex {
			text += fmt.Sprintf("[%d]", i)
		} else {
			text += fmt.Sprint(".", part)
		}
	}
	return strings.TrimPrefix(text, ".")
}

// Action says what an edit does.
type Action int

// These are the actions.
const (
	Set Action = iota
	Append
	Delete
)

// Edit is one change of a document.
type Edit struct {
	Action Action
	Path   Path
	Values []string
}

// Document is a YAML text whose top level is a map.
type Document struct {
	// Made contains the edits that changed the text, and Refused those that couldn't be made safely.
	Made, Refused []Edit

	layout *layout
	data   any
}

// Parse reads a YAML text in UTF-8. Its top level has to be a map.
func Parse(text string) (*Document, error) {
	data, err := dataOf(text)
	if err != nil {
		return nil, err
	}
	if _, isMap := data.(map[string]any); !isMap {
		return nil, errors.New("it has no keys")
	}

	l, err := layoutOf(text)
	if err != nil {
		return nil, err
	}
	return &Document{layout: l, data: data}, nil
}

// String returns the text with all edits so far.
func (d *Document) String() string { return d.layout.text }

// Get returns the value at a path, also through aliases and merged maps. That is nil, a string, a []any or a map[string]any.
func (d *Document) Get(path Path) any {
	value := d.data
	for _, part := range path {
		value = child(value, part)
	}
	return value
}

// Text returns the single value at a path, or "".
func (d *Document) Text(path Path) string {
	text, _ := d.Get(path).(string)
	return text
}

// List returns the elements at a path. A single value counts as a list of one.
func (d *Document) List(path Path) []any { return asList(d.Get(path)) }

// Set gives a path a value, which is written as YAML. It adds the maps that are missing on that path.
func (d *Document) Set(path Path, value string) {
	edit := Edit{Action: Set, Path: path, Values: []string{value}}
	data, err := dataOf(value)
	if err != nil {
		d.Refused = append(d.Refused, edit)
		return
	}

	d.commit(edit, withValue(d.data, path, data), func() string { return d.layout.set(path, value) })
}

// Append adds elements, which are written as YAML, to a list. A missing value counts as an empty list, and a single value as a list of one.
func (d *Document) Append(path Path, elements ...string) {
	if len(elements) == 0 {
		return
	}

	edit := Edit{Action: Append, Path: path, Values: elements}
	added, err := dataOf(blockList(elements))
	if err != nil {
		d.Refused = append(d.Refused, edit)
		return
	}

	list := slices.Concat(d.List(path), asList(added))
	d.commit(edit, withValue(d.data, path, list), func() string { return d.layout.append(path, elements) })
}

// Delete removes a key or an element, if there is one.
func (d *Document) Delete(path Path) {
	d.commit(Edit{Action: Delete, Path: path}, withoutValue(d.data, path), func() string { return d.layout.delete(path) })
}

// Replace changes each single value that equals old to text, wherever it is. It makes all of these edits, or none.
func (d *Document) Replace(old, text string) {
	paths := pathsOf(d.data, old, nil)
	expected := d.data
	for _, path := range paths {
		expected = withValue(expected, path, text)
	}

	if reflect.DeepEqual(expected, d.data) {
		return
	}

	var edits []Edit
	for _, path := range paths {
		edits = append(edits, Edit{Action: Set, Path: path, Values: []string{Scalar(text)}})
	}

	if d.adopt(d.layout.replaceAll(old, Scalar(text)), expected) {
		d.Made = append(d.Made, edits...)
	} else {
		d.Refused = append(d.Refused, edits...)
	}
}

// Reword replaces the matches of a pattern by a text, if that changes only comments. It isn't listed in Made or Refused.
func (d *Document) Reword(pattern *regexp.Regexp, text string) {
	if pattern.MatchString(d.layout.text) {
		d.adopt(pattern.ReplaceAllLiteralString(d.layout.text, text), d.data)
	}
}

// commit makes an edit, and lists it in Made or Refused. expected is the data after the edit, and newText makes the text for it.
// An edit that doesn't change the data is dropped.
func (d *Document) commit(edit Edit, expected any, newText func() string) {
	if reflect.DeepEqual(expected, d.data) {
		return
	}

	if d.adopt(newText(), expected) {
		d.Made = append(d.Made, edit)
	} else {
		d.Refused = append(d.Refused, edit)
	}
}

// adopt makes text the document's text if it parses to the expected data, and reports whether it did.
func (d *Document) adopt(text string, expected any) bool {
	next, err := Parse(text)
	if err != nil || !reflect.DeepEqual(next.data, expected) {
		return false
	}

	d.layout = next.layout
	d.data = next.data
	return true
}
