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

// listApprovals answers `approvals`: it lists the runs that wait for their start time, and then the requests that wait for a decision.
func (c call) listApprovals(ctx context.Context) (reply.Answer, error) {
	visible, err := c.clusters(ctx)
	if err != nil {
		return reply.Answer{}, err
	}

	requests := newTable("RUN", "APPROVED", "EXPIRES", "BY", "COMMAND")
	count := 0
	var coming []report.Event
	var channels []string
	err = c.Store.View(ctx, func(tx store.Tx) (err error) {
		if coming, err = c.Queues.Coming(tx, visible.Has); err != nil {
			return err
		}

		isAwaiting := func(state runs.State) bool { return state == runs.Awaiting }
		return runs.EachActive(tx, isAwaiting, func(r runs.Run) error {
			approval, exists, err := runs.GetApproval(tx, r.ID)
			if err != nil {
				return err
			}
			needsDecision := exists && approval.State == runs.ApprovalWaiting
			if !needsDecision || !visible.Has(r.Request.Cluster) {
				return nil
			}

			count++
			if channel := c.approvalsChannel(r, approval); channel != "" && !slices.Contains(channels, channel) {
				channels = append(channels, channel)
			}
			votes := fmt.Sprintf("%d of %d", len(approval.Votes), approval.Quorum)
			requests.row(r.ID, votes, approval.Expires.UTC().Format(reply.TimeLayout), r.By.Name(), r.Text)
			return nil
		})
	})
	if err != nil {
		return reply.Answer{}, err
	}

	text := waitingRuns(coming)
	if count == 0 {
		if text != "" {
			text += "To withdraw one, type `cancel ID`.\n"
		}
		text += "Nothing is waiting for approval on " + c.scope(visible) + ". To see the last runs, type `runs`."
		return reply.Answer{Text: text}, nil
	}

	text += prose.Count(count, "request") + " to decide on. To see one, type `run ID`; to withdraw it, `cancel ID`. " +
		"Approve or reject with its buttons"
	if len(channels) > 0 {
		text += ", in:"
	}

	ans := requests.answer(text)
	ans.Channels = channels
	return ans, nil
}

// waitingRuns returns a line for each run that waits for its start. The line says when the run will start, or why it won't.
// coming also contains the next times of schedules, which have no run yet and get no line.
func waitingRuns(coming []report.Event) string {
	var lines strings.Builder
	reasons := report.Reasons{}
	for _, event := range coming {
		if event.Run == "" {
			continue
		}

		forecast := "Will start"
		at := when.Full(event.At.UTC())
		why := ""
		if event.InQueue {
			at = "in the queue"
		}
		if event.Asks {
			forecast = "Will need approval"
		}

		// Skipped is the reason why the run won't start, such as a freeze.
		if event.Skipped != "" {
			forecast = "Won't start"
			why = ": " + reasons.Of(event)
		}

		fmt.Fprintf(&lines, "%s: `%s`, %s (%s, run %s)%s\n", forecast, event.What, at, event.By, event.Run, why)
	}

	return lines.String()
}

// approvalsChannel returns the channel that contains a run's approval request, or that will get it.
func (h *Handler) approvalsChannel(r runs.Run, approval runs.Approval) string {
	cluster, _ := h.Config.Cluster(r.Request.Cluster)
	return cmp.Or(approval.Channel, cluster.Approvals, cluster.Channel, r.Origin.Channel)
}

// useButtons begins the answer to a typed decision. Decisions need the buttons, because a person who presses a button has the plan
// in front of them.
const useButtons = "Nothing changed: you can't approve or reject by typing. Use the buttons on the approval request, which shows the plan."

// TypedDecision answers a decision on a run that was typed like a command, such as `approve k3v9t2`. The answer says where the run's
// approval request is and who may press its buttons. ok is false for any other text.
func (h *Handler) TypedDecision(ctx context.Context, by runs.Principal, text string) (ans reply.Answer, ok bool, err error) {
	words := decisionWords(text)
	if words == nil {
		return ans, false, nil
	}
	if len(words) == 1 {
		return reply.Answer{Bad: true, Text: useButtons + " To find open requests, type `approvals`."}, true, nil
	}

	r, approval, err := h.VisibleRun(ctx, by, strings.ToLower(words[1]))
	if err != nil {
		_, isUnknown := errors.AsType[*runs.NotFoundError](err)
		ans, err = reply.Refused(err)
		if isUnknown {
			ans.Text = useButtons + " Also, " + ans.Text + "."
		}
		return ans, true, err
	}

	needsDecision := r.State == runs.Awaiting && approval != nil && approval.State == runs.ApprovalWaiting
	if !needsDecision {
		state := string(r.State)
		if r.State == runs.Awaiting {
			state = "approved, and alsbot is checking the cluster again"
		}
		why := fmt.Sprintf("Run %s isn't waiting for approval: it is %s. To see it, type `run %s`.", r.ID, state, r.ID)
		return reply.Answer{Bad: true, Text: why}, true, nil
	}

	return h.whereToApprove(r, *approval), true, nil
}

// decisionWords returns the words of a decision that was typed like a command. It returns nil for any other text.
func decisionWords(text string) []string {
	words := strings.Fields(strings.ReplaceAll(text, "`", " "))
	if len(words) == 0 || !slices.Contains([]string{"approve", "reject", "deny"}, strings.ToLower(words[0])) {
		return nil
	}
	return words
}

// whereToApprove returns the answer that says how many approvals a run still needs, from whom, and in which channel.
func (h *Handler) whereToApprove(r runs.Run, approval runs.Approval) reply.Answer {
	rules := policy.Rules{Config: h.Config}
	restriction := " other than the requester"
	if rules.ApprovalFor(r).Self {
		restriction = ""
	}

	needs := "1 approval"
	if missing := rules.Quorum(r, approval) - len(approval.Votes); missing > 1 {
		needs = fmt.Sprintf("%d approvals", missing)
	}

	text := fmt.Sprintf("%s Run %s (%s) still needs %s from approvers on @%s%s.",
		useButtons, r.ID, r.Brief(), needs, r.Request.Cluster, restriction)
	ans := reply.Answer{Bad: true, Text: text}
	if channel := h.approvalsChannel(r, approval); channel != "" {
		ans.Text += " Its request is in:"
		ans.Channels = []string{channel}
	}

	return ans
}
