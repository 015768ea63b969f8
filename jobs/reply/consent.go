package reply

import "time"

// Question is the error of a command that has not started, because its requester has to agree first. See Ask.NeedsConsent.
type Question struct { //nolint:errname // It is also the question that the command line gets as JSON.
	// Headline says what the command does, without a question mark. Lines contains what an approver would read below it.
	Headline string
	Lines    []string
	// At and Digest identify the plan. Digest is "" for a group, whose clusters are planned at their turns.
	At     time.Time
	Digest string
}

func (q *Question) Error() string { return q.Headline + "?" }

// Proposal is a command from a person at a terminal. At and Digest are those of its Question, once the person agreed.
type Proposal struct {
	Key, Text string
	At        time.Time `json:",omitzero"`
	Digest    string    `json:",omitempty"`
}
