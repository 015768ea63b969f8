package config_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"alsbot/internal/config"
)

func TestSecretIsMaskedEverywhere(t *testing.T) {
	c := load(t, strings.ReplaceAll(minimal, "xoxb-1", "xoxb-hush"))
	if c.Slack.BotToken.Reveal() != "xoxb-hush" {
		t.Fatalf("got %q", c.Slack.BotToken.Reveal())
	}
	var out bytes.Buffer
	for _, verb := range []string{"%v", "%+v", "%#v", "%s", "%q", "%x", "%X", "%d", "%T %[1]v"} {
		fmt.Fprintf(&out, verb, c)
		fmt.Fprintf(&out, verb, c.Slack)
		fmt.Fprintf(&out, verb, c.Slack.BotToken)
	}
	slog.New(slog.NewJSONHandler(&out, nil)).Info("x", "slack", c.Slack, "token", c.Slack.BotToken)
	slog.New(slog.NewTextHandler(&out, nil)).Info("x", "slack", c.Slack, "token", c.Slack.BotToken)
	j, err := json.Marshal(c)
	if err != nil {
		t.Fatal(err)
	}
	y, err := yaml.Marshal(c)
	if err != nil {
		t.Fatal(err)
	}
	all := out.String() + string(j) + string(y)
	for _, leak := range []string{"hush", fmt.Sprintf("%x", "hush"), fmt.Sprintf("%X", "hush")} {
		if strings.Contains(all, leak) {
			t.Errorf("%s is in the output", leak)
		}
	}
	if got := fmt.Sprintf("%v|%v", config.Secret(""), config.Secret("x")); got != "|••••••" {
		t.Errorf("got %s", got)
	}
}

// A secret's file that everyone can read is warned of.
func TestASecretFileIsItsOwners(t *testing.T) {
	file := filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(file, []byte("xoxb-1\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	c, err := config.Load(write(t, strings.Replace(minimal, "xoxb-1", "file:"+file, 1)), nil)
	if err != nil || !strings.Contains(strings.Join(c.Warnings, "\n"), file+": everyone on this host can read it") {
		t.Errorf("%v %v", c, err)
	}
}

// A secret can be in a file: with an absolute name, or as one of systemd's
// credentials. Comments, as age-keygen writes them, are passed over.
func TestSecretInAFile(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for name, text := range map[string]string{"token": "xoxb-hush\n", "two": "a\nb\n", "commented": "# created today\nxoxb-hush\n", "empty": "\n", "marked": "\ufeffxoxb-hush\r\n"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for name, good := range map[string]bool{"token": true, "commented": true, "marked": true, "two": false, "empty": false, dir + "/token": true} {
		c, err := config.Load(write(t, strings.Replace(minimal, "xoxb-1", "file:"+name, 1)), []string{"CREDENTIALS_DIRECTORY=" + dir})
		switch {
		case good && (err != nil || c.Slack.BotToken.Reveal() != "xoxb-hush"):
			t.Errorf("%s: %v", name, err)
		case !good && (err == nil || !strings.Contains(err.Error(), "one line") || strings.Contains(err.Error(), "hush")):
			t.Errorf("%s: %v", name, err)
		}
	}
}

// Windows and schedules without a zone have their cluster's.
func TestZoneOfACluster(t *testing.T) {
	t.Parallel()
	text := strings.Replace(minimal, "channel:", "zone: Europe/Berlin\n    windows: ['Sat 02:00-05:00', 'Sat 02:00-05:00 UTC']\n    channel:", 1)
	c := load(t, text+"schedules: [{name: a, cluster: prod, cron: '0 3 * * *', command: status}]\n")
	saturday := time.Date(2026, 11, 28, 0, 0, 0, 0, time.UTC)
	w := c.Clusters[0].Windows
	if a, b := w[0].Next(saturday).Hour(), w[1].Next(saturday).UTC().Hour(); a != 2 || w[0].Next(saturday).UTC().Hour() != 1 || b != 2 {
		t.Errorf("the windows open at %d and %d", a, b)
	}
	if c.Schedules[0].Timezone != "Europe/Berlin" {
		t.Errorf("the schedule is in %s", c.Schedules[0].Timezone)
	}
}

// A secret's file that changed is seen, and one that is being replaced isn't.
func TestNewSecrets(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "token")
	put := func(text string) {
		t.Helper()
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	put("xoxb-old\n")
	c, err := config.Load(write(t, strings.Replace(minimal, "xoxb-1", "file:"+file, 1)), nil)
	if err != nil || c.NewSecrets() != 0 {
		t.Fatalf("%v %v", c, err)
	}
	put("xoxb-new\n")
	first := c.NewSecrets()
	put("xoxb-newer\n")
	if then, again := c.NewSecrets(), c.NewSecrets(); first == 0 || then == first || then != again {
		t.Errorf("%d, then %d and %d", first, then, again)
	}
	if err := os.Remove(file); err != nil || c.NewSecrets() != 0 {
		t.Errorf("%v: a file that is gone is %d", err, c.NewSecrets())
	}
}
