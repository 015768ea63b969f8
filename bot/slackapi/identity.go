package slackapi

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/cenkalti/backoff/v5"
	"github.com/slack-go/slack"
)

// identifyLimit is how long a delivery waits if it arrives before Slack said which workspace the bot belongs to.
const identifyLimit = time.Second

// identity knows the bot's user and workspace, once Slack has named them.
type identity struct {
	self           atomic.Pointer[slack.AuthTestResponse]
	identifiedOnce chan struct{} // is closed when self is set
}

// AwaitIdentity reports whether Slack has said who the bot is. Just after the start, it waits up to identifyLimit for that.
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

// orgWide reports whether a token belongs to a whole organization. Slack then gives the organization's ID, which begins with E,
// in place of a workspace's ID. No delivery ever comes from that ID.
func orgWide(self *slack.AuthTestResponse) bool {
	return self != nil && strings.HasPrefix(self.TeamID, "E")
}

// IsOwnWorkspace reports whether a command or event from Slack comes from the bot's own workspace. team and enterprise are the IDs of its
// workspace and its Enterprise Grid organization, and may be "". It reports false until Slack has said who the bot is.
func (id *identity) IsOwnWorkspace(team, enterprise string) bool {
	self := id.self.Load()
	switch {
	case self == nil:
		return false
	case self.TeamID != "" && team == self.TeamID:
		return true
	}

	// The organization counts only if the delivery or the bot has no workspace to compare.
	lacksWorkspace := team == "" || self.TeamID == ""
	return lacksWorkspace && id.IsOwnOrganization(enterprise)
}

// IsOwnOrganization reports whether an organization is the one that the bot's
// workspace belongs to.
func (id *identity) IsOwnOrganization(enterprise string) bool {
	self := id.self.Load()
	if self == nil || self.EnterpriseID == "" {
		return false
	}
	return enterprise == self.EnterpriseID
}

// BotUser returns the bot's user ID, or "" until Slack has said who the bot is.
func (id *identity) BotUser() string {
	if self := id.self.Load(); self != nil {
		return self.UserID
	}
	return ""
}

// isOwnTeam reports whether an ID is that of the bot's workspace or organization.
func (id *identity) isOwnTeam(team string) bool {
	self := id.self.Load()
	if self == nil || team == "" {
		return false
	}
	return team == self.TeamID || team == self.EnterpriseID
}

// namesOtherTeam reports whether any of the Slack team IDs is that of a foreign workspace. Empty IDs don't count, and neither does
// UnknownTeam, the placeholder for a workspace that a payload doesn't prove.
func (id *identity) namesOtherTeam(teams []string) bool {
	for _, team := range teams {
		isNamed := team != "" && team != UnknownTeam
		if isNamed && !id.isOwnTeam(team) {
			return true
		}
	}
	return false
}

// HasIdentity reports, without waiting, whether Slack has said who the bot is.
func (id *identity) HasIdentity() bool { return id.self.Load() != nil }

// IsOrgWide reports whether the app is installed for a whole organization, which alsbot doesn't support.
func (id *identity) IsOrgWide() bool { return orgWide(id.self.Load()) }

// Identify asks Slack who the bot is, until Slack answers or ctx ends. The pause between attempts starts at wait and doubles.
// report gets the result of each attempt.
func (c *Client) Identify(ctx context.Context, wait time.Duration, report func(error)) {
	attempt := func() (struct{}, error) {
		err := c.AuthTest(ctx)
		report(err)
		return struct{}{}, err
	}

	noteFailure := func(err error, _ time.Duration) { c.Outages.Failed(err) }
	pauses := &backoff.ExponentialBackOff{InitialInterval: wait, Multiplier: 2, MaxInterval: RetryMax}

	_, err := backoff.Retry(ctx, attempt, backoff.WithBackOff(pauses), backoff.WithMaxElapsedTime(0), backoff.WithNotify(noteFailure))
	if err == nil {
		c.Outages.Recovered()
	}
}

// AuthTest asks Slack once who the bot is, and remembers the answer. It also serves as a test of whether Slack answers.
func (c *Client) AuthTest(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, CallLimit)
	defer cancel()

	self, err := c.api.AuthTestContext(ctx)
	c.Outages.recordCall(botToken, err)
	if err != nil {
		return fmt.Errorf("asking Slack who the bot is: %w", Explain(err))
	}

	if c.self.Swap(self) == nil { // This is the first answer.
		close(c.identifiedOnce)
	}
	return nil
}

// Link returns the address of a message, which may be a reply in a thread. It returns "" if there is no such message, or until Slack has
// said who the bot is.
func (id *identity) Link(at MessageRef, thread string) string {
	self := id.self.Load()
	hasWorkspaceURL := self != nil && self.URL != ""
	if !hasWorkspaceURL || at.TS == "" {
		return ""
	}

	messageID := "p" + strings.Replace(at.TS, ".", "", 1)
	link := strings.TrimSuffix(self.URL, "/") + "/archives/" + at.Channel + "/" + messageID
	if thread != "" && thread != at.TS {
		link += "?thread_ts=" + thread + "&cid=" + at.Channel
	}
	return link
}
