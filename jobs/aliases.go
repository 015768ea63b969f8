package jobs

import (
	"context"
	"time"

	"alsbot/executor"
	"alsbot/internal/config"
	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/jobs/access"
	"alsbot/jobs/builtin"
	"alsbot/jobs/forms"
	"alsbot/jobs/identity"
	"alsbot/jobs/owners"
	"alsbot/jobs/reach"
	"alsbot/jobs/reply"
	"alsbot/jobs/schedule"
	"alsbot/jobs/worker"
	"alsbot/store"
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

// The types that the internal packages define.
type (
	// Directory answers who is who in Slack.
	Directory = access.Directory
	// Freshness says how old an answer of the Directory may be.
	Freshness = access.Freshness
	// Person is what Slack knows of a user ID.
	Person = access.Person
	// Standing is the kind of account that a person has in alsbot's workspace.
	Standing = access.Standing
	// Prober runs read-only steps on the nodes of the config's clusters.
	Prober = reach.Prober
	// RunList is the result of Engine.FindRuns.
	RunList = builtin.RunList
	// NotClusterError says that the config has no cluster of a name.
	NotClusterError = forms.NotClusterError
	// NotThereError says that a run's file is gone from its node, or has changed.
	NotThereError = worker.NotThereError
)

// A Cached answer of the Directory may be five minutes old. A Fresh answer is looked up now.
const (
	Cached = access.Cached
	Fresh  = access.Fresh
)

// The standings. Only FullMember and NotLookedUp have the access that the config gives.
const (
	Nobody      = access.Nobody
	FullMember  = access.FullMember
	NotLookedUp = access.NotLookedUp
	Guest       = access.Guest
	Stranger    = access.Stranger
	BotAccount  = access.BotAccount
	Deactivated = access.Deactivated
)

// The roles.
const (
	Viewer   = reply.Viewer
	Operator = reply.Operator
	Approver = reply.Approver
)

// Operations lists the operations of als and the built-in commands, in the order of help.
var Operations = builtin.Operations

// RunStates are the words by which people filter runs.
var RunStates = builtin.RunStates

// CoversAll reports whether an operation concerns all clusters when its command names none.
func CoversAll(op model.Operation) bool { return reply.CoversAll(op) }

// NeedsName reports whether an approver must type the name of the run's cluster to confirm the approval.
func NeedsName(r runs.Run) bool { return reply.NeedsName(r) }

// CommandOf returns a schedule's command as a person would type it.
func CommandOf(s config.Schedule) string { return schedule.CommandOf(s) }

// ForgetAnswers removes stored answers that are older than limit. It removes no more than most.
func ForgetAnswers(tx store.Tx, limit time.Time, most int) error {
	return builtin.ForgetAnswers(tx, limit, most)
}

// KnowCore records the address and the host keys of a cluster's core, and returns them.
func KnowCore(ctx context.Context, st store.Store, c config.Cluster) ([]string, error) {
	return identity.RecordCore(ctx, st, c)
}

// LeftBehind finds clusters that the config has renamed without `formerly`. It maps their stored names to their present names.
// cores comes from runs.Cores.
func LeftBehind(cfg *config.Config, cores map[string][]string) map[string]string {
	return identity.UndeclaredRenames(cfg, cores)
}

// Machines merges the nodes that alsbot reaches at the same address. The findings report merged nodes and nodes that aren't allowed.
func Machines(c config.Cluster, nodes []kato.Node) (machines []kato.Node, found []model.Finding) {
	return reach.Machines(c, nodes)
}

// NewProber is NewProber for any Runner.
func NewProber(cfg *config.Config, exec executor.Runner) *Prober {
	return reach.NewProber(cfg, exec)
}

// NextTimes returns the next n times of a schedule, as text in the schedule's time zone.
func NextTimes(s config.Schedule, now time.Time, n int) (times []string) {
	return schedule.NextTimes(s, now, n)
}

// Place identifies the directory in which a target keeps its commands.
func Place(t executor.Target) string { return worker.RunsDirID(t) }

// Renames maps the former names of clusters whose records have to move to their present names. The problems are names whose
// records would pass to another cluster. cores comes from runs.Cores.
func Renames(cfg *config.Config, cores map[string][]string) (present map[string]string, problems []config.Problem) {
	return identity.Renames(cfg, cores)
}

// Sent returns a target with the runs_dir to which a step was sent. The config may name another directory by now.
func Sent(t executor.Target, s runs.StepRecord) executor.Target { return worker.TargetAsSent(t, s) }

// Strangers returns a stopping finding for each node that the config doesn't allow.
func Strangers(c config.Cluster, nodes []kato.Node) (found []model.Finding) {
	return reach.ForeignNodes(c, nodes)
}

// Target returns how a node of a cluster is reached. The error is an *model.Refusal if the config doesn't allow the node.
func Target(c config.Cluster, nodes []kato.Node, node string) (executor.Target, error) {
	return reach.Target(c, nodes, node)
}

// TargetOf returns the machine and the account that a target leads to.
func TargetOf(node string, t executor.Target) model.Target { return reach.TargetOf(node, t) }

// TellOwners returns the hook that tells the owners of a cluster's apps about maintenance.
func TellOwners(cfg *config.Config) runs.EndHook { return owners.TellOwners(cfg) }

// WhatStays explains a rename that LeftBehind has found, and which line the config lacks.
func WhatStays(former, present string) string { return identity.RenameAdvice(former, present) }
