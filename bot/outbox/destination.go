package outbox

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"alsbot/bot/slackapi"
	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/runs"
)

// destinations decides in which channel and thread a message is posted.
type destinations struct {
	config *config.Config
	index  messageIndex
}

// channelOf returns the channel of a row's message, which is also the name of its queue. If the message isn't posted yet, that is
// the channel where it will be posted.
func (ds destinations) channelOf(ctx context.Context, key string, row runs.Outgoing) string {
	if at, ok, err := ds.index.find(ctx, key); err == nil && ok {
		return at.Channel
	}

	r, _, err := ds.index.engine.Load(ctx, row.Run)
	if err != nil {
		return ""
	}

	// A private answer gets its requester's queue. It doesn't count against the channel's rate limit, and needn't wait for others.
	if isPrivate(r) {
		return r.By.ID
	}

	if row.Kind == runs.PostApproval {
		for _, channel := range ds.approvalChannels(r) {
			return channel
		}
	}

	channel, _ := ds.runDestination(ctx, r)
	return channel
}

// runDestination returns where a run's message goes: where the run was requested, or else to its cluster's channel. A follow-up
// run goes into the thread of the run that it follows. Repeated failures of a schedule go into the thread of the first failure.
func (ds destinations) runDestination(ctx context.Context, r runs.Run) (channel, thread string) {
	channel, thread = r.Origin.Channel, r.Origin.Thread
	own := ds.clusterChannel(r.Request.Cluster)
	if channel == "" || (own != "" && isChangeByDirectMessage(r)) {
		channel, thread = own, ""
	}

	if r.Sequence != nil && thread == "" {
		return channel, ds.sequenceThread(ctx, r, channel)
	}

	if suppression, isSuppressed := ds.index.suppressionOf(ctx, r); isSuppressed && thread == "" {
		if at, err := ds.index.alertThread(ctx, suppression.Thread, own); err == nil && at.TS != "" {
			return at.Channel, at.TS
		}
		if at, _, err := ds.index.find(ctx, runKey(suppression.Thread)); err == nil && at.TS != "" && at.Channel == own {
			return at.Channel, at.TS
		}
	} else if _, wasSuppressed := ds.index.suppressionOf(ctx, runs.Run{ID: r.Series, By: r.By}); wasSuppressed && r.Series != "" {
		return channel, thread // This failure has another cause than those before it.
	}

	// After names the run that this one follows, and Series names the first of a schedule's failures in a row.
	first := cmp.Or(r.After, r.Series)
	if first == "" || thread != "" {
		return channel, thread
	}

	if at, ok, err := ds.index.find(ctx, runKey(first)); err == nil && ok && at.TS != "" {
		// That message may itself be a reply, in the thread of a sequence or of an earlier failure.
		if before, _, err := ds.index.engine.Load(ctx, first); err == nil {
			if channel, thread := ds.runDestination(ctx, before); channel == at.Channel {
				return channel, cmp.Or(thread, at.TS)
			}
		}
		return at.Channel, at.TS
	}

	return channel, ""
}

// isChangeByDirectMessage reports whether a change was requested in a direct message. Its message goes to the cluster's channel,
// because the other operators and the approvers must see how it ends.
func isChangeByDirectMessage(r runs.Run) bool {
	// In Slack, the ID of a direct conversation begins with D.
	return strings.HasPrefix(r.Origin.Channel, "D") && r.Effect != model.Read && !r.Request.Dry
}

// onlyInDailyReport reports whether a run gets no message of its own. That holds for runs of a schedule with `report: daily`, and
// their follow-up runs, as long as nothing new is wrong. The first success after failures always gets a message.
func (ds destinations) onlyInDailyReport(ctx context.Context, r runs.Run) bool {
	succeededCleanly := r.State == runs.Succeeded && (r.Verdict == nil || !r.Verdict.Concern || r.Attention.Announced)
	if r.State.Final() && !succeededCleanly {
		return false
	}

	followsFailures := r.Series != ""
	if followsFailures {
		return false
	}

	isFollowUp := r.After != ""
	if isFollowUp {
		first, _, err := ds.index.engine.Load(ctx, r.After)
		return err == nil && ds.onlyInDailyReport(ctx, first)
	}

	return ds.reportsBy(r, config.ReportDaily)
}

// reportsBy reports whether a run belongs to a schedule whose setting `report` has this value.
func (ds destinations) reportsBy(r runs.Run, value string) bool {
	return r.By.Source == runs.FromSchedule && slices.ContainsFunc(ds.config.Schedules, func(c config.Schedule) bool {
		return c.Name == r.By.ID && c.Report == value
	})
}

func (ds destinations) clusterChannel(name string) string {
	c, _ := ds.config.Cluster(name)
	return c.Channel
}

// approvalChannels returns the channels that an approval request can go to,
// best first.
func (ds destinations) approvalChannels(r runs.Run) []string {
	c, _ := ds.config.Cluster(r.Request.Cluster)
	var channels []string
	for _, channel := range []string{c.Approvals, c.Channel, r.Origin.Channel} {
		if channel != "" {
			channels = append(channels, channel)
		}
	}
	return channels
}

// approvalRef returns where a run's approval request is, or the channel it will
// go to.
func (ds destinations) approvalRef(ctx context.Context, r runs.Run) (slackapi.MessageRef, error) {
	at, known, err := ds.index.find(ctx, approvalKey(r.ID))
	if some := ds.approvalChannels(r); !known && len(some) > 0 {
		at.Channel = some[0]
	}
	return at, err
}

// threadOf returns the thread in which replies about a run are posted. The result has no TS if the run has no message.
func (s *Sender) threadOf(ctx context.Context, r runs.Run) (slackapi.MessageRef, error) {
	at, _, err := s.index.find(ctx, runKey(r.ID))
	if err != nil || at.TS == "" {
		return slackapi.MessageRef{}, err
	}
	if channel, thread := s.runDestination(ctx, r); channel == at.Channel && thread != "" {
		at.TS = thread // The run's message is itself a reply, and a reply can't have a thread of its own.
	}
	return at, nil
}
