package slackapi

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/slack-go/slack"

	"alsbot/jobs/access"
)

// Members returns the user IDs of a user group. freshness says whether a cached answer is acceptable.
func (c *Client) Members(ctx context.Context, group string, freshness access.Freshness) ([]string, error) {
	users, err := c.members.get(ctx, group, freshness)
	if err != nil {
		return nil, err
	}
	return slices.Clone(users), nil // The cache keeps the original.
}

// fetchMembers asks Slack for the user IDs of a user group, without the cache.
func (c *Client) fetchMembers(ctx context.Context, group string) ([]string, error) {
	users, err := c.retrying.GetUserGroupMembersContext(ctx, group)
	c.Outages.recordCall(botToken, err)
	if err != nil {
		return nil, fmt.Errorf("looking up the members of %s: %w", group, Explain(err))
	}
	return users, nil
}

// Person looks up a user by ID. If the app lacks the permission users:read, the person's standing is access.NotLookedUp.
func (c *Client) Person(ctx context.Context, user string, freshness access.Freshness) (access.Person, error) {
	return c.people.get(ctx, user, freshness)
}

// fetchPerson asks Slack about a user, without the cache.
func (c *Client) fetchPerson(ctx context.Context, user string) (access.Person, error) {
	account, err := c.Account(ctx, user)
	return account.Person, err
}

// membershipOf says whether the user u is a full member, a guest, a bot, deactivated, or a stranger from another organization. It judges
// by the bot's own workspace, or the organization that the workspace belongs to. self is Slack's answer about the bot.
func membershipOf(u slack.User, self slack.AuthTestResponse) access.Membership {
	inOwnWorkspace := u.TeamID != "" && u.TeamID == self.TeamID
	inOwnOrganization := self.EnterpriseID != "" && u.Enterprise.EnterpriseID == self.EnterpriseID
	belongsHere := inOwnWorkspace || inOwnOrganization
	isBot := u.IsBot || u.IsWorkflowBot || u.IsConnectorBot || u.ID == slackbotUser

	switch {
	case u.Deleted:
		return access.Deactivated
	case isBot:
		return access.BotAccount
	case !belongsHere || u.IsStranger:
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

// UnknownTeam is added to a person's workspaces if a payload doesn't prove where the person belongs. Slack's users.info then decides.
const UnknownTeam = "?"

// IsStranger reports whether a user belongs to another organization. In a channel that is shared through Slack Connect, such
// people can mention the bot and press its buttons. teams are the workspaces that the payload names as the user's. If the bot's
// organization has several workspaces, users.info decides. Without that permission, only the bot's workspace counts.
func (c *Client) IsStranger(ctx context.Context, user string, teams []string) (bool, error) {
	namesOtherTeam := c.namesOtherTeam(teams)
	self := c.self.Load()
	inOrganization := self != nil && self.EnterpriseID != ""
	if namesOtherTeam && !inOrganization {
		return true, nil
	}
	// UnknownTeam marks a payload that doesn't prove where the user belongs.
	if !namesOtherTeam && !slices.Contains(teams, UnknownTeam) {
		return false, nil
	}

	person, err := c.Person(ctx, user, access.Cached)
	if err != nil {
		return false, err
	}
	return person.Membership == access.Stranger || person.Membership == access.NotLookedUp, nil
}
