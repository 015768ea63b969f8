package setup

import (
	"context"
	"errors"
	"os"
	"strings"

	"alsbot/app"
	"alsbot/app/setup/change"
	"alsbot/app/setup/dialog"
	"alsbot/app/setup/pairing"
	"alsbot/internal/config"
	"alsbot/internal/text/prose"
)

// This file connects Slack.

// askSlack decides whether to connect Slack, and then pairs with it. The first call asks, unless a flag decides. A later call only acts on
// --slack, and asks before it replaces a connection.
func (s *Setup) askSlack(ctx context.Context) error {
	q := dialog.Question{Prompt: "Connect Slack now?", Default: "yes",
		About: "In Slack, people request and approve changes. Without Slack, you use the command line and mail."}
	switch {
	case s.NoSlack:
		return nil
	case s.Slack && !s.present().HasSlack:
		return s.pair(ctx)
	case s.Slack:
		q = dialog.Question{Prompt: "Connect it anew?", Default: "no",
			About: "Slack is connected already. To change the tokens, the channel or the people, first run `sudo systemctl stop alsbot`."}
	case !s.isFirst():
		return nil
	}

	if isYes, err := s.Confirm(ctx, q); err != nil || !isYes {
		return err
	}
	return s.pair(ctx)
}

// pair connects to Slack, and learns the channel and the people from a code that somebody types there. It puts them into the options.
func (s *Setup) pair(ctx context.Context) error {
	slack := &change.Slack{APIURL: os.Getenv("ALSBOT_SLACK__API_URL")}
	session, err := s.connect(ctx, slack)
	if err != nil {
		return err
	}
	defer session.Close()

	s.Say("In the channel for alsbot, send these two lines. In place of @colleague, mention each person who may request and approve changes, "+
		"or nobody if you work alone.", "  /invite @alsbot", "  "+session.Line()+" @colleague",
		"The code works once, for "+prose.Duration(pairing.Lifetime)+". Waiting for it.")
	team, err := session.Wait(ctx, s.Show)
	if err != nil {
		return err
	}

	slack.Login = app.OwnAccount()
	slack.Channel = change.Named{ID: team.Channel, Name: "#" + strings.TrimPrefix(team.ChannelName, "#") + " of " + team.Workspace}
	for _, person := range team.People {
		slack.People = append(slack.People, change.Named(person))
	}

	return s.tryOptions(ctx, func(o *change.Options) { o.Slack = slack })
}

// connect opens a session with Slack, and notes its two tokens in slack. It takes the tokens from the environment, or else asks for them
// until Slack accepts them.
func (s *Setup) connect(ctx context.Context, slack *change.Slack) (*pairing.Session, error) {
	tryTokens := func(appToken, botToken string) (*pairing.Session, error) {
		slack.AppToken = appToken
		slack.BotToken = botToken
		return pairing.Connect(ctx, config.Slack{AppToken: config.Secret(appToken), BotToken: config.Secret(botToken),
			APIURL: slack.APIURL})
	}

	appToken, botToken := os.Getenv("ALSBOT_SLACK__APP_TOKEN"), os.Getenv("ALSBOT_SLACK__BOT_TOKEN")
	if appToken != "" && botToken != "" {
		return tryTokens(appToken, botToken)
	}

	link, err := pairing.Link()
	if err != nil {
		return nil, err
	}

	s.Say("1. Open this link, choose your workspace, and create the app:", "  "+link,
		"If Slack doesn't show alsbot's settings, choose \"From a manifest\", and paste what this command prints:", "  alsbot manifest",
		"2. Under Basic Information, generate an App-Level Token with the scope connections:write.",
		"3. Under Install App, install the app, and copy the Bot User OAuth Token.",
		"If Slack has made both tokens by itself, use those.")
	if !s.HasTerminal() {
		return nil, InputError{errors.New("there is no terminal to read the tokens from. " +
			"Set the variables ALSBOT_SLACK__APP_TOKEN and ALSBOT_SLACK__BOT_TOKEN, or add --no-slack")}
	}

	for {
		appToken, err := s.Secret(ctx, "App-level token, xapp-...")
		if err != nil {
			return nil, err
		}

		botToken, err := s.Secret(ctx, "Bot token, xoxb-...")
		if err != nil {
			return nil, err
		}

		session, err := tryTokens(appToken, botToken)
		if err == nil || ctx.Err() != nil {
			return session, err
		}

		s.Show(prose.Sentence(err.Error()))
	}
}
