package config_test

import (
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"testing"

	"alsbot/internal/config"
)

func TestNotify(t *testing.T) {
	c := load(t, minimal+`notify:
  - {name: all, url: "https://a.example/hush"}
  - {name: dev, url: "smtps://ann:hu%40sh@mail.example.com/?from=alsbot@example.com&to=ann@example.com,bob@example.com&helo=bot.example.com", on: [failed]}
  - {name: none, url: "http://127.0.0.1:1/hush", on: []}
`)
	if got := c.Notified("failed", "prod"); !slices.Equal(got, []string{"all", "dev"}) {
		t.Errorf("of a failure, %q hear", got)
	}
	if got := c.Notified(config.OnSlackAway, ""); !slices.Equal(got, []string{"all"}) {
		t.Errorf("of Slack's absence, %q hear", got)
	}
	if all := strings.Join(c.Warnings, "\n"); !strings.Contains(all, "notify[2].on: is empty: none gets no messages") {
		t.Errorf("the warnings are %s", all)
	}
	m, ok, err := c.Notify[1].Mail()
	password, _ := m.User.Password()
	if !ok || err != nil || m.Addr() != "mail.example.com:465" || !m.TLS || password != "hu@sh" || m.From != "alsbot@example.com" || m.Helo != "bot.example.com" || !reflect.DeepEqual(m.To, []string{"ann@example.com", "bob@example.com"}) {
		t.Errorf("the mail is %+v, %v, %v", m, ok, err)
	}
}

func TestHowAMailServerIsTrusted(t *testing.T) {
	for more, want := range map[string]string{
		"&verify=No": "", "&verify=yes&ca=/etc/ca.pem": "", "&verify=never": "verify=no or verify=yes",
		"&ca=ca.pem": "an absolute path", "&ca=": "an absolute path", "&ca=/etc/ca.pem&verify=no": "remove one of them",
	} {
		_, err := config.Load(write(t, minimal+`notify: [{name: a, url: "smtp://relay/?from=a@example.com&to=b@example.com`+more+`"}]`), nil)
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", more, err, want)
		}
	}
}

func TestIsPublic(t *testing.T) {
	for ip, want := range map[string]bool{
		"93.184.215.14": true, "2606:2800:21f::1": true,
		"127.0.0.1": false, "10.1.2.3": false, "172.16.0.1": false, "192.168.1.1": false, "169.254.169.254": false, "100.64.0.1": false, "0.0.0.0": false,
		"::1": false, "::": false, "fe80::1%eth0": false, "fd00::1": false, "::ffff:127.0.0.1": false, "64:ff9b::a00:1": false, "2002:a00:1::1": false, "ff02::1": false,
	} {
		if got := config.IsPublic(netip.MustParseAddr(ip)); got != want {
			t.Errorf("%s: %v", ip, got)
		}
	}
}

func TestADailyReportNeedsASchedule(t *testing.T) {
	const target = `notify: [{name: me, url: "https://a.example/x", on: [daily]}]` + "\n"
	const schedule = `schedules: [{name: morning, cron: "0 8 * * *", command: daily, channel: C0OPS}]`
	for more, warns := range map[string]bool{target: true, target + schedule: false} {
		if all := strings.Join(load(t, minimal+more).Warnings, "\n"); strings.Contains(all, "me gets no daily report") != warns {
			t.Errorf("with %s, the warnings are %s", more, all)
		}
	}
}
