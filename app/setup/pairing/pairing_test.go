package pairing

import (
	"context"
	"encoding/json"
	"errors"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slack-go/slack"
	"go.yaml.in/yaml/v3"

	"alsbot/bot/slackapi"
	"alsbot/internal/config"
	"alsbot/sim/workspace"
)

const (
	botToken = "xoxb-simulated-SECRET"
	appToken = "xapp-simulated-SECRET"
	ann      = "U0ANN"
	ops      = "C0OPS"
	required = "commands chat:write files:write usergroups:read users:read app_mentions:read im:write"
)

// stage is a workspace, and a terminal that waits for the code.
type stage struct {
	*testing.T
	ctx     context.Context
	ws      *workspace.Workspace
	cfg     config.Slack
	session *Session
	told    chan string
	ctrlC   func()
	result  func() (Team, error)
}

func newStage(t *testing.T, o workspace.Options) *stage {
	t.Helper()
	o.BotToken, o.AppToken = botToken, appToken
	o.AckTimeout = time.Minute
	o.Users = []workspace.User{{ID: ann, Name: "ann", RealName: "Ann Lee"}, {ID: "U0LEE", Name: "lee", RealName: "\x1b[2JAnn Lee"},
		{ID: "U0GUS", Name: "gus", Guest: true}, {ID: "U0OLD", Name: "old", Deleted: true}, {ID: "U0EVE", Name: "eve", Team: "T0OTHER"}}
	o.Groups = []workspace.Group{{ID: "S0LEADS", Handle: "leads", Members: []string{ann, "U0LEE"}},
		{ID: "S0FEW", Handle: "few", Members: []string{ann, "U0OLD"}}}
	o.Channels = []workspace.Channel{{ID: ops, Name: "ops"}, {ID: "C0NEW", Name: "new", BotAbsent: true},
		{ID: "C0HID", Name: "hid", BotAbsent: true, Private: true}, {ID: "C0FEW", Name: "mpdm-ann--lee--gus-1"}}
	ws := workspace.New(o)
	if err := ws.Start("127.0.0.1:0"); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	t.Cleanup(func() {
		cancel()
		if err := ws.Close(); err != nil || len(ws.Violations()) > 0 {
			t.Error(err, ws.Violations())
		}
	})
	return &stage{T: t, ctx: ctx, ws: ws, cfg: config.Slack{BotToken: botToken, AppToken: appToken, APIURL: ws.APIURL()}}
}

// connect waits for the end of the socket with which Connect has checked the app token. A command could still go to that socket.
func (s *stage) connect() *stage {
	s.Helper()
	closed := func() int { return s.ws.Opened() - s.ws.Sockets() }
	before := closed()

	var err error
	if s.session, err = Connect(s.ctx, s.cfg); err != nil {
		s.Fatal(err)
	}
	s.Cleanup(s.session.Close)

	s.until(func() bool { return closed() > before })
	return s
}

// disconnect waits until Slack has noticed, because it would send the next command to a socket that is closing.
func (s *stage) disconnect() {
	s.Helper()
	s.session.Close()
	s.until(func() bool { return s.ws.Sockets() == 0 })
}

func (s *stage) wait() *stage {
	ctx, cancel := context.WithCancel(s.ctx)
	s.ctrlC, s.told = cancel, make(chan string, 100)
	var team Team
	var err error
	done := make(chan struct{})
	go func() {
		defer close(done)
		team, err = s.session.Wait(ctx, func(text string) { s.told <- text })
	}()
	s.result = func() (Team, error) { <-done; return team, err }
	s.Cleanup(func() { cancel(); <-done })
	return s
}

func (s *stage) until(cond func() bool) {
	s.Helper()
	if err := s.ws.Wait(s.ctx, cond); err != nil {
		s.Fatal(err)
	}
}

func (s *stage) say(user, channel, text string) {
	s.Helper()
	if _, err := s.ws.Say(s.ctx, user, channel, text); err != nil {
		s.Fatal(err)
	}
}

// answered types a text, and checks the private answer.
func (s *stage) answered(user, channel, text, want string) {
	s.Helper()
	n := len(s.ws.Ephemerals(user, channel))
	s.say(user, channel, text)
	s.until(func() bool { return len(s.ws.Ephemerals(user, channel)) > n })
	got := s.ws.Ephemerals(user, channel)[n].Text()
	s.Log(got)
	if !strings.Contains(got, want) || strings.Contains(got, s.session.code.String()) {
		s.Fatalf("the answer to %q lacks %q, or has the code", text, want)
	}
}

// refused is answered, and checks the terminal too.
func (s *stage) refused(user, channel, text, want string) {
	s.Helper()
	s.answered(user, channel, text, want)
	if len(s.told) != 1 || !strings.Contains(<-s.told, want) {
		s.Fatalf("after %q, the terminal doesn't show %q once", text, want)
	}
}

func TestTheCodeOutlastsMistakesAndWorksOnce(t *testing.T) {
	t.Parallel()
	s := newStage(t, workspace.Options{}).connect().wait()
	line := s.session.Line()
	s.ws.DuplicateDeliveries(1)
	s.refused(ann, ops, "/als setup aaaa-aaaa", "wrong code")
	s.refused(ann, ops, "/als status", "isn't set up")
	s.answered(ann, ops, "@alsbot hello", "isn't set up")
	s.refused(ann, s.ws.Direct(ann), line, "direct message")
	s.refused(ann, "C0FEW", line, "direct message")
	s.refused("U0GUS", ops, line, "@gus is a guest")
	for mention, want := range map[string]string{"@gus": "guest", "@old": "deactivated", "@eve": "another organization", "@alsbot": "a bot",
		"lee": "plain text", "@nobody": "plain text", "<@U0LEE>": "plain text", "@channel": "each colleague", "@few": "no colleague"} {
		s.refused(ann, ops, line+" @lee "+mention, want)
	}
	s.ws.Fail("response_url", 1, workspace.Status(503))
	s.ws.Fail("users.info", 1, workspace.Refused("fatal_error"))
	s.refused(ann, ops, line, "Wait a moment")
	s.say(ann, ops, "/als setup "+strings.ToUpper(string(s.session.code))+" @lee, @ann @lee and @leads")
	want := Team{Workspace: "Simulated workspace", Channel: ops, ChannelName: "ops",
		People: []Person{{ann, "@ann (Ann Lee)"}, {"U0LEE", "@lee (Ann Lee)"}, {"S0LEADS", "@leads (user group with 2 members)"}}}
	if got, err := s.result(); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %q, %v", got, err)
	}
	if got := s.ws.Transcript(ops); strings.Count(got, "has chosen this channel") != 1 {
		t.Error(got)
	}
	s.answered("U0LEE", ops, line, "no longer works")
	if _, err := s.session.Wait(s.ctx, nil); err == nil {
		t.Error("the code works twice")
	}
}

func TestAPersonAloneInvitesTheBot(t *testing.T) {
	t.Parallel()
	const optional = " channels:read groups:read chat:write.public"
	for _, c := range []struct{ scopes, channel, name string }{
		{"", "C0NEW", "new"}, {"", "C0HID", "C0HID"}, {optional, "C0NEW", "new"}, {optional, "C0HID", "hid"},
	} {
		s := newStage(t, workspace.Options{Scopes: strings.Fields(required + c.scopes)}).connect().wait()
		s.refused(ann, c.channel, s.session.Line(), "/invite @alsbot")
		s.say(ann, c.channel, "/invite @alsbot")
		s.say(ann, c.channel, s.session.Line())
		if got, err := s.result(); err != nil || got.Channel != c.channel || got.ChannelName != c.name || len(got.People) != 1 {
			t.Errorf("%+v: got %q, %v", c, got, err)
		}
	}
}

func TestTheCodeEnds(t *testing.T) {
	t.Parallel()
	s := newStage(t, workspace.Options{}).connect().wait()
	for range maxWrongCodes {
		s.answered(ann, ops, "/als setup aaaa-aaaa", "wrong code")
	}
	s.answered(ann, ops, s.session.Line(), "no longer works")
	if _, err := s.result(); err == nil {
		t.Error("guessing has no end")
	}

	s.disconnect()
	s.connect().session.expires = time.Now().Add(10 * time.Millisecond)
	if _, err := s.wait().result(); err == nil || !strings.Contains(err.Error(), "expired") {
		t.Error(err)
	}
	s.answered(ann, ops, s.session.Line(), "no longer works")
}

func TestCtrlCWhileSlackIsSilentAndASecondCall(t *testing.T) {
	t.Parallel()
	s := newStage(t, workspace.Options{}).connect().wait()
	old := s.session.Line()
	s.ws.Fail("users.info", 1, workspace.NoAnswer())
	s.say(ann, ops, old)
	s.until(func() bool { return s.ws.Calls("users.info") > 0 })
	s.ctrlC()
	if _, err := s.result(); !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
	s.disconnect()
	s.connect().wait().refused(ann, ops, old, "wrong code")
	s.say(ann, ops, s.session.Line())
	if _, err := s.result(); err != nil {
		t.Error(err)
	}
}

func TestConnectNamesTheCause(t *testing.T) {
	t.Parallel()
	without := func(scope string) workspace.Options {
		return workspace.Options{Scopes: slices.DeleteFunc(strings.Fields(required), func(s string) bool { return s == scope })}
	}
	for want, c := range map[string]struct {
		options workspace.Options
		spoil   func(*stage)
	}{
		"swapped":                 {spoil: func(s *stage) { s.cfg.BotToken, s.cfg.AppToken = appToken, botToken }},
		"user token":              {spoil: func(s *stage) { s.cfg.BotToken = "xoxp-SECRET" }},
		"begins with xapp-":       {spoil: func(s *stage) { s.cfg.AppToken = botToken }},
		"one word":                {spoil: func(s *stage) { s.cfg.BotToken += "\nx" }},
		"app token is incomplete": {spoil: func(s *stage) { s.cfg.AppToken += "x" }},
		"token_revoked":           {spoil: func(s *stage) { s.ws.Fail("auth.test", 1, workspace.Refused("token_revoked")) }},
		"lacks a scope":           {spoil: func(s *stage) { s.ws.Fail("apps.connections.open", 1, workspace.Refused("missing_scope")) }},
		"can't reach Slack":       {spoil: func(s *stage) { s.ws.SetOutage(workspace.OutageCut) }},
		"Try again":               {spoil: func(s *stage) { s.ws.SetOutage(workspace.Outage503) }},
		"Socket Mode off":         {spoil: func(s *stage) { s.ws.Disconnect("link_disabled") }},
		"would take the code":     {spoil: func(s *stage) { s.connect() }},
		"chat:write":              {options: without("chat:write")},
		"users:read":              {options: without("users:read")},
		"two Slack apps":          {options: workspace.Options{AppOfAppToken: "A0OTHER"}},
		"whole organization":      {options: workspace.Options{Org: "E0ORG", OrgWide: true}},
	} {
		s := newStage(t, c.options)
		if c.spoil != nil {
			c.spoil(s)
		}
		_, err := Connect(s.ctx, s.cfg)
		t.Log(err)
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "SECRET") {
			t.Errorf("the error lacks %q, or has a token", want)
		}
	}
}

func TestLinkHasTheManifest(t *testing.T) {
	t.Parallel()
	link, err := Link()
	if err != nil {
		t.Fatal(err)
	}
	t.Log(len(link), link)
	query, errQuery := url.ParseQuery(strings.TrimPrefix(link, "https://api.slack.com/apps?"))
	text, err := slackapi.Manifest("/als", "socket")
	var got, want slack.Manifest
	if err := errors.Join(err, errQuery, json.Unmarshal([]byte(query.Get("manifest_json")), &got), yaml.Unmarshal(text, &want)); err != nil {
		t.Fatal(err)
	}
	want.Metadata, want.Display.LongDescription = slack.ManifestMetadata{}, ""
	if !reflect.DeepEqual(got, want) || query.Get("new_app") != "1" || len(link) > 2000 {
		t.Errorf("got %+v\nwant %+v", got, want)
	}
}
