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

// applyEnv overrides the tree of config values with the variables in environ that begin with ALSBOT_. ALSBOT_STORE__PATH sets
// store.path, and ALSBOT_CLUSTERS__0__CORE sets clusters[0].core. Commas separate the words of a list. A map is written
// KEY=VALUE,KEY=VALUE, and a group ALSBOT_GROUPS__NAME=ONE,TWO. A variable may add one element after the last element of a list.
func (r *reader) applyEnv(tree map[string]any, environ []string) {
	for _, variable := range slices.SortedFunc(slices.Values(environ), source.InOrder) {
		name, value, _ := strings.Cut(variable, "=")
		rest, hasPrefix := strings.CutPrefix(name, envPrefix)
		switch {
		case !hasPrefix:
		case source.IsLink(variable): // A container platform has set it to describe a service called alsbot.
			r.platformVariables = append(r.platformVariables, name)
		default:
			subkeys := strings.Split(strings.ToLower(rest), "__")
			r.applyVariable("", name, value, subkeys, tree, reflect.TypeFor[Config]())
		}
	}
}

// emptiableKey is the only key with a default for which an empty text is a choice: alsbot then adds no source of packages.
const emptiableKey = "monitoring.newrelic.source"

// applyVariable applies the environment variable name=value to old, which is the part of the config at path and is read as type t.
// subkeys are the remaining parts of the variable's name. For ALSBOT_STORE__ETCD__USER at the path store, they are etcd and user.
// It returns the new value at path, or nil if there is none, such as after a mistake.
func (r *reader) applyVariable(path, name, value string, subkeys []string, old any, t reflect.Type) any {
	if len(subkeys) == 0 {
		return r.replaceByVariable(path, name, value, old, t)
	}

	// One variable sets a whole map. Only the groups are set one by one.
	isSetAsWhole := t.Kind() == reflect.Map && t != groupsType
	if isScalar(t) || isSetAsWhole {
		// places says where each key was set, so that the message names the variable.
		r.places[path] = name
		r.add(path, "has no keys below it: use the variable %s", envName(path))
		return nil
	}

	if t.Kind() == reflect.Slice {
		list, _ := old.([]any)
		return r.applyVariableToList(path, name, value, subkeys, list, t.Elem())
	}

	section, _ := old.(map[string]any)
	if section == nil {
		section = map[string]any{}
	}

	subkey := subkeys[0]
	valueType := r.typeOfKey(name, path, subkey, t)
	if valueType == nil {
		return section
	}

	if updated := r.applyVariable(join(path, subkey), name, value, subkeys[1:], section[subkey], valueType); updated != nil {
		section[subkey] = updated
	}
	return section
}

// applyVariableToList applies the environment variable name=value to one element of the list at path. subkeys[0] is the element's index,
// and the other subkeys lead to a key inside the element. The index after the last element adds an element.
// It returns the updated list, or nil if the index is invalid, which it reports.
func (r *reader) applyVariableToList(path, name, value string, subkeys []string, list []any, elementType reflect.Type) any {
	i, err := strconv.Atoi(subkeys[0])
	if err != nil || i < 0 || i > len(list) {
		elementPath := path + "[" + subkeys[0] + "]"
		r.places[elementPath] = name
		r.add(elementPath, "doesn't exist: the list has length %d, and the next index is %d", len(list), len(list))
		return nil
	}

	if i == len(list) {
		list = append(list, nil)
	}
	if updated := r.applyVariable(at(path, i), name, value, subkeys[1:], list[i], elementType); updated != nil {
		list[i] = updated
	}
	return list
}

// replaceByVariable returns the value, read as type t, that the environment variable name=value gives to the key at path. old is the
// key's value so far. The result is nil if the key keeps its default, and after a mistake.
//
// An empty variable changes nothing, because templates produce empty variables by accident. Otherwise such an accident could switch
// approvals off, or run commands as root.
func (r *reader) replaceByVariable(path, name, value string, old any, t reflect.Type) any {
	isCollection := !isScalar(t) && t != bastionsType
	wouldClearValue := old != nil || isCollection
	if len(source.Split(value)) == 0 && wouldClearValue {
		r.emptyVariables = append(r.emptyVariables, name)
		return old
	}
	if strings.TrimSpace(value) == "" && path != emptiableKey {
		return nil // The key keeps its default.
	}

	// From now on, mistakes at path and below it are reported with the variable's name, instead of a line of the file.
	maps.DeleteFunc(r.places, func(keyPath, _ string) bool { return within(keyPath, path) })
	r.places[path] = name
	return r.parseVariable(path, value, t)
}

// envName returns the name of the environment variable that sets the key at path.
func envName(path string) string {
	return envPrefix + strings.ToUpper(strings.NewReplacer("[", "__", "]", "", ".", "__").Replace(path))
}

// parseVariable reads the value of an environment variable as type t, for the key at path. If one variable can't set a value of that
// type, it reports a mistake and returns nil.
func (r *reader) parseVariable(path, value string, t reflect.Type) any {
	switch {
	case isScalar(t):
		return r.readScalar(path, value, t)
	case hasShortForm(t):
		return expandShortForm(value, t)
	case t.Kind() == reflect.Slice && isScalar(t.Elem()):
		list := []any{}
		for i, part := range source.Split(value) {
			list = append(list, r.readScalar(at(path, i), part, t.Elem()))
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

	// What remains is a section or a list of sections. The message names its first key as an example.
	example := path
	if t.Kind() == reflect.Slice {
		example = at(path, 0)
		t = t.Elem()
	}

	firstKey := t.Field(0).Tag.Get("koanf")
	r.add(path, "isn't one value: set a key below it, such as %s", envName(join(example, firstKey)))
	return nil
}
