package enginetest

import (
	"testing"

	"alsbot/internal/runs"
)

// Installing returns a rig on which `patch install` runs and does not end.
func Installing(t *testing.T) (*Rig, string) {
	t.Helper()
	h := New(t, nil)
	return h, h.Install()
}

// Install begins a `patch install` that does not end, and returns its ID.
func (h *Rig) Install() string {
	h.T.Helper()
	h.Fault("silent", "yes:patch install")
	id := h.Run("U0ANN", "patch install")
	h.Until(id, runs.Awaiting)
	h.Press("U0BOB", id, true)
	h.Begun(id)
	return id
}

// Lost returns a rig on which `patch install` was lost.
func Lost(t *testing.T) (*Rig, string) {
	t.Helper()
	h := New(t, nil)
	return h, h.Lose()
}

// Lose makes a `patch install` that is lost, and returns its ID.
func (h *Rig) Lose() string {
	h.T.Helper()
	id := h.Install()
	h.Stop()
	name := h.Config.Clusters[0].Name
	h.Config.Clusters[0].Name = "other"
	h.Open()
	h.Until(id, runs.Lost)
	h.Stop()
	h.Config.Clusters[0].Name = name
	h.Open()
	return id
}
