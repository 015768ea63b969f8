package bot_test

import (
	"slices"
	"testing"

	"alsbot/sim/workspace"
)

// If a list has more options than Slack accepts, Slack asks alsbot for those that match the search.
func TestALongListIsSearched(t *testing.T) {
	t.Parallel()
	s := newStage(t, nil)
	s.engine.clusters = 250
	if _, err := s.ws.Say(s.ctx, ann, prod, "/als"); err != nil {
		t.Fatal(err)
	}
	s.until("the form", func() bool { _, open := s.ws.Modal(ann); return open })
	v, _ := s.ws.Modal(ann)
	if _, err := s.ws.PressView(s.ctx, ann, v.ID, "operation/operation", "status"); err != nil {
		t.Fatal(err)
	}
	var found []workspace.Option
	s.until("clusters to choose from", func() bool {
		found, _ = s.ws.Options(s.ctx, ann, "cluster", "-2")
		return len(found) > 0
	})
	if len(found) != 50 || !slices.Contains(found, workspace.Option{Value: "cluster-249", Text: "@cluster-249"}) {
		t.Errorf("%d options: %v", len(found), found)
	}
	if all, err := s.ws.Options(s.ctx, ann, "cluster", ""); err != nil || len(all) != 100 {
		t.Errorf("%d options without a word typed: %v", len(all), err)
	}
}
