package yamledit

import (
	"maps"
	"slices"

	"go.yaml.in/yaml/v3"
)

// This file has the data that a text stands for. Its functions never change the data that they get.

// dataOf reads a text. Numbers and booleans stay as they are written, because the config reads each value by the type of its key.
func dataOf(text string) (data any, err error) {
	var doc yaml.Node
	if err := yaml.Unmarshal([]byte(text), &doc); err != nil || doc.Kind == 0 {
		return nil, err
	}

	eachNode(&doc, func(n *yaml.Node) {
		if n.Kind == yaml.ScalarNode && n.Tag != "!!null" && n.Tag != "!!merge" {
			n.Tag = "!!str"
		}
	})

	err = doc.Decode(&data)
	return data, err
}

// eachNode visits a tree in the order of its text, and follows no alias.
func eachNode(n *yaml.Node, visit func(*yaml.Node)) {
	visit(n)
	for _, below := range n.Content {
		eachNode(below, visit)
	}
}

func asList(value any) []any {
	if list, isList := value.([]any); isList || value == nil || value == "" {
		return list
	}
	return []any{value}
}

func child(value, part any) any {
	if key, isKey := part.(string); isKey {
		keys, _ := value.(map[string]any)
		return keys[key]
	}
	if list, _ := value.([]any); part.(int) < len(list) {
		return list[part.(int)]
	}
	return nil
}

// with returns the data with a value at a path. For an element that doesn't exist, it returns data that no text has.
func with(data any, path Path, value any) any {
	if len(path) == 0 {
		return value
	}

	value = with(child(data, path[0]), path[1:], value)
	if key, isKey := path[0].(string); isKey {
		old, _ := data.(map[string]any)
		keys := map[string]any{}
		maps.Copy(keys, old)
		keys[key] = value
		return keys
	}

	list, _ := data.([]any)
	if path[0].(int) >= len(list) {
		return path
	}

	list = slices.Clone(list)
	list[path[0].(int)] = value
	return list
}

// without returns the data without the key or the element at a path.
func without(data any, path Path) any {
	above := path[:len(path)-1]
	switch parent := (&Document{data: data}).Get(above).(type) {
	case map[string]any:
		key, _ := path[len(above)].(string)
		parent = maps.Clone(parent)
		delete(parent, key)
		return with(data, above, parent)
	case []any:
		if i, isIndex := path[len(above)].(int); isIndex && i < len(parent) {
			return with(data, above, slices.Delete(slices.Clone(parent), i, i+1))
		}
	}

	return data
}

// pathsOf returns the paths of the single values that equal a text.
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
