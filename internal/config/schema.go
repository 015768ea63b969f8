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

func join(path, key string) string {
	if path == "" {
		return key
	}
	return path + "." + key
}

func at(path string, i int) string { return fmt.Sprintf("%s[%d]", path, i) }

// parse reads the text of one value as type t. Its error is a clause that follows the value in a message.
func parse(text string, t reflect.Type) (any, error) {
	switch p := reflect.New(t); v := p.Interface().(type) {
	case *time.Duration:
		return span.ParseDuration(text)
	case *[4]int:
		return span.Parse(text)
	case *slog.Level:
		if v.UnmarshalText([]byte(text)) != nil {
			return nil, errors.New("should be one of debug, info, warn, error")
		}
		return *v, nil
	case encoding.TextUnmarshaler:
		err := v.UnmarshalText([]byte(text))
		return p.Elem().Interface(), err
	case *int:
		if n, err := strconv.Atoi(text); err == nil {
			return n, nil
		}
		return nil, errors.New("isn't a whole number")
	case *float64:
		if n, err := strconv.ParseFloat(text, 64); err == nil && !math.IsNaN(n) && !math.IsInf(n, 0) {
			return n, nil
		}
		return nil, errors.New("isn't a number")
	case *bool:
		text = strings.ToLower(text)
		if text == "true" || text == "false" {
			return text == "true", nil
		}
		return nil, errors.New("should be true or false")
	}

	return text, nil
}

// scalar returns the text of one value if it fits type t. Otherwise it reports it, and returns nil.
func (r *reader) scalar(path, text string, t reflect.Type) any {
	if t == secretType {
		return r.secretValue(path, text)
	}

	if _, err := parse(text, t); err != nil {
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

// key returns the type of the value at a key of t. It reports a key that doesn't exist, and returns nil. It doesn't
// show the value, which may be a token under a misspelt name.
func (r *reader) key(place, path, key string, t reflect.Type) reflect.Type {
	if t.Kind() == reflect.Map {
		return t.Elem()
	}

	var names []string
	for f := range t.Fields() {
		switch name := f.Tag.Get("koanf"); {
		case name == "-" || isOwnKey(join(path, name)): // The field is no key, or `defaults` may not have it.
		case name != key:
			names = append(names, name)
		case join(path, name) == sharedSection: // The section `defaults` has the keys of a cluster.
			return reflect.TypeFor[Cluster]()
		case f.Type.Kind() == reflect.Pointer:
			return f.Type.Elem()
		default:
			return f.Type
		}
	}

	r.meant = append(r.meant, path+"."+nearest(key, names))
	text := fmt.Sprintf("isn't a key%s; use one of %s", suggest(key, names), strings.Join(names, ", "))
	if isOwnKey(join(path, key)) {
		text = "identifies one cluster or its machines, so clusters can't share it: move it to its cluster"
	}

	r.problems = append(r.problems, Mistake{Place: place, Path: join(path, strings.Trim(shown(key), `"`)), Text: text})
	return nil
}

// decode turns a tree that fits the schema into a Config. Each section gets its defaults on the way.
func decode(tree map[string]any) (*Config, error) {
	c := &Config{}
	k, err := layered(defaults, tree)
	if err != nil {
		return nil, err
	}

	hook := func(_, t reflect.Type, v any) (any, error) {
		if text, ok := v.(string); ok {
			return parse(text, t)
		}
		if element, ok := v.(map[string]any); ok && elementDefaults[t] != nil {
			k, err := layered(elementDefaults[t], element)
			return k.Raw(), err
		}
		return v, nil
	}

	return c, k.UnmarshalWithConf("", c, koanf.UnmarshalConf{DecoderConfig: &mapstructure.DecoderConfig{
		Result: c, TagName: "koanf", ErrorUnused: true, DecodeHook: hook,
	}})
}

// layered returns base overridden by set: it merges maps and replaces everything else.
func layered(base, set map[string]any) (*koanf.Koanf, error) {
	k := koanf.New("\x00") // The delimiter can't be a dot, because the keys of addresses are IPs.
	return k, errors.Join(k.Load(confmap.Provider(base, ""), nil), k.Load(confmap.Provider(set, ""), nil))
}
