package slackapi

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/slack-go/slack"

	"alsbot/bot/internal/grace"
)

// identifyLimit is how long a delivery waits if it arrives before Slack has said which workspace the bot belongs to.
const identifyLimit = time.Second

// identity is who the bot is, and in which workspace.
type identity struct {
	self           atomic.Pointer[slack.AuthTestResponse]
	identifiedOnce chan struct{} // closed when self is set
}

// AwaitIdentity reports whether Slack has said who the bot is. During a start it
// waits for that, for less time than Slack waits for an acknowledgement.
func (id *identity) AwaitIdentity(ctx context.Context) bool {
	select {
	case <-id.identifiedOnce:
	case <-time.After(identifyLimit):
	case <-ctx.Done():
	}
	return id.self.Load() != nil
}

// ErrOrgWide says why alsbot refuses everybody, and how to fix that.
var ErrOrgWide = errors.New("the Slack app is installed for the whole organization (Enterprise Grid), so alsbot refuses all commands. " +
	"A Slack admin has to install it in one workspace instead; that installation's token goes into slack.bot_token")

// orgWide reports whether a token is one of a whole organization. Slack then gives the organization's ID, E…,
// in place of a workspace's, and no delivery comes from that.
func orgWide(self *slack.AuthTestResponse) bool {
	return self != nil && strings.HasPrefix(self.TeamID, "E")
}

// IsOwnWorkspace reports whether a delivery comes from the bot's own workspace.
// Before Slack has said which one that is, it reports false.
func (id *identity) IsOwnWorkspace(team, enterprise string) bool {
	self := id.self.Load()
	switch {
	case self == nil:
		return false
	case self.TeamID != "" && team == self.TeamID:
		return true
	}
	return id.IsOwnOrganization(enterprise) && (team == "" || self.TeamID == "")
}

// IsOwnOrganization reports whether an organization is the one that the bot's
// workspace belongs to.
func (id *identity) IsOwnOrganization(enterprise string) bool {
	self := id.self.Load()
	return self != nil && self.EnterpriseID != "" && enterprise == self.EnterpriseID
}

// BotUser returns the bot's user ID, "" before Slack has said it.
func (id *identity) BotUser() string {
	if self := id.self.Load(); self != nil {
		return self.UserID
	}
	return ""
}

// isOwnTeam reports whether a workspace that a payload names as a person's is
// the bot's own, or its organization.
func (id *identity) isOwnTeam(team string) bool {
	self := id.self.Load()
	return self != nil && team != "" && (team == self.TeamID || team == self.EnterpriseID)
}

// namesOtherTeam reports whether a payload names another workspace as the person's.
func (id *identity) namesOtherTeam(home []string) bool {
	return slices.ContainsFunc(home, func(team string) bool { return team != "" && !id.isOwnTeam(team) })
}

// HasIdentity reports, without waiting, whether Slack has said who the bot is.
func (id *identity) HasIdentity() bool { return id.self.Load() != nil }

// IsOrgWide reports whether the app is installed for a whole organization, which alsbot doesn't support.
func (id *identity) IsOrgWide() bool { return orgWide(id.self.Load()) }

// Identify asks Slack who the bot is until Slack answers, waiting longer after
// each failure.
func (c *Client) Identify(ctx context.Context, wait time.Duration, report func(error)) {
	for {
		err := c.AuthTest(ctx)
		report(err)
		if err == nil {
			c.Outages.Recovered()
		}
		if err == nil || ctx.Err() != nil {
			return
		}
		c.Outages.Failed(err)
		if !grace.Sleep(ctx, wait) {
			return
		}
		wait = min(wait*2, RetryMax)
	}
}

func (c *Client) AuthTest(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, CallLimit)
	defer cancel()
	self, err := c.api.AuthTestContext(ctx)
	if err != nil {
		return fmt.Errorf("asking Slack who the bot is: %w", Explain(err))
	}
	if c.self.Swap(self) == nil {
		close(c.identifiedOnce)
	}
	return nil
}
