package app_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"reflect"
	"strings"
	"testing"

	"alsbot/app"
	"alsbot/internal/config"
)

// plant gives every secret of a config that isn't set a value of its own, those
// of later versions too.
func plant(v reflect.Value, planted *[]string) {
	switch {
	case v.Type() == reflect.TypeFor[config.Secret]():
		if v.String() == "" {
			v.SetString(fmt.Sprintf("planted/secret+%d", len(*planted)))
		}
		*planted = append(*planted, v.String())
	case v.Kind() == reflect.Struct:
		for f, field := range v.Fields() {
			if f.IsExported() {
				plant(field, planted)
			}
		}
	case v.Kind() == reflect.Slice:
		for i := range v.Len() {
			plant(v.Index(i), planted)
		}
	}
}

// The report has no secret of the config, wherever it stands, be the bot at work
// or not.
func TestDoctorTellsNoSecret(t *testing.T) {
	cfg := play(t)
	var secrets []string
	plant(reflect.ValueOf(cfg).Elem(), &secrets)
	cfg.Slack.APIURL = strings.Replace(cfg.Slack.APIURL, "://", "://someone:url-password@", 1)
	cfg.Monitoring.NewRelic.Source = "deb http://url-token@apt.example.com/ stable main"
	cfg.Monitoring.NewRelic.Install = []string{"wget --http-password=word-password http://example.com/" + secrets[0]}
	cfg.Warnings = append(cfg.Warnings, "a warning that quotes "+secrets[1])
	secrets = append(secrets, "url-password", "url-token", "word-password")
	stopped := func(context.Context, string) (string, error) {
		return "", errors.New("no bot runs: " + secrets[2] + " http://url-token@127.0.0.1/")
	}
	tells(t, app.Doctor(t.Context(), app.DoctorInput{Config: cfg, Ask: stopped}, true), secrets,
		"== Versions ==", "kernel", "clusters:", "deb http://", "no bot runs", "left out: ", "in workspace ", "answers in ", "clock off by 0s")

	serve(t, cfg)
	local := socketClient(cfg)
	becomes(t, local, "http://alsbot/metrics", http.StatusOK)
	running := func(_ context.Context, path string) (string, error) {
		code, body := answer(t, local, http.MethodGet, "http://alsbot"+path)
		if code != http.StatusOK {
			return "", fmt.Errorf("%d: %s", code, body)
		}
		return body, nil
	}
	tells(t, app.Doctor(t.Context(), app.DoctorInput{Config: cfg, Ask: running}, false), secrets,
		"Metrics of the running bot", `alsbot_runs_open{state="running"}`, "audit 1", "started: version")
}

// Without a running bot, the store says how alsbot fared. A config that can't be
// read is reported too.
func TestDoctorWithoutABot(t *testing.T) {
	cfg := play(t)
	a, err := app.New(cfg, slog.New(slog.DiscardHandler), app.Start{})
	if err != nil {
		t.Fatal(err)
	}
	cfg.Admin.Listen = "192.0.2.1:1" // no address of this host
	if err := a.Run(t.Context()); err == nil {
		t.Fatal("it runs")
	}
	stopped := func(context.Context, string) (string, error) { return "", errors.New("no bot runs") }
	tells(t, app.Doctor(t.Context(), app.DoctorInput{Config: cfg, Ask: stopped}, false), nil,
		"no bot runs", "alsbot_queue_waiting", "audit 2", "stopped: after an error: admin: listening on 192.0.2.1:1", "MiB free")
	tells(t, app.Doctor(t.Context(), app.DoctorInput{Unread: os.ErrPermission, Ask: stopped}, false), nil, "== Versions ==", "permission denied")
}

// tells fails unless a report has all of these texts and none of the secrets.
func tells(t *testing.T, report string, secrets []string, texts ...string) {
	t.Helper()
	for _, s := range texts {
		if !strings.Contains(report, s) {
			t.Errorf("there is no %q in it", s)
		}
	}
	for _, s := range secrets {
		if strings.Contains(report, s) {
			t.Errorf("it has the secret %q", s)
		}
	}
	if t.Failed() {
		t.Log(report)
	}
}
