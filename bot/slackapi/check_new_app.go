package slackapi

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/slack-go/slack"

	"alsbot/bot/grace"
	"alsbot/internal/config"
	"alsbot/internal/text/printed"
)

// These texts say where a person gets each token.
const (
	adviceForBot = "Install the app under OAuth & Permissions at https://api.slack.com/apps, and copy the Bot User OAuth Token there"
	adviceForApp = "Under Basic Information at https://api.slack.com/apps, create an App-Level Token with the scope connections:write"
)

// NewApp is what CheckNewApp learned about a Slack app.
type NewApp struct {
	Workspace      string
	PostsUninvited bool // The bot may post in public channels of which it is no member.
}

// CheckNewApp is the check of `alsbot setup`, for the tokens with which the client was dialed. There is no config yet, so its errors
// name no keys. It is stricter than Check: the app must have all required scopes, and no other program may use it.
func (c *Client) CheckNewApp(ctx context.Context, cfg config.Slack) (NewApp, error) {
	if err := checkTokenKinds(cfg.BotToken.Reveal(), cfg.AppToken.Reveal()); err != nil {
		return NewApp{}, err
	}
	if err := c.AuthTest(ctx); err != nil {
		return NewApp{}, c.explainToken(err, "bot token", adviceForBot)
	}

	self := c.self.Load()
	if orgWide(self) {
		return NewApp{}, errors.New("the Slack app is installed for the whole organization. " +
			"Install it in one workspace, and use that installation's bot token")
	}

	scopes := self.Header.Get("X-OAuth-Scopes")
	scopeCheck := checkScopes(scopes)
	if scopeCheck.Err != nil {
		return NewApp{}, fmt.Errorf("scopes of the Slack app are %w", scopeCheck.Err)
	}
	if scopeCheck.Warn && scopes != "" { // A missing recommended scope is an error here, but a missing list of scopes isn't.
		return NewApp{}, fmt.Errorf("scopes of the Slack app are %s", scopeCheck.Text)
	}

	bot, err := c.retrying.GetBotInfoContext(ctx, slack.GetBotInfoParameters{Bot: self.BotID})
	if err != nil {
		return NewApp{}, c.explainToken(err, "bot token", adviceForBot)
	}

	app := NewApp{Workspace: printed.Printable(self.Team, 80), PostsUninvited: strings.Contains(scopes, "chat:write.public")}

	err = c.checkNewSocket(ctx, bot.AppID)
	if errors.Is(err, errAppInUse) && grace.Sleep(ctx, time.Second) { // Slack may still count a socket that was closed a moment ago.
		err = c.checkNewSocket(ctx, bot.AppID)
	}

	return app, err
}

// checkTokenKinds returns an error unless the two texts look like a bot token and an app token. It runs before anything is sent,
// because a person may have pasted some other secret.
func checkTokenKinds(bot, app string) error {
	isNotInToken := func(r rune) bool { return r <= ' ' || r > '~' }
	switch {
	case strings.HasPrefix(bot, "xapp-") && strings.HasPrefix(app, "xoxb-"):
		return errors.New("the two tokens are swapped. The bot token begins with xoxb-, and the app token with xapp-")
	case strings.HasPrefix(bot, "xoxp-"):
		return errors.New("alsbot got a user token in the place of the bot token, which begins with xoxb-. " + adviceForBot)
	case !strings.HasPrefix(bot, "xoxb-") || strings.ContainsFunc(bot, isNotInToken):
		return errors.New("the bot token must be one word that begins with xoxb-. " + adviceForBot)
	case !strings.HasPrefix(app, "xapp-") || strings.ContainsFunc(app, isNotInToken):
		return errors.New("the app token must be one word that begins with xapp-. " + adviceForApp)
	}

	return nil
}

var errAppInUse = errors.New("another program, such as a running alsbot, is connected with this Slack app, and would take the code. " +
	"Stop that program, or create another app. If a program was killed a moment ago, try again in 2 minutes")

// checkNewSocket checks that the app token belongs to the app with the ID appID, and that no other program has a socket of that app.
func (c *Client) checkNewSocket(ctx context.Context, appID string) error {
	address, err := c.requestSocket(ctx)
	if err != nil {
		return c.explainToken(err, "app token", adviceForApp)
	}

	hello, err := c.readGreeting(ctx, address)
	appsAreKnown := appID != "" && hello.Connection.App != ""

	switch {
	case hello.Reason == "too_many_websockets":
		return errAppInUse
	case err != nil:
		return fmt.Errorf("alsbot can't open a socket to Slack: %s. Check that this host reaches wss-primary.slack.com",
			c.Cleaner.Line(err.Error()))
	case appsAreKnown && appID != hello.Connection.App:
		return fmt.Errorf("the tokens belong to two Slack apps: the bot token to %s, and the app token to %s. Copy both from the same app",
			printed.Printable(appID, 20), printed.Printable(hello.Connection.App, 20))
	case hello.Sockets > 1:
		return errAppInUse
	}

	return nil
}

// explainToken explains the failure of a call with one of the tokens. token names it, and howToGet says where to get a new token.
func (c *Client) explainToken(err error, token, howToGet string) error {
	failure := Classify(err)
	switch {
	case errors.Is(err, errSocketModeOff):
		return errors.New("the Slack app has Socket Mode off. Turn it on under Socket Mode at https://api.slack.com/apps")
	case failure.Code == "missing_scope":
		return fmt.Errorf("the %s lacks a scope. %s", token, howToGet)
	case failure.Code == "accesslimited":
		return errors.New(Advice(failure.Code))
	// Slack refuses the token itself.
	case failure.Scope() == ScopeApp:
		return fmt.Errorf("the %s is incomplete or was revoked: Slack says %s. %s", token, failure.Code, howToGet)
	case IsPermanent(err):
		return fmt.Errorf("the %s doesn't work: %s", token, c.Cleaner.Line(Explain(err).Error()))
	case IsUnreachable(err):
		return fmt.Errorf("alsbot can't reach Slack: %s. Check that this host reaches %s, or set HTTPS_PROXY",
			c.Cleaner.Line(err.Error()), c.base.Host)
	}

	return fmt.Errorf("alsbot can't check the %s: %s. Try again in a minute", token, c.Cleaner.Line(err.Error()))
}
