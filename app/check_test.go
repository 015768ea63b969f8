package app_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/gorilla/websocket"
	"github.com/slack-go/slack"

	"alsbot/app"
	"alsbot/internal/config"
	"alsbot/sim/workspace"
)

// If Slack doesn't let the bot see a channel, check neither calls the channel
// ok nor reports it as wrong.
func TestCheckWarnsOfWhatItCannotSee(t *testing.T) {
	ws := workspace.New(workspace.Options{
		Channels: []workspace.Channel{{ID: "C0PROD", Name: "prod"}},
		Scopes:   []string{"commands", "chat:write", "files:write", "usergroups:read", "app_mentions:read", "users:read", "im:write"},
		BotToken: "xoxb-check", AppToken: "xapp-check",
	})
	if err := ws.Start("127.0.0.1:0"); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = ws.Close() })
	dir := t.TempDir()
	cfg := &config.Config{
		Slack:    config.Slack{Mode: "socket", AppToken: "xapp-check", BotToken: "xoxb-check", APIURL: ws.APIURL(), Command: "/als"},
		Store:    config.Store{Engine: "bolt", Path: filepath.Join(dir, "alsbot.db")},
		Admin:    config.Admin{Socket: filepath.Join(dir, "alsbot.sock")},
		Clusters: []config.Cluster{{Name: "prod", Channel: "C0PROD", IdentityFile: filepath.Join(dir, "none")}},
	}
	var out strings.Builder
	app.Check(t.Context(), cfg, true, app.PrintChecks(&out))
	for _, want := range []string{"warn  slack channel C0PROD of @prod: not checked", "ok    slack permissions: all required ones granted"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("there is no line %q:\n%s", want, out.String())
		}
	}

	if want := "ok    slack socket mode: Slack accepts the app token, and no other program uses the app"; !strings.Contains(out.String(), want) {
		t.Errorf("there is no line %q:\n%s", want, out.String())
	}
	_, socket, err := slack.New("xoxb-check", slack.OptionAppLevelToken("xapp-check"), slack.OptionAPIURL(ws.APIURL())).StartSocketModeContext(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	other, _, err := websocket.DefaultDialer.DialContext(t.Context(), socket, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	out.Reset()
	app.Check(t.Context(), cfg, true, app.PrintChecks(&out))
	if want := "warn  slack socket mode: another program, such as a second alsbot, uses this Slack app"; !strings.Contains(out.String(), want) {
		t.Errorf("there is no line %q:\n%s", want, out.String())
	}
}

// Who has copied the example and not filled it in hears so from check.
func TestCheckNamesWhatIsTheExamples(t *testing.T) {
	cfg, err := config.Load("../config.example.yaml", nil)
	if err != nil {
		t.Fatal(err)
	}
	cfg.Store.Path = filepath.Join(t.TempDir(), "alsbot.db")
	var out strings.Builder
	if app.Check(t.Context(), cfg, false, app.PrintChecks(&out)) {
		t.Error("check accepts the example")
	}
	for _, want := range []string{"bad   config: slack.app_token: still has the example's value", "bad   config: slack.bot_token: still has the example's value", "warn  config: C0PROD, "} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("there is no line %q:\n%s", want, out.String())
		}
	}
}
