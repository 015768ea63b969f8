package model

import (
	"maps"
	"slices"
)

// FlagNode names the node that a request is about. Several families of operations take it.
const FlagNode = "node"

// FlagSkip names the plain hosts that a request leaves out.
const FlagSkip = "skip"

// Flags that every change takes.
const (
	FlagAt         = "at"
	FlagBreakGlass = "break-glass"
)

// FlagReason gives the reason for a request. Every command takes it.
const FlagReason = "reason"

// CommonFlags are the flags that every change takes. They say how a run starts, not what it does.
var CommonFlags = []Flag{
	{Name: FlagAt, Kind: KindTime, Common: true, Label: "Start later",
		Help: `start later, in the cluster's time zone: "Sat 02:00", "tomorrow 2am", "in 2h"`},
	{Name: FlagBreakGlass, Common: true, Label: "break glass: in an emergency, start without approval and notify everybody",
		Help: "in an emergency, start without approval and notify everybody; works only if approval.break_glass in the config allows it"},
}

// WithCommonFlags returns the operation with CommonFlags added, unless it is built in or only reads.
func (op Operation) WithCommonFlags() Operation {
	if !op.Builtin && op.Effect(Request{Operation: op.Name}) != Read {
		op.Flags = slices.Concat(op.Flags, CommonFlags)
	}
	return op
}

// Plain returns the request without CommonFlags, which only say how its run starts.
func (r Request) Plain() Request {
	r.Flags = maps.Clone(r.Flags)
	for _, f := range CommonFlags {
		delete(r.Flags, f.Name)
	}
	return r
}

// NodeFlag returns the --node flag of an operation that only reads.
func NodeFlag(help string) []Flag { return []Flag{{Name: FlagNode, Kind: KindIP, Help: help}} }

// WithNode adds the --node of a request to a kato command. Without it, kato would act on another node.
func (r Request) WithNode(argv ...string) []string {
	if r.Has(FlagNode) {
		argv = append(argv, "--node", r.Flag(FlagNode))
	}
	return argv
}

// RequireFlags returns a refusal for the first of these flags that the request uses and the cluster's kato doesn't support.
func (c Cluster) RequireFlags(r Request, flags []Flag) error {
	for _, f := range flags {
		if r.Has(f.Name) && !c.HasFlag(f) {
			return Refuse(Advise("Leave it out."), "%s has no --%s", c.KatoName(), f.Name)
		}
	}
	return nil
}

// HasFlag reports whether the cluster's version of the admin tool kato supports a flag. Flags name their first version in the numbering
// of Stackato, the product on which ALS is based. So it translates an ALS version first.
func (c Cluster) HasFlag(f Flag) bool {
	version := c.Version
	switch {
	case c.Generation == ALS10:
		version = "3.0"
	case version == "" || IsALSVersion(version): // ALS 1.1 or later
		version = "3.4.2"
	}

	// Since is the first version of Stackato that supports the flag, or "" if all do.
	// Comparing strings is enough, because no part of these versions has two digits.
	return version >= f.Since
}
