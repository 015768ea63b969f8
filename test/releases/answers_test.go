package releases

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/sim/sweep"
)

// exchange is a request that a release's command line sends to the bot's socket, and what it
// relies on in the answer. Fields are named like .steps[].exit.
type exchange struct {
	Command string `json:"command"` // that sends it
	Method  string `json:"method"`
	Path    string `json:"path"` // {RUN} is the run that the command has asked for just before
	Body    string `json:"body,omitempty"`
	Version string `json:"version,omitempty"` // that the command line says
	// Needs are the fields without which the command prints something else.
	Needs []string `json:"needs,omitempty"`
	// Kinds are the kinds of value that it can read. It fails on any other.
	Kinds map[string]string `json:"kinds,omitempty"`
}

// The command line of every release understands the bot.
func TestEarlierCommandLinesAreAnswered(t *testing.T) {
	sweep.Slow(t)
	for _, release := range releases(t) {
		t.Run(release, func(t *testing.T) {
			var all []exchange
			if err := json.Unmarshal([]byte(text(t, filepath.Join(release, "answers.json"))), &all); err != nil {
				t.Fatal(err)
			}
			audits := slices.DeleteFunc(slices.Clone(all), func(e exchange) bool { return !e.aboutAudit() })
			t.Run("runs", func(t *testing.T) {
				s := play(t, release)
				s.start()
				s.finishRunningChange()
				s.replay(slices.DeleteFunc(all, exchange.aboutAudit))
			})
			t.Run("audit", func(t *testing.T) {
				s := playAsRecorded(t, release)
				s.start()
				s.replay(audits)
			})
		})
	}
}

// aboutAudit reports whether an exchange needs a store whose times weren't moved: moved times don't match the audit log.
func (e exchange) aboutAudit() bool {
	return strings.HasPrefix(e.Command, "audit ") || e.Command == "changes"
}

// finishRunningChange waits for the end of the change that was running when the fixture was recorded. The daily report then has a
// run to list. It doesn't find the fixture's other runs, because it searches the audit log, whose times aren't moved.
func (s *stage) finishRunningChange() {
	all := s.runs()
	i := slices.IndexFunc(all, func(r record) bool {
		return strings.HasPrefix(r.Text, "export ") && strings.HasSuffix(r.Text, "@fresh")
	})
	if i < 0 {
		s.t.Fatal("the fixture has no export on @fresh")
	}
	s.reaches(all[i].ID, "succeeded")
}

// replay sends the bot the requests of a command line, and checks each answer.
func (s *stage) replay(all []exchange) {
	if len(all) == 0 {
		s.t.Fatal("the release has no recorded requests of this kind")
	}
	asked := ""
	for _, e := range all {
		if strings.Contains(e.Path, "{RUN}") {
			s.reaches(asked)
		}
		got := s.send("unix", s.path("alsbot.sock"), e.Method, strings.ReplaceAll(e.Path, "{RUN}", asked), e.Body, e.Version)
		s.check(got.err)
		if got.status != 200 {
			s.t.Errorf("%s: %s %s: %d %s", e.Command, e.Method, e.Path, got.status, got.body)
			continue
		}
		if e.Kinds == nil {
			continue
		}
		var v any
		s.check(json.Unmarshal(got.body, &v))
		if answer, ok := v.(map[string]any); ok && e.Path == "/ask" {
			asked, _ = answer["Run"].(string)
		}
		e.understands(s.t, v)
	}
}

// understands fails the test unless the command line can read an answer and finds in it what it needs.
func (e exchange) understands(t *testing.T, answer any) {
	t.Helper()
	now := kindsOf(answer)
	for _, field := range e.Needs {
		if now[field] == nil {
			t.Errorf("%s: %s %s has no %s", e.Command, e.Method, e.Path, field)
		}
	}
	for field, kind := range e.Kinds {
		for is := range now[field] {
			if is != kind && is != "null" {
				t.Errorf("%s: %s %s has %s as %s: it reads %s", e.Command, e.Method, e.Path, cmp.Or(field, "its answer"), is, kind)
			}
		}
	}
}

// kindsOf returns the fields of a JSON value, with the kinds of their values.
func kindsOf(v any) map[string]map[string]bool {
	all := map[string]map[string]bool{}
	var walk func(path string, v any)
	walk = func(path string, v any) {
		if all[path] == nil {
			all[path] = map[string]bool{}
		}
		all[path][kindOf(v)] = true
		switch v := v.(type) {
		case map[string]any:
			for key, value := range v {
				walk(path+"."+strings.ToLower(key), value) // Go reads names so
			}
		case []any:
			for _, value := range v {
				walk(path+"[]", value)
			}
		}
	}
	walk("", v)
	return all
}

func kindOf(v any) string {
	switch v := v.(type) {
	case nil:
		return "null"
	case string:
		if _, err := time.Parse(time.RFC3339, v); err == nil {
			return "time"
		}
		return "string"
	case []any:
		return "list"
	case map[string]any:
		return "object"
	default:
		return fmt.Sprintf("%T", v) // bool, float64
	}
}

// changed returns a JSON value in which a field is gone or, with a value to put, has that.
func changed(v any, path string, put any) any {
	switch was := v.(type) {
	case []any:
		rest, ok := strings.CutPrefix(path, "[]")
		if !ok {
			return v
		}
		var all []any
		for _, value := range was {
			if rest != "" {
				all = append(all, changed(value, rest, put))
			} else if put != nil {
				all = append(all, put)
			}
		}
		return all
	case map[string]any:
		now := maps.Clone(was)
		for key, value := range was {
			rest, ok := strings.CutPrefix(path, "."+strings.ToLower(key))
			switch {
			case !ok || rest != "" && rest[0] != '.' && rest[0] != '[':
			case rest != "":
				now[key] = changed(value, rest, put)
			case put == nil:
				delete(now, key)
			default:
				now[key] = put
			}
		}
		return now
	}
	return v
}

// fieldsOf returns the fields of an answer, those that contain others first.
func fieldsOf(v any) []string { return slices.Sorted(maps.Keys(kindsOf(v))) }
