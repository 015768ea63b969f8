package model

import (
	"fmt"
	"io"
	"strconv"
	"strings"

	"alsbot/internal/model/cause"
	"alsbot/internal/text/printed"
)

// Refusal is a request that cannot be carried out as it stands. alsbot tells
// the person who made it, and nothing runs.
type Refusal struct { //nolint:errname // people see its text as it is
	Text string // what is wrong
	Next Advice // what to type instead
	// Lacks is true if an argument is missing, which a form can ask for.
	Lacks bool
	// Cause has no code if the command itself is at fault.
	Cause cause.Cause
}

// NothingStarted returns a refusal whose text, which is a clause, follows the words "Nothing started".
func NothingStarted(r Refusal) *Refusal {
	r.Cause.Clause = r.Text
	r.Text = "Nothing started: " + r.Text
	return &r
}

// AndNothingStarted returns a refusal whose text is followed by the sentence "Nothing started".
func AndNothingStarted(r Refusal) *Refusal {
	r.Cause.Clause = r.Text
	r.Text += ". Nothing started"
	return &r
}

// Unanswered returns a refusal that is no fault of the command: a node has given no usable answer.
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

// FindingOf turns a reader's error into a finding.
func FindingOf(level Level, err error) Finding {
	if r, ok := err.(*Refusal); ok { //nolint:errorlint // ReadStep returns it as it is
		return Finding{Level: level, Text: r.Text, Fix: r.Next}
	}
	return Finding{Level: level, Text: err.Error()}
}

// Refuse returns a Refusal: next is what to do instead, the format says what
// is wrong. A string for %q is what a person typed, and becomes code.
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

func (w typedWord) Format(f fmt.State, verb rune) {
	text := fmt.Sprintf(fmt.FormatString(f, verb), string(w))
	if verb == 'q' {
		text = Code(string(w))
	}
	_, _ = io.WriteString(f, text) // Writing to memory cannot fail.
}

// Code returns a word that a person typed as code, for a sentence. In quotation marks it could read
// as alsbot's own words, since many characters look like one that ends them.
func Code(word string) string {
	if strings.TrimSpace(word) == "" {
		return strconv.Quote(word)
	}
	return "`" + printed.Printable(word, 200) + "`"
}
