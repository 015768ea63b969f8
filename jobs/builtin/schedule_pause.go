package builtin

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/health/report"
	"alsbot/internal/model"
	"alsbot/internal/present/audience"
	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/internal/text/statewords"
	"alsbot/jobs/access"
	"alsbot/jobs/reply"
	"alsbot/store"
)

func (c call) pauseSchedule(ctx context.Context) (reply.Answer, error) {
	return c.setPaused(ctx, &runs.Vote{By: c.By, At: time.Now().UTC().Round(0)})
}

func (c call) resumeSchedule(ctx context.Context) (reply.Answer, error) {
	return c.setPaused(ctx, nil)
}

// switched is a schedule, or a member of one, that a call paused or resumed.
type switched struct {
	config.Schedule
	channel   string     // the channel whose reports stop or resume
	run       string     // the schedule's open run, if it has one
	state     runs.State // the state of that run
	withdrawn string     // the schedule's request for approval, which the pause ends
}

// setPaused pauses the schedule that the command names, or resumes it if pause is nil. pause says who pauses and when. The store keeps the
// pause, so it survives a restart. For a schedule on a group, setPaused changes all clusters that the command means, or none.
func (c call) setPaused(ctx context.Context, pause *runs.Vote) (ans reply.Answer, err error) {
	meant, err := c.visibleSchedules(ctx)
	if err != nil {
		return ans, err
	}
	if err := c.requireOperatorOfSchedules(ctx, meant); err != nil {
		return ans, err
	}

	isPausing := pause != nil
	var changed []switched
	err = c.Store.Update(ctx, func(tx store.Tx) error {
		changed = nil
		for _, sched := range meant {
			stored, exists, err := runs.Schedules.Get(tx, sched.Key())
			if err != nil {
				return err
			}
			if !exists {
				return &model.Refusal{Text: fmt.Sprintf("Schedule %s hasn't started yet", sched.Name),
					Next: model.Advise("Try again in a moment")}
			}
			if isPaused := stored.Paused != nil; isPaused == isPausing {
				ans = reply.Answer{Text: unchangedText(c.typedName(meant), stored.Paused)}
				continue
			}

			stored.Paused = pause
			change, err := c.storePause(tx, sched, stored)
			if err != nil {
				return err
			}
			changed = append(changed, change)
		}
		if len(changed) == 0 {
			return nil
		}

		ans = reply.Answer{Text: c.switchedText(changed, isPausing), Public: c.shouldAnswerPublicly(changed)}
		ans.Follows = !slices.ContainsFunc(changed, func(change switched) bool { return !c.isTypedIn(change.channel) })
		return c.postSwitched(tx, changed, isPausing)
	})

	for _, change := range changed {
		// The pause withdrew this run's request for approval. Wake the run, so that it ends.
		if change.withdrawn != "" {
			c.Kick(change.withdrawn)
		}
	}

	return ans, err
}

// shouldAnswerPublicly reports whether everybody in the call's channel sees the answer to a pause or a resume. That is needed if one of
// the schedules has no channel that is notified. It is allowed only if the channel's readers may see all their clusters.
func (c call) shouldAnswerPublicly(changed []switched) bool {
	readers := audience.OfChannel(c.Config, c.Origin.Channel)
	anyLacksChannel := slices.ContainsFunc(changed, func(change switched) bool { return change.channel == "" })
	anyIsHidden := slices.ContainsFunc(changed, func(change switched) bool { return !readers.MaySee(change.Cluster) })
	return anyLacksChannel && !anyIsHidden
}

// requireOperatorOfSchedules refuses a person who doesn't operate every cluster of a schedule. meant contains the schedule, or for a
// schedule on a group its entry for each chosen cluster.
func (c call) requireOperatorOfSchedules(ctx context.Context, meant []config.Schedule) error {
	if meant[0].Group == "" {
		return c.Rights.RequireRole(ctx, c.By, reply.Operator, meant[0].Cluster)
	}

	operated, err := c.Rights.ClustersWithRole(ctx, c.By, reply.Operator)
	if err != nil {
		return err
	}
	var allowed []config.Schedule
	for _, sched := range meant {
		if c.Config.ScheduleWithin(sched, operated.Has) {
			allowed = append(allowed, sched)
		}
	}

	switch len(allowed) {
	case len(meant):
		return nil
	case 0:
		return access.MissingRole(reply.Operator, cmp.Or(meant[0].Cluster, meant[0].Group))
	}
	return &model.Refusal{
		Text: fmt.Sprintf("Nothing changed: of the clusters of schedule %s, you operate only %s", allowed[0].Name,
			report.NameClusters(clustersOfSchedules(allowed))),
		Next: model.Advise("For one cluster, type %s", model.Typed(c.req.Operation+" "+allowed[0].Key()))}
}

// storePause stores a schedule's record, in which the caller set or cleared the pause, and writes that to the audit log. A schedule may
// have asked ahead for approval of its next run. A pause withdraws that request, unless it is already running.
// The result names the withdrawn request, and any other open run of the schedule, which the pause doesn't stop.
func (c call) storePause(tx store.Tx, sched config.Schedule, stored runs.Schedule) (switched, error) {
	cluster, _ := c.Config.Cluster(sched.Cluster)
	change := switched{Schedule: sched, channel: cmp.Or(sched.Channel, cluster.Channel)}
	isPausing := stored.Paused != nil

	if isPausing && stored.Request != "" {
		state, isOpen, err := runs.ActiveState(tx, stored.Request)
		if err != nil {
			return switched{}, err
		}
		if isOpen && state != runs.Running {
			change.withdrawn = stored.Request
			stored.Request = ""
		}
	}

	hasOtherRun := stored.Run != "" && stored.Run != change.withdrawn
	if isPausing && hasOtherRun {
		state, isOpen, err := runs.ActiveState(tx, stored.Run)
		if err != nil {
			return switched{}, err
		}
		if isOpen {
			change.run, change.state = stored.Run, state
		}
	}

	if err := runs.Schedules.Put(tx, sched.Key(), stored); err != nil {
		return switched{}, err
	}

	action := "resumed"
	if isPausing {
		action = "paused"
	}
	return change, auditlog.Note(tx, auditlog.Entry{By: c.By, Action: action, Cluster: sched.Cluster, Detail: "schedule " + sched.Name})
}

// postSwitched announces that a schedule was paused or resumed, with one message in each channel that gets its reports. The message names
// only that channel's clusters.
func (c call) postSwitched(tx store.Tx, changed []switched, paused bool) error {
	var channels []string // in the order in which they first occur
	changesByChannel := map[string][]switched{}
	for _, change := range changed {
		if change.channel == "" { // A schedule without a channel gets no message.
			continue
		}
		if changesByChannel[change.channel] == nil {
			channels = append(channels, change.channel)
		}
		changesByChannel[change.channel] = append(changesByChannel[change.channel], change)
	}

	for _, channel := range channels {
		inChannel := changesByChannel[channel]
		message := runs.Outgoing{Kind: runs.PostChannel, Cluster: inChannel[0].Cluster,
			Origin: runs.Origin{Channel: channel}, Text: c.switchedText(inChannel, paused)}
		if err := runs.Post(tx, message); err != nil {
			return err
		}
	}
	return nil
}

// typedName returns what people type after `schedule resume` to mean a schedule. For a schedule on a group, schedules has an entry for each
// cluster that the command chose, and the result means those clusters.
func (c call) typedName(schedules []config.Schedule) string {
	switch {
	case len(schedules) == 1:
		return schedules[0].Key()
	case c.req.Group != "":
		return schedules[0].Name + " @" + c.req.Group
	}
	return schedules[0].Name
}

// switchedText says that a schedule was paused or resumed, and on which clusters if it is on a group.
func (c call) switchedText(changed []switched, paused bool) string {
	var schedules []config.Schedule
	var withOpenRun []switched
	for _, change := range changed {
		schedules = append(schedules, change.Schedule)
		if change.run != "" {
			withOpenRun = append(withOpenRun, change)
		}
	}

	name := schedules[0].Name
	onClusters := ""
	there := ""
	if schedules[0].IsMember() {
		onClusters = " on " + report.NameClusters(clustersOfSchedules(schedules))
		there = " there"
	}

	if !paused {
		return fmt.Sprintf("Schedule %s resumed by %s%s. To see its next run, type `schedule list`.", name, c.By.Name(), onClusters)
	}

	text := fmt.Sprintf("Schedule %s paused by %s%s. It won't run%s until someone types `schedule resume %s`.",
		name, c.By.Name(), onClusters, there, c.typedName(schedules))
	if slices.ContainsFunc(changed, func(change switched) bool { return change.withdrawn != "" }) {
		text += " Its request for the next time is withdrawn."
	}

	switch len(withOpenRun) {
	case 0:
		return text
	case 1:
		return text + fmt.Sprintf(" Run %s, which it has already requested, isn't paused (%s). To stop it, type `cancel %s`.",
			withOpenRun[0].run, statewords.Plain(withOpenRun[0].state), withOpenRun[0].run)
	}

	return text + fmt.Sprintf(" It has already requested %d runs, which aren't paused. To see them, type `runs --by %s`.",
		len(withOpenRun), name)
}

// unchangedText answers a pause or a resume that changes nothing. pause is the schedule's present pause, or nil.
func unchangedText(name string, pause *runs.Vote) string {
	if pause != nil {
		return fmt.Sprintf("Schedule %s was already paused by %s. To resume it, type `schedule resume %s`.", name, pause.By.Name(), name)
	}
	return fmt.Sprintf("Schedule %s isn't paused. To see its next run, type `schedule list`.", name)
}
