package releases

import (
	"context"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"alsbot/sim/scene"
	"alsbot/sim/workspace"
)

// The buttons of messages that earlier releases have posted still act.
func TestOldButtonsAct(t *testing.T) {
	for _, release := range releases(t) {
		t.Run(release, func(t *testing.T) {
			s := play(t, release)
			old := map[string]workspace.Message{}
			for _, m := range s.messages() {
				for _, b := range buttons(m) {
					old[b.ActionID] = m
				}
			}
			s.start()
			unknown := old["cancel"]
			unknown.Blocks = regexp.MustCompile(`"action_id":\s*"cancel"`).ReplaceAll(unknown.Blocks, []byte(`"action_id":"nonsense"`))
			refused := s.pressOld(unknown, "nonsense")
			for _, action := range slices.Sorted(maps.Keys(old)) {
				hasEffectTest(t, action)
				if answer := s.pressOld(old[action], action); answer == refused {
					t.Errorf("%s: %s", action, answer)
				}
			}
		})
	}
}

// pressOld presses a button of an old message, waits for what follows, and returns the private
// answer if there is one.
func (s *stage) pressOld(m workspace.Message, action string) string {
	s.t.Helper()
	person := scene.Ann
	if slices.Contains([]string{"approve", "comment", "reject", "review"}, action) {
		person = scene.Bob
	}
	ctx, cancel := context.WithTimeout(s.t.Context(), patience)
	defer cancel()
	private := func() []workspace.Message { return s.Workspace.Ephemerals(person, m.Channel) }
	requested := func() int {
		return len(slices.DeleteFunc(s.runs(), func(r record) bool { return r.By.ID != person }))
	}
	before, runsBefore := len(private()), requested()
	_, err := s.Workspace.PressOld(ctx, person, m, action)
	s.check(err)
	shared := func() bool { // which has no answer: the channel sees it
		id, _, _ := strings.Cut(buttons(m)[0].Value, " ")
		return action == "share" && s.run(id).Shared != nil
	}
	modal := false
	s.await("an answer to "+action, func() bool {
		_, modal = s.Workspace.Modal(person)
		return modal || len(private()) > before || shared() || requested() > runsBefore
	})
	if all := private(); len(all) > before {
		return strings.TrimSpace(all[len(all)-1].Text())
	}
	return ""
}
