package config

import (
	"encoding"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"reflect"
	"strconv"
	"strings"
	"time"

	"github.com/go-viper/mapstructure/v2"
	"github.com/knadh/koanf/providers/confmap"
	"github.com/knadh/koanf/v2"

	"alsbot/internal/text/span"
)

// The struct tags of Config are the schema. The file and the environment are read into one tree of maps, lists and
// texts. What doesn't fit the schema is reported with its place and left out, so the rest can be decoded and checked.

var (
	spanType      = reflect.TypeFor[[4]int]()
	secretType    = reflect.TypeFor[Secret]()
	locationsType = reflect.TypeFor[Locations]()
	textType      = reflect.TypeFor[encoding.TextUnmarshaler]()
)

// isScalar reports whether a type is written as one value.
func isScalar(t reflect.Type) bool {
	switch t.Kind() {
	case reflect.Slice, reflect.Map:
		return false
	case reflect.Struct:
		return reflect.PointerTo(t).Implements(textType)
	}
	return true
}

// join returns the path of a key inside the section at path. The empty path is the top of the config.
func join(path, key string) string {
	if path == "" {
		return key
	}
	return path + "." + key
}

// at returns the path of element i of the list at path, such as clusters[0].
func at(path string, i int) string { return fmt.Sprintf("%s[%d]", path, i) }

// parseScalar reads the text of one value as type t. Its error is a clause that follows the value in a message.
func parseScalar(text string, t reflect.Type) (any, error) {
	pointer := reflect.New(t)
	switch v := pointer.Interface().(type) {
	case *time.Duration:
		return span.ParseDuration(text)
	// This is a span such as 1y6m: years, months, days and hours.
	case *[4]int:
		return span.Parse(text)
	case *slog.Level:
		if v.UnmarshalText([]byte(text)) != nil {
			return nil, errors.New("should be one of debug, info, warn, error")
		}
		return *v, nil
	case encoding.TextUnmarshaler:
		err := v.UnmarshalText([]byte(text))
		return pointer.Elem().Interface(), err
	case *int:
		number, err := strconv.Atoi(text)
		if err != nil {
			return nil, errors.New("isn't a whole number")
		}
		return number, nil
	case *float64:
		number, err := strconv.ParseFloat(text, 64)
		if err != nil || math.IsNaN(number) || math.IsInf(number, 0) {
			return nil, errors.New("isn't a number")
		}
		return number, nil
	case *bool:
		text = strings.ToLower(text)
		if text == "true" || text == "false" {
			return text == "true", nil
		}
		return nil, errors.New("should be true or false")
	}

	return text, nil
}

// readScalar returns the text that the tree of values keeps for the key at path, if the text is valid for type t. Otherwise it reports
// a mistake, and returns nil. It also warns of sizes and durations that are easy to misread.
func (r *reader) readScalar(path, text string, t reflect.Type) any {
	if t == secretType {
		return r.readSecret(path, text)
	}

	if _, err := parseScalar(text, t); err != nil {
		r.add(path, "%s %v", shown(text), err)
		return nil
	}

	if t == reflect.TypeFor[Size]() {
		r.warnOfSize(path, text)
	}
	if t == reflect.TypeFor[time.Duration]() {
		r.warnOfMinutes(path, text)
	}

	return withoutEndingSlash(path, text)
}

// typeOfKey returns the Go type of a key in the config's section at path, whose type is t. If there is no such key, it reports a mistake
// at place, which is a line of the file or a variable, and returns nil.
// The mistake doesn't show the value, which may be a token under a misspelled name.
func (r *reader) typeOfKey(place, path, key string, t reflect.Type) reflect.Type {
	if t.Kind() == reflect.Map {
		return t.Elem()
	}

	var validKeys []string
	for field := range t.Fields() {
		switch name := field.Tag.Get("koanf"); {
		case name == "-" || isUnsharableKey(join(path, name)): // The field is no key, or `defaults` may not have it.
		case name != key:
			validKeys = append(validKeys, name)
		case join(path, name) == sharedSection: // The section `defaults` has the keys of a cluster.
			return reflect.TypeFor[Cluster]()
		case field.Type.Kind() == reflect.Pointer:
			return field.Type.Elem()
		default:
			return field.Type
		}
	}

	r.misspelled = append(r.misspelled, path+"."+nearest(key, validKeys))
	text := fmt.Sprintf("isn't a key%s; use one of %s", suggest(key, validKeys), strings.Join(validKeys, ", "))
	if isUnsharableKey(join(path, key)) {
		text = "identifies one cluster or its machines, so clusters can't share it: move it to its cluster"
	}

	safeKey := strings.Trim(shown(key), `"`) // The key itself may be very long, or be a token.
	r.problems = append(r.problems, Mistake{Place: place, Path: join(path, safeKey), Text: text})
	return nil
}

// decode turns a tree of values that fits the schema into a Config, and fills in the defaults.
func decode(tree map[string]any) (*Config, error) {
	merged, err := mergeOver(defaults, tree)
	if err != nil {
		return nil, err
	}

	c := &Config{}
	decoder := &mapstructure.DecoderConfig{Result: c, TagName: "koanf", ErrorUnused: true, DecodeHook: decodeValue}
	err = merged.UnmarshalWithConf("", c, koanf.UnmarshalConf{DecoderConfig: decoder})
	return c, err
}

// decodeValue is the hook that mapstructure calls for each value of the tree, before it stores the value in a field of type t.
// It parses texts, and adds the defaults to each element of a list that has some.
func decodeValue(_, t reflect.Type, value any) (any, error) {
	if text, ok := value.(string); ok {
		return parseScalar(text, t)
	}

	element, isMap := value.(map[string]any)
	if !isMap || elementDefaults[t] == nil {
		return value, nil
	}

	merged, err := mergeOver(elementDefaults[t], element)
	if err != nil {
		return nil, err
	}
	return merged.Raw(), nil
}

// mergeOver returns base with the values of overrides. It merges maps, and replaces everything else.
func mergeOver(base, overrides map[string]any) (*koanf.Koanf, error) {
	merged := koanf.New("\x00") // The delimiter can't be a dot, because the keys of addresses are IPs.
	if err := merged.Load(confmap.Provider(base, ""), nil); err != nil {
		return nil, err
	}
	if err := merged.Load(confmap.Provider(overrides, ""), nil); err != nil {
		return nil, err
	}
	return merged, nil
}
