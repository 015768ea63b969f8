package reach

import (
	"errors"
	"slices"
	"strings"

	"alsbot/executor"
	"alsbot/internal/config"
	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/store"
)

// UnreachableError is an error of the executor which means that a cluster's core can't be reached.
type UnreachableError struct {
	error
	Sentence string // "@prod is unreachable: 10.0.0.10 refuses connections"
	Clause   string // "unreachable: 10.0.0.10 refuses connections"
	Fix      model.Advice
}

// Unwrap returns the executor's error.
func (u *UnreachableError) Unwrap() error { return u.error }

// AsUnreachable wraps the error of a call to t in an UnreachableError if t is the cluster's core and can't be reached. Other errors
// stay as they are: a refused login or a changed host key has its own cause and fix.
func AsUnreachable(cfg *config.Config, cluster string, t executor.Target, err error) error {
	c, ok := cfg.Cluster(cluster)
	if !ok || t.Addr != c.Core {
		return err
	}
	if contact := noContact(c, t, err); contact.Lost() && !contact.Login { // Login means that a key or a setting is the cause.
		return &UnreachableError{error: err, Sentence: contact.Sentence(c.Name), Clause: "unreachable: " + contact.Cause, Fix: contact.Fix}
	}
	return err
}

// NextStep returns the advice for a run that failed with this error.
func (u *UnreachableError) NextStep(run string) model.Advice {
	fix := u.Fix
	fix.Text = strings.ToUpper(fix.Text[:1]) + fix.Text[1:] // SplitAdvice gives every unreachable node a fix.
	return model.Advise("%s, then type %s.", fix, model.Typed("retry "+run))
}

// Explain splits an error into what happened and how to fix it. It leaves out the node, because the caller shows the step and the
// node.
func Explain(err error) (what string, fix model.Advice) {
	var refusal *model.Refusal
	var nodeErr *executor.Error
	switch {
	case errors.As(err, &refusal):
		return refusal.Text, refusal.Next
	case errors.As(err, &nodeErr):
		bare, fix := SplitAdvice(nodeErr)
		bare.Node = ""
		return bare.Error(), fix
	case errors.Is(err, store.ErrTooLong):
		return "the answer is more than alsbot can store", model.Advise("divide the cluster into smaller ones in the config")
	}

	return err.Error(), model.Advice{}
}

// SplitAdvice returns an error of the executor without its advice, and the advice separately.
func SplitAdvice(err *executor.Error) (bare executor.Error, fix model.Advice) {
	bare = *err
	fix = model.Advice{Text: err.Next, Commands: err.Commands}
	bare.Next = ""
	bare.Commands = nil

	isContactError := err.Kind == executor.Unreachable || err.Kind == executor.Interrupted
	if fix.Empty() && isContactError {
		fix = model.Advise("check that the node is up and reachable")
	}
	return bare, fix
}

// hasKind reports whether err is an error of the executor, of one of some kinds.
func hasKind(err error, kinds ...executor.Kind) bool {
	nodeErr, ok := errors.AsType[*executor.Error](err)
	return ok && slices.Contains(kinds, nodeErr.Kind)
}

// NodeName returns the node of an executor's error as people know it, without its cluster.
func NodeName(err *executor.Error) string {
	name, _, _ := strings.Cut(err.Node, " (@")
	return kato.NodeName(name)
}
