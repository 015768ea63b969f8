package config_test

import (
	"strings"
	"testing"

	"filippo.io/age"

	"alsbot/internal/config"
)

// A mistake about copies is reported where it stands, and no key is quoted.
func TestCopiesAreChecked(t *testing.T) {
	key, err := age.GenerateX25519Identity()
	if err != nil {
		t.Fatal(err)
	}
	other, err := age.GenerateX25519Identity()
	if err != nil {
		t.Fatal(err)
	}
	const keys = "s3: {access_key: a, secret_key: b}\n"
	to := key.Recipient().String()
	for _, tt := range []struct{ name, top, backup, want string }{
		{"a bucket", keys, "fetch: s3://bucket", ""},
		{"both kinds", keys, "fetch: [/var/backups, s3://bucket/als/prod]", ""},
		{"no keys", "", "fetch: s3://bucket/als", ""},
		{"one key", "s3: {access_key: a}\n", "fetch: s3://bucket/als", "s3.secret_key: is required with s3.access_key"},
		{"no bucket", keys, "fetch: s3://", "clusters[0].backup.fetch[0]: "},
		{"a prefix that ends in a slash", keys, "fetch: [s3://bucket/als/]", ""},
		{"twice", keys, "fetch: [s3://bucket, s3://bucket]", "clusters[0].backup.fetch[1]: "},
		{"an endpoint without a scheme", "s3: {endpoint: \"s3.example.com:9000\"}\n", "fetch: /var/backups", "s3.endpoint: "},
		{"an endpoint with a path", "s3: {endpoint: https://example.com/s3}\n", "fetch: /var/backups", "s3.endpoint: "},
		{"recipient and identity", "", "{age_recipients: [" + to + "], age_identity: " + key.String() + "}", ""},
		{"no recipient", "", "age_recipients: [age1nobody]", "clusters[0].backup.age_recipients[0]: "},
		{"a key as the recipient", "", "age_recipients: [" + key.String() + "]", "clusters[0].backup.age_recipients[0]: ••••••"},
		{"no identity", "", "age_identity: AGE-SECRET-KEY-1NO", "clusters[0].backup.age_identity: isn't an age identity"},
		{"another's identity", "", "{age_recipients: [" + to + "], age_identity: " + other.String() + "}", "clusters[0].backup.age_identity: belongs to " + other.Recipient().String()},
	} {
		t.Run(tt.name, func(t *testing.T) {
			backup := "    backup: {" + strings.Trim(tt.backup, "{}") + "}\n"
			_, err := config.Load(write(t, tt.top+minimal+backup), nil)
			if tt.want == "" && err != nil || tt.want != "" && (err == nil || !strings.Contains(err.Error(), tt.want)) {
				t.Errorf("want %q, got %v", tt.want, err)
			}
			if err != nil && strings.Contains(err.Error(), "AGE-SECRET-KEY-1") {
				t.Errorf("a key is in it: %v", err)
			}
		})
	}
	if _, err := config.LoadWithoutSecrets(write(t, "s3: {access_key: a}\n"+minimal+"    backup: {fetch: s3://bucket/als}\n"), nil); err != nil {
		t.Errorf("without secrets: %v", err)
	}
}
