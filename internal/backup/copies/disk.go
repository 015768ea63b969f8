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

// timeLimits says how long a call may take. A slow call may continue while its disk answers other requests.
type timeLimits struct {
	silence time.Duration // silence is how long the disk may answer nothing at all.
	total   time.Duration // total limits the call itself, because some mounts answer from a cache while their server is down.
}

var (
	metadataLimits = timeLimits{silence: 10 * time.Second, total: 2 * time.Minute}
	// Data may fill a slow line, so that every other request waits behind it.
	dataLimits = timeLimits{silence: time.Minute, total: time.Hour}
)

// grace is how long a call may take after its context has ended. A healthy disk can still close and remove files in that time.
const grace = time.Second

// noAnswerError returns the error for a directory whose disk hangs.
func (d directory) noAnswerError() error {
	return fmt.Errorf("the disk of %s on the alsbot host doesn't answer. Check its server, or mount it again", string(d))
}

// timedCall makes a short file system call in a directory, such as a stat, and abandons the call if it takes too long. That happens on
// a mount whose server is down. It fails at once while an earlier call hangs there, so that goroutines don't pile up.
// If an abandoned call succeeds later, release gets its result, for example to close a file. release may be nil.
func timedCall[T any](ctx context.Context, d directory, call func() (T, error), release func(T)) (none T, _ error) {
	if d.hangs() {
		return none, d.noAnswerError()
	}

	var result T
	var callErr error
	run := func() { result, callErr = call() }
	cleanUp := func() {
		if callErr == nil && release != nil {
			release(result)
		}
	}

	if err := d.await(ctx, metadataLimits, run, cleanUp); err != nil {
		return none, err
	}
	return result, callErr
}

// await runs a file system call that may hang, and waits for it. Such a call can't be interrupted. So await abandons it, and returns an
// error, if the call exceeds the limits or ctx ends. In that case, cleanUp runs once the call returns.
func (d directory) await(ctx context.Context, limits timeLimits, call, cleanUp func()) error {
	done := make(chan struct{})
	go func() {
		defer close(done)
		call()
	}()

	// Most calls return quickly, and need no watch.
	if closesWithin(done, min(grace, limits.silence/10)) {
		return nil
	}

	watchResult := make(chan error, 1)
	go func() { watchResult <- d.watch(limits, done) }() // The watch outlives ctx, so that a hang is always noted.

	var err error
	select {
	case err = <-watchResult:
	case <-ctx.Done():
		err = fmt.Errorf("waiting for the disk of %s on the alsbot host: %w", string(d), ctx.Err())
	}
	if err != nil {
		go func() {
			<-done
			cleanUp()
		}()
	}

	return err
}

// closesWithin waits until done is closed or the limit passed, and reports whether done was closed.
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

// watch waits for the end of a slow call, which closes done, as long as the disk answers other requests. If the disk stays silent or
// the call exceeds its total time, watch records the hang and returns an error.
func (d directory) watch(limits timeLimits, done <-chan struct{}) error {
	pause := min(grace, limits.silence/10)
	mounts := mountTable()
	for deadline := time.Now().Add(limits.total); time.Now().Before(deadline); {
		alive := make(chan struct{})
		go func() {
			defer close(alive)
			d.touch()
		}()

		select {
		case <-done:
			return nil
		case <-time.After(limits.silence - pause):
			return d.noteHang(mounts, done)
		case <-alive:
		}

		if closesWithin(done, pause) {
			return nil
		}
	}

	return d.noteHang(mounts, done)
}

// touch sends the disk a request that the kernel doesn't answer from its cache. It blocks while the disk hangs.
func (d directory) touch() {
	var stat syscall.Statfs_t
	_ = syscall.Statfs(string(d), &stat) // Only a hang matters here. Other calls report errors.
}

// hung contains a key of type *hang for each call that is over its limit and hasn't returned.
var hung sync.Map

// hang describes a call that hangs in a directory.
type hang struct {
	dir    string
	mounts string // mounts is the mountTable from when the call began to be slow.
}

// noteHang records that a call hangs in the directory until done is closed, and returns the error for that call.
func (d directory) noteHang(mounts string, done <-chan struct{}) error {
	h := &hang{dir: strings.TrimSuffix(string(d), "/"), mounts: mounts}
	hung.Store(h, nil)
	go func() {
		<-done
		hung.Delete(h)
	}()
	return d.noAnswerError()
}

// hangs reports whether a call hangs in the directory. A change of the mounts allows a new attempt, because a call on a mount
// that somebody replaced may never return.
func (d directory) hangs() bool {
	dir := strings.TrimSuffix(string(d), "/")
	for key := range hung.Range {
		h := key.(*hang)
		if h.dir == dir && h.mounts == mountTable() {
			return true
		}
	}
	return false
}

// mountTable returns the mounts, without those that come and go with containers and logins. Reading it touches no disk.
func mountTable() string {
	table, _ := os.ReadFile("/proc/self/mountinfo") // Without the table, a hang lasts until its call returns.
	isTransient := func(line string) bool {
		return strings.Contains(line, " - overlay ") || strings.Contains(line, " - nsfs ") || strings.Contains(line, " - tmpfs ")
	}

	lines := strings.Split(string(table), "\n")
	return strings.Join(slices.DeleteFunc(lines, isTransient), "\n")
}
