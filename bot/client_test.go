package bot_test

import (
	"bytes"
	"log/slog"
	"slices"
	"strings"
	"testing"

	"github.com/slack-go/slack"
	"go.yaml.in/yaml/v3"

	"alsbot/bot/slackapi"
	"alsbot/internal/config"
	"alsbot/jobs/access"
	"alsbot/sim/workspace"
)

func TestMembersComeFromSlack(t *testing.T) {
	t.Parallel()
	s := newStage(t, nil)
	if got, err := s.client.Members(s.ctx, "S0LEADS", access.Fresh); err != nil || len(got) != 1 || got[0] != ben {
		t.Errorf("got %v, %v", got, err)
	}
	if _, err := s.client.Members(s.ctx, "S0NONE", access.Fresh); err == nil {
		t.Error("a group that does not exist has members")
	}
	s.ws.Fail("usergroups.users.list", 1, workspace.Status(503))
	if _, err := s.client.Members(s.ctx, "S0LEADS", access.Fresh); err != nil {
		t.Errorf("one failure is too much for a look-up: %v", err)
	}
}

func TestDialRefusesBadURL(t *testing.T) {
	t.Parallel()
	for _, raw := range []string{"", "slack.com/api/", "ftp://slack.com/", "https://"} {
		if _, err := slackapi.Dial(config.Slack{APIURL: raw}, slog.New(slog.DiscardHandler)); err == nil || !strings.Contains(err.Error(), "https://slack.com/api/") {
			t.Errorf("%q: %v", raw, err)
		}
	}
}

func TestCheck(t *testing.T) {
	t.Parallel()
	s := newStage(t, func(c *config.Config) {
		c.Access = config.Access{Approver: []string{"S0LEADS", "S0NONE", ben}}
		c.Clusters = append(c.Clusters, config.Cluster{Name: "away", Channel: away})
		c.Schedules = []config.Schedule{{Name: "morning", Channel: "C0NONE"}, {Name: "nightly", Cluster: "prod"}}
		c.Procedures = []config.Procedure{{Name: "db dump", Who: []string{ann, "S0WHO"}}}
	})
	bad := map[string]string{
		"slack group S0NONE": "", "slack group S0WHO": "",
		"slack channel " + away + " of @away": "invite", "slack channel C0NONE of schedule morning": "invite",
	}
	for _, f := range s.client.Check(s.ctx, s.cfg, true) {
		want, wanted := bad[f.What]
		if (f.Err != nil) != wanted || f.Err == nil && f.Text == "" {
			t.Errorf("%s: %q, %v", f.What, f.Text, f.Err)
		}
		if wanted && f.Err != nil && !strings.Contains(f.Err.Error(), want) {
			t.Errorf("%s: %v", f.What, f.Err)
		}
		delete(bad, f.What)
	}
	for what := range bad {
		t.Errorf("%s was not looked at", what)
	}
	s.ws.Fail("auth.test", 1, workspace.Refused("invalid_auth"))
	if found := s.client.Check(s.ctx, s.cfg, true); len(found) != 1 || found[0].Err == nil || !strings.Contains(found[0].Err.Error(), "token") {
		t.Errorf("with a bad token: %+v", found)
	}
}

// Check warns of a channel that is shared with another company, whose people would see the output of every run.
func TestCheckWarnsOfAChannelThatOthersRead(t *testing.T) {
	t.Parallel()
	s := newStageWith(t, stageOptions{tune: quickRetries, workspace: func(o *workspace.Options) { o.Channels[0].ExtShared = true }})
	for _, f := range s.client.Check(s.ctx, s.cfg, true) {
		if f.What == "slack channel "+prod+" of @prod" && (!f.Warn || !strings.Contains(f.Text, "another organization")) {
			t.Errorf("%+v", f)
		}
	}
}

// Check doesn't report something as good if the bot lacks the permission to check it.
func TestCheckReportsMissingScopes(t *testing.T) {
	t.Parallel()
	s := newStage(t, nil)
	s.ws.Fail("conversations.info", 1, workspace.Refused("missing_scope"))
	for _, f := range s.client.Check(s.ctx, s.cfg, true) {
		unseen := f.What == "slack channel "+prod+" of @prod"
		if f.Warn != unseen || f.Err != nil {
			t.Errorf("%s: unseen %v, %q, %v", f.What, f.Warn, f.Text, f.Err)
		}
		if unseen && (!strings.Contains(f.Text, "channels:read") || !strings.Contains(f.Text, "/invite @alsbot")) {
			t.Errorf("%s: %q", f.What, f.Text)
		}
	}
}

func TestManifest(t *testing.T) {
	t.Parallel()
	for _, mode := range []string{"socket", "http"} {
		raw, err := slackapi.Manifest("/als", mode)
		if err != nil {
			t.Fatal(err)
		}
		var m slack.Manifest
		strict := yaml.NewDecoder(bytes.NewReader(raw))
		strict.KnownFields(true)
		if err := strict.Decode(&m); err != nil {
			t.Fatalf("%v\n%s", err, raw)
		}
		if m.Settings.SocketModeEnabled != (mode == "socket") || !m.Settings.Interactivity.IsEnabled ||
			len(m.Features.SlashCommands) != 1 || m.Features.SlashCommands[0].Command != "/als" ||
			(m.Features.SlashCommands[0].Url != "") != (mode == "http") || (m.Settings.EventSubscriptions.RequestUrl != "") != (mode == "http") {
			t.Errorf("%s:\n%s", mode, raw)
		}
		if strings.Contains(strings.ReplaceAll(string(raw), "- im:history", ""), "history") {
			t.Errorf("%s asks to read what people write to each other:\n%s", mode, raw)
		}
		scopes := m.OAuthConfig.Scopes
		for _, optional := range scopes.BotOptional {
			if !slices.Contains(scopes.Bot, optional) {
				t.Errorf("Slack wants the optional scope %s under bot too:\n%s", optional, raw)
			}
		}
		if home := m.Features.AppHome; !home.MessagesTabEnabled || !bytes.Contains(raw, []byte("read_only_enabled: false")) ||
			!slices.Contains(m.Settings.EventSubscriptions.BotEvents, "message.im") || !slices.Contains(scopes.BotOptional, "im:history") {
			t.Errorf("%s: people can't write in the Messages tab, or get no answer there:\n%s", mode, raw)
		}
		if n := len([]rune(m.Display.LongDescription)); n < 175 || n > 4000 {
			t.Errorf("the long description has %d characters; Slack takes 175 to 4,000", n)
		}
	}
	for _, command := range []string{"als", "/", "/ALS", "/als\nx: y", "/" + strings.Repeat("a", 32)} {
		if _, err := slackapi.Manifest(command, "socket"); err == nil {
			t.Errorf("%q makes a manifest", command)
		}
	}
}
