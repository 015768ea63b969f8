package app_test

import (
	"bytes"
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"alsbot/app"
	"alsbot/internal/config"
)

// A config that alsbot couldn't start with isn't taken up: the bot would be gone.
func TestReloadRefusesWhatCannotStart(t *testing.T) {
	dir := t.TempDir()
	for change, want := range map[*config.Config]string{
		{Store: config.Store{Engine: "bolt", Path: filepath.Join(dir, "none", "a.db")}, Slack: config.Slack{APIURL: "https://slack.com/api/"}}: "there is no directory",
		{Store: config.Store{Engine: "bolt", Path: filepath.Join(dir, "a.db")}, Slack: config.Slack{APIURL: "slack.com"}}:                      "slack.api_url",
	} {
		r := &app.Reloader{Load: func() (*config.Config, error) { return change, nil }, Log: slog.New(slog.DiscardHandler)}
		if err := r.Run(t.Context(), func(ctx context.Context) error {
			if err := r.Reload(); err == nil || !strings.Contains(err.Error(), want) || ctx.Err() != nil {
				t.Errorf("%v, want %s; the bot's context: %v", err, want, ctx.Err())
			}
			return nil
		}); err != nil {
			t.Error(err)
		}
	}
}

// A secret's file that changes isn't the word to take up a config that somebody is editing.
func TestNewSecretsTakeUpNoEdits(t *testing.T) {
	dir := t.TempDir()
	file, secret := filepath.Join(dir, "config.yaml"), filepath.Join(dir, "token")
	put := func(name, text string) {
		t.Helper()
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	put(secret, "xoxb-old")
	text := "slack: {app_token: xapp-1, bot_token: 'file:" + secret + "'}\naccess: {viewer: ['*']}\nclusters: [{name: prod, core: 10.0.0.10:22, user: helion, identity_file: id, known_hosts: hosts}]\n"
	put(file, text)
	load := func() (*config.Config, error) { return config.Load(file, nil) }
	cfg, err := load()
	if err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		r := &app.Reloader{Load: load, Log: slog.New(slog.NewTextHandler(&log, nil))}
		if err := r.Run(t.Context(), func(ctx context.Context) error {
			ctx, cancel := context.WithTimeout(ctx, time.Minute)
			defer cancel()
			put(secret, "xoxb-new")
			put(file, text+"schedules: []\napproval: {expires_after: 3h}\n")
			r.WatchSecrets(ctx, cfg)
			return nil
		}); err != nil {
			t.Error(err)
		}
		if n := strings.Count(log.String(), "alsbot reload"); n != 1 || strings.Contains(log.String(), "alsbot reloads") {
			t.Errorf("it said so %d times: %s", n, log.String())
		}
	})
}
