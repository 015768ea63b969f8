package releases

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	"alsbot/sim/scene"
	"alsbot/sim/workspace"
)

// record is what the tests read of a run, by the names that every release uses.
type record struct {
	ID     string
	Text   string
	State  string
	Effect string
	By     struct{ Source, ID string }

	Plan struct {
		Steps []struct {
			Node string
			Argv []string
		}
	}

	Trouble  string
	Verdict  struct{ Summary string }
	Replaces string
	Shared   *struct{}
	Changed  string

	Members  []struct{ Run string } // of a run on a group
	Sequence *struct{}              // is set for the run of a sequence's member
}

func (r record) ended() bool {
	return !slices.Contains([]string{"planned", "awaiting_approval", "queued", "running"}, r.State)
}

// runs returns the newest runs, newest first.
func (s *stage) runs() (list []record) {
	s.t.Helper()
	status, answer, err := s.request("GET", "/runs?n=500", "")
	s.check(err)
	if status != 200 {
		s.t.Fatalf("GET /runs: %d %s", status, answer)
	}
	s.check(json.Unmarshal(answer, &list))
	return list
}

func (s *stage) run(id string) (r record) {
	s.t.Helper()
	status, answer, err := s.request("GET", "/runs/"+id, "")
	s.check(err)
	if status != 200 {
		s.t.Fatalf("GET /runs/%s: %d %s", id, status, answer)
	}
	s.check(json.Unmarshal(answer, &r))
	return r
}

// reaches waits until a run is in one of these states; with none, until it has ended.
func (s *stage) reaches(id string, states ...string) (r record) {
	s.t.Helper()
	s.await("run "+id+" to be "+strings.Join(states, " or "), func() bool {
		r = s.run(id)
		return slices.Contains(states, r.State) || r.ended()
	})
	if len(states) > 0 && !slices.Contains(states, r.State) {
		s.t.Fatalf("%s, run %s, is %s: %s", r.Text, id, r.State, r.Trouble)
	}
	return r
}

// say has a person type a command, and returns the run that it becomes.
func (s *stage) say(person, channel, text string) (id string) {
	s.t.Helper()
	byPeople := func() (ids []string) {
		for _, r := range s.runs() {
			if r.By.Source == "slack" && r.Sequence == nil {
				ids = append(ids, r.ID)
			}
		}
		return ids
	}
	before := byPeople()
	ctx, cancel := context.WithTimeout(s.t.Context(), patience)
	defer cancel()
	ack, err := s.Workspace.Say(ctx, person, channel, text)
	if err != nil {
		s.t.Fatalf("%s: %v", text, err)
	}
	for _, r := range byPeople() {
		if !slices.Contains(before, r) {
			return r
		}
	}
	s.t.Fatalf("%s became no run: %s", text, ack.Text)
	return ""
}

// button is a button or another element of a message, as old messages carry them.
type button struct {
	ActionID string `json:"action_id"`
	Value    string `json:"value"`
}

// buttons returns the buttons of a message.
func buttons(m workspace.Message) (all []button) {
	var blocks []struct {
		Accessory *button
		Elements  []json.RawMessage
	}
	if json.Unmarshal(m.Blocks, &blocks) != nil {
		return nil
	}
	for _, b := range blocks {
		if b.Accessory != nil && b.Accessory.ActionID != "" {
			all = append(all, *b.Accessory)
		}
		for _, e := range b.Elements {
			var one button
			if json.Unmarshal(e, &one) == nil && one.ActionID != "" {
				all = append(all, one)
			}
		}
	}
	return all
}

// offering returns the newest message whose button of this action belongs to a run.
func (s *stage) offering(id, action string) (found workspace.Message, ok bool) {
	for _, channel := range []string{scene.Approve, scene.Prod, scene.Fresh, scene.Web} {
		for _, m := range slices.Backward(s.Workspace.Messages(channel)) {
			if slices.ContainsFunc(buttons(m), func(b button) bool { return b.ActionID == action && strings.HasPrefix(b.Value+" ", id+" ") }) {
				return m, true
			}
		}
	}
	return found, false
}

// approve has Bob or Cat press Approve on the request for a run. Some requests ask for the cluster's name. If the
// request shows another plan meanwhile, they press again. They take turns:
// nobody may press too often.
func (s *stage) approve(id string) {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), patience)
	defer cancel()
	s.approvals++
	approver := []string{scene.Bob, scene.Cat}[s.approvals%2]
	pressed, named := "", false
	s.await("the approval of run "+id+" to count", func() bool {
		if m, ok := s.offering(id, "approve"); ok && string(m.Blocks) != pressed {
			pressed, named = string(m.Blocks), false
			_, err := s.Workspace.Press(ctx, approver, m.Channel, m.TS, "approve")
			if now, _ := s.offering(id, "approve"); string(now.Blocks) == pressed { // else the button may have gone under the finger
				s.check(err)
			}
		}
		if _, open := s.Workspace.Modal(approver); open && !named {
			_, cluster, _ := strings.Cut(s.run(id).Text, " @")
			_, err := s.Workspace.Submit(ctx, approver, map[string][]string{"name": {cluster}})
			s.check(err)
			named = true
		}
		return pressed != "" && s.run(id).State != "awaiting_approval"
	})
}

// runThat returns the oldest run that begins with a text and has a state.
func (s *stage) runThat(text, state string) string {
	s.t.Helper()
	for _, r := range slices.Backward(s.runs()) {
		if strings.HasPrefix(r.Text, text) && r.State == state {
			return r.ID
		}
	}
	s.t.Fatalf("the fixture has no %s that is %s", text, state)
	return ""
}
