package kato

import (
	"bytes"
	"regexp"
	"strings"
)

var rubyQuoted = regexp.MustCompile(`^(?:! )?(?:'(.*)'|"(.*)")$`)

// scalar returns the value of a YAML scalar on one line, without a leading "--- " and without quotes, including the form
// ! '…' that old Ruby versions write.
func scalar(text string) string {
	text = strings.TrimPrefix(strings.TrimSpace(text), "--- ")
	if m := rubyQuoted.FindStringSubmatch(text); m != nil {
		return strings.ReplaceAll(m[1]+m[2], "''", "'")
	}
	return text
}

// ReadBool reads true or false. Anything else, or more than one of them, is an
// error.
func ReadBool(out []byte) (bool, error) {
	value := ""
	err := readLines(append(bytes.TrimRight(out, "\n"), '\n'), "the configuration", func(line string) bool {
		v := strings.ToLower(scalar(line))
		if value != "" || v != "true" && v != "false" {
			return false
		}
		value = v
		return true
	})
	return value == "true", err
}

// ReadList reads a list that `kato config get` printed as YAML, one item a
// line. An output without a list is an error; an empty list is not.
func ReadList(out []byte) (items []string, err error) {
	err = readLines(out, "the list", func(line string) bool {
		item, is := strings.CutPrefix(strings.TrimSpace(line), "- ")
		if is {
			items = append(items, scalar(item))
		}
		return is || scalar(line) == "[]"
	})
	return items, err
}
