package firstconfig

import (
	"encoding/json"
	"regexp"
	"strings"
)

// This file has the values of Ansible's variables. Of Jinja, it knows only {{ name }}.

type variables map[string]text

// text is a string, a number or a boolean. Ansible wraps a string that came from a plugin, and one that is encrypted.
type text string

// unknownValue stands for a value that only Ansible can work out. It looks like a template, which is another such value.
const unknownValue = "{{}}"

func isUnknown(value string) bool { return strings.Contains(value, "{{") }

// UnmarshalJSON implements json.Unmarshaler.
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

// filled returns a value with its plain variables filled in. Any other expression becomes unknownValue, and so does a variable that is
// named like a secret, because the result may be printed.
func (v variables) filled(value text) string {
	lookups := 100 // This ends variables that refer to each other.
	var fill func(string) string
	fill = func(value string) string {
		if strings.Contains(value, "{%") || strings.Contains(value, "{#") {
			return unknownValue
		}

		return expression.ReplaceAllStringFunc(value, func(found string) string {
			name := strings.TrimSpace(found[2 : len(found)-2])
			inner, isSet := v[name]
			if lookups--; !isSet || lookups < 0 || secretName.MatchString(name) {
				return unknownValue
			}
			return fill(string(inner))
		})
	}

	return fill(string(value))
}
