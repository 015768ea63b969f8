package bot_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"alsbot/bot/bottest"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/sim/sweep"
	"alsbot/sim/workspace"
)

// checkWhole fails unless a text has everything that an approval of the plan covers.
func checkWhole(t *testing.T, text string, r runs.Run) {
	t.Helper()
	want := []string{r.Digest, r.Text, "41 min"}
	for _, f := range r.Plan.Facts {
		want = append(want, f.Items()...)
	}
	for _, s := range r.Plan.Steps {
		want = append(want, s.Line())
	}
	for _, f := range r.Plan.Findings {
		want = append(want, f.Text, f.Fix.Text)
	}
	for _, w := range append(want, r.Plan.Notes...) {
		if !strings.Contains(text, w) {
			t.Errorf("it lacks %q", w)
		}
	}
}

// lengthen makes a plan too long for messages, so that only a file can show it.
func lengthen(p *model.Plan) {
	p.Steps = append(p.Steps, model.Step{Name: "count", Argv: []string{"sh", "-c", strings.Repeat(": 1\n", 40_000), "count"}})
}

// A request that doesn't fit on its message has no Approve button until Slack
// has the file.
func TestApproveComesWithTheFile(t *testing.T) {
	t.Parallel()
	s := newStage(t, nil)
	r, a := bottest.BigRequest(t)
	lengthen(r.Plan)
	mend := s.ws.Fail("files.getUploadURLExternal", 1000, workspace.Refused("missing_scope"))
	s.engine.setApproval(t, r, a)
	s.until("the message says why there is no button", func() bool {
		m := s.card(approve)
		return strings.Contains(m, "No Approve button yet") && strings.Contains(m, "the Slack app lacks a permission") && strings.Contains(m, "[Reject]") && !strings.Contains(m, "[Approve]")
	})
	if _, a, err := s.engine.Load(s.ctx, "r1"); err != nil || a.Unshown == "" || a.Filed {
		t.Errorf("meanwhile the approval is %+v, %v", a, err)
	}
	mend()
	s.untilApprovable(approve)
	s.waitAllSent()
	if _, a, err := s.engine.Load(s.ctx, "r1"); err != nil || a.Unshown != "" || !a.Filed {
		t.Errorf("then the approval is %+v, %v", a, err)
	}
	m := s.roots(approve)
	if len(m) != 1 || strings.Contains(m[0].Text(), "No Approve button") {
		t.Errorf("the channel reads\n%s", s.ws.Transcript(approve))
	}
	checkWhole(t, s.files(approve, m[0].TS), r)
}

func TestAWorkspaceWithoutUploadsGetsThePlanAsMessages(t *testing.T) {
	t.Parallel()
	for name, refuse := range map[string]func(*stage){
		"no uploads":                 func(s *stage) { s.ws.ForbidUploads("file_uploads_disabled") },
		"no text files":              func(s *stage) { s.ws.ForbidUploads("blocked_file_type") },
		"no scope":                   func(s *stage) { s.ws.Fail("files.getUploadURLExternal", 1000, workspace.Refused("missing_scope")) },
		"an unknown code":            func(s *stage) { s.ws.Fail("files.completeUploadExternal", 1000, workspace.Refused("a_new_rule")) },
		"a proxy forbids it":         func(s *stage) { s.ws.Fail("upload", 1000, workspace.Status(http.StatusForbidden)) },
		"the host for files is away": func(s *stage) { s.ws.Fail("upload", 1000, workspace.Status(http.StatusBadGateway)) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newStage(t, nil)
			refuse(s)
			r, a := bottest.BigRequest(t)
			r.Plan.Steps = append(r.Plan.Steps, model.Step{Argv: baseline.RestartCommand("cron.service", false)}, model.Step{Argv: usersScript})
			s.engine.setApproval(t, r, a)
			s.untilApprovable(approve)
			whole := s.ws.Transcript(approve)
			if strings.Count(whole, ", part 1 of ") != 1 || !strings.Contains(whole, ", part 2 of ") {
				t.Errorf("the thread doesn't have each part once:\n%.2000s", whole)
			}
			checkWhole(t, whole, r)
			if !strings.Contains(whole, "rm -r two") || strings.Contains(whole, "reset-failed") {
				t.Error("the messages must have the text of the user's script, and not that of alsbot's own")
			}
		})
	}
}

// A modal has no thread, so the file with the whole plan isn't in it.
func TestAModalSaysWhereTheWholePlanIs(t *testing.T) {
	t.Parallel()
	s := newStage(t, nil)
	r, a := bottest.BigRequest(t)
	s.engine.setApproval(t, r, a)
	s.untilApprovable(approve)
	s.waitAllSent()
	view, err := s.bot.Review(s.ctx, "r1")
	text, bad := json.Marshal(view)
	if err != nil || bad != nil || !strings.Contains(string(text), "plan is in the request's thread") || !strings.Contains(string(text), `"channel_id":"`+approve) { // too long for `run r1`
		t.Errorf("%v, %v: %s", err, bad, text)
	}
}

// If Slack refuses the blocks of a request, the request keeps its buttons and its whole text. If Slack refuses the buttons too,
// the request says what people can type.
func TestRefusedBlocksLeaveAWayToDecide(t *testing.T) {
	t.Parallel()
	for refused, want := range map[int]string{1: "[Approve]", 2: "[Approve]", 3: "type `/als cancel r1`, then `/als retry r1`"} {
		s := newStage(t, nil)
		r, a := bottest.BigRequest(t)
		r.Plan = bottest.NewPlan()
		for range 20 {
			r.Plan.Notes = append(r.Plan.Notes, strings.Repeat("a long note ", 20)+fmt.Sprint(len(r.Plan.Notes)))
		}
		r.Plan.Findings = append(r.Plan.Findings, model.Finding{Level: model.Warn, Text: "<!channel> & the last warning"})
		s.ws.Fail("chat.postMessage", refused, workspace.Refused("invalid_blocks"))
		s.engine.setApproval(t, r, a)
		s.waitAllSent()
		m := s.card(approve)
		for _, w := range []string{want, "🔐", r.Text, "the last warning", r.Plan.Steps[0].Line()} {
			if !strings.Contains(m, w) {
				t.Errorf("refused %d times, it lacks %q:\n%s", refused, w, m)
			}
		}
		if refused == 2 && (!strings.Contains(m, "run r1") || strings.Contains(m, "more lines")) {
			t.Errorf("the buttons stand beside a text that is cut:\n%s", m)
		}
		if refused == 3 && strings.Contains(m, "[Approve]") {
			t.Errorf("buttons in a text:\n%s", m)
		}
	}
}

// A request whose message shows the whole plan needs no file.
func TestSmallRequestNeedsNoFile(t *testing.T) {
	t.Parallel()
	s := newStage(t, nil)
	r, a := bottest.BigRequest(t)
	r.Plan = bottest.NewPlan()
	r.Plan.Steps[0].Argv = []string{"redis-cli", "del", "token:ann-and-bob"} // The value looks like a secret, but approvers must see it.
	s.engine.setApproval(t, r, a)
	s.waitAllSent()
	if m := s.card(approve); !strings.Contains(m, "[Approve]") || strings.Contains(m, "hortened") || !strings.Contains(m, "token:ann-and-bob") {
		t.Errorf("it reads\n%s", m)
	}
	if n := s.ws.Calls("files.getUploadURLExternal"); n != 0 {
		t.Errorf("%d uploads", n)
	}
	if n := s.ws.Calls("chat.postMessage"); n != 1 || s.ws.Calls("chat.update") != 0 {
		t.Errorf("%d posts", n)
	}
}

// usersScript has the name of one of alsbot's own scripts.
var usersScript = []string{"sh", "-c", "echo one\nrm -r two", "alsbot-service", "/mnt"}

// The message has only a script's name, so a user's script needs a file.
func TestScriptNeedsFile(t *testing.T) {
	t.Parallel()
	for name, add := range map[string]func(*model.Plan){
		"a step":            func(p *model.Plan) { p.Steps[0].Argv = usersScript },
		"a check of health": func(p *model.Plan) { p.Health = []model.Step{{Argv: usersScript}} },
	} {
		s := newStage(t, nil)
		r, a := bottest.BigRequest(t)
		r.Plan = bottest.NewPlan()
		add(r.Plan)
		s.engine.setApproval(t, r, a)
		s.untilApprovable(approve)
		if f := s.files(approve, s.roots(approve)[0].TS); !strings.Contains(f, "rm -r two") {
			t.Errorf("for %s, the file reads\n%s", name, f)
		}
	}
}

// After a crash between the message and its file the next start goes on.
func TestFileComesAfterCrash(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	s := newStage(t, nil)
	r, a := bottest.BigRequest(t)
	s.ws.Fail("upload", 1, workspace.NoAnswer())
	s.engine.setApproval(t, r, a)
	s.until("an upload has begun", func() bool { return s.ws.Calls("files.getUploadURLExternal") == 1 })
	s.stop()
	if strings.Contains(s.card(approve), "[Approve]") {
		t.Error("there is a button without the file")
	}
	s.start()
	s.untilApprovable(approve)
	if len(s.roots(approve)) != 1 {
		t.Errorf("the channel reads\n%s", s.ws.Transcript(approve))
	}
	checkWhole(t, s.files(approve, s.roots(approve)[0].TS), r)
}

// A message that takes the place of a deleted one has a thread of its own, and
// so needs a file of its own.
func TestNewMessageNeedsItsOwnFile(t *testing.T) {
	t.Parallel()
	s := newStage(t, nil)
	r, a := bottest.BigRequest(t)
	s.engine.setApproval(t, r, a)
	s.untilApprovable(approve)
	s.waitAllSent()
	_, stored, err := s.engine.Load(s.ctx, "r1")
	if err != nil {
		t.Fatal(err)
	}
	s.ws.Fail("chat.update", 1, workspace.Refused("message_not_found"))
	s.ws.Fail("files.completeUploadExternal", 1, workspace.Refused("fatal_error"))
	s.engine.setApproval(t, r, *stored)
	s.until("there is a new message", func() bool { return len(s.roots(approve)) == 2 })
	s.until("it is approvable", func() bool { return strings.Contains(s.roots(approve)[1].Text(), "[Approve]") })
	s.waitAllSent()
	checkWhole(t, s.files(approve, s.roots(approve)[1].TS), r)
}

// A request whose plan differs after an update has no Approve button until its thread has a file with the new plan.
func TestAnotherPlanNeedsItsOwnFile(t *testing.T) {
	t.Parallel()
	for name, before := range map[string]*model.Plan{"after a long plan": bottest.BigPlan(t), "after a short plan": bottest.NewPlan()} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newStage(t, nil)
			r, a := bottest.BigRequest(t)
			r.Plan = before
			s.engine.setApproval(t, r, a)
			s.untilApprovable(approve)
			s.waitAllSent()

			r.Plan, r.Changed = bottest.BigPlan(t), "alsbot was updated"
			r.Plan.Steps[0].Argv = append(r.Plan.Steps[0].Argv, "--since-the-update")
			lengthen(r.Plan)
			r.Digest = r.Plan.Digest()
			a.Digest, a.Outdated = r.Digest, true
			mend := s.ws.Fail("files.getUploadURLExternal", 1000, workspace.Refused("missing_scope"))
			s.engine.setApproval(t, r, a)
			s.until("the button is gone", func() bool {
				m := s.card(approve)
				return strings.Contains(m, "lacks a permission") && !strings.Contains(m, "[Approve]")
			})
			mend()
			s.untilApprovable(approve)
			s.waitAllSent()
			thread := s.ws.Thread(approve, s.roots(approve)[0].TS)
			last := thread[len(thread)-1]
			if len(s.roots(approve)) != 1 || len(last.Files) != 1 || !strings.Contains(last.Text(), "replaces any earlier plan") {
				t.Fatalf("the channel reads\n%s", s.ws.Transcript(approve))
			}
			checkWhole(t, string(last.Files[0].Content), r)
		})
	}
}

// A request that an earlier version has posted, with its button, keeps it.
func TestRequestOfEarlierVersionKeepsItsButton(t *testing.T) {
	t.Parallel()
	s := newStage(t, nil)
	r, a := bottest.BigRequest(t)
	small := r
	small.Plan = bottest.NewPlan()
	s.engine.setApproval(t, small, a)
	s.waitAllSent()
	s.engine.setApproval(t, r, a) // as if the earlier version had posted this
	s.waitAllSent()
	if m := s.card(approve); !strings.Contains(m, "[Approve]") || !strings.Contains(m, "type /als run r1") {
		t.Errorf("it reads\n%s", m)
	}
	if n := s.ws.Calls("files.getUploadURLExternal"); n != 0 {
		t.Errorf("%d uploads", n)
	}
}

// A file that nobody waits for any more is not uploaded.
func TestClosedRequestNeedsNoFile(t *testing.T) {
	t.Parallel()
	s := newStage(t, nil)
	r, a := bottest.BigRequest(t)
	lengthen(r.Plan)
	s.ws.Fail("files.getUploadURLExternal", 1000, workspace.Refused("missing_scope"))
	s.engine.setApproval(t, r, a)
	s.until("the upload is refused", func() bool { return strings.Contains(s.card(approve), "lacks a permission") })
	r.State, a.State, a.Unshown = runs.Rejected, runs.ApprovalRejected, "still"
	s.engine.setApproval(t, r, a)
	s.waitAllSent()
	if m := s.card(approve); strings.Contains(m, "No Approve button") || !strings.Contains(m, "Rejected") {
		t.Errorf("it reads\n%s", m)
	}
}

// roots returns the messages of a channel that are in no thread.
func (s *stage) roots(channel string) (roots []workspace.Message) {
	for _, m := range s.ws.Messages(channel) {
		if m.Thread == "" || m.Thread == m.TS {
			roots = append(roots, m)
		}
	}
	return roots
}

// card returns the newest message of a channel that is in no thread.
func (s *stage) card(channel string) string {
	all := s.roots(channel)
	if len(all) == 0 {
		return ""
	}
	return all[len(all)-1].Text()
}

func (s *stage) untilApprovable(channel string) {
	s.Helper()
	s.until("there is an Approve button", func() bool { return strings.Contains(s.card(channel), "[Approve]") })
}

// files returns the files in a thread.
func (s *stage) files(channel, ts string) (text string) {
	for _, m := range s.ws.Thread(channel, ts) {
		for _, f := range m.Files {
			text += string(f.Content)
		}
	}
	return text
}

// A row of a kind that the sender doesn't know delays nothing.
func TestRowOfLaterVersionDelaysNothing(t *testing.T) {
	t.Parallel()
	s := newStage(t, nil)
	s.engine.set(t, bottest.NewRun("r1", runs.Running, prod), "of a later version", runs.PostRun)
	s.waitAllSent()
	if n := len(s.ws.Messages(prod)); n != 1 {
		t.Errorf("%d messages", n)
	}
}

// If Slack refuses only a file, that is not an outage, and nobody is alerted.
func TestARefusedPlanIsNoOutage(t *testing.T) {
	t.Parallel()
	s := newStage(t, nil)
	r, a := bottest.BigRequest(t)
	lengthen(r.Plan)
	s.ws.Fail("files.getUploadURLExternal", 1000, workspace.Refused("missing_scope"))
	s.engine.setApproval(t, r, a)
	for tries := 2; tries < 5; tries++ {
		s.until("the file is tried again", func() bool { return s.ws.Calls("files.getUploadURLExternal") > tries })
		if s.bot.Away() {
			t.Fatal("it counts as an outage of Slack")
		}
	}
}
