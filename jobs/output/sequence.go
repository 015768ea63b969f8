package output

import (
	"context"
	"errors"
	"fmt"
	"io"

	"alsbot/internal/runs"
)

// writeMembers copies the output of a change on a group, seq, to w. Each cluster that began its work has a run of its own, whose output
// follows a line that names the cluster.
func (rd *Reader) writeMembers(ctx context.Context, seq runs.Run, w io.Writer, form Form) error {
	for _, member := range seq.Members {
		if !member.Began {
			continue
		}
		if _, err := fmt.Fprintf(w, "== @%s, run %s\n", member.Cluster, member.Run); err != nil {
			return err
		}

		// Retention may have removed a cluster's run before the group's run, which ended later.
		err := rd.WriteOutput(ctx, member.Run, w, form)
		if _, isGone := errors.AsType[*runs.NotFoundError](err); err != nil && !isGone {
			return err
		}
	}

	return nil
}
