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
	found := []CheckResult{{What: "slack", Text: fmt.Sprintf("%s in workspace %s, answered in %s", self.User, self.Team, took)}}
	found = append(found, checkScopes(self.Header.Get("X-OAuth-Scopes")))
	if cfg.Slack.Mode != "http" {
		found = append(found, c.checkAppToken(ctx, running))
	}

	groups, members := c.checkGroups(ctx, cfg)
	channels := c.checkChannels(ctx, cfg)
	people, refused := c.checkPeople(ctx, cfg, members) // These many calls come last, so that they can't make another check time out.
	return slices.Concat(found, groups, people, checkQuorums(cfg, members, refused), channels)
}

// checkScopes compares the scopes that Slack has granted with those that alsbot
// needs.
func checkScopes(header string) CheckResult {
	f := CheckResult{What: "slack permissions"}
	if header == "" {
		f.Warn = true
		f.Text = "Slack didn't list the app's permissions. Compare them with those in `alsbot manifest`"
		return f
	}

	var granted, missing, recommended, optional []string
	for s := range strings.SplitSeq(header, ",") {
		granted = append(granted, strings.TrimSpace(s))
	}

	for _, s := range requiredScopes {
		switch {
		case slices.Contains(granted, s.name):
		case s.without != "": // alsbot can run without this scope, though less well.
			recommended = append(recommended, fmt.Sprintf("%s (without it, %s)", s.name, s.without))
		default:
			missing = append(missing, fmt.Sprintf("%s (%s)", s.name, s.purpose))
		}
	}

	for _, s := range optionalScopes {
		if !slices.Contains(granted, s.name) {
			optional = append(optional, fmt.Sprintf("%s (for %s)", s.name, s.purpose))
		}
	}

	const add = "missing: %s. Add them under the app's OAuth & Permissions, then reinstall the app"
	if len(missing) > 0 {
		f.Err = fmt.Errorf(add, strings.Join(append(missing, recommended...), ", "))
		return f
	}

	if len(recommended) > 0 {
		f.Warn = true
		f.Text = fmt.Sprintf(add, strings.Join(recommended, ", "))
		return f
	}

	f.Text = "all required ones granted"
	if len(optional) > 0 {
		f.Text += "; optional ones not granted: " + strings.Join(optional, ", ")
	}
	return f
}

// checkGroups looks up every user group that the config gives rights to. members has those that Slack has answered for.
func (c *Client) checkGroups(ctx context.Context, cfg *config.Config) (found []CheckResult, members map[string][]string) {
	members = map[string][]string{}
	for _, id := range grantsOf(cfg).ids {
		if !IsGroup(id) {
			continue
		}

		f := CheckResult{What: "slack group " + id}
		users, err := c.fetchMembers(ctx, id)
		switch {
		case err != nil:
			f.Err = err
		case len(users) == 0:
			members[id] = nil
			f.Err = errors.New("has no members, so it gives no one access")
		default:
			f.Text = prose.Count(len(users), "member")
			members[id] = users
		}

		found = append(found, f)
	}

	return found, members
}

// checkChannels checks that the bot is a member of every configured channel.
func (c *Client) checkChannels(ctx context.Context, cfg *config.Config) []CheckResult {
	var found []CheckResult
	var seen []string
	check := func(id, of string) {
		if id != "" && !slices.Contains(seen, id) {
			seen = append(seen, id)
			found = append(found, c.checkChannel(ctx, of, id))
		}
	}

	for _, cl := range cfg.Clusters {
		check(cl.Channel, "@"+cl.Name)
		check(cl.Approvals, "@"+cl.Name)
	}

	for _, s := range cfg.Schedules {
		check(s.Channel, "schedule "+s.Name)
	}

	return found
}

func (c *Client) checkChannel(ctx context.Context, of, id string) CheckResult {
	f := CheckResult{What: fmt.Sprintf("slack channel %s of %s", id, of)}
	info, err := c.ChannelInfo(ctx, id)
	switch t := Classify(err); {
	case t.Code == "missing_scope":
		f.Warn = true
		f.Text = "not checked: without the scopes channels:read and groups:read, alsbot can't tell whether it is a member. " +
			"To make sure: /invite @alsbot"
	case t.Code == "channel_not_found":
		f.Err = errors.New("alsbot can't see it. Check the ID. If the channel is private, invite the bot: /invite @alsbot")
	case err != nil:
		f.Err = Explain(err)
	case info.IsArchived:
		f.Err = errors.New("is archived: name another one in the config")
	case !info.IsMember:
		f.Err = fmt.Errorf("alsbot isn't in #%s. Invite it there: /invite @alsbot", info.Name)
	case info.IsExtShared || info.IsPendingExtShared:
		f.Warn = true
		f.Text = "#" + info.Name + " is shared with another organization (Slack Connect): " +
			"its people read everything that alsbot posts there"
	default:
		f.Text = "#" + info.Name
	}

	return f
}

// checkAppToken requests a socket. If no bot with this config is running, it also opens the socket, because Slack's greeting
// shows whether another program uses the app.
func (c *Client) checkAppToken(ctx context.Context, running bool) CheckResult {
	f := CheckResult{What: "slack socket mode", Text: "Slack accepts the app token"}
	url, err := c.requestSocket(ctx)
	if errors.Is(err, errSocketModeOff) {
		f.Err = err
	} else if err != nil {
		f.Err = fmt.Errorf("slack.app_token: %w. It must begin with xapp- and have connections:write", Explain(err))
	}
	if err != nil || running {
		return f
	}

	hello, err := c.readGreeting(ctx, url)
	switch {
	case err != nil:
		f.Err = fmt.Errorf("opening a socket to Slack: %w. Check that this host reaches wss-primary.slack.com", err)
	case hello.Sockets > 1:
		f.Warn = true
		f.Text = sharedAppWarning
	default:
		f.Text += ", and no other program uses the app"
	}

	return f
}

// readGreeting opens a socket, returns Slack's greeting, and closes the socket.
func (c *Client) readGreeting(ctx context.Context, url string) (Envelope, error) {
	conn, err := c.route.dialSocket(ctx, url)
	if err != nil {
		return Envelope{}, err
	}
	defer conn.Close() //nolint:errcheck // the greeting is there
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	defer SendClose(conn)

	var hello Envelope
	if err = conn.ReadJSON(&hello); err == nil && hello.Type != "hello" {
		err = errors.New("Slack sent no greeting") //nolint:staticcheck // a name begins it
	}
	return hello, err
}
