package slackapi

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/text/prose"
)

// CheckResult is the result of one check.
type CheckResult struct {
	What string // what was checked
	Text string // the result
	Warn bool   // Something optional is missing, or the check wasn't possible. Text says what to do.
	Err  error  // what is wrong and how to fix it; nil if nothing is known to be wrong
}

// Check verifies that Slack accepts the tokens, grants the scopes that alsbot needs, and lets the bot into the channels that cfg
// names. It looks up the people in cfg, and posts nothing. running says that a bot with this config may be running now.
func (c *Client) Check(ctx context.Context, cfg *config.Config, running bool) []CheckResult {
	ctx, cancel := context.WithTimeout(ctx, 2*CallLimit)
	defer cancel()

	asked := time.Now()
	self, err := c.retrying.AuthTestContext(ctx)
	if err != nil {
		return []CheckResult{{What: "slack", Err: fmt.Errorf("asking Slack at %s who the bot is: %w", cfg.Slack.APIURL, Explain(err))}}
	}
	if orgWide(self) {
		return []CheckResult{{What: "slack", Err: ErrOrgWide}} // The other checks need a workspace.
	}

	took := time.Since(asked).Round(time.Millisecond)
	results := []CheckResult{{What: "slack", Text: fmt.Sprintf("%s in workspace %s, answered in %s", self.User, self.Team, took)}}
	results = append(results, checkScopes(self.Header.Get("X-OAuth-Scopes")))
	if cfg.Slack.Mode != "http" {
		results = append(results, c.checkAppToken(ctx, running))
	}

	groups, members := c.checkGroups(ctx, cfg)
	channels := c.checkChannels(ctx, cfg)
	// refused contains the listed users who get no access, such as guests. Too many of them can leave too few approvers.
	people, refused := c.checkPeople(ctx, cfg, members) // These many calls come last, so that they can't make another check time out.
	return slices.Concat(results, groups, people, checkQuorums(cfg, members, refused), channels)
}

// checkScopes compares the scopes that Slack granted with those that alsbot needs. header is the value of X-OAuth-Scopes.
func checkScopes(header string) CheckResult {
	result := CheckResult{What: "slack permissions"}
	if header == "" {
		result.Warn = true
		result.Text = "Slack didn't list the app's permissions. Compare them with those in `alsbot manifest`"
		return result
	}

	var granted, missing, recommended, optional []string
	for name := range strings.SplitSeq(header, ",") {
		granted = append(granted, strings.TrimSpace(name))
	}

	for _, scope := range requiredScopes {
		switch {
		case slices.Contains(granted, scope.name):
		case scope.without != "": // alsbot can run without this scope, though less well.
			recommended = append(recommended, fmt.Sprintf("%s (without it, %s)", scope.name, scope.without))
		default:
			missing = append(missing, fmt.Sprintf("%s (%s)", scope.name, scope.purpose))
		}
	}

	for _, scope := range optionalScopes {
		if !slices.Contains(granted, scope.name) {
			optional = append(optional, fmt.Sprintf("%s (for %s)", scope.name, scope.purpose))
		}
	}

	const missingFormat = "missing: %s. Add them under the app's OAuth & Permissions, then reinstall the app"
	if len(missing) > 0 {
		result.Err = fmt.Errorf(missingFormat, strings.Join(append(missing, recommended...), ", "))
		return result
	}

	if len(recommended) > 0 {
		result.Warn = true
		result.Text = fmt.Sprintf(missingFormat, strings.Join(recommended, ", "))
		return result
	}

	result.Text = "all required ones granted"
	if len(optional) > 0 {
		result.Text += "; optional ones not granted: " + strings.Join(optional, ", ")
	}
	return result
}

// checkGroups looks up every user group that the config gives rights to. members contains the users of each group that Slack
// answered for, by the group's ID.
func (c *Client) checkGroups(ctx context.Context, cfg *config.Config) (results []CheckResult, members map[string][]string) {
	members = map[string][]string{}
	for _, id := range grantsOf(cfg).ids {
		if !IsGroup(id) {
			continue
		}

		result := CheckResult{What: "slack group " + id}
		users, err := c.fetchMembers(ctx, id)
		switch {
		case err != nil:
			result.Err = err
		case len(users) == 0:
			members[id] = nil
			result.Err = errors.New("has no members, so it gives no one access")
		default:
			result.Text = prose.Count(len(users), "member")
			members[id] = users
		}

		results = append(results, result)
	}

	return results, members
}

// checkChannels checks that the bot is a member of every configured channel. Each channel is checked once, for its first use.
func (c *Client) checkChannels(ctx context.Context, cfg *config.Config) []CheckResult {
	var results []CheckResult
	var seen []string
	check := func(id, usedBy string) {
		if id != "" && !slices.Contains(seen, id) {
			seen = append(seen, id)
			results = append(results, c.checkChannel(ctx, usedBy, id))
		}
	}

	for _, cluster := range cfg.Clusters {
		check(cluster.Channel, "@"+cluster.Name)
		check(cluster.Approvals, "@"+cluster.Name)
	}

	for _, schedule := range cfg.Schedules {
		check(schedule.Channel, "schedule "+schedule.Name)
	}

	return results
}

// checkChannel checks that the bot can post in the channel id. usedBy names the cluster or schedule that uses the channel.
func (c *Client) checkChannel(ctx context.Context, usedBy, id string) CheckResult {
	result := CheckResult{What: fmt.Sprintf("slack channel %s of %s", id, usedBy)}
	info, err := c.ChannelInfo(ctx, id)

	code := Classify(err).Code
	switch {
	case code == "missing_scope":
		result.Warn = true
		result.Text = "not checked: without the scopes channels:read and groups:read, alsbot can't tell whether it is a member. " +
			"To make sure: /invite @alsbot"
	case code == "channel_not_found":
		result.Err = errors.New("alsbot can't see it. Check the ID. If the channel is private, invite the bot: /invite @alsbot")
	case err != nil:
		result.Err = Explain(err)
	case info.IsArchived:
		result.Err = errors.New("is archived: name another one in the config")
	case !info.IsMember:
		result.Err = fmt.Errorf("alsbot isn't in #%s. Invite it there: /invite @alsbot", info.Name)
	case info.IsExtShared || info.IsPendingExtShared:
		result.Warn = true
		result.Text = "#" + info.Name + " is shared with another organization (Slack Connect): " +
			"its people read everything that alsbot posts there"
	default:
		result.Text = "#" + info.Name
	}

	return result
}

// checkAppToken requests a socket. If no bot with this config is running, it also opens the socket, because Slack's greeting
// shows whether another program uses the app.
func (c *Client) checkAppToken(ctx context.Context, running bool) CheckResult {
	result := CheckResult{What: "slack socket mode", Text: "Slack accepts the app token"}
	address, err := c.requestSocket(ctx)
	switch {
	case errors.Is(err, errSocketModeOff):
		result.Err = err
		return result
	case err != nil:
		result.Err = fmt.Errorf("slack.app_token: %w. It must begin with xapp- and have connections:write", Explain(err))
		return result
	// A second socket would take some of the running bot's commands.
	case running:
		return result
	}

	hello, err := c.readGreeting(ctx, address)
	switch {
	case err != nil:
		result.Err = fmt.Errorf("opening a socket to Slack: %w. Check that this host reaches wss-primary.slack.com", err)
	case hello.Sockets > 1:
		result.Warn = true
		result.Text = sharedAppWarning
	default:
		result.Text += ", and no other program uses the app"
	}

	return result
}

// readGreeting opens a socket, returns Slack's greeting, and closes the socket. If Slack sends another message first, that message is
// returned with the error, because it may give the reason.
func (c *Client) readGreeting(ctx context.Context, address string) (Envelope, error) {
	conn, err := c.route.dialSocket(ctx, address)
	if err != nil {
		return Envelope{}, err
	}
	defer conn.Close() //nolint:errcheck // the greeting is there
	stopWatching := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stopWatching()
	defer SendClose(conn)

	var hello Envelope
	if err := conn.ReadJSON(&hello); err != nil {
		return hello, err
	}
	if hello.Type != "hello" {
		return hello, errors.New("Slack sent no greeting") //nolint:staticcheck // a name begins it
	}
	return hello, nil
}
