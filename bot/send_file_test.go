package bot_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"alsbot/bot/bottest"
	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/jobs/worker"
	"alsbot/sim/workspace"
)

// nodeFile is the file on a node that the engine of a stage serves.
type nodeFile struct {
	content  string
	failures []error // one for each attempt, then the file
	removed  []string
	waits    chan struct{} // if not nil: the node sends nothing until it is closed
}

func (e *engine) WriteFile(_ context.Context, _ string, w io.Writer) error {
	if e.file.waits != nil {
		<-e.file.waits
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if len(e.file.failures) > 0 {
		err := e.file.failures[0]
		e.file.failures = e.file.failures[1:]
		_, _ = io.WriteString(w, e.file.content[:len(e.file.content)/2])
		return err
	}
	_, err := io.WriteString(w, e.file.content)
	return err
}

func (e *engine) Delivered(_ context.Context, id string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.file.removed = append(e.file.removed, id)
}

func (e *engine) removed() []string {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.Clone(e.file.removed)
}

// threadFiles returns the files and the text of a thread, without its first
// message.
func (s *stage) threadFiles(ts string) (files []workspace.File, text string) {
	for _, reply := range s.ws.Thread(prod, ts) {
		if reply.TS != ts {
			files = append(files, reply.Files...)
			text += reply.Text()
		}
	}
	return files, text
}

// A file goes to the person who asked, by direct message and into no channel,
// and is then deleted on its node. A file that can't be sent is kept on alsbot's host or, if the node
// doesn't give it, stays there. A message in the run's thread says where.
func TestFileOfARun(t *testing.T) {
	t.Parallel()
	away, gone := errors.New("10.0.0.10: it cannot be reached"), &worker.NotThereError{Place: "/tmp/x.tgz on the core"}
	for name, c := range map[string]struct {
		failures []error
		slack    string // the method that always fails
		by       runs.Principal
		says     string // the message instead of the file
	}{
		"a schedule asked":    {by: runs.Principal{Source: runs.FromSchedule, ID: "weekly"}, says: "no one in Slack requested it. The file is at HOST"},
		"an unmapped account": {by: runs.Principal{Source: runs.FromLocal, ID: "root"}, says: "no one in Slack requested it. The file is at HOST"},
		"a mapped account":    {by: runs.Principal{Source: runs.FromLocal, ID: "annie"}},
		"no direct messages":  {slack: "conversations.open", says: "on the alsbot host. The file is at HOST"},

		"at once":                 {},
		"the node is away a time": {failures: []error{away, away}},
		"the node is away":        {failures: []error{away, away, away, away}, says: "10.0.0.10: it cannot be reached. The file is at /tmp/x.tgz on the core"},
		"it has changed":          {failures: []error{gone, gone}, says: "is gone, or has changed since the run made it"},
		"Slack rejected it":       {slack: "files.getUploadURLExternal", says: "Slack rejected it (missing_scope). The file is at HOST"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			s := newStage(t, func(cfg *config.Config) {
				cfg.Admin.Users, cfg.Store.Path = map[string]string{"annie": ann}, filepath.Join(dir, "alsbot.db")
			})
			s.engine.file = nodeFile{content: strings.Repeat("bytes\x00\xff", 30000), failures: c.failures}
			if c.slack != "" {
				s.ws.Fail(c.slack, 9, workspace.Refused("missing_scope"))
			}
			r := bottest.NewRun("r1", runs.Succeeded, prod)
			if c.by.ID != "" {
				r.By = c.by
			}
			r.Verdict = &model.Verdict{Outcome: model.Succeeded, Summary: "made", File: &model.File{
				Name: "report-prod-r1.tgz", Place: "/tmp/x.tgz on the core", Node: model.Core, Size: int64(len(s.engine.file.content)), SHA256: strings.Repeat("a", 64)}}
			s.engine.set(t, r, runs.PostRun, runs.PostFile)
			s.waitAllSent()
			got, text := s.threadFiles(s.ws.Messages(prod)[0].TS)
			if c.says != "" {
				kept := filepath.Join(dir, "report-prod-r1.tgz")
				says := strings.Replace(c.says, "HOST", kept+" on the alsbot host", 1)
				if len(got) > 0 || !strings.Contains(text, says) {
					t.Errorf("%d files; the thread:\n%s", len(got), text)
				}
				if says == c.says {
					if _, err := os.Stat(kept); !errors.Is(err, os.ErrNotExist) || len(s.engine.removed()) > 0 {
						t.Errorf("the node didn't give it: %v, %v removed", err, s.engine.removed())
					}
					return
				}
				if content, err := os.ReadFile(kept); err != nil || string(content) != s.engine.file.content {
					t.Errorf("the file on the host has %d bytes, %v", len(content), err)
				}
				s.until("the file to be removed", func() bool { return slices.Equal(s.engine.removed(), []string{"r1"}) })
				return
			}
			if len(got) > 0 {
				t.Errorf("the file is in the channel: %s", s.ws.Transcript(prod))
			}
			for _, m := range s.ws.Messages("D" + ann[1:]) {
				got, text = append(got, m.Files...), text+m.Text()
			}
			if len(got) != 1 || got[0].Name != "report-prod-r1.tgz" || string(got[0].Content) != s.engine.file.content || !strings.Contains(text, "SHA-256 aaaa") {
				t.Fatalf("%d files; the thread:\n%s", len(got), text)
			}
			s.until("the file to be removed", func() bool { return slices.Equal(s.engine.removed(), []string{"r1"}) })
		})
	}
}

// A slow file from a node doesn't delay other messages in the channel, including those about other clusters.
func TestASlowFileDelaysNothing(t *testing.T) {
	t.Parallel()
	s := newStage(t, nil)
	s.engine.file = nodeFile{content: "bytes", waits: make(chan struct{})}
	comes := sync.OnceFunc(func() { close(s.engine.file.waits) })
	defer comes()
	r := bottest.NewRun("r1", runs.Succeeded, prod)
	r.Verdict = &model.Verdict{Outcome: model.Succeeded, Summary: "made", File: &model.File{Name: "report-prod-r1.tgz", Place: "/tmp/x.tgz on the core", Node: model.Core, Size: 5, SHA256: strings.Repeat("a", 64)}}
	s.engine.set(t, r, runs.PostRun, runs.PostFile)
	s.until("the run's message", func() bool { return len(s.ws.Messages(prod)) == 1 })
	s.engine.set(t, bottest.NewRun("r2", runs.Running, prod), runs.PostRun)
	s.until("the other run's message", func() bool { return len(s.ws.Messages(prod)) == 2 })
	comes()
	s.waitAllSent()
	s.until("the file to be removed", func() bool { return slices.Equal(s.engine.removed(), []string{"r1"}) })
}

// One node that sends the files of many reports slowly delays no other message.
func TestManySlowFilesDelayNothing(t *testing.T) {
	t.Parallel()
	s := newStage(t, nil)
	s.engine.file = nodeFile{content: "bytes", waits: make(chan struct{})}
	comes := sync.OnceFunc(func() { close(s.engine.file.waits) })
	defer comes()
	for i := range 64 {
		r := bottest.NewRun(fmt.Sprintf("r%d", i), runs.Succeeded, prod)
		r.Verdict = &model.Verdict{Outcome: model.Succeeded, Summary: "made", File: &model.File{Name: "report.tgz", Place: "/tmp/x.tgz on the core", Node: model.Core, Size: 5, SHA256: strings.Repeat("a", 64)}}
		s.engine.set(t, r, runs.PostFile)
	}
	time.Sleep(3 * time.Second)
	s.engine.set(t, bottest.NewRun("other", runs.Running, prod), runs.PostRun)
	for end := time.Now().Add(20 * time.Second); len(s.ws.Messages(prod)) == 0; time.Sleep(50 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatal("after 20 s, the message of another run hasn't come")
		}
	}
}

// A read whose answer can't come as a direct message is answered where it was typed.
func TestAnAnswerThatNoDirectMessageTakes(t *testing.T) {
	t.Parallel()
	s := newStage(t, nil)
	if _, err := s.ws.Say(s.ctx, ann, prod, "/als logs @prod"); err != nil {
		t.Fatal(err)
	}
	r := bottest.NewRun("r1", runs.Succeeded, prod)
	r.Effect, r.Private, r.Origin, r.Asked = model.Read, true, s.engine.asks()[0].Origin, time.Now()
	r.Ended = r.Asked.Add(time.Second)
	r.Verdict = &model.Verdict{Outcome: model.Succeeded, Summary: "The last lines of the latest logs on the core"}
	r.Steps = []runs.StepRecord{{Size: 1000}}
	s.ws.Fail("conversations.open", 1, workspace.Refused("missing_scope"))
	s.engine.set(t, r, runs.PostRun)
	s.waitAllSent()
	said := s.ws.Ephemerals(ann, prod)
	if len(said) == 0 || !strings.Contains(said[len(said)-1].Text(), "The last lines of the latest logs") {
		t.Errorf("ann hears %+v", said)
	}
}
