// Package state decides whether a change of a cluster worked, by the same rules for every operation.
//
// A reading of the cluster gives facts, and an operation declares the desired state. Comparing the two shows before a run whether there
// is anything to do, after the run whether to read again, and in the end whether the run worked. What else a run changed is the
// difference between the states before and after it.
package state

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
)

// Subject is what a fact is about, such as the role dea on 10.0.0.12.
type Subject struct {
	Kind string // Kind is the type of the subject, such as role or version.
	Name string // Name is "" if there is only one subject of the kind.
	Node string // Node is "" if the subject is the whole cluster.
}

func (s Subject) String() string {
	words := cmp.Or(s.Name, s.Kind)
	if s.Node != "" {
		words += " on " + s.Node
	}
	return words
}

// ID returns the subject as it is stored: role/dea@10.0.0.12.
func (s Subject) ID() string { return s.Kind + "/" + s.Name + "@" + s.Node }

// MarshalText implements encoding.TextMarshaler.
func (s Subject) MarshalText() ([]byte, error) { return []byte(s.ID()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (s *Subject) UnmarshalText(text []byte) error {
	slash, at := bytes.IndexByte(text, '/'), bytes.LastIndexByte(text, '@')
	if slash < 0 || at < slash {
		return fmt.Errorf("subject %q is not KIND/NAME@NODE", text)
	}
	s.Kind = string(text[:slash])
	s.Name = string(text[slash+1 : at])
	s.Node = string(text[at+1:])
	return nil
}

// Fact is what a reading found out about a subject.
type Fact struct {
	Value string `json:"value,omitempty"` // Value uses the same words for all versions of kato.
	// Unread says why the value is unknown. Value is "" then.
	Unread string `json:"unread,omitempty"`
	// Moving is true if another reading may soon find something else: a role starts, a node reboots.
	Moving bool `json:"moving,omitempty"`
}

func (f Fact) String() string {
	if f.Value != "" {
		return f.Value
	}
	return "unknown: " + cmp.Or(f.Unread, "nothing tells it")
}

// State holds the facts of one reading. A subject that it lacks is unknown, and never counts as healthy.
type State map[Subject]Fact

// Change is a subject for which two readings found different values.
type Change struct {
	Subject Subject `json:"subject"`
	Before  string  `json:"before"`
	After   string  `json:"after"`
}

func (c Change) String() string { return c.Subject.String() + " is " + c.After + ", was " + c.Before }

// Changes returns the side effects of a run, sorted: the things, such as roles or versions, whose values differ between s and later.
// It leaves out those in desired, which the run was meant to change. A value counts as changed only if it could be read both times.
func (s State) Changes(later State, desired []Desired) (changes []Change) {
	for subject, before := range s {
		after := later[subject]
		wasReadTwice := before.Value != "" && after.Value != ""
		if !wasReadTwice || before.Value == after.Value {
			continue
		}

		isIntended := slices.ContainsFunc(desired, func(d Desired) bool { return d.Subject == subject })
		if !isIntended {
			changes = append(changes, Change{Subject: subject, Before: before.Value, After: after.Value})
		}
	}

	slices.SortFunc(changes, func(a, b Change) int { return cmp.Compare(a.Subject.String(), b.Subject.String()) })
	return changes
}
