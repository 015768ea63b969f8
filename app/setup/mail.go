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

// checkMail returns an error if one of the mail settings is malformed. Empty settings pass.
func checkMail(m change.Mail) error {
	if m.To == "" || isNone(m.To) {
		m.To = "nobody@example.com" // URL refuses settings without a recipient.
	}
	_, err := m.URL("")
	return err
}

// applyMailFlags puts --mail, --smtp and --mail-from into the options. The value "none" for the address or the server turns mail off.
// If setup is going to ask for a missing address or server, it leaves all three flags to that question, which is askMail.
func (s *Setup) applyMailFlags(ctx context.Context) (err error) {
	mail := change.Mail{To: s.Mail, Server: s.SMTP, From: s.MailFrom}
	configuresSending := (mail.Server != "" || mail.From != "") && !isNone(mail.Server)
	switch {
	case isNone(mail.To) && configuresSending:
		return flagError("smtp", errors.New("there is no address to send to. Add --mail"))
	case isNone(mail.To), isNone(mail.Server):
		s.options.Mail = &change.Mail{IsOff: true}
		return nil
	case mail == change.Mail{}, s.asksAboutMail():
		return nil
	}

	if mail.Password, err = s.passwordFor(ctx, mail); err != nil {
		return flagError("smtp", err)
	}
	s.options.Mail = &mail
	return nil
}

// asksAboutMail reports whether this is an interactive first call whose flags leave the mail address or the mail server open.
func (s *Setup) asksAboutMail() bool {
	isUndecided := s.options.Mail == nil && (s.Mail == "" || s.SMTP == "")
	return s.isFirst() && s.Asks() && isUndecided
}

// isTestMailPending reports whether the new mail settings still need a test mail. askMail tests the settings that it asks for.
func (s *Setup) isTestMailPending() bool {
	return s.options.Mail != nil && !s.options.Mail.IsOff && !s.hasTriedMail
}

// passwordFor returns the password for the mail server's login, from SMTP_PASSWORD or from the terminal. Without a login, it returns "".
func (s *Setup) passwordFor(ctx context.Context, mail change.Mail) (password string, err error) {
	if mail.Login() == "" {
		return "", nil
	}

	password = os.Getenv("SMTP_PASSWORD")
	if password == "" && s.HasTerminal() {
		if password, err = s.Secret(ctx, "Password for the mail server"); err != nil {
			return "", err
		}
	}

	if password == "" {
		return "", errors.New("the login needs a password. Type it on a terminal, or set the variable SMTP_PASSWORD")
	}
	return password, nil
}

// askMail asks for the mail address and the mail server. If this call connects Slack, it only asks to complete a flag about mail.
func (s *Setup) askMail(ctx context.Context) error {
	hasMailFlag := s.Mail != "" || s.SMTP != "" || s.MailFrom != ""
	usesOnlySlack := s.options.Slack != nil && !hasMailFlag
	if !s.asksAboutMail() || usesOnlySlack {
		return nil
	}

	mail := change.Mail{To: s.Mail, From: s.MailFrom}
	if mail.To == "" {
		q := dialog.Question{About: "alsbot mails you failures and a daily report.", Prompt: "What is your mail address?", Default: none}
		err := s.Ask(ctx, q, func(answer string) error {
			mail.To = answer
			return checkMail(mail)
		})
		if err != nil || isNone(mail.To) {
			return err
		}
	}

	return s.askMailServer(ctx, mail)
}

// askMailServer asks for a mail server until a test mail arrives, or the person answers "none". It puts the tested settings into the
// options.
func (s *Setup) askMailServer(ctx context.Context, mail change.Mail) error {
	q := dialog.Question{Prompt: "Which server sends the mail?", Default: cmp.Or(s.SMTP, change.LocalMail),
		About: "For a server with a login, write one such as me@example.com@smtp.example.com:587. For no mail, write none."}
	return s.Ask(ctx, q, func(answer string) (err error) {
		if isNone(answer) {
			return nil
		}

		mail.Server = answer
		if err := checkMail(mail); err != nil {
			return err
		}
		if mail.Password, err = s.passwordFor(ctx, mail); err != nil {
			return err
		}
		if err := s.tryMail(ctx, &mail); err != nil {
			return err
		}

		s.hasTriedMail = true
		return s.tryOptions(ctx, func(o *change.Options) { o.Mail = &mail })
	})
}

// tryMail sends test mails until one arrives. After each failure, it asks for another sender, and sets mail.From. It returns an error if
// the person names no other sender.
func (s *Setup) tryMail(ctx context.Context, mail *change.Mail) error {
	for {
		mailURL, err := mail.URL("")
		if err != nil {
			return err
		}

		from := mailURL.Query().Get("from")
		hasArrived, err := s.sendTestMail(ctx, config.Secret(mailURL.String()), from)
		if err != nil || hasArrived {
			return err
		}

		q := dialog.Question{About: "Many servers send only for their own domain. To try another server instead, press Enter.",
			Prompt: "Which sender should alsbot use in place of " + from + "?"}
		sender := ""
		err = s.Ask(ctx, q, func(answer string) error {
			sender = answer
			return checkMail(change.Mail{From: answer})
		})
		if err != nil {
			return err
		}
		if sender == "" {
			return errors.New("name another server, or none")
		}

		mail.From = sender
	}
}

// sendTestMail sends one test mail, and asks the person whether it arrived. A failure to send is shown, and isn't returned as an error.
func (s *Setup) sendTestMail(ctx context.Context, mailURL config.Secret, from string) (hasArrived bool, err error) {
	cfg := &config.Config{Notify: []config.Notify{{Name: change.MailTarget, URL: mailURL}}}
	var sendErr error
	notify.Try(ctx, cfg, "Test: `alsbot setup` was run on the alsbot host", func(_ string, err error) { sendErr = err })
	if sendErr != nil {
		s.Show(prose.Sentence("the test mail has failed: " + sendErr.Error()))
		return false, nil
	}

	return s.Confirm(ctx, dialog.Question{About: "A test mail from " + from + " is on its way.", Prompt: "Did it arrive?", Default: "yes"})
}
