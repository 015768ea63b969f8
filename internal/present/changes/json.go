package changes

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
)

// WriteJSON writes the report as one object: `header`, and the list `changes` with one row on each line.
func (r Report) WriteJSON(w io.Writer) error { return writeList(w, r.Header, "changes", r.Rows) }

// WriteHostsJSON is like WriteJSON, with the list `packages` in place of `changes`. It has a row for each host and package.
func (r Report) WriteHostsJSON(w io.Writer) error {
	return writeList(w, r.Header, "packages", r.HostRows)
}

// writeList writes a JSON object with the header and a list under the key name. It writes the rows one by one as eachRow yields them,
// so that the list is never in memory.
func writeList[T any](w io.Writer, header Header, name string, eachRow func(func(T) error) error) error {
	out := bufio.NewWriter(w) // The writer keeps its first error, which Flush returns.
	encoder := json.NewEncoder(out)
	encoder.SetEscapeHTML(false)

	_, _ = out.WriteString(`{"header":`)
	if err := encoder.Encode(header); err != nil {
		return err
	}

	_, _ = out.WriteString(`,"` + name + `":[`)
	separator := ""
	err := eachRow(func(row T) error {
		_, _ = out.WriteString(separator)
		separator = ","
		return encoder.Encode(row)
	})
	if err != nil {
		return err
	}

	_, _ = out.WriteString("]}\n")
	return out.Flush()
}

// ReadJSON reads what WriteJSON wrote. It reads only the header at once. The rows are read when the report's Rows is called, which
// works only once, and which returns an error if the report breaks off.
func ReadJSON(in io.Reader) (r Report, err error) {
	decoder := json.NewDecoder(in)
	if err := expectTokens(decoder, json.Delim('{'), "header"); err != nil {
		return Report{}, err
	}
	if err := decoder.Decode(&r.Header); err != nil {
		return Report{}, err
	}
	if err := expectTokens(decoder, "changes", json.Delim('[')); err != nil {
		return Report{}, err
	}

	r.Rows = func(fn func(Row) error) error {
		for decoder.More() {
			var row Row
			if err := decoder.Decode(&row); err != nil {
				return err
			}
			if err := fn(row); err != nil {
				return err
			}
		}
		return expectTokens(decoder, json.Delim(']'), json.Delim('}'))
	}
	return r, nil
}

// expectTokens reads the next tokens, and returns an error unless they are the expected ones.
func expectTokens(decoder *json.Decoder, expected ...json.Token) error {
	for _, want := range expected {
		got, err := decoder.Token()
		if err != nil {
			return err
		}
		if got != want {
			return fmt.Errorf("the report has %v in place of %v", got, want)
		}
	}
	return nil
}
