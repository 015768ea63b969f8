package main

import (
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strings"

	"alsbot/executor"
	"alsbot/internal/model"
)

// advisedError is an error together with what to do about it.
type advisedError struct {
	error
	next string // next is the advice, in whole sentences.
}

func (a advisedError) Error() string { return a.error.Error() + ". " + a.next }
func (a advisedError) Unwrap() error { return a.error }

// splitAdvice splits an error's text into the problem and the advice. next is "" if the error has no separate advice.
func splitAdvice(err error) (what, next string) {
	var withAdvice advisedError
	var refusal *model.Refusal
	var nodeErr *executor.Error
	switch {
	case errors.As(err, &withAdvice):
		next = withAdvice.next
	case errors.As(err, &refusal):
		next = refusal.Next.Text
	case errors.As(err, &nodeErr):
		next = nodeErr.Next
	}

	return strings.TrimRight(strings.TrimSuffix(err.Error(), next), ".;: "), next
}

// asksJSON reports whether a command line asks for JSON, even if the rest of it
// is wrong.
func asksJSON(args []string) bool {
	return slices.Contains(args, "--json") || slices.Contains(args, "--json=true")
}

// printError prints why a command failed: for people, or as an object for programs.
func printError(out io.Writer, a advisor, err error, asJSON bool) {
	if !asJSON {
		a.showText(out, "alsbot: "+err.Error())
		return
	}

	what, next := splitAdvice(err)
	failure := struct {
		Error string `json:"error"`
		Next  string `json:"next,omitempty"`
	}{sanitize(what), sanitize(next)}
	_ = printJSON(out, failure) // A write error is ignored, because the exit status reports the failure too.
}

// printJSON prints a value on one line.
func printJSON(out io.Writer, v any) error {
	encoder := json.NewEncoder(out)
	encoder.SetEscapeHTML(false)
	return encoder.Encode(v)
}
