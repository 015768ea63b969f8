package slackapi

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/slack-go/slack"

	"alsbot/jobs/access"
)

// Members returns the user IDs of a group.
func (c *Client) Members(ctx context.Context, group string, f access.Freshness) ([]string, error) {
	users, err := c.members.get(ctx, group, f)
	return slices.Clone(users), err
}

func (c *Client) fetchMembers(ctx context.Context, group string) ([]string, error) {
	users, err := c.retrying.GetUserGroupMembersContext(ctx, group)
	c.Outages.tried(botToken, err)
	if err != nil {
		return nil, fmt.Errorf("looking up the members of %s: %w", group, Explain(err))
	}
	return users, nil
}

// Person looks up a user by ID. If the app lacks the permission users:read, the person's standing is access.NotLookedUp.
func (c *Client) Person(ctx context.Context, user string, f access.Freshness) (access.Person, error) {
	return c.people.get(ctx, user, f)
}

func (c *Client) fetchPerson(ctx context.Context, user string) (access.Person, error) {
	a, err := c.Account(ctx, user)
	return a.Person, err
}

// standing says what a user is in the bot's own workspace, or in the
// organization that the workspace belongs to.
func standing(u slack.User, self slack.AuthTestResponse) access.Membership {
	own := u.TeamID != "" && u.TeamID == self.TeamID || self.EnterpriseID != "" && u.Enterprise.EnterpriseID == self.EnterpriseID
	switch {
	case u.Deleted:
		return access.Deactivated
	case u.IsBot || u.IsWorkflowBot || u.IsConnectorBot || u.ID == slackbotUser:
		return access.BotAccount
	case !own || u.IsStranger:
		return access.Stranger
	case u.IsRestricted || u.IsUltraRestricted:
		return access.Guest
	}

	return access.FullMember
}

// slackbotUser is Slack's own user, whom users.info does not call a bot.
const slackbotUser = "USLACKBOT"

// userHandle returns s if it looks like a Slack user name, and "" otherwise. alsbot puts the name into its own sentences, so it
// must not contain arbitrary text.
func userHandle(s string) string {
	if len(s) > 80 || strings.Trim(s, "abcdefghijklmnopqrstuvwxyz0123456789._-") != "" {
		return ""
	}
	return s
}

// UnknownTeam stands among a person's workspaces if a payload doesn't prove where the person belongs. users.info decides then.
const UnknownTeam = "?"

// IsStranger reports whether a user belongs to another organization. In a channel that is shared through Slack Connect, such
// people can mention the bot and press its buttons. teams has the workspaces that the payload names as the user's. If the bot's
// organization has several workspaces, users.info decides. Without that permission, only the bot's workspace counts.
func (c *Client) IsStranger(ctx context.Context, user string, teams []string) (bool, error) {
	elsewhere := c.namesOtherTeam(teams)
	if self := c.self.Load(); elsewhere && (self == nil || self.EnterpriseID == "") {
		return true, nil
	}
	if !elsewhere && !slices.Contains(teams, UnknownTeam) {
		return false, nil
	}
	p, err := c.Person(ctx, user, access.Cached)
	return p.Standing == access.Stranger || p.Standing == access.NotLookedUp, err
}
