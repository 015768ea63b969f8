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

// send delivers a notification as a mail to the single address m.to, over a new SMTP connection.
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

	_ = server.Quit() // The server has accepted the mail, so an error no longer matters.
	return nil
}

// explain turns the error of connecting to the server into an error that says why there is no connection, and what to do.
func (m mailer) explain(err error) error {
	lacksEncryption := strings.Contains(err.Error(), "does not support STARTTLS")
	certErr, isUnverified := errors.AsType[*tls.CertificateVerificationError](err)

	switch {
	case lacksEncryption && m.CAFile != "":
		return errors.New("the mail server offers no encryption, so alsbot can't verify it with the file that ca names")
	case lacksEncryption:
		return errors.New("the mail server offers no encryption, and alsbot sends no password without it")
	case isUnverified && m.CAFile != "":
		return fmt.Errorf("the mail server's certificate doesn't fit the file that ca names, or the URL's host (%w). Correct them, or "+
			"replace &ca=… by &verify=no to accept any certificate", certErr.Err)
	case isUnverified:
		return fmt.Errorf("alsbot can't verify the mail server's certificate (%w). If your own CA has signed it, add &ca=/path/to/ca.pem "+
			"to the URL. To accept any certificate, add &verify=no", certErr.Err)
	}

	return smtpAnswer(fmt.Errorf("connecting to the mail server: %w", err))
}

// smtpAnswer returns an error with the server's reply on one line, if err contains a reply. A 5xx reply is a final refusal, also for a
// login, because trying again could lock the account.
func smtpAnswer(err error) error {
	reply, ok := errors.AsType[*textproto.Error](err)
	if !ok {
		return err
	}

	err = fmt.Errorf("the mail server answered %d %s", reply.Code, strings.Join(strings.Fields(reply.Msg), " "))
	if reply.Code >= 500 {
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

	// Nobody can intercept the connection to a relay on this host, and its certificate is seldom for such a name.
	isOnThisHost := slices.Contains([]string{"localhost", "127.0.0.1", "::1"}, m.Host)
	isTrustedRelay := isOnThisHost && m.CAFile == ""
	anyCert := m.AnyCert || isTrustedRelay
	tlsConfig := &tls.Config{ServerName: m.Host, MinVersion: tls.VersionTLS12, InsecureSkipVerify: anyCert} //nolint:gosec // see above

	// The CA file is read for each mail, so that a renewed file needs no reload.
	if tlsConfig.RootCAs, err = m.CAs(); err != nil {
		return nil, err
	}

	dial := func(dialCtx context.Context, network, addr string) (conn net.Conn, err error) {
		if m.TLS {
			conn, err = (&tls.Dialer{Config: tlsConfig}).DialContext(dialCtx, network, addr)
		} else {
			conn, err = (&net.Dialer{}).DialContext(dialCtx, network, addr)
		}
		if err != nil {
			return nil, err
		}

		context.AfterFunc(ctx, func() { _ = conn.Close() })
		return conn, nil
	}

	policy := mail.TLSOpportunistic
	sendsPasswordOverNetwork := m.User != nil && !isOnThisHost
	if m.CAFile != "" || sendsPasswordOverNetwork {
		policy = mail.TLSMandatory
	}

	opts := []mail.Option{
		mail.WithPort(port),
		mail.WithHELO(m.helo()),
		mail.WithTLSConfig(tlsConfig),
		mail.WithTLSPolicy(policy),
		mail.WithDialContextFunc(dial),
		mail.WithTimeout(sendLimit),
	}
	if m.TLS {
		opts = append(opts, mail.WithSSL())
	}
	if m.User != nil {
		password, _ := m.User.Password()
		opts = append(opts, mail.WithUsername(m.User.Username()), mail.WithPassword(password),
			mail.WithOpportunisticSMTPAuth(mail.SMTPAuthPlain, mail.SMTPAuthLogin))
	}

	return mail.NewClient(m.Host, opts...)
}

// helo returns the name by which alsbot greets the server. Some servers demand a fully qualified name, and the host name of a container
// has no dot. The sender's domain is used then.
func (m mailer) helo() string {
	if m.Helo != "" {
		return m.Helo
	}
	if host, err := os.Hostname(); err == nil && strings.Contains(host, ".") {
		return host
	}
	return m.domain()
}

// domain returns the domain of the sender's address.
func (m mailer) domain() string { return m.From[strings.LastIndex(m.From, "@")+1:] }

// message renders a notification as a mail. Its ID is the same each time, so a mail that is sent twice is seen once.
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

	// The notification is a daily report, whose Text is its title.
	if n.Report != "" {
		subject = n.Text
		body = n.Report
	}

	msg.Subject("[alsbot] " + subject)
	msg.SetDateWithValue(n.At)
	// To is "target:address". Only the target goes into the ID.
	target, _, _ := strings.Cut(n.To, ":")
	msg.SetMessageIDWithValue(fmt.Sprintf("%x.%s@%s", n.Seq, target, m.domain()))
	msg.SetGenHeader("Auto-Submitted", "auto-generated")
	msg.SetBodyString(mail.TypeTextPlain, body)
	return msg
}
