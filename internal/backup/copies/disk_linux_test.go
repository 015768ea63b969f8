package copies

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
)

func shorten(t *testing.T, p *timeLimits, to timeLimits) {
	usual := *p
	t.Cleanup(func() { *p = usual })
	*p = to
}

func isSilent(err error) bool { return err != nil && strings.Contains(err.Error(), "doesn't answer") }

// hungMount mounts a filesystem whose server never answers.
func hungMount(t *testing.T) directory {
	dir := t.TempDir()
	t.Cleanup(func() { awaitAbandonedCalls(dir) })
	fuse, err := os.OpenFile("/dev/fuse", os.O_RDWR, 0)
	if err == nil {
		t.Cleanup(func() { _ = errors.Join(fuse.Close(), syscall.Unmount(dir, syscall.MNT_DETACH)) })
		err = syscall.Mount("alsbot-test", dir, "fuse", 0, fmt.Sprintf("fd=%d,rootmode=40000,user_id=0,group_id=0", fuse.Fd()))
	}
	if err != nil {
		t.Skip("only root can mount something, and only where there is FUSE: ", err)
	}
	return directory(dir)
}

// awaitAbandonedCalls returns when no call hangs in a folder. Such a call goes on once its mount is gone, and may still write there.
func awaitAbandonedCalls(dir string) {
	for key := range hung.Range {
		for hangs := key.(*hang).dir == dir; hangs; _, hangs = hung.Load(key) {
			time.Sleep(time.Millisecond)
		}
	}
}

func TestEveryAccessToAHungMountEnds(t *testing.T) {
	ctx := t.Context()
	only := func(_ any, err error) error { return err }
	for name, access := range map[string]func(directory) error{
		"Begin":      func(d directory) error { return only(d.Begin(ctx, model.Save{Name: "x"})) },
		"Open":       func(d directory) error { return only(d.Open(ctx, "x", 0)) },
		"Size":       func(d directory) error { return only(d.Size(ctx, "x")) },
		"List":       func(d directory) error { return only(d.List(ctx, "")) },
		"Room":       func(d directory) error { return only(d.FreeSpace(ctx)) },
		"ReadNote":   func(d directory) error { return only(d.ReadNote(ctx, "x", 1)) },
		"WriteNote":  func(d directory) error { return d.WriteNote(ctx, "x", nil) },
		"RemoveNote": func(d directory) error { return d.RemoveNote(ctx, "x") },
		"Remove":     func(d directory) error { return d.Remove(ctx, "x", backups.Copy{}) },
		"Tidy":       func(d directory) error { return d.Tidy(ctx, time.Now()) },
		"Try":        func(d directory) error { return d.Try(ctx) },
		"Point":      func(d directory) error { return only(Point(string(d)), d.TryWriting(ctx)) },
		"Free":       func(d directory) error { return only(Free(string(d)), d.TryWriting(ctx)) },
	} {
		t.Run(name, func(t *testing.T) {
			d := hungMount(t)
			shorten(t, &metadataLimits, timeLimits{20 * time.Millisecond, time.Minute})
			before := runtime.NumGoroutine()
			for range 100 {
				if err := access(d); !isSilent(err) {
					t.Fatal(err)
				}
			}
			if more := runtime.NumGoroutine() - before; more > 50 {
				t.Errorf("%d goroutines wait for the disk", more)
			}
			// The first call still hangs after this.
			metadataLimits.silence = time.Minute
			if err := errors.Join(syscall.Unmount(string(d), syscall.MNT_DETACH), d.Try(ctx)); err != nil {
				t.Errorf("after the mount was replaced: %v", err)
			}
		})
	}
}

func TestACopyThatHangsInTheMiddleEnds(t *testing.T) {
	for name, access := range map[string]func(*Writer) (any, error){
		"read":  func(w *Writer) (any, error) { return w.Resume(t.Context(), io.Discard) },
		"write": func(w *Writer) (any, error) { return w.Write(make([]byte, 2<<20)) },
	} {
		t.Run(name, func(t *testing.T) {
			w, f, part := halfCopy(t, 4<<20)
			defer f.Close()
			err := syscall.Mkfifo(part+".pipe", 0o600)
			pipe, unopened := os.OpenFile(part+".pipe", os.O_RDWR, 0)
			if err = errors.Join(err, unopened); err != nil {
				t.Fatal(err)
			}
			defer pipe.Close()
			f.File = pipe
			shorten(t, &dataLimits, timeLimits{100 * time.Millisecond, 100 * time.Millisecond})
			if _, err := access(w); !isSilent(err) || !isSilent(w.Close()) {
				t.Error(err)
			}
		})
	}
}

func TestASlowDiskWorksAndHoldsUpNoShutdown(t *testing.T) {
	d := directory(t.TempDir())
	p := timeLimits{time.Second, time.Hour}
	if err := d.await(t.Context(), p, func() { time.Sleep(p.silence * 3 / 2) }, func() {}); err != nil {
		t.Error(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := d.await(ctx, p, func() { <-t.Context().Done() }, func() {}); !errors.Is(err, context.Canceled) || d.hangs() {
		t.Error(err)
	}
}
