// Package builtin answers alsbot's own commands, such as `runs`, `cancel` and `freeze`. They use the store and the config, and
// contact no cluster.
package builtin

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"strings"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/runs"
	"alsbot/jobs/access"
	"alsbot/jobs/output"
	"alsbot/jobs/queue"
	"alsbot/jobs/reply"
	"alsbot/store"
)

// RecordRefused writes to the audit log a command that was understood and refused, or a decision that was typed. It doesn't record
// typing mistakes.
func (h *Handler) RecordRefused(ctx context.Context, a reply.Ask, req model.Request, ans reply.Answer) {
	if !ans.Bad {
		return
	}
	decision := decisionWords(a.Text)
	isTypingMistake := decision == nil && req.Operation == ""
	if isTypingMistake {
		return
	}

	// If the text names a run, the entry belongs to that run and its cluster.
	runID := ""
	if len(decision) > 1 {
		runID = strings.ToLower(decision[1])
	}
	if op, ok := h.Commands.Find(req.Operation); ok && op.Builtin {
		runID = req.Arg(0)
	}

	refusal := runs.Refusal{By: a.By, Cluster: req.Cluster, What: reply.OneLine(a.Text), Why: ans.Text}
	if r, _, err := h.Ledger.Load(ctx, runID); err == nil {
		refusal.Run, refusal.Cluster = r.ID, r.Request.Cluster
	}
	access.RecordRefusal(ctx, h.Ledger, h.Log, refusal)
}

// Handler answers the built-in commands from the store and the config.
type Handler struct {
	Config   *config.Config
	Store    store.Store
	Ledger   *runs.Ledger
	Log      *slog.Logger
	Commands model.Catalogue
	Rights   *access.Rights
	Queues   *queue.Manager
	Outputs  *output.Reader
	Kick     func(run string) // wakes the driver of a run
	// ReviewSuspects inspects the hosts that failed with suspect updates, as Planner.ReviewSuspects does.
	ReviewSuspects func(context.Context, runs.Run) error

	listings sharedRead[[]listedCluster] // The health of a cluster is computed from its recent runs, which takes milliseconds.
	notables sharedRead[notable]         // After a bad night, the first line of `runs` counts hundreds of runs.
}

// definition is a built-in command: its grammar, its help and its answer. The function reply answers at once. The function instead
// returns another command, which is requested in place of this one. A command with neither function becomes a run.
type definition struct {
	op      model.Operation
	onHosts model.Operation // onHosts is set if the help differs for plain hosts.
	effect  model.Effect
	reply   func(call, context.Context) (reply.Answer, error)
	instead func(call, context.Context) (command string, err error)
	// takesRemoved is true for a command that may name a cluster which was removed from the config. Such a command calls resolve itself.
	takesRemoved bool
}

// call is one use of a built-in command.
type call struct {
	*Handler
	reply.Ask
	req model.Request
}

// definitions lists the built-in commands in the order of help.
var definitions = []definition{
	helpCommand, clustersCommand, problemsCommand, muteCommand, unmuteCommand, whoamiCommand, dailyCommand,
	runsCommand, runCommand, outputCommand, cancelCommand, retryCommand, undoCommand, acknowledgeCommand,
	approvalsCommand, auditCommand, changesCommand,
	scheduleListCommand, scheduleRunCommand, schedulePauseCommand, scheduleResumeCommand, freezeCommand, unfreezeCommand,
	acceptCommand,
}

// Operations lists the operations of als and the built-in commands, in the order of help.
var Operations = catalogue(definitions)

// catalogue returns the operations on clusters, followed by the given built-in commands.
func catalogue(builtins []definition) model.Catalogue {
	var commands model.Catalogue
	for _, op := range ops.Operations {
		commands = append(commands, op.WithCommonFlags())
	}

	for _, def := range builtins {
		if _, known := commands.Find(def.op.Name); known {
			continue // The parser defines this command itself.
		}
		op := def.completed(def.op)
		if def.onHosts.Name != "" {
			op = model.Both(op, def.completed(def.onHosts))
		}
		commands = append(commands, op)
	}

	return commands
}

// completed returns op, the grammar and help of a built-in command, with the fields that follow from the command's definition.
// op is either the general form of the command, or its form for plain hosts.
func (d definition) completed(op model.Operation) model.Operation {
	op.Family = model.FamilyBuiltin
	op.Builtin = d.reply != nil || d.instead != nil
	op.Effect = model.FixedEffect(d.effect)
	return op
}

// storedAnswer is the answer to one delivery of a command. If the delivery is repeated, it gets the same answer and has no second
// effect.
type storedAnswer struct {
	At     time.Time    `json:"at"`
	Answer reply.Answer `json:"answer"`
}

var storedAnswers = store.Bucket[storedAnswer]{Name: "deliveries"} // by the key of the delivery

// Answer answers a built-in command such as `runs`. For `retry` and `schedule run`, it returns in instead the command to request in their
// place. A command that changes something stores its answer, so that it has no second effect if Slack delivers it again.
func (h *Handler) Answer(ctx context.Context, a reply.Ask, req model.Request) (ans reply.Answer, instead string, err error) {
	command := h.find(req.Operation)
	isChange := command.effect != model.Read
	if isChange {
		var stored storedAnswer
		var isRepeated bool
		err := h.Store.View(ctx, func(tx store.Tx) (err error) {
			stored, isRepeated, err = storedAnswers.Get(tx, a.Key)
			return err
		})
		if err != nil || isRepeated {
			return stored.Answer, "", err
		}
	}

	ans, instead, err = h.call(ctx, command, call{h, a, req})
	if err != nil {
		ans, err = reply.Refused(err)
		return ans, "", err
	}

	madeChange := isChange && !ans.Bad && instead == ""
	if !madeChange {
		return ans, instead, nil
	}

	return ans, "", h.Store.Update(ctx, func(tx store.Tx) error {
		return storedAnswers.Put(tx, a.Key, storedAnswer{At: time.Now(), Answer: ans})
	})
}

// find returns the definition of a built-in command. The name must be one that the parser has accepted.
func (h *Handler) find(name string) definition {
	i := slices.IndexFunc(definitions, func(def definition) bool { return def.op.Name == name })
	return definitions[i]
}

// call runs a built-in command, after it has resolved the cluster or the group that the command names. A command such as `retry` gives no
// answer, and returns in instead the text of another command to request.
func (h *Handler) call(ctx context.Context, command definition, c call) (ans reply.Answer, instead string, err error) {
	// A command that accepts the name of a removed cluster resolves the name itself.
	if !command.takesRemoved {
		if c.req, err = c.resolve(ctx); err != nil {
			return ans, "", err
		}
	}

	if command.instead != nil {
		instead, err = command.instead(c, ctx)
		return ans, instead, err
	}

	ans, err = command.reply(c, ctx)
	return ans, "", err
}

// insteadOf returns the text of req, as the command to request in place of the call. A reason that was typed with the call replaces the
// reason of req.
func (c call) insteadOf(req model.Request) string {
	req.Reason = cmp.Or(c.req.Reason, req.Reason)
	return req.Command()
}

// ForgetAnswers removes the stored answers from before limit. most is the largest number of answers that one call removes.
func ForgetAnswers(tx store.Tx, limit time.Time, most int) error {
	return storedAnswers.DeleteFunc(tx, store.Range{}, most, func(_ string, stored storedAnswer) bool { return stored.At.Before(limit) })
}
