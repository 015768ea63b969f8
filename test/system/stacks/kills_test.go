//go:build full

package stacks

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
)

// This file interrupts updates and undos: alsbot is killed in each step, or a person cancels the run.

// pausingProgram stands in for docker and tar. It notes each call, and the first call that matches the pattern in /run/pause waits.
const pausingProgram = `#!/bin/sh
call="${0##*/} $*"
echo "$call" >>/var/log/calls
case $call in
$(cat /run/pause 2>/dev/null)) ! mv /run/pause /run/paused 2>/dev/null || while [ -e /run/paused ]; do sleep 0.1; done ;;
esac
exec "/usr/bin/${0##*/}" "$@"
`

// moment is a call of a program on the host, and the beginning of the key of the step that makes it.
type moment struct{ step, call string }

var (
	inPull    = moment{"stacks-pull", "docker tag *:alsbot-*"}
	inBackup  = moment{"source:", "tar * -cf *"}
	inCompare = moment{"stacks-compare", "docker compose * config *"}
	inSwitch  = moment{"stacks-switch", "docker compose * up *"}
)

// mortalSite has the stack blog on two hosts. web1 can pause its steps.
type mortalSite struct {
	site
	blog1, blog2 hostbed.Stack
	first        string // first is the digest of version 1.0.
}

func newMortalSite(t *testing.T) mortalSite {
	t.Helper()
	s := mortalSite{site: newSite(t, options{hosts: 2, cluster: "roll: {observe: 10s}\nos: {on_failure: undo}\n"})}
	s.first = s.registry.Publish("blog:1", hostbed.Image{Version: "1.0", Script: refusesMigratedData})
	s.blog1 = s.start(s.web1, "root", "blog", fmt.Sprintf(storyApp, "blog"))
	s.blog2 = s.start(s.web2, "root", "blog", fmt.Sprintf(storyApp, "blog"))
	noteCreations(s.web1)
	noteCreations(s.web2)

	s.web1.Write("/usr/local/bin/docker", pausingProgram)
	s.web1.Write("/usr/local/bin/tar", pausingProgram)
	s.web1.Run(`install -m 666 /dev/null /var/log/calls`)
	return s
}

// approveUpdate publishes an image, and has its update approved. The tag then moves on, and the update pauses in its first pull.
func (s mortalSite) approveUpdate(image hostbed.Image) (id, digest string) {
	s.t.Helper()
	digest = s.registry.Publish("blog:1", image)
	id = s.Ask("stacks update")
	s.Request(id)

	s.registry.Publish("blog:1", hostbed.Image{Version: "unapproved"})
	s.pauseAt(inPull)
	return s.Approve(id), digest
}

func (s mortalSite) pauseAt(m moment) { s.web1.Write("/run/pause", m.call) }

func (s mortalSite) awaitPause() {
	s.t.Helper()
	s.Await("the pause of a step", func() bool { return s.web1.Has("/run/paused") })
}

// awaitStep returns when a run is in a step on web1.
func (s mortalSite) awaitStep(id, key string) {
	s.t.Helper()
	r := s.Until(id, func(r runs.Run) bool {
		return slices.ContainsFunc(r.Steps, func(step runs.StepRecord) bool {
			return step.Step.Node == "web1" && strings.HasPrefix(step.Step.Key, key) && !step.Started.IsZero() && step.Ended.IsZero()
		})
	})
	if r.State.Final() {
		s.t.Fatalf("%s is %s, and was never seen in the step %s: %s", r.Text, r.State, key, r.Why())
	}
}

// killInTurn kills alsbot at some moments of web1's turn, the first of which has its pause already, and then in the comparison with the
// baseline. If isAway, each step ends while alsbot is dead. Otherwise the new alsbot finds it at work.
func (s mortalSite) killInTurn(id string, isAway bool, moments ...moment) {
	s.t.Helper()
	for i, m := range moments {
		s.awaitPause()
		s.awaitStep(id, m.step)
		if i+1 < len(moments) {
			s.pauseAt(moments[i+1])
		}

		s.Kill()
		if isAway {
			s.web1.Run(`rm /run/paused; while pgrep -f 'alsbot-(stack-|sourc[e])' >/dev/null; do sleep 0.1; done`)
			s.Restart()
		} else {
			s.Restart()
			s.web1.Run(`rm /run/paused`)
		}
	}

	s.awaitStep(id, "roll-compare")
	s.Restart()
}

// hasSwitched checks how often Compose was told to recreate services on web1 since the last call.
func (s mortalSite) hasSwitched(times int) {
	s.t.Helper()
	if got := s.web1.Run(`grep -c '^docker compose .* up ' /var/log/calls || true; : >/var/log/calls`); got != strconv.Itoa(times) {
		s.t.Errorf("`docker compose up` ran %s times, and should have run %d times", got, times)
	}
}

// whetherAway runs a test twice: with steps that outlast the restart of alsbot, and with steps that end while it is dead.
func whetherAway(t *testing.T, test func(s mortalSite, isAway bool)) {
	t.Parallel()
	t.Run("outlasting", func(t *testing.T) { test(newMortalSite(t), false) })
	t.Run("ending", func(t *testing.T) { test(newMortalSite(t), true) })
}

func TestAnUpdateOutlastsAKillInEachStep(t *testing.T) {
	sweep.Nightly(t)
	whetherAway(t, func(s mortalSite, isAway bool) {
		id, digest := s.approveUpdate(hostbed.Image{Version: "2.0"})
		s.killInTurn(id, isAway, inPull, inBackup, inCompare, inSwitch)
		s.Ends(id, runs.Succeeded)

		s.hasSwitched(1)
		s.hasCreated(s.web1, "blog/app 2.0")
		s.hasCreated(s.web2, "blog/app 2.0")
		s.answersAs(s.blog1, "2.0", digest)
		s.answersAs(s.blog2, "2.0", digest)
		s.hasNoProblemWith("web1")
	})
}

// killInUndo updates to an image that fails. alsbot is killed in that switch and its comparison, while it plans the undo, and in each
// step of the undo. It returns the ID of the update.
func (s mortalSite) killInUndo(isAway bool, program string) string {
	s.t.Helper()
	id, _ := s.approveUpdate(hostbed.Image{Version: "2.0", Script: program})
	earlier := s.Runs()
	s.killInTurn(id, isAway, inPull, inSwitch)

	// The undo compares the stack's files for its plan.
	s.pauseAt(inCompare)
	s.Ends(id, runs.Failed)
	s.awaitPause()
	s.pauseAt(inPull)
	s.Kill()
	s.web1.Run(`rm /run/paused`)
	s.Restart()

	undo := s.awaitNewRun(earlier, func(r runs.Run) bool { return strings.HasPrefix(r.Text, "stacks undo") })
	s.killInTurn(undo, isAway, inPull, inCompare, inSwitch)
	s.awaitRepair(id)

	s.hasSwitched(2)
	s.hasCreated(s.web1, "blog/app 1.0", "blog/app 2.0")
	s.hasCreated(s.web2)
	s.answersAs(s.blog2, "1.0", s.first)
	return id
}

func TestAnAutomaticUndoOutlastsAKillInEachStep(t *testing.T) {
	sweep.Nightly(t)
	whetherAway(t, func(s mortalSite, isAway bool) {
		id := s.killInUndo(isAway, crashesAfterStart)

		s.Shown(id, "blog.*undone")
		s.answersAs(s.blog1, "1.0", s.first)
		s.hasNoProblemWith("web1")
	})
}

func TestAStackThatStaysDownGetsItsCallInSpiteOfKills(t *testing.T) {
	sweep.Nightly(t)
	s := newMortalSite(t)
	s.blog1.Compose("exec", "-T", "app", "touch", "/data/invoice")
	id := s.killInUndo(true, migratesAndFails)

	s.followFirstButton(s.awaitCall(id, "blog"))
	s.answersAs(s.blog1, "1.0", s.first)
	s.blog1.Compose("exec", "-T", "app", "test", "-e", "/data/invoice")
	s.hasNoProblemWith("web1")
}

// cancelInComparison cancels an update while alsbot compares web1 with its baseline.
func (s mortalSite) cancelInComparison(program string) (r runs.Run, digest string) {
	s.t.Helper()
	digest = s.registry.Publish("blog:1", hostbed.Image{Version: "2.0", Script: program})
	id := s.Approve(s.Ask("stacks update"))
	s.awaitStep(id, "roll-compare")
	s.Say("cancel " + id)

	r = s.Ends(id, runs.Cancelled)
	s.hasCreated(s.web1, "blog/app 2.0")
	s.hasCreated(s.web2)
	s.Prints(" web1:", "problems")
	return r, digest
}

func TestTheAdviceAfterACancelBringsACrashingStackBack(t *testing.T) {
	sweep.Nightly(t)
	s := newMortalSite(t)
	r, _ := s.cancelInComparison(crashesAfterStart)

	s.doApproved(r.Next.Offers[0], runs.Succeeded)
	s.answersAs(s.blog1, "1.0", s.first)
	s.hasCreated(s.web2)
	s.hasNoProblemWith("web1")
}

func TestARetryAfterACancelFinishesAGoodUpdate(t *testing.T) {
	sweep.Nightly(t)
	s := newMortalSite(t)
	r, digest := s.cancelInComparison("")

	s.doApproved("retry "+r.ID, runs.Succeeded)
	s.answersAs(s.blog1, "2.0", digest)
	s.answersAs(s.blog2, "2.0", digest)
	s.hasCreated(s.web1)
	s.hasNoProblemWith("web1")
}

func TestAStackInResticGetsItsUpdateAndItsRestore(t *testing.T) {
	sweep.Nightly(t)
	const restic = "RESTIC_PASSWORD=for-the-test restic --no-cache -q -r /mnt/restic "
	o := options{cluster: "roll: {observe: 5s}\nos: {on_failure: undo}\n",
		backup: fmt.Sprintf("encrypt: false, fetch: %q, restic: {repository: /mnt/restic, password: for-the-test}, "+
			"sources: [{compose: all, incremental: true}]", t.TempDir())}
	s := newSite(t, o)
	s.web1.AddPrograms("restic", "restic=0.18")
	s.web1.Run(`ln -s /opt/restic/bin/restic /usr/bin/; mount -t tmpfs disk /mnt; ` + restic + "init")
	s.registry.Publish("blog:1", hostbed.Image{Version: "1.0"})
	blog := s.start(s.web1, "root", "blog", fmt.Sprintf(storyApp, "blog"))

	second := s.registry.Publish("blog:1", hostbed.Image{Version: "2.0", Script: refusesMigratedData})
	s.doApproved("stacks update", runs.Succeeded)
	s.answersAs(blog, "2.0", second)
	if snapshots := s.web1.Run(restic + "list snapshots --no-lock | wc -l"); snapshots != "1" {
		t.Errorf("restic has %s snapshots after one update", snapshots)
	}

	blog.Compose("exec", "-T", "app", "touch", "/data/invoice")
	s.registry.Publish("blog:1", hostbed.Image{Version: "3.0", Script: migratesAndFails})
	spoiled := s.doApproved("stacks update", runs.Failed)

	s.followFirstButton(s.awaitCall(spoiled.ID, "blog"))
	s.answersAs(blog, "2.0", second)
	blog.Compose("exec", "-T", "app", "test", "-e", "/data/invoice")
	s.hasNoProblemWith("web1")
}
