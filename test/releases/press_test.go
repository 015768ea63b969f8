package releases

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"alsbot/sim/scene"
	"alsbot/sim/workspace"
)

// step runs a part of a test as a subtest, with no modal open.
func (s *stage) step(name string, do func(*stage)) {
	s.t.Run(name, func(t *testing.T) {
		part := *s
		part.t = t
		for _, person := range []string{scene.Ann, scene.Bob} {
			for _, open := s.Workspace.Modal(person); open; _, open = s.Workspace.Modal(person) {
				part.check(s.Workspace.CloseModal(t.Context(), person))
			}
		}
		do(&part)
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

func (s *stage) waiting(text string) string {
	s.t.Helper()
	return s.runThat(text, "awaiting_approval")
}

// starts fails the test unless a press makes a new run that begins with a text.
func (s *stage) starts(text string, press func()) {
	s.t.Helper()
	count := func() int {
		return len(slices.DeleteFunc(s.runs(), func(r record) bool { return !strings.HasPrefix(r.Text, text) }))
	}
	before := count()
	press()
	s.await("a new run of "+text, func() bool { return count() > before })
}

// decides has Ann request a command, and Bob press a button that has the run's ID and the digest of its plan. It returns the ID.
func (s *stage) decides(action, command string) string {
	s.t.Helper()
	id := s.say(scene.Ann, scene.Prod, "/als "+command)
	var request workspace.Message
	s.await("the request for "+command, func() (ok bool) {
		request, ok = s.offering(id, "approve")
		return ok
	})
	request.Blocks = blocksWith(action, find(s.t, `"(`+id+` [0-9a-f]{12})"`, string(request.Blocks))[0])
	_, err := s.Workspace.PressOld(s.t.Context(), scene.Bob, request, action)
	s.check(err)
	return id
}

// blocksWith returns blocks that have one button.
func blocksWith(action, value string) json.RawMessage {
	const form = `[{"type":"actions","elements":[
		{"type":"button","action_id":%q,"value":%q,"text":{"type":"plain_text","text":"Press"}}]}]`
	return fmt.Appendf(nil, form, action, value)
}

// pressMessage has Ann press a button of an old message in the cluster's channel.
func (s *stage) pressMessage(action, value string) {
	s.t.Helper()
	m := s.Workspace.Messages(scene.Prod)[0]
	m.Blocks = blocksWith(action, value)
	_, err := s.Workspace.PressOld(s.t.Context(), scene.Ann, m, action)
	s.check(err)
}

// pressHome presses a button of an old Home tab. It publishes that tab first, as an earlier release has.
func (s *stage) pressHome(person, action, value string) {
	s.t.Helper()
	body, err := json.Marshal(map[string]any{"user_id": person, "view": map[string]any{"type": "home", "blocks": blocksWith(action, value)}})
	s.check(err)
	req, err := http.NewRequestWithContext(s.t.Context(), http.MethodPost, s.Workspace.APIURL()+"views.publish", bytes.NewReader(body))
	s.check(err)
	req.Header = http.Header{"Authorization": {"Bearer xoxb-scene"}, "Content-Type": {"application/json; charset=utf-8"}}
	resp, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(req)
	s.check(err)
	s.check(resp.Body.Close())
	home, _ := s.Workspace.Home(person)
	_, err = s.Workspace.PressView(s.t.Context(), person, home.ID, action)
	s.check(err)
}

// commandOnHome has Ann press a button of an old Home tab that gives a command, and waits for the modal with the answer.
func (s *stage) commandOnHome(action, value string) {
	s.t.Helper()
	s.pressHome(scene.Ann, action, value)
	s.sees(scene.Ann, "note", "")
}

// sees waits until a person has a modal with this callback ID and this text in front.
func (s *stage) sees(person, callback, text string) {
	s.t.Helper()
	s.await("the modal "+callback, func() bool {
		v, open := s.Workspace.Modal(person)
		return open && v.CallbackID == callback && strings.Contains(v.Text(), text)
	})
}

// submit waits for a modal and submits it as it is.
func (s *stage) submit(person, callback string) {
	s.t.Helper()
	s.sees(person, callback, "")
	_, err := s.Workspace.Submit(s.t.Context(), person, nil)
	s.check(err)
}

// answersAsTyped fails the test unless a button gets the same answer as the command of its name.
func (s *stage) answersAsTyped(action, id string) {
	s.t.Helper()
	_, err := s.Workspace.Say(s.t.Context(), scene.Ann, scene.Prod, "/als "+action+" "+id)
	s.check(err)
	about := func() (texts []string) {
		for _, m := range s.Workspace.Ephemerals(scene.Ann, scene.Prod) {
			if strings.Contains(m.Text(), id) {
				texts = append(texts, m.Text())
			}
		}
		return texts
	}
	typed := about()
	if len(typed) == 0 {
		s.t.Fatalf("%s %s got no answer", action, id)
	}
	s.pressMessage(action, id+" ")
	s.await("the answer to "+action, func() bool { return slices.Contains(about()[len(typed):], typed[len(typed)-1]) })
}

// isPaused reports whether `schedule list` shows a schedule as paused.
func (s *stage) isPaused(name string) bool {
	s.t.Helper()
	_, answer, err := s.request(http.MethodPost, "/ask", fmt.Sprintf(`{"Key":%q,"Text":"schedule list"}`, rand.Text()))
	s.check(err)
	var list struct{ Table [][]string }
	s.check(json.Unmarshal(answer, &list))
	i := slices.IndexFunc(list.Table, func(row []string) bool { return row[0] == name })
	if i < 0 {
		s.t.Fatalf("schedule list has no %s: %s", name, answer)
	}
	return strings.Contains(strings.Join(list.Table[i][1:], " "), "paused")
}
