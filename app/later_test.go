package app_test

import (
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/node"
	"alsbot/sim/scene"
)

func TestARunForLaterHoldsUpNothingAndOutlivesAlsbot(t *testing.T) {
	converse(t, bubble.Config{}, func(c talk) {
		c.about(c.approved(`restart router --at "in 1h"`), "Starts on", scene.Prod)
		c.shows(`maintenance off --at "in 2h"`, "Starts on")
		c.succeeds("maintenance on")
		c.katoRan(0, "restart")
		c.away(time.Hour)
		c.see("Restarted: router")
		c.away(time.Hour)
		c.see("Maintenance mode is off")
		c.katoRan(1, "restart")
	})
}

func TestARunForLaterAddsNoPatch(t *testing.T) {
	converse(t, bubble.Config{}, func(c talk) {
		c.about(c.approved(`patch install --at "in 1h"`), "Starts on", scene.Prod)
		c.must(c.Nodes.Publish(node.Patch{Name: "late-fix", Severity: "required", Roles: []string{"router"}}))
		c.away(time.Hour)
		c.see(`Installed: dea-memory.*Left out: late-fix \(new since the request\).*\[Install late-fix\]`)
		c.katoRan(2, "patch", "install")
		c.katoRan(0, "patch", "install", "late-fix")
	})
}

func TestARunForLaterDoesNotStartLongAfterItsTime(t *testing.T) {
	converse(t, bubble.Config{}, func(c talk) {
		late := c.shows(`maintenance on --at "in 1h"`, "Starts on")
		c.away(8 * time.Hour)
		c.about("", `maintenance on --at .* didn.t start: it was due`, scene.Approve)
		c.answers(scene.Ann, "retry "+late, "was meant for .*To start it now")
	})
}

func TestAFreezeOutlivesAlsbotAndEndsWhatWasToStartInIt(t *testing.T) {
	converse(t, bubble.Config{}, func(c talk) {
		c.shows(`maintenance on --at "in 1h"`, "Starts on")
		c.Say(scene.Ann, `freeze --until "in 3 days" --reason "year-end closing"`)
		c.away(time.Hour)
		c.see("No longer valid.*maintenance on.*@prod is frozen")
		c.katoRan(0, "config", "set")
	})
}

func TestOwnersHearOfAMaintenanceThatHasNothingLeftToDo(t *testing.T) {
	converse(t, bubble.Config{More: "notices: [{channel: " + scene.Elsewhere + ", owners_of: [prod]}]"}, func(c talk) {
		c.shows(`maintenance on --at "in 2h"`, "Starts on")
		c.must(c.Nodes.Update(func(s *node.State) { s.Config["cloud_controller_ng"].(map[string]any)["maintenance_mode"] = true }))
		c.Sleep(2 * time.Hour)
		c.about("", "Maintenance of @prod is called off", scene.Elsewhere)
		c.seeNone("didn.t go as planned|is over", scene.Elsewhere)
	})
}

// The run of a node that is gone is given up in words, and the queue is open again. Nothing is begun again.
func TestGivingUpOnANodeThatIsGone(t *testing.T) {
	converse(t, bubble.Config{}, func(c talk) {
		c.Nodes.Takes(2*time.Hour, "data", "export")
		first := c.shows("export cluster", "running")
		c.Nodes.SetDown(scene.Filesystem, true)
		c.about(first, "the connection was lost|connection refused", scene.Prod)

		// Not in the first minutes: most nodes come back.
		next := c.shows("maintenance on", "number 1 in the @prod queue")
		c.answers(scene.Dan, "run "+next,
			`now +number 1 in the @prod queue, behind run `+first+`.*next +to cancel it, type .cancel [0-9a-z]{10}.`)
		c.answers(scene.Ann, "acknowledge "+first, `alsbot keeps trying; you can give up on the run from [0-9]+:[0-9]+ UTC`)

		c.away(time.Hour)
		c.see("No contact since.*acknowledge " + first)
		c.answers(scene.Dan, "clusters", `@prod · .*queue run `+first+` .running., 1 behind it · `,
			`No contact with the node of run `+first+` .export cluster @prod. since 20[0-9-]+ [0-9:]+ UTC\. `+
				`To see what you can do, type /als run `+first+`\.`)
		c.answers(scene.Dan, "acknowledge "+first, "You need operator access")
		c.answers(scene.Ann, "acknowledge "+first, "Gave up on run "+first+": its outcome is unknown, and the @prod queue is unblocked")
		c.see("Outcome unknown.*export cluster.*Acknowledged by")
		c.Ended(next, runs.Succeeded)

		c.away(0)
		c.answers(scene.Ann, "acknowledge "+first, "acknowledged")
		c.answers(scene.Ann, "run "+first, "state +lost", `To read the plan.s scripts too, type ./als run `+first+` --scripts`)
		c.answers(scene.Ann, "run "+first+" --scripts", "the script is:")

		// The node comes back, and what was begun there goes on.
		c.Nodes.SetDown(scene.Filesystem, false)
		c.Sleep(10 * time.Minute)
		c.see("10.0.0.11 .*answers, and run " + first + " .*still runs there")
		c.Sleep(time.Hour)
		c.see("Run " + first + " .*ended on 10.0.0.11.* with exit status 0")
		c.katoRan(1, "data", "export")
	})
}
