package week

import (
	"context"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"alsbot/executor"
)

// wire stands between alsbot and the nodes, and notes what passes.
type wire struct {
	executor.Runner

	mu        sync.Mutex
	commands  []command // the durable ones, each once, in order
	taken     int       // how many of them news has returned
	refused   bool      // the core didn't answer the last read
	rolesRead time.Time // when the roles were last read
}

// command is a durable command as alsbot sent it first.
type command struct {
	id, run, node, line string
	at                  time.Time
}

func (w *wire) Run(ctx context.Context, t executor.Target, c executor.Command, sink executor.Sink) (executor.Exit, error) {
	w.mu.Lock()
	if !slices.ContainsFunc(w.commands, func(sent command) bool { return sent.id == c.ID }) {
		run, _, _ := strings.Cut(c.ID, "-")
		w.commands = append(w.commands, command{id: c.ID, run: run, node: t.Name, line: strings.Join(c.Argv, " "), at: time.Now()})
	}
	w.mu.Unlock()
	return w.Runner.Run(ctx, t, c, sink)
}

func (w *wire) Exec(ctx context.Context, t executor.Target, argv []string, out io.Writer) (int, error) {
	status, err := w.Runner.Exec(ctx, t, argv, out)
	w.mu.Lock()
	defer w.mu.Unlock()
	if argv[0] == "kato" && ctx.Err() == nil {
		w.refused = err != nil
		if err == nil && argv[1] == "status" {
			w.rolesRead = time.Now()
		}
	}
	return status, err
}

// news returns the commands that were sent since its last call.
func (w *wire) news() []command {
	w.mu.Lock()
	defer w.mu.Unlock()
	news := w.commands[w.taken:]
	w.taken = len(w.commands)
	return news
}

// lastCheck returns whether the last read failed, and when the roles were last read.
func (w *wire) lastCheck() (failed bool, rolesRead time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.refused, w.rolesRead
}
