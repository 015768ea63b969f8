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

// channelOf returns the Slack channel for a row of the outbox, which is also the name of the queue in which its message waits. If the
// message isn't posted yet, that is the channel where it will be posted. key is the message's key, such as "run/ID". channelOf returns ""
// if the row's run can't be loaded.
func (ds destinations) channelOf(ctx context.Context, key string, row runs.Outgoing) string {
	if location, ok, err := ds.index.find(ctx, key); err == nil && ok {
		return location.Channel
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
		if channels := ds.approvalChannels(r); len(channels) > 0 {
			return channels[0]
		}
	}

	channel, _ := ds.runDestination(ctx, r)
	return channel
}

// runDestination returns where a run's message goes: where the run was requested, or else to its cluster's channel. A change that was
// requested in a direct message goes to the cluster's channel too. An empty thread means the channel itself.
//
// Unless the run was requested in a thread, it joins the thread of a related message, if there is one. That message is about:
//   - the change on a group of clusters (sequence) that the run is part of,
//   - the known cause of its failure, such as an alert about an unreachable host,
//   - the run that triggered it, or
//   - the first of its schedule's failures in a row.
func (ds destinations) runDestination(ctx context.Context, r runs.Run) (channel, thread string) {
	channel, thread = r.Origin.Channel, r.Origin.Thread
	clusterChannel := ds.clusterChannel(r.Request.Cluster)
	leavesDirectMessage := clusterChannel != "" && isChangeByDirectMessage(r)
	if channel == "" || leavesDirectMessage {
		channel, thread = clusterChannel, ""
	}

	if thread != "" {
		return channel, thread
	}
	if r.Sequence != nil {
		return channel, ds.sequenceThread(ctx, r, channel)
	}

	// A failure is suppressed if people needn't be notified of it, for example because they already know its cause.
	if suppression, isSuppressed := ds.index.suppressionOf(ctx, r); isSuppressed {
		if cause, ok := ds.causeThread(ctx, suppression.Thread, clusterChannel); ok {
			return cause.Channel, cause.TS
		}
	} else if r.Series != "" {
		firstFailure := runs.Run{ID: r.Series, By: r.By}
		if _, wasSuppressed := ds.index.suppressionOf(ctx, firstFailure); wasSuppressed {
			return channel, "" // This failure has another cause than the failures before it.
		}
	}

	// After names the run that this run follows, and Series names the first of a schedule's failures in a row.
	if earlierID := cmp.Or(r.After, r.Series); earlierID != "" {
		if earlier, ok := ds.earlierRunThread(ctx, earlierID); ok {
			return earlier.Channel, earlier.TS
		}
	}

	return channel, ""
}

// causeThread returns the message in a channel that already reported why a run failed, so that the run can be posted in its thread. id is
// the ID of an alert's thread or of an earlier run. It reports false if the channel has no such message, or if the store can't be read.
func (ds destinations) causeThread(ctx context.Context, id, channel string) (slackapi.MessageRef, bool) {
	alertLocation, err := ds.index.alertThread(ctx, id, channel)
	if err == nil && alertLocation.TS != "" {
		return alertLocation, true
	}

	runLocation, _, err := ds.index.find(ctx, runKey(id))
	if err != nil {
		return slackapi.MessageRef{}, false
	}

	return runLocation, runLocation.TS != "" && runLocation.Channel == channel
}

// earlierRunThread returns the thread for a run that follows an earlier run, as the copy of a backup follows the backup. That is the thread
// of the earlier run's message. It reports false if the earlier run has no message, or if the store can't be read.
func (ds destinations) earlierRunThread(ctx context.Context, earlierID string) (slackapi.MessageRef, bool) {
	location, _, err := ds.index.find(ctx, runKey(earlierID))
	if err != nil || location.TS == "" {
		return slackapi.MessageRef{}, false
	}

	earlier, _, err := ds.index.engine.Load(ctx, earlierID)
	if err != nil {
		return location, true
	}

	// The earlier message may itself be a reply, in the thread of a change on a group or of an earlier failure.
	if channel, thread := ds.runDestination(ctx, earlier); channel == location.Channel && thread != "" {
		location.TS = thread
	}
	return location, true
}

// isChangeByDirectMessage reports whether a change was requested in a direct message. Its message goes to the cluster's channel,
// because the other operators and the approvers must see how it ends.
func isChangeByDirectMessage(r runs.Run) bool {
	isDirectMessage := strings.HasPrefix(r.Origin.Channel, "D") // In Slack, the ID of a direct conversation begins with D.
	isChange := r.Effect != model.Read && !r.Request.Dry
	return isDirectMessage && isChange
}

// onlyInDailyReport reports whether a run gets no message of its own. That holds for runs of a schedule with `report: daily`, as long as
// nothing new is wrong. It also holds for the runs that they trigger, such as the copy of a backup. The first success after failures
// always gets a message.
func (ds destinations) onlyInDailyReport(ctx context.Context, r runs.Run) bool {
	// Concern marks a success with a warning, and Announced means that people were already notified of that warning.
	hasNewConcern := r.Verdict != nil && r.Verdict.Concern && !r.Attention.Announced
	succeededCleanly := r.State == runs.Succeeded && !hasNewConcern
	if r.State.Final() && !succeededCleanly {
		return false
	}

	followsFailures := r.Series != ""
	if followsFailures {
		return false
	}

	isFollowUp := r.After != ""
	if isFollowUp {
		earlier, _, err := ds.index.engine.Load(ctx, r.After)
		return err == nil && ds.onlyInDailyReport(ctx, earlier)
	}

	return ds.hasReportSetting(r, config.ReportDaily)
}

// hasReportSetting reports whether a run belongs to a schedule whose setting `report` has this value, such as "daily".
func (ds destinations) hasReportSetting(r runs.Run, value string) bool {
	if r.By.Source != runs.FromSchedule {
		return false
	}

	return slices.ContainsFunc(ds.config.Schedules, func(schedule config.Schedule) bool {
		return schedule.Name == r.By.ID && schedule.Report == value
	})
}

// clusterChannel returns the channel of a cluster, or "" if the cluster has none or is unknown.
func (ds destinations) clusterChannel(name string) string {
	c, _ := ds.config.Cluster(name)
	return c.Channel
}

// approvalChannels returns the channels that an approval request can go to, the best first.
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

// approvalRef returns where a run's approval request is. If it wasn't sent yet, the result contains only the channel that it will go to.
func (ds destinations) approvalRef(ctx context.Context, r runs.Run) (slackapi.MessageRef, error) {
	location, wasSent, err := ds.index.find(ctx, approvalKey(r.ID))
	if err != nil {
		return slackapi.MessageRef{}, err
	}

	location.Channel = ds.requestChannel(r, location, wasSent)
	return location, nil
}

// requestChannel returns the channel of a run's approval request: that of its stored location if it was sent, or else the best
// channel that it can go to.
func (ds destinations) requestChannel(r runs.Run, location slackapi.MessageRef, wasSent bool) string {
	if channels := ds.approvalChannels(r); !wasSent && len(channels) > 0 {
		return channels[0]
	}
	return location.Channel
}

// threadOf returns the thread in which replies about a run are posted. If the run has no message in Slack, the result's timestamp (TS)
// is empty.
func (s *Sender) threadOf(ctx context.Context, r runs.Run) (slackapi.MessageRef, error) {
	location, _, err := s.index.find(ctx, runKey(r.ID))
	if err != nil || location.TS == "" {
		return slackapi.MessageRef{}, err
	}

	if channel, thread := s.runDestination(ctx, r); channel == location.Channel && thread != "" {
		location.TS = thread // The run's message is itself a reply, and a reply can't have a thread of its own.
	}

	return location, nil
}
