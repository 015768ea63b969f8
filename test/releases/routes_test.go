package releases

import (
	"context"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"alsbot/sim/scene"
	"alsbot/sim/workspace"
)

var registered = regexp.MustCompile(`\.Handle(?:Func)?\("([A-Z]+) (/[^"]*)"`)

// routes asks each listener for every route that today's source registers, and adds those that it has. A route that is removed
// from the source is no longer asked for, and so its fact is lost. id is the run of a backup.
func (s *stage) routes(f facts, admin, id string) {
	listeners := map[string][2]string{
		"admin.listen": {"tcp", admin}, "http.listen": {"tcp", s.http}, "admin.socket": {"unix", s.path("alsbot.sock")},
	}
	s.await("the bot to be ready", func() bool {
		return s.send("tcp", admin, http.MethodGet, "/readyz", "", "").status != http.StatusServiceUnavailable
	})
	for method, paths := range s.registeredRoutes() {
		for _, path := range paths {
			target := strings.ReplaceAll(path, "{id}", id) + "?cluster=prod"
			for key, at := range listeners {
				// No route takes OPTIONS, so the answer lists the route's methods and nothing is changed.
				if !strings.Contains(s.send(at[0], at[1], http.MethodOptions, target, "", "").allow, method) {
					continue
				}
				f.add("route %s %s on %s", method, path, key)
				if method == http.MethodGet && s.send(at[0], at[1], method, target, "", "").status == http.StatusOK {
					f.add("route %s %s on %s answers 200", method, path, key)
				}
			}
		}
	}
}

// registeredRoutes returns the paths of the routes in today's source, by method.
func (s *stage) registeredRoutes() map[string][]string {
	all := map[string][]string{}
	for _, dir := range []string{"app", "app/internal/*", "bot", "bot/*", "bot/internal/*", "internal/*"} {
		files, err := filepath.Glob("../../" + dir + "/*.go")
		s.check(err)
		for _, file := range slices.DeleteFunc(files, func(name string) bool { return strings.HasSuffix(name, "_test.go") }) {
			for _, m := range registered.FindAllStringSubmatch(text(s.t, file), -1) {
				all[m[1]] = append(all[m[1]], m[2])
			}
		}
	}
	return all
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
		f.add("route %s answers an unsigned request with %d", path, s.send("tcp", s.http, http.MethodPost, path, "{}", "").status)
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
