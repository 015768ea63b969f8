// Package dialog asks questions on a terminal, one line for each. Ctrl-C ends any question at once.
package dialog

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"golang.org/x/term"

	"alsbot/internal/text/prose"
)

// Dialog talks to the person at the terminal, or to the program that reads the output.
type Dialog struct {
	In  *os.File
	Out io.Writer
	// Show prints a text for the screen. It leaves an indented line as it is.
	Show func(text string)
	// TakesDefaults answers each question with its default, without asking.
	TakesDefaults bool
}

// HasTerminal reports whether somebody can type an answer.
func (d *Dialog) HasTerminal() bool { return term.IsTerminal(int(d.In.Fd())) }

// Asks reports whether the questions with a default are asked.
func (d *Dialog) Asks() bool { return d.HasTerminal() && !d.TakesDefaults }

// Say prints an empty line, and then the given lines.
func (d *Dialog) Say(lines ...string) { d.Show("\n" + strings.Join(lines, "\n")) }

// List prints a heading and its items, or nothing if there are no items.
func (d *Dialog) List(heading string, items []string) {
	if len(items) > 0 {
		d.Say(heading, "- "+strings.Join(items, "\n- "))
	}
}

// Question consists of an explanation, a short prompt, and the default answer that Enter gives.
type Question struct{ About, Prompt, Default string }

// Ask repeats a question until take accepts the answer by returning nil. It shows each error of take, except for a cancellation, which it
// returns. If nobody can be asked, take gets the default, and Ask returns take's error.
func (d *Dialog) Ask(ctx context.Context, q Question, take func(answer string) error) error {
	if !d.Asks() {
		return take(q.Default)
	}

	d.Say(q.About)
	if q.Default != "" {
		q.Prompt += " [" + q.Default + "]"
	}

	for {
		answer, err := d.read(ctx, q.Prompt+" ", (*term.Terminal).ReadLine)
		if err != nil {
			return err
		}

		if answer == "" {
			answer = q.Default
		}

		err = take(answer)
		if err == nil || errors.Is(err, context.Canceled) {
			return err
		}

		d.Show(prose.Sentence(err.Error()))
	}
}

// Confirm asks a question whose answer is yes or no. With an error, isYes is false.
func (d *Dialog) Confirm(ctx context.Context, q Question) (isYes bool, err error) {
	err = d.Ask(ctx, q, func(answer string) error {
		switch strings.ToLower(answer) {
		case "y", "yes":
			isYes = true
		case "n", "no":
		default:
			return errors.New("type yes or no")
		}
		return nil
	})

	return isYes, err
}

// Secret reads a line without showing it. It needs a terminal.
func (d *Dialog) Secret(ctx context.Context, prompt string) (string, error) {
	return d.read(ctx, "", func(t *term.Terminal) (string, error) { return t.ReadPassword(prompt + " (stays hidden): ") })
}

// read shows a prompt, and reads one line with readLine. It returns context.Canceled for Ctrl-C and at the end of the input.
// It switches the terminal's echo off before the prompt appears, and always restores the terminal.
func (d *Dialog) read(ctx context.Context, prompt string, readLine func(*term.Terminal) (string, error)) (string, error) {
	fd := int(d.In.Fd())
	before, err := term.MakeRaw(fd)
	if err != nil {
		return "", fmt.Errorf("reading from the terminal: %w", err)
	}
	defer term.Restore(fd, before) //nolint:errcheck // Only a terminal that is gone can't be restored.

	editor := term.NewTerminal(byteWiseTerminal{d.In, d.Out}, prompt)
	if columns, lines, err := term.GetSize(fd); err == nil && columns > 0 {
		_ = editor.SetSize(columns, lines) // If the output is broken, the first read fails too.
	}

	// The read blocks, so it runs in a goroutine while this one also waits for ctx.
	typed := make(chan string, 1)
	go func() {
		defer close(typed)
		if line, err := readLine(editor); err == nil || errors.Is(err, term.ErrPasteIndicator) {
			typed <- line
		}
	}()

	select {
	case line, isAnswered := <-typed:
		if isAnswered {
			return strings.TrimSpace(line), nil
		}
	case <-ctx.Done():
	}

	_, _ = io.WriteString(d.Out, "\r\n")
	return "", context.Canceled
}

// byteWiseTerminal is a terminal that is read one byte at a time, so that the second of two pasted lines is left for the next question.
type byteWiseTerminal struct {
	in io.Reader
	io.Writer
}

func (t byteWiseTerminal) Read(p []byte) (int, error) { return t.in.Read(p[:min(len(p), 1)]) }
