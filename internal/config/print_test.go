package config_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"alsbot/internal/config"
)

// What is printed can be read again, and is the same but for the secrets.
func TestMaskedConfig(t *testing.T) {
	t.Parallel()
	env := []string{"ALSBOT_SLACK__APP_TOKEN=xapp-secret", "ALSBOT_SLACK__BOT_TOKEN=xoxb-secret", "ALSBOT_NOTIFY__0__URL=https://hooks.example.com/secret",
		"ALSBOT_CLUSTERS__0__BACKUP__KEEP__WITHIN=1y6m", "ALSBOT_MONITORING__NEWRELIC__SOURCE=deb https://somebody:hunter2@apt.example.com/ x y"}
	c, err := config.Load("../../config.example.yaml", env)
	if err != nil {
		t.Fatal(err)
	}
	text, err := c.Masked()
	if err != nil {
		t.Fatal(err)
	}
	for _, secret := range []string{"xapp-secret", "xoxb-secret", "hunter2", "somebody"} {
		if strings.Contains(text, secret) {
			t.Errorf("%s is not masked:\n%s", secret, text)
		}
	}
	file := filepath.Join(t.TempDir(), "config.yaml")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	again, err := config.Load(file, env)
	if err != nil {
		t.Fatalf("%v:\n%s", err, text)
	}
	windows := cmp.Comparer(func(a, b config.Window) bool { return a.String() == b.String() })
	// The example's plain hosts don't set addresses. That key is printed as {}, which means the same.
	addresses := cmp.FilterPath(func(p cmp.Path) bool { return p.String() == "Clusters.Addresses" }, cmpopts.EquateEmpty())
	again.Path, again.Warnings = c.Path, c.Warnings
	if diff := cmp.Diff(c, again, windows, addresses, cmpopts.IgnoreUnexported(config.Config{})); diff != "" {
		t.Errorf("it is another one:\n%s", diff)
	}
}
