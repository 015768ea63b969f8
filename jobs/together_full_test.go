//go:build full

package jobs_test

import (
	"slices"
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/enginetest"
)

// This file needs the program uptime, which a base system lacks.

func TestReadsOnManyNodesRunTogether(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		command  string
		parallel bool
		want     []int
	}{{"uptime", false, []int{4}}, {"look", true, []int{4, 4}}, {"look", false, []int{1, 1, 1, 1, 1, 1, 1, 1}}} {
		withLook(t, c.parallel, 0, func(t *testing.T, h *enginetest.Rig) {
			id := h.Run("U0ANN", c.command)
			h.Pass(10 * slowRead)
			if got := beganAtOnce(h.Until(id, runs.Succeeded)); !slices.Equal(got, c.want) {
				t.Errorf("%+v: %v", c, got)
			}
		})
	}
}
