package app

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"

	"alsbot/internal/text/prose"
)

// connectionWarnings is the log of the executor of a check. It keeps the records that name a fix.
type connectionWarnings struct {
	mu sync.Mutex
	// nodes has the addresses for each warning, since a thousand hosts may share one.
	nodes map[string][]string
}

func (*connectionWarnings) Enabled(_ context.Context, level slog.Level) bool {
	return level >= slog.LevelWarn
}

func (w *connectionWarnings) WithAttrs([]slog.Attr) slog.Handler { return w }
func (w *connectionWarnings) WithGroup(string) slog.Handler      { return w }

func (w *connectionWarnings) Handle(_ context.Context, r slog.Record) error {
	values := map[string]string{}
	for a := range r.Attrs {
		values[a.Key] = a.Value.String()
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if text := r.Message + ": " + values["fix"]; values["fix"] != "" {
		w.nodes[text] = append(w.nodes[text], values["node"])
	}
	return nil
}

// lines returns one line for each warning.
func (w *connectionWarnings) lines() (all []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, text := range slices.Sorted(maps.Keys(w.nodes)) {
		all = append(all, prose.UpToThree(slices.Compact(slices.Sorted(slices.Values(w.nodes[text]))))+": "+text)
	}
	return all
}
