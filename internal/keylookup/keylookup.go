// Package keylookup has the options of executor.HostKeys that only alsbot itself uses. They are here because every name that
// package executor exports is promised to other programs.
package keylookup

import "context"

// Effort says how many connections HostKeys makes. sshd and firewalls hold each of them against the caller's address.
type Effort int

// These are the efforts.
const (
	// EachKey makes a connection for each type of key.
	EachKey Effort = iota
	// OneKey returns the key that a login would be shown. If the host has no key of a listed type, that is the first of its keys.
	OneKey
	// BeforeLogin is OneKey for a caller that logs in next. If known_hosts has keys for the host, HostKeys logs in and returns those
	// keys. The executor keeps that connection for later calls.
	BeforeLogin
)

type effortKey struct{}

// With returns a context with an effort.
func With(ctx context.Context, e Effort) context.Context {
	return context.WithValue(ctx, effortKey{}, e)
}

// Of returns the effort of a context.
func Of(ctx context.Context) Effort {
	e, _ := ctx.Value(effortKey{}).(Effort)
	return e
}
