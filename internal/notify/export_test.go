package notify

import (
	"context"
	"time"
)

// These names export what the tests need.

// Hasten shortens the waits.
func (nf *Notifier) Hasten(first, limit time.Duration) {
	nf.timing = timing{retryFirst: first, sendLimit: limit, warnAfter: warnAfter}
}

// WarnAtOnce has the channel hear of every message that a target hasn't taken yet.
func (nf *Notifier) WarnAtOnce() { nf.timing.warnAfter = 0 }

// LookAtSlack looks once.
func (nf *Notifier) LookAtSlack(ctx context.Context, now time.Time) error {
	return nf.checkSlack(ctx, now)
}

// Literal is how a webhook gets a text.
var Literal = literal
