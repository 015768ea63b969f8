package config

import (
	"fmt"
	"reflect"
	"strings"

	"go.yaml.in/yaml/v3"

	"alsbot/internal/text/span"
)

// Masked returns the whole config as YAML: the file's values, the environment's and the defaults.
// Secrets are masked, and so are users and passwords in URLs. Secrets that aren't set are left out.
func (c *Config) Masked() (string, error) {
	told := *c
	if len(c.Schedules) > 0 {
		told.Schedules = c.SchedulesAsWritten()
	}

	tree, err := written(reflect.ValueOf(told))
	if err != nil {
		return "", fmt.Errorf("printing the config: %w", err)
	}

	var out strings.Builder
	e := yaml.NewEncoder(&out)
	e.SetIndent(2)
	if err := e.Encode(tree); err != nil {
		return "", fmt.Errorf("printing the config: %w", err)
	}
	return MaskURLs(out.String()), nil
}

var secretsType = reflect.TypeFor[map[string]Secret]()

// written turns a part of the config into a YAML node, with the keys of the config file. It leaves out unset secrets.
func written(v reflect.Value) (*yaml.Node, error) {
	n := &yaml.Node{}
	switch {
	case v.Type() == spanType:
		return n, n.Encode(span.Text(v.Interface().([4]int)))
	case v.Type() == bastionsType && v.Interface().(Bastions).IsZero():
		return n, n.Encode(v.Interface().(Bastions).String())
	case v.Kind() == reflect.Slice && v.IsNil(): // An unset list of access differs from an empty list, so it isn't printed as [].
		return n, n.Encode(nil)
	case v.Type() == secretsType && v.IsNil():
		return n, n.Encode(nil)
	case isScalar(v.Type()) || v.Kind() == reflect.Map:
		return n, n.Encode(v.Interface())
	case v.Kind() == reflect.Slice:
		n.Kind = yaml.SequenceNode
		if v.Len() == 0 || isScalar(v.Type().Elem()) {
			n.Style = yaml.FlowStyle
		}

		for _, one := range v.Seq2() {
			item, err := written(one)
			if err != nil {
				return nil, err
			}
			n.Content = append(n.Content, item)
		}

		return n, nil
	}

	n.Kind = yaml.MappingNode
	for f, value := range v.Fields() {
		if f.Tag.Get("koanf") == "-" || value.Type() == secretType && value.IsZero() {
			continue
		}
		item, err := written(value)
		if err != nil {
			return nil, err
		}
		n.Content = append(n.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: f.Tag.Get("koanf")}, item)
	}

	return n, nil
}
