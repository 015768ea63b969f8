package setup

import (
	"cmp"
	"context"
	"errors"
	"os"

	"alsbot/app/setup/change"
	"alsbot/app/setup/dialog"
	"alsbot/internal/config"
	"alsbot/internal/notify"
	"alsbot/internal/text/prose"
)

// This file asks where mail goes.

// checkMail finds the mistakes in the fields that are set.
func checkMail(m change.Mail) error {
	if m.To == "" || isNone(m.To) {
		m.To = "nobody@example.com"
	}
	_, err := m.URL("")
	return err
}

// takeMail takes the flags. If the first call has no address yet, its question completes them.
func (s *Setup) takeMail(ctx context.Context) (err error) {
	m := change.Mail{To: s.Mail, Server: s.SMTP, From: s.MailFrom}
	switch {
	case isNone(m.To) && m.Server+m.From != "" && !isNone(m.Server):
		return ofFlag("smtp", errors.New("there is no address to send to. Add --mail"))
	case isNone(m.To), isNone(m.Server):
		s.options.Mail = &change.Mail{IsOff: true}
	case m != change.Mail{} && !s.asksAboutMail():
		m.Password, err = s.passwordFor(ctx, m)
		s.options.Mail = &m
	}

	return ofFlag("smtp", err)
}

func (s *Setup) asksAboutMail() bool {
	return s.isFirst() && s.Asks() && (s.Mail == "" || s.SMTP == "") && s.options.Mail == nil
}

// isTestMailPending reports whether a flag has changed the mail. A question sends its own test.
func (s *Setup) isTestMailPending() bool {
	return s.options.Mail != nil && !s.options.Mail.IsOff && !s.hasTriedMail
}

func (s *Setup) passwordFor(ctx context.Context, m change.Mail) (password string, err error) {
	if m.Login() == "" {
		return "", nil
	}
	if password = os.Getenv("SMTP_PASSWORD"); password == "" && s.HasTerminal() {
		password, err = s.Secret(ctx, "Password for the mail server")
	}
	if password == "" {
		return "", cmp.Or(err, errors.New("the login needs a password. Type it on a terminal, or set the variable SMTP_PASSWORD"))
	}
	return password, nil
}

func (s *Setup) askMail(ctx context.Context) error {
	m := change.Mail{To: s.Mail, From: s.MailFrom}
	if !s.asksAboutMail() || s.options.Slack != nil && s.Mail+s.SMTP+s.MailFrom == "" {
		return nil
	}

	if m.To == "" {
		q := dialog.Question{About: "alsbot mails you failures and a daily report.", Prompt: "What is your mail address?", Default: none}
		err := s.Ask(ctx, q, func(answer string) error {
			m.To = answer
			return checkMail(m)
		})
		if err != nil || isNone(m.To) {
			return err
		}
	}

	q := dialog.Question{Prompt: "Which server sends the mail?", Default: cmp.Or(s.SMTP, change.LocalMail),
		About: "For a server with a login, write one such as me@example.com@smtp.example.com:587. For no mail, write none."}
	return s.Ask(ctx, q, func(answer string) (err error) {
		if isNone(answer) {
			return nil
		}

		m.Server = answer
		if err := checkMail(m); err != nil {
			return err
		}
		if m.Password, err = s.passwordFor(ctx, m); err != nil {
			return err
		}
		if err := s.tryMail(ctx, &m); err != nil {
			return err
		}

		s.hasTriedMail = true
		return s.try(ctx, func(w *change.Options) { w.Mail = &m })
	})
}

// tryMail sends test mails until one has arrived. Between them, it asks for another sender.
func (s *Setup) tryMail(ctx context.Context, m *change.Mail) error {
	for {
		u, err := m.URL("")
		if err != nil {
			return err
		}

		from := u.Query().Get("from")
		target := config.Notify{Name: change.MailTarget, URL: config.Secret(u.String())}
		notify.Try(ctx, &config.Config{Notify: []config.Notify{target}}, "Test: `alsbot setup` was run on the alsbot host",
			func(_ string, failure error) { err = failure })
		if err != nil {
			s.Show(prose.Sentence("the test mail has failed: " + err.Error()))
		} else if hasArrived, err := s.Confirm(ctx, dialog.Question{About: "A test mail from " + from + " is on its way.",
			Prompt: "Did it arrive?", Default: "yes"}); hasArrived || err != nil {
			return err
		}

		q := dialog.Question{About: "Many servers send only for their own domain. To try another server instead, press Enter.",
			Prompt: "Which sender should alsbot use in place of " + from + "?"}
		sender := ""
		err = s.Ask(ctx, q, func(answer string) error {
			sender = answer
			return checkMail(change.Mail{From: answer})
		})
		if err != nil || sender == "" {
			return cmp.Or(err, errors.New("name another server, or none"))
		}

		m.From = sender
	}
}
