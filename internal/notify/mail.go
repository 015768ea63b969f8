package notify

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	netmail "net/mail"
	"net/textproto"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/wneessen/go-mail"

	"alsbot/internal/config"
	"alsbot/internal/runs"
)

// mailer sends notifications to one of a target's mail addresses, so that a refusal of one address doesn't affect the others. The
// header names all addresses.
type mailer struct {
	config.Mail
	to string
}

func (m mailer) send(ctx context.Context, n runs.Notification) error {
	client, err := m.client(ctx)
	if err != nil {
		return err
	}

	server, err := client.DialToSMTPClientWithContext(ctx)
	if err != nil {
		return m.explain(err)
	}
	if err := server.Mail("<" + m.From + ">"); err != nil {
		return smtpAnswer(err)
	}
	if err := server.Rcpt("<" + m.to + ">"); err != nil {
		return smtpAnswer(err)
	}

	w, err := server.Data()
	if err != nil {
		return smtpAnswer(err)
	}
	if _, err = m.message(n).WriteTo(w); err != nil {
		return err // The server drops a mail that isn't terminated.
	}
	if err := w.Close(); err != nil {
		return smtpAnswer(err)
	}

	_ = server.Quit() // the server has taken the mail
	return nil
}

// explain says why there is no connection to the server, and what to do.
func (m mailer) explain(err error) error {
	var certificate *tls.CertificateVerificationError
	plain := strings.Contains(err.Error(), "does not support STARTTLS")
	switch unverified := errors.As(err, &certificate); {
	case plain && m.CAFile != "":
		return errors.New("the mail server offers no encryption, so alsbot can't verify it with the file that ca names")
	case plain:
		return errors.New("the mail server offers no encryption, and alsbot sends no password without it")
	case unverified && m.CAFile != "":
		return fmt.Errorf("the mail server's certificate doesn't fit the file that ca names, or the URL's host (%w). Correct them, or "+
			"replace &ca=… by &verify=no to accept any certificate", certificate.Err)
	case unverified:
		return fmt.Errorf("alsbot can't verify the mail server's certificate (%w). If your own CA has signed it, add &ca=/path/to/ca.pem "+
			"to the URL. To accept any certificate, add &verify=no", certificate.Err)
	}

	return smtpAnswer(fmt.Errorf("connecting to the mail server: %w", err))
}

// smtpAnswer returns what the server said, if it did. A 5xx is final, also of a login: trying it
// again could lock the account.
func smtpAnswer(err error) error {
	said := (*textproto.Error)(nil)
	if !errors.As(err, &said) {
		return err
	}
	err = fmt.Errorf("the mail server answered %d %s", said.Code, strings.Join(strings.Fields(said.Msg), " "))
	if said.Code >= 500 {
		return refusedError{error: err, final: true}
	}
	return err
}

// client returns a client whose connections end with ctx.
func (m mailer) client(ctx context.Context) (*mail.Client, error) {
	port, err := strconv.Atoi(m.Port)
	if err != nil {
		return nil, err
	}

	// Nobody on the way to a relay on this host can read along, and its certificate is seldom for such a name.
	onThisHost := slices.Contains([]string{"localhost", "127.0.0.1", "::1"}, m.Host)
	anyCert := m.AnyCert || onThisHost && m.CAFile == ""
	secure := &tls.Config{ServerName: m.Host, MinVersion: tls.VersionTLS12, InsecureSkipVerify: anyCert} //nolint:gosec // see above

	// The CA file is read for each mail, so that a renewed one needs no reload.
	if secure.RootCAs, err = m.CAs(); err != nil {
		return nil, err
	}

	dial := func(dialing context.Context, network, addr string) (conn net.Conn, err error) {
		if m.TLS {
			conn, err = (&tls.Dialer{Config: secure}).DialContext(dialing, network, addr)
		} else {
			conn, err = (&net.Dialer{}).DialContext(dialing, network, addr)
		}
		if err == nil {
			context.AfterFunc(ctx, func() { _ = conn.Close() })
		}
		return conn, err
	}

	policy := mail.TLSOpportunistic
	if m.CAFile != "" || m.User != nil && !onThisHost {
		policy = mail.TLSMandatory
	}

	opts := []mail.Option{
		mail.WithPort(port), mail.WithHELO(m.helo()), mail.WithTLSConfig(secure), mail.WithTLSPolicy(policy), mail.WithDialContextFunc(dial),
		mail.WithTimeout(sendLimit),
	}
	if m.TLS {
		opts = append(opts, mail.WithSSL())
	}

	if m.User != nil {
		password, _ := m.User.Password()
		opts = append(opts, mail.WithUsername(m.User.Username()), mail.WithPassword(password), mail.WithOpportunisticSMTPAuth(mail.SMTPAuthPlain, mail.SMTPAuthLogin))
	}

	return mail.NewClient(m.Host, opts...)
}

// helo returns the name by which alsbot greets the server. Some servers want a full one, and a
// container's has no dot.
func (m mailer) helo() string {
	if m.Helo != "" {
		return m.Helo
	}
	if host, err := os.Hostname(); err == nil && strings.Contains(host, ".") {
		return host
	}
	return m.domain()
}

func (m mailer) domain() string { return m.From[strings.LastIndex(m.From, "@")+1:] }

// message renders a notification as a mail. Its ID is the same each time, so a
// mail that is sent twice is seen once.
func (m mailer) message(n runs.Notification) *mail.Msg {
	msg := mail.NewMsg(mail.WithNoDefaultUserAgent())
	msg.FromMailAddress(&netmail.Address{Address: m.From})
	for _, to := range m.To {
		msg.AddToMailAddress(&netmail.Address{Address: to})
	}

	subject, _, _ := strings.Cut(n.Text, ". ")
	body := n.Text + "\r\n"
	if n.Detail != "" {
		body += "\r\n" + n.Detail + "\r\n"
	}

	if n.Report != "" {
		subject = n.Text
		body = n.Report
	}

	msg.Subject("[alsbot] " + subject)
	msg.SetDateWithValue(n.At)
	target, _, _ := strings.Cut(n.To, ":")
	msg.SetMessageIDWithValue(fmt.Sprintf("%x.%s@%s", n.Seq, target, m.domain()))
	msg.SetGenHeader("Auto-Submitted", "auto-generated")
	msg.SetBodyString(mail.TypeTextPlain, body)
	return msg
}
