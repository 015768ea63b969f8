package model

import (
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"alsbot/internal/model/cause"
	"alsbot/internal/text/printed"
)

// Refusal is the error for a request that cannot be carried out as it stands. alsbot shows it to the person who made the request, and
// nothing runs.
type Refusal struct { //nolint:errname // people see its text as it is
	Text string // what is wrong
	Next Advice // what to type instead
	// Lacks is true if an argument is missing, which a form can ask for.
	Lacks bool
	// Input names the part of the command that is wrong, if that is known. A form shows the refusal there.
	Input Input
	// Cause has no code if the command itself is at fault.
	Cause cause.Cause
}

// Input names a part of a command, as its usage does: a flag with its dashes, such as "--until", or a parameter, such as "ID".
type Input string

// FlagInput returns the Input for a flag's name.
func FlagInput(name string) Input { return Input("--" + name) }

// Blame marks a refusal as being about the input, and returns it. It returns any other error, and nil, unchanged.
func (in Input) Blame(err error) error {
	if refusal, isRefusal := errors.AsType[*Refusal](err); isRefusal {
		refusal.Input = in
	}
	return err
}

// NothingStarted returns the refusal with "Nothing started: " before its text, which is a clause. Cause.Clause keeps the bare text.
func NothingStarted(r Refusal) *Refusal {
	r.Cause.Clause = r.Text
	r.Text = "Nothing started: " + r.Text
	return &r
}

// AndNothingStarted returns the refusal with the sentence "Nothing started" after its text. Cause.Clause keeps the bare text.
func AndNothingStarted(r Refusal) *Refusal {
	r.Cause.Clause = r.Text
	r.Text += ". Nothing started"
	return &r
}

// Unanswered returns the refusal, marked as no fault of the command: a node gave no usable answer.
func Unanswered(r Refusal) *Refusal {
	r.Cause.Code = cause.NoAnswer
	return &r
}

func (r *Refusal) Error() string {
	if r.Next.Empty() {
		return r.Text
	}
	return r.Text + ". " + r.Next.Text
}

// FindingOf turns an error from the checks of a plan into a warning or a blocker, as level says. If the error is a Refusal, its advice
// on what to do becomes the finding's fix.
func FindingOf(level Level, err error) Finding {
	if r, ok := err.(*Refusal); ok { //nolint:errorlint // ReadStep returns it as it is
		return Finding{Level: level, Text: r.Text, Fix: r.Next}
	}
	return Finding{Level: level, Text: err.Error()}
}

// Refuse returns the error that tells a person why their command can't be carried out. next says what to do instead, and format and
// args say what is wrong, as in fmt.Sprintf. Use %q for a string that a person typed: it is made printable and put into back-ticks.
func Refuse(next Advice, format string, args ...any) *Refusal {
	for i, arg := range args {
		if word, ok := arg.(string); ok {
			args[i] = typedWord(word)
		}
	}
	return &Refusal{Text: fmt.Sprintf(format, args...), Next: next}
}

// typedWord is a word that a person typed. The verb %q formats it with Code.
type typedWord string

// Format implements fmt.Formatter. Every verb except %q formats the word like a string.
func (w typedWord) Format(f fmt.State, verb rune) {
	text := fmt.Sprintf(fmt.FormatString(f, verb), string(w))
	if verb == 'q' {
		text = Code(string(w))
	}
	_, _ = io.WriteString(f, text) // Writing to memory cannot fail.
}

// Code puts a word that a person typed into back-ticks, for a sentence. It doesn't use quotation marks, because many characters look
// like a closing mark, so that the rest of the word could be read as alsbot's own text. Only a blank word gets quotation marks.
func Code(word string) string {
	const maxWordBytes = 200

	if strings.TrimSpace(word) == "" {
		return strconv.Quote(word)
	}
	return "`" + printed.Printable(word, maxWordBytes) + "`"
}
