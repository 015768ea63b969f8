package jobs_test

import (
	"strings"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/jobs/reply"
	"alsbot/sim/enginetest"
	"alsbot/sim/sweep"
)

// inLine is an approved run that waits behind one which does not end.
func inLine(h *enginetest.Rig) (first, second string) {
	h.T.Helper()
	first = h.Install()
	second = h.Run("U0ANN", "restart router")
	h.Until(second, runs.Awaiting)
	h.Press("U0BOB", second, true)
	h.Until(second, runs.Queued)
	return first, second
}

// Slack is down when the turn of an approved run comes: it waits in words,
// and starts when the rights of everybody are known again.
func TestARunWaitsWhileRightsCannotBeLookedUp(t *testing.T) {
	enginetest.Long(t)
	h := enginetest.New(t, nil)
	first, second := inLine(h)
	h.Groups.Silent(true)
	h.Ask("U0ANN", "cancel "+first) // is an operator by name
	h.Until(first, runs.Cancelled)
	h.Remarked(second, "alsbot couldn't look up the access of ")
	h.Called(0, "restart")
	h.Groups.Silent(false)
	h.Restart()
	r := h.Until(second, runs.Succeeded)
	if r.Remark != "" || !r.Unsure.IsZero() {
		t.Errorf("the record: %q, %s", r.Remark, r.Unsure)
	}
	h.Called(1, "restart")
}

// When it has waited for too long it expires, and the line goes on.
func TestARunWhoseRightsStayUnknownExpires(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	enginetest.Bubble(t, nil, func(t *testing.T, h *enginetest.Rig) {
		first, second := inLine(h)
		h.Groups.Silent(true)
		h.Ask("U0ANN", "cancel "+first)
		h.Until(first, runs.Cancelled)
		h.Remarked(second, "alsbot couldn't look up the access of ")
		h.Pass(time.Hour)
		r := h.Until(second, runs.Expired)
		if !strings.Contains(r.Trouble, "couldn't look up the access of ") || !strings.Contains(r.Next.Text, "retry "+second) {
			t.Errorf("%s\n%s", r.Trouble, r.Next.Text)
		}
		h.Groups.Silent(false)
		h.Until(h.Run("U0ANN", "export cluster"), runs.Succeeded)
		h.Called(0, "restart")
	})
}

// Policy comes to ask for approval while a run waits in line: it does not
// start without.
func TestPolicyIsLookedAtBeforeTheStart(t *testing.T) {
	enginetest.Long(t)
	h := enginetest.New(t, func(c *config.Config) { c.Approval.Effects = nil })
	h.Fault("silent", "yes:patch install")
	first := h.Run("U0ANN", "patch install")
	h.Begun(first)
	second := h.Run("U0ANN", "restart router")
	h.Until(second, runs.Queued)
	h.Stop()
	h.Config.Approval.Effects = []string{"restart", "destroy"}
	h.Open()
	h.Ask("U0ANN", "cancel "+first)
	h.Until(first, runs.Cancelled)
	h.Until(second, runs.Awaiting)
	h.Called(0, "restart")
	h.Press("U0BOB", second, true)
	h.Until(second, runs.Succeeded)
	h.Called(1, "restart")
}

// Whose account on alsbot's host the requester is can turn out after the press:
// nobody's own approval starts anything.
func TestAnOwnApprovalIsFoundBeforeTheStart(t *testing.T) {
	t.Parallel()
	h := enginetest.New(t, func(c *config.Config) {
		c.Approval.Quorum, c.Admin.Users = 2, map[string]string{"mallory": "U0ANN"}
	})
	ans, err := h.Engine.Ask(t.Context(), reply.Ask{Key: "local/1", By: runs.Principal{Source: runs.FromLocal, ID: "mallory"},
		Text: "restart router @prod"})
	if err != nil || ans.Run == "" {
		t.Fatalf("%+v, %v", ans, err)
	}
	h.Until(ans.Run, runs.Awaiting)
	h.Press("U0BOB", ans.Run, true)
	changed(h, func(c *config.Config) { c.Admin.Users = map[string]string{"mallory": "U0BOB"} })
	h.Press("U0CAT", ans.Run, true)
	if r := h.Until(ans.Run, runs.Void); !strings.Contains(r.Trouble, "@U0BOB requested this, so someone else must approve it") {
		t.Errorf("trouble: %s", r.Trouble)
	}
	h.Called(0, "restart")
}
