package change

import (
	"cmp"
	"errors"
	"fmt"
	"net/mail"
	"net/url"
	"slices"
	"strings"

	"alsbot/app/setup/firstconfig"
	"alsbot/app/setup/yamledit"
	"alsbot/internal/config"
)

// This file says where failures and the daily report go by mail.

// LocalMail is the default mail server.
const LocalMail = "localhost:25"

// MailTarget is the name of the target in `notify` that setup adds.
const MailTarget = "mail"

// Mail changes the config's first mail target. An empty field keeps what that target has.
type Mail struct {
	IsOff    bool
	To, From string
	// Server is [LOGIN@]HOST[:PORT]. Password belongs to its login.
	Server, Password string
}

// Login returns the login that Server names, or "".
func (m Mail) Login() string {
	i := strings.LastIndexByte(m.Server, '@')
	if i < 0 {
		return ""
	}
	return m.Server[:i]
}

// URL returns the URL of the mail target after the change. former is the target's URL so far, or "". What m leaves empty comes from former.
// No error contains the password.
func (m Mail) URL(former string) (*url.URL, error) {
	u, err := url.Parse(cmp.Or(former, "smtp://"+LocalMail+"/"))
	if err != nil {
		return nil, errors.New("the URL of the mail target can't be read")
	}

	query := u.Query()
	from := query.Get("from")
	if from == defaultSender(u, query.Get("to")) { // Nobody chose this sender, so it follows the new settings.
		from = ""
	}

	to := cmp.Or(m.To, strings.Join(query["to"], ","))
	if to == "" {
		return nil, errors.New("there is no address to send to. Add --mail")
	}
	if recipients, err := mail.ParseAddressList(to); err != nil || len(recipients) == 0 {
		return nil, fmt.Errorf("%q is no mail address. Write one such as me@example.com, or none", to)
	}

	if m.From != "" {
		sender, err := mail.ParseAddress(m.From)
		if err != nil {
			return nil, fmt.Errorf("%q is no sender. Write an address such as alsbot@example.com", m.From)
		}
		from = sender.Address
	}

	if m.Server != "" {
		u = m.serverURL()
	}

	query.Set("to", to)
	query.Set("from", cmp.Or(from, defaultSender(u, to)))
	u.RawQuery = strings.ReplaceAll(query.Encode(), "%40", "@")

	_, isMail, err := config.Notify{URL: config.Secret(u.String())}.Mail()
	loginHasPassword := strings.Contains(m.Login(), ":")
	if err != nil || !isMail || loginHasPassword {
		return nil, errors.New("the mail server has another form. Write HOST:PORT or LOGIN@HOST:PORT, without the password")
	}
	return u, nil
}

// serverURL returns the URL of Server with its login, and without a query. Port 465 gets the scheme smtps.
func (m Mail) serverURL() *url.URL {
	u := &url.URL{Scheme: "smtp", Host: strings.TrimPrefix(m.Server, m.Login()+"@"), Path: "/"}
	if m.Login() != "" {
		u.User = url.UserPassword(m.Login(), m.Password)
	}
	if u.Port() == "465" {
		u.Scheme = "smtps"
	}
	return u
}

// defaultSender returns the URL's login if that is a mail address, because many servers send only for that address.
// Otherwise it returns the first recipient in to, or "".
func defaultSender(u *url.URL, to string) string {
	if _, err := mail.ParseAddress(u.User.Username()); err == nil {
		return u.User.Username()
	}
	if recipients, err := mail.ParseAddressList(to); err == nil && len(recipients) > 0 {
		return recipients[0].Address
	}
	return ""
}

// mailTarget returns the target in `notify` that setup added, or else the first target that sends mail. If there is none, path is nil.
func (e *editor) mailTarget() (target config.Notify, path yamledit.Path) {
	for _, candidate := range e.Config.Notify {
		_, isMail, _ := candidate.Mail()
		isFromSetup := candidate.Name == MailTarget
		lacksItsSecret := isFromSetup && candidate.URL == "" // The file with the URL may be missing.
		if !isMail && !lacksItsSecret {
			continue
		}

		if path == nil || isFromSetup {
			target = candidate
			path = e.pathByName("notify", candidate.Name)
		}
	}
	return target, path
}

// setMail changes, adds or removes the mail target. A new target also gets a daily report, if the config has none.
func (e *editor) setMail() error {
	if e.Mail == nil {
		return nil
	}

	target, path := e.mailTarget()
	if e.Mail.IsOff {
		if path != nil {
			e.doc.Delete(path)
			e.deleteIfEmpty(at("notify"))
		}
		return nil
	}

	u, err := e.Mail.URL(target.URL.Reveal())
	if err != nil {
		return err
	}
	if u.String() == target.URL.Reveal() {
		return nil
	}

	value := yamledit.Scalar(u.String())
	if u.User != nil { // A URL with a password goes into a file of its own.
		value = "file:" + firstconfig.OfMail
		e.Secrets[firstconfig.OfMail] = u.String() + "\n"
	}

	if path != nil {
		e.doc.Set(path.To("url"), value)
		return nil
	}

	events := "daily, failed, lost, unconfirmed, missed, overdue, unreachable, roles_down"
	if e.Config.HasSlack() {
		events += ", " + config.OnSlackAway
	}

	e.doc.Append(at("notify"), fmt.Sprintf("name: %s\nurl: %s\non: [%s]", e.freeName("notify", MailTarget), value, events))
	if !slices.ContainsFunc(e.Config.Schedules, config.Schedule.Daily) {
		e.addReport()
	}
	return nil
}
