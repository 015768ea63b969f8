//go:build full

package faults

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"alsbot/internal/runs"
	"alsbot/sim/enginetest"
	"alsbot/sim/node"
)

// truth gives commands while kato lies in two ways at once, and holds what alsbot says of
// their end against the cluster's true state. A trial is a command: it never succeeds without
// its effect, and it does succeed if all that kato does is to be hard to read.
func truth(t *testing.T, r *report) {
	var succeeded atomic.Int64
	var lanes errgroup.Group
	lanes.SetLimit(4)
	for i := range r.n {
		lanes.Go(func() error {
			t.Run(fmt.Sprint(i), func(t *testing.T) {
				random := rand.New(rand.NewPCG(50, uint64(i)))
				d, one, two := deeds[i%len(deeds)], lies[random.IntN(len(lies))], lies[random.IntN(len(lies))]
				if i < len(deeds) {
					one, two = harmless[i%len(harmless)], harmless[random.IntN(len(harmless))]
				}
				end, holds, err := d.under(t, random, one, two)
				well := end.State == runs.Succeeded
				told := fmt.Sprintf("%s under %s and %s is %s: %+v %s", d.text, one, two, end.State, end.Verdict, end.Trouble)
				switch {
				case err != nil:
				case well && !holds:
					err = fmt.Errorf("it had no effect, and %s", told)
				case !well && slices.Contains(harmless, one) && slices.Contains(harmless, two):
					err = fmt.Errorf("kato did its work, and %s", told)
				case well:
					succeeded.Add(1)
				}
				r.trial(err)
			})
			return nil
		})
	}
	must(t, lanes.Wait())
	r.figure("%d succeeded", succeeded.Load())
}

// lie is a fault of the simulated kato, as NAME=VALUE. STEP stands for the command that does
// the work.
type lie string

// harmless are those under which kato works.
var harmless = []lie{"noise=sizes,motd,ansi,cr", "variant=comma", "variant=table", "variant=lost", "variant=zero", "starting=dea=1s", "exit=0:STEP"}

var lies = append([]lie{
	"pretend=yes:STEP", "exit=1:STEP", "crash=yes:STEP", "prompt=sudo:STEP", "prompt=confirm:STEP", "down@10.0.0.12=yes", "core-only=yes",
	"forget=all", "manifest=yes", "fatal=dea", "fatal=router", "busy=export", "hostile=links:STEP", "hostile=binary",
}, harmless...)

func (l lie) tell(t *testing.T, h *enginetest.Rig, step string) {
	t.Helper()
	name, value, _ := strings.Cut(strings.ReplaceAll(string(l), "STEP", step), "=")
	h.Fault(name, value)
}

// deed is a command, and whether what it claims when it succeeds holds.
type deed struct {
	text, step string
	before     func(*node.State)
	holds      func(*node.State) bool
}

const patchOfDEAs = "dea-memory-usage-reporting"

var deeds = []deed{
	{"restart dea", "restart", nil, func(s *node.State) bool {
		return inState(s, "dea", "RUNNING") && s.Nodes["10.0.0.13"].Roles["dea"].Restarts > 0
	}},
	{"stop dea", "stop", nil, func(s *node.State) bool { return inState(s, "dea", "STOPPED") }},
	{"start dea", "start", func(s *node.State) { s.Nodes["10.0.0.12"].Roles["dea"].State = "STOPPED" }, func(s *node.State) bool { return inState(s, "dea", "RUNNING") }},
	{"patch install", "patch install", nil, func(s *node.State) bool {
		return inState(s, "dea", "RUNNING") && !slices.ContainsFunc(s.Patches, func(p *node.Patch) bool { return len(p.Installed) == 0 })
	}},
	{"patch revert " + patchOfDEAs, "patch revert", func(s *node.State) { s.Patches[0].Installed = []string{"10.0.0.12", "10.0.0.13"} },
		func(s *node.State) bool { return len(s.Patches[0].Installed) == 0 }},
	{"role add router --node 10.0.0.12", "role add", nil, func(s *node.State) bool {
		return s.Nodes["10.0.0.12"].Roles["router"] != nil && inState(s, "router", "RUNNING")
	}},
	{"role remove dea --node 10.0.0.12", "role remove", nil, func(s *node.State) bool { return s.Nodes["10.0.0.12"].Roles["dea"] == nil }},
	{"maintenance on", "config set", nil, func(s *node.State) bool {
		c, _ := s.Config["cloud_controller_ng"].(map[string]any)
		return c["maintenance_mode"] == true
	}},
}

// inState reports whether a role is in a state on every node that has it.
func inState(s *node.State, role, state string) bool {
	for _, m := range s.Nodes {
		if r := m.Roles[role]; r != nil && r.Now(time.Now()) != state {
			return false
		}
	}
	return true
}

// under gives the command on a cluster of its own. Each lie begins before the request, or
// when it is approved. alsbot may start again in the middle.
func (c deed) under(t *testing.T, random *rand.Rand, one, two lie) (end runs.Run, holds bool, err error) {
	h := enginetest.New(t, nil)
	if c.before != nil {
		must(t, h.Cluster.Update(c.before))
	}
	late := []lie{one, two}
	if n := random.IntN(3); n < 2 {
		late[n].tell(t, h, c.step)
	}
	id := h.Run(ann, c.text)
	final := []runs.State{runs.Succeeded, runs.Unconfirmed, runs.Failed, runs.Void}
	if end = h.Until(id, append(final, runs.Awaiting, runs.Running)...); !end.State.Final() {
		one.tell(t, h, c.step)
		two.tell(t, h, c.step)
	}
	if end.State == runs.Awaiting {
		h.Press(bob, id, true)
	}
	for range random.IntN(3) {
		time.Sleep(time.Duration(random.IntN(500)) * time.Millisecond)
		h.Restart()
	}
	end = h.Until(id, final...)
	s, err := h.Cluster.State()
	must(t, err)
	return end, c.holds(s), c.onlyShown(h, end)
}

// onlyShown returns an error if kato did another work than the plan shows, or one step twice.
func (c deed) onlyShown(h *enginetest.Rig, r runs.Run) error {
	calls, err := h.Cluster.Called(strings.Fields(c.step)...)
	var shown []string
	if r.Plan != nil {
		for _, s := range r.Plan.Steps {
			shown = append(shown, strings.Join(s.Argv[1:], " "))
		}
	}
	for _, call := range calls {
		i := slices.Index(shown, strings.Join(call.Argv, " "))
		if i < 0 {
			return fmt.Errorf("run %s called kato %q, which is in no plan or was done before", r.ID, call.Argv)
		}
		shown = slices.Delete(shown, i, i+1)
	}
	return err
}
