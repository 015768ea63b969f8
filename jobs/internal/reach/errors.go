package reach

import (
	"errors"
	"strings"

	"alsbot/als"
	"alsbot/config"
	"alsbot/executor"
)

// UnreachableError is an error of the executor which means that a cluster's core can't be reached.
type UnreachableError struct {
	error
	Sentence string // "@prod is unreachable: 10.0.0.10 refuses connections"
	Fix      als.Advice
}

func (u *UnreachableError) Unwrap() error { return u.error }

// AsUnreachable wraps the error of a call to t in an unreachableError if t is the cluster's core and can't be reached.
// Other errors stay as they are: a refused login or a changed host key has its own cause and fix.
func AsUnreachable(cfg *config.Config, cluster string, t executor.Target, err error) error {
	c, ok := cfg.Cluster(cluster)
	if !ok || t.Addr != c.Core {
		return err
	}
	if contact := noContact(c, t, err); contact.Lost() && !contact.Login {
		return &UnreachableError{error: err, Sentence: contact.Sentence(c.Name), Fix: contact.Fix}
	}
	return err
}

// NextStep returns the one next step after a run has failed for this reason.
func (u *UnreachableError) NextStep(run string) als.Advice {
	fix := u.Fix
	fix.Text = strings.ToUpper(fix.Text[:1]) + fix.Text[1:] // withoutAdvice gives every unreachable node a fix.
	return als.Advise("%s, then type %s.", fix, als.Typed("retry "+run))
}

// What went wrong and what to do about it are two things: people find the
// first as the run's story and the second under Next.

// Explain is an error for people who are told beside it which step it was and
// on which node: what happened, and what to do about it, if that is known.
func Explain(err error) (what string, mend als.Advice) {
	var refused *als.Refusal
	var node *executor.Error
	switch {
	case errors.As(err, &refused):
		return refused.Text, refused.Next
	case errors.As(err, &node):
		bare, mend := SplitAdvice(node)
		bare.Node = ""
		return bare.Error(), mend
	}
	return err.Error(), als.Advice{}
}

// SplitAdvice takes from an executor's error what to do about it.
func SplitAdvice(err *executor.Error) (bare executor.Error, mend als.Advice) {
	bare, mend = *err, als.Advice{Text: err.Next, Commands: err.Commands}
	bare.Next, bare.Commands = "", nil
	if mend.Empty() && (err.Kind == executor.Unreachable || err.Kind == executor.Interrupted) {
		mend = als.Advise("check that the node is up and reachable")
	}
	return bare, mend
}
