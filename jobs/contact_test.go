package jobs_test

import (
	"os"
	"strings"
	"testing"
	"time"

	"alsbot/internal/health/problem"
	"alsbot/internal/health/report"
	"alsbot/internal/runs"
	"alsbot/sim/enginetest"
	"alsbot/sim/sweep"
	"alsbot/store"
)

func knownOfProd(t *testing.T, h *enginetest.Rig) report.Cluster {
	t.Helper()
	w, err := h.Engine.Watched(t.Context(), "prod")
	must(t, err)
	return w
}

// Whatever fails to reach the core records that, and whatever reaches it again ends the outage.
func TestEveryAttemptRecordsContact(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	h := enginetest.New(t, nil)
	for command, state := range map[string]runs.State{"version": runs.Failed, "restart dea": runs.Failed, "daily": runs.Succeeded} {
		good := h.Until(h.Run("U0ANN", "status"), runs.Succeeded)
		h.Fault("down@10.0.0.10", "yes")
		h.Until(h.Run("U0ANN", command), state)
		w := knownOfProd(t, h)
		problems := w.Health(time.Now()).Problems
		if len(problems) != 1 || problems[0].Kind != problem.Unreachable || w.Contact.Reached.Before(good.Started) {
			t.Errorf("after %s: %+v, %+v", command, problems, w.Contact)
		}
		h.Until(h.Run("U0ANN", command), state)
		if again := knownOfProd(t, h).Contact; !again.Since.Equal(w.Contact.Since) {
			t.Errorf("after a second %s, the outage began at %s, not at %s", command, again.Since, w.Contact.Since)
		}
		h.Fault("down@10.0.0.10", "")
		h.Until(h.Run("U0ANN", "version"), runs.Succeeded)
		if health := knownOfProd(t, h).Health(time.Now()); health.Contact.State != report.Good || health.Roles.State != report.Unknown {
			t.Errorf("the core is back, and nothing has read its roles: %+v", health)
		}
	}
}

// Successful reads don't write the contact again.
func TestReadsDoNotWriteTheContact(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, nil)
	h.Until(h.Run("U0ANN", "version"), runs.Succeeded)
	first := knownOfProd(t, h).Contact
	h.Until(h.Run("U0ANN", "status"), runs.Succeeded)
	if now := knownOfProd(t, h).Contact; first.At.IsZero() || !now.At.Equal(first.At) {
		t.Errorf("written at %s, and at %s", first.At, now.At)
	}
}

// A node other than the core says nothing about contact with the cluster.
func TestAnotherNodeIsNotTheCore(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, nil)
	h.Fault("down@10.0.0.11", "yes")
	r := h.Until(h.Run("U0ANN", "export cluster"), runs.Failed)
	if c := knownOfProd(t, h).Contact; c.Lost() || strings.Contains(r.Why(), "@prod is unreachable") {
		t.Errorf("%+v; %s", c, r.Why())
	}
}

// A host key that alsbot doesn't trust ends the contact too, and keeps its own cause and fix.
func TestAnUnknownHostKeyKeepsItsFix(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, nil)
	h.Offline(func(store.Tx) error { return os.WriteFile(h.Config.Clusters[0].KnownHosts, nil, 0o600) })
	for _, command := range []string{"status", "restart dea"} {
		r := h.Until(h.Run("U0ANN", command), runs.Failed)
		if strings.Contains(r.Why(), "unreachable") || !strings.Contains(r.Next.Text, "alsbot trust prod") {
			t.Errorf("%s: %s; %s", command, r.Why(), r.Next)
		}
	}
	if c := knownOfProd(t, h).Contact; !c.Lost() || !c.Login || !strings.Contains(c.Fix.Text, "alsbot trust prod") {
		t.Errorf("%+v", c)
	}
}
