//go:build full

package workspace_test

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/slack-go/slack"

	alsbot "alsbot/app"
	"alsbot/internal/config"
	"alsbot/sim/loopback"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
	"alsbot/store"
)

func TestMain(m *testing.M) {
	node.Main()
	store.CheckMain()
	os.Exit(m.Run())
}

const (
	foreignTeam   = "T000000001" // emulate's own
	readerToken   = "xoxp-reader"
	foreignToken  = "xoxb-alsbot"
	foreignSecret = "signing-secret-of-emulate"
)

// foreign is alsbot in a workspace that others wrote: emulate, from npm's
// registry. emulate delivers no commands and no presses, so the test signs and
// sends them as Slack documents it. Everything else is between the two.
type foreign struct {
	t       *testing.T
	ctx     context.Context
	reader  *slack.Client // reads what alsbot has left in the workspace
	cluster *node.Cluster
	cfg     *config.Config
	ids     map[string]string // of people and channels, by name
}

func newForeign(t *testing.T) *foreign {
	api := emulate(t)
	f := &foreign{t: t, ctx: within(t), ids: map[string]string{}, reader: slack.New(readerToken, slack.OptionAPIURL(api))}
	f.until("emulate answers", func() bool {
		users, err := f.reader.GetUsersContext(f.ctx)
		for _, u := range users {
			f.ids[u.Name] = u.ID
		}
		channels, _, also := f.reader.GetConversationsContext(f.ctx, &slack.GetConversationsParameters{})
		for _, c := range channels {
			f.ids[c.Name] = c.ID
		}
		return err == nil && also == nil
	})
	s, err := scene.Start(scene.Options{Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
	if f.cfg, err = config.Load(s.Config, nil); err != nil {
		t.Fatal(err)
	}
	f.cluster = s.Cluster
	f.cfg.Slack = config.Slack{Mode: "http", BotToken: foreignToken, SigningSecret: foreignSecret, APIURL: api, Command: "/als"}
	f.cfg.HTTP.Listen, f.cfg.Admin.Listen = loopback.Free(t), loopback.Free(t)
	f.cfg.Access = config.Access{Operator: []string{f.ids["ann"]}, Approver: []string{f.ids["ben"]}}
	f.cfg.Clusters[0].Channel, f.cfg.Clusters[0].Approvals = f.ids["prod"], f.ids["prod"]
	f.serve()
	return f
}

// serve runs alsbot until the test ends, and waits until it knows from the
// workspace who it is.
func (f *foreign) serve() {
	a, err := alsbot.New(f.cfg, slog.New(slog.NewTextHandler(f.t.Output(), nil)), alsbot.Start{})
	if err != nil {
		f.t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- a.Run(ctx) }()
	f.t.Cleanup(func() {
		cancel()
		if err := <-done; err != nil {
			f.t.Error(err)
		}
	})
	f.until("alsbot is ready", func() bool {
		status, _ := f.send(http.MethodGet, "http://"+f.cfg.Admin.Listen+"/readyz", nil)
		return status == http.StatusOK
	})
}

func (f *foreign) until(what string, done func() bool) {
	f.t.Helper()
	for !done() {
		select {
		case <-f.ctx.Done():
			f.t.Fatalf("it never came to this: %s", what)
		case <-time.After(50 * time.Millisecond):
		}
	}
}

// send makes a request, signed as Slack signs it, and returns the answer. The
// status is 0 if there is none.
func (f *foreign) send(method, address string, form url.Values) (int, string) {
	f.t.Helper()
	req, err := http.NewRequestWithContext(f.ctx, method, address, strings.NewReader(form.Encode()))
	if err != nil {
		f.t.Fatal(err)
	}
	now := strconv.FormatInt(time.Now().Unix(), 10)
	mac := hmac.New(sha256.New, []byte(foreignSecret))
	_, _ = mac.Write([]byte("v0:" + now + ":" + form.Encode()))
	req.Header.Set("X-Slack-Request-Timestamp", now)
	req.Header.Set("X-Slack-Signature", "v0="+hex.EncodeToString(mac.Sum(nil)))
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return 0, err.Error()
	}
	defer func() { _ = resp.Body.Close() }()
	body, _ := io.ReadAll(resp.Body)
	return resp.StatusCode, string(body)
}

// deliver sends what a person did to alsbot.
func (f *foreign) deliver(path string, form url.Values) string {
	f.t.Helper()
	status, body := f.send(http.MethodPost, "http://"+f.cfg.HTTP.Listen+path, form)
	if status != http.StatusOK {
		f.t.Fatalf("%s was answered with %d: %s", path, status, body)
	}
	return body
}

// message waits for a message of the channel.
func (f *foreign) message(matches func(slack.Message) bool) (found slack.Message) {
	f.t.Helper()
	f.until("the message is there", func() bool {
		all, err := f.reader.GetConversationHistoryContext(f.ctx, &slack.GetConversationHistoryParameters{ChannelID: f.ids["prod"]})
		if err != nil {
			f.t.Fatal(err)
		}
		i := slices.IndexFunc(all.Messages, matches)
		if i >= 0 {
			found = all.Messages[i]
		}
		return i >= 0
	})
	return found
}

// file waits for a file in a thread and returns its name and what it holds.
// slack-go can't read the lists of files that emulate writes.
func (f *foreign) file(thread string) (name, content string) {
	f.t.Helper()
	var list struct {
		Files []struct {
			Name     string
			Thread   string `json:"thread_ts"`
			Download string `json:"url_private_download"`
		}
	}
	f.until("the file is there", func() bool {
		_, body := f.send(http.MethodPost, f.cfg.Slack.APIURL+"files.list", url.Values{"token": {readerToken}})
		if err := json.Unmarshal([]byte(body), &list); err != nil {
			f.t.Fatalf("%v in %s", err, body)
		}
		return len(list.Files) > 0
	})
	if list.Files[0].Thread != thread {
		f.t.Errorf("the file is in the thread %q, want %q", list.Files[0].Thread, thread)
	}
	var b strings.Builder
	if err := f.reader.GetFileContext(f.ctx, list.Files[0].Download, &b); err != nil {
		f.t.Fatal(err)
	}
	return list.Files[0].Name, b.String()
}

// buttonOf returns the button of a message with a label.
func buttonOf(m slack.Message, label string) *slack.ButtonBlockElement {
	for _, b := range m.Blocks.BlockSet {
		if actions, ok := b.(*slack.ActionBlock); ok {
			for _, e := range actions.Elements.ElementSet {
				if b, ok := e.(*slack.ButtonBlockElement); ok && b.Text.Text == label {
					return b
				}
			}
		}
	}
	return nil
}

// TestInAWorkspaceOfOthers shows that alsbot suits more than the simulated
// workspace of this package: it identifies itself, posts a request, edits the
// message when it is approved and done, and uploads the output as a file.
func TestInAWorkspaceOfOthers(t *testing.T) {
	sweep.Slow(t)
	f := newForeign(t)
	if err := f.cluster.Fault("hostile", "bytes=40000:patch install"); err != nil { // more than fits into messages
		t.Fatal(err)
	}
	if err := f.cluster.Fault("forget", "dea-memory-usage-reporting"); err != nil { // the output of what failed is posted
		t.Fatal(err)
	}
	f.deliver("/slack/commands", url.Values{"command": {"/als"}, "text": {"patch install"}, "team_id": {foreignTeam}, "user_id": {f.ids["ann"]}, "channel_id": {f.ids["prod"]}})
	request := f.message(func(m slack.Message) bool { return buttonOf(m, "Approve") != nil })

	approve := buttonOf(request, "Approve")
	press, err := json.Marshal(map[string]any{
		"type": "block_actions", "team": map[string]string{"id": foreignTeam}, "user": map[string]string{"id": f.ids["ben"], "team_id": foreignTeam},
		"channel": map[string]string{"id": f.ids["prod"]}, "actions": []map[string]string{{"type": "button", "action_id": approve.ActionID, "value": approve.Value}},
	})
	if err != nil {
		t.Fatal(err)
	}
	f.deliver("/slack/interactions", url.Values{"payload": {string(press)}})
	done := f.message(func(m slack.Message) bool {
		return m.Timestamp == request.Timestamp && m.Edited != nil && strings.Contains(m.Text, "Failed: patch install") && buttonOf(m, "Approve") == nil
	})

	name, output := f.file(done.Timestamp)
	if !strings.HasPrefix(name, "patch-install-prod-") || strings.Count(output, "0123456789abcdef") < 40000/64 {
		t.Errorf("the file %s has %d bytes: %.200q", name, len(output), output)
	}
}
