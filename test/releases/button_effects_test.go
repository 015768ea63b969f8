package releases

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"alsbot/sim/scene"
	"alsbot/sim/sweep"
	"alsbot/sim/workspace"
)

// effects has, for each button, a press with the value that releases give it, and the wait for what the press has to do. The
// names and values are written out here: they are in messages and Home tabs that Slack keeps.
var effects = map[string]func(*stage){
	"approve": func(s *stage) {
		s.reaches(s.decides("approve", "restart redis"), "queued", "running", "succeeded")
	},
	"comment": func(s *stage) {
		id := s.decides("comment", "restart memcached")
		s.submit(scene.Bob, "approve-form")
		s.reaches(id, "queued", "running", "succeeded")
	},
	"reject": func(s *stage) {
		id := s.decides("reject", "restart postgresql")
		s.submit(scene.Bob, "reject")
		s.reaches(id, "rejected")
	},
	"cancel": func(s *stage) { s.pressCancel(s.waiting("patch reset")) },
	"review": func(s *stage) {
		s.pressHome(scene.Bob, "review", s.waiting("upgrade cluster")+" ")
		s.sees(scene.Bob, "review", "upgrade cluster")
	},
	"share": func(s *stage) {
		id := s.say(scene.Ann, scene.Prod, "/als version")
		s.reaches(id, "succeeded")
		s.pressMessage("share", id+" ")
		s.await("the shared result", func() bool { return s.run(id).Shared != nil })
	},
	"offer": func(s *stage) {
		id := s.say(scene.Ann, scene.Prod, "/als patch status")
		s.reaches(id, "succeeded")
		s.starts("patch install", func() { s.pressMessage("offer-0", id+" 0") })
	},
	"step": func(s *stage) {
		s.starts("patch status @fresh", func() { s.pressMessage("step-0", "- patch status @fresh") })
	},
	"choice": func(s *stage) {
		s.reaches(s.say(scene.Ann, scene.Prod, "/als status @fresh"), "succeeded", "failed") // It finds the role that is down.
		s.pressMessage("choice-mute", "- mute 10.0.1.12:role:dea --for 14d @fresh")
		s.await("the mute", func() bool {
			return slices.ContainsFunc(slices.Concat(s.Workspace.Ephemerals(scene.Ann, scene.Prod), s.Workspace.Messages(scene.Prod)),
				func(m workspace.Message) bool {
					return strings.Contains(m.Text(), "10.0.1.12:role:dea @fresh is muted until")
				})
		})
	},
	"retry": func(s *stage) {
		s.starts("restart dea @prod", func() { s.pressMessage("retry", s.runThat("restart dea @prod", "cancelled")+" ") })
	},
	"output":      func(s *stage) { s.answersAsTyped("output", s.runThat("export cluster", "failed")) },
	"acknowledge": func(s *stage) { s.answersAsTyped("acknowledge", s.runThat("restart router", "lost")) },
	"status":      func(s *stage) { s.starts("status @fresh", func() { s.commandOnHome("status", "- fresh") }) },
	"backup": func(s *stage) {
		s.starts("export cluster @prod", func() { s.commandOnHome("backup", "- prod") })
	},
	"run-now": func(s *stage) {
		s.starts("export cluster @prod", func() { s.commandOnHome("run-now", "- nightly") })
	},
	"pause": func(s *stage) {
		s.commandOnHome("pause", "- pulse")
		s.await("the schedule to pause", func() bool { return s.isPaused("pulse") })
	},
	"continue": func(s *stage) {
		if !s.isPaused("paused") {
			s.t.Fatal("the fixture's schedule isn't paused")
		}
		s.commandOnHome("continue", "- paused")
		s.await("the schedule to go on", func() bool { return !s.isPaused("paused") })
	},
	"form": func(s *stage) {
		s.pressHome(scene.Ann, "form", "- restart mysql @prod")
		s.submit(scene.Ann, "form")
		s.starts("restart mysql", func() { s.submit(scene.Ann, "form-send") })
	},
}

// Every button and shortcut does what it did when it was posted.
func TestButtonsKeepTheirEffects(t *testing.T) {
	sweep.Slow(t)
	s := play(t, typical)
	s.check(s.Workspace.SetGroupMembers("S0OPS", scene.Ann, scene.Cat))
	s.start()
	s.check(s.Workspace.OpenHome(t.Context(), scene.Cat)) // the bot refreshes this tab, so no old one is published for Cat
	s.await("the Home tab", func() bool {
		home, ok := s.Workspace.Home(scene.Cat)
		for _, b := range buttons(workspace.Message{Blocks: home.Blocks}) {
			hasEffectTest(t, b.ActionID)
		}
		return ok
	})
	for _, action := range slices.Sorted(maps.Keys(effects)) {
		s.step(action, effects[action])
	}
	s.step("command", func(s *stage) {
		_, err := s.Workspace.Shortcut(s.t.Context(), scene.Ann, "command")
		s.check(err)
		s.sees(scene.Ann, "form", "")
	})
	s.step("again", func(s *stage) {
		request, _ := s.offering(s.waiting("upgrade node"), "approve")
		_, err := s.Workspace.MessageShortcut(s.t.Context(), scene.Ann, request.Channel, request.TS, "again")
		s.check(err)
		s.sees(scene.Ann, "form", "upgrade node")
	})
}

// hasEffectTest fails the test for a button that effects doesn't have. A suffix, as in offer-0, only keeps the IDs of a block unique.
func hasEffectTest(t *testing.T, action string) {
	t.Helper()
	if name, _, _ := strings.Cut(action, "-"); effects[action] == nil && effects[name] == nil {
		t.Errorf("no test knows what the button %s does: add it to effects", action)
	}
}
