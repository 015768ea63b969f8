package slackapi

import (
	"context"
	"sync"
	"time"

	"alsbot/bot/grace"
	"alsbot/store/crashpoint"
)

// These are the methods of Slack, each of which has its own rate limit.
const (
	MethodPost       = "chat.postMessage"
	MethodUpdate     = "chat.update"
	methodEphemeral  = "chat.postEphemeral"
	methodOpen       = "views.open"
	methodPublish    = "views.publish"
	methodOpenDirect = "conversations.open"
	methodUpload     = "files.upload" // stands for the three calls of an upload
	methodRespond    = "response_url"
)

// call calls a method of Slack through fn, within a time limit. If Slack answers with a rate limit, later calls of that method
// wait until it has passed.
func (c *Client) call(ctx context.Context, method string, limit time.Duration, fn func(context.Context) error) error {
	if !grace.Sleep(ctx, c.limits.remaining(method)) {
		return ctx.Err()
	}

	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()

	crashpoint.Point(crashpoint.BeforePost)
	err := fn(ctx)
	crashpoint.Point(crashpoint.AfterPost)

	if method != methodRespond { // A response URL needs no token.
		c.Outages.recordCall(botToken, err)
	}
	if failure := Classify(err); failure.Class == RateLimited {
		c.limits.set(method, failure.RetryAfter)
	}

	return err
}

// PausedFor returns how long Slack's rate limit still forbids calls of a method.
func (c *Client) PausedFor(method string) time.Duration { return c.limits.remaining(method) }

// rateLimits records when Slack allows each method again.
type rateLimits struct {
	mu    sync.Mutex
	until map[string]time.Time
}

// set forbids a method for the duration d from now. It never shortens an earlier ban.
func (r *rateLimits) set(method string, d time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.until == nil {
		r.until = make(map[string]time.Time)
	}
	if end := time.Now().Add(d); end.After(r.until[method]) {
		r.until[method] = end
	}
}

// remaining returns how long a method is still forbidden.
func (r *rateLimits) remaining(method string) time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	return max(time.Until(r.until[method]), 0)
}
