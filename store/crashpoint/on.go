//go:build faults

package crashpoint

import (
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
)

// passesLeft counts the passes until the process dies. The initializer of crashAt sets it.
var passesLeft atomic.Int64

// crashAt is the place that ALSBOT_CRASH names. It is read before main begins. The variable is then removed from the environment,
// because the config refuses a variable that is none of its keys.
var crashAt = func() string {
	name, count, _ := strings.Cut(os.Getenv("ALSBOT_CRASH"), "#")
	_ = os.Unsetenv("ALSBOT_CRASH") // The name is valid.

	passes, err := strconv.ParseInt(count, 10, 64)
	if err != nil {
		passes = 1
	}

	passesLeft.Store(passes)
	return name
}()

// Point kills the process if ALSBOT_CRASH names this place and this pass.
func Point(name string) {
	if name != crashAt || passesLeft.Add(-1) != 0 {
		return
	}
	_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
	select {} // Wait for the signal.
}
