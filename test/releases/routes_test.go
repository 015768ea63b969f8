package releases

import (
	"context"
	"net/http"
	"slices"
	"strings"

	"alsbot/sim/scene"
	"alsbot/sim/workspace"
)

// routes adds the documented routes of admin.listen that answer.
func (s *stage) routes(f facts, admin string) {
	s.await("the bot to be ready", func() bool {
		return s.send("tcp", admin, http.MethodGet, "/readyz", "").status != http.StatusServiceUnavailable
	})

	for _, path := range []string{"/healthz", "/readyz", "/metrics"} {
		if s.send("tcp", admin, http.MethodGet, path, "").status == http.StatusOK {
			f.add("route GET %s on admin.listen answers 200", path)
		}
	}
}

// slackRoutes has Slack deliver a command, a press and a mention over HTTP. The test fails if one of them has no effect.
func (s *stage) slackRoutes(f facts) {
	s.pressCancel(s.say(scene.Ann, scene.Prod, "/als restart router"))
	f.add("route /slack/commands takes a command")
	f.add("route /slack/interactions takes a press")
	ctx, cancel := context.WithTimeout(s.t.Context(), patience)
	defer cancel()
	_, err := s.Workspace.Say(ctx, scene.Ann, scene.Prod, "@alsbot restart dea")
	s.check(err)
	s.await("the request of a mention", func() bool {
		return slices.ContainsFunc(s.runs(), func(r record) bool {
			return strings.HasPrefix(r.Text, "restart dea") && r.State == "awaiting_approval"
		})
	})
	f.add("route /slack/events takes a mention")
	for _, path := range []string{"/slack/commands", "/slack/interactions", "/slack/events"} {
		f.add("route %s answers an unsigned request with %d", path, s.send("tcp", s.http, http.MethodPost, path, "{}").status)
	}
}

// pressCancel has Ann withdraw her request by its button.
func (s *stage) pressCancel(id string) {
	var request workspace.Message
	s.await("the request", func() (ok bool) {
		request, ok = s.offering(id, "cancel")
		return ok && s.run(id).State == "awaiting_approval"
	})
	_, err := s.Workspace.PressOld(s.t.Context(), scene.Ann, request, "cancel")
	s.check(err)
	s.reaches(id, "cancelled")
}
