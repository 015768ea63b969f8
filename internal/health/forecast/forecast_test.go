package forecast

import (
	"testing"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/model"
)

// test/simulated/smallteam plays the fixes and their tests on staging.
func TestWhichRoutineTakesCareOfRebootsAndOldCode(t *testing.T) {
	const oneDay = 24 * time.Hour
	monday := time.Date(2027, time.January, 11, 7, 0, 0, 0, time.UTC)
	boot := machine.Item{Kind: machine.NeedsReboot, Since: monday}
	old := machine.Item{Kind: machine.OldCode, Since: monday, Subjects: []string{"nginx"}}
	patch := model.Request{Operation: patchHosts}
	const reboots, restarts, needsYou = "web1 will reboot on Thursday", "what runs old code restarts on Thursday", ""
	for name, c := range map[string]struct {
		item    machine.ShownItem
		routine ScheduledChange
		want    string
	}{
		"a patch reboots":          {machine.ShownItem{Item: boot}, ScheduledChange{Request: patch}, reboots},
		"so does os reboot":        {machine.ShownItem{Item: boot}, ScheduledChange{Request: model.Request{Operation: reboot}}, reboots},
		"not with --no-reboot":     {machine.ShownItem{Item: boot}, ScheduledChange{Request: withFlag(patch, "no-reboot", "")}, needsYou},
		"not with os.never_reboot": {machine.ShownItem{Item: boot, ByHand: true}, ScheduledChange{Request: patch}, needsYou},
		"not while paused":         {machine.ShownItem{Item: boot}, ScheduledChange{Request: patch, Inactive: Paused}, needsYou},
		"not on another host": {machine.ShownItem{Item: boot},
			ScheduledChange{Request: patch, Hosts: map[string]bool{"db1": true}}, needsYou},
		"not after the limit": {machine.ShownItem{Item: boot, Oldest: &machine.Fix{Since: monday.Add(-12 * oneDay)}},
			ScheduledChange{Request: patch}, needsYou},
		"a patch restarts": {machine.ShownItem{Item: old}, ScheduledChange{Request: patch}, restarts},
		"so does restart": {machine.ShownItem{Item: old},
			ScheduledChange{Request: model.Request{Operation: restart, Args: old.Subjects}}, restarts},
		"also by the unit's name": {machine.ShownItem{Item: old},
			ScheduledChange{Request: model.Request{Operation: restart, Args: []string{"nginx.service"}}}, restarts},
		"not of another service": {machine.ShownItem{Item: old},
			ScheduledChange{Request: model.Request{Operation: restart, Args: []string{"ssh"}}}, needsYou},
	} {
		c.item.Node, c.routine.Schedule = "web1", "weekly"
		c.routine.Next = func(_, _ time.Time) time.Time { return monday.Add(3 * oneDay) }
		c.routine.Last = func() Last { return Last{} }
		items := []machine.ShownItem{c.item}
		Judge(Cluster{IsHosts: true, MaxAge: 14 * oneDay, ScheduledChanges: []*ScheduledChange{&c.routine}},
			WorkOf(c.item, machine.State{}), monday).Mark(items)
		if got := items[0].Forecast.Plan; got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
