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

// parseDocument returns the root node of a YAML file. It returns nil if the file contains only comments. It also returns nil if the file
// isn't YAML or contains several documents, which it reports.
func (r *reader) parseDocument(file string, raw []byte) *yaml.Node {
	decoder := yaml.NewDecoder(bytes.NewReader(raw))

	var first yaml.Node
	err := decoder.Decode(&first)
	if errors.Is(err, io.EOF) {
		return nil
	}
	if err != nil {
		r.reportSyntaxError(file, raw, err)
		return nil
	}

	var second yaml.Node
	if err := decoder.Decode(&second); !errors.Is(err, io.EOF) {
		const text = "a second document begins here: remove the line --- above it"
		r.problems = append(r.problems, Mistake{Place: lineOf(file, max(second.Line, 1)), Text: text})
		return nil
	}

	return first.Content[0]
}

// checkAliases reports the alias with which a file repeats too many values. It returns false if there is one.
func (r *reader) checkAliases(file string, root *yaml.Node) bool {
	alias := source.AliasOverLimit(root)
	if alias == nil {
		return true
	}

	text := fmt.Sprintf("with *%s, the aliases of this file repeat more than %d keys and values, which is the limit: "+
		"write hosts as ranges, and move what the clusters share to `defaults`", alias.Value, source.MaxRepeated)
	r.problems = append(r.problems, Mistake{Place: lineOf(file, alias.Line), Text: text})
	return false
}

func lineOf(file string, line int) string { return fmt.Sprintf("%s:%d", file, line) }

// curly matches a value in typographic quotation marks.
var curly = form(`^[“”„«»‘’‚](.*)[“”«»‘’]$`)

// readNode reads the YAML of the key at path as type t. It returns nil for an empty value, and for a wrong value, which it reports.
// The recursion follows the schema, so an anchor that refers to itself can't make it endless.
func (r *reader) readNode(file, path string, n *yaml.Node, t reflect.Type) any {
	for n.Kind == yaml.AliasNode {
		n = n.Alias
	}

	if n.Kind == yaml.ScalarNode {
		return r.readSingleValue(file, path, n, t)
	}

	needsList := !isScalar(t) && t.Kind() == reflect.Slice
	needsMap := !isScalar(t) && t.Kind() != reflect.Slice
	switch {
	case t == bastionsType && n.Kind == yaml.MappingNode: // A single bastion needs no list around it.
		return r.readList(file, path, nil, []*yaml.Node{n}, t.Elem())
	case needsList && n.Kind == yaml.SequenceNode:
		return r.readList(file, path, []any{}, n.Content, t.Elem())
	case needsMap && n.Kind == yaml.MappingNode:
		return r.readMapping(file, path, n, t)
	}

	r.reportWrongShape(path, t)
	return nil
}

// readSingleValue reads a YAML scalar as type t, for the key at path. Some lists and maps may be written as one value too, such as
// `hosts: web1,web2`. It returns nil for an empty value, and for a wrong value, which it reports.
func (r *reader) readSingleValue(file, path string, n *yaml.Node, t reflect.Type) any {
	if n.Tag == "!!null" {
		// This is a group of clusters without a value.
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
	case standsForList(path, n.Value, t):
		return r.readList(file, path, nil, []*yaml.Node{n}, t.Elem())
	case hasShortForm(t):
		text, _ := r.readSingleValue(file, path, n, reflect.TypeFor[string]()).(string)
		return expandShortForm(text, t)
	}

	r.reportWrongShape(path, t)
	return nil
}

// standsForList reports whether the key at path, of type t, accepts a single value instead of a list with one element.
// For example, `paths: /etc` may stand for `paths: [/etc]`.
func standsForList(path, value string, t reflect.Type) bool {
	if t == locationsType {
		return true
	}

	isIgnoreOrFiles := strings.HasSuffix(path, "backup.ignore") || strings.HasSuffix(path, ".identities.files")
	if isIgnoreOrFiles && value != "" {
		return true
	}

	// These are the key `for` of a step, and all keys in an entry of backup.sources.
	isForOrInSource := strings.HasSuffix(path, "].for") || strings.Contains(path, "backup.sources[")
	return isForOrInSource && t.Kind() == reflect.Slice
}

// reportWrongShape reports that the value at path should be one value, a list or a map, whichever type t needs.
func (r *reader) reportWrongShape(path string, t reflect.Type) {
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

// readList reads YAML nodes as type t, and appends them to list, which is the list at path. A wrong element keeps its index, so that
// the elements after it are reported with their own lines.
func (r *reader) readList(file, path string, list []any, nodes []*yaml.Node, t reflect.Type) []any {
	for _, node := range nodes {
		if isScalar(t) && node.ShortTag() == "!!null" {
			continue
		}

		elementPath := at(path, len(list))
		r.places[elementPath] = lineOf(file, node.Line)
		value := r.readNode(file, elementPath, node, t)
		if value == nil && !isScalar(t) {
			value = map[string]any{}
		}
		list = append(list, value)
	}

	return list
}

// readMapping reads a YAML map as type t, together with the maps that its << keys merge in. It reports unknown and repeated keys.
func (r *reader) readMapping(file, path string, n *yaml.Node, t reflect.Type) map[string]any {
	values := map[string]any{}
	seen := map[string]bool{}
	for _, part := range source.Merged(n, nil) {
		if part.Kind != yaml.MappingNode {
			continue
		}

		for i := 0; i < len(part.Content); i += 2 { // Keys and values alternate.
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
			r.warnIfCommentedOut(keyPath, key, value, valueType)
			values[key.Value] = r.readNode(file, keyPath, value, valueType)
		}
	}

	maps.DeleteFunc(values, func(_ string, v any) bool { return v == nil }) // Keys without a value keep their defaults.
	return values
}

// warnIfCommentedOut warns of `channel: #prod` and `password: #1`, which YAML reads as an empty value with a comment.
func (r *reader) warnIfCommentedOut(path string, key, value *yaml.Node, t reflect.Type) {
	firstWord, _, _ := strings.Cut(key.LineComment, " ")
	looksLikeValue := len(firstWord) > len("#") // An ordinary comment has a space after the #.
	if value.Tag != "!!null" || !looksLikeValue {
		return
	}

	switch {
	case t == secretType:
		r.warn(path, "is empty, because # begins a comment in YAML: if that is the value, put it in quotation marks")
	case key.Value == "channel" || key.Value == "approvals":
		r.warn(path, "is empty, because %s is a comment in YAML. "+
			"Write the channel's ID (C…); Slack shows it at the end of the channel's details", shown(firstWord))
	}
}

// reportSyntaxError reports the YAML parser's error about a file, with the line and a fix. raw is the file's content.
func (r *reader) reportSyntaxError(file string, raw []byte, err error) {
	line, fix := source.Syntax(raw, err)
	r.problems = append(r.problems, Mistake{Place: lineOf(file, line), Text: fix})
}
