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

// Account is a user as an admin needs to see one.
type Account struct {
	access.Person
	// Label is safe for a terminal. It begins with the user name or the ID, because only those are unique.
	Label     string
	isUnknown bool
}

// labelMarks removes the signs with which a name could pass for a list of several people.
var labelMarks = strings.NewReplacer("(", "", ")", "", "@", "", ",", "")

// Account asks Slack about a user.
func (c *Client) Account(ctx context.Context, user string) (Account, error) {
	a := Account{Label: user}
	if c.self.Load() == nil {
		if err := c.AuthTest(ctx); err != nil {
			return a, err
		}
	}

	u, err := c.retrying.GetUserInfoContext(ctx, user)
	c.Outages.tried(botToken, err)
	switch code := Classify(err).Code; {
	case err == nil:
		a.Person = access.Person{Name: userHandle(u.Name), Standing: standing(*u, *c.self.Load())}
		a.Label = label(*u)
	case code == "missing_scope":
		a.Standing = access.NotLookedUp
	case code == "user_not_found", code == "user_not_visible":
		a.Standing, a.isUnknown = access.Stranger, true
	default:
		return a, fmt.Errorf("looking up user %s: %w", user, Explain(err))
	}

	return a, nil
}

func label(u slack.User) string {
	unique := u.ID
	if userHandle(u.Name) != "" {
		unique = "@" + u.Name
	}
	if full := labelMarks.Replace(printed.Printable(cmp.Or(u.RealName, u.Profile.RealName), 40)); full != "" && full != u.Name {
		return unique + " (" + full + ")"
	}
	return unique
}

// Describe says in a clause what kind of account this is.
func (a Account) Describe() string {
	if a.isUnknown {
		return a.Label + " is unknown in this workspace"
	}

	switch a.Standing {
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
	for _, g := range groups {
		if g.ID == id && userHandle(g.Handle) != "" {
			return "@" + g.Handle
		}
	}
	return id
}
