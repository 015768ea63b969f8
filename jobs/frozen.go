package jobs

import (
	"context"

	"alsbot/runs"
	"alsbot/store"
)

// Frozen returns a clause about the freeze in which a request for approval would start, such as "@prod is frozen until …". It returns
// "" if there is none. A failure is only logged, because the request has to be shown anyway, and the gate is asked again at approval.
func (e *Engine) Frozen(ctx context.Context, r runs.Run) (why string) {
	if r.State != runs.Awaiting {
		return ""
	}
	err := e.st.View(ctx, func(tx store.Tx) (err error) {
		why, err = e.forms.Frozen(tx, r)
		return err
	})
	if err != nil {
		e.log.Warn("reading whether a request falls into a freeze", "run", r.ID, "error", err)
	}
	return why
}
