package setupchat

import (
	"context"
	"errors"
	"fmt"

	"alsbot/bot/slackapi"
	"alsbot/internal/text/prose"
	"alsbot/jobs/access"
)

func (c *connection) Typist(ctx context.Context, command Command) (string, error) {
	if command.IsForeign {
		return "", errors.New("the line was typed in another workspace. Switch to " + c.Name())
	}
	return c.member(ctx, command.User, "Let a full member take over")
}

func (c *connection) Colleague(ctx context.Context, command Command, id string) (string, error) {
	const fix = "Leave that mention out"
	if !slackapi.IsGroup(id) {
		return c.member(ctx, id, fix)
	}

	name := c.client.GroupLabel(ctx, id)
	users, err := c.client.Members(ctx, id, access.Fresh)
	if slackapi.IsPermanent(err) {
		return "", fmt.Errorf("alsbot can't read the user group %s: %w. %s", name, c.clean(err), fix)
	} else if err != nil {
		return "", c.failed(err)
	}

	for _, user := range users {
		a, err := c.client.Account(ctx, user)
		if err != nil {
			return "", c.failed(err)
		}
		if a.Standing == access.FullMember && user != command.User {
			return fmt.Sprintf("%s (user group with %s)", name, prose.Count(len(users), "member")), nil
		}
	}

	return "", fmt.Errorf("the user group %s has no colleague who is a full member of the workspace. %s", name, fix)
}

// member returns the name of a full member. For anybody else, the error ends with fix.
func (c *connection) member(ctx context.Context, user, fix string) (string, error) {
	a, err := c.client.Account(ctx, user)
	if err != nil {
		return "", c.failed(err)
	}
	if a.Standing != access.FullMember {
		return "", fmt.Errorf("%s, and only full members of the workspace can use alsbot. %s", a.Describe(), fix)
	}
	return a.Label, nil
}
