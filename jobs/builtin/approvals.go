package builtin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"alsbot/internal/health/report"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/internal/text/when"
	"alsbot/jobs/policy"
	"alsbot/jobs/reply"
	"alsbot/store"
)

var approvalsCommand = definition{reply: call.listApprovals, effect: model.Read, op: model.Operation{
	Name:    "approvals",
	Summary: "list the requests that are waiting for approval or for their start time",
	Listing: model.HelpListing{Topic: model.TopicRuns, Rank: 40, Text: "requests that are waiting"},
	Detail:  "To approve or reject a request, use the buttons on its message in Slack.",
	Example: "approvals",
}}

func (c call) listApprovals(ctx context.Context) (reply.Answer, error) {
	seen, err := c.clusters(ctx)
	if err != nil {
		return reply.Answer{}, err
	}

	t := newTable("RUN", "APPROVED", "EXPIRES", "BY", "COMMAND")
	n := 0
	var coming []report.Event
	var channels []string
	err = c.Store.View(ctx, func(tx store.Tx) error {
		if coming, err = c.Queues.Coming(tx, seen.Has); err != nil {
			return err
		}

		return runs.EachActive(tx, func(s runs.State) bool { return s == runs.Awaiting }, func(r runs.Run) error {
			a, ok, err := runs.GetApproval(tx, r.ID)
			if err != nil || !ok || a.State != runs.ApprovalWaiting || !seen.Has(r.Request.Cluster) {
				return err
			}
			n++
			if at := c.approvalsChannel(r, a); at != "" && !slices.Contains(channels, at) {
				channels = append(channels, at)
			}
			t.row(r.ID, fmt.Sprintf("%d of %d", len(a.Votes), a.Quorum), a.Expires.UTC().Format(reply.TimeLayout), r.By.Name(), r.Text)
			return nil
		})
	})

	later := waitingRuns(coming)
	if n == 0 {
		if later != "" {
			later += "To withdraw one, type `cancel ID`.\n"
		}
		return reply.Answer{Text: later + "Nothing is waiting for approval on " + c.scope(seen) +
			". To see the last runs, type `runs`."}, err
	}

	text := later + prose.Count(n, "request") + " to decide on. To see one, type `run ID`; to withdraw it, `cancel ID`. " +
		"Approve or reject with its buttons"
	if len(channels) > 0 {
		text += ", in:"
	}

	ans := t.answer(text)
	ans.Channels = channels
	return ans, err
}

// waitingRuns returns a line for each run in a list of what is coming.
func waitingRuns(coming []report.Event) string {
	var b strings.Builder
	reasons := report.Reasons{}
	for _, e := range coming {
		if e.Run == "" {
			continue
		}

		will := "Will start"
		at := when.Full(e.At.UTC())
		why := ""
		if e.InQueue {
			at = "in the queue"
		}
		if e.Asks {
			will = "Will need approval"
		}

		if e.Skipped != "" {
			will = "Won't start"
			why = ": " + reasons.Of(e)
		}

		fmt.Fprintf(&b, "%s: `%s`, %s (%s, run %s)%s\n", will, e.What, at, e.By, e.Run, why)
	}

	return b.String()
}

// approvalsChannel returns the channel in which a run's approval request is, or will be.
func (h *Handler) approvalsChannel(r runs.Run, a runs.Approval) string {
	c, _ := h.Config.Cluster(r.Request.Cluster)
	return cmp.Or(a.Channel, c.Approvals, c.Channel, r.Origin.Channel)
}

// byButton begins the answer to a typed decision. Decisions need the buttons, because a person who presses one has the plan in
// front of them.
const byButton = "Nothing changed: you can't approve or reject by typing. Use the buttons on the approval request, which shows the plan."

// TypedDecision answers a decision on a run that was typed like a command. It
// says where the run's request is and who may press. ok is false for any other
// text.
func (h *Handler) TypedDecision(ctx context.Context, by runs.Principal, text string) (ans reply.Answer, ok bool, err error) {
	words := decisionWords(text)
	if words == nil {
		return ans, false, nil
	}
	if len(words) == 1 {
		return reply.Answer{Bad: true, Text: byButton + " To find open requests, type `approvals`."}, true, nil
	}

	r, a, err := h.VisibleRun(ctx, by, strings.ToLower(words[1]))
	if err != nil {
		var unknown *runs.NotFoundError
		isUnknown := errors.As(err, &unknown)
		ans, err = reply.Refused(err)
		if isUnknown {
			ans.Text = byButton + " Also, " + ans.Text + "."
		}
		return ans, true, err
	}

	if r.State != runs.Awaiting || a == nil || a.State != runs.ApprovalWaiting {
		now := string(r.State)
		if r.State == runs.Awaiting {
			now = "approved, and alsbot is checking the cluster again"
		}
		return reply.Answer{Bad: true,
				Text: fmt.Sprintf("Run %s isn't waiting for approval: it is %s. To see it, type `run %s`.", r.ID, now, r.ID)},
			true, nil
	}

	return h.whereToApprove(r, *a), true, nil
}

// decisionWords returns the words of a decision that was typed like a command,
// nil for any other text.
func decisionWords(text string) []string {
	words := strings.Fields(strings.ReplaceAll(text, "`", " "))
	if len(words) == 0 || !slices.Contains([]string{"approve", "reject", "deny"}, strings.ToLower(words[0])) {
		return nil
	}
	return words
}

// whereToApprove says where a request waits, and for whom.
func (h *Handler) whereToApprove(r runs.Run, a runs.Approval) reply.Answer {
	rules := policy.Rules{Config: h.Config}
	other := " other than the requester"
	if rules.ApprovalFor(r).Self {
		other = ""
	}

	needs := "1 approval"
	if n := rules.Quorum(r, a) - len(a.Votes); n > 1 {
		needs = fmt.Sprintf("%d approvals", n)
	}

	ans := reply.Answer{Bad: true, Text: fmt.Sprintf("%s Run %s (%s) still needs %s from approvers on @%s%s.", byButton, r.ID,
		r.Brief(), needs,
		r.Request.Cluster, other)}
	if at := h.approvalsChannel(r, a); at != "" {
		ans.Text += " Its request is in:"
		ans.Channels = []string{at}
	}

	return ans
}
