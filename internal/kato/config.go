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

// ReadBool reads the answer true or false of `kato config get`. Anything else, or more than one value, is an error.
func ReadBool(out []byte) (bool, error) {
	// The value may lack its final newline, which mustn't count as a cut.
	out = append(bytes.TrimRight(out, "\n"), '\n')

	value := ""
	err := readLines(out, "the configuration", func(line string) bool {
		word := strings.ToLower(scalar(line))
		isBool := word == "true" || word == "false"
		// False makes the line an error, which is also right for a second value.
		if !isBool || value != "" {
			return false
		}
		value = word
		return true
	})
	return value == "true", err
}

// ReadList reads a list that `kato config get` printed as YAML, with one item in each line. An output without a list is an error, but an
// empty list is not.
func ReadList(out []byte) (items []string, err error) {
	err = readLines(out, "the list", func(line string) bool {
		item, isItem := strings.CutPrefix(strings.TrimSpace(line), "- ")
		if isItem {
			items = append(items, scalar(item))
		}
		return isItem || scalar(line) == "[]"
	})
	return items, err
}
