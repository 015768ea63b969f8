//go:build full

package workspace_test

import (
	"bytes"
	"fmt"
	"io"
	"log/slog"
	"mime"
	"net"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"alsbot/bot/slackapi"
	"alsbot/sim/loopback"
)

// seed describes the workspace to emulate. With strict scopes, it refuses every
// call for which alsbot's manifest requests no permission.
const seed = `
slack:
  strict_scopes: true
  users: [{name: ann}, {name: ben}]
  channels: [{name: prod}]
  oauth_apps:
    - {app_id: A0ALSBOT, client_id: alsbot, client_secret: alsbot, name: alsbot, redirect_uris: [], bot_id: B0ALSBOT, bot_user_id: U0ALSBOT, bot_name: alsbot}
  tokens:
    - {token: ` + readerToken + `, user: ann}
    - {token: ` + foreignToken + `, user: U0ALSBOT, app_id: A0ALSBOT, bot_id: B0ALSBOT, scopes: %s}
`

// emulate starts the workspace and returns the address of its Web API.
func emulate(t *testing.T) string {
	t.Helper()
	dir := packages(t, "emulate")
	address := loopback.Free(t)
	proxy := httptest.NewServer(&httputil.ReverseProxy{
		ErrorLog: slog.NewLogLogger(slog.DiscardHandler, slog.LevelDebug), // refused until emulate listens
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(&url.URL{Scheme: "http", Host: address})
			translate(r)
		},
	})
	t.Cleanup(proxy.Close)
	file := filepath.Join(t.TempDir(), "seed.yaml")
	if err := os.WriteFile(file, fmt.Appendf(nil, seed, manifestScopes(t)), 0o600); err != nil {
		t.Fatal(err)
	}
	host, port, _ := net.SplitHostPort(address)
	// With the proxy as its own address, emulate has files uploaded there, too.
	cmd := exec.CommandContext(t.Context(), "node", filepath.Join(dir, "node_modules", "emulate", "dist", "index.js"), "start",
		"--service", "slack", "--host", host, "--port", port, "--seed", file, "--base-url", proxy.URL)
	cmd.Stdout, cmd.Stderr = t.Output(), t.Output()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() }) // killed with the test's context
	return proxy.URL + "/api/"
}

// translate makes up for two things that Slack accepts and emulate doesn't: a
// token in a form, and a multipart body with something after its end.
func translate(r *httputil.ProxyRequest) {
	kind, _, _ := mime.ParseMediaType(r.In.Header.Get("Content-Type"))
	switch kind {
	case "application/x-www-form-urlencoded":
		body, _ := io.ReadAll(r.In.Body) // emulate refuses a part
		r.Out.Body = io.NopCloser(bytes.NewReader(body))
		if form, err := url.ParseQuery(string(body)); err == nil && form.Has("token") {
			r.Out.Header.Set("Authorization", "Bearer "+form.Get("token"))
		}
	case "multipart/form-data":
		if parts, err := r.In.MultipartReader(); err == nil {
			if file, err := parts.NextPart(); err == nil {
				r.Out.Body = io.NopCloser(file)
				r.Out.Header.Set("Content-Type", "application/octet-stream")
			}
		}
	}
}

// manifestScopes returns the permissions that alsbot's manifest requires, as
// YAML. It leaves out the optional ones.
func manifestScopes(t *testing.T) string {
	t.Helper()
	raw, err := slackapi.Manifest("/als", "http")
	if err != nil {
		t.Fatal(err)
	}
	var m struct {
		OAuth struct {
			Scopes struct {
				Bot      []string
				Optional []string `yaml:"bot_optional"`
			}
		} `yaml:"oauth_config"`
	}
	if err := yaml.Unmarshal(raw, &m); err != nil || len(m.OAuth.Scopes.Bot) == 0 {
		t.Fatalf("the manifest's scopes are %q, %v", m.OAuth.Scopes.Bot, err)
	}
	required := slices.DeleteFunc(m.OAuth.Scopes.Bot, func(s string) bool { return slices.Contains(m.OAuth.Scopes.Optional, s) })
	return "[" + strings.Join(required, ", ") + "]"
}
