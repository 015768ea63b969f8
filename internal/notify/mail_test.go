package notify_test

import (
	"bufio"
	"crypto/tls"
	"encoding/base64"
	"fmt"
	"io"
	"mime"
	"mime/quotedprintable"
	"net"
	"net/http/httptest"
	"net/mail"
	"slices"
	"strings"
	"sync"
	"testing"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/notify"
	"alsbot/internal/runs"
	"alsbot/internal/text/printed"
	"alsbot/store"
)

// mailServer is a mail server whose answers a test can choose.
type mailServer struct {
	net.Listener
	answer func(line string) string // "" is 250
	tls    *tls.Config              // of STARTTLS
	mu     sync.Mutex
	said   []string // by clients, without the mails
	mails  []string
}

func takeMail(t *testing.T, host string, answer func(line string) string) *mailServer {
	l, err := net.Listen("tcp", host+":0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	m := &mailServer{Listener: l, answer: answer}
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go m.serve(c)
		}
	}()
	return m
}

func (m *mailServer) serve(c net.Conn) {
	defer func() { _ = c.Close() }()
	in := bufio.NewReader(c)
	fmt.Fprint(c, "220 mail.example ESMTP\r\n")
	for {
		line, err := in.ReadString('\n')
		if err != nil {
			return
		}
		line = strings.TrimSpace(line)
		m.mu.Lock()
		m.said = append(m.said, line)
		m.mu.Unlock()
		answer := ""
		if m.answer != nil {
			answer = m.answer(line)
		}
		switch {
		case line == "STARTTLS":
			fmt.Fprint(c, "220 go on\r\n")
			c = tls.Server(c, m.tls)
			in = bufio.NewReader(c)
			continue
		case line == "DATA" && answer == "":
			fmt.Fprint(c, "354 go on\r\n")
			var body strings.Builder
			for line, err = in.ReadString('\n'); err == nil && line != ".\r\n"; line, err = in.ReadString('\n') {
				body.WriteString(line)
			}
			m.mu.Lock()
			m.mails = append(m.mails, body.String())
			m.mu.Unlock()
		}
		if answer == "" {
			answer = "250 fine"
		}
		fmt.Fprint(c, answer+"\r\n")
	}
}

// heard returns what clients have said, and the mails.
func (m *mailServer) heard() (said, mails []string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.said), slices.Clone(m.mails)
}

// counted returns how often clients began with these words.
func (m *mailServer) counted(words string) (n int) {
	said, _ := m.heard()
	for _, line := range said {
		if strings.HasPrefix(line, words) {
			n++
		}
	}
	return n
}

// mailTo is a target that gets mail from the server. user ends in @, or is "".
func (m *mailServer) mailTo(user, to string) config.Notify {
	return config.Notify{Name: "oncall", URL: config.Secret("smtp://" + user + m.Addr().String() + "/?from=alsbot@example.com&to=" + to)}
}

func TestMail(t *testing.T) {
	t.Parallel()
	server := takeMail(t, "127.0.0.1", nil)
	h := newRig(t, &config.Config{Notify: []config.Notify{server.mailTo("", "ann@example.com,bob@example.com")}})
	h.start()
	failed := "Failed: export cluster @prod --to /mnt/backups/of/the/whole/cluster/größe/nightly.tgz, run abc"
	h.notify(failed+". No space on /mnt/größe.", "oncall")
	h.sent("")
	said, mails := server.heard()
	if server.counted("RCPT TO:<ann@example.com>") != 1 || server.counted("RCPT TO:<bob@example.com>") != 1 || len(mails) != 2 {
		t.Fatalf("the client said %q", said)
	}
	for line := range strings.Lines(mails[0]) {
		if len(line) > 80 {
			t.Errorf("a line has %d characters: %s", len(line), line)
		}
	}
	m, err := mail.ReadMessage(strings.NewReader(mails[0]))
	if err != nil {
		t.Fatal(err)
	}
	subject, err := new(mime.WordDecoder).DecodeHeader(m.Header.Get("Subject"))
	if err != nil || subject != "[alsbot] "+failed {
		t.Errorf("the subject is %q, %v", subject, err)
	}
	if to, err := m.Header.AddressList("To"); err != nil || len(to) != 2 || m.Header.Get("Auto-Submitted") != "auto-generated" {
		t.Errorf("the header is %q, %v", m.Header, err)
	}
	body, err := io.ReadAll(quotedprintable.NewReader(m.Body))
	if err != nil || strings.TrimSpace(string(body)) != failed+". No space on /mnt/größe." {
		t.Errorf("the body is %q, %v", body, err)
	}
}

// A server that has taken one test would drop another one with the same ID.
func TestEachTestMailHasAnIDOfItsOwn(t *testing.T) {
	t.Parallel()
	server := takeMail(t, "127.0.0.1", nil)
	cfg := &config.Config{Notify: []config.Notify{server.mailTo("", "ann@example.com")}}
	ids := map[string]bool{}
	for range 2 {
		notify.Try(t.Context(), cfg, "x", func(_ string, err error) {
			if err != nil {
				t.Error(err)
			}
		})
	}
	_, mails := server.heard()
	for _, text := range mails {
		m, err := mail.ReadMessage(strings.NewReader(text))
		if err != nil {
			t.Fatal(err)
		}
		ids[m.Header.Get("Message-ID")] = true
	}
	if len(ids) != 2 {
		t.Errorf("the IDs are %v", ids)
	}
}

// A password goes nowhere without TLS.
func TestMailPasswordsNeedTLS(t *testing.T) {
	t.Parallel()
	server := takeMail(t, "127.0.0.2", func(line string) string { // a relay on 127.0.0.1 may have it
		if strings.HasPrefix(line, "EHLO") {
			return "250-here\r\n250 AUTH PLAIN LOGIN CRAM-MD5"
		}
		return ""
	})
	h := newRig(t, &config.Config{Notify: []config.Notify{server.mailTo("ann:hunter2@", "ann@example.com")}})
	h.start()
	h.notify("x", "oncall")
	h.until(func() bool { return server.counted("EHLO") > 1 }) // it has tried again
	h.halt()
	if server.counted("AUTH") > 0 || server.counted("MAIL") > 0 || !strings.Contains(h.log.String(), "no encryption") || strings.Contains(h.log.String(), "hunter2") {
		t.Errorf("the client said %q; the log is %s", server.said, h.log)
	}
}

// Exchange offers AUTH LOGIN only. The certificate of a relay on this host is its own.
func TestTheLoginThatTheServerOffers(t *testing.T) {
	t.Parallel()
	own := httptest.NewTLSServer(nil)
	defer own.Close()
	encode := base64.StdEncoding.EncodeToString
	server := takeMail(t, "127.0.0.1", nil)
	server.tls = own.TLS
	server.answer = func(line string) string {
		switch line {
		case "EHLO bot.example.com":
			if server.counted("STARTTLS") == 0 {
				return "250-here\r\n250 STARTTLS"
			}
			return "250-here\r\n250 AUTH LOGIN"
		case "AUTH LOGIN":
			return "334 " + encode([]byte("Username:"))
		case encode([]byte("ann")):
			return "334 " + encode([]byte("Password:"))
		case encode([]byte("hunter2")):
			return "235 welcome"
		}
		return ""
	}
	h := newRig(t, &config.Config{Notify: []config.Notify{server.mailTo("ann:hunter2@", "ann@example.com&helo=bot.example.com")}})
	h.start()
	h.notify("x", "oncall")
	h.sent("")
	h.halt()
	if said, mails := server.heard(); len(mails) != 1 || !slices.Contains(said, encode([]byte("hunter2"))) {
		t.Errorf("the client said %q; the log is %s", said, h.log)
	}
}

// One of several people has left, and another one's server wants alsbot to come again. The
// others get what there is, and the channel hears who doesn't.
func TestEachRecipientByItself(t *testing.T) {
	t.Parallel()
	server := takeMail(t, "127.0.0.1", nil)
	server.answer = func(line string) string {
		switch {
		case line == "RCPT TO:<ann@example.com>":
			return "550 5.1.1 no such user"
		case line == "RCPT TO:<cid@example.com>" && server.counted(line) < 3:
			return "450 4.2.0 greylisted"
		}
		return ""
	}
	h := newRig(t, &config.Config{Clusters: []config.Cluster{{Name: "prod"}}, Notify: []config.Notify{server.mailTo("", "ann@example.com,bob@example.com,cid@example.com")}})
	h.start()
	h.notify("one", "oncall")
	h.notify("two", "oncall")
	h.sent("")
	h.halt()
	said, mails := server.heard()
	if len(mails) != 4 || server.counted("RCPT TO:<ann@") != 2 || server.counted("RCPT TO:<bob@") != 2 {
		t.Errorf("the client said %q", said)
	}
	if said := h.outbox(); strings.Count(said, "⚠️") != 1 || !strings.Contains(said, "ann@example.com (oncall) didn't get a message: the mail server answered 550 5.1.1 no such user. The message was: one") {
		t.Errorf("the channel hears %q", said)
	}
}

// A name without a dot, as that of a container, is refused by some servers.
func TestTheServerHearsAFullName(t *testing.T) {
	t.Parallel()
	server := takeMail(t, "127.0.0.1", nil)
	h := newRig(t, &config.Config{Notify: []config.Notify{server.mailTo("", "ann@example.com")}})
	h.start()
	h.notify("x", "oncall")
	h.sent("")
	if said, _ := server.heard(); !strings.Contains(strings.TrimPrefix(said[0], "EHLO "), ".") {
		t.Errorf("the client said %q", said)
	}
}

func TestTheMailOfAFailureQuotesNoOutputAndNamesTheNextStep(t *testing.T) {
	t.Parallel()
	server := takeMail(t, "127.0.0.1", nil)
	target := server.mailTo("", "ann@example.com")
	target.On = []string{"failed"}
	cfg := &config.Config{Notify: []config.Notify{target}}
	h := newRig(t, cfg)
	h.start()
	next := model.Offer("To put the old versions back, type %s.", model.Typed("os undo abc shop --node web1 @web"))
	r := runs.Run{ID: "abc", Text: "os patch @web", Request: model.Request{Operation: "os patch", Cluster: "web"}, By: runs.System,
		State: runs.Failed, Effect: model.Restart, Next: next, Verdict: &model.Verdict{Next: next,
			Summary: "web1 got shop 1 → 2" + printed.LastLine([]byte("the ”word“ is hunter2")),
			Report:  "The journal ends with:\n  shop[7]: can't log in with hunter2\n"}}
	h.write(func(tx store.Tx) error { return notify.Ended(cfg)(tx, &r) })
	h.sent("")
	_, mails := server.heard()
	body, err := io.ReadAll(quotedprintable.NewReader(strings.NewReader(strings.SplitN(mails[0], "\r\n\r\n", 2)[1])))
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"web1 got shop 1 → 2", "`run abc`", "os undo abc shop --node web1 @web"} {
		if !strings.Contains(string(body), want) {
			t.Errorf("the mail lacks %q: %s", want, body)
		}
	}
	if strings.Contains(mails[0]+string(body), "hunter2") {
		t.Errorf("the mail quotes the host: %s", mails[0])
	}
}
