package config_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"alsbot/internal/config"
)

// bare is a config without Slack. Its hosts begin in line 7.
const bare = `clusters:
  - name: web
    kind: hosts
    user: deploy
    known_hosts: hosts
    hosts:
`

func loadWith(t *testing.T, text string, environ ...string) (*config.Config, error) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "c.yaml")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return config.Load(path, append(environ, "SSH_AUTH_SOCK=agent"))
}

func TestShortHostsAreSpeltOut(t *testing.T) {
	cfg, err := loadWith(t, bare+`      - web[01:02]
      - root@DB1:2222
      - 2001:db8::5
      - {name: "app[1:2]", address: "10.0.1.[11:12]", roles: [app]}
      - {name: lb1, user: ops, identity_file: id_lb}
      - {name: old, address: "010.0.0.1:22"}
    via: gate
  - {name: als, core: 10.0.0.10, user: helion, known_hosts: hosts}
  - {name: more, kind: hosts, known_hosts: hosts}
`, "ALSBOT_CLUSTERS__2__HOSTS=a@one, b@two")
	if err != nil {
		t.Fatal(err)
	}
	got := fmt.Sprint(cfg.Clusters[0].Hosts, cfg.Clusters[2].Hosts, " ", cfg.Clusters[0].Via, " ", cfg.Clusters[1].Core)
	const want = "[{web01 web01:22 []   <nil>} {web02 web02:22 []   <nil>} {db1 DB1:2222 [] root  <nil>} {ip-2001-db8--5 [2001:db8::5]:22 []   <nil>} " +
		"{app1 10.0.1.11:22 [app]   <nil>} {app2 10.0.1.12:22 [app]   <nil>} {lb1 lb1:22 [] ops id_lb <nil>} {old 010.0.0.1:22 []   <nil>}] " +
		"[{one one:22 [] a  <nil>} {two two:22 [] b  <nil>}] deploy@gate:22 10.0.0.10:22"
	if got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestAMistakeInAShortHostHasItsOwnLine(t *testing.T) {
	for entries, want := range map[string]string{
		"- web[1:9]\n      - web5":                      `c.yaml:8: clusters[0].hosts[1].name: "web5" appears twice`,
		"- web[1:9]\n      - 2001:db8::1:22":            `c.yaml:8: clusters[0].hosts[1]: "2001:db8::1:22" has two readings`,
		"- {address: root@web1, user: ops}":             `has two readings: the address logs in as root, and user says "ops"`,
		`- {name: "web[1:3]", address: "10.0.0.[1:2]"}`: "has 3 names for 2 addresses",
		"- {roles: [web]}":                              "has neither a name nor an address",
		"- localhost":                                   `write it like {name: web1, address: "localhost:22"}`,
		"- [2001:db8::1]":                               `in quotation marks, such as "[2001:db8::1]"`,
		"- [2001:db8::1]:22":                            `YAML: "[2001:db8::1]:22"`,
		"[web[01:20], db1]":                             `YAML: "web[01:20]"`,
	} {
		_, err := loadWith(t, bare+"      "+entries+"\n")
		if bad, _ := errors.AsType[*config.Error](err); bad == nil || len(bad.Problems) != 1 || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want only %q", entries, err, want)
		}
	}
}

func TestSlackIsWholeOrAbsent(t *testing.T) {
	const text = bare + "      - web1\nschedules: [{name: morning, cron: 0 8 * * *, command: daily}]\n"
	cfg, err := loadWith(t, text)
	if err != nil || cfg.HasSlack() || len(cfg.Warnings)+len(cfg.Broken) > 0 {
		t.Fatalf("a config without Slack gives %+v: %v", cfg, err)
	}
	for setting, want := range map[string]string{
		"slack: {bot_token: xoxb-123456}":   "slack.app_token: is required",
		"access: {operator: [U123]}":        "is required, because access needs Slack",
		"ALSBOT_SLACK__APP_TOKEN=xapp-1234": "slack.bot_token: is required",
		"ALSBOT_SLACK__BOT_TOKEN=":          "slack.bot_token: is required",
		"ALSBOT_CLUSTERS__0__CHANNEL=C123":  "is required, because clusters[0].channel needs Slack",
	} {
		if strings.HasPrefix(setting, "ALSBOT_") {
			_, err = loadWith(t, text, setting)
		} else {
			_, err = loadWith(t, text+setting)
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", setting, err, want)
		}
	}
}
