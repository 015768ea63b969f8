package changes

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
)

// WriteJSON writes the report as one object: `header`, and the list `changes` with one row on each line.
func (r Report) WriteJSON(w io.Writer) error { return writeList(w, r.Header, "changes", r.Rows) }

// WriteHostsJSON is like WriteJSON, with the list `packages` in place of `changes`. It has a row for each host and package.
func (r Report) WriteHostsJSON(w io.Writer) error {
	return writeList(w, r.Header, "packages", r.HostRows)
}

func writeList[T any](w io.Writer, header Header, name string, rows func(func(T) error) error) error {
	out := bufio.NewWriter(w) // It keeps the first error, and Flush returns that.
	values := json.NewEncoder(out)
	values.SetEscapeHTML(false)
	_, _ = out.WriteString(`{"header":`)
	if err := values.Encode(header); err != nil {
		return err
	}

	_, _ = out.WriteString(`,"` + name + `":[`)
	separator := ""
	err := rows(func(row T) error {
		_, _ = out.WriteString(separator)
		separator = ","
		return values.Encode(row)
	})
	if err != nil {
		return err
	}

	_, _ = out.WriteString("]}\n")
	return out.Flush()
}

// ReadJSON reads what WriteJSON has written. The rows are read when Rows is called, which works once. A report that breaks off is an
// error there.
func ReadJSON(in io.Reader) (r Report, err error) {
	values := json.NewDecoder(in)
	if err := errors.Join(expect(values, json.Delim('{'), "header"), values.Decode(&r.Header)); err != nil {
		return r, err
	}

	r.Rows = func(fn func(Row) error) error {
		for values.More() {
			var row Row
			if err := values.Decode(&row); err != nil {
				return err
			}
			if err := fn(row); err != nil {
				return err
			}
		}
		return expect(values, json.Delim(']'), json.Delim('}'))
	}

	return r, expect(values, "changes", json.Delim('['))
}

// expect reads tokens, and returns an error unless they are the wanted ones.
func expect(values *json.Decoder, wanted ...json.Token) error {
	for _, want := range wanted {
		if got, err := values.Token(); err != nil {
			return err
		} else if got != want {
			return fmt.Errorf("the report has %v in place of %v", got, want)
		}
	}
	return nil
}
