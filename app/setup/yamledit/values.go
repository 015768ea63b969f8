package yamledit

import (
	"regexp"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
)

// This file writes values as YAML.

var plain = regexp.MustCompile(`^[A-Za-z0-9/_][A-Za-z0-9/_.@+-]*( [A-Za-z0-9/_.@+-]+)*$`)

// Scalar returns a text as YAML reads it back. Go's quoted strings are valid in YAML.
func Scalar(text string) string {
	if plain.MatchString(text) && !strings.EqualFold(text, "null") {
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

// Value returns what Document.Get has returned as YAML on one line.
func Value(data any) string {
	text, _ := yaml.Marshal(data) // Strings, lists and maps can always be encoded.
	return inFlow(string(text))
}

// inFlow returns a value in the form that may stand between brackets or braces. The value loses its comments.
func inFlow(value string) string {
	var doc yaml.Node
	if yaml.Unmarshal([]byte(value), &doc) != nil || doc.Kind == 0 {
		return value
	}

	eachNode(&doc, func(n *yaml.Node) {
		n.HeadComment = ""
		n.LineComment = ""
		n.FootComment = ""
	})

	text, _ := yaml.Marshal(&yaml.Node{Kind: yaml.SequenceNode, Style: yaml.FlowStyle, Content: doc.Content}) // What was read can be written.
	return strings.TrimSuffix(strings.TrimPrefix(string(text), "["), "]\n")
}

// indented moves all lines but the first to the right.
func indented(value string, columns int) string {
	return strings.ReplaceAll(value, "\n", "\n"+strings.Repeat(" ", columns))
}

// afterColon returns a value as it follows the colon of a key in the first column.
func afterColon(value string) string {
	if strings.HasPrefix(value, "\n") || strings.HasPrefix(value, " ") {
		return indented(value, 2)
	}
	return " " + indented(value, 2)
}

func blockList(elements []string) (value string) {
	var b strings.Builder
	for _, element := range elements {
		b.WriteString("\n- " + indented(element, 2))
	}
	return b.String()
}

// newList writes single values on one line, and gives each map a line of its own.
func newList(elements []string) string {
	if strings.HasPrefix(elements[0], "{") || strings.Contains(elements[0], "\n") {
		return blockList(elements)
	}
	return "[" + strings.Join(elements, ", ") + "]"
}

// nested returns the maps that lead to a value through some keys.
func nested(keys Path, value string) string {
	if len(keys) == 0 {
		return value
	}
	key, _ := keys[0].(string) // An index makes no map, so the edit will fail its test.
	value = nested(keys[1:], value)
	if strings.ContainsAny(value, "\n#") {
		return "\n" + Scalar(key) + ":" + afterColon(value)
	}
	return "{" + Scalar(key) + ": " + inFlow(value) + "}"
}
