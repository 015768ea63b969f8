package yamledit

import (
	"maps"
	"slices"

	"go.yaml.in/yaml/v3"
)

// This file works on the data that a YAML text stands for. Its functions never change the data that they get.

// dataOf parses a text into strings, lists and maps. Numbers and booleans stay as they are written, because the config reads each value by
// the type of its key. For an empty text, it returns nil.
func dataOf(text string) (data any, err error) {
	var doc yaml.Node
	if err := yaml.Unmarshal([]byte(text), &doc); err != nil {
		return nil, err
	}
	// The library gives a node without a kind for an empty text.
	if doc.Kind == 0 {
		return nil, nil
	}

	eachNode(&doc, func(n *yaml.Node) {
		isSpecial := n.Tag == "!!null" || n.Tag == "!!merge"
		if n.Kind == yaml.ScalarNode && !isSpecial {
			n.Tag = "!!str"
		}
	})

	err = doc.Decode(&data)
	return data, err
}

// eachNode visits a node and all nodes below it, in the order of the text. It follows no alias.
func eachNode(n *yaml.Node, visit func(*yaml.Node)) {
	visit(n)
	for _, below := range n.Content {
		eachNode(below, visit)
	}
}

// asList returns a value as a list. A missing or empty value has no elements, and any other single value is the only element.
func asList(value any) []any {
	if list, isList := value.([]any); isList {
		return list
	}
	if value == nil || value == "" {
		return nil
	}
	return []any{value}
}

// child returns what one part of a path, a key or an index, selects in a value. It returns nil if there is no such child.
func child(value, part any) any {
	if key, isKey := part.(string); isKey {
		keys, _ := value.(map[string]any)
		return keys[key]
	}

	index := part.(int)
	if list, _ := value.([]any); index < len(list) {
		return list[index]
	}
	return nil
}

// withValue returns a copy of the data with a value at a path. It adds the maps that are missing.
//
// If the path leads through an element that a list doesn't have, the result contains a Path. No text parses to such data,
// so the edit is refused.
func withValue(data any, path Path, value any) any {
	if len(path) == 0 {
		return value
	}

	newChild := withValue(child(data, path[0]), path[1:], value)
	if key, isKey := path[0].(string); isKey {
		old, _ := data.(map[string]any)
		keys := map[string]any{}
		maps.Copy(keys, old)
		keys[key] = newChild
		return keys
	}

	index := path[0].(int)
	list, _ := data.([]any)
	if index >= len(list) {
		return path
	}

	list = slices.Clone(list)
	list[index] = newChild
	return list
}

// withoutValue returns a copy of the data without the key or the element at a path. The path must not be empty.
func withoutValue(data any, path Path) any {
	parentPath, last := path[:len(path)-1], path[len(path)-1]
	doc := Document{data: data}
	switch parent := doc.Get(parentPath).(type) {
	case map[string]any:
		key, _ := last.(string)
		parent = maps.Clone(parent)
		delete(parent, key)
		return withValue(data, parentPath, parent)
	case []any:
		if i, isIndex := last.(int); isIndex && i < len(parent) {
			return withValue(data, parentPath, slices.Delete(slices.Clone(parent), i, i+1))
		}
	}

	return data
}

// pathsOf returns the paths of the single values in data that equal a text. at is the path of data itself.
func pathsOf(data any, text string, at Path) (paths []Path) {
	switch data := data.(type) {
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(data)) {
			paths = append(paths, pathsOf(data[key], text, at.To(key))...)
		}
	case []any:
		for i, element := range data {
			paths = append(paths, pathsOf(element, text, at.To(i))...)
		}
	case string:
		if data == text {
			return []Path{at}
		}
	}

	return paths
}
