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
	printed := *c
	if len(c.Schedules) > 0 {
		printed.Schedules = c.SchedulesAsWritten()
	}

	tree, err := toYAML(reflect.ValueOf(printed))
	if err != nil {
		return "", fmt.Errorf("printing the config: %w", err)
	}

	var out strings.Builder
	encoder := yaml.NewEncoder(&out)
	encoder.SetIndent(2)
	if err := encoder.Encode(tree); err != nil {
		return "", fmt.Errorf("printing the config: %w", err)
	}
	return MaskURLs(out.String()), nil
}

var secretsType = reflect.TypeFor[map[string]Secret]()

// toYAML turns a part of the config into a YAML node, with the keys of the config file. It omits unset secrets.
func toYAML(v reflect.Value) (*yaml.Node, error) {
	node := &yaml.Node{}
	switch {
	// A span, such as 1y6m, is stored as years, months, days and hours.
	case v.Type() == spanType:
		return node, node.Encode(span.Text(v.Interface().([4]int)))
	// IsZero means that no bastion has keys of its own, so one text with their hosts says everything.
	case v.Type() == bastionsType && v.Interface().(Bastions).IsZero():
		return node, node.Encode(v.Interface().(Bastions).String())
	case v.Kind() == reflect.Slice && v.IsNil(): // An unset list of access differs from an empty list, so it isn't printed as [].
		return node, node.Encode(nil)
	case v.Type() == secretsType && v.IsNil():
		return node, node.Encode(nil)
	case isScalar(v.Type()) || v.Kind() == reflect.Map:
		return node, node.Encode(v.Interface())
	case v.Kind() == reflect.Slice:
		node.Kind = yaml.SequenceNode
		if v.Len() == 0 || isScalar(v.Type().Elem()) {
			node.Style = yaml.FlowStyle
		}

		for _, element := range v.Seq2() {
			item, err := toYAML(element)
			if err != nil {
				return nil, err
			}
			node.Content = append(node.Content, item)
		}

		return node, nil
	}

	// What remains is a struct, which is a section of the config.
	node.Kind = yaml.MappingNode
	for field, value := range v.Fields() {
		key := field.Tag.Get("koanf")
		isUnsetSecret := value.Type() == secretType && value.IsZero()
		if key == "-" || isUnsetSecret {
			continue
		}

		item, err := toYAML(value)
		if err != nil {
			return nil, err
		}
		node.Content = append(node.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: key}, item)
	}

	return node, nil
}
