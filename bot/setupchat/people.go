package setupchat

import (
	"context"
	"errors"
	"fmt"

	"alsbot/bot/slackapi"
	"alsbot/internal/text/prose"
	"alsbot/jobs/access"
)

// Typist returns the name of the person who typed a command. It fails unless that person is a full member of this workspace.
func (c *connection) Typist(ctx context.Context, command Command) (string, error) {
	if command.IsForeign {
		return "", errors.New("the line was typed in another workspace. Switch to " + c.Name())
	}
	return c.fullMemberName(ctx, command.User, "Let a full member take over")
}

// Colleague checks a user or a user group that a person mentioned during `alsbot setup`, to give them access, and returns its name. id is
// its Slack ID. It fails unless the user is a full member of the workspace, or the group contains a full member besides that person.
func (c *connection) Colleague(ctx context.Context, command Command, id string) (string, error) {
	const fix = "Leave that mention out"
	if !slackapi.IsGroup(id) {
		return c.fullMemberName(ctx, id, fix)
	}

	name := c.client.GroupLabel(ctx, id)
	users, err := c.client.Members(ctx, id, access.Fresh)
	if slackapi.IsPermanent(err) {
		return "", fmt.Errorf("alsbot can't read the user group %s: %w. %s", name, c.clean(err), fix)
	}
	if err != nil {
		return "", c.requestError(err)
	}

	for _, user := range users {
		account, err := c.client.Account(ctx, user)
		if err != nil {
			return "", c.requestError(err)
		}
		if account.Membership == access.FullMember && user != command.User {
			return fmt.Sprintf("%s (user group with %s)", name, prose.Count(len(users), "member")), nil
		}
	}

	return "", fmt.Errorf("the user group %s has no colleague who is a full member of the workspace. %s", name, fix)
}

// fullMemberName returns the name of a user who is a full member of the workspace. For anybody else, the error ends with the advice fix.
func (c *connection) fullMemberName(ctx context.Context, user, fix string) (string, error) {
	account, err := c.client.Account(ctx, user)
	if err != nil {
		return "", c.requestError(err)
	}
	if account.Membership != access.FullMember {
		return "", fmt.Errorf("%s, and only full members of the workspace can use alsbot. %s", account.Describe(), fix)
	}
	return account.Label, nil
}
