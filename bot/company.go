package bot

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"
)

// countEvery is how often alsbot renews a socket to learn whether other programs have connected or left. Slack itself renews
// a socket only every five hours.
const countEvery = time.Hour

// company knows whether other programs have sockets of the same Slack app.
// Slack hands each delivery to only one socket, so each program answers a part
// of what people type.
type company struct {
	mu     sync.Mutex
	begun  int       // our sockets that are open or being opened
	open   int       // those that Slack has greeted
	since  time.Time // when Slack first counted more than ours; zero: it doesn't
	others bool      // it has done so for longer than ghostsGone
}

func (c *company) begin(n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.begun += n
}

func (c *company) greeted(n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.open += n
}

// counted takes how many sockets Slack counts, and returns when to have them counted
// again. A socket that is being opened may be among them.
func (c *company) counted(all int, ghosts time.Duration, log *slog.Logger) time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	was := c.others
	switch {
	case all <= c.open:
		c.since, c.others = time.Time{}, false
	case all > c.begun && c.since.IsZero():
		c.since = time.Now()
	case all > c.begun && time.Since(c.since) >= ghosts:
		c.others = true
	}
	switch {
	case c.others && !was:
		log.Warn(inCompany, "sockets", all, "own", c.begun)
	case was && !c.others:
		log.Info("no other program uses the Slack app any more")
	}
	if c.since.IsZero() || c.others {
		return countEvery
	}
	return ghosts
}

// Company implements jobs.Directory.
func (c *Client) Company() string {
	c.company.mu.Lock()
	defer c.company.mu.Unlock()
	if c.company.others {
		return inCompany
	}
	return ""
}

// checkAppToken requests a socket. If no bot with this config runs, it also opens it,
// as Slack then says how many others there are.
func (c *Client) checkAppToken(ctx context.Context, running bool) Finding {
	f := Finding{What: "slack socket mode", Text: "Slack accepts the app token"}
	url, err := c.requestSocket(ctx)
	if errors.Is(err, errSocketModeOff) {
		f.Err = err
	} else if err != nil {
		f.Err = fmt.Errorf("slack.app_token: %w. It must begin with xapp- and have connections:write", explain(err))
	}
	if err != nil || running {
		return f
	}
	switch all, err := c.countSockets(ctx, url); {
	case err != nil:
		f.Err = fmt.Errorf("opening a socket to Slack: %w. Check that this host reaches wss-primary.slack.com", err)
	case all > 1:
		f.Warn, f.Text = true, inCompany
	default:
		f.Text += ", and no other program uses the app"
	}
	return f
}

// countSockets opens a socket and closes it after Slack's greeting.
func (c *Client) countSockets(ctx context.Context, url string) (int, error) {
	conn, err := c.route.dialSocket(ctx, url)
	if err != nil {
		return 0, err
	}
	defer conn.Close() //nolint:errcheck // the count is there
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	defer goodbye(conn)
	var hello envelope
	if err = conn.ReadJSON(&hello); err == nil && hello.Type != "hello" {
		err = errors.New("Slack sent no greeting") //nolint:staticcheck // a name begins it
	}
	return hello.Sockets, err
}

// inCompany warns that another program uses the same Slack app.
const inCompany = "another program, such as a second alsbot, uses this Slack app and gets part of what people type. Stop it, or give it a Slack app of its own"
