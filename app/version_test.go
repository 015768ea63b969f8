package app_test

import (
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"

	"alsbot"
	"alsbot/app"
)

func TestBuildsOfOtherSourceHaveOtherVersions(t *testing.T) {
	const one, other = "/proc/self/exe", "/bin/sh"
	if got := app.VersionOf("fcf7288", one); got != alsbot.Release()+"+fcf7288" {
		t.Errorf("a commit is %s", got)
	}
	for _, commit := range []string{"", "fcf7288-dirty"} {
		if got := app.VersionOf(commit, one); got == app.VersionOf(commit, other) {
			t.Errorf("two programs are %s", got)
		}
	}
}

func TestTheSocketRefusesACommandLineOfAnotherRelease(t *testing.T) {
	cfg := play(t)
	serve(t, cfg)
	local := socketClient(cfg)
	defer local.CloseIdleConnections()
	becomes(t, local, "http://alsbot/runs", http.StatusOK) // This request names no version.

	for version, want := range map[string]int{
		app.Version():                 http.StatusOK,
		alsbot.Release() + "+fcf7288": http.StatusOK,
		"1.5.0+5ca27bdb66f2":          http.StatusConflict,
	} {
		req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://alsbot/runs", nil)
		if err != nil {
			t.Fatal(err)
		}
		req.Header.Set(app.VersionHeader, version)

		resp, err := local.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		body, err := io.ReadAll(resp.Body)
		if err := errors.Join(err, resp.Body.Close()); err != nil {
			t.Fatal(err)
		}

		namesBoth := strings.Contains(string(body), "1.5.0") && strings.Contains(string(body), alsbot.Release())
		if resp.StatusCode != want || (want == http.StatusConflict && !namesBoth) {
			t.Errorf("%s gets %d: %s", version, resp.StatusCode, body)
		}
	}
}
