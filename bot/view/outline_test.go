package view_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
)

// object is a block, or a part of one, as JSON has it.
type object = map[string]any

// outline turns the JSON of blocks or of a view into text for a reviewer. Each object has one line with its type and its simple fields,
// and its parts are indented below it. Rich text is written in Slack's markup, after a bar.
func outline(t *testing.T, raw []byte) string {
	t.Helper()
	decoder := json.NewDecoder(strings.NewReader(string(raw)))
	decoder.UseNumber()
	var value any
	if err := decoder.Decode(&value); err != nil {
		t.Fatal(err)
	}
	return strings.Join(linesOf(value), "\n") + "\n"
}

func linesOf(value any) []string {
	switch value := value.(type) {
	case []any:
		var lines []string
		for _, item := range value {
			if _, isRow := item.([]any); isRow {
				lines = append(lines, "row")
				lines = append(lines, indented("  ", linesOf(item))...)
			} else {
				lines = append(lines, linesOf(item)...)
			}
		}
		return lines
	case object:
		return linesOfObject(value)
	}
	return []string{fmt.Sprint(value)}
}

func linesOfObject(o object) []string {
	if len(o) == 2 && o["type"] == "rich_text" {
		return linesOf(o["elements"])
	}
	if len(o) == 2 && o["type"] == "rich_text_section" {
		return richLines(o["elements"])
	}
	var head, parts []string
	kind, hasKind := o["type"].(string)
	if hasKind {
		head = append(head, kind)
	}
	for _, key := range slices.Sorted(maps.Keys(o)) {
		short, isShort := shortValue(o[key])
		switch {
		case key == "type":
		case isShort:
			head = append(head, key+"="+short)
		case key == "elements" && (kind == "rich_text_preformatted" || kind == "rich_text_quote"):
			parts = append(parts, richLines(o[key])...)
		case key == "elements" || key == "blocks":
			parts = append(parts, linesOf(o[key])...)
		default:
			parts = append(parts, key+":")
			parts = append(parts, indented("  ", linesOf(o[key]))...)
		}
	}
	return append([]string{strings.Join(head, " ")}, indented("  ", parts)...)
}

// shortValue returns a value that fits into the line of its object: a number, a truth value, a string or a plain text.
func shortValue(value any) (string, bool) {
	switch value := value.(type) {
	case json.Number, bool:
		return fmt.Sprint(value), true
	case string:
		return fmt.Sprintf("%q", value), true
	case object:
		if value["type"] == "plain_text" {
			return shortValue(value["text"])
		}
	}
	return "", false
}

func richLines(elements any) []string {
	var text strings.Builder
	list, _ := elements.([]any)
	for _, element := range list {
		text.WriteString(markup(element.(object)))
	}
	return indented("| ", strings.Split(text.String(), "\n"))
}

// markup writes one element of rich text.
func markup(element object) string {
	var text string
	switch element["type"] {
	case "text":
		text = fmt.Sprint(element["text"])
	case "user":
		text = fmt.Sprintf("<@%s>", element["user_id"])
	case "date":
		text = fmt.Sprintf("<!date^%s^%s|%s>", element["timestamp"], element["format"], element["fallback"])
	default:
		return "<" + strings.Join(linesOfObject(element), " ") + ">"
	}
	style, _ := element["style"].(object)
	marks := map[string]string{"bold": "*", "code": "`", "italic": "_", "strike": "~"}
	for _, name := range slices.Sorted(maps.Keys(style)) {
		if style[name] == true {
			text = marks[name] + text + marks[name]
		}
	}
	return text
}

func indented(prefix string, lines []string) []string {
	var result []string
	for _, line := range lines {
		result = append(result, strings.TrimRight(prefix+line, " "))
	}
	return result
}
