package rolls_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/model/turn"
	"alsbot/internal/runs"
	"alsbot/sim/enginetest"
	"alsbot/sim/sweep"
	"alsbot/store"
)

const tooLarge = "would exceed the 1 MiB that alsbot can store"

// fill leaves some free bytes in the record of a run, and starts alsbot again.
func (f fleet) fill(id string, free int) {
	f.T.Helper()
	f.Offline(func(tx store.Tx) error {
		r, _, err := runs.Get(tx, id)
		r.Origin.Thread = "x"
		size, unmeasured := r.RecordSize()
		r.Origin.Thread += strings.Repeat("x", store.MaxValue-size-free)
		return errors.Join(err, unmeasured, enginetest.Records.Put(tx, id, r))
	})
}

// ended describes a step of a host's turn, once it has ended.
func ended(host, step string) func(runs.StepRecord) bool {
	return func(s runs.StepRecord) bool {
		return s.Step.Turn.Node == host && s.Step.Name == step && !s.Ended.IsZero()
	}
}

func TestARollWhoseRecordIsFullEndsAndSaysWhatItHasTouched(t *testing.T) {
	sweep.Nightly(t)
	for name, c := range map[string]struct {
		full  func(runs.StepRecord) bool
		state runs.State
		says  []string
		did   [][]string
	}{
		"before the first host": {
			full:  func(runs.StepRecord) bool { return true },
			state: runs.Failed, says: []string{"Nothing changed", "smaller clusters"}},
		"between two hosts": {
			full:  ended("web1", "undrain"),
			state: runs.Failed, says: []string{`"undrain" on web1. web1 is done. web2 and web3 are untouched`},
			did: [][]string{on("web1")}},
		"on a drained host": {
			full:  ended("web2", "drain"),
			state: runs.Failed, says: []string{"web2 may still be drained. web2 wasn't rebooted. web1 is done. web3 is untouched"},
			did: [][]string{on("web1"), on("web2", "drain")}},
		"during a command": {
			full:  func(s runs.StepRecord) bool { return s.Step.Name == "work" && s.Sent },
			state: runs.Lost, says: []string{`whether "work" on web1 finished`, "web1 may still be drained", "web2 and web3 are untouched"},
			did: [][]string{on("web1", "drain", "work")}},
		"during a reboot": {
			full:  func(s runs.StepRecord) bool { return s.Reboot.State == turn.Ordered },
			state: runs.Lost, says: []string{"web1 may still be drained", "web1 was told to reboot"},
			did: [][]string{on("web1", "drain", "work", "reboot")}},
	} {
		t.Run(name, func(t *testing.T) {
			onHosts(t, nil, func(t *testing.T, f fleet) {
				id := f.diesAt(c.full)
				f.fill(id, 0)
				f.ends(id, c.state, append(c.says, tooLarge)...)
				f.did(c.did...)
				if r := f.load(id); r.Plan.Digest() != r.Digest || len(r.Steps) != len(r.Plan.Steps) {
					t.Errorf("the record has lost a part of its plan or of its %d steps", len(r.Steps))
				}
				if c.state == runs.Lost {
					f.Ask("U0ANN", "acknowledge "+id)
				}
				f.Pass(5 * time.Minute)
				f.request("renew")
			})
		})
	}
}

func TestARollWhoseRecordIsFullAfterItsLastStepGetsItsVerdict(t *testing.T) {
	onHosts(t, nil, func(_ *testing.T, f fleet) {
		id := f.diesAt(ended("web3", "undrain"))
		f.fill(id, 0)
		f.ends(id, runs.Succeeded)
	})
}

func TestARequestWhoseRecordIsFullEndsWithoutAChange(t *testing.T) {
	for command, state := range map[string]runs.State{"approve": runs.Void, "reject": runs.Rejected, "cancel": runs.Cancelled} {
		onHosts(t, nil, func(_ *testing.T, f fleet) {
			id := f.request("renew")
			f.fill(id, 50)
			if command == "cancel" {
				f.Ask("U0ANN", "cancel "+id)
			} else {
				f.Press("U0BOB", id, command == "approve")
			}
			f.ends(id, state)
			f.did()
		})
	}
}

// manySteps gives `renew` a number of further steps on each host.
func manySteps(n int) func(*config.Config) {
	return func(c *config.Config) {
		for i := range n {
			c.Procedures[0].Steps = append(c.Procedures[0].Steps, config.Step{Name: fmt.Sprint("step ", i), On: "all", Run: []string{"true"}})
		}
	}
}

// The plan alone would fit, and so would the record at the run's start.
func TestAPlanThatCannotHoldItsResultsIsRefusedBeforeAnybodyIsAsked(t *testing.T) {
	onHosts(t, manySteps(750), func(t *testing.T, f fleet) {
		for _, command := range []string{"renew", "plan renew"} {
			id := f.Run("U0ANN", command)
			f.ends(id, runs.Failed, "on 3 nodes "+tooLarge, "divide @prod into clusters of up to 2 nodes")
			r, approval, err := f.Ledger.Load(t.Context(), id)
			if err != nil || approval != nil {
				t.Fatalf("%s has the approval %+v, %v", command, approval, err)
			}
			for _, s := range r.Plan.Steps {
				r.Steps = append(r.Steps, runs.StepRecord{Step: s, ID: id, Blob: id})
			}
			if size, err := r.RecordSize(); err != nil || size > store.MaxValue {
				t.Errorf("even the start takes %d bytes, %v", size, err)
			}
		}
		f.did()
	})
}

// A second request takes up the room that the same roll has left in its record.
func TestAPlanWhoseResultsJustFitIsNotRefused(t *testing.T) {
	onHosts(t, nil, func(t *testing.T, f fleet) {
		first := f.start("renew")
		f.ends(first, runs.Succeeded)
		r := f.load(first)
		r.Verdict = nil
		size, err := r.RecordSize()
		if err != nil {
			t.Fatal(err)
		}
		for id, c := range map[string]struct {
			beyond int
			state  runs.State
		}{"fits": {0, runs.Awaiting}, "overflows": {1000, runs.Failed}} {
			again := runs.Run{ID: runs.NewID(id), Text: r.Text, Request: r.Request, Effect: r.Effect, By: r.By, Origin: r.Origin,
				State: runs.Planned, Asked: time.Now()}
			again.Origin.Thread = strings.Repeat("x", store.MaxValue-size+c.beyond)
			f.Offline(func(tx store.Tx) error { return runs.Create(tx, &again) })
			f.Until(again.ID, c.state)
			f.Ask("U0ANN", "cancel "+again.ID)
		}
	})
}
