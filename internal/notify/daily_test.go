package notify_test

import (
	"fmt"
	"io"
	"mime"
	"mime/quotedprintable"
	"net/mail"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/store"
)

// mailsTo returns the subject and the body of each mail that an address has got, with a line break between them.
func (m *mailServer) mailsTo(t *testing.T, address string) (texts []string) {
	t.Helper()
	_, mails := m.heard()
	for _, raw := range mails {
		msg, err := mail.ReadMessage(strings.NewReader(raw))
		if err != nil {
			t.Fatal(err)
		}
		subject, err := new(mime.WordDecoder).DecodeHeader(msg.Header.Get("Subject"))
		body, bad := io.ReadAll(quotedprintable.NewReader(msg.Body))
		if err != nil || bad != nil {
			t.Fatal(err, bad)
		}
		if strings.Contains(msg.Header.Get("To"), address) {
			texts = append(texts, subject+"\n"+string(body))
		}
	}
	return texts
}

func TestTheDailyReportIsMailed(t *testing.T) {
	server := takeMail(t, "127.0.0.1", nil)
	targets := fmt.Sprintf(`watch: {every: 0}
notify:
  - {name: all, url: %q, on: [daily]}
  - {name: some, url: %q, on: [daily], clusters: [web]}
  - {name: usual, url: %q}
`, server.mailTo("", "all@example.com").URL.Reveal(), server.mailTo("", "some@example.com").URL.Reveal(),
		server.mailTo("", "usual@example.com").URL.Reveal())
	const schedules = `schedules:
  - {name: prod-open, cluster: prod, cron: "20 9 * * *", command: maintenance off}
  - {name: morning, cron: "30 9 * * *", command: daily%s}`
	options := bubble.Options{Web: true, Config: bubble.Config{WithoutSlack: true, More: targets + fmt.Sprintf(schedules, "")}}
	bubble.Test(t, options, func(t *testing.T, b *bubble.Bubble) {
		reportsTo := func(address string) []string { // Whoever gets the report also gets the problems that have no event.
			return slices.DeleteFunc(server.mailsTo(t, address), func(mail string) bool { return !strings.Contains(mail, "Daily report") })
		}
		b.Ended(b.Do("daily").Run, runs.Succeeded)
		b.Sleep(35 * time.Minute)
		b.Reload(bubble.Config{More: targets + fmt.Sprintf(schedules, ", channel: C0PROD")})
		b.Sleep(10 * time.Minute)
		if mails := reportsTo("all@"); len(mails) != 1 {
			t.Fatalf("a typed report, a scheduled one and a restart have sent %q", mails)
		}
		b.Sleep(24 * time.Hour)

		all, some := reportsTo("all@"), reportsTo("some@")
		usual := strings.Join(server.mailsTo(t, "usual@"), "\n")
		if len(all) != 2 || len(some) != 2 || strings.Contains(usual, "Daily report") {
			t.Fatalf("after a day without Slack and a day with it, the mails are %q, %q and %q", all, some, usual)
		}
		for day := range all {
			if !strings.HasPrefix(all[day], "[alsbot] Daily report, ") || !strings.Contains(all[day], "\r\nBackup: ") {
				t.Errorf("the mail lacks its title or its sections:\n%s", all[day])
			}
			if !strings.Contains(all[day], "maintenance off @prod") || !strings.Contains(all[day], "\r\nAudit log: ") {
				t.Errorf("the whole report is:\n%s", all[day])
			}
			if !strings.Contains(some[day], "@web") || strings.Contains(some[day], "prod") {
				t.Errorf("the report on @web is:\n%s", some[day])
			}
		}

		b.Ended(b.Do("schedule run morning").Run, runs.Succeeded)
		b.Sleep(time.Minute)
		if mails := reportsTo("all@"); len(mails) != 3 {
			t.Errorf("after `schedule run`, there are %d mails", len(mails))
		}
	})
}

func TestAReportIsMaskedAndFitsItsTarget(t *testing.T) {
	t.Parallel()
	server, hook := takeMail(t, "127.0.0.1", nil), receive(t, nil)
	h := newRig(t, &config.Config{Notify: []config.Notify{server.mailTo("", "ann@example.com"), {Name: "chat", URL: config.Secret(hook.URL)}}})
	h.start()
	const title = "Daily report. All is well"
	report := title + "\n\n" + strings.Repeat("@all said hunter2\n", 100)
	h.write(func(tx store.Tx) error {
		return runs.Notify(tx, runs.Notification{Text: title, Report: report}, "oncall", "chat")
	})
	h.sent("")
	want := "[alsbot] " + title + "\n" + strings.NewReplacer("hunter2", "••••••", "\n", "\r\n").Replace(report)
	if got := server.mailsTo(t, "ann@"); !slices.Equal(got, []string{want}) {
		t.Errorf("the mails are %q", got)
	}
	got := strings.Join(hook.all(), "")
	if !strings.Contains(got, `"`+title+`\n\n@ all said ••••••\n`) || !strings.Contains(got, `••••••\n… For the whole report`) {
		t.Errorf("the webhook has got %s", got)
	}
}
