package copies

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"
)

// This file gives each access to a directory a time limit. A call on a hung mount can't be interrupted, so it runs in a goroutine
// of its own, which alsbot may abandon.

// patience says how long a call may take. A slow call may go on while its disk answers other requests.
type patience struct {
	silence time.Duration // silence is how long the disk may answer nothing at all.
	most    time.Duration // most limits the call itself, because some mounts answer from a cache while their server is down.
}

var (
	forNames = patience{silence: 10 * time.Second, most: 2 * time.Minute}
	// Data may fill a slow line, so that every other request waits behind it.
	forData = patience{silence: time.Minute, most: time.Hour}
)

// grace is how long a call may take after its context has ended. A healthy disk can still close and remove files in that time.
const grace = time.Second

func (d directory) silent() error {
	return fmt.Errorf("the disk of %s on the alsbot host doesn't answer. Check its server, or mount it again", string(d))
}

// ask makes a call that moves little data. It fails at once while an earlier call hangs, so that goroutines don't pile up.
// If an abandoned call succeeds later, release gets its result. release may be nil.
func ask[T any](ctx context.Context, d directory, call func() (T, error), release func(T)) (none T, _ error) {
	if d.hangs() {
		return none, d.silent()
	}

	var result T
	var err error
	if abandoned := d.await(ctx, forNames, func() { result, err = call() }, func() {
		if err == nil && release != nil {
			release(result)
		}
	}); abandoned != nil {
		return none, abandoned
	}

	return result, err
}

// await runs a call, and returns an error if it abandons the call. In that case, late runs when the call has returned.
func (d directory) await(ctx context.Context, p patience, call, late func()) error {
	done := make(chan struct{})
	go func() {
		defer close(done)
		call()
	}()

	if closesWithin(done, min(grace, p.silence/10)) {
		return nil
	}

	verdict := make(chan error, 1)
	go func() { verdict <- d.watch(p, done) }() // The watch outlives ctx, so that a hang is always noted.
	var err error
	select {
	case err = <-verdict:
	case <-ctx.Done():
		err = fmt.Errorf("waiting for the disk of %s on the alsbot host: %w", string(d), ctx.Err())
	}
	if err != nil {
		go func() {
			<-done
			late()
		}()
	}

	return err
}

func closesWithin(done <-chan struct{}, limit time.Duration) bool {
	timer := time.NewTimer(limit)
	defer timer.Stop()
	select {
	case <-done:
		return true
	case <-timer.C:
		return false
	}
}

// watch waits for the end of a slow call while the disk shows signs of life.
func (d directory) watch(p patience, done <-chan struct{}) error {
	pause := min(grace, p.silence/10)
	mounts := mountTable()
	for end := time.Now().Add(p.most); time.Now().Before(end); {
		alive := make(chan struct{})
		go func() {
			defer close(alive)
			d.touch()
		}()

		select {
		case <-done:
			return nil
		case <-time.After(p.silence - pause):
			return d.noteHang(mounts, done)
		case <-alive:
		}

		if closesWithin(done, pause) {
			return nil
		}
	}

	return d.noteHang(mounts, done)
}

// touch asks the disk a question that the kernel doesn't answer from its cache.
func (d directory) touch() {
	var fs syscall.Statfs_t
	_ = syscall.Statfs(string(d), &fs) // Only a hang matters here. Other calls report errors.
}

// hung has a key of type *hang for each call that is over its limit, and hasn't returned.
var hung sync.Map

type hang struct {
	dir    string
	mounts string
}

func (d directory) noteHang(mounts string, done <-chan struct{}) error {
	h := &hang{strings.TrimSuffix(string(d), "/"), mounts}
	hung.Store(h, nil)
	go func() {
		<-done
		hung.Delete(h)
	}()
	return d.silent()
}

// hangs reports whether a call hangs in the directory. A change of the mounts allows a new attempt, because a call on a mount
// that somebody has replaced may never return.
func (d directory) hangs() bool {
	for key := range hung.Range {
		if h := key.(*hang); h.dir == strings.TrimSuffix(string(d), "/") && h.mounts == mountTable() {
			return true
		}
	}
	return false
}

// mountTable returns the mounts, without those that come and go with containers and logins. Reading it touches no disk.
func mountTable() string {
	table, _ := os.ReadFile("/proc/self/mountinfo") // Without the table, a hang lasts until its call returns.
	return strings.Join(slices.DeleteFunc(strings.Split(string(table), "\n"), func(line string) bool {
		return strings.Contains(line, " - overlay ") || strings.Contains(line, " - nsfs ") || strings.Contains(line, " - tmpfs ")
	}), "\n")
}
