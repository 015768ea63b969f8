package bot_test

import (
	"strings"
	"testing"
	"time"

	"alsbot/bot/bottest"
	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/jobs/reply"
	"alsbot/sim/sweep"
	"alsbot/sim/workspace"
)

// waitDirect waits until ann has a direct message with this text.
func (s *stage) waitDirect(text string) {
	s.Helper()
	s.until("ann has a direct message with "+text, func() bool { return strings.Contains(s.ws.Transcript(s.ws.Direct(ann)), text) })
}

// privateRead types a command and returns it as a private read that has just succeeded.
func (s *stage) privateRead() runs.Run {
	s.Helper()
	if _, err := s.ws.Say(s.ctx, ann, prod, "/als status"); err != nil {
		s.Fatal(err)
	}
	s.engine.mu.Lock()
	defer s.engine.mu.Unlock()
	r := bottest.NewRun("r1", runs.Succeeded, prod)
	r.Effect, r.Private, r.Origin, r.Asked, r.Ended = model.Read, true, s.engine.asked[0].Origin, time.Now(), time.Now()
	return r
}

func TestPrivateAnswerWhenItsResponseURLFails(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		fault  workspace.Fault
		times  int
		age    time.Duration
		direct bool
	}{
		"500 once":    {fault: workspace.Status(500), times: 1},
		"500 twice":   {fault: workspace.Status(500), times: 2, direct: true},
		"always cut":  {fault: workspace.Cut(), times: 1 << 30, direct: true},
		"30 min late": {age: 30 * time.Minute, direct: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newStage(t, nil)
			r := s.privateRead()
			r.Asked, r.Ended = r.Asked.Add(-c.age), r.Ended.Add(-c.age)
			s.stop() // waits for the command's own answer, which goes to the response URL if the machine is slow
			s.start()
			s.ws.Fail("response_url", c.times, c.fault)
			s.engine.set(t, r, runs.PostRun)
			s.waitAllSent()
			direct, inPlace := s.ws.Messages(s.ws.Direct(ann)), 0
			for _, m := range s.ws.Ephemerals(ann, prod) {
				inPlace += strings.Count(m.Fallback, "run r1")
			}
			if len(direct)+inPlace != 1 || (len(direct) == 1) != c.direct || len(s.ws.Messages(prod)) > 0 {
				t.Errorf("%d direct messages, %d answers in place:\n%s", len(direct), inPlace, s.ws.Transcript(prod))
			}
		})
	}
}

func TestAnswerToAPressWhenItsResponseURLFails(t *testing.T) {
	t.Parallel()
	s := newStage(t, nil)
	s.engine.set(t, bottest.NewRun("r1", runs.Running, prod), runs.PostRun)
	s.waitAllSent()
	s.ws.Fail("response_url", 1<<30, workspace.Status(500))
	if _, err := s.ws.Press(s.ctx, ann, prod, s.ws.Messages(prod)[0].TS, "cancel"); err != nil {
		t.Fatal(err)
	}
	s.waitDirect("heard cancel r1")
}

// A form has no response URL, and alsbot can't write in a channel that it isn't in.
func TestFormInAChannelWithoutAlsbot(t *testing.T) {
	t.Parallel()
	s := newStage(t, nil)
	s.engine.answer = func(a reply.Ask) (reply.Answer, error) {
		if a.Text == "open" {
			return reply.Answer{Form: &model.Request{Operation: "version", Cluster: "prod"}}, nil
		}
		return reply.Answer{Text: "heard " + a.Text}, nil
	}
	if _, err := s.ws.Say(s.ctx, ann, away, "/als open"); err != nil {
		t.Fatal(err)
	}
	s.until("the form is open", func() bool { _, open := s.ws.Modal(ann); return open })
	if _, err := s.ws.Submit(s.ctx, ann, nil); err != nil {
		t.Fatal(err)
	}
	s.waitDirect("heard version")

	for id, private := range map[string]bool{"r1": true, "r2": false} {
		r := bottest.NewRun(id, runs.Succeeded, away)
		r.Effect, r.Private, r.Ended = model.Read, private, r.Asked
		s.engine.set(t, r, runs.PostRun)
		s.waitDirect(id)
	}
	if len(s.ws.Messages(prod)) > 0 {
		t.Errorf("the cluster's channel reads\n%s", s.ws.Transcript(prod))
	}
}

// A person who requested a file on the command line is told by direct message where it was left. The cluster's channel is told
// only if Slack refuses that message.
func TestFileOfTheCommandLineThatWasNotSent(t *testing.T) {
	t.Parallel()
	for code, inChannel := range map[string]int{"internal_error": 0, "missing_scope": 1} {
		s := newStage(t, func(c *config.Config) { c.Admin.Users = map[string]string{"root": ann} })
		r := bottest.NewRun("r1", runs.Succeeded, "")
		r.Effect, r.Private, r.By = model.Read, true, runs.Principal{Source: runs.FromLocal, ID: "root"}
		r.Verdict = &model.Verdict{File: &model.File{Name: "report.tgz"}}
		s.ws.Fail("conversations.open", 1, workspace.Refused(code))
		s.engine.set(t, r, runs.PostRun)
		s.engine.tell(t, runs.Outgoing{Kind: runs.PostFollowUp, Run: r.ID, Text: "The file is at /srv/report.tgz."})
		s.waitAllSent()
		if channel, direct := len(s.ws.Messages(prod)), len(s.ws.Messages(s.ws.Direct(ann))); channel != inChannel || direct != 1-inChannel {
			t.Errorf("%s: %d messages in the channel, %d direct ones", code, channel, direct)
		}
	}
}

func TestMessagesTab(t *testing.T) {
	t.Parallel()
	for name, mode := range map[string]func(*config.Config){"socket": nil, "http": httpMode} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newStageWith(t, stageOptions{config: mode, tune: quickRetries, workspace: func(o *workspace.Options) {
				o.Scopes = append(o.Scopes, "im:history")
			}})
			tab := s.ws.Direct(ann)
			say := func(text string) workspace.Ack {
				ack, err := s.ws.Say(s.ctx, ann, tab, text)
				if err != nil {
					t.Fatal(err)
				}
				return ack
			}
			say("restart dea")
			s.until("plain text gets the help, outside a thread", func() bool {
				all := s.ws.Messages(tab)
				return len(all) == 2 && strings.Contains(all[1].Text(), "/als status") && strings.Contains(all[1].Text(), "heard help")
			})
			if got := say("/als status").Text; !strings.Contains(got, "heard status") {
				t.Errorf("a slash command gets %q", got)
			}
			say("@alsbot version")
			s.waitDirect("heard version")
			if all := s.ws.Transcript(tab); strings.Contains(all, "heard restart") {
				t.Errorf("plain text was taken for a command:\n%s", all)
			}
		})
	}
}

// After three seconds, Slack tells the person that the command has failed, and drops the acknowledgement. The command still
// counts, so the answer must reach the person in another way.
func TestAnAnswerThatSlackNoLongerWaitsForStillComes(t *testing.T) {
	sweep.Slow(t)
	t.Parallel()
	for name, mode := range map[string]func(*config.Config){"socket": nil, "http": httpMode} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newStageWith(t, stageOptions{config: mode, tune: quickRetries, workspace: func(o *workspace.Options) { o.AckTimeout = 3 * time.Second }})
			s.engine.answer = func(reply.Ask) (reply.Answer, error) {
				time.Sleep(3200 * time.Millisecond)
				return reply.Answer{Text: "Stopping run r1."}, nil
			}
			if ack, err := s.ws.Say(s.ctx, ann, prod, "/als cancel r1"); err == nil {
				t.Fatalf("Slack has waited: %+v", ack)
			}
			time.Sleep(time.Second)
			if all := s.ws.Ephemerals(ann, prod); len(all) == 0 || !strings.Contains(all[len(all)-1].Text(), "Stopping run r1") {
				t.Errorf("ann reads %s", s.ws.Transcript(prod))
			}
		})
	}
}
