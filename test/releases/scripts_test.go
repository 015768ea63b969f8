package releases

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	"alsbot/internal/nodescript"
	"alsbot/internal/runs"
	"alsbot/sim/sweep"
)

// lastWithOwnTexts is the last release whose runs have the texts of their scripts in their own records.
const lastWithOwnTexts = "1.4.0"

func TestALostRunKeepsItsOwnScripts(t *testing.T) {
	sweep.Slow(t)
	s := play(t, lastWithOwnTexts)
	started := s.startedRun()
	s.start()
	s.endsWithItsScripts(started)
}

// The run is as old as its fixture here, so it may end in any state.
func TestTheAuditLogStillCoversARunWhoseScriptsHaveMoved(t *testing.T) {
	sweep.Slow(t)
	s := playAsRecorded(t, lastWithOwnTexts)
	started := s.startedRun()
	s.start()
	s.await("the end of "+started.Text, func() bool { return s.run(started.ID).ended() })
	s.kill()
	s.sharesScripts(stored(t, s.path("alsbot.db")), started)
	s.succeeds("audit", "verify")
}

// startedRun returns the fixture's running run. It has yet to send a script, whose text today's program doesn't have.
func (s *stage) startedRun() runs.Run {
	isAhead := func(step runs.StepRecord) bool {
		return !step.Sent && step.Step.IsScript() && !nodescript.IsOwn(step.Step.Argv)
	}
	for _, raw := range stored(s.t, s.path("alsbot.db"))["runs"] {
		var r runs.Run
		s.check(json.Unmarshal(raw, &r))
		if r.State == runs.Running && slices.ContainsFunc(r.Steps, isAhead) {
			return r
		}
	}
	s.t.Fatal("the fixture has no running run with an old script ahead")
	return runs.Run{}
}

// endsWithItsScripts waits until a run is lost. It must send no further step, and keep its digest and its commands, also in a snapshot.
func (s *stage) endsWithItsScripts(was runs.Run) {
	s.endsForItsAge(was.ID, "lost")
	_, answer, err := s.request("GET", "/runs/"+was.ID, "")
	s.check(err)
	var now runs.Run
	s.check(json.Unmarshal(answer, &now))
	isAsBefore := func(a, b runs.StepRecord) bool { return a.Sent == b.Sent && slices.Equal(a.Step.Argv, b.Step.Argv) }
	if !slices.EqualFunc(was.Steps, now.Steps, isAsBefore) || now.Plan.Digest() != was.Plan.Digest() {
		s.t.Errorf("%s has ended with other or further commands, or another digest", was.Text)
	}
	s.succeeds("snapshot", s.path("copy.db"))
	s.sharesScripts(stored(s.t, s.path("copy.db")), was)
}

// sharesScripts checks that the long scripts of a run have moved out of its record.
func (s *stage) sharesScripts(all records, r runs.Run) {
	for _, step := range r.Steps {
		text, _ := step.Step.Script()
		inJSON, err := json.Marshal(text)
		s.check(err)
		hash := fmt.Sprintf("%x", sha256.Sum256([]byte(text)))
		if len(text) > 1000 && (string(all["scripts"][hash]) != text || bytes.Contains(all["runs"][r.ID], inJSON)) {
			s.t.Errorf("the script of %q isn't stored only under its hash", step.Step.Name)
		}
	}
}
