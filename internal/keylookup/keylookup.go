// Package keylookup has an option of executor.HostKeys that only alsbot itself uses. The option is here because every name that
// package executor exports is promised to other programs.
package keylookup

import "context"

type briefKey struct{}

// Brief returns a context with which HostKeys makes as few connections as it can, for a caller that logs in next.
//
// If known_hosts has keys for the host, HostKeys logs in and returns those keys. The executor keeps that connection for later calls.
// If known_hosts has no key, or the host shows another one, HostKeys returns only the first of the host's keys.
func Brief(ctx context.Context) context.Context { return context.WithValue(ctx, briefKey{}, true) }

// IsBrief reports whether a context comes from Brief.
func IsBrief(ctx context.Context) bool { return ctx.Value(briefKey{}) != nil }
