package yamledit

import (
	"regexp"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
)

// This file writes values as YAML.

// plainScalar matches the texts that need no quotation marks anywhere in YAML, except for "null".
var plainScalar = regexp.MustCompile(`^[A-Za-z0-9/_][A-Za-z0-9/_.@+-]*( [A-Za-z0-9/_.@+-]+)*$`)

// Scalar returns a text in a form that YAML reads back as that text. It quotes the text if needed: Go's quoted strings are valid in YAML.
func Scalar(text string) string {
	if plainScalar.MatchString(text) && !strings.EqualFold(text, "null") {
		return text
	}
	return strconv.Quote(text)
}

// Scalars returns each of some texts as YAML.
func Scalars(texts ...string) (values []string) {
	for _, text := range texts {
		values = append(values, Scalar(text))
	}
	return values
}

// List returns some texts as a list on one line.
func List(texts ...string) string { return "[" + strings.Join(Scalars(texts...), ", ") + "]" }

// Value returns data, which is a result of Document.Get, as YAML on one line.
func Value(data any) string {
	text, _ := yaml.Marshal(data) // Strings, lists and maps can always be encoded.
	return inFlow(string(text))
}

// inFlow returns a value in the form that may stand between brackets or braces. The value loses its comments.
func inFlow(value string) string {
	var doc yaml.Node
	// A value that is invalid or empty stays as it is.
	if yaml.Unmarshal([]byte(value), &doc) != nil || doc.Kind == 0 {
		return value
	}

	eachNode(&doc, func(n *yaml.Node) {
		n.HeadComment = ""
		n.LineComment = ""
		n.FootComment = ""
	})

	// Inside a list in brackets, the library writes everything on one line.
	wrapper := &yaml.Node{Kind: yaml.SequenceNode, Style: yaml.FlowStyle, Content: doc.Content}
	text, _ := yaml.Marshal(wrapper) // What was read can be written.
	return strings.TrimSuffix(strings.TrimPrefix(string(text), "["), "]\n")
}

// indented moves all lines of a value, except for the first, some columns to the right.
func indented(value string, columns int) string {
	return strings.ReplaceAll(value, "\n", "\n"+strings.Repeat(" ", columns))
}

// afterColon returns a value as it follows the colon of a key in the first column: after a blank, and with its further lines indented.
func afterColon(value string) string {
	if strings.HasPrefix(value, "\n") || strings.HasPrefix(value, " ") {
		return indented(value, 2)
	}
	return " " + indented(value, 2)
}

// blockList returns a list in which each element begins a new line with a dash.
func blockList(elements []string) (value string) {
	var b strings.Builder
	for _, element := range elements {
		b.WriteString("\n- " + indented(element, 2))
	}
	return b.String()
}

// newList returns a list of single values on one line, or a list of maps with a line for each. The first element decides.
func newList(elements []string) string {
	if strings.HasPrefix(elements[0], "{") || strings.Contains(elements[0], "\n") {
		return blockList(elements)
	}
	return "[" + strings.Join(elements, ", ") + "]"
}

// nested wraps a YAML value in one map for each key: the keys a and b with the value 1 give {a: {b: 1}}.
// A value with a comment or several lines gets maps in block style.
func nested(keys Path, value string) string {
	if len(keys) == 0 {
		return value
	}

	key, _ := keys[0].(string) // An index makes no map, so the edit will be refused.
	value = nested(keys[1:], value)
	if strings.ContainsAny(value, "\n#") {
		return "\n" + Scalar(key) + ":" + afterColon(value)
	}
	return "{" + Scalar(key) + ": " + inFlow(value) + "}"
}
