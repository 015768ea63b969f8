package store

import (
	"errors"
	"fmt"
	"io"
	"os"
	"syscall"
	"time"
)

// holderLine is the format in which the lock file names its holder.
const holderLine = "process %d on %s since %s\n"

// Lock keeps other processes of this host from opening the store at path, until the caller closes the result. It returns ErrHeld if
// another process has the store open. OpenBolt takes the lock itself.
func Lock(path string) (io.Closer, error) { return acquire(path+".lock", lockWait) }

// acquire locks the file at path, and writes into it which process holds the lock. It waits for another holder for the duration wait,
// and then returns ErrHeld. The lock lasts while the file stays open, and the kernel releases it however the process ends. Stale text
// does no harm, because only a process that finds the lock taken reads the text.
func acquire(path string, wait time.Duration) (*os.File, error) {
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|syscall.O_NOFOLLOW, 0o600)
	if err != nil {
		return nil, err
	}

	if err := flock(f, wait); err != nil {
		if errors.Is(err, syscall.EWOULDBLOCK) {
			err = fmt.Errorf("%w by %s; stop that one first, or set another path", ErrHeld, describeHolder(f))
		}
		return nil, errors.Join(err, f.Close())
	}

	host, _ := os.Hostname()
	line := fmt.Sprintf(holderLine, os.Getpid(), host, time.Now().UTC().Format(time.RFC3339))
	if err := f.Truncate(0); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	if _, err := f.WriteAt([]byte(line), 0); err != nil && !isDiskFull(err) { // The store must open on a full disk too.
		return nil, errors.Join(err, f.Close())
	}

	return f, nil
}

// release unlocks and closes a lock file. Closing alone isn't enough, because a process that is forked at this moment holds the file
// until it executes another program.
func release(f *os.File) error {
	return errors.Join(syscall.Flock(int(f.Fd()), syscall.LOCK_UN), f.Close())
}

// flock locks f exclusively. While another process has the lock, it retries for the duration wait.
func flock(f *os.File, wait time.Duration) error {
	deadline := time.Now().Add(wait)
	for {
		err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
		retry := errors.Is(err, syscall.EWOULDBLOCK) || errors.Is(err, syscall.EINTR)
		if !retry || time.Now().After(deadline) {
			return err
		}
		time.Sleep(20 * time.Millisecond)
	}
}

// describeHolder returns the description of the lock's holder that the lock file contains, or "another process" if it contains none.
// A description of a dead process of this host doesn't count, because the present holder hasn't written its own yet.
func describeHolder(f *os.File) string {
	text, _ := io.ReadAll(io.NewSectionReader(f, 0, 512))
	var pid int
	var host, since string
	if _, err := fmt.Sscanf(string(text), holderLine, &pid, &host, &since); err != nil || pid <= 0 {
		return "another process"
	}

	thisHost, _ := os.Hostname()
	isDead := host == thisHost && errors.Is(syscall.Kill(pid, 0), syscall.ESRCH)
	if isDead {
		return "another process"
	}
	return fmt.Sprintf("process %d on %s since %s", pid, host, since)
}
