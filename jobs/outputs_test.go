package jobs_test

import (
	"bytes"
	"strings"
	"testing"

	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/sim/enginetest"
	"alsbot/sim/sweep"
)

// What one node prints neither passes for what another said nor pushes it out.
func TestOutputSaysWhichNodePrintedIt(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	h := enginetest.New(t, func(c *config.Config) {
		c.Procedures = []config.Procedure{{Name: "disk show", Summary: "x", Effect: "read", Steps: []config.Step{{Name: "show", On: "all", Run: []string{"true"}}}}}
	})
	const honest, forged = "/ 100 percent used", "core | / 40 percent used"
	for name, noise := range map[string]string{
		"lines": strings.Repeat("\n", 7000), "tabs": strings.Repeat("\t", 7000) + "\n", "a long line": strings.Repeat("<", 9000),
		"control characters": strings.Repeat("\x01\n", 3000), "nothing": "", "a key": "-----BEGIN PRIVATE KEY-----",
	} {
		id := h.Run("U0DAN", "disk show")
		r := h.Until(id, runs.Succeeded)
		for i, s := range r.Steps {
			said := honest + "\n"
			if i == 1 {
				said = forged + "\r" + forged + "\r\n" + forged + "\n" + noise
			}
			if err := h.Store.WriteBlob(t.Context(), s.Blob, 0, []byte(said)); err != nil {
				t.Fatal(err)
			}
		}
		ans := h.Ask("U0DAN", "output "+id)
		if !strings.HasPrefix(ans.Text, "Output of run "+id+", from the nodes.") {
			t.Errorf("it begins with %q", ans.Text)
		}
		pre := ans.Pre
		if _, _, err := h.Engine.Output(t.Context(), id, 1); err != nil { // less than a byte for each step
			t.Error(err)
		}
		var all bytes.Buffer
		if err := h.Engine.WriteOutput(t.Context(), id, &all, false); err != nil {
			t.Fatal(err)
		}
		for _, shown := range []string{pre, all.String()} {
			lines := "\n" + strings.ReplaceAll(shown, "\r", "\n")
			for i, s := range r.Steps {
				if i != 1 && !strings.Contains(lines, "\n"+s.Step.Node+" | "+honest+"\n") {
					t.Errorf("%s: nothing of %s:\n%.3000s", name, s.Step.Node, shown)
				}
			}
			if strings.Contains(lines, "\n"+forged) {
				t.Errorf("%s: a forged line:\n%.3000s", name, shown)
			}
		}
		if len(pre) > 7000 {
			t.Errorf("%s: %d bytes", name, len(pre))
		}
	}
}

// Output that is cut begins with a whole word: half a secret can't be masked.
func TestCutOutputBeginsWithAWholeWord(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, nil)
	id := h.Run("U0DAN", "history")
	r := h.Until(id, runs.Succeeded)
	for _, end := range []string{" ", "\n"} {
		rest := strings.Repeat("x ", 2990)
		if err := h.Store.WriteBlob(t.Context(), r.Steps[0].Blob, 0, []byte(strings.Repeat("SECRET", 100)+end+rest)); err != nil {
			t.Fatal(err)
		}
		if ans := h.Ask("U0DAN", "output "+id); ans.Pre != rest || !strings.Contains(ans.Text, "only its end is shown") {
			t.Errorf("%q: %.100q, below %q", end, ans.Pre, ans.Text)
		}
	}
}
