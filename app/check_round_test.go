package app_test

import (
	"context"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"alsbot/app"
	"alsbot/internal/config"
	"alsbot/sim/node"
	"alsbot/sim/workspace"
)

// onFourNodes returns a simulated cluster, and a config with that cluster and a simulated Slack.
func onFourNodes(t *testing.T) (*node.Cluster, *config.Config) {
	t.Helper()
	dir := t.TempDir()
	c, err := node.Start(node.Options{Dir: filepath.Join(dir, "nodes")})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	ws := workspace.New(workspace.Options{BotToken: "xoxb-check", AppToken: "xapp-check"})
	if err := ws.Start("127.0.0.1:0"); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = ws.Close() })
	return c, &config.Config{
		Slack: config.Slack{Mode: "socket", AppToken: "xapp-check", BotToken: "xoxb-check", APIURL: ws.APIURL(), Command: "/als"},
		Store: config.Store{Engine: "bolt", Path: filepath.Join(dir, "alsbot.db")},
		Admin: config.Admin{Socket: filepath.Join(dir, "alsbot.sock")},
		Clusters: []config.Cluster{{Name: "prod", Core: c.Addr(c.Core), User: c.User, IdentityFile: c.IdentityFile, KnownHosts: c.KnownHosts,
			Kato: "kato", Generation: "auto", Addresses: c.Addresses()}},
	}
}

// The core's checks can't end, because one of its kato calls hangs. The other nodes are checked all the same.
func TestCheckWaitsForNoNodeAndKeepsTheirOrder(t *testing.T) {
	c, cfg := onFourNodes(t)
	if err := c.Fault("slow", "1h:patch status"); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var logins []string
	timedOut := false
	var progress [][2]int
	app.CheckWithProgress(ctx, cfg, true, func(c app.Checked) {
		timedOut = timedOut || strings.Contains(c.Text, "deadline exceeded")
		if strings.HasPrefix(c.Text, "logs in, commands run as") {
			logins = append(logins, strings.TrimPrefix(c.What, "@prod "))
		}
	}, func(done, all int) {
		if progress = append(progress, [2]int{done, all}); done == 3 {
			cancel()
		}
	})
	if timedOut {
		t.Error("the other nodes have waited until the core's call reached its limit")
	}
	if len(logins) > 0 && logins[0] == c.Core { // The core's login may have ended before the cancel or not.
		logins = logins[1:]
	}
	if want := []string{"10.0.0.11", "10.0.0.12", "10.0.0.13"}; !slices.Equal(logins, want) {
		t.Errorf("logins: %v", logins)
	}
	if want := [][2]int{{0, 4}, {1, 4}, {2, 4}, {3, 4}, {4, 4}}; !slices.Equal(progress, want) {
		t.Errorf("progress: %v", progress)
	}
}
