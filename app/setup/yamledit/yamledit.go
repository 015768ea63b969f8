// Package yamledit changes a YAML text in place. Comments, order and every other line stay as they are.
//
// The YAML library says where each value begins. After each edit, the library reads the new text, and the result must be the old data
// with exactly the wanted change. An edit that fails this test, as one inside an anchor does, leaves the text alone and is listed in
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

// At returns a path.
func At(parts ...any) Path { return parts }

// To returns a longer path.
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
	// Made has the edits that have changed the text, and Refused those that couldn't be made safely.
	Made, Refused []Edit

	layout *layout
	data   any
}

// Parse reads a text in UTF-8.
func Parse(text string) (*Document, error) {
	data, err := dataOf(text)
	if _, isMap := data.(map[string]any); err == nil && !isMap {
		err = errors.New("it has no keys")
	}
	if err != nil {
		return nil, err
	}
	l, err := layoutOf(text)
	return &Document{layout: l, data: data}, err
}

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

// Set gives a path a value, and adds the maps on the way that are missing.
func (d *Document) Set(path Path, value string) {
	data, err := dataOf(value)
	d.commit(Edit{Set, path, []string{value}}, with(d.data, path, data), err, func() string { return d.layout.set(path, value) })
}

// Append adds elements to a list. A missing value counts as an empty list, and a single value as a list of one.
func (d *Document) Append(path Path, elements ...string) {
	if len(elements) == 0 {
		return
	}
	added, err := dataOf(blockList(elements))
	list := slices.Concat(d.List(path), asList(added))
	d.commit(Edit{Append, path, elements}, with(d.data, path, list), err, func() string { return d.layout.append(path, elements) })
}

// Delete removes a key or an element, if there is one.
func (d *Document) Delete(path Path) {
	d.commit(Edit{Delete, path, nil}, without(d.data, path), nil, func() string { return d.layout.delete(path) })
}

// Replace changes each single value that equals a text, wherever it is.
func (d *Document) Replace(old, text string) {
	paths := pathsOf(d.data, old, nil)
	want := d.data
	for _, path := range paths {
		want = with(want, path, text)
	}

	if reflect.DeepEqual(want, d.data) {
		return
	}

	list := &d.Refused
	if d.adopt(d.layout.replaceAll(old, Scalar(text)), want) {
		list = &d.Made
	}

	for _, path := range paths {
		*list = append(*list, Edit{Set, path, []string{Scalar(text)}})
	}
}

// Reword replaces the matches of a pattern, if that changes only comments.
func (d *Document) Reword(pattern *regexp.Regexp, text string) {
	if pattern.MatchString(d.layout.text) {
		d.adopt(pattern.ReplaceAllLiteralString(d.layout.text, text), d.data)
	}
}

func (d *Document) commit(edit Edit, want any, unread error, edited func() string) {
	switch {
	case unread == nil && reflect.DeepEqual(want, d.data):
	case unread == nil && d.adopt(edited(), want):
		d.Made = append(d.Made, edit)
	default:
		d.Refused = append(d.Refused, edit)
	}
}

// adopt takes a new text if it has the wanted data.
func (d *Document) adopt(text string, want any) bool {
	next, err := Parse(text)
	if err != nil || !reflect.DeepEqual(next.data, want) {
		return false
	}
	d.layout = next.layout
	d.data = next.data
	return true
}
