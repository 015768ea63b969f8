// Package grace lets goroutines stop in an orderly way: a wait ends as soon as alsbot shuts down, and work in progress gets
// a short time to finish.
package grace

import (
	"context"
	"time"
)

// Period is how long work in progress may take after the shutdown began.
const Period = 3 * time.Second

// Extend returns a context that outlives ctx by d, so that work in progress can finish. The returned function ends it at once.
func Extend(ctx context.Context, d time.Duration) (context.Context, context.CancelFunc) {
	extended, cancel := context.WithCancel(context.WithoutCancel(ctx))
	stopWatching := context.AfterFunc(ctx, func() {
		timer := time.AfterFunc(d, cancel)
		context.AfterFunc(extended, func() { timer.Stop() }) // Release the timer if the caller cancels first.
	})

	return extended, func() {
		stopWatching()
		cancel()
	}
}

// Sleep waits for d. It returns false if ctx ends first.
func Sleep(ctx context.Context, d time.Duration) bool {
	if d <= 0 {
		return ctx.Err() == nil
	}
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}
