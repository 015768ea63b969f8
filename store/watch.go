package store

import (
	"context"
	"sync"
)

// watchers holds the channels that receive after commits, by bucket. The zero
// value is ready to use.
type watchers struct {
	mu       sync.Mutex
	byBucket map[string]map[chan struct{}]bool
	closed   bool
}

// add returns a new channel that receives after each commit that changed the bucket. It is closed when ctx ends or the store closes.
func (w *watchers) add(ctx context.Context, bucket string) <-chan struct{} {
	ch := make(chan struct{}, 1) // One signal can wait in the channel, and later signals merge into it.
	w.mu.Lock()
	defer w.mu.Unlock()

	if w.closed {
		close(ch)
		return ch
	}

	if w.byBucket == nil {
		w.byBucket = map[string]map[chan struct{}]bool{}
	}
	if w.byBucket[bucket] == nil {
		w.byBucket[bucket] = map[chan struct{}]bool{}
	}

	w.byBucket[bucket][ch] = true
	context.AfterFunc(ctx, func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		if w.byBucket[bucket][ch] {
			delete(w.byBucket[bucket], ch)
			close(ch)
		}
	})

	return ch
}

// notify signals the watchers of the changed buckets. It never blocks.
func (w *watchers) notify(buckets map[string]bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for bucket := range buckets {
		for ch := range w.byBucket[bucket] {
			select {
			case ch <- struct{}{}:
			default: // A signal is waiting already.
			}
		}
	}
}

// close closes all channels.
func (w *watchers) close() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.closed = true
	for _, channels := range w.byBucket {
		for ch := range channels {
			close(ch)
		}
	}
	w.byBucket = nil
}
