package jobs

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"alsbot/als"
	"alsbot/runs"
)

// Written asks the node of a running export how many bytes of the archive it has written. It returns 0 for other runs, and
// before the archive exists. It records nothing.
func (w *worker) Written(ctx context.Context, id string) (int64, error) {
	r, _, err := w.ledger.Load(ctx, id)
	i := r.InFlight()
	if err != nil || r.State != runs.Running || i < 0 {
		return 0, err
	}
	probe, writes := r.Steps[i].Step.SizeProbe()
	if !writes {
		return 0, nil
	}
	seen, err := w.prober.Probe(ctx, r.Cluster, []als.Step{probe})
	if err != nil || !seen[0].OK() {
		return 0, err
	}
	output := strings.TrimSpace(string(seen[0].Output))
	bytes, err := strconv.ParseInt(output[strings.LastIndexByte(output, '\n')+1:], 10, 64) // a login script may print first
	if err != nil {
		return 0, fmt.Errorf("reading the size of the archive of run %s: %w", id, err)
	}
	return bytes, nil
}
