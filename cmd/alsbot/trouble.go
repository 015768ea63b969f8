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

// advised is an error and what to do about it.
type advised struct {
	error
	next string // next is the advice, in whole sentences.
}

func (a advised) Error() string { return a.error.Error() + ". " + a.next }
func (a advised) Unwrap() error { return a.error }

// apart splits an error into the problem and the advice. next is "" if the error has no separate advice.
func apart(err error) (what, next string) {
	var own advised
	var refused *model.Refusal
	var node *executor.Error
	switch {
	case errors.As(err, &own):
		next = own.next
	case errors.As(err, &refused):
		next = refused.Next.Text
	case errors.As(err, &node):
		next = node.Next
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
	what, next := apart(err)
	_ = printJSON(out, struct {
		Error string `json:"error"`
		Next  string `json:"next,omitempty"`
	}{inert(what), inert(next)}) // A write error is ignored, because the exit status reports the failure too.
}

// printJSON prints a value on one line.
func printJSON(out io.Writer, v any) error {
	e := json.NewEncoder(out)
	e.SetEscapeHTML(false)
	return e.Encode(v)
}
