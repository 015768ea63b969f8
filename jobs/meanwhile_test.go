package jobs_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/config/window"
	"alsbot/internal/runs"
	"alsbot/jobs/access"
	"alsbot/sim/enginetest"
	"alsbot/sim/node"
)

// What changes between a request and the command, while alsbot's config is reloaded or
// hooks run.

// gated returns a step that waits until open is called.
func gated(t *testing.T) (wait config.Step, open func()) {
	gate := filepath.Join(t.TempDir(), "gate")
	return config.Step{Name: "wait", On: "core", Run: []string{"sh", "-c", "while ! test -e " + gate + "; do sleep 0.1; done"}}, func() {
		if err := os.WriteFile(gate, nil, 0o600); err != nil {
			t.Error(err)
		}
	}
}

// The words of a request that waits mean something else by a changed config: it ends.
func TestARequestMeansWhatItMeantThen(t *testing.T) {
	enginetest.Long(t)
	wait, open := gated(t)
	h := enginetest.New(t, func(c *config.Config) {
		c.Procedures = []config.Procedure{
			{Name: "hold", Summary: "x", Effect: "change", Steps: []config.Step{wait}},
			{Name: "db drop", Summary: "x", Effect: "change", Params: []config.Param{{Name: "NAME", Kind: "name"}}, Steps: []config.Step{{Name: "look", On: "core", Run: []string{"echo", "{NAME}"}}}},
			{Name: "db wipe", Summary: "x", Effect: "destroy", Params: []config.Param{{Name: "NAME", Kind: "name"}}, Steps: []config.Step{{Name: "wipe", On: "core", Run: []string{"echo", "{NAME}"}}}},
		}
	})
	h.Begun(h.Run("U0ANN", "hold"))
	queued, asked := h.Run("U0ANN", "db drop customers"), h.Run("U0ANN", "db wipe customers")
	h.Until(queued, runs.Queued)
	h.Until(asked, runs.Awaiting)
	changed(h, func(c *config.Config) {
		for i := range c.Procedures[1:] {
			p := &c.Procedures[1+i]
			p.Effect, p.Params = "destroy", []config.Param{{Name: "ENV", Kind: "name"}, {Name: "NAME", Kind: "name"}}
			p.Steps = []config.Step{{Name: "drop", On: "core", Run: []string{"echo", "/data/{ENV}/{NAME}"}}}
		}
	})
	open()
	h.Press("U0BOB", asked, true)
	for _, id := range []string{queued, asked} {
		if r := h.Until(id, runs.Void, runs.Failed); !strings.Contains(r.Trouble, "now defines `db ") || len(r.Steps) > 0 {
			t.Errorf("%s: %s %s %+v", r.Text, r.State, r.Trouble, r.Steps)
		}
	}
}

// A step goes to the machine of the plan, with the secret that was shown, or nowhere.
func TestAStepGoesWhereThePlanSays(t *testing.T) {
	enginetest.Long(t)
	for name, tt := range map[string]struct {
		change func(*config.Config)
		want   string
	}{
		"another address": {func(c *config.Config) {
			at := c.Clusters[0].Addresses
			at["10.0.0.12"], at["10.0.0.11"] = at["10.0.0.11"], at["10.0.0.12"]
		}, "the config has changed: the address of 10.0.0.12 was "},
		"no secret": {func(c *config.Config) { c.Procedures[0].Steps[1].Name = "other" }, "the config no longer has procedures[db wipe].wipe.secret"},
	} {
		wait, open := gated(t)
		h := enginetest.New(t, func(c *config.Config) {
			c.Procedures = []config.Procedure{{Name: "db wipe", Summary: "x", Effect: "change", Steps: []config.Step{wait,
				{Name: "wipe", On: "10.0.0.12", Run: []string{"cat"}, Secret: "SECRET-A"}}}}
		})
		id := h.Run("U0ANN", "db wipe")
		h.Until(id, runs.Awaiting) // for the secret
		h.Press("U0BOB", id, true)
		h.Begun(id)
		changed(h, tt.change)
		open()
		if r := h.Until(id, runs.Succeeded, runs.Failed, runs.Unconfirmed); r.State != runs.Failed || !strings.Contains(r.Steps[1].Trouble, tt.want) || r.Steps[1].Exit != nil {
			t.Errorf("%s: %s %+v", name, r.State, r.Steps[1])
		}
	}
}

// Hooks before a command may take hours. What has changed until then was approved by
// nobody.
func TestTheClusterChangesWhileHooksRun(t *testing.T) {
	enginetest.Long(t)
	wait, open := gated(t)
	h := enginetest.New(t, func(c *config.Config) {
		c.Approval.Effects = nil
		c.Hooks = []config.Hook{{Around: "patch install", OnFailure: "stop", Before: []config.Step{wait}, After: []config.Step{{Name: "tidy", On: "core", Run: []string{"true"}}}},
			{Around: "restart", OnFailure: "stop", Before: []config.Step{{Name: "say so", On: "core", Run: []string{"true"}}}}}
	})
	id := h.Run("U0ANN", "patch install")
	h.Begun(id)
	if err := h.Cluster.Publish(node.Patch{Name: "unseen", Description: "x", Severity: "required", Roles: []string{"mysql"}}); err != nil {
		t.Fatal(err)
	}
	open()
	r := h.Until(id, runs.Succeeded, runs.Failed, runs.Unconfirmed)
	if r.State != runs.Failed || !strings.Contains(r.Steps[1].Trouble, "the cluster changed while the hooks ran: ") || r.Steps[2].Exit == nil {
		t.Errorf("%s %s: %+v", r.State, r.Verdict.Summary, r.Steps)
	}
	h.Called(0, "patch", "install")
	if r := h.Until(h.Run("U0ANN", "restart router"), runs.Succeeded, runs.Failed, runs.Unconfirmed); r.State != runs.Succeeded {
		t.Errorf("with a hook, a good restart is %s: %s", r.State, r.Verdict.Summary)
	}
}

// approved returns a run that has been approved and has begun.
func approved(h *enginetest.Rig, text string) string {
	id := h.Run("U0ANN", text)
	h.Until(id, runs.Awaiting)
	h.Press("U0BOB", id, true)
	h.Begun(id)
	return id
}

// A step that its node never got is still only for the user who was approved.
func TestAStepIsForTheUserWhoWasShown(t *testing.T) {
	t.Parallel()
	out := filepath.Join(t.TempDir(), "who")
	wait, open := gated(t)
	h := enginetest.New(t, func(c *config.Config) {
		c.Procedures = []config.Procedure{{Name: "db wipe", Summary: "x", Effect: "destroy", Steps: []config.Step{wait,
			{Name: "wipe", On: "10.0.0.12", Run: []string{"sh", "-c", "echo $USER > " + out}}}}}
	})
	id := approved(h, "db wipe")
	h.Fault("down@10.0.0.12", "yes")
	open()
	for r := h.Until(id, runs.Running); len(r.Steps) < 2 || !r.Steps[1].Sent || r.Remark == ""; r = h.Until(id, runs.Running) {
		time.Sleep(20 * time.Millisecond)
	}
	changed(h, func(c *config.Config) { c.Clusters[0].RunAs = "root" })
	h.Fault("down@10.0.0.12", "")
	h.Until(id, runs.Lost, runs.Failed)
	if b, err := os.ReadFile(out); err == nil {
		t.Errorf("the step ran as %s", b)
	}
}

// If the cluster has changed while a hook ran, nothing of the command runs, also where
// it would go on after a failure on one node.
func TestNothingFollowsAChangeDuringHooks(t *testing.T) {
	t.Parallel()
	wait, open := gated(t)
	h := enginetest.New(t, func(c *config.Config) {
		c.Hooks = []config.Hook{{Around: "stop", OnFailure: "stop", Before: []config.Step{wait}}}
	})
	id := approved(h, "stop dea")
	must(t, h.Cluster.Update(func(s *node.State) { s.Nodes["10.0.0.11"].Roles["dea"] = &node.Role{State: "RUNNING"} }))
	open()
	h.Until(id, runs.Failed, runs.Unconfirmed)
	h.Called(0, "stop")
}

// A hook may outlast the window that its command needs.
func TestTheWindowClosesDuringHooks(t *testing.T) {
	t.Parallel()
	wait, open := gated(t)
	h := enginetest.New(t, func(c *config.Config) {
		c.Hooks = []config.Hook{{Around: "restart", OnFailure: "stop", Before: []config.Step{wait}}}
	})
	id := approved(h, "restart router")
	changed(h, func(c *config.Config) { // as if hours had passed
		w, err := window.Parse(time.Now().UTC().Add(48*time.Hour).Format("Mon") + " 02:00-05:00 UTC")
		must(t, err)
		c.Clusters[0].Windows = append(c.Clusters[0].Windows, w)
	})
	open()
	h.Until(id, runs.Failed, runs.Unconfirmed)
	h.Called(0, "restart")
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// One list of kato is read before another run's change and one after it. That is no
// contradiction of kato's, and the request gets its true answer.
func TestALookDuringAChange(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	kato, armed := filepath.Join(dir, "kato"), filepath.Join(dir, "armed")
	must(t, os.WriteFile(kato, []byte("#!/bin/sh\n[ \"$*\" = \"patch status\" ] && rm "+armed+" 2>/dev/null && { echo 'No updates available to be installed.'; exit 0; }\nexec kato \"$@\"\n"), 0o755))
	h := enginetest.New(t, func(c *config.Config) { c.Clusters[0].Kato = kato })
	h.Fault("silent", "yes:patch install")
	h.Begun(approved(h, "patch install"))
	must(t, os.WriteFile(armed, nil, 0o600))
	r := h.Until(h.Run("U0ANN", "patch install no-such-patch"), runs.Failed)
	if _, err := os.Stat(armed); err == nil || !strings.Contains(r.Trouble, "no patch") {
		t.Errorf("list read: %v; %s", err != nil, r.Trouble)
	}
}

// A run whose turn comes days after its approval needs a new one.
func TestAnOldApprovalStartsNothing(t *testing.T) {
	enginetest.Bubble(t, nil, func(t *testing.T, h *enginetest.Rig) {
		h.Fault("silent", "yes:data export")
		busy := h.Run("U0ANN", "export cluster")
		h.Begun(busy)
		id := h.Run("U0ANN", "restart router")
		h.Until(id, runs.Awaiting)
		h.Press("U0BOB", id, true)
		h.Until(id, runs.Queued)
		h.Away(25 * time.Hour)
		h.Ask("U0ANN", "cancel "+busy)
		r := h.Until(id, runs.Succeeded, runs.Failed, runs.Expired, runs.Void)
		if r.State != runs.Expired || !strings.Contains(r.Trouble, "within 24 hours after it was approved") {
			t.Errorf("%s: %s", r.State, r.Why())
		}
	})
}

// Hooks may take hours. Who loses all rights meanwhile doesn't get the command any more.
func TestRightsEndWhileHooksRun(t *testing.T) {
	wait, open := gated(t)
	h := enginetest.New(t, func(c *config.Config) {
		c.Hooks = []config.Hook{{Around: "restart", OnFailure: "stop", Before: []config.Step{wait}}}
	})
	id := approved(h, "restart router")
	h.Groups.Set("S0LEADS")
	h.Groups.SetPerson("U0ANN", access.Person{Membership: access.Deactivated})
	open()
	r := h.Until(id, runs.Succeeded, runs.Failed, runs.Unconfirmed)
	if !strings.Contains(r.Why(), "access changed while the hooks ran") {
		t.Error(r.Why())
	}
	h.Called(0, "restart")
}

// The core of a cluster where one has no rights is refused in all spellings that ssh takes
// for its address.
func TestOtherSpellingsOfAnotherCore(t *testing.T) {
	h := enginetest.New(t, func(c *config.Config) {
		hidden := c.Clusters[0]
		hidden.Name, hidden.Channel, hidden.Addresses, hidden.Core = "payroll", "C0PAY", nil, "10.9.0.10:22"
		hidden.Access = config.Access{Viewer: []string{"U0EVE"}, Operator: []string{"U0EVE"}, Approver: []string{"U0EVE"}}
		c.Clusters = append(c.Clusters, hidden)
	})
	r := h.Until(h.Run("U0ANN", "plan import cluster 10.9.0.10 @prod"), runs.Succeeded, runs.Failed)
	if !strings.Contains(r.Why(), "ou aren't an operator of the cluster to which") {
		t.Errorf("%s: %s", r.State, r.Why())
	}
	for _, host := range []string{"10.9.10", "168361994", "0xa09000a", "10.9.0.012"} {
		if ans := h.Ask("U0ANN", "plan import cluster "+host+" @prod"); !ans.Bad || !strings.Contains(ans.Text, "ssh would take it for one") {
			t.Errorf("%s: %s", host, ans.Text)
		}
	}
}

// What a command tidies up after itself is only its own. If it never began, it doesn't turn
// off the maintenance mode that somebody has turned on while the hooks ran, nor start the
// roles that somebody has stopped.
func TestWhatNeverBeganUndoesNothing(t *testing.T) {
	t.Parallel()
	wait, open := gated(t)
	h := enginetest.New(t, func(c *config.Config) {
		c.Approval.Effects = nil
		c.Hooks = []config.Hook{{Around: "export cluster", OnFailure: "stop", Before: []config.Step{wait}, After: []config.Step{{Name: "tidy", On: "core", Run: []string{"true"}}}}}
	})
	id := h.Run("U0ANN", "export cluster --maintenance")
	h.Begun(id)
	must(t, h.Cluster.Update(func(s *node.State) { s.Config["cloud_controller_ng"].(map[string]any)["maintenance_mode"] = true }))
	open()
	r := h.Until(id, runs.Failed, runs.Unconfirmed)
	if last := r.Steps[len(r.Steps)-1]; last.Exit == nil {
		t.Errorf("the hook after the command didn't run: %+v", last)
	}
	h.Called(0, "config", "set")
	h.Called(0, "data", "export")
	if !strings.Contains(r.Why(), "is now on already; it stays on") {
		t.Errorf("the result doesn't say that somebody else has turned the mode on: %s", r.Why())
	}
}
