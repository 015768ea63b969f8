package jobs

import (
	"alsbot/als"
	"alsbot/jobs/reply"
	"alsbot/runs"
)

// The values that pass between the engine and its user interfaces. Package reply defines them.
type (
	// Ask is a command as a person or a schedule gave it.
	Ask = reply.Ask
	// Shown identifies the plan of a Preview.
	Shown = reply.Shown
	// Answer is the immediate reply to a command.
	Answer = reply.Answer
	// Filled is a command for a form or a button.
	Filled = reply.Filled
	// Form has what a person can fill in instead of typing a command.
	Form = reply.Form
	// Names has the values that the store knows for the arguments of commands.
	Names = reply.Names
	// Choice is a value that a form offers.
	Choice = reply.Choice
	// Preview is what a command would do, as a form shows it before it is sent.
	Preview = reply.Preview
	// Home is the overview for one person.
	Home = reply.Home
	// Request is a run that waits for approval.
	Request = reply.Request
	// NextRun is a schedule and when it runs next.
	NextRun = reply.NextRun
	// Role is the access that a person has to a cluster.
	Role = reply.Role
)

// The roles.
const (
	Viewer   = reply.Viewer
	Operator = reply.Operator
	Approver = reply.Approver
)

// CoversAll reports whether an operation concerns all clusters when its command names none.
func CoversAll(op als.Operation) bool { return reply.CoversAll(op) }

// NeedsName reports whether an approver must type the name of the run's cluster to confirm the approval.
func NeedsName(r runs.Run) bool { return reply.NeedsName(r) }
