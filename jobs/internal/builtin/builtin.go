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

	"alsbot/als"
	"alsbot/config"
	"alsbot/jobs/internal/access"
	"alsbot/jobs/internal/output"
	"alsbot/jobs/internal/queue"
	"alsbot/jobs/reply"
	"alsbot/runs"
	"alsbot/store"
)

// RecordRefused has the audit log know of a command that was understood and
// refused, and of a decision that was typed. A typing mistake is neither.
func (b *Handler) RecordRefused(ctx context.Context, a reply.Ask, req als.Request, ans reply.Answer) {
	if !ans.Bad {
		return
	}
	about := ""
	switch words := decisionWords(a.Text); {
	case len(words) > 1:
		about = strings.ToLower(words[1])
	case words == nil && req.Operation == "":
		return
	}
	if op, ok := b.Commands.Find(req.Operation); ok && op.Builtin {
		about = req.Arg(0)
	}
	f := runs.Refusal{By: a.By, Cluster: req.Cluster, What: reply.OneLine(a.Text), Why: ans.Text}
	if r, _, err := b.Ledger.Load(ctx, about); err == nil {
		f.Run, f.Cluster = r.ID, r.Request.Cluster
	}
	access.RecordRefusal(ctx, b.Ledger, b.Log, f)
}

// Handler answers the built-in commands from the store and the config.
type Handler struct {
	Config   *config.Config
	Store    store.Store
	Ledger   *runs.Ledger
	Log      *slog.Logger
	Commands als.Catalogue
	Rights   *access.Rights
	Queues   *queue.Manager
	Outputs  *output.Reader
	Kick     func(run string) // wakes the driver of a run
}

// definition is one of alsbot's own commands: its grammar, its help and its answer,
// which is a reply or another command that is asked for instead. Without either
// it becomes a run.
type definition struct {
	op      als.Operation
	effect  als.Effect
	reply   func(call, context.Context) (reply.Answer, error)
	instead func(call, context.Context) (command string, err error)
}

// call is one of alsbot's own commands, as it was asked for.
type call struct {
	*Handler
	reply.Ask
	req als.Request
}

// definitions lists alsbot's own commands in the order of help.
var definitions = []definition{
	helpCommand, clustersCommand, whoamiCommand, dailyCommand,
	runsCommand, runCommand, outputCommand, cancelCommand, retryCommand, acknowledgeCommand, approvalsCommand, auditCommand,
	scheduleListCommand, scheduleRunCommand, schedulePauseCommand, scheduleResumeCommand, freezeCommand, unfreezeCommand,
	acceptCommand,
}

// Operations is everything that can be asked for, in the order of help: what
// als knows, and alsbot's own commands.
var Operations = catalogue(definitions)

func catalogue(own []definition) als.Catalogue {
	var all als.Catalogue
	for _, op := range als.Operations {
		all = append(all, op.WithCommonFlags())
	}
	for _, b := range own {
		op := b.op
		if _, known := all.Find(op.Name); known {
			continue // the parser's own
		}
		op.Family, op.Builtin = als.FamilyBuiltin, b.reply != nil || b.instead != nil
		op.Effect = func(als.Request) als.Effect { return b.effect }
		all = append(all, op)
	}
	return all
}

// storedAnswer is the answer to a delivery, so the same delivery gets the same
// answer and has no second effect.
type storedAnswer struct {
	At     time.Time    `json:"at"`
	Answer reply.Answer `json:"answer"`
}

var storedAnswers = store.Bucket[storedAnswer]{Name: "deliveries"} // key of a delivery

// Answer answers one of alsbot's own commands, or returns the command to ask
// for instead. A command that changes something stores its answer, so the same
// delivery changes nothing twice.
func (b *Handler) Answer(ctx context.Context, a reply.Ask, req als.Request) (ans reply.Answer, instead string, err error) {
	command := b.find(req.Operation)
	changes := command.effect != als.Read
	if changes {
		var done storedAnswer
		var again bool
		if err := b.Store.View(ctx, func(tx store.Tx) (err error) {
			done, again, err = storedAnswers.Get(tx, a.Key)
			return err
		}); err != nil || again {
			return done.Answer, "", err
		}
	}
	ans, instead, err = b.call(ctx, command, call{b, a, req})
	if err != nil {
		ans, err = reply.Refused(err)
		return ans, "", err
	}
	if ans.Bad || !changes || instead != "" {
		return ans, instead, nil
	}
	return ans, "", b.Store.Update(ctx, func(tx store.Tx) error {
		return storedAnswers.Put(tx, a.Key, storedAnswer{At: time.Now(), Answer: ans})
	})
}

// find returns one of alsbot's own commands. The parser knows no others.
func (b *Handler) find(name string) definition {
	i := slices.IndexFunc(definitions, func(c definition) bool { return c.op.Name == name })
	return definitions[i]
}

func (b *Handler) call(ctx context.Context, command definition, c call) (ans reply.Answer, instead string, err error) {
	if c.req.Cluster != "" {
		if c.req.Cluster, err = b.Rights.ResolveCluster(ctx, c.By, c.req.Cluster, ""); err != nil {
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

// insteadOf returns a request as the command to ask for instead of the call. A
// reason that was typed with the call is the request's.
func (c call) insteadOf(req als.Request) string {
	req.Reason = cmp.Or(c.req.Reason, req.Reason)
	return als.Command(req)
}

// ForgetAnswers removes up to most answers from before limit.
func ForgetAnswers(tx store.Tx, limit time.Time, most int) error {
	return storedAnswers.DeleteFunc(tx, store.Range{}, most, func(_ string, d storedAnswer) bool { return d.At.Before(limit) })
}
