//go:build full

package etcd

import "context"

// ErrUnsure is what callers are told of a write that may count.
var ErrUnsure = errUnsure

// Pause stops the renewals of the lease, as a process that stands still would.
func (s *Session) Pause() {
	s.stop()
	<-s.done
}

// Resume ends a Pause.
func (s *Session) Resume() {
	ctx, stop := context.WithCancel(context.Background())
	s.stop, s.done = stop, make(chan struct{})
	go s.keepAlive(ctx)
}
