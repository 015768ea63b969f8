package config

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"reflect"
	"strings"

	"go.yaml.in/yaml/v3"

	"alsbot/internal/config/source"
)

// document returns the root of a file; nil if it has only comments, or isn't YAML, which is reported.
func (r *reader) document(file string, raw []byte) *yaml.Node {
	dec := yaml.NewDecoder(bytes.NewReader(raw))
	var doc, more yaml.Node
	switch err := dec.Decode(&doc); {
	case errors.Is(err, io.EOF):
	case err != nil:
		r.syntax(file, raw, err)
	case !errors.Is(dec.Decode(&more), io.EOF):
		const text = "a second document begins here: remove the line --- above it"
		r.problems = append(r.problems, Mistake{Place: lineOf(file, max(more.Line, 1)), Text: text})
	default:
		return doc.Content[0]
	}

	return nil
}

func lineOf(file string, line int) string { return fmt.Sprintf("%s:%d", file, line) }

// curly matches a value in typographic quotation marks.
var curly = form(`^[“”„«»‘’‚](.*)[“”«»‘’]$`)

// node reads a piece of YAML as type t. It returns nil for an empty value, and for a wrong value, which it reports.
// The recursion follows the schema, so an anchor that refers to itself can't make it endless.
func (r *reader) node(file, path string, n *yaml.Node, t reflect.Type) any {
	for n.Kind == yaml.AliasNode {
		n = n.Alias
	}

	if n.Kind == yaml.ScalarNode {
		return r.singleValue(file, path, n, t)
	}

	switch {
	case t == bastionsType && n.Kind == yaml.MappingNode: // A single bastion needs no list around it.
		return r.list(file, path, nil, []*yaml.Node{n}, t.Elem())
	case !isScalar(t) && t.Kind() == reflect.Slice && n.Kind == yaml.SequenceNode:
		return r.list(file, path, []any{}, n.Content, t.Elem())
	case !isScalar(t) && t.Kind() != reflect.Slice && n.Kind == yaml.MappingNode:
		return r.mapping(file, path, n, t)
	}

	r.wrongShape(path, t)
	return nil
}

// singleValue reads a YAML scalar as type t. Some types with several values may be written as one value too.
// It returns nil for an empty value, and for a wrong value, which it reports.
func (r *reader) singleValue(file, path string, n *yaml.Node, t reflect.Type) any {
	if n.Tag == "!!null" {
		if t == groupsType.Elem() && within(path, "groups") {
			return []any{} // checkGroups reports the empty group.
		}
		return nil
	}

	if isScalar(t) {
		text := n.Value
		if n.Style == 0 { // YAML knows only straight quotation marks, so it leaves curly ones in a plain value.
			text = curly().ReplaceAllString(text, "$1")
		}
		return r.readScalar(path, text, t)
	}

	if n.Value == "" {
		r.cleared[path] = true // The key then inherits nothing from `defaults`.
	}

	switch {
	case t == locationsType && n.Value == "":
		return nil
	case t == locationsType, strings.HasSuffix(path, "backup.ignore") && n.Value != "",
		strings.HasSuffix(path, ".identities.files") && n.Value != "",
		t.Kind() == reflect.Slice && (strings.HasSuffix(path, "].for") || strings.Contains(path, "backup.sources[")):
		return r.list(file, path, nil, []*yaml.Node{n}, t.Elem())
	case hasShortForm(t):
		text, _ := r.singleValue(file, path, n, reflect.TypeFor[string]()).(string)
		return expandShortForm(text, t)
	}

	r.wrongShape(path, t)
	return nil
}

// wrongShape reports that the value at path should be one value, a list or a map, whichever type t needs.
func (r *reader) wrongShape(path string, t reflect.Type) {
	switch {
	case t == hostType:
		r.add(path, `is a list for YAML: put a host that begins with a bracket in quotation marks, such as "[2001:db8::1]"`)
	case t == reflect.TypeFor[Identities]():
		r.add(path, "should be a map: write it like {files: [~/.ssh/id_rsa, ~/.ssh/id_ed25519]}")
	case isScalar(t):
		r.add(path, "should be one value, not a list or a map")
	case t.Kind() == reflect.Slice:
		r.add(path, "should be a list; write [one, two], or a line with a dash for each")
	default:
		r.add(path, "should be a map of keys and values")
	}
}

// list appends elements of type t. A wrong one keeps its index, so that those after it are reported with their own lines.
func (r *reader) list(file, path string, list []any, elements []*yaml.Node, t reflect.Type) []any {
	for _, e := range elements {
		if isScalar(t) && e.ShortTag() == "!!null" {
			continue
		}
		r.places[at(path, len(list))] = lineOf(file, e.Line)
		v := r.node(file, at(path, len(list)), e, t)
		if v == nil && !isScalar(t) {
			v = map[string]any{}
		}
		list = append(list, v)
	}

	return list
}

// mapping reads a YAML map as type t, together with the maps that its << keys merge in. It reports unknown and repeated keys.
func (r *reader) mapping(file, path string, n *yaml.Node, t reflect.Type) map[string]any {
	out := map[string]any{}
	seen := map[string]bool{}
	for _, part := range source.Merged(n, nil) {
		if part.Kind != yaml.MappingNode {
			continue
		}

		for i := 0; i < len(part.Content); i += 2 {
			key, value := part.Content[i], part.Content[i+1]
			overridden := part != n && seen[key.Value]
			if key.Tag == "!!merge" || overridden {
				continue
			}

			keyPath := join(path, key.Value)
			r.places[keyPath] = lineOf(file, key.Line)
			if seen[key.Value] {
				r.add(keyPath, "is set twice")
				continue
			}

			valueType := r.typeOfKey(r.places[keyPath], path, key.Value, t)
			if valueType == nil {
				continue
			}

			seen[key.Value] = true
			r.commented(keyPath, key, value, valueType)
			out[key.Value] = r.node(file, keyPath, value, valueType)
		}
	}

	maps.DeleteFunc(out, func(_ string, v any) bool { return v == nil }) // Keys without a value keep their defaults.
	return out
}

// commented explains what YAML makes of `channel: #prod` and `password: #1`: an
// empty value with a comment.
func (r *reader) commented(path string, key, value *yaml.Node, t reflect.Type) {
	name, _, _ := strings.Cut(key.LineComment, " ")
	switch {
	case value.Tag != "!!null" || len(name) < 2:
	case t == secretType:
		r.warn(path, "is empty, because # begins a comment in YAML: if that is the value, put it in quotation marks")
	case key.Value == "channel" || key.Value == "approvals":
		r.warn(path, "is empty, because %s is a comment in YAML. "+
			"Write the channel's ID (C…); Slack shows it at the end of the channel's details", shown(name))
	}
}

// syntax reports a syntax error with its line.
func (r *reader) syntax(file string, raw []byte, err error) {
	line, fix := source.Syntax(raw, err)
	r.problems = append(r.problems, Mistake{Place: lineOf(file, line), Text: fix})
}
