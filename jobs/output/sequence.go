package output

import (
	"context"
	"errors"
	"fmt"
	"io"

	"alsbot/internal/runs"
)

// writeMembers copies the output of each member of a sequence to w, below a line that names its cluster.
func (rd *Reader) writeMembers(ctx context.Context, seq runs.Run, w io.Writer, form Form) error {
	for _, m := range seq.Members {
		if !m.Began {
			continue
		}
		if _, err := fmt.Fprintf(w, "== @%s, run %s\n", m.Cluster, m.Run); err != nil {
			return err
		}
		// Retention removes the run of a member before the sequence, which has ended later.
		if err := rd.WriteOutput(ctx, m.Run, w, form); err != nil && !errors.As(err, new(*runs.NotFoundError)) {
			return err
		}
	}

	return nil
}
