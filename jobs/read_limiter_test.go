package jobs

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"alsbot/internal/runs"
)

// 20 reads of a person and 200 of a cluster have places. These pass to who has waited longest and is still there; the
// others end in words.
func TestReadsAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		kicked := make(chan string, 30*25)
		limiter := newReadLimiter(func(run string) { kicked <- run })
		read := func(person, n int) (bool, error) {
			return limiter.acquire(runs.Run{ID: fmt.Sprint(person, "/", n), Effect: "read", By: runs.Principal{ID: fmt.Sprint(person)}})
		}
		for i := range 30 * 25 {
			if ok, err := read(i/25, i%25); err != nil || ok != (i/25 < 10 && i%25 < 20) {
				t.Fatalf("read %d of person %d: %t, %v", i%25, i/25, ok, err)
			}
		}
		limiter.release("10/0")
		limiter.release("0/0")
		if ok, _ := read(10, 1); !ok || len(kicked) != 1 || <-kicked != "10/1" {
			t.Error("the place didn't pass to the next in line alone")
		}
		time.Sleep(time.Hour)
		if _, err := read(10, 2); !strings.Contains(fmt.Sprint(err), "more than 200 commands") || len(kicked) != 30*25-202 {
			t.Errorf("%d reads are told that they waited for too long: %v", len(kicked), err)
		}
	})
}
