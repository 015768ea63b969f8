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

	"alsbot/config/internal/source"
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
		r.problems = append(r.problems, Problem{Place: lineOf(file, max(more.Line, 1)), Text: text})
	default:
		return doc.Content[0]
	}
	return nil
}

func lineOf(file string, line int) string { return fmt.Sprintf("%s:%d", file, line) }

var curly = form(`^[“”„«»‘’‚](.*)[“”«»‘’]$`)

// node reads a piece of YAML as type t; it returns nil for an empty or wrong
// one. The depth is that of the schema, whatever anchors the file uses.
func (r *reader) node(file, path string, n *yaml.Node, t reflect.Type) any {
	for n.Kind == yaml.AliasNode {
		n = n.Alias
	}
	one := n.Kind == yaml.ScalarNode
	if one && n.Tag != "!!null" && n.Value == "" && !isScalar(t) {
		r.cleared[path] = true
	}
	switch {
	case t == groupsType.Elem() && one && n.Tag == "!!null" && within(path, "groups"):
		return []any{} // The check reports the empty group.
	case one && (n.Tag == "!!null" || t == placesType && n.Value == ""):
	case one && t == placesType:
		return r.list(file, path, nil, []*yaml.Node{n}, t.Elem())
	case one && hasShortForm(t):
		text, _ := r.node(file, path, n, reflect.TypeFor[string]()).(string)
		return spelledOut(text, t)
	case t == bastionsType && n.Kind == yaml.MappingNode:
		return r.list(file, path, nil, []*yaml.Node{n}, t.Elem())
	case one && isScalar(t) && n.Style == 0: // YAML knows only straight quotation marks.
		return r.scalar(path, curly().ReplaceAllString(n.Value, "$1"), t)
	case one && isScalar(t):
		return r.scalar(path, n.Value, t)
	case isScalar(t):
		r.add(path, "should be one value, not a list or a map")
	case t.Kind() == reflect.Slice && n.Kind == yaml.SequenceNode:
		return r.list(file, path, []any{}, n.Content, t.Elem())
	case t.Kind() == reflect.Slice:
		r.add(path, "should be a list; write [one, two], or a line with a dash for each")
	case n.Kind == yaml.MappingNode:
		return r.mapping(file, path, n, t)
	default:
		r.add(path, "should be a map of keys and values")
	}
	return nil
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

func (r *reader) mapping(file, path string, n *yaml.Node, t reflect.Type) map[string]any {
	out, seen := map[string]any{}, map[string]bool{}
	for _, m := range source.Merged(n, nil) {
		for i := 0; m.Kind == yaml.MappingNode && i < len(m.Content); i += 2 {
			key, value := m.Content[i], m.Content[i+1]
			if key.Tag == "!!merge" || m != n && seen[key.Value] {
				continue
			}
			sub := join(path, key.Value)
			r.places[sub] = lineOf(file, key.Line)
			if seen[key.Value] {
				r.add(sub, "is set twice")
			} else if below := r.key(r.places[sub], path, key.Value, t); below != nil {
				seen[key.Value] = true
				r.commented(sub, key, value, below)
				out[key.Value] = r.node(file, sub, value, below)
			}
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
		r.doubt(path, "is empty, because # begins a comment in YAML: if that is the value, put it in quotation marks")
	case key.Value == "channel" || key.Value == "approvals":
		r.doubt(path, "is empty, because %s is a comment in YAML. "+
			"Write the channel's ID (C…); Slack shows it at the end of the channel's details", shown(name))
	}
}

// syntax reports a syntax error with its line.
func (r *reader) syntax(file string, raw []byte, err error) {
	line, fix := source.Syntax(raw, err)
	r.problems = append(r.problems, Problem{Place: lineOf(file, line), Text: fix})
}
