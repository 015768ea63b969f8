package main

import (
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"alsbot/internal/config"
	"alsbot/internal/model"
)

func TestChangesOfAnOlderBotSayToRestartIt(t *testing.T) {
	cfg := &config.Config{}
	cfg.Admin.Socket = filepath.Join(t.TempDir(), "a.sock")
	l, err := (&net.ListenConfig{}).Listen(t.Context(), "unix", cfg.Admin.Socket)
	if err != nil {
		t.Fatal(err)
	}
	srv := &http.Server{Handler: http.NewServeMux()}
	go func() { _ = srv.Serve(l) }()
	t.Cleanup(func() { _ = srv.Close() })
	if err := changesOfBot(t.Context(), cfg, model.Request{}, nil); err == nil || !strings.Contains(err.Error(), "older than this program") {
		t.Errorf("the error is %v", err)
	}
}
