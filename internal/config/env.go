package config

import (
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"alsbot/internal/config/source"
)

const envPrefix = "ALSBOT_"

// applyEnv overrides the tree with variables. ALSBOT_STORE__PATH is
// store.path, ALSBOT_CLUSTERS__0__CORE is clusters[0].core. Commas separate a
// list of words; a map is written KEY=VALUE,KEY=VALUE, and a group as
// ALSBOT_GROUPS__NAME=ONE,TWO. A variable may add one element after the last.
func (r *reader) applyEnv(tree map[string]any, environ []string) {
	for _, v := range slices.SortedFunc(slices.Values(environ), source.InOrder) {
		name, value, _ := strings.Cut(v, "=")
		switch rest, ours := strings.CutPrefix(name, envPrefix); {
		case !ours:
		case source.IsLink(v): // A container platform has set it to describe a service called alsbot.
			r.foreign = append(r.foreign, name)
		default:
			r.variable("", name, value, strings.Split(strings.ToLower(rest), "__"), tree, reflect.TypeFor[Config]())
		}
	}
}

// emptiable is the only key with a default for which an empty text is a choice: it adds no source of packages.
const emptiable = "monitoring.newrelic.source"

// variable returns the value at path after the variable is applied to old, or nil after a mistake. An empty variable changes
// nothing, because templates produce empty variables by accident. Otherwise such an accident could switch approvals off, or run
// commands as root.
func (r *reader) variable(path, name, value string, words []string, old any, t reflect.Type) any {
	arrived := len(words) == 0 // No part of the variable's name is left, so path is the key that it sets.
	isCollection := !isScalar(t) && t != bastionsType
	switch {
	case arrived && len(source.Split(value)) == 0 && (old != nil || isCollection):
		r.empty = append(r.empty, name)
		return old
	case arrived && strings.TrimSpace(value) == "" && path != emptiable:
		return nil // the key keeps its default
	case arrived:
		maps.DeleteFunc(r.places, func(p, _ string) bool { return within(p, path) })
		r.places[path] = name
		return r.whole(path, value, t)
	case isScalar(t) || t.Kind() == reflect.Map && t != groupsType:
		r.places[path] = name
		r.add(path, "has no keys below it: use the variable %s", envName(path))
		return nil
	case t.Kind() == reflect.Slice:
		list, _ := old.([]any)
		i, err := strconv.Atoi(words[0])
		if err != nil || i < 0 || i > len(list) {
			element := path + "[" + words[0] + "]"
			r.places[element] = name
			r.add(element, "doesn't exist: the list has length %d, and the next index is %d", len(list), len(list))
			return nil
		}

		if i == len(list) {
			list = append(list, nil)
		}
		if v := r.variable(at(path, i), name, value, words[1:], list[i], t.Elem()); v != nil {
			list[i] = v
		}

		return list
	}

	m, _ := old.(map[string]any)
	if m == nil {
		m = map[string]any{}
	}

	if below := r.key(name, path, words[0], t); below != nil {
		if v := r.variable(join(path, words[0]), name, value, words[1:], m[words[0]], below); v != nil {
			m[words[0]] = v
		}
	}

	return m
}

// envName returns the name of the variable for a path.
func envName(path string) string {
	return envPrefix + strings.ToUpper(strings.NewReplacer("[", "__", "]", "", ".", "__").Replace(path))
}

// whole reads a variable's value as type t.
func (r *reader) whole(path, value string, t reflect.Type) any {
	switch {
	case isScalar(t):
		return r.scalar(path, value, t)
	case hasShortForm(t):
		return spelledOut(value, t)
	case t.Kind() == reflect.Slice && isScalar(t.Elem()):
		list := []any{}
		for i, part := range source.Split(value) {
			list = append(list, r.scalar(at(path, i), part, t.Elem()))
		}
		return list
	case t == groupsType:
		r.add(path, "isn't one value: set each group by itself, such as %s=prod-eu,prod-us", envName("groups.production"))
		return nil
	case path == sharedSection:
		r.add(path, "isn't one value: set a key below it, such as %s", envName("defaults.user"))
		return nil
	case t.Kind() == reflect.Map:
		m := map[string]any{}
		for _, part := range source.Split(value) {
			k, v, ok := strings.Cut(part, "=")
			if !ok {
				r.add(path, "%s should be KEY=VALUE", shown(part))
			}
			m[k] = v
		}
		return m
	}

	example := path
	if t.Kind() == reflect.Slice {
		example = at(path, 0)
		t = t.Elem()
	}

	r.add(path, "isn't one value: set a key below it, such as %s", envName(join(example, t.Field(0).Tag.Get("koanf"))))
	return nil
}
