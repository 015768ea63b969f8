package config_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"alsbot/internal/config"
	"alsbot/internal/model/source"
)

// withRestic writes a config whose one host has an incremental source, and some more keys in its section backup.
func withRestic(t *testing.T, backup string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "config.yaml")
	text := "s3: {access_key: own-account, secret_key: own-secret-key}\n" +
		"clusters: [{name: web, kind: hosts, user: u, known_hosts: k, hosts: [web1], backup: {" + backup + "}}]"
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

const incrementalTree = "fetch: /mnt/copies, sources: [{paths: /srv, incremental: true}], "

func TestMistakesInRestic(t *testing.T) {
	const good = "restic: {repository: /mnt/nas, password: secret}"
	keys := func(more string) string { return incrementalTree + "restic: {password: secret, " + more + "}" }
	for backup, want := range map[string]string{
		incrementalTree + good: "",
		good:                   "",
		keys(`repository: "sftp:box@nas:r/{HOST}"`):   "",
		keys(`repository: "sftp://box@nas:22//r"`):    "",
		incrementalTree + "max_age: 1d":               "needs a repository",
		incrementalTree + "restic: {repository: /r}":  "restic.password: is required",
		keys("repository: nas/restic"):                "isn't the address of a repository",
		keys("repository: /mnt/my nas"):               "without blanks",
		keys(`repository: "/mnt/{host}"`):             "the only one is {HOST}",
		keys(`repository: "rest:https://a:b/c@nas/"`): "write / as %2F",

		incrementalTree + `restic: {repository: /r, password: "a\tb"}`:              "has a tab or a line break",
		keys("repository: /r, env: {TOKEN: a b}"):                                   "has a space",
		keys("repository: /r, env: {aws_region: a}"):                                "in capitals",
		keys("repository: /r, env: {RESTIC_PASSWORD_FILE: /a}"):                     "would override",
		keys("repository: /r, env: {AWS_SECRET_ACCESS_KEY: own-secret-key}"):        "alsbot's own bucket",
		keys("repository: /r, env: {TOKEN: " + strings.Repeat("k", 1000) + "}"):     "the limit is 900",
		"sources: [{paths: /srv, incremental: true}], " + good:                      "needs backup.fetch",
		"fetch: /mnt/copies, sources: [{mariadb: all, incremental: true}], " + good: "only for paths and compose",
	} {
		_, err := config.Load(withRestic(t, backup), nil)
		if (err == nil) != (want == "") || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%.150s: got %v, want %q", backup, err, want)
		}
	}
}

func TestTheKeysOfResticStayMasked(t *testing.T) {
	c, err := config.Load(withRestic(t, incrementalTree+
		`restic: {repository: "rest:https://ann:first-secret@nas/{HOST}", password: a  second-secret, env: {TOKEN: third-secret}}`), nil)
	if err != nil {
		t.Fatal(err)
	}
	const want = "RESTIC_REPOSITORY=rest:https://ann:first-secret@nas/web1 RESTIC_PASSWORD=a\t\tsecond-secret TOKEN=third-secret"
	if got := c.Secret(source.ResticSecret("web", "web1")).Reveal(); got != want {
		t.Errorf("the host gets %q", got)
	}
	if printed, err := c.Masked(); err != nil || strings.Contains(printed, "-secret") {
		t.Errorf("the printed config has a secret, or %v:\n%s", err, printed)
	}
	if got := len(c.Secrets()); got != 4 {
		t.Errorf("messages mask %d secrets, and should mask two of S3 and two of restic", got)
	}
}

func TestTheCommandLineNeedsNoKeysOfRestic(t *testing.T) {
	file := withRestic(t, incrementalTree+"restic: {repository: /r, password: file:/none/a, env: {TOKEN: file:/none/b}}")
	if _, err := config.LoadWithoutSecrets(file, nil); err != nil {
		t.Error(err)
	}
	if _, err := config.Load(file, nil); err == nil {
		t.Error("the service starts without its keys")
	}
}
