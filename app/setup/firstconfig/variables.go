package firstconfig

import (
	"encoding/json"
	"regexp"
	"strings"
)

// This file reads the values of Ansible's variables. Of Jinja, Ansible's template language, it knows only {{ name }}.

type variables map[string]text

// text is a string, a number or a boolean from Ansible's JSON.
// Ansible wraps a string in an object if it came from a plugin, or is encrypted.
type text string

// unknownValue stands for a value that only Ansible can work out. It has the form of a template, so isUnknown recognizes both.
const unknownValue = "{{}}"

// isUnknown reports whether a value contains a template or unknownValue, so that only Ansible can work it out.
func isUnknown(value string) bool { return strings.Contains(value, "{{") }

// UnmarshalJSON implements json.Unmarshaler. An encrypted string, a list and any other object become unknownValue.
func (t *text) UnmarshalJSON(raw []byte) error {
	var value any
	if err := json.Unmarshal(raw, &value); err != nil {
		return err
	}

	switch value := value.(type) {
	case nil:
	case string:
		*t = text(value)
	case float64, bool:
		*t = text(raw)
	case map[string]any:
		*t = unknownValue
		if unsafe, isText := value["__ansible_unsafe"].(string); isText && !isUnknown(unsafe) { // Ansible fills nothing into such a string.
			*t = text(unsafe)
		}
	default:
		*t = unknownValue
	}

	return nil
}

var (
	expression = regexp.MustCompile(`(?s)\{\{.*?\}\}`)
	secretName = regexp.MustCompile(`(?i)passw|passphrase|secret|token|(^|_)(pass|pwd?)($|_)|private_key$`)
)

// expand returns a value with each {{ name }} replaced by that variable. Any other expression becomes unknownValue. So does a variable that
// is named like a secret, because the result may be printed.
func (v variables) expand(value text) string {
	lookupsLeft := 100 // The limit ends the recursion for variables that refer to each other.
	var fill func(string) string
	fill = func(value string) string {
		if strings.Contains(value, "{%") || strings.Contains(value, "{#") { // These begin Jinja's statements and comments.
			return unknownValue
		}

		return expression.ReplaceAllStringFunc(value, func(match string) string {
			lookupsLeft--
			name := strings.TrimSpace(match[len("{{") : len(match)-len("}}")])
			inner, isSet := v[name]
			if !isSet || lookupsLeft < 0 || secretName.MatchString(name) {
				return unknownValue
			}
			return fill(string(inner))
		})
	}

	return fill(string(value))
}
