package firstrun

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/mail"
	"net/url"
	"os"
	"strings"

	"alsbot/app"
	"alsbot/config"
	"alsbot/internal/firstrun/dialog"
	"alsbot/internal/firstrun/pairing"
	"alsbot/internal/setup/firstconfig"
	"alsbot/internal/text/prose"
)

// This file asks how alsbot reaches people: in Slack, or by mail.

func (s *Setup) askSlack(ctx context.Context) error {
	q := dialog.Question{Prompt: "Connect Slack now?", Default: "yes",
		About: "In Slack, people request and approve changes. Without Slack, you use the command line and mail."}
	switch {
	case s.NoSlack:
		s.answers.Slack = nil
		return nil
	case s.Slack && s.answers.Slack == nil:
		return s.pair(ctx)
	case s.Slack:
		q = dialog.Question{Prompt: "Connect it anew?", Default: "no",
			About: "Slack is connected already. To change the tokens, the channel or the people, first run `sudo systemctl stop alsbot`."}
	case s.state.Answers != nil:
		return nil
	}
	if isYes, err := s.Confirm(ctx, q); !isYes {
		return err
	}
	return s.pair(ctx)
}

// pair learns the channel and the people from a code that somebody types in Slack.
func (s *Setup) pair(ctx context.Context) error {
	session, err := s.connect(ctx)
	if err != nil {
		return err
	}
	defer session.Close()
	s.Say("In the channel for alsbot, send these two lines. Mention each colleague who may request and approve changes, "+
		"or nobody if you work alone.", "  /invite @alsbot", "  "+session.Line()+" @colleague",
		"The code works once, for "+prose.Duration(pairing.Lifetime)+". Waiting for it.")
	team, err := session.Wait(ctx, s.Show)
	if err != nil {
		return err
	}
	s.answers.Slack = &firstconfig.Slack{APIURL: os.Getenv("ALSBOT_SLACK__API_URL"), Login: app.OwnAccount(),
		Channel: firstconfig.Named{ID: team.Channel, Name: "#" + strings.TrimPrefix(team.ChannelName, "#") + " of " + team.Workspace}}
	for _, p := range team.People {
		s.answers.Slack.People = append(s.answers.Slack.People, firstconfig.Named(p))
	}
	return nil
}

// connect takes the tokens from the environment, or asks until Slack accepts them.
func (s *Setup) connect(ctx context.Context) (*pairing.Session, error) {
	try := func(ofApp, ofBot string) (*pairing.Session, error) {
		s.secrets[firstconfig.OfApp], s.secrets[firstconfig.OfBot] = ofApp, ofBot
		return pairing.Connect(ctx, config.Slack{AppToken: config.Secret(ofApp), BotToken: config.Secret(ofBot),
			APIURL: os.Getenv("ALSBOT_SLACK__API_URL")})
	}
	if ofApp, ofBot := os.Getenv("ALSBOT_SLACK__APP_TOKEN"), os.Getenv("ALSBOT_SLACK__BOT_TOKEN"); ofApp != "" && ofBot != "" {
		return try(ofApp, ofBot)
	}
	link, err := pairing.Link()
	if err != nil {
		return nil, err
	}
	s.Say("1. Open this link, choose your workspace, and create the app:", "  "+link,
		"2. Under Basic Information, generate an App-Level Token with the scope connections:write.",
		"3. Under Install App, install the app, and copy the Bot User OAuth Token.")
	if !s.HasTerminal() {
		return nil, InputError{errors.New("there is no terminal to read the tokens from. " +
			"Set the variables ALSBOT_SLACK__APP_TOKEN and ALSBOT_SLACK__BOT_TOKEN, or add --no-slack")}
	}
	for {
		ofApp, err := s.Secret(ctx, "App-level token, xapp-...")
		if err != nil {
			return nil, err
		}
		ofBot, err := s.Secret(ctx, "Bot token, xoxb-...")
		if err != nil {
			return nil, err
		}
		session, err := try(ofApp, ofBot)
		if err == nil || ctx.Err() != nil {
			return session, err
		}
		s.Show(prose.Sentence(err.Error()))
	}
}

const localMail = "localhost:25"

func (s *Setup) askMail(ctx context.Context) error {
	if s.answers.Slack != nil && s.Mail+s.SMTP == "" {
		return nil
	}
	to := s.answers.Mail.To
	q := dialog.Question{About: "alsbot mails you failures and a daily report.", Prompt: "What is your mail address?", Default: none}
	err := s.answer(ctx, "mail", s.Mail, q, func(answer string) error {
		to = answer
		_, err := mailURL(to, localMail)
		return err
	})
	switch {
	case err != nil:
		return err
	case (to == "" || isNone(to)) && s.SMTP != "":
		return ofFlag("smtp", errors.New("there is no address to send to. Add --mail"))
	case to == "" || isNone(to):
		s.answers.Mail = firstconfig.Mail{}
		return nil
	case s.SMTP != "":
		return ofFlag("smtp", s.useMail(ctx, to, s.SMTP))
	case to == s.answers.Mail.To:
		return nil
	}
	q = dialog.Question{About: "For a server with a login, write one such as me@example.com@smtp.example.com:587.",
		Prompt: "Which server sends the mail?", Default: cmp.Or(s.answers.Mail.Server, localMail)}
	return ofFlag("smtp", s.Ask(ctx, q, func(server string) error { return s.useMail(ctx, to, server) }))
}

func (s *Setup) useMail(ctx context.Context, to, server string) error {
	u, err := mailURL(to, server)
	if err != nil {
		return err
	}
	s.answers.Mail = firstconfig.Mail{To: to, Server: server}
	if u.User == nil {
		s.answers.Mail.URL = u.String()
		return nil
	}
	password := os.Getenv("SMTP_PASSWORD")
	if password == "" && s.HasTerminal() {
		password, err = s.Secret(ctx, "Password for the mail server")
	}
	if password == "" {
		return cmp.Or(err, errors.New("the login needs a password. Type it on a terminal, or set the variable SMTP_PASSWORD"))
	}
	u.User = url.UserPassword(u.User.Username(), password)
	s.secrets[firstconfig.OfMail] = u.String()
	return nil
}

// mailURL returns the URL of a target in `notify`, without a password. A server is [LOGIN@]HOST[:PORT].
func mailURL(to, server string) (u url.URL, err error) {
	if isNone(to) {
		to = "nobody@example.com" // The server is checked all the same.
	}
	recipients, err := mail.ParseAddressList(to)
	if err != nil || len(recipients) == 0 {
		return u, fmt.Errorf("%q is no mail address. Write one such as me@example.com, or none", to)
	}
	from := recipients[0].Address
	u = url.URL{Scheme: "smtp", Host: server, Path: "/"}
	if at := strings.LastIndexByte(server, '@'); at >= 0 {
		u.User, u.Host = url.User(server[:at]), server[at+1:]
	}
	if _, err := mail.ParseAddress(u.User.Username()); err == nil { // Many servers send only for the address that has logged in.
		from = u.User.Username()
	}
	if u.Port() == "465" {
		u.Scheme = "smtps"
	}
	u.RawQuery = strings.ReplaceAll(url.Values{"from": {from}, "to": {to}}.Encode(), "%40", "@")
	if _, isMail, err := (config.Notify{URL: config.Secret(u.String())}).Mail(); !isMail || err != nil ||
		strings.Contains(u.User.Username(), ":") {
		return u, errors.New("the mail server has another form. Write HOST:PORT or LOGIN@HOST:PORT, without the password")
	}
	return u, nil
}
