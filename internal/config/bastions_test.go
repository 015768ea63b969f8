package config_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"alsbot/internal/config"
)

func loadVia(t *testing.T, via string, variables ...string) (*config.Config, error) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "c.yaml")
	if err := os.WriteFile(file, []byte(strings.Replace(minimal, "channel:", "via: "+via+"\n    channel:", 1)), 0o600); err != nil {
		t.Fatal(err)
	}
	var env []string
	for _, v := range variables {
		env = append(env, "ALSBOT_CLUSTERS__0__VIA"+v)
	}
	return config.Load(file, env)
}

// Every way to write bastions gives the same Via, by which clusters and plans are compared.
func TestFormsOfVia(t *testing.T) {
	const a, b = "ops@a:22", "ops@[::1]:2222"
	one, two := config.Bastions{{Host: a}}, config.Bastions{{Host: a}, {Host: b}}
	keyed := config.Bastions{{Host: a}, {Host: b, IdentityFile: "k"}}
	for _, c := range []struct {
		via  string
		env  []string
		want config.Bastions
	}{
		{`""`, nil, nil}, {"[]", nil, nil}, {"", []string{"="}, nil},
		{a, nil, one}, {"[" + a + "]", nil, one}, {"{host: " + a + "}", nil, one}, {a, []string{"="}, one},
		{"[x@y:1, x@z:1]", []string{"=" + a}, one},
		{a + ", " + b, nil, two}, {"[" + a + ", '" + b + "']", nil, two},
		{"", []string{"=" + a + "," + b}, two}, {a, []string{"__1=" + b}, two},
		{"[" + a + ", {host: '" + b + "', identity_file: k}]", nil, keyed},
		{"", []string{"__1__IDENTITY_FILE=k", "=" + a + "," + b}, keyed},
		{"", []string{"__0__HOST=" + a, "__1__HOST=" + b, "__1__IDENTITY_FILE=k"}, keyed},
	} {
		cfg, err := loadVia(t, c.via, c.env...)
		if err != nil {
			t.Errorf("%s %q: %v", c.via, c.env, err)
			continue
		}
		got := cfg.Clusters[0]
		if !slices.Equal(got.Bastions, c.want) || got.Via != []string{"", a, a + "," + b}[len(c.want)] {
			t.Errorf("%s %q: %q, %#v", c.via, c.env, got.Via, got.Bastions)
		}
		// The digest is that of the JSON, which has more than Via only if there is more to say.
		if text, err := json.Marshal(got); err != nil || strings.Contains(string(text), "Bastions") != slices.Equal(c.want, keyed) {
			t.Errorf("%s %q: %s, %v", c.via, c.env, text, err)
		}
		if text, err := cfg.Masked(); err != nil || strings.Contains(text, "identity_file: k\n") != slices.Equal(c.want, keyed) {
			t.Errorf("%s %q: %s, %v", c.via, c.env, text, err)
		}
	}
}

func TestMistakesInVia(t *testing.T) {
	for via, want := range map[string]string{
		`","`:                          `via[0]: "" should be a login name`,
		"[ops@a:22, -ops@b:22]":        `via[1]: "-ops@b:22" should be a login name`,
		"[ops@a:22, ops@b:ssh]":        `via[1]: "b:ssh" should be a host and a port`,
		"['ops@a:22,ops@b:22']":        "via: ",
		"[{identity_file: k}]":         `via: "" should be a login name`,
		"[{host: ops@a:22, key: k}]":   "via[0].key: isn't a key",
		"[[ops@a:22, ops@b:22]]":       "via[0]: should be a map",
		"ops@a:22 ops@b:22":            "via: ",
		"[{host: [ops@a:22, o@b:22]}]": "via[0].host: should be one value",
	} {
		if _, err := loadVia(t, via); err == nil || !strings.Contains(err.Error(), "clusters[0]."+want) {
			t.Errorf("%s: %v", via, err)
		}
	}
}

func TestNoKeyAndNoAgentIsAWarning(t *testing.T) {
	file := filepath.Join(t.TempDir(), "c.yaml")
	if err := os.WriteFile(file, []byte(strings.Replace(minimal, "identity_file: id", "", 1)), 0o600); err != nil {
		t.Fatal(err)
	}
	for socket, want := range map[string]bool{"": true, "/run/agent": false} {
		cfg, err := config.Load(file, []string{"SSH_AUTH_SOCK=" + socket})
		if err != nil {
			t.Fatal(err)
		}
		if strings.Contains(strings.Join(cfg.Warnings, "\n"), "neither it nor SSH_AUTH_SOCK is set") != want {
			t.Errorf("%q: %q", socket, cfg.Warnings)
		}
	}
}
