package executor_test

import (
	"context"
	"fmt"
	"io"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/crypto/ssh"

	"alsbot/executor"
)

// A call comes every 10 ms, and the node takes a second for each. Those that can wait share answers, also if some give up.
// No call gets what began before it was made, or the answer to another command.
func TestEqualReadsShareAnAnswer(t *testing.T) {
	for _, patient := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			const calls = 200
			s, x := newServer(t), newExecutor(t)
			var begun atomic.Int64
			s.handle = func(_ *server, line string, ch ssh.Channel) (int, bool) {
				_, _ = io.WriteString(ch, withNonce(line, fmt.Sprint("\nALSB1 NONCE begin\n", begun.Add(1))))
				time.Sleep(time.Second)
				return strings.Count(line, "read1"), true
			}
			inMemory(x, s, nil)
			ctx := t.Context()
			if patient {
				ctx = executor.WithLowPriority(ctx)
			}
			hasty, cancel := context.WithTimeout(ctx, 1500*time.Millisecond)
			defer cancel()
			var wg sync.WaitGroup
			for i := range calls {
				if i < 12 {
					wg.Go(func() { _, _ = x.Exec(hasty, s.target(), []string{"read1"}, io.Discard) })
				}
				wg.Go(func() {
					var out strings.Builder
					before := begun.Load()
					status, err := x.Exec(ctx, s.target(), []string{fmt.Sprint("read", i%2)}, &out)
					if n, _ := strconv.ParseInt(out.String(), 10, 64); err != nil || status != i%2 || n <= before {
						t.Errorf("call %d came after command %d and got %q, %d, %v", i, before, out.String(), status, err)
					}
				})
				time.Sleep(10 * time.Millisecond)
			}
			wg.Wait()
			if n := begun.Load(); patient && n > calls/4 || !patient && n < calls {
				t.Errorf("patient: %t, and the node ran %d commands", patient, n)
			}
		})
	}
}
