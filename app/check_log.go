package app

import (
	"context"
	"log/slog"
	"sync"
)

// connectionWarnings is the log of the executor of a check. It keeps the records that name a fix, once for each node.
type connectionWarnings struct{ seen *sync.Map }

func (w connectionWarnings) Enabled(_ context.Context, level slog.Level) bool {
	return level >= slog.LevelWarn
}
func (w connectionWarnings) WithAttrs([]slog.Attr) slog.Handler { return w }
func (w connectionWarnings) WithGroup(string) slog.Handler      { return w }

func (w connectionWarnings) Handle(_ context.Context, r slog.Record) error {
	values := map[string]string{}
	for a := range r.Attrs {
		values[a.Key] = a.Value.String()
	}
	if values["fix"] != "" {
		w.seen.Store(values["node"]+": "+r.Message+": "+values["fix"], true)
	}
	return nil
}

func (w connectionWarnings) texts(yield func(string) bool) {
	w.seen.Range(func(text, _ any) bool { return yield(text.(string)) })
}
