package builtin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/health/report"
	"alsbot/internal/model"
	"alsbot/internal/present/audience"
	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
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

// switched is a schedule, or a member of one, that a call has paused or resumed.
type switched struct {
	config.Schedule
	channel   string // the channel whose reports stop or resume
	run       string // the schedule's open run, if it has one
	state     runs.State
	withdrawn string // the schedule's request for approval, which the pause ends
}

// setPaused pauses a schedule, or resumes it if pause is nil. The store keeps that, so it survives a restart. Of a schedule on a
// group, it changes all members that the call means, or none.
func (c call) setPaused(ctx context.Context, pause *runs.Vote) (ans reply.Answer, err error) {
	meant, err := c.visibleSchedules(ctx)
	if err == nil {
		err = c.requireOperatorOf(ctx, meant)
	}
	if err != nil {
		return ans, err
	}

	wantPaused := pause != nil
	var changed []switched
	err = c.Store.Update(ctx, func(tx store.Tx) error {
		changed = nil
		for _, s := range meant {
			st, ok, err := runs.Schedules.Get(tx, s.Key())
			isPaused := st.Paused != nil
			switch {
			case err != nil:
				return err
			case !ok:
				return &model.Refusal{Text: fmt.Sprintf("Schedule %s hasn't started yet", s.Name), Next: model.Advise("Try again in a moment")}
			case isPaused == wantPaused:
				ans = reply.Answer{Text: unchangedText(c.typedName(meant), st.Paused)}
				continue
			}

			st.Paused = pause
			one, err := c.storePause(tx, s, st)
			if err != nil {
				return err
			}

			changed = append(changed, one)
		}

		if len(changed) == 0 {
			return nil
		}

		readers := audience.OfChannel(c.Config, c.Origin.Channel)
		isUntold := slices.ContainsFunc(changed, func(s switched) bool { return s.channel == "" })
		isHidden := slices.ContainsFunc(changed, func(s switched) bool { return !readers.MaySee(s.Cluster) })
		ans = reply.Answer{Text: c.switchedText(changed, wantPaused), Public: isUntold && !isHidden}
		return c.postSwitched(tx, changed, wantPaused)
	})

	for _, s := range changed {
		if s.withdrawn != "" {
			c.Kick(s.withdrawn)
		}
	}

	return ans, err
}

// requireOperatorOf refuses a person who doesn't operate every cluster of some schedules.
func (c call) requireOperatorOf(ctx context.Context, meant []config.Schedule) error {
	if meant[0].Group == "" {
		return c.Rights.RequireRole(ctx, c.By, reply.Operator, meant[0].Cluster)
	}

	operated, err := c.Rights.ClustersWithRole(ctx, c.By, reply.Operator)
	own := slices.DeleteFunc(slices.Clone(meant), func(s config.Schedule) bool { return !c.Config.ScheduleWithin(s, operated.Has) })
	switch {
	case err != nil || len(own) == len(meant):
		return err
	case len(own) == 0:
		return access.MissingRole(reply.Operator, cmp.Or(meant[0].Cluster, meant[0].Group))
	}

	return &model.Refusal{
		Text: fmt.Sprintf("Nothing changed: of the clusters of schedule %s, you operate only %s", own[0].Name,
			report.NameClusters(clustersOfSchedules(own))),
		Next: model.Advise("For one cluster, type %s", model.Typed(c.req.Operation+" "+own[0].Key()))}
}

// storePause stores a schedule's record with its new pause, and writes that to the audit log.
func (c call) storePause(tx store.Tx, s config.Schedule, st runs.Schedule) (one switched, err error) {
	cluster, _ := c.Config.Cluster(s.Cluster)
	one = switched{Schedule: s, channel: cmp.Or(s.Channel, cluster.Channel)}
	action := "resumed"
	if st.Paused != nil {
		action = "paused"
	}

	if st.Paused != nil && st.Request != "" {
		state, open, err := runs.ActiveState(tx, st.Request)
		if err != nil {
			return one, err
		}
		if open && state != runs.Running {
			one.withdrawn, st.Request = st.Request, ""
		}
	}

	if st.Paused != nil && st.Run != "" && st.Run != one.withdrawn {
		var open bool
		one.state, open, err = runs.ActiveState(tx, st.Run)
		if open {
			one.run = st.Run
		}
	}

	return one, errors.Join(err, runs.Schedules.Put(tx, s.Key(), st),
		auditlog.Note(tx, auditlog.Entry{By: c.By, Action: action, Cluster: s.Cluster, Detail: "schedule " + s.Name}))
}

// postSwitched posts one message in each channel whose reports stop or resume. It names only that channel's clusters.
func (c call) postSwitched(tx store.Tx, changed []switched, paused bool) (err error) {
	told := map[string]bool{"": true} // A schedule without a channel gets no message.
	for _, s := range changed {
		if !told[s.channel] {
			here := slices.DeleteFunc(slices.Clone(changed), func(o switched) bool { return o.channel != s.channel })
			err = errors.Join(err, runs.Post(tx, runs.Outgoing{Kind: runs.PostChannel, Cluster: s.Cluster,
				Origin: runs.Origin{Channel: s.channel}, Text: c.switchedText(here, paused)}))
		}
		told[s.channel] = true
	}
	return err
}

// typedName returns what people type to mean a schedule, or the members of one that the call has chosen.
func (c call) typedName(some []config.Schedule) string {
	switch {
	case len(some) == 1:
		return some[0].Key()
	case c.req.Group != "":
		return some[0].Name + " @" + c.req.Group
	}
	return some[0].Name
}

// switchedText says that a schedule was paused or resumed, and on which clusters if it is on a group.
func (c call) switchedText(changed []switched, paused bool) string {
	var all []config.Schedule
	var open []switched
	for _, s := range changed {
		all = append(all, s.Schedule)
		if s.run != "" {
			open = append(open, s)
		}
	}

	name := all[0].Name
	on := ""
	there := ""
	if all[0].IsMember() {
		on = " on " + report.NameClusters(clustersOfSchedules(all))
		there = " there"
	}

	if !paused {
		return fmt.Sprintf("Schedule %s resumed by %s%s. To see its next run, type `schedule list`.", name, c.By.Name(), on)
	}

	text := fmt.Sprintf("Schedule %s paused by %s%s. It won't run%s until someone types `schedule resume %s`.", name, c.By.Name(), on,
		there, c.typedName(all))
	if slices.ContainsFunc(changed, func(s switched) bool { return s.withdrawn != "" }) {
		text += " Its request for the next time is withdrawn."
	}

	switch len(open) {
	case 0:
		return text
	case 1:
		return text + fmt.Sprintf(" Run %s, which it has already requested, isn't paused (%s). To stop it, type `cancel %s`.",
			open[0].run, strings.ReplaceAll(string(open[0].state), "_", " "), open[0].run)
	}

	return text + fmt.Sprintf(" It has already requested %d runs, which aren't paused. To see them, type `runs --by %s`.", len(open), name)
}

// unchangedText answers a pause or a resume that changes nothing.
func unchangedText(name string, pause *runs.Vote) string {
	if pause != nil {
		return fmt.Sprintf("Schedule %s was already paused by %s. To resume it, type `schedule resume %s`.", name, pause.By.Name(), name)
	}
	return fmt.Sprintf("Schedule %s isn't paused. To see its next run, type `schedule list`.", name)
}
