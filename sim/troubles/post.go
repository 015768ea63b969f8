package troubles

import (
	"encoding/json"
	"io"
	"mime"
	"mime/quotedprintable"
	"net"
	"net/http"
	"net/http/httptest"
	"net/mail"
	"net/textproto"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// Mail is a mail that alsbot has sent.
type Mail struct {
	At            time.Time
	Subject, Body string
}

// Post receives mail and webhooks on the loopback address.
type Post struct {
	mailAddress, hookURL string

	mu      sync.Mutex
	refuses bool
	mails   []Mail
	hooks   []string
}

// newPost has to be called outside the bubble, whose clock would wait for the listeners.
func newPost(t *testing.T) *Post {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	p := &Post{mailAddress: l.Addr().String()}
	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			go p.serveMail(textproto.NewConn(c))
		}
	}()
	hook := httptest.NewUnstartedServer(http.HandlerFunc(p.serveHook))
	hook.Config.SetKeepAlivesEnabled(false) // An open connection would stop the bubble's clock.
	hook.Start()
	p.hookURL = hook.URL
	t.Cleanup(func() {
		hook.Close()
		_ = l.Close()
	})
	return p
}

func (p *Post) serveHook(_ http.ResponseWriter, r *http.Request) {
	var body struct{ Text string }
	if err := json.NewDecoder(r.Body).Decode(&body); err != nil {
		body.Text = err.Error()
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.hooks = append(p.hooks, body.Text)
}

func (p *Post) serveMail(c *textproto.Conn) {
	defer func() { _ = c.Close() }()
	_ = c.PrintfLine("220 test")
	for line, err := c.ReadLine(); err == nil; line, err = c.ReadLine() {
		_ = c.PrintfLine("%s", p.answer(c, line))
	}
}

func (p *Post) answer(c *textproto.Conn, line string) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case p.refuses && strings.HasPrefix(line, "MAIL"):
		return "530 5.7.0 Authentication required"
	case line == "QUIT":
		return "221 bye"
	case line == "DATA":
		_ = c.PrintfLine("354 go on")
		raw, _ := c.ReadDotBytes()
		m, err := mail.ReadMessage(strings.NewReader(string(raw)))
		if err != nil {
			return "554 " + err.Error()
		}
		at, _ := m.Header.Date()
		subject, _ := new(mime.WordDecoder).DecodeHeader(m.Header.Get("Subject"))
		body, _ := io.ReadAll(quotedprintable.NewReader(m.Body))
		p.mails = append(p.mails, Mail{at, subject, string(body)})
	}
	return "250 ok"
}

// Refuse makes the mail server refuse every sender, or accept mail again.
func (p *Post) Refuse(refuses bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.refuses = refuses
}

// MailsSince returns the mails from a time on.
func (p *Post) MailsSince(from time.Time) []Mail {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(p.mails), func(m Mail) bool { return m.At.Before(from.Truncate(time.Second)) })
}

// Hooks returns the texts that the webhook has got.
func (p *Post) Hooks() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.hooks)
}
