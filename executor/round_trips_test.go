package executor_test

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/crypto/ssh"

	"alsbot/executor"
)

// latency is one round trip. Nothing else takes simulated time in these tests, so the clock counts round trips in a row.
const latency = 50 * time.Millisecond

// distant returns the node's end of a connection on which bytes take half a round trip in each direction.
func distant(near net.Conn) net.Conn {
	link, far := pipe()
	go delay(link, near)
	go delay(near, link)
	return far
}

// delay copies until from ends. Bytes that are under way don't hold back later ones.
func delay(to, from net.Conn) {
	type packet struct {
		due   time.Time
		bytes []byte
	}
	underWay := make(chan packet, 1024)
	defer close(underWay)
	go func() {
		for p := range underWay {
			time.Sleep(time.Until(p.due))
			_, _ = to.Write(p.bytes)
		}
		_ = to.Close()
	}()
	for buf := make([]byte, 64<<10); ; {
		n, err := from.Read(buf)
		if err != nil {
			return
		}
		underWay <- packet{time.Now().Add(latency / 2), bytes.Clone(buf[:n])}
	}
}

// distantNode returns a node with a warm connection.
func distantNode(t *testing.T) (*server, *executor.Executor) {
	t.Helper()
	t.Cleanup(func() { time.Sleep(latency) }) // The last bytes arrive after both ends are closed.
	s, x := newServer(t), newExecutor(t)
	inMemory(x, s, distant)
	s.handle = replying("ALSB1 NONCE begin\nup\n")
	_, err := x.Exec(t.Context(), s.target(), sh("uptime"), io.Discard)
	must(t, err)
	return s, x
}

func roundTripsSince(then time.Time) float64 { return float64(time.Since(then)) / float64(latency) }

func TestReadsTakeTwoRoundTrips(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s, x := distantNode(t)
		for _, together := range []int{1, 6} {
			began := time.Now()
			var reads sync.WaitGroup
			for range together {
				reads.Go(func() {
					var out bytes.Buffer
					if _, err := x.Exec(t.Context(), s.target(), sh("uptime"), &out); err != nil || out.String() != "up\n" {
						t.Errorf("output %q: %v", &out, err)
					}
				})
			}
			reads.Wait()
			if n := roundTripsSince(began); n > 2 {
				t.Errorf("%d reads at once took %v round trips", together, n)
			}
		}
	})
}

// The end of a command travels in the reply to the poll that waits for it. If that poll has just left with the last output,
// one more call is needed.
func TestRoundTripsAfterTheEndOfACommand(t *testing.T) {
	t.Parallel()
	const begun = "ALSB1 NONCE state=running rc=- size=0 off=0 len=0\nALSB1 NONCE end sum=-\n"
	last := fmt.Sprintf("ALSB1 NONCE end sum=%x\n", sha256.Sum256([]byte("ok\n")))
	for most, replies := range map[float64][]string{
		0.5: {begun, "ALSB1 NONCE state=finished rc=0 size=3 off=0 len=3\nok\n" + last},
		2.5: {begun, "ALSB1 NONCE state=running rc=- size=3 off=0 len=3\nok\nALSB1 NONCE end sum=-\n",
			"ALSB1 NONCE state=finished rc=0 size=3 off=3 len=0\n" + last},
	} {
		synctest.Test(t, func(t *testing.T) {
			s, x := distantNode(t)
			ends, reply := time.Now().Add(2*time.Second), replying(replies...)
			var calls atomic.Int64
			s.handle = func(s *server, line string, ch ssh.Channel) (int, bool) {
				if calls.Add(1) > 1 {
					time.Sleep(time.Until(ends))
				}
				return reply(s, line, ch)
			}
			exit, err := x.Run(t.Context(), s.target(), executor.Command{ID: "r1", Argv: sh("true")}, newSink())
			if n := roundTripsSince(ends); err != nil || exit.State != executor.Finished || n > most {
				t.Errorf("%+v came %v round trips after the end, not %v: %v", exit, n, most, err)
			}
		})
	}
}
