package config_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"filippo.io/age"

	"alsbot/internal/config"
)

func TestKeepOnHostNamesWhatItLacks(t *testing.T) {
	const text = "defaults: {backup: {%s}}\nclusters: [{name: web, kind: hosts, user: u, known_hosts: k, hosts: [web1], backup: {%s}}]"
	key, err := age.GenerateX25519Identity()
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ shared, own, want string }{
		{"keep_on_host: 2", "fetch: /mnt/nas", ""},
		{"fetch: /mnt/nas", "keep_on_host: 1", ""},
		{"", "keep_on_host: 2", "keep_on_host.* web has no location for copies: set its backup.fetch, or remove"},
		{"keep_on_host: 2", "", "defaults.backup.keep_on_host.* web has no location for copies.* move this key"},
		{"fetch: /mnt/nas", "keep_on_host: 0", "keep_on_host.* 0 is too few"},
		{"keep_on_host: -1", "fetch: /mnt/nas", "defaults.backup.keep_on_host.* -1 is too few"},
		{"fetch: /mnt/nas", "keep_on_host: 2d", "keep_on_host.* isn't a whole number"},
		{"keep: {daily: 0, weekly: 0, monthly: 0}", "fetch: /mnt/nas, keep_on_host: 2", "keep_on_host.* backup.keep turns off for web"},
		{fmt.Sprintf("age_recipients: [%s]", key.Recipient()), "fetch: /mnt/nas, keep_on_host: 2", "keep_on_host.* set backup.age_identity"},
	} {
		file := filepath.Join(t.TempDir(), "config.yaml")
		if err := os.WriteFile(file, fmt.Appendf(nil, text, c.shared, c.own), 0o600); err != nil {
			t.Fatal(err)
		}
		cfg, err := config.Load(file, nil)
		said := fmt.Sprint(err)
		if err == nil {
			said = strings.Join(cfg.Warnings, "\n")
		}
		if c.want == "" && (err != nil || strings.Contains(said, "keep_on_host")) || !regexp.MustCompile(c.want).MatchString(said) {
			t.Errorf("%+v: got %s", c, said)
		}
	}
}
