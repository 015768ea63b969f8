package slackapi

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/slack-go/slack"

	"alsbot/internal/text/printed"
	"alsbot/jobs/access"
)

// Account describes a Slack user for an admin.
type Account struct {
	access.Person
	// Label is safe for a terminal. It begins with the user name or the ID, because only those are unique.
	Label     string
	isUnknown bool
}

// labelMarks removes the signs with which a name could pass for a list of several people.
var labelMarks = strings.NewReplacer("(", "", ")", "", "@", "", ",", "")

// Account asks Slack, without the cache, for a user's name and whether they are a full member, a guest, a bot or an outsider. A user
// whom Slack doesn't know counts as an outsider (access.Stranger), and a missing scope gives access.NotLookedUp. Neither is an error.
func (c *Client) Account(ctx context.Context, user string) (Account, error) {
	account := Account{Label: user}
	// The bot's own workspace must be known first, to compare it with the user's.
	if c.self.Load() == nil {
		if err := c.AuthTest(ctx); err != nil {
			return account, err
		}
	}

	info, err := c.retrying.GetUserInfoContext(ctx, user)
	c.Outages.recordCall(botToken, err)

	code := Classify(err).Code
	switch {
	case err == nil:
		account.Person = access.Person{Name: userHandle(info.Name), Membership: membershipOf(*info, *c.self.Load())}
		account.Label = label(*info)
	case code == "missing_scope":
		account.Membership = access.NotLookedUp
	case code == "user_not_found", code == "user_not_visible":
		account.Membership = access.Stranger
		account.isUnknown = true
	default:
		return account, fmt.Errorf("looking up user %s: %w", user, Explain(err))
	}

	return account, nil
}

// label returns a text such as "@ann (Ann Lee)" that is safe to print. It begins with the ID if the user name isn't a valid handle.
func label(u slack.User) string {
	unique := u.ID
	if userHandle(u.Name) != "" {
		unique = "@" + u.Name
	}

	const maxNameLength = 40
	realName := cmp.Or(u.RealName, u.Profile.RealName)
	realName = labelMarks.Replace(printed.Printable(realName, maxNameLength))
	if realName != "" && realName != u.Name {
		return unique + " (" + realName + ")"
	}
	return unique
}

// Describe says in a clause what kind of account this is.
func (a Account) Describe() string {
	if a.isUnknown {
		return a.Label + " is unknown in this workspace"
	}

	switch a.Membership {
	case access.FullMember:
		return a.Label + " is a full member"
	case access.Guest:
		return a.Label + " is a guest"
	case access.Stranger:
		return a.Label + " belongs to another organization"
	case access.BotAccount:
		return a.Label + " is a bot"
	case access.Deactivated:
		return a.Label + " is deactivated"
	default:
		return a.Label + " can't be looked up without the scope users:read"
	}
}

// IsGroup reports whether an ID is that of a user group.
func IsGroup(id string) bool { return strings.HasPrefix(id, "S") }

// GroupLabel returns the handle of a user group with its @, or the ID if Slack doesn't list the group.
func (c *Client) GroupLabel(ctx context.Context, id string) string {
	groups, _ := c.retrying.GetUserGroupsContext(ctx) // The ID identifies the group too.
	for _, group := range groups {
		if group.ID == id && userHandle(group.Handle) != "" {
			return "@" + group.Handle
		}
	}
	return id
}
