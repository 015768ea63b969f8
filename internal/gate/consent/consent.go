// Package consent lets the command line ask its user before a restart or a replacement of data that nobody else has to approve.
// The engine decides which commands those are, so a mistake of the command line can't start one unasked.
package consent

import (
	"context"
	"time"
)

type required struct{}

// Require returns a context in which such a command starts only with the At and the Digest of its Question.
func Require(ctx context.Context) context.Context { return context.WithValue(ctx, required{}, true) }

// IsRequired reports whether a context comes from Require.
func IsRequired(ctx context.Context) bool { return ctx.Value(required{}) != nil }

// Question is the error of a command that has not started, because its requester has to agree first.
type Question struct { //nolint:errname // It is also the question that the command line gets as JSON.
	// Headline says what the command does, without a question mark. Lines has what an approver would read below it.
	Headline string
	Lines    []string
	// At and Digest identify the plan. Digest is "" for a group, whose clusters are planned at their turns.
	At     time.Time
	Digest string
}

func (q *Question) Error() string { return q.Headline + "?" }

// Proposal is a command that the command line sends with Require. At and Digest are set once the person has agreed.
type Proposal struct {
	Key, Text string
	At        time.Time `json:",omitzero"`
	Digest    string    `json:",omitempty"`
}
