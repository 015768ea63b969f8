package jobs

import (
	"cmp"
	"context"

	"alsbot/internal/gate"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/internal/text/statewords"
	"alsbot/jobs/policy"
	"alsbot/jobs/reply"
	"alsbot/store"
)

// refuseRepeatedPress refuses a change from a button while a run with the same command is open. A button stays in its message after
// a press, so the same person or a colleague may press it again. Whoever types the command means to request it once more.
func (e *Engine) refuseRepeatedPress(ctx context.Context, ask reply.Ask, r runs.Run) error {
	if !ask.Pressed || policy.ReadOnly(r) {
		return nil
	}

	return e.st.View(ctx, func(tx store.Tx) error {
		ids, err := runs.Active(tx)
		if err != nil {
			return err
		}

		for _, id := range ids {
			head, _, err := runs.Head(tx, id)
			if err != nil {
				return err
			}
			// Typed still has the word `latest`, which the other run has replaced by the ID of a backup.
			isSameCommand := cmp.Or(head.Typed, head.Text) == r.Text && head.RetryOf == r.RetryOf
			if !isSameCommand || head.State.Final() {
				continue
			}

			open, _, err := runs.Get(tx, id)
			if err != nil {
				return err
			}
			if gate.IsAskedAhead(open) { // A schedule's request is for its next time, although its command names none.
				continue
			}
			return model.Refuse(model.Advise("To see it, type %s.", model.Typed("run "+id)),
				"Nothing new started: %s has already requested that as run %s (%s)", open.By.Name(), id, statewords.Plain(open.State))
		}
		return nil
	})
}
