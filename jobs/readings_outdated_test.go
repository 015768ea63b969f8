package jobs_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/planning/impact"
	"alsbot/internal/runs"
	"alsbot/sim/enginetest"
	"alsbot/sim/sweep"
	"alsbot/store"
)

// What another run changes while alsbot looks at the cluster once more is seen
// before the approved run starts: here an export that replaces the archive whose
// SHA-256 was approved, just when that has been read.
func TestAChangeDuringTheLastLookIsSeen(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	v := enginetest.NewVault(t, config.Keep{})
	archive := filepath.Join(v.Cluster.Path(enginetest.Filesystem, "/mnt/nas"), "old.tgz")
	v.Export("export node " + archive)
	id := v.Run("U0ANN", "import node "+archive+" --node "+enginetest.Filesystem)
	v.Until(id, runs.Awaiting)

	// The export is ahead in the queue, and its kato is held until the import's check has read the archive.
	v.Fault("slow", "200ms:data export")
	export := v.Run("U0ANN", "export node "+archive)
	var exporting int
	v.Eventually("runs", "the second export", func(store.Tx) (bool, error) {
		calls, err := v.Cluster.Called("data", "export")
		exporting = calls[len(calls)-1].PID
		return len(calls) == 2, err
	})
	must(t, v.Cluster.Hold(exporting))

	// The next to compute a SHA-256 keeps it to itself while the file held is there.
	dir := t.TempDir()
	armed, held := filepath.Join(dir, "armed"), filepath.Join(dir, "held")
	script := "#!/bin/sh\nsum=$(/usr/bin/sha256sum \"$@\")\nif mv " + armed + " " + held + " 2>/dev/null; then\n  while [ -e " + held + " ]; do sleep 0.05; done\nfi\necho \"$sum\"\n"
	bin := filepath.Join(v.Cluster.Home(enginetest.Filesystem), "bin", "sha256sum")
	if err := errors.Join(os.WriteFile(bin, []byte(script), 0o755), os.WriteFile(armed, nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	v.Press("U0BOB", id, true)
	for limit := time.Now().Add(enginetest.Safety); ; time.Sleep(10 * time.Millisecond) {
		if _, err := os.Stat(held); err == nil {
			break
		} else if !errors.Is(err, fs.ErrNotExist) || time.Now().After(limit) {
			t.Fatalf("nobody reads the archive: %v", err)
		}
	}
	must(t, v.Cluster.Free(exporting))
	v.Until(export, runs.Succeeded)
	if err := os.Remove(held); err != nil {
		t.Fatal(err)
	}
	if r := v.Until(id, runs.Void); !strings.Contains(r.Trouble, "sha256 was ") {
		t.Errorf("it is void because %s", r.Trouble)
	}
	v.Called(0, "data", "import")
}

// A look is outdated by a change that was requested days before it, and had waited for its
// window since.
func TestAChangeThatWaitedForItsWindowOutdatesALook(t *testing.T) {
	t.Parallel()
	enginetest.Bubble(t, func(c *config.Config) { c.Approval.ExpiresAfter = 7 * 24 * time.Hour }, func(t *testing.T, h *enginetest.Rig) {
		stop := h.Until(h.Run("U0ANN", "stop router"), runs.Awaiting).ID
		h.Away(3 * 24 * time.Hour)
		h.Until(h.Run("U0DAN", "version"), runs.Succeeded)
		h.Away(2 * 24 * time.Hour)
		for _, look := range []string{"patch status", "status"} {
			h.Until(h.Run("U0DAN", look), runs.Succeeded)
		}
		h.Pass(time.Second)
		h.Press("U0BOB", stop, true)
		h.Until(stop, runs.Succeeded)
		w, err := h.Engine.Watched(t.Context(), "prod")
		if err != nil || w.Roles == nil || w.Roles.Run != stop && w.Roles.Since != stop {
			t.Errorf("run %s has stopped the router since, and Home says %+v (%v)", stop, w.Roles, err)
		}
	})
}

// A look that began before a change doesn't know of it, however late it ended: a node can
// take long over its last answer.
func TestAChangeDuringALookOutdatesIt(t *testing.T) {
	t.Parallel()
	enginetest.Bubble(t, nil, func(t *testing.T, h *enginetest.Rig) {
		h.Fault("slow", "1s:status")
		look := h.Run("U0DAN", "status")
		h.Pass(time.Second)
		h.Fault("slow", "")
		stop := h.Run("U0ANN", "stop router")
		h.Until(stop, runs.Awaiting)
		h.Press("U0BOB", stop, true)
		h.Until(stop, runs.Succeeded)
		h.Until(look, runs.Running)
		h.Until(look, runs.Succeeded)
		w, err := h.Engine.Watched(t.Context(), "prod")
		if err != nil || w.Roles == nil || w.Roles.Run != stop && w.Roles.Since != stop {
			t.Errorf("run %s has stopped the router since, and Home says %+v (%v)", stop, w.Roles, err)
		}
	})
}

// How long one role took says nothing of the whole cluster.
func TestHowLongItTookLastTimeIsOfTheSame(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, nil)
	one := h.Run("U0ANN", "restart router")
	h.Until(one, runs.Awaiting)
	h.Press("U0BOB", one, true)
	h.Until(one, runs.Succeeded)
	for text, known := range map[string]bool{"plan restart router": true, "plan restart": false, "plan restart dea": false} {
		if r := h.Until(h.Run("U0ANN", text), runs.Succeeded); strings.HasPrefix(impact.Of(*r.Plan).Last, "It took ") != known {
			t.Errorf("%s: %q", text, impact.Of(*r.Plan).Last)
		}
	}
}
